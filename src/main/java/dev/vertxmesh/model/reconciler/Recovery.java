package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Change.Reason;
import java.util.function.UnaryOperator;

/**
 * Paces the restarts of actors while many of them keep failing, as when their broker is away.
 *
 * <ul>
 *   <li>Ranks whose back-off is over start in turn, at a basic rate.
 *   <li>Each rank that has waited and runs again releases three more, as in the slow start of TCP.
 *   <li>While starts fail, their back-off only guesses when the broker returns. A success therefore
 *       also releases ranks that are still backing off, and a few of them always try, so that the
 *       return is noticed.
 * </ul>
 */
final class Recovery {

  /** How many ranks make an outage. */
  private static final int MANY = 20;

  /** With two, the attempts would not grow while half of the ranks stay down. */
  private static final int RELEASED = 3;

  /** Enough starts to keep all JVMs busy. */
  private static final int MAX_STARTING = 1_000;

  /** The time for each attempt at the basic rate: 200 a second. */
  private static final long ATTEMPT_MILLIS = 5;

  /** So many neighbours take their turns together, and share a request, a spawn and a slot. */
  private static final int BLOCK = 32;

  private static final long TICK = BLOCK * ATTEMPT_MILLIS;

  /** The longest default back-off. In this time, there are as many attempts as ranks that wait. */
  private static final long ROUND = 60_000;

  private final Draft draft;
  private boolean hasFailedStart;
  private int credit;
  private long beforeReturn;
  private int turn;

  Recovery(Draft draft) {
    this.draft = draft;
    this.credit = draft.pace.credit();
    this.turn = draft.pace.turn();
    this.beforeReturn = draft.pace.beforeReturn();
  }

  void onFailedStart() {
    hasFailedStart = true;
  }

  void onRunning(Ranks ranks, Slot slot) {
    if (slot.waitsAfterFailure()) {
      credit += RELEASED * ranks.size();
      beforeReturn = Math.min(beforeReturn, draft.lastIncarnation());
    }
  }

  /** Begins or ends the outage, once the observations of a plan are applied. */
  void review() {
    Pace pace = draft.pace;
    if (!draft.hasActors() || draft.policy.restart().scope() == Restart.Scope.ALL) {
      return;
    }
    int down = draft.slots().count(SlotState::isRestarting);
    long until = hasFailedStart && down >= MANY ? draft.now + ROUND : pace.startsFailUntil();
    credit = Math.min(credit, down);
    draft.pace =
        draft.now < until || (down >= MANY && failsRepeatedly())
            ? new Pace(until, Math.max(1, pace.lastAttempt()), credit, turn, beforeReturn)
            : Pace.NONE;
  }

  static boolean isUnderWay(Draft draft) {
    return !draft.pace.equals(Pace.NONE);
  }

  /** Whether many ranks are down although a restart has been tried. */
  private boolean failsRepeatedly() {
    return draft.slots().count(slot -> slot.is(Reason.FAILURE) && slot.failures() > 1) >= MANY;
  }

  /** Those of the ranks that wait for their turn. A few that have no back-off start at once. */
  Ranks paced(Ranks waiting) {
    if (!isUnderWay(draft)) {
      return Ranks.none();
    }
    Ranks failed = draft.slots().ranks(waiting, SlotState::isRestarting);
    Ranks delayed = draft.slots().ranks(failed, SlotState::waitsAfterFailure);
    return failed.size() - delayed.size() < MANY ? delayed : failed;
  }

  /** Returns those of the paced ranks that start now, and schedules a plan for the next ones. */
  Ranks release(Ranks paced) {
    if (paced.isEmpty()) {
      return paced;
    }
    Slots slots = draft.slots();
    boolean shortens = mayShortenBackoff();
    UnaryOperator<Ranks> due = some -> slots.dueAt(draft.now, some);
    UnaryOperator<Ranks> ready = shortens ? some -> slots.restedAt(draft.now, some) : due;
    long last = draft.pace.lastAttempt();
    long elapsed = draft.now - last;
    int allowed = elapsed < TICK ? 0 : (int) (Math.min(elapsed, 2 * TICK) / ATTEMPT_MILLIS);
    boolean probes = shortens && paced.size() >= MANY;
    int least = probes ? (int) Math.min(allowed, elapsed * paced.size() / ROUND) : 0;

    Ranks basic =
        slots.firstDue(paced) > draft.now ? Ranks.none() : oldestFirst(allowed, paced, due);
    basic = basic.union(oldestFirst(least - basic.size(), paced.minus(basic), ready));
    Ranks left = paced.minus(basic);
    Ranks earned =
        firstReady(left, shortens) > draft.now
            ? Ranks.none()
            : oldestFirst(spendable(), left, ready);
    left = left.minus(earned);
    // Credit that found no rank would later go to those that stay down, all at once.
    credit = Math.min(credit - earned.size(), BLOCK);
    last = basic.isEmpty() ? last : draft.now;
    draft.pace = new Pace(draft.pace.startsFailUntil(), last, credit, turn, beforeReturn);

    draft.hold(left, Math.max(last + TICK, slots.firstDue(left)));
    if (credit > 0 && firstReady(left, shortens) > draft.now) {
      draft.wakeAt(firstReady(left, shortens));
    } else if (probes) {
      long probe = last + Math.max(TICK, ROUND / paced.size() + 1);
      draft.wakeAt(Math.max(probe, firstReady(left, shortens)));
    }
    return basic.union(earned);
  }

  /**
   * While starts fail, a long queue of them holds further ones back. Otherwise quick JVMs would try
   * their ranks a second time, and keep the controller from those that a busy JVM has yet to try.
   */
  private int spendable() {
    int starting = draft.slots().count(slot -> slot.current().isStarting());
    return hasFailedStart ? Math.min(credit, MAX_STARTING - starting) : credit;
  }

  /** The application's own back-off holds, and early attempts would use a small limit up. */
  private boolean mayShortenBackoff() {
    Restart restart = draft.policy.restart();
    return draft.now < draft.pace.startsFailUntil()
        && restart.backoff().isEmpty()
        && restart.most() >= MANY;
  }

  private long firstReady(Ranks ranks, boolean shortens) {
    return shortens ? draft.slots().firstRested(ranks) : draft.slots().firstDue(ranks);
  }

  /**
   * Prefers the ranks that were last started before the first success, and then those with the
   * earliest attempts. The broker has probably refused the others since its return, and their
   * failures would end the growth. Incarnations give that order, because a busy JVM reports late.
   */
  private Ranks oldestFirst(int count, Ranks among, UnaryOperator<Ranks> able) {
    Slots slots = draft.slots();
    long oldest = Math.max(beforeReturn, slots.oldestAttempt(among));
    Ranks taken = Ranks.none();
    for (long reach = 0;
        taken.size() < count && reach < draft.lastIncarnation() - oldest;
        reach = 2 * reach + 1) {
      long limit = oldest + reach;
      UnaryOperator<Ranks> early = some -> able.apply(slots.untriedSince(limit, some));
      taken = taken.union(next(count - taken.size(), among.minus(taken), early));
    }
    return taken.union(next(count - taken.size(), among.minus(taken), able));
  }

  /**
   * Takes up to {@code count} ranks that are {@code able} to start, first those without a delay.
   */
  private Ranks next(int count, Ranks among, UnaryOperator<Ranks> able) {
    if (count <= 0) {
      return Ranks.none();
    }
    Ranks delayed = draft.slots().ranks(among, SlotState::waitsAfterFailure);
    int before = turn;
    Ranks untried = inTurn(count, among.minus(delayed), able);
    turn = before;
    return untried.union(inTurn(count - untried.size(), delayed, able));
  }

  /**
   * Takes such ranks from the current turn on. The order is cyclic, so each has its turn before
   * another has a second one. It leaps across the mesh, because the ranks that stay down may be
   * neighbours, as those of one JVM are.
   */
  private Ranks inTurn(int count, Ranks among, UnaryOperator<Ranks> able) {
    if (count <= 0 || among.size() <= count) {
      return count <= 0 ? Ranks.none() : able.apply(among);
    }
    int bits = Integer.SIZE - Integer.numberOfLeadingZeros(draft.extent.ranks() / BLOCK | 1);
    int positions = BLOCK << bits;
    Ranks.Builder taken = Ranks.builder();
    int missing = count;
    for (int step = 0; step < positions; ) {
      int position = (turn + step) % positions;
      int block = Integer.reverse(position / BLOCK) >>> (Integer.SIZE - bits);
      int first = block * BLOCK + position % BLOCK;
      int length = Math.min(BLOCK - position % BLOCK, positions - step);
      Ranks found = able.apply(among.intersect(Ranks.range(first, first + length)));
      if (found.size() >= missing) {
        int end = found.stream().skip(missing - 1L).findFirst().orElseThrow() + 1;
        turn = position + end - first;
        return taken.addAll(found.intersect(Ranks.range(first, end))).build();
      }
      taken.addAll(found);
      missing -= found.size();
      step += length;
    }
    return taken.build();
  }
}
