package dev.vertxmesh.runtime.quorum;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One version of the list of voters.
 *
 * @param author the node that wrote it; orders lists of the same version
 * @param voters the first one breaks a tie
 */
record VoterList(long version, String author, List<Voter> voters) {

  static final Comparator<VoterList> ORDER =
      Comparator.comparingLong(VoterList::version).thenComparing(VoterList::author);

  VoterList {
    Objects.requireNonNull(author, "author");
    voters = List.copyOf(voters);
    if (voters.isEmpty()) {
      throw new IllegalArgumentException("version " + version + " of the voter list is empty");
    }
  }

  boolean contains(String node) {
    for (Voter voter : voters) {
      if (voter.node().equals(node)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether {@code votes} are more than half of the voters, exactly half including the first voter,
   * or all voters that are not excused. A voter is excused if it has crashed or was forgotten.
   *
   * <p>A first voter that has restarted breaks no tie, because the others may have excused it. A
   * majority of the voters that are not excused would not suffice: the excused ones may have helped
   * any remaining voter to settle a newer list.
   */
  boolean isMajority(Collection<Voter> votes, Predicate<String> isExempt) {
    Set<String> seats = new HashSet<>();
    boolean hasFirst = false;
    for (Voter vote : votes) {
      seats.add(vote.seat());
      hasFirst |= vote.node().equals(voters.get(0).node());
    }
    int lead = voters.size();
    boolean areExempt = true;
    for (Voter voter : voters) {
      if (!seats.contains(voter.seat())) {
        lead -= 2;
        areExempt = areExempt && isExempt.test(voter.node());
      }
    }
    return lead > 0 || (lead == 0 && hasFirst) || areExempt;
  }
}
