package dev.vertxmesh.runtime.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VoterListTest {

  private static Voter voter(String seat, String node) {
    return new Voter(seat, seat, node, "10.0.0.1", "", 15_000, Instant.EPOCH);
  }

  /** One voter for each letter, which is both its seat and its node. */
  private static List<Voter> voters(String letters) {
    return letters.chars().mapToObj(Character::toString).map(one -> voter(one, one)).toList();
  }

  private static VoterList list(String letters) {
    return new VoterList(1, "a", voters(letters));
  }

  @ParameterizedTest(name = "of {0}, the votes ''{1}'' with ''{2}'' excused are a majority: {3}")
  @CsvSource({
    "abc, bc, '', true",
    "abc, a, '', false",
    "abc, axy, '', false",
    "abc, aa, '', false",
    "abcd, ab, '', true",
    "abcd, cd, '', false",
    "abcd, bcd, '', true",
    "abcde, e, abcd, true",
    "abcde, de, ab, false"
  })
  void countsVotes(String listed, String votes, String excused, boolean isMajority) {
    assertThat(list(listed).isMajority(voters(votes), excused::contains)).isEqualTo(isMajority);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "ab", "abc", "abcd", "abcde", "abcdef"})
  void exactlyOneSideOfAnyPartitionHasTheMajority(String letters) {
    VoterList list = list(letters);

    for (int side = 0; side < 1 << letters.length(); side++) {
      assertThat(list.isMajority(select(list, side), node -> false))
          .as("%s against the rest", select(list, side))
          .isNotEqualTo(list.isMajority(select(list, ~side), node -> false));
    }
  }

  private static List<Voter> select(VoterList list, int bits) {
    return IntStream.range(0, list.voters().size())
        .filter(index -> (bits >> index & 1) == 1)
        .mapToObj(list.voters()::get)
        .toList();
  }

  @Test
  void firstVoterThatHasRestartedKeepsItsVoteButBreaksNoTie() {
    List<Voter> votes = List.of(voter("a", "restarted"), voter("b", "b"));

    assertThat(list("abc").isMajority(votes, node -> false)).isTrue();
    assertThat(list("abcd").isMajority(votes, node -> false)).isFalse();
  }
}
