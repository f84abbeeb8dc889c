package dev.vertxmesh.controller.port;

import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.model.reconciler.Slots;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A read-only view of a mesh for the parts of its controller. The returned values are immutable.
 * Each call returns the current state, so a callback never acts on an outdated one.
 */
public interface MeshView {

  ControllerContext scope();

  Phase phase();

  /** Whether the spawn has succeeded. */
  boolean isUp();

  /**
   * Whether all ranks of a resident mesh are down, and some were given up or JVMs still offer it.
   * The mesh is reported as terminated, but its controller keeps running, so that a restart or an
   * update can revive it.
   */
  boolean isExhausted();

  /**
   * The current time on the mesh's clock, in milliseconds. The clock continues across a failover.
   */
  long now();

  Policy policy();

  Versions versions();

  Desired desired();

  Assignments assignments();

  /** The ranks that wait for something other than their back-off. */
  List<Waiting> blocked();

  /** All ranks that wait. It looks at each back-off, so this is not for the path of events. */
  List<Waiting> waiting();

  /** The ranks whose members have not answered since the takeover. */
  Ranks unverified();

  /**
   * A counter that increases whenever a termination is observed. A report requested before an
   * increase may be outdated.
   */
  long terminations();

  /** Whether the latest plan may be acted on. */
  boolean isStored();

  /** Whether {@code fact} holds for the durable state, which survives a restart of all hosts. */
  boolean isDurable(Predicate<Desired> fact);

  /** The disk error that keeps the latest state in memory only, if any. */
  Optional<String> diskFailure();

  /**
   * Whether the latest update has failed but the failure is not durable yet, so that a restart of
   * all hosts would resume the update.
   */
  default boolean hasUnstoredFailure() {
    long update = rollout().terms().id();
    return !rollout().failure().isEmpty()
        && !isDurable(
            stored ->
                stored.terminating()
                    || (stored.rollout().terms().id() == update
                        && !stored.rollout().failure().isEmpty()));
  }

  /** Describes a failure that has been acted on, but is not on the disks. */
  default String notStored(String cause) {
    return "%s. That is not stored yet, so the change is tried again if all hosts restart first: %s"
        .formatted(cause, diskFailure().orElse("a majority of the hosts has not confirmed it"));
  }

  /** Whether a command is being stored. */
  boolean isEditing();

  boolean hasDrains();

  /** Whether the node of {@code member} has left the cluster or lost its quorum. */
  boolean isLost(Member member);

  /**
   * Whether missing replies count as failures; false for a while after a local stall, or after
   * losing contact with most peers.
   */
  boolean canDetectFailures();

  /**
   * Why this node has no quorum; empty if it has, or if the mesh is not resident. Nothing may start
   * without quorum, because the other side of a partition may take the mesh over.
   */
  default Optional<String> noQuorum() {
    MeshQuorum quorum = scope().quorum();
    return !scope().resident() || quorum.holds()
        ? Optional.empty()
        : Optional.of("no quorum: " + quorum.reason());
  }

  /** The specification of the desired version and shape. */
  default SpawnMesh spec() {
    return versions().spec(desired());
  }

  default Rollout rollout() {
    return desired().rollout();
  }

  default ServiceRules serviceRules() {
    return new ServiceRules(versions(), rollout());
  }

  default Duration stopDeadline() {
    return Duration.ofMillis(policy().stopDeadline());
  }

  default Slots slots() {
    return assignments().slots();
  }

  default Ranks ranks(Predicate<SlotState> test) {
    return slots().ranks(test);
  }

  /** The ranks that may have a running instance on a node that is not lost. */
  default Ranks liveRanks() {
    return assignments().ranksWithInstance(instance -> !isLost(instance.member()));
  }

  /** The ranks that are not serving yet, but are expected to. */
  default Ranks pending() {
    return phase() == Phase.ENDED ? Ranks.none() : ranks(SlotState::isPending);
  }

  /** The members that are or may be running instances, plus the members of {@code targets}. */
  default Stream<Member> members(List<Target> targets) {
    return Stream.of(
            slots().states().stream().map(one -> one.state().current().member()),
            assignments().instanceStates().stream().map(one -> one.state().member()),
            targets.stream().map(Target::member))
        .flatMap(members -> members)
        .filter(Member::exists)
        .distinct();
  }

  /** Returns the event subject for the given instance. */
  default Subject subjectOf(Placed placed) {
    int rank = placed.ranks().first();
    Extent extent = assignments().extent();
    return switch (scope().kind()) {
      case EXTERNAL -> scope().subjectOf(placed.instance().member());
      case PROCS -> Reports.proc(scope().procId(rank, placed.instance().incarnation()));
      case ACTORS -> {
        String place = rank < extent.ranks() ? " " + extent.place(rank) : "";
        yield new Subject(Subject.Kind.ACTOR, scope().mesh() + "[" + rank + "]" + place);
      }
    };
  }

  /** Rejects a request that is meant for another mesh, or names ranks that this one lacks. */
  default void requireOwn(String name, Ranks ranks) {
    String own = scope().mesh();
    if (!name.equals(own) && !scope().spec().serviceName().equals(Optional.of(name))) {
      throw ErrorCode.BAD_REQUEST.because(
          "this is the controller of '" + own + "', not of '" + name + "'");
    }
    if (!assignments().ranks().containsAll(ranks)) {
      throw ErrorCode.BAD_REQUEST.because(
          scope().vocabulary().choose("ranks ", "replicas ")
              + ranks
              + " are not all in "
              + scope().title());
    }
  }

  /** Throws the referral to the successor if this controller has given the mesh up. */
  void requireNotHandedOver();
}
