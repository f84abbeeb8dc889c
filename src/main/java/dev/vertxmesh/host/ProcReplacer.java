package dev.vertxmesh.host;

import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcLauncher;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost.Successor;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.ReplyException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Migrates actors away from procs before those stop. Confined to the agent's context. */
final class ProcReplacer {

  private static final Logger LOG = LoggerFactory.getLogger(ProcReplacer.class);
  private static final String REASON = "its successor takes over";

  /** Only a safeguard: controllers have shorter timeouts for each stop and start. */
  private static final Duration MIGRATION_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration RETRY = Duration.ofMillis(500);

  private final Procs procs;
  private final ProcLauncher runner;
  private final Scheduler scheduler;
  private final Transport client;
  private final HostRegistration.Directory directory;
  private final Duration grace;

  ProcReplacer(
      Scheduler scheduler,
      Transport client,
      HostRegistration.Directory directory,
      Procs procs,
      ProcLauncher runner,
      Settings settings) {
    this.scheduler = scheduler;
    this.directory = directory;
    this.client = client;
    this.procs = procs;
    this.runner = runner;
    this.grace = settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT);
  }

  /**
   * Starts a proc beside the current one of its rank, migrates the actors, and stops the old proc.
   *
   * @return fails if the new proc or an actor does not start; the old proc then keeps its actors
   */
  Future<Void> replace(ProcPlan plan) {
    LaunchedProc predecessor =
        procs
            .latest(plan.mesh(), plan.rank())
            .filter(LaunchedProc::isWanted)
            .orElseThrow(
                () -> ErrorCode.CONFLICT.because(plan.place() + " does not run: restart it"));
    if (procs.hasIncarnation(plan)) {
      return Future.succeededFuture();
    }
    LaunchedProc successor = procs.admitBeside(plan);
    runner.start(successor);
    return successor
        .settled()
        .compose(settled -> takeOver(successor))
        .onSuccess(
            moved -> {
              procs.promote(successor);
              procs.repeat(plan.mesh(), plan.rank());
              runner.stopProcs(List.of(predecessor), REASON, grace);
            })
        .recover(failure -> rollBack(predecessor, successor, failure));
  }

  /** Migrates the actors to the successor, and fails if that exits meanwhile. */
  private Future<Void> takeOver(LaunchedProc successor) {
    Promise<Void> takeover = Promise.promise();
    successor
        .gone()
        .onComplete(gone -> takeover.tryFail(ErrorCode.FAILED.because(exitReason(successor))));
    if (!takeover.future().isComplete()) {
      migrateActorsTo(successor, false).onComplete(takeover::tryComplete, takeover::tryFail);
    }
    return takeover.future();
  }

  private static String exitReason(LaunchedProc proc) {
    List<String> output =
        proc.state().state().event().map(end -> end.cause().output()).orElse(List.of());
    String last = output.isEmpty() ? "" : "; its last output: " + output.get(output.size() - 1);
    return "proc " + proc.id() + " did not take over: " + proc.reason() + last;
  }

  private Future<Void> rollBack(
      LaunchedProc predecessor, LaunchedProc successor, Throwable failure) {
    return migrateActorsTo(predecessor, successor.isGone())
        .onFailure(
            lost ->
                LOG.warn(
                    "{}: not all actors have migrated back: {}",
                    predecessor.id(),
                    lost.getMessage()))
        .transform(
            back -> {
              runner.stopProcs(
                  List.of(successor), "the proc that it was to replace keeps running", grace);
              return Future.failedFuture(failure);
            });
  }

  /** Asks the controllers to run all actors of that rank on {@code proc}. */
  private Future<Void> migrateActorsTo(LaunchedProc proc, boolean ended) {
    ProcPlan plan = proc.plan();
    LeaveHost leave =
        new LeaveHost(
            plan.mesh(),
            procs.host(),
            REASON,
            MIGRATION_TIMEOUT,
            Optional.of(new Successor(plan.id(), plan.rank(), plan.incarnation(), ended)));
    return Future.join(
            controllersOn(plan.mesh()).stream()
                .map(
                    controller ->
                        notifyController(controller, leave)
                            .recover(ProcReplacer::ignoreIfUnsupported))
                .toList())
        .mapEmpty();
  }

  /**
   * Sends the request to a controller. The registry may be slow, so it is read only if the
   * controller has moved.
   */
  private Future<Void> notifyController(String controller, LeaveHost leave) {
    return client
        .tell(controller, Action.LEAVE_HOST, leave, leave.deadline())
        .recover(
            failure -> {
              Optional<String> mesh = Addresses.meshOf(controller);
              boolean moved =
                  ReplyFailures.hasNoConsumer(failure) || ErrorCode.STALE_EPOCH.matches(failure);
              return moved && mesh.isPresent()
                  ? notifyCurrentController(mesh.get(), leave)
                  : Future.failedFuture(failure);
            });
  }

  /** Sends the request to the mesh's current controller, waiting for any failover in progress. */
  private Future<Void> notifyCurrentController(String mesh, LeaveHost leave) {
    return directory.sendToController(
        mesh,
        leave.deadline(),
        () -> client.tell(Addresses.controller(mesh), Action.LEAVE_HOST, leave, leave.deadline()));
  }

  /**
   * Ignores a controller that is gone or does not support the request: it detects the exit by other
   * means.
   */
  private static Future<Void> ignoreIfUnsupported(Throwable failure) {
    boolean ignorable =
        ReplyFailures.hasNoConsumer(failure)
            || ErrorCode.BAD_REQUEST.matches(failure)
            || ErrorCode.NOT_FOUND.matches(failure);
    return ignorable ? Future.succeededFuture() : Future.failedFuture(failure);
  }

  private List<String> controllersOn(String procMesh) {
    String procController = Addresses.controller(procMesh);
    return procs.reporter().receivers(procMesh).stream()
        .filter(controller -> !controller.equals(procController))
        .toList();
  }

  /**
   * Asks the controllers to migrate the procs of this host. The controllers of their actors are
   * asked afterwards, because those of earlier releases do not follow by themselves.
   *
   * @param deadlines the deadline of the migration, by mesh
   * @param timeout how long to wait for them
   * @return why procs cannot migrate, by mesh
   */
  Future<Map<String, String>> moveOut(
      Map<String, Duration> deadlines, String reason, Duration timeout) {
    Map<String, String> refusals = new TreeMap<>();
    List<Future<?>> moves = new ArrayList<>();
    for (String mesh : deadlines.keySet()) {
      LeaveHost leave =
          new LeaveHost(mesh, procs.host(), reason, deadlines.get(mesh), Optional.empty());
      moves.add(
          moveOut(Addresses.controller(mesh), leave)
              .transform(
                  moved -> {
                    if (ErrorCode.CONFLICT.matches(moved.cause())) {
                      refusals.put(mesh, moved.cause().getMessage());
                      return Future.succeededFuture();
                    }
                    return Future.join(
                        controllersOn(mesh).stream()
                            .map(actors -> moveOut(actors, leave))
                            .toList());
                  }));
    }
    return scheduler
        .within(timeout, "migrating the ranks", Future.join(moves))
        .transform(over -> Future.succeededFuture(new TreeMap<>(refusals)));
  }

  /**
   * Asks one controller to migrate its ranks. The request is repeated whenever a host leaves,
   * because the controller may have been lost with that host, and its successor must be asked.
   */
  private Future<Void> moveOut(String controller, LeaveHost leave) {
    Promise<Void> answer = Promise.promise();
    Registration membershipWatch =
        directory.watch(
            change -> {
              if (change.kind() == MembershipChange.Kind.LEFT && change.data()) {
                Addresses.meshOf(controller)
                    .ifPresent(
                        mesh ->
                            notifyCurrentController(mesh, leave).onSuccess(answer::tryComplete));
              }
            });
    notifyWithRetries(scheduler.now().plus(leave.deadline()), controller, leave, answer);
    return answer
        .future()
        .onComplete(done -> membershipWatch.close())
        .onFailure(
            failure ->
                LOG.info(
                    "{}: its ranks do not migrate: {}",
                    controller,
                    ReplyFailures.describe(failure)));
  }

  /** Retries, because drains often coincide with registry failures and controller failovers. */
  private void notifyWithRetries(
      Duration end, String controller, LeaveHost leave, Promise<Void> answer) {
    notifyController(controller, leave)
        .onComplete(
            answer::tryComplete,
            failure -> {
              boolean isTransient =
                  !(failure instanceof ReplyException)
                      && ErrorCode.of(failure).orElse(ErrorCode.UNAVAILABLE)
                          == ErrorCode.UNAVAILABLE;
              if (isTransient
                  && !answer.future().isComplete()
                  && scheduler.now().plus(RETRY).compareTo(end) < 0) {
                scheduler.after(RETRY, () -> notifyWithRetries(end, controller, leave, answer));
              } else {
                answer.tryFail(failure);
              }
            });
  }
}
