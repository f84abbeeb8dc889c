package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The addresses at which Hazelcast looks for members. Not all of those vote, so an address counts
 * once a member has joined from it, and all voters there agree.
 */
final class AddressListing extends Listing {

  private final Set<ListedAddress> addresses;
  private final boolean mayBePartial;

  AddressListing(List<ListedAddress> addresses, boolean mayBePartial) {
    this.addresses = Set.copyOf(addresses);
    this.mayBePartial = mayBePartial;
  }

  @Override
  int size() {
    return addresses.size();
  }

  @Override
  boolean isDiscovered() {
    return true;
  }

  @Override
  boolean mayBePartial() {
    return mayBePartial;
  }

  @Override
  boolean hasName(String name) {
    return false;
  }

  @Override
  boolean includes(Voter voter) {
    return addressesOf(voter).findAny().isPresent();
  }

  private Stream<ListedAddress> addressesOf(Voter voter) {
    return addresses.stream().filter(address -> address.mayHave(voter.node(), voter.machine()));
  }

  @Override
  boolean hasReplaced(Voter voter, Stream<Voter> answering) {
    return addressesOf(voter)
        .allMatch(address -> address.hasMember() && !address.voters().contains(voter.node()));
  }

  @Override
  Set<String> missing(Voter self, FailureDetector peers, LocalRoster roster, Duration since) {
    return addresses.stream()
        .filter(
            address ->
                !address.hasMember()
                    || !address.nodes().stream()
                        .allMatch(
                            node ->
                                agrees(node, peers, roster)
                                    || staysOut(node, address, self, peers, since)))
        .map(ListedAddress::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean agrees(String node, FailureDetector peers, LocalRoster roster) {
    return peers.isSelf(node)
        || (peers.isMember(node) && peers.answers(node) && roster.hasVote(node));
  }

  /**
   * Whether a member takes no part in this vote. One that has just joined may come from another
   * cluster. Hazelcast announces its listeners separately, and if an update adds or removes a name
   * or an arbiter, it answers only after a search.
   */
  private static boolean staysOut(
      String node, ListedAddress address, Voter self, FailureDetector peers, Duration since) {
    if (!peers.isMember(node) || !peers.abstains(node)) {
      return false;
    }
    Duration joinedAt = peers.peer(node).joinedAt;
    return address.voters().contains(node)
        ? peers.hasPassed(joinedAt.plus(self.timeout().dividedBy(3)))
        : joinedAt.compareTo(since) <= 0
            || peers.hasPassed(joinedAt.plus(Voter.heartbeatInterval(self.timeout())));
  }

  @Override
  String title() {
    return "Hazelcast's list of members";
  }

  @Override
  String describeOmission(Voter self) {
    return self.machine() + ", the address of this JVM: list each JVM for as long as it runs";
  }

  @Override
  String demand() {
    return "join this cluster, or leave Hazelcast's list of members";
  }

  @Override
  String remedyForUnlistedVoter() {
    return "give all JVMs the same, complete list";
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof AddressListing listing && addresses.equals(listing.addresses);
  }

  @Override
  public int hashCode() {
    return addresses.hashCode();
  }
}
