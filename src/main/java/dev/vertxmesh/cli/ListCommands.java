package dev.vertxmesh.cli;

import dev.vertxmesh.model.NameRules;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that list the contents of a cluster. */
final class ListCommands {
  private static final String SPARKLINE_BARS = "▁▂▃▄▅▆▇█";
  private static final int ONE_CPU_PERCENT = 100;

  private ListCommands() {}

  /** Adds a proc's usage as text: {@code cpu}, {@code memory}, {@code threads} and a sparkline. */
  static void showUsage(JsonObject proc) {
    JsonObject usage = proc.getJsonObject("usage");
    if (usage == null) {
      proc.put("cpu", "–").put("memory", "–").put("threads", "–").put("cpu of 3 min", "");
      return;
    }
    List<Integer> cpu =
        usage.getJsonArray("cpu-percent").stream().map(Integer.class::cast).toList();
    JsonArray memory = usage.getJsonArray("memory-bytes");
    proc.put("cpu", cpu.get(cpu.size() - 1) + "%")
        .put("memory", (memory.getLong(memory.size() - 1) >> 20) + " MiB")
        .put("threads", usage.getInteger("threads"))
        .put("cpu of 3 min", sparkline(cpu));
  }

  /** Draws a sparkline in which each character shows the maximum of three values. */
  private static String sparkline(List<Integer> percents) {
    int top = Math.max(ONE_CPU_PERCENT, Collections.max(percents));
    StringBuilder bars = new StringBuilder();
    for (int end = percents.size(); end > 0; end -= 3) {
      int peak = Collections.max(percents.subList(Math.max(0, end - 3), end));
      bars.insert(0, SPARKLINE_BARS.charAt(peak * (SPARKLINE_BARS.length() - 1) / top));
    }
    return bars.toString();
  }

  private abstract static class ListCommand extends ClientCommand {

    @Option(names = "--names", description = "Prints only the names, one per line.")
    boolean names;

    /**
     * Prints a list. The column names are space-separated, and the first column identifies a row.
     *
     * @param cells adds computed cells to a row
     */
    ExitCode print(
        List<JsonObject> rows, Consumer<JsonObject> cells, String emptyMessage, String columns) {
      String[] keys = columns.split(" ");
      if (names) {
        // The shell evaluates completion candidates, so print only valid names.
        rows.stream()
            .map(row -> row.getString(keys[0]))
            .filter(NameRules::isLegal)
            .forEach(console::line);
      } else if (json) {
        console.json(rows);
      } else {
        rows.forEach(cells);
        console.table(emptyMessage, rows, keys);
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "services",
      description = {
        "Lists the services with their versions, replicas and traffic.",
        "Requests are those over HTTP, and messages those on the event bus."
      },
      footer = "  ${COMMAND-FULL-NAME} --json")
  static final class ServicesCommand extends ListCommand {

    /**
     * Services are queried concurrently, because a host needs half a second to measure the rates of
     * each service.
     */
    private static final int CONCURRENT_REQUESTS = 8;

    @Override
    ExitCode run() {
      ClusterSession session = session();
      List<String> services = ServiceSummary.names(session.list("meshes"));
      List<JsonObject> rows = new ArrayList<>();
      for (int first = 0; first < services.size(); first += CONCURRENT_REQUESTS) {
        services.stream()
            .skip(first)
            .limit(CONCURRENT_REQUESTS)
            .map(name -> Await.start(() -> ServiceSummary.of(name, details(session, name))))
            .toList()
            .forEach(row -> rows.add(row.join()));
      }
      return print(
          rows,
          ServiceSummary::cells,
          "No service runs in this cluster. `" + console.program() + " deploy` starts one.",
          "service version runtime ready state ports requests/s messages/s errors/s");
    }

    /**
     * Fetches the details of a service. A failure is only printed, so that one unresponsive
     * controller does not hide the other services.
     */
    private JsonObject details(ClusterSession session, String name) {
      try {
        return names
            ? new JsonObject()
            : session.get("asking " + name, ClusterSession.path("meshes", name));
      } catch (CliException failure) {
        if (failure.exitCode() == ExitCode.INTERRUPTED) {
          throw failure;
        }
        console.remark(name + ": " + failure.getMessage());
        return new JsonObject();
      }
    }
  }

  @Command(
      name = "hosts",
      description = {
        "Lists the hosts of a cluster, including unreachable ones that count for the quorum.",
        "`forget` declares a host dead: its vote is no longer needed, and its ranks are",
        "replaced at once. Use it only for a host that is certainly down."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} --cluster production",
        "  ${COMMAND-FULL-NAME} forget gamma"
      })
  static final class HostsCommand extends ListCommand {

    private static final Duration FORGET_LIMIT = Duration.ofSeconds(10);

    @Parameters(
        paramLabel = "forget <host>",
        arity = "0..2",
        hideParamSyntax = true,
        description =
            "An unreachable host that is dead, or the id of a cluster whose hosts are all dead.")
    private List<String> words = new ArrayList<>();

    @Override
    ExitCode run() {
      if (!words.isEmpty()) {
        forget();
      }
      String emptyMessage = "No host is registered; they may be starting.";
      String columns = "host machine pid procs max-procs started version java";
      ExitCode code =
          print(session().list("hosts"), HostsCommand::showVersion, emptyMessage, columns);
      JsonObject cluster = session().get("looking for unreachable hosts", "cluster");
      JsonArray unreachable = cluster.getJsonArray("silent");
      if (!unreachable.isEmpty()) {
        console.remark(
            "Unreachable: %s. The hosts above %s."
                .formatted(
                    Json.joined(unreachable, ", "),
                    cluster.getBoolean("majority")
                        ? "have quorum, and take over their meshes"
                        : "have no quorum, and cannot fail over or restart anything."
                            + " Start the unreachable hosts, or run `mesh hosts forget NAME`"
                            + " for each that is certainly down"));
      }
      for (Object id : cluster.getJsonArray("other-clusters", new JsonArray())) {
        console.remark(
            "Some meshes do not fail over: they belong to another cluster, which may be unreachable but still running. If all its hosts are down, run `mesh hosts forget %s`."
                .formatted(id));
      }
      return code;
    }

    private static void showVersion(JsonObject row) {
      JsonArray java = row.getJsonArray("java", new JsonArray());
      row.put("java", java.isEmpty() ? "unknown" : Json.joined(java, ","));
      if (row.getString("version", "").isEmpty()) {
        row.put("version", "unknown");
      }
    }

    private void forget() {
      if (words.size() != 2 || !words.get(0).equals("forget")) {
        throw CliException.usage("expected `forget HOST`, or no arguments.");
      }
      String path = ClusterSession.path("hosts", words.get(1), "forget");
      JsonObject reason = new JsonObject().put("reason", "by the mesh command");
      session().post("forgetting " + words.get(1), FORGET_LIMIT, path, reason);
      console.remark(
          ("Forgot %s. If forgotten hosts restart together and cannot reach this"
                  + " cluster, they can form a second quorum and run every rank twice. Move"
                  + " their state directories away before you start them.")
              .formatted(words.get(1)));
    }
  }

  @Command(
      name = "procs",
      description = {
        "Lists the procs of a cluster: the JVMs that run actors, with their resource usage.",
        "100% is one processor."
      },
      footer = "  ${COMMAND-FULL-NAME} --json")
  static final class ProcsCommand extends ListCommand {
    @Override
    ExitCode run() {
      String emptyMessage = "No proc runs in this cluster.";
      String columns = "proc mesh rank incarnation host pid started cpu memory threads";
      return print(session().list("procs"), ListCommands::showUsage, emptyMessage, columns);
    }
  }

  @Command(
      name = "meshes",
      description = {
        "Lists the meshes of a cluster.",
        "An orphan shows the time until its ranks have stopped; `mesh stop` stops it at once."
      },
      footer = "  ${COMMAND-FULL-NAME}")
  static final class MeshesCommand extends ListCommand {
    @Override
    ExitCode run() {
      return print(
          session().list("meshes"),
          MeshesCommand::addCells,
          "There is no mesh in this cluster.",
          "mesh kind extent on actor status owner started service");
    }

    private static void addCells(JsonObject row) {
      row.put("service", row.getString("service-name", ""));
      Optional.ofNullable(row.getLong("stops-in-ms"))
          .ifPresent(left -> row.put("status", "orphaned, " + (left + 999) / 1000 + "s left"));
    }
  }
}
