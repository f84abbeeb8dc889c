package dev.vertxmesh.cli;

import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mesh describe}: one mesh in sections; a section without content is left out. */
@Command(
    name = "describe",
    description =
        "Shows the status of a mesh or service, its events, and the cause of each failure.",
    footer = "  ${COMMAND-FULL-NAME} scores")
final class DescribeCommand extends ClientCommand {

  /** The sentence at the top tells them, and the events. */
  private static final Set<String> TOLD =
      Set.of("sentence", "state", "status", "health", "restarts");

  @Parameters(
      paramLabel = "<mesh>",
      completionCandidates = MeshNames.class,
      description = "The name of a mesh or a service.")
  private String name;

  @Override
  ExitCode run() {
    ClusterSession session = session();
    JsonObject mesh = session.get("asking mesh " + name, ClusterSession.path("meshes", name));
    List<JsonObject> settings = Json.rows(session.get("reading settings", "config"), "settings");
    settings.removeIf(setting -> setting.getString("source").equals("default"));
    if (json) {
      console.json(mesh.put("settings", new JsonArray(settings)));
      return ExitCode.OK;
    }
    List<JsonObject> procs = Json.rows(session.get("listing procs", "procs"), "procs");
    List<JsonObject> places = Json.rows(mesh, "places");
    places.forEach(place -> locate(place, procs, mesh.getJsonObject("lease", new JsonObject())));
    List<JsonObject> events = Json.rows(mesh, "events");
    console.line(LogText.escape(mesh.getString("sentence")) + "\n");
    for (Map.Entry<String, Object> property : mesh) {
      String value = property.getValue().toString();
      if (property.getKey().equals("restart")) {
        value = value.replaceFirst(Integer.MAX_VALUE + "/\\S+", "forever");
      }
      boolean told = TOLD.contains(property.getKey()) || value.isEmpty() || value.equals("0");
      if (!told && !value.startsWith("{") && !value.startsWith("[")) {
        console.line(
            console.paint(Colour.BOLD, "%-14s".formatted(property.getKey()))
                + LogText.escape(value));
      }
    }
    printService(mesh.getJsonObject("service", new JsonObject()));
    section(
        "Traffic",
        TopCommand.traffic(mesh).stream().toList(),
        "ports requests/s errors/s addresses");
    printDesired(mesh);
    section("Ranks", Json.rows(mesh, "ranks"), "ranks count status");
    section("Placement", places, "agent ranks host pid lease-left version");
    List<JsonObject> waiting = Json.rows(mesh, "waiting");
    waiting.forEach(row -> row.put("began-last", row.getLong("idle-ms") / 1000 + "s ago"));
    section("Queue depth", waiting, "rank messages began-last");
    section("Events", events, "time ranks event subject learned cause");
    events.forEach(this::printEvidence);
    section("Non-default settings of the host", settings, "name value source");
    return ExitCode.OK;
  }

  private void printService(JsonObject service) {
    for (Map.Entry<String, Object> property : service) {
      String key = property.getKey();
      String value = property.getValue().toString();
      if (property.getValue() instanceof JsonArray list) {
        value =
            key.equals("env")
                ? Json.joined(list)
                : list.stream().map(String::valueOf).collect(Collectors.joining(" "));
      } else if (key.endsWith("-ms")) {
        value = DurationText.spoken(Duration.ofMillis(service.getLong(key)));
      }
      if (!value.isEmpty()) {
        console.line(
            console.paint(Colour.BOLD, "%-14s".formatted(key.replaceFirst("-ms$", "")))
                + LogText.escape(value));
      }
    }
  }

  private void printDesired(JsonObject mesh) {
    JsonObject desired = mesh.getJsonObject("desired");
    if (desired != null) {
      section("Desired state", List.of(desired), "version ranks ready updated");
      section("Waiting", Json.rows(desired, "waiting"), "ranks reason");
      List<JsonObject> versions = Json.rows(desired, "versions");
      versions.forEach(
          row -> row.put("created", row.getString("created-at").replaceFirst("\\.\\d+", "")));
      section("Versions", versions, "number created outcome ranks description cause");
    }
  }

  private static void locate(JsonObject place, List<JsonObject> procs, JsonObject lease) {
    String agent = place.getString("agent");
    place.put("host", "-").put("pid", "-").put("lease-left", "-").put("version", "-");
    procs.stream()
        .filter(proc -> proc.getString("proc").equals(agent))
        .forEach(
            proc -> {
              place.put("host", proc.getString("host")).put("pid", proc.getLong("pid"));
              String version = proc.getString("version", "");
              place.put("version", version.isEmpty() ? "-" : version);
            });
    Json.rows(lease, "left").stream()
        .filter(left -> left.getString("agent").equals(agent))
        .forEach(left -> place.put("lease-left", left.getLong("left-ms") / 1000 + "s"));
  }

  private void section(String title, List<JsonObject> rows, String columns) {
    if (!rows.isEmpty()) {
      console.line("\n" + console.paint(Colour.BOLD, title + ":"));
      console.table("", rows, columns.split(" "));
    }
  }

  /** What happened, and under it what is known of the cause; nothing if no more is known. */
  private void printEvidence(JsonObject event) {
    List<String> lines = new ArrayList<>();
    JsonObject found = event.getJsonObject("post-mortem", new JsonObject());
    for (String key : List.of("started", "last-seen", "ended", "crash-report")) {
      if (found.containsKey(key)) {
        lines.add("%-14s%s".formatted(key, found.getString(key)));
      }
    }
    if (event.containsKey("trace")) {
      lines.add("%-14s%s".formatted("trace", event.getString("trace")));
    }
    if (event.containsKey("thrown")) {
      JsonObject thrown = event.getJsonObject("thrown");
      addThrown(lines, "", thrown);
      Json.rows(thrown, "causes").forEach(cause -> addThrown(lines, "caused by ", cause));
    }
    if (event.containsKey("output")) {
      lines.add("last output");
      event.getJsonArray("output").forEach(line -> lines.add("  " + line));
    }
    if (!lines.isEmpty()) {
      console.line("\n" + LogText.escape(event.getString("sentence")));
      lines.forEach(line -> console.line("  " + line.replace("\n", "\n    ")));
    }
  }

  private static void addThrown(List<String> lines, String before, JsonObject thrown) {
    lines.add(before + thrown.getString("type") + ": " + thrown.getString("message"));
    thrown.getJsonArray("stack").forEach(frame -> lines.add("  at " + frame));
  }
}
