package dev.vertxmesh.compat;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Knows whether a host may take over a mesh from the registry, without fencing and reading a
 * majority first. This is assumed of every host until its store has answered with a roster.
 */
public final class OlderReplicas {

  private final Set<String> fencing = new HashSet<>();

  public void onAnswer(String node, Optional<String> roster) {
    roster.ifPresent(any -> fencing.add(node));
  }

  /** {@code roster} is that of this host, which has none beside hosts of the first two releases. */
  public boolean areAmong(List<String> nodes, Optional<String> roster) {
    fencing.retainAll(nodes);
    return roster.isEmpty() || !fencing.containsAll(nodes);
  }
}
