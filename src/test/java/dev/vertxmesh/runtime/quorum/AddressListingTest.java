package dev.vertxmesh.runtime.quorum;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which listed addresses voter "a" still waits for. */
class AddressListingTest {

  private final Voters voters = new Voters(SeatRules.IN_MEMORY);

  @Test
  void addressCountsOnceItsVoterAgrees() {
    AddressListing listing = listing(voting("a"), voting("b"), vacant("c"));
    voters.connect("ab");
    assertThat(missing(listing, ZERO)).containsExactly("b", "c");

    voters.found("ab");
    assertThat(missing(listing, ZERO)).containsExactly("c");
  }

  @Test
  void voterThatIsSilentOrHasLeftDoesNotAgree() {
    AddressListing listing = listing(voting("a"), voting("b"), voting("c"));
    voters.found("abc");

    voters.connect("ab", "c");
    assertThat(missing(listing, ZERO)).containsExactly("c");

    voters.pause(6);
    assertThat(missing(listing, ZERO)).containsExactly("b", "c");
  }

  @Test
  void memberThatCannotVoteCountsAtOnce() {
    ListedAddress lite = new ListedAddress("b", Set.of("machine-b"), true, Set.of(), Set.of());

    assertThat(missing(listing(voting("a"), lite), ZERO)).isEmpty();
  }

  @Test
  void newMemberThatAbstainsCountsAfterOneHeartbeat() {
    ListedAddress plain = new ListedAddress("b", Set.of("machine-b"), true, Set.of("b"), Set.of());
    joinAndAbstain();

    assertThat(missing(listing(plain), ofSeconds(10))).as("if it has joined earlier").isEmpty();
    assertThat(missing(listing(plain), ofSeconds(9))).containsExactly("b");
    voters.pause(1);
    assertThat(missing(listing(plain), ofSeconds(9))).isEmpty();
  }

  @Test
  void voterThatAbstainsCountsAfterAThirdOfTheTimeout() {
    joinAndAbstain();

    voters.pause(4);
    assertThat(missing(listing(voting("b")), ofSeconds(10))).containsExactly("b");
    voters.pause(1);
    assertThat(missing(listing(voting("b")), ofSeconds(10))).isEmpty();
  }

  @Test
  void voterIsListedByItsNodeOrItsMachine() {
    ListedAddress byNode = new ListedAddress("b", Set.of(), true, Set.of("b"), Set.of("b"));
    AddressListing listing = listing(byNode, vacant("c"));

    assertThat(voters.all("abc")).filteredOn(listing::includes).isEqualTo(voters.all("bc"));
    assertThat(listing.size()).isEqualTo(2);
  }

  @Test
  void voterIsReplacedOnceOthersHaveAllAddressesOfItsMachine() {
    Voter old = voters.voter("b");
    ListedAddress taken =
        new ListedAddress("b:1", Set.of("machine-b"), true, Set.of("B"), Set.of("B"));

    assertThat(listing(taken, vacant("c")).hasReplaced(old, Stream.empty())).isTrue();
    assertThat(listing(taken, vacant("b")).hasReplaced(old, Stream.empty())).isFalse();
    assertThat(listing(taken, voting("b")).hasReplaced(old, Stream.empty())).isFalse();
  }

  @Test
  void orderOfTheAddressesDoesNotMatter() {
    assertThat(listing(voting("a"), vacant("b")))
        .isEqualTo(listing(vacant("b"), voting("a")))
        .isNotEqualTo(listing(voting("a"), voting("b")));
  }

  @ParameterizedTest
  @CsvSource({"own, true", "'', true", "other, false"})
  void voterThatAPartialListDropsIsReplacedOnlyOnThisKernel(String kernel, boolean isReplaced) {
    Voter self = voters.voter("a").onKernel("own").of("shop#1");
    Voter dropped = voters.voter("b").onKernel(kernel).of("shop#1");
    QuorumState state = QuorumState.inMemory(self, 1, ZERO).at(ZERO, List.of("a"));
    state.roster().adopt(Roster.foundedBy(dropped, List.of(dropped)));
    AddressListing partial = new AddressListing(List.of(voting("a")), true);

    state.nodes().expect(partial);
    state.nodes().beginRequest(false);
    state.nodes().onAnswer(partial);

    assertThat(state.nodes().mayForget()).isEqualTo(isReplaced);
    assertThat(self.application()).isEqualTo("shop#1");
  }

  /** Member "b" joins after 10 s. */
  private void joinAndAbstain() {
    voters.host("a");
    voters.pause(10);
    voters.connect("ab");
    voters.host("a").peers().peer("b").abstains = true;
  }

  private Set<String> missing(AddressListing listing, Duration since) {
    QuorumState state = voters.host("a");
    return listing.missing(voters.voter("a"), state.peers(), state.roster(), since);
  }

  private static AddressListing listing(ListedAddress... addresses) {
    return new AddressListing(List.of(addresses), false);
  }

  private static ListedAddress voting(String node) {
    return new ListedAddress(node, Set.of("machine-" + node), true, Set.of(node), Set.of(node));
  }

  private static ListedAddress vacant(String name) {
    return new ListedAddress(name, Set.of("machine-" + name), false, Set.of(), Set.of());
  }
}
