package dev.vertxmesh.host;

import dev.vertxmesh.host.service.StandaloneReplica;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.HostMessages.HangReport;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills procs whose heartbeats have stopped, as after SIGSTOP, and reports their ranks as timed
 * out: a frozen member would delay every join of the cluster. While the host's own health is
 * degraded it kills none, because heartbeats may be waiting unread.
 *
 * <p>Also passes on reports of blocked event loops, which may block the proc's own messages.
 */
final class HeartbeatMonitor implements StandaloneReplica.Monitor {

  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatMonitor.class);
  private static final int ROUNDS_PER_TIMEOUT = 4;

  /** The maximum number of attempts to deliver a hang report to a controller. */
  private static final int MAX_ATTEMPTS = 3;

  private static final Duration MAX_HEAP_DUMP_TIME = Duration.ofMinutes(10);

  /**
   * Bounds the search for a heap dump, which reads files and may hang on the same disk as the proc.
   */
  private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Caps the check interval, because a service may set a timeout where its host has a longer one,
   * or none.
   */
  private static final Duration MAX_INTERVAL = Duration.ofMillis(2500);

  private final Vertx vertx;

  /** When each proc was last suspected of writing a heap dump. */
  private final Map<LaunchedProc, Duration> lastSeenDumping = new HashMap<>();

  private final EventBusClient client;
  private final Duration reportTimeout;
  private final Procs procs;
  private final Duration timeout;
  private final LocalHealth self;
  private final PeriodicTask periodic;

  HeartbeatMonitor(Vertx vertx, Procs procs, Settings settings) {
    this.vertx = vertx;
    this.client = new EventBusClient(vertx);
    this.reportTimeout = settings.get(MeshSettings.NOTICE_TIMEOUT);
    this.procs = procs;
    this.timeout = settings.get(MeshSettings.HANG_TIMEOUT);
    LocalHealth.Limits limits = LocalHealth.Limits.of(settings);
    Duration interval = timeout.dividedBy(ROUNDS_PER_TIMEOUT);
    this.self = new LocalHealth(timeout.isZero() ? limits : limits.lateAtMost(interval));
    Duration pause =
        timeout.isZero() || interval.compareTo(MAX_INTERVAL) > 0 ? MAX_INTERVAL : interval;
    this.periodic = new PeriodicTask(Scheduler.of(vertx), () -> pause, this::checkHeartbeats);
  }

  void start() {
    periodic.start();
  }

  void stop() {
    periodic.stop();
  }

  /** Forwards the {@link HangReport} of a proc, and kills the proc if the report asks for that. */
  void onHangReport(LaunchedProc proc, String text) {
    HangReport hang;
    try {
      hang = Json.readLenient(HangReport.class, text);
    } catch (RequestRejectedException unreadable) {
      LOG.warn(
          "{} sent an unreadable report of a blocked loop: {}", proc.id(), unreadable.getMessage());
      return;
    }
    LOG.warn("{}: {}", proc.id(), hang.message());
    procs
        .reporter()
        .receivers(proc.plan().mesh())
        .forEach(to -> forward(to, hang.report(), MAX_ATTEMPTS));
    if (hang.end() && isMonitored(proc)) {
      // Include the stack, because the exit may reach a subscriber before the hang report does.
      Cause cause =
          hang.report().states().stream()
              .flatMap(ranks -> ranks.state().event().stream())
              .map(MeshEvent::cause)
              .findFirst()
              .orElseGet(() -> Cause.of(DetectedBy.PING, hang.message()));
      String how = "; the process is terminated, because mesh.hang-action = end-proc";
      terminate(proc, cause.says(hang.message() + how));
    }
  }

  /**
   * Sends a report to a controller, and retries after a timeout. Every listening controller is sent
   * the report; those of other meshes ignore it.
   */
  private void forward(String receiver, StateReport report, int attempts) {
    client
        .tell(receiver, Action.REPORT, report, reportTimeout)
        .onFailure(
            failure -> {
              if (attempts > 1 && ReplyFailures.isTimeout(failure)) {
                forward(receiver, report, attempts - 1);
              } else {
                LOG.warn("{} did not get a warning: {}", receiver, ReplyFailures.describe(failure));
              }
            });
  }

  private void checkHeartbeats(Duration due, Duration now) {
    List<LaunchedProc> watched =
        procs.live().stream()
            .filter(LaunchedProc::isReady)
            .filter(HeartbeatMonitor::isMonitored)
            .filter(proc -> !timeout(proc).isZero())
            .toList();
    lastSeenDumping.keySet().retainAll(watched);
    if (timeout.isZero() && watched.isEmpty()) {
      return;
    }
    List<LaunchedProc> unresponsive = overdueProcs(1, watched, now);
    note(self.timer(now.minus(due), now));
    // Procs that freeze together time out one by one, so count those past half their timeout.
    int missed = unresponsive.isEmpty() ? 0 : overdueProcs(2, watched, now).size();
    note(self.recordReachability(missed, watched.size(), now));
    if (self.canDetectFailures(now)) {
      unresponsive.forEach(proc -> terminateUnlessDumping(proc, now));
    }
  }

  private void terminateUnlessDumping(LaunchedProc proc, Duration now) {
    Duration heartbeatAge = heartbeatAge(proc, now);
    long pid = proc.process().orElseThrow().pid();
    String message =
        ("the process has not answered for %s ms, more than the %s ms allowed; no thread dump:"
                + " the process does not answer")
            .formatted(heartbeatAge.toMillis(), timeout(proc).toMillis());
    lastSeenDumping.put(proc, now);
    Blocking.run(
            vertx, () -> heartbeatAge.compareTo(MAX_HEAP_DUMP_TIME) < 0 && HeapDumps.isWriting(pid))
        .timeout(SEARCH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .otherwise(false)
        .onSuccess(
            dumping -> {
              if (dumping) {
                LOG.info("{} does not answer, because it is writing a heap dump", proc.id());
              } else if (heartbeatAge(proc, now).equals(heartbeatAge)) {
                terminate(proc, Cause.of(DetectedBy.PING, message));
              }
            });
  }

  private Duration timeout(LaunchedProc proc) {
    return proc.plan().request().service().flatMap(OptionTable.HANG_TIMEOUT::of).orElse(timeout);
  }

  /**
   * The procs that have neither sent a heartbeat nor been dumping their heap for their timeout
   * divided by {@code divisor}.
   */
  private List<LaunchedProc> overdueProcs(int divisor, List<LaunchedProc> watched, Duration now) {
    return watched.stream()
        .filter(
            proc -> {
              Duration limit = timeout(proc).dividedBy(divisor);
              return heartbeatAge(proc, now).compareTo(limit) > 0
                  && (!lastSeenDumping.containsKey(proc)
                      || now.minus(lastSeenDumping.get(proc)).compareTo(limit) > 0);
            })
        .toList();
  }

  private void note(LocalHealth.Change change) {
    LocalHealthMonitor.log(LOG, "host " + procs.host(), self, change);
    switch (change) {
      case NOTHING -> {}
      case DEGRADED -> warn(Kind.OBSERVER_DEGRADED);
      case RECOVERED -> warn(Kind.OBSERVER_RECOVERED);
    }
  }

  /** Informs the controllers of the procs that the health of their host has changed. */
  private void warn(Kind kind) {
    Subject subject = new Subject(Subject.Kind.HOST, "host " + procs.host());
    Cause cause = Cause.of(DetectedBy.SELF, self.reason());
    MeshEvent event = new MeshEvent(kind, subject, Status.RUNNING, cause, Instant.now());
    Map<String, Ranks> meshes = new TreeMap<>();
    procs
        .live()
        .forEach(
            proc -> meshes.merge(proc.plan().mesh(), Ranks.of(proc.plan().rank()), Ranks::union));
    meshes.forEach((mesh, ranks) -> warn(mesh, ranks, 1, event));
  }

  /** Reports an event that does not change the status of the ranks. */
  @Override
  public void warn(String mesh, Ranks ranks, long incarnation, MeshEvent event) {
    ResourceState state = new ResourceState(Status.RUNNING, incarnation, 0, Optional.of(event));
    StateReport report =
        new StateReport(mesh, procs.host(), true, List.of(new RankReport(ranks, state)));
    procs.reporter().receivers(mesh).forEach(to -> forward(to, report, MAX_ATTEMPTS));
  }

  private static Duration heartbeatAge(LaunchedProc proc, Duration now) {
    return proc.process().map(process -> now.minusNanos(process.lastBeat())).orElse(Duration.ZERO);
  }

  private static boolean isMonitored(LaunchedProc proc) {
    return !proc.isGivenUp() && proc.isWanted() && !proc.hasExited();
  }

  /** Kills a proc and reports it as timed out, unless it has exited or is being killed. */
  @Override
  public void terminate(LaunchedProc proc, Cause cause) {
    if (proc.isGivenUp() || proc.hasExited()) {
      return;
    }
    LaunchedProcess process = proc.process().orElseThrow();
    proc.giveUp();
    procs.timedOut(proc, cause.found(proc.evidenceWhileRunning(procs.host())));
    process.kill();
  }
}
