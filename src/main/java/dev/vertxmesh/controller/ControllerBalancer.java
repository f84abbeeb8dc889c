package dev.vertxmesh.controller;

import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/**
 * Hands controllers over, one at a time, while this JVM has many more than another. The oldest JVM
 * of an application would otherwise poll for most names, and have to hand them all over when it
 * exits.
 */
final class ControllerBalancer {
  /** How many more controllers than another JVM this one keeps. */
  private static final int SLACK = 16;

  private static final Duration PAUSE = Duration.ofMillis(10);

  private final ControllerHost node;
  private final Seniority seniority;
  private final Runnable onAbandoned;
  private final Queue<Controller> candidates = new ArrayDeque<>();
  private Future<?> handover = Future.succeededFuture();
  private long timer = Scheduler.NO_TIMER;
  private boolean busy;
  private boolean stopped;

  /** {@code onAbandoned} is called if the other JVM has not taken a controller over. */
  ControllerBalancer(ControllerHost node, Seniority seniority, Runnable onAbandoned) {
    this.node = node;
    this.seniority = seniority;
    this.onAbandoned = onAbandoned;
  }

  /** Begins a pass over the controllers of this JVM, if it has too many. */
  void review() {
    if (!busy && destination(seniority.review()).isPresent()) {
      busy = true;
      candidates.addAll(node.controllers().movable());
      timer = node.scheduler().after(Seniority.WARM_UP, this::next);
    }
  }

  private void next() {
    Optional<String> destination = destination(seniority.established());
    if (destination.isEmpty() || candidates.isEmpty()) {
      candidates.clear();
      busy = false;
      if (seniority.hasNewVoters()) {
        review();
      }
      return;
    }
    Executor here = node.scheduler().currentExecutor();
    handover =
        candidates
            .remove()
            .moveTo(destination.get())
            .onComplete(done -> here.execute(() -> onHandover(done.succeeded())));
  }

  private void onHandover(boolean succeeded) {
    if (stopped) {
      return;
    }
    if (!succeeded) {
      candidates.clear();
      onAbandoned.run();
    }
    timer = node.scheduler().after(PAUSE, this::next);
  }

  private Optional<String> destination(List<String> voters) {
    ControllerQuorum quorum = node.quorum();
    if (stopped || !quorum.holds() || !quorum.unreachableHosts().isEmpty()) {
      return Optional.empty();
    }
    Map<String, Integer> counts = new TreeMap<>();
    voters.forEach(voter -> counts.put(voter, 0));
    node.registry().meshes().cached().stream()
        .filter(MeshRecord::failsOver)
        .forEach(mesh -> counts.computeIfPresent(mesh.node(), (voter, count) -> count + 1));
    int own = counts.getOrDefault(node.registry().membership().localNode(), 0);
    return counts.entrySet().stream()
        .min(Map.Entry.comparingByValue())
        .filter(fewest -> own - fewest.getValue() > SLACK)
        .map(Map.Entry::getKey);
  }

  /** Completes once a handover in progress is over. */
  Future<?> stop() {
    stopped = true;
    node.scheduler().cancel(timer);
    return handover;
  }
}
