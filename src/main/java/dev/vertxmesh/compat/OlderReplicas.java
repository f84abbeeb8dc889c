package dev.vertxmesh.compat;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks which hosts may run an earlier release. Such a host takes over a mesh from the registry
 * without first fencing it and reading from a majority. Every host counts as older until its store
 * has answered with a roster (a voter list).
 */
public final class OlderReplicas {

  private final Set<String> upgradedNodes = new HashSet<>();

  public void onAnswer(String node, Optional<String> roster) {
    roster.ifPresent(any -> upgradedNodes.add(node));
  }

  /**
   * Whether any of {@code nodes} may be an older host. {@code roster} is this host's own, which is
   * empty while the cluster has hosts of the first two releases.
   */
  public boolean areAmong(List<String> nodes, Optional<String> roster) {
    upgradedNodes.retainAll(nodes);
    return roster.isEmpty() || !upgradedNodes.containsAll(nodes);
  }
}
