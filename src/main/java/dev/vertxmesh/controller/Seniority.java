package dev.vertxmesh.controller;

import dev.vertxmesh.model.reconciler.Observed.Host;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which JVMs of an application have voted for long enough to be given controllers. For a
 * moment two JVMs may disagree, which is safe because a takeover fences all earlier ones.
 */
final class Seniority {

  static final Duration WARM_UP = Duration.ofMillis(Host.WARM_UP_MS);

  private final ControllerHost node;
  private final Map<String, Duration> votingSince = new HashMap<>();

  Seniority(ControllerHost node) {
    this.node = node;
  }

  /** Notes the present voters, and returns them. Must be called whenever they change. */
  List<String> review() {
    List<String> voters = node.quorum().voters();
    votingSince.keySet().retainAll(voters);
    voters.forEach(voter -> votingSince.putIfAbsent(voter, node.scheduler().now()));
    return voters;
  }

  /** The voters that have warmed up. A JVM that is new itself knows none, and names the oldest. */
  List<String> established() {
    List<String> voters = review();
    List<String> warm = voters.stream().filter(this::isWarm).toList();
    return warm.isEmpty() ? voters.stream().limit(1).toList() : warm;
  }

  boolean hasNewVoters() {
    return !review().stream().allMatch(this::isWarm);
  }

  private boolean isWarm(String voter) {
    return node.scheduler().now().minus(votingSince.get(voter)).compareTo(WARM_UP) >= 0;
  }
}
