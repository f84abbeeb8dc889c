package dev.vertxmesh.host;

import dev.vertxmesh.host.state.HostRegistration;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.runtime.Scheduler;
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
final class ProcMigrator {

  private static final Logger LOG = LoggerFactory.getLogger(ProcMigrator.class);

  private static final Duration RETRY = Duration.ofMillis(500);

  private final Procs procs;
  private final Scheduler scheduler;
  private final Transport client;
  private final HostRegistration.Directory directory;

  ProcMigrator(
      Scheduler scheduler, Transport client, HostRegistration.Directory directory, Procs procs) {
    this.scheduler = scheduler;
    this.directory = directory;
    this.client = client;
    this.procs = procs;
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
        Action.LEAVE_HOST,
        leave.deadline(),
        () -> client.tell(Addresses.controller(mesh), Action.LEAVE_HOST, leave, leave.deadline()));
  }

  private List<String> controllersOn(String procMesh) {
    String procController = Addresses.controller(procMesh);
    return procs.reporter().receivers(procMesh).stream()
        .filter(controller -> !controller.equals(procController))
        .toList();
  }

  /**
   * Asks the controllers to migrate the procs of this host. The controllers of their actors are
   * asked afterwards, and answer once the actors have followed.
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
      LeaveHost leave = new LeaveHost(mesh, procs.host(), reason, deadlines.get(mesh));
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
    // Drains often coincide with registry failures and controller failovers.
    scheduler
        .poll(
            () -> notifyController(controller, leave),
            done -> done.succeeded() || answer.future().isComplete() || !isTransient(done.cause()),
            leave.deadline().minus(RETRY),
            () -> scheduler.delay(RETRY))
        .onComplete(answer::tryComplete, answer::tryFail);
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

  private static boolean isTransient(Throwable failure) {
    return !(failure instanceof ReplyException)
        && ErrorCode.of(failure).orElse(ErrorCode.UNAVAILABLE) == ErrorCode.UNAVAILABLE;
  }
}
