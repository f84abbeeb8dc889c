package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Begins changes, and starts their new instances: beside the old ones if they may overlap, and
 * otherwise once no earlier instance can be running.
 */
final class Starts {

  /** For each key of a batch, how many milliseconds its starts wait for its last stop. */
  private static final long BATCH_WAIT_PER_KEY = 2;

  private static final long MAX_BATCH_WAIT = 2_000;

  private final Draft draft;
  private final Placement placement;
  private final Recovery recovery;
  private final KeptReplicas kept;

  Starts(Draft draft, Placement placement, Recovery recovery) {
    this.recovery = recovery;
    this.draft = draft;
    this.placement = placement;
    this.kept = new KeptReplicas(draft);
  }

  /**
   * Begins the start of a rank that scaling adds. It gets the last good version, even during a
   * rolling update.
   */
  Slot add(Slot removed) {
    int version = draft.rollout().lastGood();
    // A successor does not ask for a rank that is stored as removed, even if it starts in place.
    draft.durable |= removed.current().member().exists();
    return Slot.of(version, removed.current(), Outcome.NONE)
        .begin(Change.of(Reason.SCALE, "", version, 0, draft.now));
  }

  /**
   * Begins a planned change. A rank that serves is left alone until a member can run its new
   * instance.
   */
  Slot begin(Ranks ranks, Slot slot, Change planned) {
    Instance current = slot.current();
    Change change = planned.replacing(current.incarnation());
    if (!canProceed(ranks)) {
      return slot;
    }
    Slot next = slot.with(change);
    if (current.isServing()) {
      if (!draft.isDue(slot.notBefore())) {
        return slot;
      }
      Optional<Member> member = placement.place(ranks, next, true);
      if (member.isEmpty() || isOccupied(ranks, member.get())) {
        return slot;
      }
      if (overlaps(slot, member.get(), change.version())) {
        next = next.with(change.with(Optional.of(draft.start(member.get(), change.version()))));
      } else if (awaitsLostReplica(ranks)) {
        return slot;
      }
    }
    draft.durable = true;
    draft.announce(change.reason().begun(), ranks, change.message());
    return change.reason().renews() || !current.isServing()
        ? next.with(RestartHistory.NONE, 0)
        : next;
  }

  /**
   * Whether a replica of these ranks may still serve on a lost host. A stop-first version could not
   * start in that case, so the current replica is not stopped for it.
   */
  private boolean awaitsLostReplica(Ranks ranks) {
    if (!draft.hasProcs() || !draft.policy.service()) {
      return false;
    }
    Optional<Member> lost =
        draft.leftovers().of(ranks).stream()
            .map(leftover -> leftover.instance().member())
            .filter(draft::isLost)
            .findFirst();
    lost.ifPresent(host -> draft.await(ranks, mayStillServe(host), Obstacle.TEMPORARY));
    return lost.isPresent();
  }

  private static String mayStillServe(Member host) {
    return "host %s is lost, and its start-first replica may still serve; if it is down, run `mesh hosts forget %1$s`"
        .formatted(host.name());
  }

  /**
   * Whether the new instance may start while the old one runs. An actor that has failed to start
   * that way gets one more attempt after its predecessor has stopped.
   */
  private boolean overlaps(Slot slot, Member member, int version) {
    return draft.hasProcs()
        ? !draft.policy.stopsFirst(version) && !draft.policy.stopsFirst(slot.current().version())
        : draft.policy.startFirst() && !isRejectedBy(slot, member);
  }

  static boolean isRejectedBy(Slot slot, Member proc) {
    return slot.rejection().filter(rejection -> rejection.proc() == proc.incarnation()).isPresent();
  }

  private boolean canProceed(Ranks ranks) {
    Optional<String> obstacle =
        draft
            .observed
            .noQuorum()
            .or(
                () ->
                    draft.observed.takeover().unverified().intersects(ranks)
                        ? Optional.of("its agent has not answered since the controller failed over")
                        : Optional.empty());
    obstacle.ifPresent(why -> draft.await(ranks, why, Obstacle.TEMPORARY));
    return obstacle.isEmpty();
  }

  /** Stops the old instances of changes that do not overlap. */
  void stopPredecessors() {
    draft.update(
        slot -> slot.awaitsStart() && slot.current().isAlive() && slot.current().stop().isEmpty(),
        (ranks, slot) -> {
          Change change = slot.change().orElseThrow();
          String reason =
              change.reason().begun() == Kind.MOVING ? "it is migrating" : "it is restarted";
          draft.durable = true;
          return slot.with(slot.current().stopped(Stop.replaced(reason, deadline(draft, change))));
        });
  }

  /** Starts the new instances of those changes. */
  void launch() {
    Ranks due =
        draft
            .ranks(slot -> slot.awaitsStart() && !slot.current().isAlive())
            .minus(awaitingTheirBatch());
    if (due.isEmpty() || isLockStepped()) {
      return;
    }
    for (Group<InstanceState> leftover : draft.leftovers().states()) {
      Ranks blocked = blockedBy(leftover.state(), due.intersect(leftover.ranks()));
      if (!blocked.isEmpty()) {
        Member member = leftover.state().member();
        boolean serves = draft.isLost(member) && isStartFirstReplica(leftover.state());
        draft.await(
            blocked, serves ? mayStillServe(member) : mayStillRun(member), Obstacle.TEMPORARY);
        draft.update(blocked.intersect(draft.withoutProc()), this::giveUpWithoutProc);
        due = due.minus(blocked);
      }
    }
    List<Ranks> parts = placement.divide(due);
    Ranks unhindered = unhindered(due);
    Ranks paced = withBackoff(recovery.paced(unhindered));
    Ranks released = recovery.release(paced);
    Ranks others = unhindered.minus(paced);
    Ranks backingOff = withBackoff(others.minus(draft.slots().dueAt(draft.now, others)));
    draft.backOff(backingOff);
    Ranks unpaced = due.minus(paced).minus(backingOff);
    for (Ranks part : parts) {
      draft.updateEach(part.intersect(unpaced), this::start);
      draft.updateEach(part.intersect(released), this::startInTurn);
    }
  }

  /** Those of the ranks for which nothing happens until their back-off is over. */
  private Ranks unhindered(Ranks waiting) {
    if (draft.observed.noQuorum().isPresent()) {
      return Ranks.none();
    }
    return waiting
        .minus(draft.observed.takeover().unverified())
        .minus(draft.withoutProc())
        .minus(draft.ranks(slot -> slot.is(Reason.SPAWN)));
  }

  private Ranks withBackoff(Ranks failed) {
    return failed.minus(placement.withoutBackoff(failed));
  }

  private Slot startInTurn(Ranks ranks, Slot waiting) {
    Slot next = start(ranks, waiting.dueAt(draft.now));
    return next.awaitsStart() ? waiting : next;
  }

  /**
   * The keys that have stopped before others of their batch. They stop in any order, and each
   * scattered group would cost a save, several requests and a slot of its own.
   */
  private Ranks awaitingTheirBatch() {
    if (!draft.hasKeys()
        || !draft.slots().anyMatch(slot -> slot.awaitsStart() && slot.current().isAlive())) {
      return Ranks.none();
    }
    Map<Long, Ranks> batches = new HashMap<>();
    Set<Long> stopping = new HashSet<>();
    for (Assignments.Assignment one : draft.slots().of(draft.ranks(SlotState::awaitsStart))) {
      long batch = one.slot().change().orElseThrow().since();
      batches.merge(batch, one.ranks(), Ranks::union);
      if (one.slot().current().isAlive()) {
        stopping.add(batch);
      }
    }
    stopping.removeIf(
        batch ->
            draft.isDue(
                batch + Math.min(batches.get(batch).size() * BATCH_WAIT_PER_KEY, MAX_BATCH_WAIT)));
    return Group.union(stopping.stream().map(batches::get).toList());
  }

  /** Those of the ranks that must not start, because they have such a leftover. */
  private Ranks blockedBy(InstanceState instance, Ranks ranks) {
    if (kept.covers(instance)) {
      return draft.hasProcs() && mayAnswer(instance.member())
          ? draft.leftovers().of(ranks).stream()
              .filter(one -> one.instance().anonymous().equals(instance))
              .map(kept::ranksToReinstate)
              .reduce(Ranks.none(), Ranks::union)
          : Ranks.none();
    }
    if (!blocks(instance)) {
      return Ranks.none();
    }
    // While a service changes between start-first and stop-first, only the stop-first version waits
    // for a lost replica.
    return draft.isLost(instance.member()) && isStartFirstReplica(instance)
        ? draft.slots().ranks(ranks, slot -> draft.policy.stopsFirst(slot.nextVersion()))
        : ranks;
  }

  /** Whether {@code host} has returned or restarted, and is about to report its kept replicas. */
  private boolean mayAnswer(Member host) {
    return !draft.isLost(host)
        || draft.observed.hosts().all().stream()
            .anyMatch(
                one ->
                    one.accepting()
                        && one.member().name().equals(host.name())
                        && !draft.isLost(one.member()));
  }

  private boolean isStartFirstReplica(InstanceState instance) {
    return draft.hasProcs()
        && draft.policy.service()
        && instance.version() > 0
        && !draft.policy.stopsFirst(instance.version());
  }

  static long deadline(Draft draft, Change change) {
    return change.stopDeadline() > 0 ? change.stopDeadline() : draft.policy.stopDeadline();
  }

  /**
   * Whether the starts must wait because all ranks restart together, and some have not stopped yet.
   */
  private boolean isLockStepped() {
    if (draft.policy.restart().scope() != Restart.Scope.ALL) {
      return false;
    }
    Predicate<SlotState> failed = slot -> slot.is(Reason.FAILURE) && slot.awaitsStart();
    return draft.slots().anyMatch(failed.and(slot -> slot.current().isAlive()))
        || draft.ranks(failed).intersects(draft.leftovers().ranks(InstanceState::isUnreleased));
  }

  /**
   * Whether a leftover keeps the next instance of its rank from starting. A proc that is shutting
   * down has no actors left, but a proc on a lost host may still run some.
   */
  boolean blocks(InstanceState leftover) {
    if (draft.isLost(leftover.member())) {
      return !draft.policy.startFirst();
    }
    return leftover.stop().isEmpty()
        || (!draft.policy.startFirst()
            && (draft.hasActors() || !draft.policy.stopFirstVersions().isEmpty()));
  }

  private String mayStillRun(Member member) {
    return draft.isLost(member) && !member.host().isEmpty()
        ? "host " + member.host() + " is lost, and the old instance may run until its lease expires"
        : "the old instance on " + member.name() + " has not stopped";
  }

  /**
   * Whether the proc still has a leftover of these ranks. A proc runs only one instance of a rank
   * at a time.
   */
  private boolean isOccupied(Ranks ranks, Member member) {
    boolean occupied =
        draft.hasActors()
            && draft.leftovers().of(ranks).stream()
                .anyMatch(leftover -> leftover.instance().member().equals(member));
    if (occupied) {
      draft.await(ranks, mayStillRun(member), Obstacle.TEMPORARY);
    }
    return occupied;
  }

  private Slot start(Ranks ranks, Slot waiting) {
    Slot slot = deferSpawn(ranks, giveUpWithoutProc(ranks, waiting));
    if (slot.change().isEmpty() || !canProceed(ranks)) {
      return slot;
    }
    if (slot.notBefore() > draft.now && !placement.withoutBackoff(ranks).isEmpty()) {
      slot = slot.with(slot.history().prolonged(draft.now - slot.notBefore()), draft.now);
    }
    if (slot.notBefore() > draft.now) {
      draft.backOff(ranks);
      return slot;
    }
    Optional<Member> member = placement.place(ranks, slot, false);
    if (member.isEmpty() || isOccupied(ranks, member.get())) {
      return slot;
    }
    int version = slot.nextVersion();
    Instance current = slot.current();
    // Store the start first: a replica may outlive its host, and a controller that resumes from
    // disk must know of that replica.
    draft.durable |= !member.get().equals(current.member()) || version != current.version();
    draft.durable |= draft.hasProcs() && draft.policy.service();
    return slot.with(draft.start(member.get(), version)).rejected(Optional.empty());
  }

  /**
   * Defers the actor of a replica that is still standalone, until the clustered proc that replaces
   * the replica is on trial.
   */
  private Slot deferSpawn(Ranks ranks, Slot slot) {
    return slot.is(Reason.SPAWN) && draft.targetOf(ranks).filter(Target::isStandalone).isPresent()
        ? slot.with(Change.of(Reason.MIGRATE, Target.STANDALONE, slot.version(), 0, draft.now))
        : slot;
  }

  private Slot giveUpWithoutProc(Ranks ranks, Slot slot) {
    Optional<Target> ended =
        draft.targetOf(ranks).filter(target -> target.state() == Target.State.ENDED);
    if (ended.isEmpty() || slot.is(Reason.SPAWN)) {
      return slot;
    }
    if (slot.is(Reason.SCALE)) {
      Progress.abandonScaling(draft, ranks, ended.get().message(), Optional.empty());
      return slot.settled(Outcome.REMOVED);
    }
    draft.announce(Kind.GAVE_UP, ranks, ended.get().message());
    draft.desired = draft.desired.withoutRestarts(ranks);
    return slot.settled(Outcome.GIVEN_UP);
  }
}
