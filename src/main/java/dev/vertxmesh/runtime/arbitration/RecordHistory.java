package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.Timing.NEVER;
import static dev.vertxmesh.runtime.arbitration.Timing.hasPassed;

import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * What one JVM concludes from the records that it has seen, by its own clock: until when its entry
 * is valid, which members have expired, and whether the record has gone back.
 *
 * <p>A record that was deleted or restored may lack members that have a tenure. A JVM with a tenure
 * knows them all, and <em>repairs</em> the record. Any other JVM <em>doubts</em> it until those
 * tenures have expired, or until it sees a write of a JVM that has no doubt.
 *
 * <p>A read may come from a replica, and a renewal may be lost with its primary. Waiting therefore
 * counts only from this JVM's own successful write, and anew after each <em>interruption</em>: a
 * failed call, a record that has gone back, or a pause that may hide a failover.
 */
final class RecordHistory {

  /** Covers the tokens that others may have reserved since this JVM last saw a lost record. */
  private static final long UNSEEN_TOKENS = 100 * TokenCeiling.BLOCK;

  final KnownEntries entries = new KnownEntries();
  private final String node;
  private final Timing timing;
  private final boolean restorable;

  /** When each unconfirmed renewal of this JVM was sent, by its number. */
  private final NavigableMap<Long, Duration> sent = new TreeMap<>();

  /** When the latest renewal of each member was first seen. */
  private final Map<String, Duration> seenAt = new HashMap<>();

  /** The ceiling in the latest ping of each member. */
  private final Map<String, Long> announced = new HashMap<>();

  private ArbiterRecord record = ArbiterRecord.ABSENT;
  private Optional<Duration> doubtedAt = Optional.empty();
  private Optional<String> restoredEra = Optional.empty();

  /** When the first write since the latest interruption was confirmed. */
  private Optional<Duration> writingSince = Optional.empty();

  private Duration wroteAt = NEVER;
  private Duration contactAt = NEVER;
  private Duration renewedAt = NEVER;
  private long renewals;
  private long ceiling;
  private long highestAnnounced;
  private boolean interrupted;
  private boolean writeRequested;
  private boolean needsRepair;
  private boolean resigned;

  RecordHistory(String node, Timing timing, boolean restorable) {
    this.node = node;
    this.timing = timing;
    this.restorable = restorable;
  }

  /** Takes note of the record that a call has read or written, which began at {@code askedAt}. */
  void observe(ArbiterRecord found, Duration askedAt, Duration now, long wallClock) {
    boolean isFirst = contactAt.equals(NEVER);
    boolean hasTenure = isRenewed(now) && !isDoubted();
    boolean isListed = found.member(node).isPresent();
    boolean follows = isFirst || (found.follows(record) && (isListed || !hasTenure));
    boolean wentBack = !follows && found.edition() <= record.edition();
    if (!follows || (!isFirst && hasPassed(timing.recent(), contactAt, now))) {
      onInterruption();
    }
    contactAt = now;
    boolean wasAway = own().isPresent() ? hasPassed(timing.expiry(), renewedAt, now) : interrupted;
    ceiling = Math.max(found.ceiling(), ceiling + (wentBack && !needsRepair ? UNSEEN_TOKENS : 0));
    entries.observe(record, found, follows);
    needsRepair = wentBack && hasTenure;
    if (needsRepair) {
      return;
    }
    if (wasAway || (isFirst ? !isFresh(found, wallClock) : !follows && !(hasTenure && isListed))) {
      doubtedAt = restorable ? Optional.of(now) : Optional.empty();
    } else if (isVouchedFor(found)) {
      doubtedAt = Optional.empty();
    } else {
      doubtedAt = doubtedAt.filter(since -> !hasWaited(timing.expiry(), since, askedAt));
    }
    if (wentBack && !found.era().equals(record.era())) {
      restoredEra = Optional.of(found.era());
    }
    entries.advance(record, found, follows, isOwnWrite(found));
    adopt(found, now);
  }

  private boolean isOwnWrite(ArbiterRecord found) {
    return found.stamp().writer().equals(node)
        && found.stamp().serial() == record.stamp().serial() + 1
        && found.edition() >= record.edition();
  }

  /** Notes that the next answer may come from another server. */
  void onInterruption() {
    interrupted = true;
    writingSince = Optional.empty();
  }

  /** Notes a successful write, which shows that the latest record is that of the primary. */
  void onWritten(Duration now) {
    interrupted = false;
    writeRequested = false;
    writingSince = writingSince.or(() -> Optional.of(now));
    wroteAt = now;
  }

  /**
   * Whether this JVM must write, even if nothing has changed: to begin waiting, or because a member
   * is silent, and a pool may have moved the reads to a replica.
   */
  boolean isWriteDue(Duration now) {
    return writingSince.isEmpty()
        || writeRequested
        || (hasPassed(timing.recent(), wroteAt, now) && missesMember(now));
  }

  void requestWrite() {
    writeRequested = true;
  }

  /** Whether a member has not renewed its entry for a while. */
  boolean missesMember(Duration now) {
    return seenAt.values().stream().anyMatch(time -> hasPassed(timing.recent(), time, now));
  }

  private boolean hasWaited(Duration time, Duration since, Duration now) {
    return hasPassed(time, since, now) && hasPassed(time, writingSince.orElse(now), now);
  }

  private boolean isFresh(ArbiterRecord found, long wallClock) {
    return found.stamp().trusted()
        && Math.abs(wallClock - found.stamp().time()) < timing.freshness().toMillis();
  }

  private boolean isVouchedFor(ArbiterRecord found) {
    return found.stamp().trusted()
        && found.stamp().serial() > record.stamp().serial()
        && !found.stamp().writer().equals(node);
  }

  private void adopt(ArbiterRecord found, Duration now) {
    seenAt.keySet().retainAll(Set.copyOf(found.nodes()));
    announced.keySet().retainAll(seenAt.keySet());
    for (Member member : found.members()) {
      if (record.member(member.node()).filter(old -> old.renewal() == member.renewal()).isEmpty()) {
        seenAt.put(member.node(), now);
      }
    }
    record = found;
    // A read also confirms a write that has timed out, or that another member has made instead.
    own().map(Member::renewal).ifPresentOrElse(this::confirm, () -> renewedAt = NEVER);
  }

  private void confirm(long renewal) {
    renewedAt = sent.getOrDefault(renewal, renewedAt);
    sent.headMap(renewal, true).clear();
  }

  /**
   * Notes the ceiling in a ping, which reveals a restore to a state that this JVM has not passed.
   */
  void onAnnounced(String sender, long theirs) {
    announced.put(sender, theirs);
    highestAnnounced = Math.max(highestAnnounced, theirs);
  }

  void raiseCeiling(long known) {
    ceiling = Math.max(ceiling, known);
  }

  long highestAnnounced() {
    return highestAnnounced;
  }

  /** Whether no member is known to have a higher ceiling or a later entry than the record. */
  boolean isComplete() {
    return !needsRepair
        && record.members().stream()
            .allMatch(
                member ->
                    member.edition() == record.edition()
                        && announced.getOrDefault(member.node(), 0L) <= record.ceiling());
  }

  /** Gives up the tenure for good. */
  void resign() {
    resigned = true;
  }

  /** Numbers a renewal that is about to be sent. */
  long beginRenewal(Duration now) {
    sent.values().removeIf(time -> hasPassed(timing.timeout(), time, now));
    sent.put(++renewals, now);
    return renewals;
  }

  /** The number of the latest renewal that was sent. */
  long renewals() {
    return renewals;
  }

  /** Begins the next record, with all that this JVM knows. */
  Draft draft() {
    Draft draft = new Draft(record);
    draft.raiseCeiling(ceiling);
    draft.edition += needsRepair ? 1 : 0;
    entries.all().forEach((name, entry) -> draft.entries.merge(name, entry, Entry::orLater));
    return draft;
  }

  ArbiterRecord record() {
    return record;
  }

  Optional<Member> own() {
    return record.member(node);
  }

  /** When the latest confirmed renewal was sent. */
  Duration renewedAt() {
    return renewedAt;
  }

  boolean isRenewed(Duration now) {
    return !resigned
        && !hasPassed(timing.timeout(), renewedAt, now)
        && own().filter(own -> !own.isExpelled()).isPresent();
  }

  boolean isDoubted() {
    return doubtedAt.isPresent();
  }

  /** Whether a restore has brought back this era after it was over. */
  boolean isRevived(String era) {
    return restoredEra.equals(Optional.of(era));
  }

  boolean needsRepair() {
    return needsRepair;
  }

  /** Whether the member has stopped its verticles, provided that its entry is still the same. */
  boolean hasExpired(Member member, Duration now) {
    return !isDoubted() && hasWaited(member.expiry(), seenAt.get(member.node()), now);
  }
}
