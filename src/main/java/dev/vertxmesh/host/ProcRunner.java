package dev.vertxmesh.host;

import dev.vertxmesh.host.attach.AttachedNodes.Attachment;
import dev.vertxmesh.host.service.ReplicaHandover;
import dev.vertxmesh.host.service.StandaloneReplica;
import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcLauncher;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.host.state.Replica;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops procs with limited concurrency. A stop is graceful: the proc stops its actors
 * and exits. If that times out, it gets SIGTERM, and then SIGKILL.
 */
final class ProcRunner implements ProcLauncher {

  private static final Logger LOG = LoggerFactory.getLogger(ProcRunner.class);

  /** How long to wait for the exit after SIGKILL. */
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration WARM_UP = Duration.ofSeconds(5);

  private final Vertx vertx;
  private final EventBusClient client;
  private final ClassArchives launcher;
  private final ReplicaHandover handover;
  private final HostRegistration.Directory directory;
  private final Procs procs;
  private final ExitReporter exits;
  private final HeartbeatMonitor heartbeats;
  private final ProcDiagnostics diagnostics;
  private final ProcFencer fencer;
  private final ProcLogs logs;
  private final Settings settings;
  private final Duration exitTimeout;
  private final Duration terminateTimeout;
  private final ConcurrencyLimit starts;
  private final ConcurrencyLimit stops;
  private final Map<LaunchedProc, Future<Void>> stopsInProgress = new HashMap<>();

  ProcRunner(
      Vertx vertx,
      ClassArchives launcher,
      ReplicaHandover handover,
      HostRegistration.Directory directory,
      Procs procs,
      HeartbeatMonitor heartbeats,
      ProcDiagnostics diagnostics,
      ProcLogs logs,
      Settings settings) {
    this.vertx = vertx;
    this.client = new EventBusClient(vertx);
    this.launcher = launcher;
    this.handover = handover;
    this.directory = directory;
    this.procs = procs;
    this.exits = new ExitReporter(vertx, procs, settings);
    this.heartbeats = heartbeats;
    this.diagnostics = diagnostics;
    this.fencer =
        new ProcFencer(
            Scheduler.of(vertx, Ticker.sinceBoot()), procs, this::kill, ProcRunner::send);
    this.logs = logs;
    this.settings = settings;
    this.exitTimeout = settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT);
    this.terminateTimeout = settings.get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
    this.starts = new ConcurrencyLimit(settings.get(MeshSettings.HOST_LAUNCH_CONCURRENCY));
    this.stops = new ConcurrencyLimit(settings.get(MeshSettings.TERMINATE_CONCURRENCY));
  }

  ProcFencer fencer() {
    return fencer;
  }

  private static void send(LaunchedProc proc, QuorumLease lease) {
    if (proc.replica().isEmpty()) {
      proc.process().ifPresent(process -> process.send(lease.message()));
    } else if (lease.failingOver().contains(proc.plan().mesh())
        && Ticker.sinceBoot().now().compareTo(lease.deadline()) < 0) {
      proc.replica().get().renewLease();
    }
  }

  /** Launches the proc once the concurrency limit allows, unless it is stopped first. */
  @Override
  public void start(LaunchedProc proc) {
    starts
        .run(() -> proc.beginLaunch() ? launch(proc) : Future.<Void>succeededFuture())
        .onFailure(failure -> LOG.error("the launch of {} failed", proc.id(), failure));
  }

  /** Completes when the proc is ready, or never will be. */
  private Future<Void> launch(LaunchedProc proc) {
    Future<LaunchedProcess> starting =
        handover.survivesCrash(proc)
            ? launcher.launch(proc.plan().launch(), plan -> handover.launch(proc, plan))
            : launcher.launch(proc.plan().launch());
    return starting.transform(
        started -> {
          if (started.succeeded()) {
            return watch(proc, started.result());
          }
          exits.neverLaunched(proc, started.cause());
          return Future.succeededFuture();
        });
  }

  /** Supervises a replica of an earlier run of this host, and completes a stop that had begun. */
  void adopt(LaunchedProc proc, LaunchedProcess process) {
    watch(proc, process)
        .onSuccess(settled -> resumeStop(proc))
        .onFailure(failure -> LOG.error("the adoption of {} failed", proc.id(), failure));
    process.watch();
  }

  private void resumeStop(LaunchedProc proc) {
    Duration deadline = Deadlines.stopDeadlineFor(proc.plan().stopTimeout().orElse(exitTimeout));
    proc.replica()
        .flatMap(Replica::earlierStop)
        .ifPresent(reason -> stopProcs(List.of(proc), reason, deadline));
  }

  private Future<Void> watch(LaunchedProc proc, LaunchedProcess process) {
    LOG.debug("{} is started as {}, process {}", proc.plan().place(), proc.id(), process.pid());
    proc.launched(process);
    logs.onLaunch(proc);
    Attachment node =
        directory.attach(
            proc.id(),
            text ->
                process
                    .send(new ControlMessage(Verb.CLUSTER, text))
                    .onFailure(gone -> LOG.debug("{} did not receive {}", proc.id(), text)));
    if (proc.plan().request().isStandalone()) {
      proc.setReplica(
          new StandaloneReplica(
              vertx, proc, heartbeats, diagnostics::onDumpThreads, directory, settings));
    }
    process.onMessage(message -> onControlMessage(proc, node, message));
    process
        .ended()
        .onComplete(
            ended ->
                vertx.setTimer(
                    LaunchedProcess.CLEANUP_DELAY.toMillis(), reported -> node.detach()));
    process
        .exitDetails()
        .onSuccess(exitDetails -> exits.exited(proc, process, exitDetails, node::unregisterProc));
    return proc.replica()
        .map(Replica::start)
        .orElseGet(process::ready)
        .onSuccess(address -> fencer.onReady(proc))
        .compose(
            address ->
                proc.afterRegistration(
                    node.registerProc(record(proc, process, node.node(), address))))
        .compose(entered -> warmUp(proc))
        .transform(
            ready -> {
              if (ready.succeeded()) {
                procs.ready(proc);
                return Future.succeededFuture();
              }
              return exits.notReady(proc, process, ready.cause());
            });
  }

  /**
   * Sends a dummy request to a successor while its predecessor still serves. The first request to a
   * JVM loads its network and TLS code, which takes longer than migrating an actor.
   */
  private Future<Void> warmUp(LaunchedProc proc) {
    if (!proc.isSuccessor() || proc.replica().isPresent()) {
      return Future.succeededFuture();
    }
    GetStates query = new GetStates(proc.plan().mesh(), Optional.empty());
    return client
        .tell(Addresses.proc(proc.id()), Action.GET_STATES, query, WARM_UP)
        .otherwiseEmpty();
  }

  private ProcRecord record(
      LaunchedProc proc, LaunchedProcess process, String node, String address) {
    ProcPlan plan = proc.plan();
    return new ProcRecord(
        plan.id(),
        plan.mesh(),
        plan.rank(),
        plan.incarnation(),
        procs.host(),
        // A standalone replica is not a cluster node: its record lasts as long as its host.
        proc.replica().isPresent() ? Members.memberOf(node) : node,
        address,
        process.pid(),
        process.startedAt(),
        plan.version());
  }

  private void onControlMessage(LaunchedProc proc, Attachment node, ControlMessage message) {
    if (diagnostics.tryHandle(message)
        || proc.replica().filter(one -> one.tryHandle(message)).isPresent()) {
      return;
    }
    switch (message.verb()) {
      case CLUSTER -> node.onRequest(message.text());
      case LAST_WORDS -> proc.recordFinalMessage(message.text());
      case HANG -> heartbeats.onHangReport(proc, message.text());
      case NOTE -> LOG.info("{} says: {}", proc.id(), message.text());
      default -> LOG.debug("{}: {}", proc.id(), message);
    }
  }

  /**
   * Stops the given procs, and immediately reports each as stopping.
   *
   * @param deadline the time for each graceful shutdown; capped by the stop timeout of its service,
   *     or else by the exit timeout
   * @return the number of procs that have exited, once all have exited or timed out
   */
  @Override
  public Future<Integer> stopProcs(List<LaunchedProc> toStop, String reason, Duration deadline) {
    toStop.forEach(proc -> procs.stopping(proc, reason));
    return Future.join(
            toStop.stream().map(proc -> stopProcs(proc, reason, grace(proc, deadline))).toList())
        .transform(
            done ->
                Future.succeededFuture((int) toStop.stream().filter(LaunchedProc::isGone).count()));
  }

  private Duration grace(LaunchedProc proc, Duration deadline) {
    Duration configuredTimeout = proc.plan().stopTimeout().orElse(exitTimeout);
    return proc.plan().request().isStandalone()
        ? Deadlines.forRequests(configuredTimeout, deadline)
        : Collections.min(List.of(deadline, configuredTimeout));
  }

  /** Kills the proc and its descendants immediately. */
  @Override
  public Future<Void> kill(LaunchedProc proc, String reason) {
    procs.stopping(proc, reason);
    withdrawIfWaiting(proc);
    return withExitTimeout(
        proc,
        Duration.ZERO,
        proc.launched()
            .onSuccess(launched -> proc.process().ifPresent(LaunchedProcess::kill))
            .compose(launched -> proc.gone()));
  }

  private Future<Void> stopProcs(LaunchedProc proc, String reason, Duration grace) {
    withdrawIfWaiting(proc);
    if (proc.isGone()) {
      return proc.gone();
    }
    Future<Void> inProgress = stopsInProgress.get(proc);
    if (inProgress != null) {
      return inProgress;
    }
    Future<Void> end =
        stops.run(
            () ->
                withExitTimeout(
                    proc,
                    grace.plus(terminateTimeout.multipliedBy(2)),
                    proc.launched()
                        .compose(launched -> stopGracefully(proc, reason, grace))
                        .compose(signalled -> proc.gone())));
    stopsInProgress.put(proc, end);
    return end.onComplete(done -> stopsInProgress.remove(proc));
  }

  private void withdrawIfWaiting(LaunchedProc proc) {
    if (!proc.isLaunching() && !proc.isGone()) {
      exits.withdrawn(proc);
    }
  }

  private Future<?> stopGracefully(LaunchedProc proc, String reason, Duration grace) {
    if (proc.process().isEmpty()) {
      return Future.succeededFuture();
    }
    LaunchedProcess process = proc.process().get();
    if (proc.isGivenUp()) {
      return process.kill();
    }
    if (proc.isReady() && proc.replica().isPresent()) {
      // The Java agent sends SIGTERM itself, once the requests have finished.
      return proc.replica()
          .get()
          .stop(reason, grace)
          .compose(asked -> awaitExit(proc, process, grace.plus(terminateTimeout)))
          .transform(
              outcome -> process.terminate(outcome.succeeded() ? Duration.ZERO : terminateTimeout));
    }
    return (proc.isReady() ? leave(proc, process, reason, grace) : Future.<Void>succeededFuture())
        .compose(outcome -> process.terminate(terminateTimeout));
  }

  /**
   * Asks the proc agent to stop all actors, and waits for the process to exit. An agent that does
   * not listen on the event bus is asked over the control socket.
   */
  private Future<Void> leave(
      LaunchedProc proc, LaunchedProcess process, String reason, Duration grace) {
    // Requests may use up the whole stop timeout of a service, so allow extra time for stop().
    boolean extended = proc.plan().stopTimeout().isPresent();
    Duration deadline = extended ? grace : Deadlines.forNextLevel(grace);
    StopAll request = new StopAll(reason, deadline, Optional.of(proc.isMoving()));
    client
        .tell(Addresses.proc(proc.id()), Action.STOP_ALL, request, grace)
        .recover(
            failure ->
                ReplyFailures.hasNoConsumer(failure)
                    ? process.send(ControlMessage.truncated(Verb.STOP, reason))
                    : Future.failedFuture(failure))
        .onFailure(
            failure -> {
              if (!process.ended().isComplete()) {
                LOG.warn("{} was not asked to stop: {}", proc.id(), failure.getMessage());
              }
            });
    return awaitExit(proc, process, extended ? grace.plus(terminateTimeout) : grace);
  }

  private Future<Void> awaitExit(LaunchedProc proc, LaunchedProcess process, Duration limit) {
    return Deadlines.within(vertx, limit, "the exit of " + proc.id(), process.ended())
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  private Future<Void> withExitTimeout(LaunchedProc proc, Duration limit, Future<Void> end) {
    return Deadlines.within(vertx, limit.plus(KILL_TIMEOUT), "the exit of " + proc.id(), end)
        .onFailure(failure -> LOG.warn("{}", failure.getMessage()));
  }

  /** Limits how much work runs at a time; the rest waits. Belongs to one context. */
  static final class ConcurrencyLimit {

    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int free;

    ConcurrencyLimit(int free) {
      this.free = free;
    }

    /** Runs {@code work} once a slot is free, and returns its result. */
    <T> Future<T> run(Supplier<Future<T>> work) {
      Promise<T> promise = Promise.promise();
      waiting.add(
          () ->
              Future.<Void>succeededFuture()
                  .compose(turn -> work.get())
                  .onComplete(
                      done -> {
                        free++;
                        promise.handle(done);
                        next();
                      }));
      next();
      return promise.future();
    }

    private void next() {
      while (free > 0 && !waiting.isEmpty()) {
        free--;
        waiting.remove().run();
      }
    }
  }
}
