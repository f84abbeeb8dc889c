package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What the record means for this JVM at one moment. Immutable, so any thread may read it. */
public final class Standing {

  final ArbiterRecord record;
  final Map<String, String> entries;

  /** The end of the tenure. */
  final Duration deadline;

  final Summary summary;
  final boolean standby;
  private final String node;
  private final boolean voteStored;
  private final boolean doubted;
  private final boolean renewed;
  private final boolean yielded;
  private final Timing timing;
  private final Optional<String> failure;

  /** The answers of whose change listeners are notified. */
  record Summary(
      boolean holds,
      String roster,
      List<String> voters,
      List<String> unreachable,
      boolean behind) {}

  Standing(
      String node,
      Timing timing,
      RecordHistory history,
      Candidate candidate,
      Peers peers,
      Optional<String> failure,
      Duration now) {
    boolean holds = candidate.holds();
    this.node = node;
    this.timing = timing;
    this.failure = failure;
    this.record = history.record();
    this.entries = Map.copyOf(Entry.texts(history.entries.all()));
    this.deadline = holds ? history.renewedAt().plus(timing.timeout()) : Timing.NEVER;
    this.voteStored = candidate.isVoteStored();
    this.doubted = history.isDoubted();
    this.renewed = history.isRenewed(now);
    this.yielded = candidate.hasYielded(now);
    List<String> voters = new ArrayList<>();
    List<String> unreachable = new ArrayList<>();
    for (Member member : record.members()) {
      if (!member.node().equals(node) && peers.isSilentFor(timing.timeout(), member.node(), now)) {
        unreachable.add(member.name());
      } else if (member.isActive()) {
        voters.add(member.node());
      }
    }
    this.summary =
        new Summary(
            holds,
            record.roster(),
            List.copyOf(voters),
            List.copyOf(unreachable),
            candidate.isBehind());
    this.standby =
        !isMember(node)
            && record.members().stream().anyMatch(Member::isActive)
            && record.nodes().stream().noneMatch(peers::isPresent);
  }

  /** Whether the record gives this JVM a tenure. */
  public boolean holds() {
    return summary.holds();
  }

  public boolean isMember(String other) {
    return record.member(other).isPresent();
  }

  public List<String> members() {
    return record.nodes();
  }

  /** Whether the members must also vote, because some JVMs have no arbiter. */
  public boolean needsVotes() {
    return record.needsVotes();
  }

  /** Whether a verticle has ever got its fencing token from this record. */
  public boolean hasIssuedTokens() {
    return record.ceiling() > 0;
  }

  /** Rises whenever {@link #needsVotes} changes. */
  public long rollout() {
    return record.rollout();
  }

  /** Whether the tenures of all members depend on one cluster of voters, until this JVM objects. */
  public boolean areAllBoundByVote() {
    Optional<String> cluster =
        record
            .member(node)
            .map(Member::vote)
            .filter(VoteStatus::needed)
            .flatMap(VoteStatus::cluster);
    return needsVotes()
        && voteStored
        && cluster.isPresent()
        && record.members().stream().allMatch(member -> member.vote().cluster().equals(cluster));
  }

  /** Names the unreachable members; "" if there are none. */
  String absences() {
    return summary.unreachable().isEmpty()
        ? ""
        : "%s of %s JVMs are unreachable (%s)"
            .formatted(
                summary.unreachable().size(),
                record.members().size(),
                String.join(", ", summary.unreachable()));
  }

  /** Why this JVM has no tenure. */
  String obstacle() {
    if (standby) {
      return "this JVM is a standby: the arbiter has chosen %s, with which it shares no cluster"
          .formatted(String.join(", ", summary.unreachable()));
    }
    if (record.member(node).filter(Member::isExpelled).isPresent()) {
      return yielded
          ? "a verticle keeps failing in this JVM, so a standby takes over"
          : "JVMs that cannot reach this one continue without it";
    }
    if (failure.isPresent()) {
      return "the arbiter is unavailable: " + failure.get();
    }
    if (doubted) {
      return ("the arbiter's record is new or may have been restored, so this JVM waits up to %s s"
              + " for any JVM that it lacks")
          .formatted(timing.expiry().toSeconds());
    }
    if (!summary.unreachable().isEmpty()) {
      return absences();
    }
    if (renewed && !holds()) {
      return "JVMs that were separated are restarting their verticles";
    }
    return isMember(node) || record.members().isEmpty()
        ? "the arbiter has not confirmed this JVM"
        : "this JVM joins the others once it has run for %s s, and reaches them on the event bus"
            .formatted(timing.probation().toSeconds());
  }
}
