package dev.vertxmesh.host;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.protocol.AgentMessages.DumpThreads;
import dev.vertxmesh.protocol.AgentMessages.ThreadDump;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.Drill;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.ProcessGroup.Signal;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Diagnoses procs: dumps their threads, and kills or freezes them to test failure detection.
 * Belongs to the agent's context.
 */
final class ProcDiagnostics {

  private static final Logger LOG = LoggerFactory.getLogger(ProcDiagnostics.class);
  private static final Duration DUMP_TIMEOUT = Duration.ofSeconds(5);

  private final Vertx vertx;
  private final Procs procs;
  private final boolean drillsAllowed;
  private final Map<Long, DumpRequest> pendingRequests = new HashMap<>();

  /** The id of the latest thread dump request. */
  private long lastRequestId;

  /** The frozen procs, each with the timer that resumes it. */
  private final Map<LaunchedProcess, Long> frozen = new HashMap<>();

  /** A request for a thread dump, and the parts of the answer so far. */
  private record DumpRequest(String proc, StringBuilder text, Promise<ThreadDump> answer) {}

  ProcDiagnostics(Vertx vertx, Procs procs, boolean drillsAllowed) {
    this.vertx = vertx;
    this.procs = procs;
    this.drillsAllowed = drillsAllowed;
  }

  /**
   * Requests a thread dump over the control socket, which works even if all event loops are
   * blocked.
   */
  Future<ThreadDump> onDumpThreads(DumpThreads request) {
    LaunchedProcess process =
        procs
            .find(request.proc())
            .filter(proc -> !proc.hasExited())
            .flatMap(LaunchedProc::process)
            .orElseThrow(() -> notRunning(request.proc()));
    long number = ++lastRequestId;
    DumpRequest question = new DumpRequest(request.proc(), new StringBuilder(), Promise.promise());
    pendingRequests.put(number, question);
    RuntimeException noAnswer =
        ErrorCode.UNAVAILABLE.because(
            "proc '%s' (pid %s) does not answer on its control socket: it is frozen or exiting"
                .formatted(process.name(), process.pid()));
    process.send(ThreadDumpPart.ask(number)).onFailure(question.answer()::tryFail);
    return Deadlines.within(vertx, DUMP_TIMEOUT, "a thread dump", question.answer().future())
        .recover(unanswered -> Future.failedFuture(noAnswer))
        .onComplete(done -> pendingRequests.remove(number));
  }

  /** Consumes a control message if it is part of a thread dump, and returns whether it was. */
  boolean tryHandle(ControlMessage message) {
    return ThreadDumpPart.of(message).map(this::appendPart).orElse(false);
  }

  private boolean appendPart(ThreadDumpPart part) {
    DumpRequest question = pendingRequests.get(part.question());
    if (question != null) {
      question.text().append(part.text());
      if (part.left() == 0) {
        List<String> lines = question.text().toString().lines().toList();
        question.answer().tryComplete(new ThreadDump(question.proc(), lines));
      }
    }
    return true;
  }

  /** Kills or freezes a proc, if the host's settings allow that. */
  Future<Drill.Started> onDrill(Drill drill) {
    if (!drillsAllowed) {
      throw ErrorCode.FORBIDDEN.because(
          "host %s allows no drills: set %s = true"
              .formatted(procs.host(), MeshSettings.HOST_DRILLS));
    }
    LaunchedProcess process =
        procs
            .find(drill.proc())
            .filter(LaunchedProc::isWanted)
            .flatMap(LaunchedProc::process)
            .orElseThrow(() -> notRunning(drill.proc()));
    LOG.warn("drill: {} proc {} (pid {})", drill.fault(), drill.proc(), process.pid());
    if (drill.fault() == Drill.Fault.FREEZE) {
      cancelThaw(process);
      frozen.put(process, vertx.setTimer(drill.duration().toMillis(), timerId -> thaw(process)));
    }
    return process
        .signal(drill.fault() == Drill.Fault.KILL ? Signal.KILL : Signal.STOP)
        .map(
            sent -> {
              if (!sent) {
                throw notRunning(drill.proc());
              }
              return new Drill.Started(drill.proc(), process.pid(), Instant.now());
            });
  }

  private RuntimeException notRunning(String proc) {
    return ErrorCode.NOT_FOUND.because(
        "host " + procs.host() + " runs no proc '" + proc + "', or it is exiting");
  }

  private void cancelThaw(LaunchedProcess process) {
    Long timer = frozen.remove(process);
    if (timer != null) {
      vertx.cancelTimer(timer);
    }
  }

  private Future<Boolean> thaw(LaunchedProcess process) {
    cancelThaw(process);
    return process
        .signal(Signal.CONT)
        .onFailure(failure -> LOG.error("{} stays frozen", process.name(), failure));
  }

  /** Resumes all frozen procs, so that they can shut down gracefully. */
  Future<?> close() {
    return Future.join(List.copyOf(frozen.keySet()).stream().map(this::thaw).toList())
        .otherwiseEmpty();
  }
}
