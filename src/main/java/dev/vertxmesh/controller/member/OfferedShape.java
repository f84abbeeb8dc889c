package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.RankCensus;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState.Place;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Maps the ranks of an offered mesh to the proc agents of applications, rank by rank.
 *
 * @param targets the only proc of a supervised verticle; otherwise empty
 */
record OfferedShape(MeshView mesh, List<Target> targets) implements MemberShape {

  static Shape of(Extent extent) {
    return new Shape(extent, extent.ranks(), 1, List.of(), false, extent.labels().get(0));
  }

  static Shape onOneProc(Extent extent) {
    return new Shape(
        extent, extent.ranks(), extent.ranks(), List.of(), false, extent.labels().get(0));
  }

  @Override
  public SavedMesh.Members save() {
    return new SavedMesh.Members(List.of(), targets, 0);
  }

  @Override
  public Future<List<String>> homesFor(Shape present, Shape next) {
    return Future.succeededFuture(List.of());
  }

  /** Returns "" for a rank that has never been placed. */
  @Override
  public String agentOf(int rank, Slot slot) {
    return procOf(slot);
  }

  private String procOf(SlotState slot) {
    return (targets.isEmpty() ? slot.current().member() : targets.get(0).member()).name();
  }

  @Override
  public List<String> listing(Shape shape) {
    if (!targets.isEmpty()) {
      return List.of(targets.get(0).member().name());
    }
    if (mesh.desired().keys().isPresent()) {
      List<String> shares = new ArrayList<>();
      Map<String, Integer> counts = new HashMap<>();
      for (Group<SlotState> one : mesh.slots().states()) {
        int keys = one.ranks().intersect(mesh.desired().wanted()).size();
        counts.merge(procOf(one.state()), keys, Integer::sum);
      }
      counts.remove("");
      counts.forEach(
          (proc, keys) ->
              shares.addAll(Collections.nCopies(Math.min(keys, RankCensus.COUNTED_KEYS), proc)));
      return shares.isEmpty() ? List.of("") : shares;
    }
    List<String> procs = new ArrayList<>(Collections.nCopies(shape.size(), ""));
    byProc()
        .forEach(
            (proc, ranks) ->
                ranks.intersect(shape.ranks()).stream().forEach(rank -> procs.set(rank, proc)));
    return procs;
  }

  @Override
  public List<Place> places() {
    return byProc().entrySet().stream()
        .map(entry -> new Place(entry.getKey(), Addresses.proc(entry.getKey()), entry.getValue()))
        .sorted(Comparator.comparing(place -> place.ranks().first()))
        .toList();
  }

  @Override
  public Optional<String> whyNotScalable() {
    return Optional.of(
        mesh.scope().spec().isKeyed()
            ? "has a verticle for each key: change the application's keys"
            : "gets its size from the application: pass the count to Mesh.spread in all its JVMs");
  }

  @Override
  public Optional<String> whyNotUpdatable() {
    return Optional.of(
        "gets its verticle and configuration from the application: update the application's JVMs, or use `mesh restart`");
  }

  private Map<String, Ranks> byProc() {
    Map<String, Ranks> byProc = new HashMap<>();
    for (Group<SlotState> one : mesh.slots().states()) {
      byProc.merge(procOf(one.state()), one.ranks(), Ranks::union);
    }
    byProc.remove("");
    byProc.replaceAll((proc, ranks) -> ranks.minus(mesh.desired().vacant()));
    byProc.values().removeIf(Ranks::isEmpty);
    return byProc;
  }
}
