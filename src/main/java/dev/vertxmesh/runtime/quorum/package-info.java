/**
 * Internal: decides which side of a network partition has quorum, and when a lost host must have
 * fenced itself.
 *
 * <p>Hosts exchange heartbeats that carry a {@code Roster} of voter lists. {@code QuorumState}
 * holds the rules, {@code VotingQuorum} runs them on a scheduler, a transport and a disk, and
 * {@code NodeQuorum} connects that to a Vert.x instance.
 */
package dev.vertxmesh.runtime.quorum;
