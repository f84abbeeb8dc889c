package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.RankCensus;
import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.runtime.Pacer;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.shareddata.Shareable;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The controllers on one node, including those of terminated meshes, which answer for a while. */
final class LocalControllers implements Shareable {

  /** How many controllers a leaving node hands over one by one. */
  private static final int FEW = 16;

  private final Scheduler scheduler;
  private final RankCensus census;
  private final LineLimiter lines;
  private final Map<String, Set<Controller>> byMesh = new HashMap<>();
  private final Map<Controller, Long> timers = new LinkedHashMap<>();

  LocalControllers(Scheduler scheduler) {
    this.scheduler = scheduler;
    this.census = new RankCensus(scheduler);
    this.lines = new LineLimiter(() -> scheduler.now().toNanos());
  }

  RankCensus census() {
    return census;
  }

  LineLimiter lines() {
    return lines;
  }

  synchronized void add(String mesh, Controller controller) {
    byMesh.computeIfAbsent(mesh, first -> new LinkedHashSet<>()).add(controller);
  }

  synchronized void remove(String mesh, Controller controller) {
    byMesh.computeIfPresent(
        mesh, (name, all) -> all.remove(controller) && all.isEmpty() ? null : all);
  }

  synchronized boolean contains(String mesh) {
    return byMesh.containsKey(mesh);
  }

  /** The controllers of directly placed meshes. */
  synchronized List<Controller> movable() {
    return byMesh.values().stream().flatMap(Set::stream).filter(Controller::failsOver).toList();
  }

  /**
   * Undeploys the controllers of directly placed meshes, which hands them over. If there are many,
   * they only store their states: the resignation of this node then hands them all over at once,
   * and its exit does not wait for their successors.
   */
  Future<Void> undeployDirect() {
    Pacer handovers = new Pacer(scheduler);
    List<Controller> all = movable();
    if (all.size() > FEW) {
      all.forEach(Controller::leaveToFailover);
    }
    return Future.join(
            all.stream().map(one -> handovers.run(() -> one.undeploy().mapEmpty())).toList())
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  /** Undeploys {@code controller} after the retention time, or when too many are retained. */
  synchronized void retain(Controller controller, Settings settings) {
    timers.put(
        controller,
        scheduler.after(settings.get(MeshSettings.ENDED_RETENTION), () -> retire(controller)));
    if (timers.size() > settings.get(MeshSettings.ENDED_LIMIT)) {
      retire(timers.keySet().iterator().next());
    }
  }

  synchronized void release(Controller controller) {
    Optional.ofNullable(timers.remove(controller)).ifPresent(scheduler::cancel);
  }

  private void retire(Controller controller) {
    release(controller);
    controller.undeploy();
  }
}
