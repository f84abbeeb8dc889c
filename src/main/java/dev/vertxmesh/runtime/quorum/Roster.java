package dev.vertxmesh.runtime.quorum;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The membership state that hosts gossip and store: the voter lists in force, and the hosts that
 * are known to be dead. Merging is commutative and idempotent, so hosts converge without an
 * election.
 *
 * <p>A change adds a list. Until a majority of <em>every</em> list has stored the same roster, all
 * of them are in force; then the newest is settled and the others are dropped. Two hosts that
 * change the list concurrently therefore cannot end up with disjoint majorities.
 *
 * @param founder the node that wrote the first list, and the id of the cluster; rosters of
 *     different founders do not merge
 * @param lists the settled list, then the pending ones, oldest first
 * @param facts the latest fact about each node, newest first
 * @param absorbed the ids of the clusters that no longer exist, and whose meshes this one continues
 */
public record Roster(
    String founder,
    Instant foundedAt,
    List<VoterList> lists,
    List<Fact> facts,
    List<String> absorbed) {

  /** How many facts are kept, besides those about listed voters. */
  private static final int RECENT_FACTS = 32;

  /** The known state of a host's process. */
  enum Liveness {
    /** It may be running. As a fact, this refutes an earlier one. */
    ALIVE,
    /** It shut down or restarted, and its procs have exited. It may return with its vote. */
    STOPPED,
    /** Its lock was released; its procs exit within their grace period. */
    CRASHED,
    /** It was declared dead, or had no disk and has cast its last vote. */
    FORGOTTEN
  }

  /** A statement about a node; a higher {@code sequence} overrides a lower one. */
  record Fact(long sequence, String node, Liveness liveness) {

    static final Comparator<Fact> NEWEST_FIRST =
        Comparator.comparingLong(Fact::sequence)
            .thenComparing(Fact::node)
            .thenComparing(Fact::liveness)
            .reversed();

    Fact {
      Objects.requireNonNull(node, "node");
      Objects.requireNonNull(liveness, "liveness");
    }
  }

  public Roster {
    Objects.requireNonNull(founder, "founder");
    Objects.requireNonNull(foundedAt, "founded-at");
    lists = List.copyOf(lists);
    if (lists.isEmpty()) {
      throw new IllegalArgumentException("there is no voter list");
    }
    facts = relevant(Objects.requireNonNullElse(facts, List.of()), lists);
    absorbed =
        absorbed == null
            ? List.of()
            : absorbed.stream().filter(id -> !id.equals(founder)).distinct().sorted().toList();
  }

  static Roster foundedBy(Voter founder, List<Voter> voters) {
    VoterList first = new VoterList(1, founder.node(), voters);
    return new Roster(founder.node(), founder.startedAt(), List.of(first), List.of(), List.of());
  }

  private static List<Fact> relevant(List<Fact> facts, List<VoterList> lists) {
    Set<String> nodes = new HashSet<>();
    List<Fact> kept = new ArrayList<>();
    for (Fact fact : facts.stream().sorted(Fact.NEWEST_FIRST).toList()) {
      if (nodes.add(fact.node()) && (kept.size() < RECENT_FACTS || isListed(fact.node(), lists))) {
        kept.add(fact);
      }
    }
    return List.copyOf(kept);
  }

  List<String> clusterIds() {
    return absorbed.isEmpty() ? List.of(founder) : concat(List.of(founder), absorbed);
  }

  VoterList settled() {
    return lists.get(0);
  }

  VoterList newest() {
    return lists.get(lists.size() - 1);
  }

  /** The voters of all lists in force. */
  List<Voter> listed() {
    return lists.size() == 1
        ? settled().voters()
        : lists.stream().flatMap(list -> list.voters().stream()).distinct().toList();
  }

  boolean isListed(String node) {
    return isListed(node, lists);
  }

  private static boolean isListed(String node, List<VoterList> lists) {
    return lists.stream().anyMatch(list -> list.contains(node));
  }

  Liveness liveness(String node) {
    for (Fact fact : facts) {
      if (fact.node().equals(node)) {
        return fact.liveness();
      }
    }
    return Liveness.ALIVE;
  }

  boolean isDead(String node) {
    return liveness(node) != Liveness.ALIVE;
  }

  /** Whether the other voters can do without the vote of {@code node}. */
  boolean isExemptFromVoting(String node) {
    Liveness liveness = liveness(node);
    return liveness == Liveness.CRASHED || liveness == Liveness.FORGOTTEN;
  }

  /**
   * The lists whose excused voters could confirm a write without any of the others. Half of a list
   * can do that only while the others are unreachable, which rules out a crash that they have
   * witnessed.
   */
  List<VoterList> deserted() {
    return lists.stream().filter(this::isDeserted).toList();
  }

  private boolean isDeserted(VoterList list) {
    List<String> nodes = list.voters().stream().map(Voter::node).toList();
    long lead = 2 * nodes.stream().filter(this::isExemptFromVoting).count() - nodes.size();
    return lead > 0 || (lead == 0 && liveness(nodes.get(0)) == Liveness.FORGOTTEN);
  }

  /** Whether every voter of the newest list is gone for good. */
  boolean isVacant() {
    return newest().voters().stream().map(Voter::node).allMatch(this::isExemptFromVoting);
  }

  boolean isMajority(Collection<Voter> votes) {
    for (VoterList list : lists) {
      if (!list.isMajority(votes, this::isExemptFromVoting)) {
        return false;
      }
    }
    return true;
  }

  boolean isOlderThan(Roster other) {
    return Comparator.comparing(Roster::foundedAt)
            .thenComparing(Roster::founder)
            .compare(this, other)
        < 0;
  }

  /** Returns a hash that is the same for equal rosters, on every host. */
  String digest() {
    StringBuilder text = new StringBuilder(founder);
    lists.forEach(list -> text.append(" " + list.version() + " " + list.author()));
    facts.forEach(fact -> text.append(" " + fact.sequence() + " " + fact.node() + fact.liveness()));
    absorbed.forEach(id -> text.append(" " + id));
    return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8)).toString();
  }

  Roster merge(Roster other) {
    TreeSet<VoterList> all = new TreeSet<>(VoterList.ORDER);
    all.addAll(lists);
    all.addAll(other.lists);
    VoterList settled = Collections.max(List.of(settled(), other.settled()), VoterList.ORDER);
    return new Roster(
        founder,
        foundedAt,
        List.copyOf(all.tailSet(settled)),
        concat(facts, other.facts),
        concat(absorbed, other.absorbed));
  }

  Roster propose(String author, List<Voter> voters) {
    VoterList next = new VoterList(newest().version() + 1, author, voters);
    return new Roster(founder, foundedAt, concat(lists, List.of(next)), facts, absorbed);
  }

  Roster settle() {
    return new Roster(founder, foundedAt, List.of(newest()), facts, absorbed);
  }

  Roster with(String node, Liveness liveness) {
    if (liveness(node) == liveness) {
      return this;
    }
    Fact fact = new Fact(facts.isEmpty() ? 1 : facts.get(0).sequence() + 1, node, liveness);
    return new Roster(founder, foundedAt, lists, concat(facts, List.of(fact)), absorbed);
  }

  Roster absorb(List<String> clusterIds) {
    return clusterIds.isEmpty()
        ? this
        : new Roster(founder, foundedAt, lists, facts, concat(absorbed, clusterIds));
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
