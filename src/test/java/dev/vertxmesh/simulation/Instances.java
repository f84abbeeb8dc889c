package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Every instance that has ever run in a simulation. */
final class Instances {

  private final History history;
  private final Map<String, List<Instance>> byMesh = new HashMap<>();
  private final List<BiConsumer<Instance, Status>> listeners = new ArrayList<>();

  Instances(History history) {
    this.history = history;
  }

  /** Calls {@code listener} with each instance that has changed, and its previous status. */
  void watch(BiConsumer<Instance, Status> listener) {
    listeners.add(listener);
  }

  void onChange(Instance instance, Status before) {
    if (before == Status.NOT_EXIST) {
      byMesh.computeIfAbsent(instance.mesh, first -> new ArrayList<>()).add(instance);
    }
    Status status = instance.status();
    history.detail(() -> instance + " " + status.text());
    listeners.forEach(listener -> listener.accept(instance, before));
  }

  /** The instances of {@code mesh}, in the order of their start. */
  Stream<Instance> of(String mesh) {
    return byMesh.getOrDefault(mesh, List.of()).stream();
  }

  Stream<Instance> of(String mesh, int rank) {
    return of(mesh).filter(instance -> instance.rank == rank);
  }

  Optional<Instance> latest(String mesh, int rank) {
    return of(mesh, rank).reduce((earlier, later) -> later);
  }

  List<Instance> live(String mesh) {
    return of(mesh)
        .filter(Instance::isLive)
        .sorted(Comparator.comparingInt(instance -> instance.rank))
        .toList();
  }

  List<Instance> live(String mesh, int rank) {
    return of(mesh, rank).filter(Instance::isLive).toList();
  }

  List<Instance> running(String mesh) {
    return live(mesh).stream().filter(Instance::isRunning).toList();
  }

  boolean runs(String mesh, int rank) {
    return of(mesh, rank).anyMatch(Instance::isRunning);
  }
}
