package dev.vertxmesh.controller.follow;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.ServiceRules;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Change;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import dev.vertxmesh.protocol.ProcListing;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Keeps the {@link ProcListing} of a proc mesh, from which its actor meshes learn where to run. */
public final class ProcPublisher {

  private final MeshView mesh;
  private final PlanLoop loop;
  private final ControllerContext scope;
  private ProcListing listing;

  ProcPublisher(MeshView mesh, PlanLoop loop) {
    this.mesh = mesh;
    this.loop = loop;
    this.scope = mesh.scope();
    this.listing =
        new ProcListing(scope.mesh(), scope.epoch(), scope.term().takeovers(), 0, false, List.of());
  }

  ProcListing listing() {
    return listing;
  }

  /** Brings the listing up to date, and returns the ranks whose entries have changed. */
  Ranks update() {
    Assignments assignments = mesh.assignments();
    ProcListing.Proc[] procs = new ProcListing.Proc[assignments.extent().ranks()];
    Ranks.Builder changed = Ranks.builder();
    for (Assignment one : assignments.slots().all()) {
      for (int rank : one.ranks().stream().toArray()) {
        procs[rank] = new ProcListing.Proc(target(rank, one.slot()), nodes(rank, one.slot()));
        if (rank >= listing.procs().size() || !procs[rank].equals(listing.procs().get(rank))) {
          changed.add(rank);
        }
      }
    }
    boolean terminated = mesh.desired().terminating() || mesh.phase() == Phase.ENDED;
    Optional<ProcListing.Service> service =
        scope
            .spec()
            .serviceName()
            .map(
                name ->
                    new ProcListing.Service(
                        mesh.desired().terminating(), mesh.serviceRules().startTimeout()));
    if (!List.of(procs).equals(listing.procs())
        || terminated != listing.terminated()
        || !service.equals(listing.service())) {
      listing =
          new ProcListing(
              listing.mesh(),
              listing.epoch(),
              listing.takeovers(),
              listing.sequence() + 1,
              terminated,
              List.of(procs),
              service);
    }
    return changed.build();
  }

  /**
   * Returns where the actors of a rank belong. A standalone replica takes no actors, so they stay
   * on the clustered replica until it stops.
   */
  private Target target(int rank, Slot slot) {
    ServiceRules rules = mesh.serviceRules();
    if (!rules.isStandalone(slot.listed())) {
      return target(rank, slot, slot.listed(), slot.isOnTrial());
    }
    Target old = target(rank, slot, slot.current(), false);
    return rules.isStandalone(slot.current())
        ? old.with(Target.State.PENDING, Target.STANDALONE)
        : old;
  }

  private Target target(int rank, Slot slot, Instance proc, boolean onTrial) {
    String id = scope.procId(rank, proc.incarnation());
    Member member =
        new Member(id, proc.member().name(), proc.member().node(), rank, proc.incarnation());
    Optional<Change> change = slot.change();
    boolean renewed =
        slot.candidate().filter(proc::equals).isPresent() && change.orElseThrow().reason().renews();
    Optional<Change> started = slot.is(Stage.STARTING) ? Optional.empty() : change;
    Target target =
        new Target(
            member,
            onTrial ? Target.State.TRIAL : Target.State.READY,
            renewed ? proc.incarnation() : slot.renewedAt(),
            started.map(Change::message).orElse(""),
            started
                .map(Change::stopDeadline)
                .filter(given -> given > 0)
                .or(() -> mesh.serviceRules().stopDeadline().map(Duration::toMillis))
                .orElse(0L));
    if (mesh.unverified().contains(rank)) {
      return target.with(Target.State.PENDING, "");
    }
    if (proc.isServing()) {
      boolean compared = onTrial && mesh.rollout().compares(slot);
      return compared ? target.inComparison() : target;
    }
    return slot.outcome() == Outcome.NONE || mesh.desired().restarting().contains(rank)
        ? target.with(Target.State.PENDING, "")
        : target.with(Target.State.ENDED, "proc " + id + " has terminated, and is not restarted");
  }

  private List<String> nodes(int rank, Slot slot) {
    Stream<Instance> leftovers =
        mesh.assignments().leftovers().all().stream()
            .filter(leftover -> leftover.ranks().contains(rank))
            .map(Placed::instance);
    return Stream.of(Stream.of(slot.current()), slot.replacement().stream(), leftovers)
        .flatMap(instances -> instances)
        .map(instance -> instance.member().node())
        .distinct()
        .toList();
  }

  public Future<ProcListing> onQuery(ProcListing.Query query) {
    // After a handover the listing would say that the procs have terminated.
    mesh.requireNotHandedOver();
    BooleanSupplier isNew = () -> listing.isAfter(query.takeovers(), query.sequence());
    if (mesh.phase() == Phase.ENDED || listing.sequence() == 0) {
      update();
    }
    return isNew.getAsBoolean() || query.patience().isZero()
        ? Future.succeededFuture(listing)
        : loop.await(failures -> isNew.getAsBoolean(), query.patience()).map(any -> listing);
  }
}
