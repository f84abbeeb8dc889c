package dev.vertxmesh.controller.follow;

import dev.vertxmesh.controller.event.EventPublisher;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.model.reconciler.Slots;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcListing;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reports the migration progress of an actor mesh to the proc mesh that replaces its procs, or a
 * host that is drained. Runs in the controller of the actor mesh.
 */
public final class ProcFollower {

  private static final Duration LONG_POLL_WAIT = Duration.ofMillis(500);
  private static final Duration WARM_UP = Duration.ofSeconds(1);

  /**
   * How long a proc is kept for a replica's actor that was asked to stop, but has not begun to. The
   * wait needs a limit because a replica has no lease that would expire. Its host can still stop
   * the whole proc.
   */
  private static final Duration MAX_IGNORED_STOP = Duration.ofSeconds(30);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final EventPublisher publisher;
  private final ProcWatcher procs;
  private final ControllerContext scope;

  /** By proc rank, the latest failure of an actor on a restarted or updated proc. */
  private final Map<Integer, Fault> failures = new LinkedHashMap<>();

  /** The replicas that have not begun their stop, and since when. */
  private final Map<Instance, Long> pendingStops = new HashMap<>();

  public ProcFollower(MeshView mesh, PlanLoop loop, EventPublisher publisher, ProcWatcher procs) {
    this.mesh = mesh;
    this.loop = loop;
    this.publisher = publisher;
    this.procs = procs;
    this.scope = mesh.scope();
  }

  public Future<ProcListing.Progress> onListing(ProcListing listing) {
    if (procs.isOutdated(listing)) {
      throw ErrorCode.CONFLICT.because("mesh '" + listing.mesh() + "' has a newer controller");
    }
    Stream<Member> trials =
        listing.procs().stream()
            .map(ProcListing.Proc::target)
            .filter(target -> target.state() == Target.State.TRIAL)
            .map(Target::member);
    return warmUp(trials)
        .compose(
            warm -> {
              procs.apply(listing);
              return loop.await(any -> busy().isEmpty() || !rejections().isEmpty(), LONG_POLL_WAIT);
            })
        .compose(over -> publisher.delivered())
        .map(
            delivered ->
                new ProcListing.Progress(
                    busy(),
                    Stream.concat(rejections().stream(), failures.values().stream()).toList(),
                    mesh.spec().startsFirst(),
                    mesh.spec().minHealthy()));
  }

  /**
   * Probes each new proc while the old actors still serve, because a new JVM handles its first
   * message slowly.
   */
  private Future<?> warmUp(Stream<Member> trials) {

    return Future.join(
            trials
                .filter(
                    proc ->
                        procs.targets().stream().noneMatch(known -> known.member().equals(proc)))
                .map(proc -> scope.probe(scope.addressOf(proc), WARM_UP))
                .toList())
        .otherwiseEmpty();
  }

  public void onPlan(Plan plan) {
    for (Plan.End end : plan.ends()) {
      MeshEvent event = end.event();
      // The failure of an updated actor says nothing about its proc.
      boolean proven = end.instance().version() == plan.desired().rollout().lastGood();
      if (proven && event.isFailure() && event.subject().kind() == Subject.Kind.ACTOR) {
        targetOf(event.ranks().first())
            .filter(target -> target.renewedAt() == target.member().incarnation())
            .map(Target::member)
            .filter(end.instance().member()::equals)
            .ifPresent(
                proc ->
                    failures.put(
                        proc.rank(),
                        fault(
                            proc,
                            scope.vocabulary().terminated(event.ranks(), event, proc.name()))));
      }
    }
    loop.endDrains((host, drain) -> !runsOn(host));
    if (mesh.policy().keepsReplicas()) {
      trackPendingStops(plan.assignments());
    }
  }

  private void trackPendingStops(Assignments assignments) {
    List<Instance> pending =
        assignments
            .leftovers()
            .select(actor -> actor.stop().isPresent() && !actor.status().isTerminating())
            .stream()
            .map(Placed::instance)
            .toList();
    pendingStops.keySet().retainAll(pending);
    pending.forEach(actor -> pendingStops.putIfAbsent(actor, mesh.now()));
  }

  private boolean ignoresStop(Instance actor) {
    long now = mesh.now();
    return now - pendingStops.getOrDefault(actor, now) >= MAX_IGNORED_STOP.toMillis();
  }

  private Fault fault(Member proc, String cause) {
    return new Fault(
        Ranks.of(proc.rank()),
        proc.incarnation(),
        scope.vocabulary().choose("mesh " + scope.mesh() + " on proc " + proc.name() + ", ", "")
            + cause);
  }

  private Optional<Target> targetOf(int rank) {
    int block = mesh.desired().shape().blockOf(rank);
    return block < procs.targets().size()
        ? Optional.of(procs.targets().get(block))
        : Optional.empty();
  }

  private boolean runsOn(String host) {
    return mesh.assignments().instanceStates().stream()
        .anyMatch(one -> one.state().member().host().equals(host));
  }

  /** The proc ranks with actors that run on another proc, or are about to start. */
  private Ranks busy() {
    Ranks.Builder busy = Ranks.builder();
    if (mesh.phase() == Phase.ENDED) {
      return busy.build();
    }
    Assignments assignments = mesh.assignments();
    Ranks held = held();
    Ranks displaced = assignments.ranksWithInstance(actor -> !isTarget(actor.member()));
    for (Placed placed : assignments.instancesOf(displaced)) {
      Member proc = placed.instance().member();
      // An actor that has kept serving on a lost host stops with its proc.
      boolean kept =
          mesh.policy().keepsReplicas()
              && placed.instance().stop().isEmpty()
              && assignments.leftovers().of(placed.ranks()).contains(placed);
      if (!mesh.isLost(proc)
          && !kept
          && !ignoresStop(placed.instance())
          && !held.containsAll(placed.ranks())
          && !isTarget(proc)) {
        busy.add(proc.rank());
      }
    }
    long now = mesh.now();
    Slots slots = mesh.slots();
    Ranks begun =
        slots.ranks(slot -> slot.isChanging() && !slot.awaitsStart() && !slot.is(Stage.VERIFYING));
    Ranks starting =
        slots
            .select(begun, slot -> slot.notBefore() <= now)
            .union(slots.dueAt(now, assignments.ranks()))
            .minus(held)
            .union(mesh.unverified());
    Shape shape = mesh.desired().shape();
    for (int block = 0; block < procs.targets().size(); block++) {
      if (starting.intersects(shape.block(block))) {
        busy.add(procs.targets().get(block).member().rank());
      }
    }
    return busy.build();
  }

  private boolean isTarget(Member proc) {
    return procs.targets().stream().anyMatch(target -> target.member().equals(proc));
  }

  /** The ranks that serve on both of the procs that are being compared. */
  private Ranks held() {
    Ranks.Builder held = Ranks.builder();
    for (Group<SlotState> one : mesh.slots().states()) {
      if (targetOf(one.ranks().first()).filter(target -> target.holds(one.state())).isPresent()) {
        held.addAll(one.ranks());
      }
    }
    return held.build();
  }

  private List<Fault> rejections() {
    if (procs.targets().stream().noneMatch(target -> target.state() == Target.State.TRIAL)) {
      return List.of();
    }
    List<Fault> faults = new ArrayList<>();
    for (Assignment one : mesh.slots().all()) {
      one.slot()
          .rejection()
          .ifPresent(
              rejection ->
                  targetOf(one.ranks().first())
                      .filter(target -> target.state() == Target.State.TRIAL)
                      .map(Target::member)
                      .filter(proc -> proc.incarnation() == rejection.proc())
                      .ifPresent(proc -> faults.add(fault(proc, rejection.cause()))));
    }
    return faults;
  }

  // Hosts

  /**
   * Handles a host that is being drained. Replies once the actors have moved to every proc that has
   * migrated from it.
   */
  public Future<Ack> onLeaveHost(LeaveHost request) {
    if (mesh.phase() != Phase.RUNNING || !scope.spec().on().equals(Optional.of(request.mesh()))) {
      return Future.succeededFuture(Ack.YES);
    }

    long now = mesh.now();
    loop.beginDrain(
        request.host(),
        new Drain(request.reason(), now, now + 2 * request.deadline().toMillis(), 0));
    return procs
        .refresh()
        .compose(listed -> loop.await(any -> hasLeft(request.host()), request.deadline()))
        .compose(over -> publisher.delivered())
        .map(Ack.YES);
  }

  private boolean hasLeft(String host) {
    Ranks busy = busy();
    return procs.targets().stream()
        .filter(target -> target.isUsable() && !target.member().host().equals(host))
        .noneMatch(target -> busy.contains(target.member().rank()));
  }
}
