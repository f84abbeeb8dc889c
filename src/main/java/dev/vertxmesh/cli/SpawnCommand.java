package dev.vertxmesh.cli;

import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.settings.EscapeAction;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh spawn}. */
@Command(
    name = "spawn",
    synopsisSubcommandLabel = "actors|procs",
    subcommands = {SpawnCommand.ActorsCommand.class, SpawnCommand.ProcsCommand.class},
    description = "Spawns a resident mesh, which runs until it is stopped or no host is left.",
    footer = {
      "  ${COMMAND-FULL-NAME} procs pool --hosts 2 --procs 2",
      "  ${COMMAND-FULL-NAME} actors scores com.acme.ScoreVerticle --on pool --actors 4"
    })
final class SpawnCommand {

  static final class RestartOptions {

    @Option(
        names = "--restart",
        defaultValue = "never",
        description = "The restart policy: never, on-failure or always.")
    private String when;

    @Option(
        names = "--restarts",
        paramLabel = "<most/time>",
        defaultValue = "5/1m",
        description = "The restart limit of each rank: a number per duration.")
    private String limit;

    @Option(
        names = "--backoff",
        paramLabel = "<min..max>",
        description =
            "The delays between the restarts of a rank that cannot run, as in 100ms..10s.")
    private String backoff;

    Restart policy() {
      Restart policy =
          CliException.reading("--restart, --restarts: ", () -> Restart.parse(when + " " + limit));
      if (backoff == null) {
        return policy;
      }
      Restart.Backoff delays =
          CliException.reading("--backoff: ", () -> Restart.Backoff.parse(backoff));
      return policy.backoff(delays.min(), delays.max());
    }
  }

  private abstract static class SpawnsMesh extends ClientCommand {
    /**
     * The client's timeout. It is long, because JVMs start slowly on a busy machine; the host times
     * out first.
     */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    @Parameters(index = "0", description = "The name of the new mesh.")
    private String name;

    @Option(
        names = "--lease",
        description = "How long ranks run without contact to their controller.")
    private Duration lease;

    @Option(
        names = "--update-order",
        paramLabel = "<order>",
        description =
            "stop-first, the default, or start-first: a new instance starts before the old one stops.")
    private String updateOrder;

    @Option(
        names = "--min-healthy",
        converter = OptionFlags.DurationOrZero.class,
        paramLabel = "<duration>",
        description = "How long each updated rank must stay healthy in a rolling update.")
    private Duration minHealthy;

    @Option(names = "--persistent", description = "Restores the mesh after a restart of all hosts.")
    private boolean persistent;

    @Mixin private RestartOptions restart;

    ExitCode spawn(String kind, int count, JsonObject body) {
      NameRules.require("the name of a mesh", name);
      requirePositive("--" + kind, count);
      body.put("mesh", name).put("kind", kind);
      if (count != 1 || !body.containsKey("replicas")) {
        body.put("extent", kind + "=" + count);
      }
      Json.putGiven(body, "update-order", updateOrder);
      Json.putGiven(body, "min-healthy-ms", minHealthy);
      body.put("restart", restart.policy().toString());
      if (persistent) {
        body.put("persistent", true);
      }
      Json.putGiven(body, "lease-ms", lease);
      JsonObject mesh = session().post("spawning mesh " + name, LIMIT, "meshes", body);
      if (json) {
        console.json(mesh);
        return ExitCode.OK;
      }
      String up = "Mesh %s is up: %s %s, %s.";
      String text = up.formatted(name, mesh.getLong("ranks"), kind, mesh.getString("extent"));
      console.line(console.paint(Console.Colour.GREEN, text));
      console.line("Look at it:  " + hint(" describe " + name));
      console.line("Stop it:     " + hint(" stop " + name));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "actors",
      description = "Deploys verticles on each proc of a mesh of procs.",
      footer = {
        "  ${COMMAND-FULL-NAME} scores com.acme.ScoreVerticle --on pool --actors 4",
        "  ${COMMAND-FULL-NAME} scores com.acme.ScoreVerticle --on pool --conf @scores.json"
      })
  static final class ActorsCommand extends SpawnsMesh {

    @Parameters(index = "1", paramLabel = "<class>", description = "The class of the verticle.")
    private String type;

    @Option(names = "--on", required = true, description = "The mesh of procs that runs them.")
    private String on;

    @Option(
        names = "--actors",
        defaultValue = "1",
        description = "The number of actors on each proc.")
    private int actors;

    @Option(
        names = "--conf",
        defaultValue = "{}",
        description = "The verticles' config(), as JSON or a file.")
    private String conf;

    @Option(names = "--worker", description = "Runs them on Vert.x worker threads.")
    private boolean worker;

    @Option(names = "--virtual-threads", description = "Runs them on virtual threads (Java 21+).")
    private boolean virtualThreads;

    @Option(
        names = "--max-worker-execute-time",
        paramLabel = "<time>",
        description = "How long a handler may run on such a thread. Default: 60s for a worker.")
    private Duration maxWorkerExecuteTime;

    @Option(
        names = "--on-escape",
        paramLabel = "<action>",
        description =
            "What an uncaught exception does: fail the actor, only report it, or isolate it.")
    private EscapeAction onEscape;

    @Option(
        names = "--inbox",
        paramLabel = "<messages>",
        description = "The maximum queue depth of each actor; further messages are refused.")
    private Integer inbox;

    @Option(
        names = "--key-mapping",
        paramLabel = "<mapping>",
        description = "How keys select ranks: modulo, or consistent to move few keys on scaling.")
    private KeyMapping keyMapping;

    @Override
    ExitCode run() {
      JsonObject body = new JsonObject().put("on", on).put("type", type);
      body.put("config", Json.configuration(conf));
      if (onEscape != null) {
        body.put("on-escape", UserText.of(onEscape));
      }
      if (keyMapping == KeyMapping.CONSISTENT) {
        body.put("key-mapping", UserText.of(keyMapping));
      }
      Json.putGiven(body, "inbox", inbox);
      if (maxWorkerExecuteTime != null) {
        body.put("max-worker-execute-time-ms", maxWorkerExecuteTime.toMillis());
      }
      return spawn("actors", actors, body.put("threading", threading()));
    }

    private String threading() {
      if (worker && virtualThreads) {
        throw new IllegalArgumentException(
            "--worker and --virtual-threads exclude each other; choose one");
      }
      if (virtualThreads) {
        return "virtual-thread";
      }
      return worker ? "worker" : "event-loop";
    }
  }

  @Command(
      name = "procs",
      description = {
        "Starts procs on hosts: JVMs that run actors. Class paths and JVM options are named as in",
        "the settings mesh.host.classpath.NAME and mesh.host.jvm-options.NAME of the hosts."
      },
      footer = {
        "  ${COMMAND-FULL-NAME} pool --hosts 2 --procs 2",
        "  ${COMMAND-FULL-NAME} pool --classpath scores --jvm-options small"
      })
  static final class ProcsCommand extends SpawnsMesh {

    @Option(names = "--hosts", defaultValue = "0", description = "The number of hosts; 0 for all.")
    private int hosts;

    @Option(
        names = "--procs",
        defaultValue = "1",
        description = "The number of procs on each host.")
    private int procs;

    @Option(
        names = "--replicas",
        description = "The total number of procs, spread over the hosts; instead of --procs.")
    private Integer replicas;

    @Option(
        names = {"-cp", "--classpath"},
        split = ",",
        description = "Class path entries, added to the host's class path.")
    private List<String> classPath = new ArrayList<>();

    @Option(
        names = "--jvm-options",
        defaultValue = "",
        description = "A JVM options entry of the hosts.")
    private String jvmOptions;

    @Option(
        names = "--fast-failover",
        description = "Kills them on a host without quorum, so that they are replaced sooner.")
    private boolean fastFailover;

    @Option(
        names = "--proc-setting",
        paramLabel = "<key=value>",
        description = "Overrides a setting in the procs.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Override
    ExitCode run() {
      JsonObject body = new JsonObject().put("hosts", hosts).put("settings", settings);
      body.put("class-path", new JsonArray(classPath)).put("jvm-options", jvmOptions);
      if (fastFailover) {
        body.put("fast-failover", true);
      }
      Json.putGiven(body, "replicas", replicas);
      return spawn("procs", procs, body);
    }
  }
}
