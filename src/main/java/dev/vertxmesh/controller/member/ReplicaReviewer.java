package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.Reports;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Observed.Evidence;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplicaReview;
import dev.vertxmesh.protocol.ReplicaReview.Replica;
import dev.vertxmesh.protocol.ReplicaReview.Verdict;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Detects when a service's replicas that serve no rank are no longer needed. If the reconciler
 * tracks such a replica, this class notifies the reconciler. Otherwise it informs the replica's
 * host when that host asks for a review.
 */
final class ReplicaReviewer {

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final ControllerContext scope;
  private final String service;
  private long timer = Scheduler.NO_TIMER;

  ReplicaReviewer(MeshView mesh, PlanLoop loop, String service) {
    this.mesh = mesh;
    this.loop = loop;
    this.scope = mesh.scope();
    this.service = service;
  }

  void onPlan() {
    if (timer == Scheduler.NO_TIMER && !rejoinedReplicas().isEmpty()) {
      timer = scope.after(CHECK_INTERVAL, this::checkRejoined);
    }
  }

  private List<Placed> rejoinedReplicas() {
    return mesh.assignments().leftovers().all().stream()
        .filter(one -> mesh.policy().keepsReplicas() && one.instance().stop().isEmpty())
        .filter(one -> !mesh.isLost(one.instance().member()))
        .toList();
  }

  private void checkRejoined() {
    timer = Scheduler.NO_TIMER;
    for (Placed leftover : rejoinedReplicas()) {
      leftover.ranks().stream().forEach(rank -> checkRejoined(rank, leftover.instance()));
    }
    onPlan();
  }

  private void checkRejoined(int rank, Instance replica) {
    isServed(rank)
        .onSuccess(
            served -> {
              if (served) {
                Placed placed = new Placed(Ranks.of(rank), replica);
                loop.observe(
                    List.of(
                        Reports.of(placed, replica.status(), Optional.empty(), Evidence.REPLACED)));
              }
            });
  }

  /** Whether the assigned replica of {@code rank} is ready, and is to stay. */
  private Future<Boolean> isServed(int rank) {
    Optional<Instance> proc = settled(rank);
    if (proc.isEmpty() || mesh.serviceRules().isStandalone(proc.get())) {
      return Future.succeededFuture(proc.isPresent());
    }
    String address = Addresses.proc(scope.procId(rank, proc.get().incarnation()));
    GetStates query = new GetStates(service, Optional.empty());
    return scope
        .client()
        .ask(address, Action.GET_STATES, query, StateReport.class, TIMEOUT)
        .map(
            actors ->
                settled(rank).equals(proc)
                    && actors.states().stream()
                        .anyMatch(one -> one.state().status() == Status.RUNNING))
        .otherwise(false);
  }

  private Optional<Instance> settled(int rank) {
    return mesh.slots()
        .get(rank)
        .filter(
            slot -> slot.change().isEmpty() && !mesh.unverified().contains(rank) && mesh.isStored())
        .map(Slot::current)
        .filter(proc -> proc.isServing() && !mesh.isLost(proc.member()));
  }

  /**
   * Answers a host with which of its replicas are assigned and which are unwanted. Refuses if this
   * controller cannot restart replicas; the host then restarts them itself.
   */
  Future<Verdict> onReview(ReplicaReview review) {
    mesh.requireOwn(review.mesh(), Ranks.none());
    Optional<String> obstacle =
        mesh.noQuorum()
            .or(
                () ->
                    mesh.phase() == Phase.ENDED && !mesh.desired().terminating()
                        ? Optional.of("its controller has stopped")
                        : Optional.empty());
    if (obstacle.isPresent()) {
      throw ErrorCode.UNAVAILABLE.because(
          "cannot review the replicas of %s: %s".formatted(service, obstacle.get()));
    }
    List<String> assigned = new ArrayList<>();
    List<String> startFirst = new ArrayList<>();
    List<String> unwanted = new ArrayList<>();
    List<Future<?>> checks = new ArrayList<>();
    for (Replica replica : review.replicas()) {
      Optional<Instance> known = instanceOf(replica);
      if (known.isPresent() && !replica.standIn()) {
        assigned.add(replica.proc());
        known.filter(mesh.serviceRules()::isKept).ifPresent(kept -> startFirst.add(replica.proc()));
      } else if (known.isEmpty() && replica.epoch() <= scope.epoch()) {
        checks.add(
            isUnwanted(replica.rank())
                .onSuccess(
                    surplus -> {
                      if (surplus) {
                        unwanted.add(replica.proc());
                      }
                    }));
      }
    }
    return Future.join(checks)
        .compose(checked -> unwanted.isEmpty() ? Future.succeededFuture() : requireLatest())
        .map(confirmed -> new Verdict(assigned, startFirst, unwanted));
  }

  /**
   * Fails if the mesh has a later controller. A superseded controller keeps answering until it
   * notices, and would call the replicas of its successor unwanted.
   */
  private Future<Void> requireLatest() {
    return scope
        .registry()
        .controllers()
        .find(scope.mesh())
        .compose(
            stored ->
                stored.filter(record -> record.term().compareTo(scope.term()) > 0).isPresent()
                    ? Future.failedFuture(
                        ErrorCode.STALE_EPOCH.because(service + " has a later controller"))
                    : Future.succeededFuture());
  }

  private Optional<Instance> instanceOf(Replica replica) {
    if (mesh.phase() == Phase.ENDED || replica.epoch() != scope.epoch()) {
      return Optional.empty();
    }
    return mesh.assignments().instances().stream()
        .filter(one -> one.ranks().contains(replica.rank()))
        .map(Placed::instance)
        .filter(one -> one.incarnation() == replica.incarnation())
        .findFirst();
  }

  /**
   * Whether an unassigned replica of {@code rank} should stop: the rank is intentionally down, must
   * not run twice, or is already served by an assigned replica.
   */
  private Future<Boolean> isUnwanted(int rank) {
    boolean intentionallyDown = mesh.slots().get(rank).map(Slot::isIntentionallyDown).orElse(true);
    boolean exclusive = !mesh.policy().startFirst() && !mesh.unverified().contains(rank);
    return intentionallyDown || exclusive ? Future.succeededFuture(true) : isServed(rank);
  }

  void close() {
    scope.scheduler().cancel(timer);
  }
}
