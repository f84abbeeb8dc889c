package dev.vertxmesh.host.service;

import dev.vertxmesh.host.service.BeforeUpdateRuns.End;
import dev.vertxmesh.host.service.BeforeUpdateRuns.Task;
import dev.vertxmesh.host.state.UploadedJars;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.BeforeUpdateMessages.Start;
import dev.vertxmesh.protocol.service.ServiceSecrets;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchPlan;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Launches a service's before-update task, such as a database migration, in its own JVM. The Java
 * agent terminates it at its deadline, or when this host exits.
 */
public record BeforeUpdateLauncher(
    Vertx vertx, UploadedJars jars, Planner planner, ProcessLauncher launcher)
    implements BeforeUpdateRuns.Launcher {

  /** Plans the process of one run. Blocks. */
  public interface Planner {
    LaunchPlan plan(String mesh, String run, Start start, Duration deadline) throws IOException;
  }

  private static final int SEARCHED_LINES = 400;
  private static final int QUOTED_LINES = 10;

  /**
   * How much later the Java agent's deadline is than the host's. The host thus kills the process
   * itself and knows the cause, unless the host is frozen.
   */
  private static final Duration AGENT_DEADLINE_MARGIN = Duration.ofSeconds(1);

  @Override
  public Future<Task> launch(String mesh, String run, Start start) {
    jars.requirePermission();
    Duration deadline =
        Ticker.sinceBoot()
            .now()
            .plusMillis(start.deadline())
            .plus(AGENT_DEADLINE_MARGIN)
            .minus(Scheduler.of(vertx).now());
    return jars.provide(List.of(start.jar()))
        .compose(provided -> Blocking.run(vertx, () -> planner.plan(mesh, run, start, deadline)))
        .compose(launcher::launch)
        .map(
            process ->
                new Task(ended(process, ServiceSecrets.of(mesh, start.service())), process::kill));
  }

  private static Future<End> ended(LaunchedProcess process, Secrets secrets) {
    Future<Optional<String>> failure =
        process
            .ended()
            .map(exit -> exit.isClean() ? Optional.empty() : Optional.of(exit.toString()));
    return failure
        .compose(known -> process.kill())
        .compose(gone -> process.tail(SEARCHED_LINES))
        .map(lines -> new End(failure.result(), last(lines).stream().map(secrets::mask).toList()));
  }

  /** Returns the last lines without stack frames, which would push out the exception itself. */
  private static List<String> last(List<String> lines) {
    List<String> kept =
        lines.stream()
            .filter(line -> !line.matches("\\s+(at \\S+\\(|\\.\\.\\. \\d).*|\\s*"))
            .toList();
    return kept.subList(Math.max(0, kept.size() - QUOTED_LINES), kept.size());
  }
}
