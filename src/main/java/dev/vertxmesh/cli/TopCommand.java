package dev.vertxmesh.cli;

import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mesh top}. */
@Command(
    name = "top",
    description = {
      "Shows services, hosts, meshes and the latest events, refreshed every second.",
      "The dashboard shows more; a host prints its address when it starts."
    },
    footer = {"  ${COMMAND-FULL-NAME}", "  ${COMMAND-FULL-NAME} --once"})
final class TopCommand extends ClientCommand {
  private static final String OPERATION = "reading the cluster state";
  private static final int MAX_MESHES = 100;
  private static final int MAX_EVENTS = 50;

  @Option(names = "--once", description = "Prints once and exits, as it does without a terminal.")
  private boolean once;

  private record Size(int rows, int columns) {

    /** The size of the terminal on stdin, or 24 lines of 80 characters if it is unknown. */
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
    JsonObject snapshot = takeSnapshot();
    if (json) {
      console.json(snapshot);
    } else if (once || !Console.isTerminal()) {
      lines(snapshot, new Size(Integer.MAX_VALUE, Integer.MAX_VALUE)).forEach(console::line);
    } else {
      showLive(snapshot);
    }
    return ExitCode.OK;
  }

  /**
   * Refreshes the screen every second. Switches to another host if the current one becomes
   * unavailable.
   */
  private void showLive(JsonObject first) {
    JsonObject snapshot = first;
    String problem = "";
    do {
      List<String> lines = lines(snapshot, Size.ofTerminal());
      lines.set(1, problem);
      console.screen(lines);
      try {
        snapshot = takeSnapshot();
        problem = "";
      } catch (CliException lost) {
        problem = "Last known state: " + lost.getMessage();
      }
    } while (!await.pause() && !console.isClosed());
  }

  private JsonObject takeSnapshot() {
    ClusterSession session = session();
    JsonObject snapshot = session.get(OPERATION, "cluster");
    List<JsonObject> meshes = new ArrayList<>();
    List<JsonObject> events = new ArrayList<>();
    Json.rows(session.get(OPERATION, "meshes"), "meshes").stream()
        .filter(mesh -> !hasEnded(mesh))
        .limit(MAX_MESHES)
        .flatMap(mesh -> describe(session, mesh).stream())
        .forEach(meshes::add);
    for (JsonObject mesh : meshes) {
      events.addAll(Json.rows(mesh, "events"));
      mesh.remove("events");
    }
    events.sort(Comparator.comparing((JsonObject event) -> event.getString("time")).reversed());
    return new JsonObject()
        .put("cluster", snapshot.getString("cluster"))
        .put("time", snapshot.getString("time"))
        .put("hosts", session.get(OPERATION, "hosts").getJsonArray("hosts"))
        .put("procs", session.get(OPERATION, "procs").getJsonArray("procs"))
        .put("meshes", meshes)
        .put("events", events.stream().limit(MAX_EVENTS).toList());
  }

  /**
   * Fetches the details of a mesh, or falls back to its list entry if its controller does not
   * answer.
   */
  private static Optional<JsonObject> describe(ClusterSession session, JsonObject mesh) {
    try {
      String path = ClusterSession.path("meshes", mesh.getString("mesh"));
      return Optional.of(session.get(OPERATION, path));
    } catch (CliException failed) {
      return switch (failed.exitCode()) {
        case NOT_FOUND -> Optional.empty();
        case INTERRUPTED -> throw failed;
        default -> Optional.of(mesh);
      };
    }
  }

  private List<String> lines(JsonObject snapshot, Size size) {
    List<JsonObject> all = Json.rows(snapshot, "meshes");
    Map<String, JsonObject> services = new TreeMap<>();
    // For a clustered service, prefer the actor mesh, whose ranks are the replicas.
    all.stream()
        .filter(mesh -> mesh.containsKey("service-name"))
        .forEach(
            mesh ->
                services.merge(
                    mesh.getString("service-name"),
                    mesh,
                    (one, other) -> one.getString("kind").equals("actors") ? one : other));
    List<JsonObject> meshes = all.stream().filter(one -> !one.containsKey("service-name")).toList();
    meshes.forEach(mesh -> mesh.put("condition", mesh.getString("sentence", "no answer")));
    List<JsonObject> traffic = new ArrayList<>();
    services.forEach((name, mesh) -> traffic.add(ServiceSummary.of(name, mesh)));
    meshes.stream()
        .filter(mesh -> mesh.containsKey("traffic"))
        .forEach(mesh -> traffic.add(ServiceSummary.of(mesh.getString("mesh"), mesh)));
    traffic.forEach(ServiceSummary::cells);
    List<JsonObject> procs = Json.rows(snapshot, "procs");
    procs.forEach(ListCommands::showUsage);
    List<JsonObject> replicas = new ArrayList<>();
    for (String name : services.keySet()) {
      procs.stream()
          .filter(proc -> proc.getString("mesh").equals(ServiceMessages.procMesh(name)))
          .forEach(proc -> replicas.add(proc.put("replica", name + "/" + proc.getValue("rank"))));
    }
    procs.removeAll(replicas);
    List<JsonObject> events = Json.rows(snapshot, "events");
    events.removeIf(event -> isDuplicate(event, services));
    events.forEach(event -> event.put("what happened", event.getString("sentence")));
    String usage = "host,pid,cpu,memory,threads,cpu of 3 min";
    List<List<String>> sections =
        Stream.of(
                table(
                    traffic,
                    "service,ports,ready,state,requests/s,messages/s,errors/s,version,addresses"),
                table(replicas, "replica," + usage),
                table(Json.rows(snapshot, "hosts"), "host,machine,pid,procs,max-procs"),
                table(procs, "proc,mesh,rank," + usage),
                table(meshes, "mesh,kind,on,condition"),
                table(events, "time,what happened"))
            .filter(section -> section.size() > 1)
            .toList();
    List<String> lines = new ArrayList<>();
    lines.add("cluster " + snapshot.getString("cluster") + "  " + snapshot.getString("time"));
    int rows = (size.rows() - 2) / Math.max(1, sections.size()) - 1;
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
    if (sections.isEmpty()) {
      lines.add("");
    }
    return lines;
  }

  /**
   * Whether an event comes from the other mesh of a listed service. The proc mesh and the actor
   * mesh of a clustered service both report the crash of a JVM.
   */
  private static boolean isDuplicate(JsonObject event, Map<String, JsonObject> services) {
    String mesh = event.getString("mesh", "");
    JsonObject service = services.get(ServiceMessages.serviceOf(mesh));
    return service != null && !service.getString("mesh").equals(mesh);
  }

  private static List<String> table(List<JsonObject> rows, String columns) {
    return Console.align(rows, columns.split(","));
  }
}
