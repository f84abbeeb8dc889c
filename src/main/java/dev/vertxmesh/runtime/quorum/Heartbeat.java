package dev.vertxmesh.runtime.quorum;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The request and the reply of {@code confirm-quorum}. A reply with the requester's own digest is a
 * vote for the requester.
 *
 * @param digest the digest of the roster that the sender has stored; empty if it has none yet
 * @param roster absent if the receiver is known to have the same one
 * @param quorum whether the sender has quorum; only set along with a roster
 * @param settles whether the sender's votes for all hosts that the newest list removes have expired
 * @param unreachable if the sender is not a voter, the nodes of the voters that do not answer it
 * @param unsynced the nodes that may have later records than the sender's registry
 * @param behind whether the sender has yet to catch up for a change of the voter list
 * @param diskFails whether the sender cannot store meshes
 * @param voteAgesMs by node, for how long neither the sender nor a dropped list has confirmed it
 */
public record Heartbeat(
    Voter from,
    String digest,
    Optional<Roster> roster,
    boolean quorum,
    boolean settles,
    List<String> unreachable,
    List<String> unsynced,
    Optional<Boolean> behind,
    Optional<Boolean> diskFails,
    Optional<Map<String, Long>> voteAgesMs) {

  public Heartbeat {
    Objects.requireNonNull(from, "from");
    unreachable = List.copyOf(Objects.requireNonNullElse(unreachable, List.of()));
    unsynced = List.copyOf(Objects.requireNonNullElse(unsynced, List.of()));
    behind = Objects.requireNonNullElse(behind, Optional.empty());
    diskFails = Objects.requireNonNullElse(diskFails, Optional.empty());
    voteAgesMs = Objects.requireNonNullElse(voteAgesMs, Optional.empty());
    digest = Objects.requireNonNullElse(digest, "");
    roster = Objects.requireNonNullElse(roster, Optional.empty());
  }
}
