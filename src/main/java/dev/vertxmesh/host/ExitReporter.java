package dev.vertxmesh.host;

import dev.vertxmesh.host.state.ExitClassifier;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.host.state.Replica;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.Exit.ExitEvidence.Memory;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.process.LaunchException;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.LaunchedProcess.EndedBy;
import dev.vertxmesh.runtime.process.LaunchedProcess.ProcessExit;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the exit of a proc with its evidence, and removes exited procs after their retention. */
final class ExitReporter {

  private static final Logger LOG = LoggerFactory.getLogger(ExitReporter.class);

  /** The number of output lines quoted in a message. The report contains more. */
  private static final int MAX_LINES = 5;

  private static final int TERM = 15;

  /** How long the registry may delay the report of a stop. It stalls while a member is silent. */
  private static final Duration UNREGISTER_WAIT = Duration.ofMillis(500);

  private final Vertx vertx;
  private final Procs procs;
  private final int tailLines;
  private final Duration retention;
  private final int maxRetained;

  /** The exited procs in order of exit, each with its retention timer. */
  private final Map<LaunchedProc, Long> ended = new LinkedHashMap<>();

  ExitReporter(Vertx vertx, Procs procs, Settings settings) {
    this.vertx = vertx;
    this.procs = procs;
    this.tailLines = settings.get(MeshSettings.HOST_TAIL_LINES);
    this.retention = settings.get(MeshSettings.ENDED_RETENTION);
    this.maxRetained = settings.get(MeshSettings.ENDED_LIMIT);
  }

  void neverLaunched(LaunchedProc proc, Throwable failure) {
    if (proc.stopReason().isPresent()) {
      withdrawn(proc);
      return;
    }
    procs.failed(proc, Cause.of(DetectedBy.START, rankPrefix(proc) + failure.getMessage()));
    markGone(proc);
  }

  /** Reports a proc that was stopped before its process was launched. */
  void withdrawn(LaunchedProc proc) {
    String reason = proc.stopReason().orElse("no reason given");
    procs.stopped(
        proc, Cause.of(DetectedBy.REQUEST, "it was stopped (" + reason + ") and never ran"));
    markGone(proc);
  }

  /**
   * Handles a proc that failed to become ready. If it timed out, it is killed; if it exited, {@link
   * #exited} reports that.
   */
  Future<Void> notReady(LaunchedProc proc, LaunchedProcess process, Throwable failure) {
    // An early exit fails the readiness future first, so wait one event-loop turn to see both.
    return Contexts.on(vertx.getOrCreateContext(), Future::<Void>succeededFuture)
        .compose(now -> tailLines == 0 ? Future.succeededFuture() : process.tail(tailLines))
        .otherwiseEmpty()
        .compose(
            output -> {
              if (proc.hasExited()) {
                return proc.gone();
              }
              if (proc.isWanted()) {
                String advice =
                    failure instanceof LaunchException
                        ? ". Raise %s, or %s of the mesh, if it needs longer"
                            .formatted(
                                MeshSettings.HOST_SPAWN_READY_TIMEOUT,
                                MeshSettings.PROC_SPAWN_MAX_IDLE)
                        : "";
                Cause known =
                    proc.replica()
                        .flatMap(Replica::startFailure)
                        .orElseGet(() -> Cause.of(DetectedBy.START, failure.getMessage() + advice));
                Cause cause =
                    known
                        .says(rankPrefix(proc) + known.message())
                        .found(proc.evidenceWhileRunning(procs.host()));
                procs.failed(proc, cause.printed(output == null ? List.of() : output));
              }
              return process.kill().compose(killed -> proc.gone());
            });
  }

  /**
   * Reports an exit. An unexpected one is reported before the descendants are killed, and a
   * requested one after {@code unregister} has removed the proc from the registry.
   */
  void exited(
      LaunchedProc proc,
      LaunchedProcess process,
      ProcessExit exitDetails,
      Supplier<Future<?>> unregister) {
    boolean signalled = process.endedBy() != EndedBy.ITSELF;
    Memory memory =
        ExitClassifier.memory(
            exitDetails.exit(), exitDetails.output(), signalled, exitDetails.lackedMemory());
    ExitEvidence evidence =
        proc.postMortem(procs.host(), process, memory, exitDetails.crashReport());
    proc.replica().flatMap(Replica::earlierStop).ifPresent(reason -> procs.stopping(proc, reason));
    if (proc.stopReason().isEmpty()) {
      reportUnexpectedExit(proc, exitDetails, evidence);
      markGone(proc);
      return;
    }
    Future<?> unregistered =
        Deadlines.within(vertx, UNREGISTER_WAIT, "removing the record", unregister.get());
    process
        .terminate(Duration.ZERO)
        .otherwise(EndedBy.KILL)
        .eventually(() -> unregistered)
        .onSuccess(
            by -> procs.stopped(proc, requestedStopCause(proc, by, exitDetails.exit(), evidence)))
        .onComplete(reported -> markGone(proc));
  }

  /** Builds the cause of a requested stop. */
  private static Cause requestedStopCause(
      LaunchedProc proc, EndedBy by, Exit exit, ExitEvidence evidence) {
    // A standalone application that shuts down gracefully exits with the code of SIGTERM.
    boolean graceful =
        proc.replica().isPresent() && by != EndedBy.KILL && exit.signal().orElse(0) == TERM;
    String how =
        graceful
            ? "it shut down gracefully"
            : switch (by) {
              case TERM -> "terminated by TERM";
              case KILL -> "terminated by KILL";
              case ITSELF ->
                  exit.signal().isPresent() ? exit.toString() : "exit code " + exit.code();
            };
    String reason = proc.stopReason().orElseThrow();
    int requests = proc.replica().map(Replica::interrupted).orElse(0);
    Cause cause =
        Cause.of(DetectedBy.REQUEST, "it was stopped (" + reason + "): " + how)
            .interrupting(requests);
    return (graceful ? cause : cause.exited(exit)).found(evidence);
  }

  private void reportUnexpectedExit(
      LaunchedProc proc, ProcessExit exitDetails, ExitEvidence evidence) {
    Exit exit = exitDetails.exit();
    List<String> output = exitDetails.lastLines(tailLines);
    boolean startFailed = proc.replica().flatMap(Replica::startFailure).isPresent();
    if (proc.isReady() || (procs.hasServed(proc) && !startFailed)) {
      procs.exited(proc, exit, output, evidence);
      return;
    }
    List<String> last = exitDetails.lastLines(Math.min(tailLines, MAX_LINES));
    String printed =
        last.isEmpty() ? "; it wrote nothing" : "; its last output: " + String.join(" | ", last);
    String message =
        "%s exited before it was ready: %s%s%s%s"
            .formatted(
                subjectOf(proc),
                exit,
                evidence.aside(),
                printed,
                proc.replica().isPresent() ? "" : exitDetails.advice());
    Cause cause =
        proc.replica()
            .flatMap(Replica::startFailure)
            .map(
                known ->
                    known.says(
                        "%s %s before it was ready: %s"
                            .formatted(subjectOf(proc), exit, known.message())))
            .orElseGet(() -> Cause.of(DetectedBy.START, message));
    procs.failed(proc, cause.exited(exit).printed(output).found(evidence));
  }

  /**
   * Returns the subject of a message about the proc. A replica is just "it", because the code that
   * reports the cause adds its name.
   */
  private static String subjectOf(LaunchedProc proc) {
    return vocabularyOf(proc).choose(proc.plan().place(), "it");
  }

  private static String rankPrefix(LaunchedProc proc) {
    return vocabularyOf(proc).choose(proc.plan().place() + ": ", "");
  }

  private static Vocabulary vocabularyOf(LaunchedProc proc) {
    return Vocabulary.of(proc.plan().request().service().isPresent());
  }

  /** Marks a proc as gone, and schedules its removal after the retention time. */
  private void markGone(LaunchedProc proc) {
    LOG.debug("{} is gone", proc.id());
    proc.markGone();
    ended.put(proc, vertx.setTimer(retention.toMillis(), timerId -> forget(proc)));
    while (ended.size() > maxRetained) {
      forget(ended.keySet().iterator().next());
    }
  }

  private void forget(LaunchedProc proc) {
    Long timer = ended.remove(proc);
    if (timer != null) {
      vertx.cancelTimer(timer);
      procs.reporter().whenIdle().onComplete(reported -> procs.forget(proc));
    }
  }
}
