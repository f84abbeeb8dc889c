package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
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
final class StopCommands {
  private StopCommands() {}

  @Command(defaultValueProvider = DefaultDeadline.class)
  private abstract static class TerminatingCommand extends ClientCommand {
    @Option(
        names = "--reason",
        defaultValue = "by the mesh command",
        description = "The reason, for events and logs.")
    private String reason;

    @Option(
        names = "--deadline",
        description = {
          "How long to wait. A stopping proc receives SIGTERM after mesh.process.exit-timeout",
          "at the latest. Without this option, a restart or a service follows its own timeouts."
        })
    Duration deadline;

    JsonObject withReasonAndDeadline(JsonObject body) {
      return body.put("reason", reason).put("deadline", deadline.toMillis() + "ms");
    }

    /** Stops or kills ranks, and fails if any of them is still running. */
    JsonObject terminate(ClusterSession session, Target selection, String operation) {
      return sendCommand(
          session,
          "stopping ",
          selection,
          operation,
          "left",
          "had not stopped",
          "The stop stays in force.");
    }

    /** Sends a command, and fails if any rank has missed the deadline. */
    JsonObject sendCommand(
        ClusterSession session,
        String progressPrefix,
        Target selection,
        String operation,
        String overdueField,
        String problem,
        String advice) {
      String path = selection.path() + "/" + operation;
      boolean restarts = operation.equals("restart");
      boolean ownTimeouts = (restarts || selection.isService()) && !isGiven("--deadline");
      JsonObject body =
          ownTimeouts
              ? selection.body().put("reason", reason)
              : withReasonAndDeadline(selection.body());
      JsonObject result =
          ownTimeouts && restarts && selection.isService()
              ? new Rollout(console, await, session)
                  .follow(selection.mesh(), session.post(path, body))
              : session.post(
                  progressPrefix + selection,
                  ownTimeouts ? Services.MAX_WAIT : deadline,
                  path,
                  body);
      warnOfUnconfirmed(selection, result);
      String ranks = result.getString(overdueField);
      if (!ranks.isEmpty()) {
        Target overdue = selection.with(Ranks.parse(ranks));
        String when = ownTimeouts ? "in time" : "after " + deadline.toMillis() + " ms";
        throw new CliException(
            ExitCode.FAILED, "%s %s %s. %s".formatted(overdue, problem, when, advice));
      }
      return new JsonObject().put("mesh", selection.mesh()).mergeIn(result);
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
        "the deadline. At the deadline actors are abandoned; procs get SIGTERM, then SIGKILL.",
        "It fails if a rank may still run."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} shop",
        "  ${COMMAND-FULL-NAME} scores --reason \"new model\" --deadline 30s",
        "  ${COMMAND-FULL-NAME} scores/0-3,8"
      })
  static final class StopCommand extends TerminatingCommand {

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
      Target selection = named.among(meshes);
      meshes.removeIf(mesh -> !selection.mesh().equals(mesh.getString("on")) || hasEnded(mesh));
      JsonObject result = terminate(session, selection, "stop");
      warnOfDroppedCasts(result);
      String forced = result.getString("forced");
      if (json) {
        console.json(result);
      } else {
        console.line("Stopped " + selection + ".");
        if (!forced.isEmpty()) {
          console.line("Terminated by force: " + selection.members(Ranks.parse(forced)) + ".");
        }
        for (JsonObject mesh : meshes) {
          console.line("Also stopped: their actors in mesh " + mesh.getString("mesh") + ".");
        }
      }
      return ExitCode.OK;
    }
  }

  /** Sets the default deadline. A restart has none, because the mesh's own timeouts apply. */
  static final class DefaultDeadline implements IDefaultValueProvider {
    @Override
    public String defaultValue(ArgSpec option) {
      boolean restarts = option.command().userObject() instanceof RestartCommand;
      return option.paramLabel().equals("<deadline>") && !restarts ? "10s" : null;
    }
  }

  @Command(
      name = "restart",
      description = {
        "Restarts a service, a mesh or some of its replicas, and waits until they run.",
        "Running ranks shut down gracefully; failed, given-up and stopped ones start again.",
        "A mesh that has terminated is spawned again with the same specification."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} shop --reason \"new certificate\"",
        "  ${COMMAND-FULL-NAME} scores/3",
        "  ${COMMAND-FULL-NAME} devices --key pump-7"
      })
  static final class RestartCommand extends TerminatingCommand {

    private static final Duration KEY_LIMIT = Duration.ofMinutes(2);

    @Parameters(
        paramLabel = "<mesh>[/<ranks>]",
        completionCandidates = MeshNames.class,
        description = "A service or a mesh, or some replicas or ranks.")
    private String target;

    @Option(
        names = "--key",
        description =
            "Restarts only the verticle of this key, or stops that of this id until its next call.")
    private String key;

    private ExitCode restartKey() {
      if (target.contains("/") || isGiven("--reason") || isGiven("--deadline")) {
        throw CliException.usage("--key takes no ranks, --reason or --deadline.");
      }
      String named = "key '%s' of %s".formatted(LogText.escape(key), target);
      String path = ClusterSession.path("meshes", target, "restart-key");
      JsonObject result =
          session().post("restarting " + named, KEY_LIMIT, path, JsonObject.of("key", key));
      return answer(
          result,
          result.getBoolean("was-running", true)
              ? "Restarted " + named + "."
              : "The " + named + " was not running.");
    }

    @Override
    ExitCode run() {
      if (key != null) {
        return restartKey();
      }
      Target selection = Target.parse(target);
      ClusterSession session = session();
      selection = selection.among(session.list("meshes"));
      String advice = "`mesh describe %s` shows more.".formatted(selection.mesh());
      JsonObject result =
          sendCommand(session, "restarting ", selection, "restart", "away", "did not run", advice);
      return answer(result, "Restarted " + selection + ".");
    }
  }

  @Command(
      name = "kill",
      description = {
        "Terminates ranks at once, without a graceful shutdown.",
        "A proc gets SIGKILL, and its actors die with it. Killed ranks count as stopped."
      },
      footer = {"  ${COMMAND-FULL-NAME} pool/1", "  ${COMMAND-FULL-NAME} scores --yes"})
  static final class KillCommand extends TerminatingCommand {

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
      Target selection = liveRanksOf(session, Target.parse(target).among(session.list("meshes")));
      int count = selection.ranks().size();
      if (count > 1 && !yes) {
        throw CliException.usage(
            "that kills " + count + ": " + selection + ". Add --yes to kill them all.");
      }
      JsonObject result =
          count == 0 ? new JsonObject().put("ranks", "") : terminate(session, selection, "kill");
      if (json) {
        console.json(result);
      } else {
        console.line(
            count == 0
                ? "Nothing to kill: the " + selection.noun() + " are not running."
                : "Killed " + selection + ".");
        if (selection.isService()) {
          return ExitCode.OK;
        }
        printProcs(result);
        for (JsonObject actors : Json.rows(result, "along")) {
          String ranks = Target.named(actors.getString("ranks"));
          console.line("Also killed: " + ranks + " of mesh " + actors.getString("mesh"));
        }
      }
      return ExitCode.OK;
    }

    /** Narrows the target to live ranks. A name that matches no mesh may be that of a proc. */
    private static Target liveRanksOf(ClusterSession session, Target selection) {
      JsonObject mesh;
      try {
        mesh = session.get("looking for " + selection, selection.path());
      } catch (CliException unknown) {
        return session.list("procs").stream()
            .filter(proc -> proc.getString("proc").equals(selection.mesh()))
            .map(proc -> new Target(proc.getString("mesh"), Ranks.of(proc.getInteger("rank"))))
            .findFirst()
            .orElseThrow(() -> unknown);
      }
      Ranks all = Ranks.none();
      Ranks live = Ranks.none();
      for (JsonObject run : Json.rows(mesh, "ranks")) {
        Ranks ranks = Ranks.parse(run.getString("ranks"));
        boolean ended = Status.parse(run.getString("status")).isTerminated();
        all = all.union(ranks);
        live = ended ? live : live.union(ranks);
      }
      if (!all.containsAll(selection.ranks())) {
        throw CliException.usage(
            "'" + selection.mesh() + "' has the " + selection.noun() + " " + all + ".");
      }
      Ranks wanted = selection.ranks().isEmpty() ? all : selection.ranks();
      return selection.with(live.intersect(wanted));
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
  static final class DrainCommand extends TerminatingCommand {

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
        JsonObject body = withReasonAndDeadline(new JsonObject());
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
        Duration limit = isGiven("--deadline") ? deadline.plusMinutes(1) : Services.MAX_WAIT;
        return await.get("draining", limit, request);
      } catch (CliException failure) {
        throw failure.exitCode() == ExitCode.CONFLICT
            ? new CliException(ExitCode.FAILED, failure.getMessage(), failure)
            : failure;
      }
    }
  }
}
