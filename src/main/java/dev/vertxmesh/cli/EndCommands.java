package dev.vertxmesh.cli;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.service.Services;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that stop, kill and restart ranks, and drain hosts. */
final class EndCommands {
  private EndCommands() {}

  private abstract static class EndCommand extends ClientCommand {
    @Option(
        names = "--reason",
        defaultValue = "by the mesh command",
        description = "The reason, for events and logs.")
    private String reason;

    @Option(
        names = "--deadline",
        defaultValue = "10s",
        description = {
          "How long to wait. A stopping proc receives SIGTERM after mesh.process.exit-timeout",
          "at the latest. Without this option, a service's own timeouts apply."
        })
    Duration deadline;

    JsonObject withTerms(JsonObject body) {
      return body.put("reason", reason).put("deadline", deadline.toMillis() + "ms");
    }

    /** Stops or kills ranks, and fails if any of them is still running. */
    JsonObject end(ClusterSession session, Target what, String operation) {
      return sendCommand(session, "stopping ", what, operation, "left", "had not stopped");
    }

    /** Sends a command, and fails if any rank has missed the deadline. */
    JsonObject sendCommand(
        ClusterSession session,
        String doing,
        Target what,
        String operation,
        String late,
        String problem) {
      String path = what.path() + "/" + operation;
      JsonObject body = withTerms(what.body());
      boolean ownTimeouts = what.isService() && !isGiven("--deadline");
      if (ownTimeouts) {
        body.remove("deadline");
      }
      JsonObject result =
          ownTimeouts && operation.equals("restart")
              ? new Rollout(console, await, session).follow(what.mesh(), session.post(path, body))
              : session.post(doing + what, ownTimeouts ? Services.LONGEST : deadline, path, body);
      warnOfUnconfirmed(what, result);
      String ranks = result.getString(late);
      if (!ranks.isEmpty()) {
        Target those = what.with(Ranks.parse(ranks));
        String when = ownTimeouts ? "in time" : "after " + deadline.toMillis() + " ms";
        throw new CliException(
            ExitCode.FAILED,
            "%s %s %s. `mesh describe %s` shows more."
                .formatted(those, problem, when, what.mesh()));
      }
      return new JsonObject().put("mesh", what.mesh()).mergeIn(result);
    }

    void printProcs(JsonObject result) {
      console.table("", Json.rows(result, "procs"), "proc", "pid", "host", "rank", "mesh");
    }
  }

  @Command(
      name = "stop",
      description = {
        "Shuts down a service, a mesh or some of its replicas gracefully.",
        "A service that is stopped as a whole is removed; `mesh scale NAME 0` keeps it.",
        "Actors accept no new messages, and finish those in flight for at most three quarters of",
        "the deadline. At the deadline actors are abandoned; procs get SIGTERM, then SIGKILL."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} shop",
        "  ${COMMAND-FULL-NAME} scores --reason \"new model\" --deadline 30s",
        "  ${COMMAND-FULL-NAME} scores/0-3,8"
      })
  static final class StopCommand extends EndCommand {

    @Parameters(
        paramLabel = "<mesh>[/<ranks>]",
        completionCandidates = MeshNames.class,
        description =
            "A service or a mesh, or some replicas or ranks. Actors stop with their procs.")
    private String target;

    @Override
    ExitCode run() {
      Target named = Target.parse(target);
      ClusterSession session = session();
      List<JsonObject> meshes = session.list("meshes");
      Target what = named.among(meshes);
      meshes.removeIf(mesh -> !what.mesh().equals(mesh.getString("on")) || hasEnded(mesh));
      JsonObject result = end(session, what, "stop");
      warnOfDroppedCasts(result);
      String forced = result.getString("forced");
      if (json) {
        console.json(result);
      } else {
        console.line("Stopped " + what + ".");
        if (!forced.isEmpty()) {
          console.line("Terminated by force: " + what.members(Ranks.parse(forced)) + ".");
        }
        for (JsonObject mesh : meshes) {
          console.line("Also stopped: their actors in mesh " + mesh.getString("mesh") + ".");
        }
      }
      return ExitCode.OK;
    }
  }

  /**
   * Sets the default deadline of a restart, which must cover a stop and the start of a JVM on a
   * busy machine.
   */
  static final class RestartDefaults implements IDefaultValueProvider {
    @Override
    public String defaultValue(ArgSpec option) {
      return option.paramLabel().equals("<deadline>") ? "1m" : null;
    }
  }

  @Command(
      name = "restart",
      defaultValueProvider = RestartDefaults.class,
      description = {
        "Restarts a service, a mesh or some of its replicas, and waits until they run.",
        "Running ranks shut down gracefully; failed, given-up and stopped ones start again.",
        "A mesh that has terminated is spawned again with the same specification."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} shop --reason \"new certificate\"",
        "  ${COMMAND-FULL-NAME} scores/3"
      })
  static final class RestartCommand extends EndCommand {

    @Parameters(
        paramLabel = "<mesh>[/<ranks>]",
        completionCandidates = MeshNames.class,
        description = "A service or a mesh, or some replicas or ranks.")
    private String target;

    @Override
    ExitCode run() {
      Target what = Target.parse(target);
      ClusterSession session = session();
      what = what.among(session.list("meshes"));
      JsonObject result =
          sendCommand(session, "restarting ", what, "restart", "away", "did not run");
      return answer(result, "Restarted " + what + ".");
    }
  }

  @Command(
      name = "kill",
      description = {
        "Terminates ranks at once, without a graceful shutdown.",
        "A proc gets SIGKILL, and its actors die with it. Killed ranks count as stopped."
      },
      footer = {"  ${COMMAND-FULL-NAME} pool/1", "  ${COMMAND-FULL-NAME} scores --yes"})
  static final class KillCommand extends EndCommand {

    @Parameters(
        paramLabel = "<mesh>[/<ranks>]|<proc>",
        completionCandidates = MeshNames.class,
        description = "A mesh, some of its ranks, or the id of a proc.")
    private String target;

    @Option(names = "--yes", description = "Required to kill more than one rank.")
    private boolean yes;

    @Override
    ExitCode run() {
      ClusterSession session = session();
      Target what = living(session, Target.parse(target).among(session.list("meshes")));
      int count = what.ranks().size();
      if (count > 1 && !yes) {
        throw CliException.usage(
            "that kills " + count + ": " + what + ". Add --yes to kill them all.");
      }
      JsonObject result =
          count == 0 ? new JsonObject().put("ranks", "") : end(session, what, "kill");
      if (json) {
        console.json(result);
      } else {
        console.line(
            count == 0
                ? "Nothing to kill: the " + what.noun() + " are not running."
                : "Killed " + what + ".");
        if (what.isService()) {
          return ExitCode.OK;
        }
        printProcs(result);
        for (JsonObject along : Json.rows(result, "along")) {
          String ranks = Target.named(along.getString("ranks"));
          console.line("Also killed: " + ranks + " of mesh " + along.getString("mesh"));
        }
      }
      return ExitCode.OK;
    }

    /** Narrows the target to live ranks. A name that matches no mesh may be that of a proc. */
    private static Target living(ClusterSession session, Target what) {
      JsonObject mesh;
      try {
        mesh = session.get("looking for " + what, what.path());
      } catch (CliException unknown) {
        return session.list("procs").stream()
            .filter(proc -> proc.getString("proc").equals(what.mesh()))
            .map(proc -> new Target(proc.getString("mesh"), Ranks.of(proc.getInteger("rank"))))
            .findFirst()
            .orElseThrow(() -> unknown);
      }
      Ranks all = Ranks.none();
      Ranks living = Ranks.none();
      for (JsonObject run : Json.rows(mesh, "ranks")) {
        Ranks ranks = Ranks.parse(run.getString("ranks"));
        boolean ended = Status.parse(run.getString("status")).isTerminated();
        all = all.union(ranks);
        living = ended ? living : living.union(ranks);
      }
      if (!all.containsAll(what.ranks())) {
        throw CliException.usage("'" + what.mesh() + "' has the " + what.noun() + " " + all + ".");
      }
      Ranks wanted = what.ranks().isEmpty() ? all : what.ranks();
      return what.with(living.intersect(wanted));
    }
  }

  @Command(
      name = "drain",
      description = {
        "Empties hosts for maintenance.",
        "Replicas and procs with a restart policy migrate, and the others shut down gracefully.",
        "If a proc cannot migrate, the command fails with the reason. The hosts keep running;",
        "`mesh rebalance` lets ranks migrate back."
      },
      footer = {"  ${COMMAND-FULL-NAME} alpha --deadline 30s", "  ${COMMAND-FULL-NAME} --all"})
  static final class DrainCommand extends EndCommand {

    @Parameters(paramLabel = "<host>", arity = "0..*", description = "The names of hosts.")
    private List<String> hosts = new ArrayList<>();

    @Option(names = "--all", description = "All hosts of the cluster.")
    private boolean all;

    @Override
    ExitCode run() {
      if (all != hosts.isEmpty()) {
        throw CliException.usage("name some hosts, or pass --all.");
      }
      ClusterSession session = session();
      hosts.forEach(host -> session.get("looking for " + host, ClusterSession.path("hosts", host)));
      if (all) {
        session.list("hosts").forEach(host -> hosts.add(host.getString("host")));
      }
      List<CompletableFuture<JsonObject>> requests = new ArrayList<>();
      for (String host : hosts) {
        String path = ClusterSession.path("hosts", host, "drain");
        JsonObject body = withTerms(new JsonObject());
        if (!isGiven("--deadline")) {
          body.remove("deadline");
        }
        requests.add(session.post(path, body));
      }
      JsonArray drained = new JsonArray();
      int left = 0;
      for (CompletableFuture<JsonObject> request : requests) {
        JsonObject host = awaitDrain(request);
        drained.add(host);
        left += host.getInteger("left");
        if (!json) {
          int ended = host.getJsonArray("procs").size() - host.getInteger("left");
          console.line("Host " + host.getString("host") + ": procs stopped: " + ended);
          printProcs(host);
        }
      }
      if (json) {
        console.json(drained);
      }
      if (left > 0) {
        throw new CliException(
            ExitCode.FAILED, left + " procs are left although they were killed.");
      }
      return ExitCode.OK;
    }

    private JsonObject awaitDrain(CompletableFuture<JsonObject> request) {
      try {
        Duration limit = isGiven("--deadline") ? deadline.plusMinutes(1) : Services.LONGEST;
        return await.get("draining", limit, request);
      } catch (CliException failure) {
        throw failure.exitCode() == ExitCode.CONFLICT
            ? new CliException(ExitCode.FAILED, failure.getMessage(), failure)
            : failure;
      }
    }
  }
}
