package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.runtime.AgentMetrics.ControllerMetrics;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Updates the metrics of a mesh. A service without an actor mesh also publishes the metrics of its
 * proc mesh under the service's name, the alias.
 */
public final class MeshMeters {

  private final MeshView mesh;
  private final EventLog log;
  private final IntSupplier unreachable;
  private ControllerMetrics alias = ControllerMetrics.NONE;

  MeshMeters(MeshView mesh, EventLog log, IntSupplier unreachable) {
    this.mesh = mesh;
    this.log = log;
    this.unreachable = unreachable;
  }

  public void openAlias(String name) {
    alias = mesh.scope().node().metrics().mesh(name, true);
    measure();
  }

  public void closeAlias() {
    alias.close();
    alias = ControllerMetrics.NONE;
  }

  void count(Consumer<ControllerMetrics> update) {
    update.accept(mesh.scope().meters());
    update.accept(alias);
  }

  /** Brings the numbers of ranks up to date. */
  public void measure() {

    Map<Status, Integer> counts = new EnumMap<>(Status.class);
    int desired = 0;
    int givenUp = 0;
    for (Group<SlotState> one : mesh.slots().states()) {
      SlotState slot = one.state();
      int size =
          mesh.desired().keys().isPresent() && slot.outcome() == Outcome.REMOVED
              ? 0
              : one.ranks().size();
      counts.merge(slot.status(), size, Integer::sum);
      desired += slot.isIntentionallyDown() && !slot.current().isAlive() ? 0 : size;
      givenUp += slot.outcome() == Outcome.GIVEN_UP ? size : 0;
    }
    boolean stopped = log.stop().isPresent();
    int wanted = stopped ? 0 : desired;
    int lacking = stopped ? 0 : givenUp;
    count(
        meters -> {
          meters.ranks(status -> counts.getOrDefault(status, 0));
          meters.unreachable(unreachable.getAsInt());
          meters.desiredAndGivenUp(wanted, lacking);
        });
  }
}
