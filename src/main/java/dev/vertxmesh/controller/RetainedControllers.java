package dev.vertxmesh.controller;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.shareddata.Shareable;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The controllers of terminated meshes on one node, which still answer late subscribers. */
final class RetainedControllers implements Shareable {

  private final Scheduler scheduler;
  private final Map<Controller, Long> timers = new LinkedHashMap<>();

  RetainedControllers(Scheduler scheduler) {
    this.scheduler = scheduler;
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
