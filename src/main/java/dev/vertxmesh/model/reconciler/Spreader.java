package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Moves;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Spreads actors evenly over the JVMs that offer them. Among JVMs with equal shares it avoids those
 * that other meshes crowd, and then prefers the youngest, which a rolling update replaces last. A
 * rank is down while it moves, so ranks move in batches, and the destination is chosen only once
 * the old instance has stopped.
 *
 * <p>A new JVM may be about to crash, which would cost its ranks a whole failover. Until it has
 * warmed up, it gets only the ranks that a JVM hands over, and those that no other JVM can run.
 *
 * <p>In a {@link Mixture}, the shares are left uneven: the ranks of a leaving JVM go to the
 * incoming version, where they can stay, and a new JVM gets only enough others to prove itself.
 */
final class Spreader implements Placement {

  /** A batch is at most one in this many ranks of the mesh, rounded up. */
  private static final int BATCHES = 8;

  /** How long a drain waits for a batch whose ranks are finishing their calls or their stops. */
  private static final long SLOW_STOP = 2_000;

  /** How long a JVM must have offered the mesh before serving ranks are rebalanced to it. */
  private static final long SETTLE_TIME = 3_000;

  /** A JVM that is at most this much younger than the oldest one needs no warm-up. */
  private static final long SAME_AGE = 3_000;

  /** How soon a rank that has no other JVM tries one that has refused a start. */
  private static final long RETRY_INTERVAL = 1_000;

  /**
   * How many more ranks of other meshes a JVM may run than the emptiest one before it is crowded.
   * Without this slack, a singleton would move at each step of a rolling update.
   */
  private static final int SLACK = 2;

  private final Draft draft;
  private final Probation probation;
  private final KeyPlacement keys;
  private final Map<Member, Ranks> destinations = new LinkedHashMap<>();

  Spreader(Draft draft) {
    this.draft = draft;
    this.probation = new Probation(draft);
    this.keys = new KeyPlacement(draft, probation);
  }

  /** The ranks that a JVM keeps, and how many it is about to gain or lose. */
  private static final class Share {

    private final Host host;
    private final Ranks kept;
    private int change;

    Share(Host host, Ranks kept) {
      this.host = host;
      this.kept = kept;
    }

    long since() {
      return host.readySince().orElseThrow();
    }

    int size() {
      return kept.size() + change;
    }
  }

  /** Orders the JVMs, beginning with the one that should get the next rank. */
  private static Comparator<Share> preference(List<Share> shares) {
    int tolerated = toleratedLoad(shares.stream());
    return Comparator.comparingInt(Share::size)
        .thenComparing(share -> !share.host.equipped())
        .thenComparingInt(share -> Math.max(share.host.load(), tolerated))
        .thenComparingLong(share -> -share.since());
  }

  /**
   * Orders the JVMs for the ranks that another one hands over. Those of the incoming version come
   * first, unless they fail, or have twice their share of this mesh or of the others. What exceeds
   * their even shares goes to the oldest, because after a rollback only that one has ranks that
   * have not moved yet, for the final rebalancing.
   */
  private Comparator<Share> succession(List<Share> shares, Mixture mixture) {
    int even = divideUp(size(), shares.size());
    int limit = Math.max(even, 2 * size() / shares.size());
    int loads = shares.stream().mapToInt(share -> share.host.load()).sum();
    Predicate<Share> preferred =
        share ->
            mixture.isIncoming(share.host)
                && share.host.equipped()
                && share.size() < limit
                && share.host.load() <= 2 * loads / shares.size() + SLACK;
    return Comparator.comparing((Share share) -> !preferred.test(share))
        .thenComparingLong(
            share -> preferred.test(share) && share.size() >= even ? share.since() : Long.MIN_VALUE)
        .thenComparing(preference(shares));
  }

  private Optional<Mixture> mixture() {
    return Mixture.of(draft.observed.hosts().all(), size())
        .filter(found -> !draft.isDue(found.until()));
  }

  private static int toleratedLoad(Stream<Share> shares) {
    return shares
        .filter(share -> share.host.equipped())
        .mapToInt(share -> share.host.load() + SLACK)
        .min()
        .orElse(0);
  }

  /**
   * Chooses the JVMs of ranks that are down, and returns the ranks in groups with the same
   * destination. A rank restarts in place if it can.
   */
  @Override
  public List<Ranks> divide(Ranks due) {
    Ranks particular =
        draft.hasKeys() ? due.intersect(keys.particular(candidates(false))) : Ranks.none();
    List<Ranks> groups = new ArrayList<>(divideEvenly(due.minus(particular)));
    if (!particular.isEmpty()) {
      List<Host> others =
          accepting().stream()
              .filter(host -> isPastRefusals(host, refusal -> refusal.since() + RETRY_INTERVAL))
              .toList();
      Map<Member, Ranks> placed = keys.place(particular, candidates(false), others);
      placed.forEach((jvm, ranks) -> destinations.merge(jvm, ranks, Ranks::union));
      groups.addAll(placed.values());
      groups.add(placed.values().stream().reduce(particular, Ranks::minus));
    }
    return groups;
  }

  private List<Ranks> divideEvenly(Ranks due) {
    List<Share> shares = shares(candidates(false));
    Ranks left = shares.stream().map(share -> share.kept).reduce(due, Ranks::minus);
    if (shares.isEmpty()) {
      return List.of(due);
    }
    shares.forEach(share -> destinations.put(share.host.member(), due.intersect(share.kept)));
    // New keys are spread evenly at once, because an edit is followed by no rebalancing.
    Ranks handedOver =
        left.intersect(
            draft.ranks(
                slot -> slot.is(Reason.MIGRATE) || (draft.hasKeys() && slot.is(Reason.SCALE))));
    List<Share> established = established(shares);
    distribute(left.minus(handedOver), established, preference(established));
    Optional<Mixture> mixture = mixture();
    if (mixture.isPresent()) {
      Ranks leaving = draft.slots().ranks(handedOver, slot -> slot.is(Reason.MIGRATE));
      distribute(leaving, shares, succession(shares, mixture.get()));
      handedOver = handedOver.minus(leaving);
    }
    distribute(handedOver, shares, preference(shares));
    return List.copyOf(destinations.values());
  }

  private void distribute(Ranks ranks, List<Share> shares, Comparator<Share> preference) {
    Map<Share, Integer> gains = new HashMap<>();
    for (int count = ranks.size(); count > 0; count--) {
      Share next = Collections.min(shares, preference);
      next.change++;
      gains.merge(next, 1, Integer::sum);
    }
    Ranks left = ranks;
    for (Share share : shares) {
      Ranks gained = first(gains.getOrDefault(share, 0), left);
      destinations.merge(share.host.member(), gained, Ranks::union);
      left = left.minus(gained);
    }
  }

  /** Omits the JVMs that are still warming up. The oldest one always remains. */
  private List<Share> established(List<Share> shares) {
    long oldest = shares.stream().mapToLong(Share::since).min().orElse(0);
    return shares.stream()
        .filter(
            share ->
                share.since() <= oldest + SAME_AGE || draft.isDue(share.since() + Host.WARM_UP_MS))
        .toList();
  }

  /**
   * Returns the JVM that {@link #divide} has chosen for {@code ranks}.
   *
   * @param planned whether the ranks still serve; the result is then any JVM that could run them
   */
  @Override
  public Optional<Member> place(Ranks ranks, Slot slot, boolean planned) {
    Optional<Member> found =
        planned ? candidates(true).stream().map(Host::member).findFirst() : destinationOf(ranks);
    if (found.isEmpty()) {
      boolean alone =
          draft.observed.hosts().fresh()
              && accepting().stream()
                  .allMatch(host -> keys.lackedByAny(List.of(host)).containsAll(ranks));
      draft.await(
          ranks,
          (draft.hasKeys()
                  ? "no JVM that has read its key is available"
                  : "no JVM that offers it is available")
              + draft.exclusions.stream()
                  .map(refusal -> ": " + refusal.reason())
                  .findFirst()
                  .orElse(""),
          alone ? Obstacle.NO_HOST : Obstacle.TEMPORARY);
    }
    return found;
  }

  @Override
  public boolean recounts() {
    return !draft.hasKeys();
  }

  @Override
  public Slot onRefused(Slot slot, Member jvm, Cause cause) {
    draft.exclude(jvm, cause.message(), draft.policy.retryDelay(), true);
    return slot;
  }

  @Override
  public void review() {
    probation.review();
  }

  @Override
  public void onFailure(Slot failed, Cause cause) {
    probation.onFailure(failed, cause);
  }

  @Override
  public void onHungStart(Slot hung, Cause cause) {
    probation.onHungStart(hung, cause);
  }

  @Override
  public boolean hasBetterMember(Slot failed) {
    return probation.hasBetterJvm(failed);
  }

  @Override
  public Ranks withoutBackoff(Ranks failed) {
    List<Ranks> waived = new ArrayList<>();
    destinations.forEach(
        (jvm, ranks) -> {
          Ranks arriving = ranks.intersect(failed);
          if (!arriving.isEmpty()) {
            waived.add(draft.slots().ranks(arriving, slot -> probation.waivesBackoff(slot, jvm)));
          }
        });
    return Group.union(waived);
  }

  private Optional<Member> destinationOf(Ranks ranks) {
    return destinations.keySet().stream()
        .filter(member -> destinations.get(member).containsAll(ranks))
        .findFirst();
  }

  /**
   * The next ranks to leave JVMs that are drained. If their batches would miss the deadline of a
   * drain, or are slow to stop, all its remaining ranks leave together.
   */
  @Override
  public Ranks displaced() {
    if (draft.observed.drains().isEmpty()
        && draft.exclusions.isEmpty()
        && draft.observed.hosts().all().stream().noneMatch(Host::drained)) {
      return Ranks.none();
    }
    List<Host> candidates = candidates(true);
    Ranks displaced = steady(draft::isDraining);
    if (candidates.isEmpty()) {
      return displaced;
    }
    for (Host host : draft.observed.hosts().all()) {
      if (host.drained() && !candidates.get(0).drained()) {
        displaced = displaced.union(steady(host.member()::isSameAgent));
      }
    }
    // Waiting for half of a batch keeps the ranks together, and a slow stop holds up no others.
    Ranks moving = draft.ranks(SlotState::isMoving);
    Ranks next = first(2 * moving.size() <= batch() ? batch() - moving.size() : 0, displaced);
    int behind = displaced.size() - next.size();
    if (next.isEmpty() && behind > 0 && isSlowToStop(moving)) {
      return steady(draft::isDraining);
    }
    return behind == 0
        ? next
        : next.union(urgent(next.isEmpty() ? startingSince(moving) : draft.now, behind));
  }

  /**
   * The ranks behind these may need as long, and would lose that time by waiting. Silence proves
   * nothing, because a report may be lost.
   */
  private boolean isSlowToStop(Ranks moving) {
    return draft.slots().of(moving).stream()
        .map(Assignments.Assignment::slot)
        .filter(slot -> slot.awaitsStart() && slot.current().status() == Status.STOPPING)
        .anyMatch(slot -> draft.isDue(slot.change().orElseThrow().since() + SLOW_STOP));
  }

  /** Since when all moving ranks have been in their start; now, if any of them is not. */
  private long startingSince(Ranks moving) {
    return draft.slots().of(moving).stream()
        .map(Assignments.Assignment::slot)
        .mapToLong(
            slot ->
                slot.current().status() == Status.INITIALIZING
                    ? slot.change().orElseThrow().stageSince()
                    : draft.now)
        .max()
        .orElse(draft.now);
  }

  private Ranks urgent(long startingSince, int behind) {
    int batches = divideUp(behind, batch());
    return steady(
        member -> {
          Drain drain = draft.observed.drains().get(member.host());
          return drain != null && draft.isDue(drain.lastMovesAt(startingSince, batches));
        });
  }

  /** The next ranks whose move makes the shares more even. */
  @Override
  public Ranks misplaced() {
    Moves moves = draft.observed.hosts().moves();
    Ranks delayed =
        draft.slots().ranks(moves.busy(), slot -> slot.isMoving() && slot.awaitsStart());
    if (!draft.observed.hosts().rebalancing()
        || !draft.observed.drains().isEmpty()
        || !delayed.containsAll(draft.ranks(this::holdsUpRebalancing))) {
      return Ranks.none();
    }
    List<Share> shares = established(shares(candidates(true)));
    // A key that fails says nothing about the others, nor about its JVM.
    Ranks failing =
        draft.ranks(slot -> slot.is(Reason.FAILURE) && !(draft.hasKeys() && slot.failures() > 0));
    // Ranks that still need a JVM may even out the shares by themselves.
    if (shares.isEmpty()
        || !shares.stream().map(share -> share.kept).reduce(failing, Ranks::minus).isEmpty()) {
      return Ranks.none();
    }
    Comparator<Share> preference = preference(shares);
    Optional<Mixture> mixture = mixture();
    delayed.stream().forEach(rank -> Collections.min(shares, preference).change++);
    Map<Share, Integer> busy = new HashMap<>();
    shares.forEach(share -> busy.put(share, share.kept.intersect(moves.busy()).size()));
    Predicate<Share> gives =
        share ->
            share.size() > busy.get(share)
                && (mixture.isEmpty() || mixture.get().canSpare(share.host, share.size()));
    int owed = mixture.map(Mixture::firstShare).orElse(Integer.MAX_VALUE);
    for (int count = 0; count < Math.min(batch(), moves.batch()); count++) {
      Share to = Collections.min(shares, preference);
      Share from = shares.stream().filter(gives).max(preference).orElse(to);
      if (to.size() >= owed
          || from.size() - to.size() < 2
          || to.kept.intersects(failing)
          || !hasSettled(to.host)) {
        break;
      }
      from.change--;
      to.change++;
    }
    if (mixture.isEmpty()
        && failing.isEmpty()
        && shares.stream().allMatch(share -> share.change == 0)) {
      relieve(Collections.max(shares, preference), Collections.min(shares, preference), shares);
    }
    Ranks steady =
        draft
            .ranks(SlotState::isSteady)
            .minus(moves.busy())
            .minus(keys.lackedByAny(shares.stream().map(share -> share.host).toList()));
    return shares.stream()
        .filter(share -> share.change < 0)
        .map(share -> surplus(share, share.kept.intersect(steady)))
        .reduce(Ranks.none(), Ranks::union);
  }

  /**
   * A JVM with a version gives up its oldest instances, and spares those that an update has moved.
   */
  private Ranks surplus(Share share, Ranks movable) {
    if (share.host.version().isEmpty()) {
      return first(-share.change, movable);
    }
    return Ranks.of(
        draft.slots().of(movable).stream()
            .sorted(Comparator.comparingLong(entry -> entry.slot().current().incarnation()))
            .flatMapToInt(entry -> entry.ranks().stream())
            .limit(-share.change)
            .sorted()
            .toArray());
  }

  /**
   * Takes one rank from a crowded JVM, if the shares of this mesh stay even, and it has its turn.
   */
  private void relieve(Share from, Share to, List<Share> shares) {
    if (from.size() - to.size() == 1
        && to.host.equipped()
        && from.host.load()
            > toleratedLoad(shares.stream().filter(share -> share.size() == to.size()))
        && hasSettled(to.host)) {
      if (draft.observed.hosts().turn()) {
        from.change--;
      } else {
        draft.needsHosts = true;
      }
    }
  }

  private boolean hasSettled(Host host) {
    return probation.mayGain(host.member())
        && draft.isDue(host.readySince().orElseThrow() + SETTLE_TIME);
  }

  /** A new or changed key that is starting already counts for its JVM, and may hang there. */
  private boolean holdsUpRebalancing(SlotState slot) {
    return slot.isChanging()
        && !slot.is(Reason.FAILURE)
        && !(draft.hasKeys() && !slot.isMoving() && slot.candidate().isPresent());
  }

  private int batch() {
    return divideUp(size(), BATCHES);
  }

  private int size() {
    return draft.hasKeys() ? draft.desired.wanted().size() : draft.announced.size();
  }

  private static int divideUp(int count, int parts) {
    return (count + parts - 1) / parts;
  }

  private Ranks steady(Predicate<Member> where) {
    return draft.ranks(slot -> slot.isSteady() && where.test(slot.current().member()));
  }

  private static Ranks first(int count, Ranks ranks) {
    if (count >= ranks.size()) {
      return ranks;
    }
    return count <= 0 ? Ranks.none() : Ranks.of(ranks.stream().limit(count).toArray());
  }

  private List<Share> shares(List<Host> hosts) {
    return hosts.stream()
        .map(
            host ->
                new Share(
                    host,
                    draft.ranks(
                        slot ->
                            slot.staysOnMember()
                                && slot.current().member().isSameAgent(host.member()))))
        .toList();
  }

  /**
   * The JVMs that get ranks now. One that has refused a start is the last resort of ranks that are
   * down.
   */
  private List<Host> candidates(boolean planned) {
    List<Host> all = accepting();
    if (draft.exclusions.isEmpty()) {
      return withoutUnlessAll(all, Host::drained);
    }
    List<Host> willing =
        all.stream().filter(host -> isPastRefusals(host, Exclusion::until)).toList();
    return preferred(
        planned || !willing.isEmpty()
            ? willing
            : all.stream()
                .filter(host -> isPastRefusals(host, refusal -> refusal.since() + RETRY_INTERVAL))
                .toList());
  }

  private boolean isPastRefusals(Host host, ToLongFunction<Exclusion> end) {
    return draft.exclusions.stream()
        .filter(refusal -> refusal.refused() && refusal.node().equals(host.member().node()))
        .allMatch(refusal -> draft.isDue(end.applyAsLong(refusal)));
  }

  private boolean isAvoided(Host host) {
    return probation.isAvoided(host.member());
  }

  /**
   * Omits the JVMs that are avoided, and then those that are drained, unless there are no others.
   */
  private List<Host> preferred(List<Host> hosts) {
    return withoutUnlessAll(withoutUnlessAll(hosts, this::isAvoided), Host::drained);
  }

  private static List<Host> withoutUnlessAll(List<Host> hosts, Predicate<Host> test) {
    return hosts.stream().allMatch(test) ? hosts : hosts.stream().filter(test.negate()).toList();
  }

  private List<Host> accepting() {
    return draft.observed.hosts().all().stream()
        .filter(host -> draft.observed.hosts().fresh() && host.accepting())
        .filter(host -> !draft.isLost(host.member()) && !draft.isDraining(host.member()))
        .toList();
  }
}
