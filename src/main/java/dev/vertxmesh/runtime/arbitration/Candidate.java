package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.Timing.NEVER;
import static dev.vertxmesh.runtime.arbitration.Timing.hasPassed;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Stamp;
import dev.vertxmesh.runtime.arbitration.Member.Group;
import dev.vertxmesh.runtime.arbitration.Member.Role;
import dev.vertxmesh.runtime.arbitration.VoteStatus.Weight;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The rules by which one JVM edits the members of the record, without I/O.
 *
 * <ol>
 *   <li>A member is removed only once its verticles have stopped: by itself, on proof of its
 *       termination, or after its entry has expired.
 *   <li>A JVM joins if it reaches all members, and becomes active once it has read their store.
 *   <li>If no member is active, any JVM continues with the store that it has, in a new era.
 *   <li>The store of another era may override the present one, and not know its verticles. A JVM
 *       that brings such a store therefore begins a new era too, before which all verticles stop.
 *   <li>The only member yields to a standby while it keeps failing a verticle. It does not take the
 *       application back for that reason, so a verticle that fails everywhere tries each JVM once.
 * </ol>
 */
final class Candidate {

  /**
   * Up to this many members write their own renewals, which confirms them soonest. More would write
   * more than once a second.
   */
  private static final int FEW_MEMBERS = 2;

  private final String node;
  private final String name;
  private final Timing timing;
  private final RecordHistory history;
  private final Peers peers;
  private final Contest contest;

  /** The identities of the JVMs that are proved to have terminated. */
  private final Set<String> terminated = new HashSet<>();

  /** The era of this JVM's latest tenure. */
  private Optional<String> storeEra = Optional.empty();

  private String caughtUpRoster = "";
  private Duration probationSince;
  private Duration expelledAt = NEVER;
  private Duration lapsedAt = NEVER;
  private Duration heldAt = NEVER;
  private Duration yieldedAt = NEVER;
  private boolean held;
  private boolean occupied;
  private boolean failing;
  private VoteStatus vote = VoteStatus.NONE;
  private long renewalsBeforeVote;
  private Weight weight = Weight.NEUTRAL;
  private boolean leaving;
  private boolean resigned;

  Candidate(
      String node, String name, Timing timing, RecordHistory history, Peers peers, Duration now) {
    this.node = node;
    this.name = name;
    this.timing = timing;
    this.history = history;
    this.peers = peers;
    this.contest = new Contest(node, timing, peers);
    this.probationSince = now;
  }

  // Inputs

  void onCaughtUp(String roster) {
    caughtUpRoster = roster;
  }

  void onTerminated(Set<String> identities) {
    terminated.addAll(identities);
  }

  /** Returns whether the status has changed. */
  boolean onVote(VoteStatus status, Weight current) {
    weight = current;
    if (status.equals(vote)) {
      return false;
    }
    vote = status;
    renewalsBeforeVote = history.renewals();
    return true;
  }

  /** Notes whether any verticle has yet to stop, and whether one keeps failing. */
  void onVerticles(boolean anyRemains, boolean anyFails) {
    occupied = anyRemains;
    failing = anyFails;
  }

  void beginLeaving() {
    leaving = true;
  }

  /** Declares that all verticles have stopped for good. */
  void resign() {
    leaving = true;
    resigned = true;
    history.resign();
  }

  /** Decides whether the record gives this JVM a tenure now. */
  void reviewTenure(Duration now) {
    ArbiterRecord record = history.record();
    boolean holds =
        history.isRenewed(now)
            && record.hasEraBegun()
            // While votes are needed, they exclude the members that the record may lack.
            && (!history.isDoubted() || (record.needsVotes() && weight == Weight.MAJORITY));
    heldAt = holds || held ? now : heldAt;
    held = holds;
    storeEra = holds ? Optional.of(record.era()) : storeEra;
    lapsedAt = history.own().isPresent() && !history.isRenewed(now) ? now : lapsedAt;
  }

  boolean holds() {
    return held;
  }

  // The next record

  /** Applies the rules to the latest record. */
  Draft edit(String identity, Duration now) {
    Draft draft = history.draft();
    if (resigned || history.own().filter(Member::isExpelled).isPresent()) {
      withdraw(draft, now);
      return draft;
    }
    draft.members.removeIf(member -> isGone(member, now));
    // A JVM that is leaving expels nobody, so it must not outrank the members that it misses.
    boolean leavesApart =
        leaving && !draft.members.stream().allMatch(member -> contest.reaches(member.node(), now));
    boolean yields =
        yieldsToStandby(draft, now)
            || leavesApart
            || weight == Weight.MINORITY
            || peers.probes.isLost(node);
    Group group = yields ? new Group(0, node) : contest.group(draft.base, now);
    if (!leaving && !yields && !history.isDoubted()) {
      List<String> losers = contest.losers(draft.base, group, now);
      draft.members.replaceAll(one -> losers.contains(one.node()) ? one.expelled() : one);
    }
    takeRole(draft, now).ifPresent(role -> draft.put(entry(draft, role, identity, group, now)));
    if (draft.base.needsVotes() && isVoteFinished(draft)) {
      draft.finishVoting(vote.clusters());
    } else if (!draft.base.needsVotes() && hasVoter(draft)) {
      draft.beginVoting();
    }
    return draft;
  }

  private boolean yieldsToStandby(Draft draft, Duration now) {
    if (history.own().isPresent()) {
      boolean yields = held && failing && draft.members.size() == 1;
      yieldedAt = yields ? now : NEVER;
    } else if (hasYielded(now) && draft.members.stream().anyMatch(one -> one.group().size() == 0)) {
      yieldedAt = now;
      // The vacancy is for the standby that has not failed yet.
      expelledAt = draft.members.stream().anyMatch(Member::isExpelled) ? now : expelledAt;
    }
    return hasYielded(now);
  }

  /** Whether this JVM has failed a verticle, and no other has run all of them for long since. */
  boolean hasYielded(Duration now) {
    return !hasPassed(timing.restraint(), yieldedAt, now);
  }

  /** Removes this JVM once its verticles have stopped, or once the others may do so anyway. */
  private void withdraw(Draft draft, Duration now) {
    expelledAt = now;
    probationSince = now;
    boolean hasExpired = hasPassed(timing.expiry(), history.renewedAt(), now);
    if (resigned || (hasStopped(now) && (!occupied || hasExpired))) {
      draft.members.removeIf(member -> member.node().equals(node));
    }
  }

  /** Whether another member may be removed. After an outage, all get the time to renew. */
  boolean isGone(Member member, Duration now) {
    return !member.node().equals(node)
        && (hasTerminated(member.identity())
            || (history.hasExpired(member, now) && hasPassed(timing.margin(), lapsedAt, now)));
  }

  /** Chooses the role of this JVM, and begins a new era if that needs one. */
  private Optional<Role> takeRole(Draft draft, Duration now) {
    Optional<Member> own = history.own();
    if (draft.members.stream().allMatch(member -> member.role() == Role.JOINING)) {
      // An expelled JVM leaves the vacancy to those who have expelled it.
      boolean isNext = draft.members.isEmpty() && hasPassed(timing.recent(), expelledAt, now);
      if (own.isEmpty() && (leaving || !isNext)) {
        return Optional.empty();
      }
      draft.era = nextId();
      return Optional.of(Role.ACTIVE);
    }
    if (own.isEmpty()) {
      if (!mayJoin(draft, now)) {
        return Optional.empty();
      }
      if (!storeEra.orElse(draft.era).equals(draft.era)) {
        draft.era = nextId();
      }
    } else if (history.isRevived(draft.era)) {
      draft.era = nextId();
    }
    boolean hasStore = own.filter(one -> one.isActive() || !isBehind()).isPresent();
    // While votes are needed, the voters see to the catch-up.
    return Optional.of(hasStore || draft.base.needsVotes() ? Role.ACTIVE : Role.JOINING);
  }

  private boolean mayJoin(Draft draft, Duration now) {
    List<Ping> members =
        draft.members.stream().flatMap(one -> peers.latest(one.node()).stream()).toList();
    boolean isNeeded = members.stream().anyMatch(Ping::leaving);
    boolean startsTogether = members.stream().noneMatch(Ping::established);
    boolean isVoter = weight == Weight.MAJORITY;
    return !leaving
        && !(history.isDoubted() && draft.base.stamp().trusted() && !isNeeded)
        && (isEstablished(now) || isNeeded || startsTogether || isVoter)
        && peers.probes.answers(node)
        && draft.members.stream()
            .allMatch(
                member ->
                    !member.isExpelled()
                        && peers.probes.answers(member.node())
                        && contest.reaches(member.node(), now));
  }

  private Member entry(Draft draft, Role role, String identity, Group group, Duration now) {
    return new Member(
        node,
        name,
        identity,
        timing.timeout().toMillis(),
        role,
        history.own().map(Member::renewal).orElse(0L),
        draft.edition,
        hasStopped(now) ? draft.era : storeEra.orElseThrow(),
        group,
        vote);
  }

  private boolean hasStopped(Duration now) {
    return !held && hasPassed(timing.margin(), heldAt, now);
  }

  private static boolean hasVoter(Draft draft) {
    return draft.members.stream().anyMatch(member -> !member.vote().equals(VoteStatus.NONE));
  }

  private boolean isVoteFinished(Draft draft) {
    return held
        && !history.isDoubted()
        && vote.cluster().isPresent()
        && !vote.needed()
        && draft.members.stream().allMatch(member -> member.vote().equals(vote));
  }

  /** A text that no other write of any JVM uses. */
  private String nextId() {
    return node + "/" + (history.renewals() + 1);
  }

  boolean isRenewalDue(Duration now) {
    return history.own().filter(own -> !own.isExpelled()).isPresent()
        && (hasPassed(renewalAge(now), history.renewedAt(), now) || !isVoteStored());
  }

  /**
   * Whether pings carry the renewals, and the earliest member writes them all, once a second. Any
   * other member writes only if the record still lacks a renewal that it has sent 1.5 s ago.
   */
  boolean sharesRenewals() {
    return held && history.record().members().size() > FEW_MEMBERS;
  }

  private Duration renewalAge(Duration now) {
    if (!sharesRenewals()) {
      return timing.renewal();
    }
    return contest.senior(history.record(), now).equals(node)
        ? timing.round(1).minus(timing.pulse().dividedBy(2))
        : peers.round().plus(timing.renewal());
  }

  /** Completes a record that is about to be sent, with the renewals of this JVM and its peers. */
  ArbiterRecord seal(Draft draft, Duration now, long wallClock) {
    String roster = nextId();
    long renewal = history.beginRenewal(now);
    draft.members.replaceAll(
        member ->
            member.renewed(
                member.node().equals(node)
                    ? renewal
                    : peers.latest(member.node()).map(Ping::renewal).orElse(0L)));
    boolean wasAway = history.own().isPresent() && !resigned && !history.isRenewed(now);
    long serial = draft.base.stamp().serial() + 1;
    return draft.build(
        new Stamp(serial, node, wallClock, !history.isDoubted() && !wasAway), roster);
  }

  // Queries

  /** Whether the record has this JVM's vote status, and no late write can replace it. */
  boolean isVoteStored() {
    return history
        .own()
        .filter(own -> own.vote().equals(vote) && own.renewal() > renewalsBeforeVote)
        .isPresent();
  }

  boolean isBehind() {
    return history.own().filter(own -> own.role() == Role.JOINING).isPresent()
        && !caughtUpRoster.equals(history.record().roster());
  }

  boolean isEstablished(Duration now) {
    return hasPassed(timing.probation(), probationSince, now);
  }

  boolean isLeaving() {
    return leaving;
  }

  boolean hasTerminated(String identity) {
    return terminated.contains(identity);
  }

  /** The identities of the JVMs whose pings are overdue, and whose termination is not proved. */
  Set<String> suspects(Duration now) {
    Map<String, String> identities = new HashMap<>();
    history.record().members().forEach(one -> identities.put(one.node(), one.identity()));
    peers
        .nodes()
        .forEach(other -> peers.identity(other).ifPresent(id -> identities.put(other, id)));
    terminated.retainAll(identities.values());
    identities.keySet().removeIf(other -> other.equals(node) || !peers.isOverdue(other, now));
    identities.values().removeIf(identity -> identity.isEmpty() || hasTerminated(identity));
    return new TreeSet<>(identities.values());
  }
}
