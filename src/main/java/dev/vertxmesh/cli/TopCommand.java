package dev.vertxmesh.cli;

import dev.vertxmesh.process.ProcessLauncher;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mesh top}. */
@Command(
    name = "top",
    description = {
      "Shows hosts, procs, meshes and the latest events, refreshed every second.",
      "The dashboard shows more; a host prints its address when it starts."
    },
    footer = {"  ${COMMAND-FULL-NAME}", "  ${COMMAND-FULL-NAME} --once"})
final class TopCommand extends ClientCommand {
  private static final String WHAT = "looking at the cluster";
  private static final int MAX_MESHES = 100;
  private static final int MAX_EVENTS = 50;

  @Option(names = "--once", description = "Prints once and exits, as it does without a terminal.")
  private boolean once;

  private record Size(int rows, int columns) {

    /** That of the terminal at stdin; if it does not say, 24 lines of 80 characters. */
    static Size ofTerminal() {
      try {
        String[] size = ProcessLauncher.output("stty", "size").strip().split(" ", 2);
        int rows = Integer.parseInt(size[0]);
        return rows == 0 ? new Size(24, 80) : new Size(rows, Integer.parseInt(size[1]));
      } catch (IOException | RuntimeException unknown) {
        return new Size(24, 80);
      }
    }
  }

  @Override
  ExitCode run() {
    JsonObject picture = take();
    if (json) {
      console.json(picture);
    } else if (once || !Console.isTerminal()) {
      lines(picture, new Size(Integer.MAX_VALUE, Integer.MAX_VALUE)).forEach(console::line);
    } else {
      showLive(picture);
    }
    return ExitCode.OK;
  }

  /** Goes on through another host when the one that was asked is gone. */
  private void showLive(JsonObject first) {
    JsonObject picture = first;
    String problem = "";
    do {
      List<String> lines = lines(picture, Size.ofTerminal());
      lines.set(1, problem);
      console.screen(lines);
      try {
        picture = take();
        problem = "";
      } catch (CliException lost) {
        problem = "Last known state: " + lost.getMessage();
      }
    } while (!await.pause() && !console.isClosed());
  }

  private JsonObject take() {
    ClusterSession session = session();
    JsonObject picture = session.get(WHAT, "cluster");
    List<JsonObject> meshes = new ArrayList<>();
    List<JsonObject> events = new ArrayList<>();
    Json.rows(session.get(WHAT, "meshes"), "meshes").stream()
        .filter(mesh -> !mesh.getString("status").equals("ended"))
        .limit(MAX_MESHES)
        .flatMap(mesh -> describe(session, mesh).stream())
        .forEach(meshes::add);
    for (JsonObject mesh : meshes) {
      events.addAll(Json.rows(mesh, "events"));
      mesh.remove("events");
    }
    events.sort(Comparator.comparing((JsonObject event) -> event.getString("time")).reversed());
    return new JsonObject()
        .put("cluster", picture.getString("cluster"))
        .put("time", picture.getString("time"))
        .put("hosts", session.get(WHAT, "hosts").getJsonArray("hosts"))
        .put("procs", session.get(WHAT, "procs").getJsonArray("procs"))
        .put("meshes", meshes)
        .put("events", events.stream().limit(MAX_EVENTS).toList());
  }

  /** A mesh of the list in full; as the list has it if its controller does not answer. */
  private static Optional<JsonObject> describe(ClusterSession session, JsonObject mesh) {
    try {
      String path = ClusterSession.path("meshes", mesh.getString("mesh"));
      return Optional.of(session.get(WHAT, path));
    } catch (CliException failed) {
      return switch (failed.exitCode()) {
        case NOT_FOUND -> Optional.empty();
        case INTERRUPTED -> throw failed;
        default -> Optional.of(mesh);
      };
    }
  }

  /** The traffic of a mesh as a row of a table; empty if it has no port and no address. */
  static Optional<JsonObject> traffic(JsonObject mesh) {
    return Optional.ofNullable(mesh.getJsonObject("traffic"))
        .map(
            traffic ->
                new JsonObject()
                    .put("service", mesh.getString("service-name", mesh.getString("mesh")))
                    .put(
                        "version",
                        mesh.getJsonObject("service", new JsonObject()).getString("jar", "-"))
                    .put("ports", Json.joined(traffic.getJsonArray("ports")))
                    .put("addresses", Json.joined(traffic.getJsonArray("addresses")))
                    .put("requests/s", traffic.getValue("request-rate"))
                    .put("errors/s", traffic.getValue("error-rate")));
  }

  private List<String> lines(JsonObject picture, Size size) {
    List<JsonObject> meshes = Json.rows(picture, "meshes");
    meshes.forEach(mesh -> mesh.put("condition", mesh.getString("sentence", "no answer")));
    List<JsonObject> hosts = Json.rows(picture, "hosts");
    List<JsonObject> procs = Json.rows(picture, "procs");
    procs.forEach(ListCommands::showUsage);
    List<List<String>> sections =
        new ArrayList<>(
            List.of(
                Console.align(hosts, "host", "machine", "pid", "procs", "max-procs"),
                Console.align(
                    procs,
                    "proc",
                    "mesh",
                    "rank",
                    "host",
                    "pid",
                    "cpu",
                    "memory",
                    "threads",
                    "cpu of 3 min"),
                Console.align(meshes, "mesh", "kind", "on", "condition"),
                Console.align(Json.rows(picture, "events"), "time", "sentence")));
    List<JsonObject> traffic = meshes.stream().flatMap(mesh -> traffic(mesh).stream()).toList();
    if (!traffic.isEmpty()) {
      sections.add(
          0,
          Console.align(
              traffic, "service", "ports", "requests/s", "errors/s", "version", "addresses"));
    }
    List<String> lines = new ArrayList<>();
    lines.add("cluster " + picture.getString("cluster") + "  " + picture.getString("time"));
    int rows = (size.rows() - 2) / sections.size() - 1;
    for (List<String> section : sections) {
      lines.add("");
      int shown = section.size() <= rows ? section.size() : Math.max(1, rows - 1);
      for (String line : section.subList(0, shown)) {
        lines.add(line.substring(0, Math.min(line.length(), size.columns())));
      }
      if (shown < section.size()) {
        lines.add("… " + (section.size() - shown) + " more");
      }
    }
    return lines;
  }
}
