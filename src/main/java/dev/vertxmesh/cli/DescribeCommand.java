package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.service.ServiceText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh describe}: prints the details of a mesh or service, omitting empty sections. */
@Command(
    name = "describe",
    description = "Shows a service or a mesh: its state, versions, and what is wrong right now.",
    footer = "  ${COMMAND-FULL-NAME} shop")
final class DescribeCommand extends ClientCommand {

  /** The fields that the summary line and the events already show. */
  private static final Set<String> SUMMARIZED_FIELDS =
      Set.of("sentence", "state", "status", "health", "restarts", "stops-in-ms");

  /** The fields that mean nothing to somebody who knows the ranks by their keys. */
  private static final Set<String> RANK_FIELDS =
      Set.of("extent", "restarting", "out-of-reach", "stalled");

  @Parameters(
      paramLabel = "<mesh>",
      completionCandidates = MeshNames.class,
      description = "The name of a service or a mesh.")
  private String name;

  @Option(
      names = "--key",
      paramLabel = "<text>",
      description =
          "For perKey, lists all keys that contain this text, instead of the first 50. For onDemand, shows this id.")
  private String key;

  @Override
  ExitCode run() {
    ClusterSession session = session();
    JsonObject mesh = session.get("asking " + name, ClusterSession.path("meshes", name));
    if (key != null && (mesh.containsKey("keys") || mesh.containsKey("entities"))) {
      String query = (mesh.containsKey("keys") ? "?filter=" : "?key=") + ClusterSession.path(key);
      String path = ClusterSession.path("meshes", name, "keys") + query;
      mesh.put("keys", session.get("listing the keys of " + name, path));
    } else if (key != null) {
      console.remark(name + " has no keys, so --key is ignored");
    }
    List<JsonObject> settings = Json.rows(session.get("reading settings", "config"), "settings");
    settings.removeIf(setting -> setting.getString("source").equals("default"));
    if (json) {
      console.json(mesh.put("settings", new JsonArray(settings)));
      return ExitCode.OK;
    }
    List<JsonObject> procs = session.list("procs");
    if (name.equals(mesh.getString("service-name"))) {
      new ServiceReport(this, mesh).print(procs, ExitedReplicas.of(name, session, console));
      return ExitCode.OK;
    }
    List<JsonObject> places = Json.rows(mesh, "places");
    places.forEach(
        place -> addProcDetails(place, procs, mesh.getJsonObject("lease", new JsonObject())));
    Optional.ofNullable(mesh.getJsonObject("lease"))
        .map(lease -> lease.getLong("expires-in-ms"))
        .ifPresent(left -> mesh.put("keepalive", "expires in " + left / 1000 + "s unless renewed"));
    List<JsonObject> events = Json.rows(mesh, "events");
    console.line(LogText.escape(mesh.getString("sentence")) + "\n");
    for (Map.Entry<String, Object> property : mesh) {
      String value = property.getValue().toString();
      if (property.getKey().equals("restart")) {
        value = value.replaceFirst(Integer.MAX_VALUE + "/\\S+", "forever");
      }
      boolean omitted =
          SUMMARIZED_FIELDS.contains(property.getKey())
              || value.isEmpty()
              || value.equals("0")
              || (mesh.containsKey("keys") && RANK_FIELDS.contains(property.getKey()));
      if (!omitted && !value.startsWith("{") && !value.startsWith("[")) {
        console.property(property.getKey(), value);
      }
    }
    ServiceSummary.printTraffic(console, name, mesh);
    Optional.ofNullable(mesh.getJsonObject("job")).ifPresent(this::printJob);
    mesh.getJsonObject("entities", new JsonObject())
        .forEach(count -> console.property(count.getKey(), count.getValue().toString()));
    boolean keyed = mesh.containsKey("keys");
    if (keyed) {
      printKeys(mesh.getJsonObject("keys"));
      events.forEach(event -> event.put("keys", keysOf(event)));
    } else {
      printDesired(mesh);
      console.section("Ranks", Json.rows(mesh, "ranks"), "ranks count status");
      console.section("Placement", places, "agent ranks host pid lease-left version");
    }
    List<JsonObject> waiting = Json.rows(mesh, "waiting");
    waiting.forEach(row -> row.put("began-last", row.getLong("idle-ms") / 1000 + "s ago"));
    console.section("Queue depth", waiting, "rank messages began-last");
    console.section(
        "Events",
        events,
        keyed ? "time keys event learned cause" : "time ranks event subject learned cause");
    events.forEach(this::printEvidence);
    console.section("Non-default settings of the host", settings, "name value source");
    return ExitCode.OK;
  }

  private void printJob(JsonObject job) {
    console.property("schedule", job.getString("schedule"));
    console.property(
        "next run", job.getString("next-run", job.getBoolean("paused") ? "paused" : "unknown"));
    JsonObject run = job.getJsonObject("last-run");
    if (run != null) {
      JsonObject row = JsonObject.of("started-at", "-", "finished-at", "-").mergeIn(run);
      console.section(
          "Last run", List.of(row), "planned-time attempt outcome started-at finished-at message");
    }
  }

  private void printKeys(JsonObject keys) {
    Optional.ofNullable(keys.getString("read-failure"))
        .ifPresent(why -> console.property("read-failure", why));
    List<JsonObject> rows = Json.rows(keys, "keys");
    console.section("Keys", rows, "key status jvm rank cause");
    int total = keys.getInteger("total");
    if (rows.size() < total) {
      console.line(
          "%s of %s keys%s"
              .formatted(
                  rows.size(), total, key == null ? "; find others with --key <text>" : " match"));
    }
  }

  private static String keysOf(JsonObject event) {
    JsonArray keys = event.getJsonArray("keys");
    String ranks = event.getString("ranks");
    if (keys == null) {
      return ranks.equals("all") ? ranks : "-";
    }
    return keys.getString(0)
        + (keys.size() > 1 ? " and " + (Ranks.parse(ranks).size() - 1) + " more" : "");
  }

  private void printDesired(JsonObject mesh) {
    JsonObject desired = mesh.getJsonObject("desired");
    if (desired != null) {
      console.section("Desired state", List.of(desired), "version ranks ready updated");
      console.section("Waiting", Json.rows(desired, "waiting"), "ranks reason");
      List<JsonObject> versions = Json.rows(desired, "versions");
      versions.forEach(
          row -> row.put("created", ServiceReport.seconds(row.getString("created-at"))));
      console.section("Versions", versions, "number created outcome ranks description cause");
    }
  }

  private static void addProcDetails(JsonObject place, List<JsonObject> procs, JsonObject lease) {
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

  /** Prints an event and the evidence of its cause, or nothing if there is no evidence. */
  private void printEvidence(JsonObject event) {
    List<String> lines = evidence(event);
    if (!lines.isEmpty()) {
      console.line("\n" + LogText.escape(event.getString("sentence")));
      lines.forEach(console::line);
    }
  }

  /** Returns the details of an event's cause, indented so that no line looks like another event. */
  static List<String> evidence(JsonObject event) {
    List<String> lines = new ArrayList<>();
    String cause = event.getString("cause", "");
    boolean shortened = cause.contains("\n") || cause.length() > ServiceText.MAX_CAUSE_LENGTH;
    if (shortened && !event.getString("sentence").endsWith(cause)) {
      lines.add(cause);
    }
    JsonObject postMortem = event.getJsonObject("post-mortem", new JsonObject());
    for (String key : List.of("started", "last-seen", "ended", "crash-report")) {
      if (postMortem.containsKey(key)) {
        lines.add("%-14s%s".formatted(key, postMortem.getString(key)));
      }
    }
    if (event.containsKey("trace")) {
      lines.add("%-14s%s".formatted("trace", event.getString("trace")));
    }
    if (event.containsKey("thrown")) {
      JsonObject thrown = event.getJsonObject("thrown");
      addThrown(lines, "", thrown);
      Json.rows(thrown, "causes").forEach(inner -> addThrown(lines, "caused by ", inner));
    }
    if (event.containsKey("output")) {
      // For an unhealthy replica, the output holds dumps that have their own headings.
      lines.add(isReplacement(event) ? "before it was replaced" : "last output");
      event.getJsonArray("output").forEach(line -> lines.add("  " + line));
    }
    return lines.stream().map(line -> "  " + Console.plain(line).replace("\n", "\n    ")).toList();
  }

  /** Whether the event announces that an unhealthy replica is replaced. */
  static boolean isReplacement(JsonObject event) {
    return "restarting".equals(event.getString("event"))
        && "ping".equals(event.getString("learned"));
  }

  private static void addThrown(List<String> lines, String prefix, JsonObject thrown) {
    lines.add(prefix + thrown.getString("type") + ": " + thrown.getString("message"));
    thrown.getJsonArray("stack").forEach(frame -> lines.add("  at " + frame));
  }
}
