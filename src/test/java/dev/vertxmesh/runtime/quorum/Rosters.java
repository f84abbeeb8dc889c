package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Reads the state of the quorum for the simulation. */
public final class Rosters {

  private Rosters() {}

  /** The seats of each voter list that is in force, in any of the clusters of these hosts. */
  public static List<List<String>> listsInForce(Collection<Stored> disks) {
    return disks.stream()
        .map(Stored::roster)
        .collect(Collectors.toMap(Roster::founder, roster -> roster, Roster::merge))
        .values()
        .stream()
        .flatMap(roster -> roster.lists().stream())
        .map(list -> list.voters().stream().map(Voter::seat).toList())
        .toList();
  }

  public static VotingQuorum voting(NodeQuorum quorum) {
    return quorum.voting().orElseThrow();
  }
}
