package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.settings.MeshSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** The names of the JVMs that vote, as the application supplies them. */
final class NameListing extends Listing {

  static final NameListing EMPTY = new NameListing(Set.of());

  private final Set<String> names;

  NameListing(Set<String> names) {
    if (names == null || names.stream().anyMatch(Objects::isNull)) {
      throw new IllegalArgumentException("it is null, or contains null");
    }
    this.names = Set.copyOf(names);
  }

  @Override
  int size() {
    return names.size();
  }

  @Override
  boolean isDiscovered() {
    return false;
  }

  @Override
  boolean mayBePartial() {
    return false;
  }

  @Override
  boolean hasName(String name) {
    return names.contains(name);
  }

  @Override
  boolean includes(Voter voter) {
    return hasName(voter.name());
  }

  @Override
  boolean hasReplaced(Voter voter, Stream<Voter> answering) {
    return answering.anyMatch(
        host -> host.name().equals(voter.name()) && !host.node().equals(voter.node()));
  }

  @Override
  Set<String> missing(Voter self, FailureDetector peers, LocalRoster roster, Duration since) {
    Set<String> missing = new TreeSet<>(names);
    missing.remove(self.name());
    for (String node : peers.otherMembers()) {
      Peer peer = peers.peer(node);
      boolean hasLeft = peer.abstains && peer.deadAt.isPresent();
      if (hasLeft || (peers.answers(node) && roster.hasVote(node))) {
        peer.reply.ifPresent(reply -> missing.remove(reply.from().name()));
      }
    }
    return missing;
  }

  @Override
  String title() {
    return "the list of nodes (MeshOptions.nodes)";
  }

  @Override
  String describeOmission(Voter self) {
    return "'%s', the name of this JVM: list nodes before they are ready, or set %s"
        .formatted(self.name(), MeshSettings.HOST_NAME);
  }

  @Override
  String demand() {
    return "join this cluster and call singleton or spread, or leave the list (MeshOptions.nodes)";
  }

  @Override
  String remedyForUnlistedVoter() {
    return "give each application its own MeshOptions.application";
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NameListing listing && names.equals(listing.names);
  }

  @Override
  public int hashCode() {
    return names.hashCode();
  }
}
