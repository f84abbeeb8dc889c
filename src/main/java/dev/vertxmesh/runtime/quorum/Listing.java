package dev.vertxmesh.runtime.quorum;

import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;

/** One reading of the list of nodes, which names the JVMs or their addresses. */
public abstract sealed class Listing permits NameListing, AddressListing {

  abstract int size();

  /**
   * Whether the list comes from Hazelcast. It then covers the JVMs of all applications, and has to
   * be read again when the members change.
   */
  abstract boolean isDiscovered();

  /**
   * Whether the list may lack a JVM that still runs. A DNS name may drop those that its reader
   * cannot reach, and a cached answer lacks those that have started since.
   */
  abstract boolean mayBePartial();

  /** Whether the list says that a JVM of this name belongs to the application. */
  abstract boolean hasName(String name);

  abstract boolean includes(Voter voter);

  /** Whether another run has taken the place of {@code voter} in the list. */
  abstract boolean hasReplaced(Voter voter, Stream<Voter> answering);

  /**
   * The entries that may stand for a JVM with another roster.
   *
   * @param since when {@code self} began to vote
   */
  abstract Set<String> missing(
      Voter self, FailureDetector peers, LocalRoster roster, Duration since);

  /** How a message refers to the list. */
  abstract String title();

  /** What the list lacks if it does not include {@code self}, and the remedy. */
  abstract String describeOmission(Voter self);

  /** What each missing entry has to do. */
  abstract String demand();

  abstract String remedyForUnlistedVoter();
}
