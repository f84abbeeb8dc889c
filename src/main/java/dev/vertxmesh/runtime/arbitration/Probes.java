package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.Timing.NEVER;
import static dev.vertxmesh.runtime.arbitration.Timing.hasPassed;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks that the JVMs, including this one, answer on the event bus. Pings take another way, so a
 * closed port or a blocked event loop would otherwise hold up the store for good.
 */
final class Probes {

  private final Timing timing;
  private final Map<String, Target> targets = new TreeMap<>();
  private Duration sampledAt = NEVER;

  private static final class Target {
    Duration askedAt = NEVER;
    Optional<Duration> failingSince = Optional.empty();
    boolean pending;
    boolean answers;
    boolean lost;
  }

  Probes(Timing timing) {
    this.timing = timing;
  }

  /** Returns the nodes to ask now. While all answer, they take turns at long intervals. */
  List<String> begin(List<String> nodes, Duration now) {
    targets.keySet().retainAll(nodes);
    nodes.forEach(node -> targets.computeIfAbsent(node, added -> new Target()));
    List<String> due = new ArrayList<>(nodes);
    due.removeIf(this::answers);
    if (hasPassed(timing.recent(), sampledAt, now)) {
      sampledAt = now;
      due.addAll(
          nodes.stream()
              .filter(this::answers)
              .sorted(Comparator.comparing(node -> targets.get(node).askedAt))
              .limit(due.isEmpty() ? 1 : nodes.size())
              .toList());
    }
    due.removeIf(node -> targets.get(node).pending);
    for (String node : due) {
      targets.get(node).pending = true;
      targets.get(node).askedAt = now;
    }
    return due;
  }

  void onResult(String node, boolean answered, Duration now) {
    Target target = targets.get(node);
    if (target != null) {
      target.pending = false;
      target.answers = answered;
      target.failingSince =
          answered ? Optional.empty() : Optional.of(target.failingSince.orElse(now));
      target.lost = hasPassed(timing.timeout(), target.failingSince.orElse(now), now);
    }
  }

  /** Whether the node has answered its latest probe. */
  boolean answers(String node) {
    return targets.containsKey(node) && targets.get(node).answers;
  }

  /** Whether all probes of the node have failed for the timeout. */
  boolean isLost(String node) {
    return targets.containsKey(node) && targets.get(node).lost;
  }
}
