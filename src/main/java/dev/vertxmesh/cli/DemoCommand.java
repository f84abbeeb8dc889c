package dev.vertxmesh.cli;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.HostMesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.ValueMesh;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code mesh demo}: demonstrates an application and a mesh of procs, and fails if a step does not
 * have the expected result.
 */
@Command(
    name = "demo",
    description = {
      "Runs a demonstration of failures, and of the recovery from them.",
      "An application in two JVMs gets a bad request, and loses the JVM of its singleton.",
      "Then eight verticles estimate pi in four procs, of which one is killed."
    },
    footer = "  ${COMMAND-FULL-NAME} --once")
final class DemoCommand extends MeshCommand.NodeCommand {
  private static final String JVM_OPTIONS = "demo";
  static final List<String> SMALL_JVM = List.of("-XX:TieredStopAtLevel=1", "-Xmx256m");
  private static final int ACTORS_PER_PROC = 2;
  private static final Duration EVENT_LIMIT = Duration.ofSeconds(10);
  private static final Duration RESTART_LIMIT = Duration.ofSeconds(60);
  private static final int EXIT_SECONDS = 5;

  @Option(names = "--once", description = "Exits after the kills, with a summary.")
  private boolean once;

  private final CompletableFuture<Long> failureNanos = new CompletableFuture<>();

  @Override
  ExitCode run() {
    long start = System.nanoTime();
    long ready;
    String key = MeshSettings.HOST_JVM_OPTIONS.key(JVM_OPTIONS);
    Settings settings =
        settings().with(SettingsLayer.commandLine(Map.of(key, String.join(" ", SMALL_JVM))));
    try (OwnHost host = new OwnHost(this, settings)) {
      long hostStart = millisSince(start);
      try (ApplicationDemo application =
          new ApplicationDemo(this, host.vertx(), host.directory().resolve("application"))) {
        application.run();
      }
      console.line(
          "\n" + console.paint(Colour.BOLD, "A host that launches and supervises four JVMs"));
      console.line("host " + host.name() + " is up: " + hostStart + " ms");
      long spawned = System.nanoTime();
      List<ProcRecord> procs = new ArrayList<>();
      ActorMesh actors = spawn(host, procs);
      ready = hostStart + millisSince(spawned);
      estimate(actors, 1);
      kill(procs.get(1), actors);
      estimate(actors, 1);
      if (!once) {
        console.line(console.paint(Colour.BOLD, "The mesh keeps running; Ctrl-C stops it."));
        console.line("In another terminal:  " + host.describe("pi"));
        estimate(actors, Integer.MAX_VALUE);
      }
    }
    long left = ProcessHandle.current().descendants().filter(DemoCommand::isStillRunning).count();
    console.line("\n" + console.paint(Colour.BOLD, "Summary"));
    console.line("start until every actor ran   " + ready + " ms");
    console.line("processes left over           " + left);
    console.line("the whole demo                " + millisSince(start) + " ms");
    require(left == 0, "processes are left over");
    return ExitCode.OK;
  }

  private ActorMesh spawn(OwnHost host, List<ProcRecord> procs) {
    long start = System.nanoTime();
    HostMesh localHost = await.get("looking up the host", host.mesh().hosts());
    ProcSpec proc = ProcSpec.named("procs").perHost(Extent.of("procs", 4)).jvmOptions(JVM_OPTIONS);
    proc.restart(Restart.onFailure());
    ProcMesh procMesh =
        await.get("starting procs", localHost.spawn(proc.onFailure(OwnHost::ignore)));
    console.line("procs are up: " + millisSince(start) + " ms");
    procs.addAll(await.get("listing procs", host.mesh().procList()));
    procs.removeIf(one -> !one.mesh().equals(procMesh.name()));
    procs.sort(Comparator.comparingInt(ProcRecord::rank));
    long deploy = System.nanoTime();
    Extent extent = Extent.of("actors", ACTORS_PER_PROC);
    ActorSpec actor = ActorSpec.of("pi", PiVerticle.class).perProc(extent);
    actor.restart(Restart.onFailure());
    ActorMesh actors =
        await.get("deploying actors", procMesh.spawn(actor.onFailure(OwnHost::ignore)));
    console.line("mesh pi of " + actors.extent() + " is up: " + millisSince(deploy) + " ms");
    console.table(
        "", procs.stream().map(DemoCommand::row).toList(), "host", "proc", "pid", "ranks");
    await.get("subscribing", actors.subscribe(event -> onEvent(host, event)));
    return actors;
  }

  private static JsonObject row(ProcRecord proc) {
    JsonObject row = new JsonObject().put("host", proc.host()).put("proc", proc.id());
    return row.put("pid", proc.pid()).put("ranks", ranksOf(proc));
  }

  private void onEvent(OwnHost host, MeshEvent event) {
    if (event.isFailure()) {
      failureNanos.complete(System.nanoTime());
    }
    host.print(event, event.toString());
  }

  /** Prints the estimate of pi from all ranks, once a second. */
  private void estimate(ActorMesh actors, int times) {
    for (int time = 0; time < times && !await.pause(); time++) {
      ValueMesh<Answer> answers = await.get("asking the actors", actors.ask("tally"));
      long thrown = 0;
      long hits = 0;
      for (Answer answer : answers) {
        if (answer.succeeded() && answer.body() instanceof JsonObject tally) {
          thrown += tally.getLong("thrown");
          hits += tally.getLong("hits");
        }
      }
      Ranks ranks = answers.ranksOf(Answer::succeeded);
      String pi = String.format(Locale.ROOT, "%.6f, from %,d", 4.0 * hits / thrown, thrown);
      console.line("pi is about " + pi + " darts of ranks " + ranks);
    }
  }

  /** Kills a proc, and waits until its ranks answer again. */
  private void kill(ProcRecord victim, ActorMesh actors) {
    String who = victim.id() + ", pid " + victim.pid() + ", on " + victim.host();
    console.line("\n" + console.paint(Colour.BOLD, "Killing " + who + " (SIGKILL)"));
    long killed = System.nanoTime();
    require(
        ProcessHandle.of(victim.pid()).map(ProcessHandle::destroyForcibly).orElse(false),
        "the proc could not be killed");
    long event = await.get("waiting for the event", EVENT_LIMIT, failureNanos);
    long took = TimeUnit.NANOSECONDS.toMillis(event - killed);
    console.line(console.paint(Colour.GREEN, "The subscriber got the event after " + took + " ms"));
    Ranks dead = ranksOf(victim);
    Ranks others = Ranks.range(0, actors.ranks()).minus(dead);
    long asked = System.nanoTime();
    ValueMesh<Answer> answers = await.get("asking the others", actors.ask(others, "tally"));
    require(
        answers.ranksOf(Answer::succeeded).size() == others.size(),
        "the other ranks did not answer");
    console.line("An ask of ranks " + others + " took " + millisSince(asked) + " ms.");
    console.line("An ask of ranks " + dead + " waits until they run again ...");
    ValueMesh<Answer> afterRestart =
        await.get("waiting for the restart", actors.ask(dead, "tally", RESTART_LIMIT));
    long answeredAgain = millisSince(killed);
    afterRestart.values().stream()
        .filter(answer -> !answer.succeeded())
        .forEach(answer -> console.line("  " + answer.problem()));
    require(
        afterRestart.ranksOf(Answer::succeeded).size() == dead.size(), "ranks did not come back");
    String back = "Ranks " + dead + " answered again " + answeredAgain + " ms after the kill";
    console.line(console.paint(Colour.GREEN, back));
  }

  private static Ranks ranksOf(ProcRecord proc) {
    return Ranks.range(proc.rank() * ACTORS_PER_PROC, (proc.rank() + 1) * ACTORS_PER_PROC);
  }

  /**
   * Whether a process still runs after a short wait. An exited process remains visible until its
   * parent has reaped it.
   */
  private static boolean isStillRunning(ProcessHandle process) {
    return process
        .onExit()
        .thenApply(ended -> false)
        .completeOnTimeout(true, EXIT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  static void require(boolean condition, String problem) {
    if (!condition) {
      throw new CliException(ExitCode.FAILED, "demo: " + problem + ".");
    }
  }
}
