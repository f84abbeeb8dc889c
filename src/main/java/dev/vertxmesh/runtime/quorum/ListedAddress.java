package dev.vertxmesh.runtime.quorum;

import java.util.Set;

/**
 * An address at which Hazelcast looks for members, and who has joined from there.
 *
 * @param name how the log shows it
 * @param machines what a voter there may have as its {@link Voter#machine}
 * @param hasMember whether any member is there, even one without data or without Vert.x
 * @param nodes the members there that could vote
 * @param voters those of them that vote, or follow an arbiter, for any application
 */
public record ListedAddress(
    String name, Set<String> machines, boolean hasMember, Set<String> nodes, Set<String> voters) {

  /** A voter does not report its port, so one that is no member may be at any of its machine. */
  boolean mayHave(String node, String machine) {
    return nodes.contains(node) || machines.contains(machine);
  }
}
