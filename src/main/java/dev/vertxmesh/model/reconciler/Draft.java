package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan.Announcement;
import dev.vertxmesh.model.reconciler.Plan.End;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/** A plan while it is being made: the working copy that the rules of one reconciliation edit. */
final class Draft {

  /** Computes the next slot for a group of ranks that share their current slot. */
  interface Rule extends BiFunction<Ranks, Slot, Slot> {}

  final Policy policy;
  final Observed observed;
  final long now;

  final List<Exclusion> exclusions;
  final List<Plan.Failure> failures = new ArrayList<>();

  Desired desired;
  Shape announced;
  Extent extent;
  Pace pace;
  boolean durable;
  boolean needsHosts;

  private final Desired requested;
  private final Assignments before;
  private final List<End> ends = new ArrayList<>();
  private final Map<Announcement, Ranks> announcements = new LinkedHashMap<>();
  private final Map<Waiting, Ranks> waiting = new LinkedHashMap<>();
  private Slots slots;
  private Leftovers leftovers;
  private Ranks backingOff = Ranks.none();
  private long incarnation;
  private long wakeUp = Plan.NEVER;

  Draft(Policy policy, Desired desired, Assignments assignments, Observed observed, long now) {
    this.policy = policy;
    this.requested = desired;
    this.desired = desired;
    this.before = assignments;
    this.observed = observed;
    this.now = now;
    this.announced = assignments.announced();
    this.extent = assignments.extent();
    this.pace = assignments.pace();
    this.slots = assignments.slots();
    this.leftovers = assignments.leftovers();
    this.exclusions = new ArrayList<>(assignments.exclusions());
    this.incarnation = assignments.incarnation();
    exclusions.removeIf(exclusion -> exclusion.until() <= now);
  }

  // Reading

  boolean hasProcs() {
    return policy.kind() == Policy.Kind.PROCS;
  }

  boolean hasActors() {
    return policy.kind() == Policy.Kind.ACTORS;
  }

  boolean hasKeys() {
    return desired.keys().isPresent();
  }

  /** Chooses the wording for a mesh or for a service. */
  String wording(String ofMesh, String ofService) {
    return policy.vocabulary().choose(ofMesh, ofService);
  }

  Rollout rollout() {
    return desired.rollout();
  }

  /**
   * How many ranks the rolling update changes at a time. Once the new version has passed its trial,
   * this is a quarter of the replicas, unless any replica runs a stop-first version.
   */
  int updateBudget() {
    boolean batched =
        observed.check().proven()
            && rollout().isGated()
            && policy.startFirst()
            && !slots.anyMatch(slot -> policy.stopsFirst(slot.current().version()));
    return batched ? (desired.shape().size() + 3) / 4 : rollout().terms().budget();
  }

  Ranks all() {
    return Ranks.range(0, extent.ranks());
  }

  Slots slots() {
    return slots;
  }

  Leftovers leftovers() {
    return leftovers;
  }

  Ranks ranks(Predicate<SlotState> test) {
    return slots.ranks(test);
  }

  boolean isLost(Member member) {
    return observed.lostNodes().contains(member.node());
  }

  boolean isDraining(Member member) {
    return observed.drains().containsKey(member.host());
  }

  /**
   * Returns the target of the block that contains the first of {@code ranks}; empty in a proc mesh.
   */
  Optional<Target> targetOf(Ranks ranks) {
    int block = desired.shape().blockOf(ranks.first());
    return block < observed.targets().size()
        ? Optional.of(observed.targets().get(block))
        : Optional.empty();
  }

  /** The ranks whose procs do not run, and are not restarted. */
  Ranks withoutProc() {
    Ranks.Builder ranks = Ranks.builder();
    for (int block = 0; block < observed.targets().size(); block++) {
      if (observed.targets().get(block).state() == Target.State.ENDED) {
        ranks.addAll(desired.shape().block(block));
      }
    }
    return ranks.build();
  }

  // Editing

  /** Applies {@code rule} to the slots whose state passes {@code test}. */
  void update(Predicate<SlotState> test, Rule rule) {
    update(ranks(test), rule);
  }

  /** Applies {@code rule} to the slots of {@code selected}. A rule must not edit other slots. */
  void update(Ranks selected, Rule rule) {
    Slots next = slots;
    for (Assignment one : slots.of(selected)) {
      Slot slot = rule.apply(one.ranks(), one.slot());
      if (!slot.equals(one.slot())) {
        next = next.with(one, slot);
      }
    }
    slots = next;
  }

  /** Applies {@code rule} to those slots of {@code selected} whose state passes {@code test}. */
  void update(Ranks selected, Predicate<SlotState> test, Rule rule) {
    if (!selected.isEmpty()) {
      update(slots.ranks(selected, test), rule);
    }
  }

  /**
   * Applies {@code rule} once per rank in a proc mesh, and otherwise once per block, so that all
   * ranks of one call can be placed on the same member. Directly placed ranks have no blocks.
   */
  void updateEach(Ranks selected, Rule rule) {
    if (policy.direct()) {
      update(selected, rule);
      return;
    }
    Shape shape = desired.shape();
    for (Ranks left = selected; !left.isEmpty(); ) {
      Ranks part = hasProcs() ? Ranks.of(left.first()) : shape.block(shape.blockOf(left.first()));
      update(left.intersect(part), rule);
      left = left.minus(part);
    }
  }

  /** Adds slots for the ranks that {@code next} adds, or drops those that it lacks. */
  void resize(Extent next) {
    Ranks ranks = Ranks.range(0, next.ranks());
    for (Assignment dropped : slots.of(all().minus(ranks))) {
      slots = slots.without(dropped);
    }
    Slot added = Slot.of(rollout().lastGood(), Instance.NONE, Slot.Outcome.REMOVED);
    slots = slots.adding(ranks.minus(all()), added);
    extent = next;
    durable = true;
  }

  long lastIncarnation() {
    return incarnation;
  }

  /** Creates a new instance. All instances that one plan starts get the same incarnation. */
  Instance start(Member member, int version) {
    incarnation = before.incarnation() + 1;
    return new Instance(member, version, incarnation, Status.NOT_EXIST, Optional.empty());
  }

  /** Stops an instance that no longer serves its ranks. */
  void retire(Ranks ranks, Instance instance, Stop stop) {
    if (instance.isAlive()) {
      track(ranks, instance.stopped(stop));
      durable = true;
    }
  }

  /** Keeps track of an instance that no longer serves its ranks, and may still run. */
  void track(Ranks ranks, Instance leftover) {
    leftovers = leftovers.with(ranks, leftover);
  }

  void forget(Ranks ranks, Instance leftover) {
    leftovers = leftovers.without(ranks, leftover);
  }

  void exclude(Member host, String reason, long time, boolean refused) {
    exclusions.add(new Exclusion(host.node(), reason, now, now + time, refused));
  }

  // Results

  void recordTermination(
      Ranks ranks, Instance instance, MeshEvent event, Next next, boolean published) {
    MeshEvent end = event.withRanks(ranks).ofIncarnation(instance.incarnation()).followedBy(next);
    End last = ends.isEmpty() ? null : ends.get(ends.size() - 1);
    if (last != null && last.published() == published && isSameEnd(last.event(), end)) {
      MeshEvent both =
          end.withRanks(ranks.union(last.event().ranks()))
              .ofIncarnation(Math.max(end.incarnation(), last.event().incarnation()));
      ends.set(ends.size() - 1, new End(both, last.instance(), published));
    } else {
      ends.add(new End(end, instance, published));
    }
  }

  /**
   * Whether two terminations can be published as one event. Their timestamps are ignored, because
   * each proc of a lost host is reported separately.
   */
  private static boolean isSameEnd(MeshEvent one, MeshEvent other) {
    return one.next().equals(other.next())
        && one.status() == other.status()
        && one.subject().equals(other.subject())
        && one.cause().equals(other.cause());
  }

  void announce(Kind kind, Ranks ranks, String message) {
    announce(kind, ranks, message, -1);
  }

  void announce(Kind kind, Ranks ranks, String message, long away) {
    announcements.merge(
        new Announcement(kind, Ranks.none(), message, away, false), ranks, Ranks::union);
  }

  void announceAbandoned(Ranks ranks, String cause) {
    String message = "it stays as it was: " + cause;
    announcements.merge(
        new Announcement(Kind.MOVED, Ranks.none(), message, -1, true), ranks, Ranks::union);
  }

  void await(Ranks ranks, String reason, Obstacle obstacle) {
    if (!ranks.isEmpty()) {
      waiting.merge(new Waiting(Ranks.none(), reason, obstacle), ranks, Ranks::union);
    }
  }

  /** Leaves ranks that await a start alone, until the first of their back-offs is over. */
  void backOff(Ranks ranks) {
    hold(ranks, slots.firstDue(ranks));
  }

  /** Leaves ranks that await a start alone until {@code time}. */
  void hold(Ranks ranks, long time) {
    backingOff = backingOff.union(ranks);
    wakeAt(time);
  }

  void wakeAt(long time) {
    wakeUp = Math.min(wakeUp, time);
  }

  /** Whether {@code time} has come. If not, schedules another plan for that time. */
  boolean isDue(long time) {
    if (time > now) {
      wakeAt(time);
    }
    return time <= now;
  }

  Plan toPlan() {
    List<Announcement> events = new ArrayList<>();
    announcements.forEach(
        (one, ranks) ->
            events.add(
                new Announcement(one.kind(), ranks, one.message(), one.away(), one.abandoned())));
    List<Waiting> blocked = new ArrayList<>();
    waiting.forEach((one, ranks) -> blocked.add(new Waiting(ranks, one.reason(), one.obstacle())));
    return new Plan(
        desired,
        assignments(),
        durable || !desired.equals(requested),
        ends,
        events,
        failures,
        blocked,
        backingOff,
        needsHosts,
        wakeUp);
  }

  /** Builds the resulting assignments, or returns the original object if nothing has changed. */
  private Assignments assignments() {
    Assignments next =
        new Assignments(
            announced, extent, slots, leftovers, List.copyOf(exclusions), incarnation, pace);
    return next.equals(before) ? before : next;
  }
}
