package dev.vertxmesh.host.service;

import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunQuery;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunState;
import dev.vertxmesh.protocol.BeforeUpdateMessages.RunStatus;
import dev.vertxmesh.protocol.BeforeUpdateMessages.Start;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.protocol.service.ServiceSecrets;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the before-update tasks of services, such as database migrations. Each run starts at most
 * once, and a service has one run at a time.
 */
public final class BeforeUpdateRuns {

  private static final int MAX_RETAINED_RUNS = 256;
  private static final int MAX_LINE_LENGTH = 300;

  /**
   * Starts the process of a run, which must exit by itself at the deadline or when its host exits.
   */
  public interface Launcher {
    Future<Task> launch(String mesh, String run, Start start);
  }

  /** A running process; {@code ended} completes once it and its descendants have exited. */
  public record Task(Future<End> ended, Runnable kill) {}

  /** How a process has exited; {@code failure} is empty for exit code 0. */
  public record End(Optional<String> failure, List<String> lastLines) {}

  private static final class Run {
    final String mesh;
    final Promise<Optional<String>> failure = Promise.promise();
    final Promise<String> abort = Promise.promise();
    Secrets secrets = Secrets.NONE;

    Run(String mesh) {
      this.mesh = mesh;
    }

    boolean isOver() {
      return failure.future().isComplete();
    }
  }

  private final Scheduler scheduler;
  private final long hostStart;
  private final Launcher launcher;
  private final Map<String, Run> runs = new LinkedHashMap<>();
  private boolean stopping;

  public BeforeUpdateRuns(Scheduler scheduler, long hostStart, Launcher launcher) {
    this.scheduler = scheduler;
    this.hostStart = hostStart;
    this.launcher = launcher;
  }

  public Future<RunState> onQuery(RunQuery query) {
    if (query.cancel()) {
      Run known = runs.get(query.run());
      if (known == null) {
        add(query).failure.complete(Optional.of("it was cancelled"));
      } else {
        known.abort.tryComplete("it was cancelled");
      }
    } else if (!runs.containsKey(query.run())) {
      query
          .start()
          .filter(start -> start.hostStart() == hostStart)
          .ifPresent(start -> start(query, start));
    }
    Run run = runs.get(query.run());
    if (run == null) {
      return Future.succeededFuture(state(RunStatus.UNKNOWN, ""));
    }
    Future<?> finished =
        query.patience().isZero()
            ? Future.succeededFuture()
            : scheduler.within(query.patience(), "before-update", run.failure.future());
    return finished.otherwiseEmpty().map(any -> state(run));
  }

  /** Returns the secrets to mask in a run's output; empty if this host does not know the run. */
  Optional<Secrets> secrets(String run) {
    return Optional.ofNullable(runs.get(run)).map(known -> known.secrets);
  }

  boolean isRunning(String run) {
    return runs.containsKey(run) && !runs.get(run).isOver();
  }

  private RunState state(Run run) {
    if (!run.isOver()) {
      return state(RunStatus.RUNNING, "");
    }
    Optional<String> failure = run.failure.future().result();
    return state(failure.isEmpty() ? RunStatus.SUCCEEDED : RunStatus.FAILED, failure.orElse(""));
  }

  private RunState state(RunStatus status, String failure) {
    return new RunState(status, hostStart, scheduler.now().toMillis(), failure);
  }

  private Run add(RunQuery query) {
    if (runs.size() >= MAX_RETAINED_RUNS) {
      runs.values().stream().filter(Run::isOver).findFirst().ifPresent(runs.values()::remove);
    }
    Run run = new Run(query.mesh());
    runs.put(query.run(), run);
    return run;
  }

  private void start(RunQuery query, Start start) {
    boolean overlaps =
        runs.values().stream()
            .anyMatch(other -> !other.isOver() && other.mesh.equals(query.mesh()));
    Run run = add(query);
    run.secrets = ServiceSecrets.of(query.mesh(), start.service());
    Duration left = Duration.ofMillis(start.deadline()).minus(scheduler.now());
    String timeoutMessage =
        "it did not exit within %s: raise --before-update-timeout, or make it exit when it is done"
            .formatted(
                DurationText.formatForDisplay(
                    OptionTable.BEFORE_UPDATE_TIMEOUT.orDefault(start.service())));
    if (stopping || overlaps || left.toMillis() <= 0) {
      String obstacle = overlaps ? "an earlier one still runs" : "its time limit had passed";
      run.failure.complete(
          Optional.of("it was not started: " + (stopping ? "the host is stopping" : obstacle)));
      return;
    }
    long timer = scheduler.after(left, () -> run.abort.tryComplete(timeoutMessage));
    Future.succeededFuture()
        .compose(begin -> launcher.launch(query.mesh(), query.run(), start))
        .onSuccess(task -> run.abort.future().onSuccess(why -> task.kill().run()))
        .compose(Task::ended)
        .map(
            end -> {
              // If this host was frozen, the process has exited by itself at the deadline.
              Optional<String> aborted =
                  Optional.ofNullable(run.abort.future().result())
                      .or(
                          () ->
                              scheduler.now().toMillis() >= start.deadline()
                                  ? Optional.of(timeoutMessage)
                                  : Optional.empty());
              return end.failure().map(exit -> aborted.orElse(exit) + quote(end.lastLines()));
            })
        .otherwise(failure -> Optional.of(ReplyFailures.describe(failure)))
        .onSuccess(
            failure -> {
              scheduler.cancel(timer);
              run.failure.complete(failure);
            });
  }

  private static String quote(List<String> lines) {
    StringBuilder text = new StringBuilder(lines.isEmpty() ? "" : ". Its last lines:");
    lines.forEach(
        line -> text.append("\n  ").append(line, 0, Math.min(line.length(), MAX_LINE_LENGTH)));
    return text.toString();
  }

  /** Aborts all runs, and refuses new ones. */
  public void stop() {
    stopping = true;
    runs.values().forEach(run -> run.abort.tryComplete("the host was stopped"));
  }
}
