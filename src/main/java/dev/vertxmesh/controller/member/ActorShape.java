package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.MemberLookup;
import dev.vertxmesh.controller.follow.ProcWatcher;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState.Place;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Maps the ranks of an actor mesh to procs. Each block of ranks belongs on one proc, which is the
 * agent of those ranks.
 */
record ActorShape(MeshView mesh, ProcWatcher procs) implements MemberShape {

  @Override
  public SavedMesh.Members save() {
    return new SavedMesh.Members(List.of(), procs.listed(), procs.epoch());
  }

  @Override
  public Future<List<String>> homesFor(Shape present, Shape next) {
    int blocks = next.size() / next.blockSize();
    int before = present.size() / present.blockSize();
    if (blocks <= before) {
      return Future.succeededFuture(List.of());
    }
    ControllerContext scope = mesh.scope();
    String procMeshName = scope.spec().on().orElseThrow();
    return new MemberLookup(scope)
        .underlyingMesh(procMeshName, MeshKind.PROCS)
        .compose(
            procMesh -> {
              int all = procMesh.perMember() == 0 ? 0 : procMesh.members().size();
              if (blocks > scope.spec().slice().map(Region::ranks).orElse(all)) {
                throw ErrorCode.UNAVAILABLE.because(
                    "the new size needs %s more procs than the current %s, but proc mesh '%s' has %s; scale the proc mesh first"
                        .formatted(blocks - before, before, procMeshName, all));
              }
              return procs.extend(procMesh);
            })
        .map(List.of());
  }

  @Override
  public String agentOf(int rank, Slot slot) {
    return procOf(rank, slot);
  }

  private String procOf(int rank, SlotState slot) {
    Member proc = slot.current().member();
    int block = mesh.desired().shape().blockOf(rank);
    return proc.exists() || block >= procs.targets().size()
        ? proc.name()
        : procs.targets().get(block).member().name();
  }

  @Override
  public List<String> listing(Shape shape) {

    return IntStream.range(0, shape.blocks())
        .map(block -> block * shape.blockSize())
        .mapToObj(rank -> agentOf(rank, mesh.slots().get(rank).orElseThrow()))
        .toList();
  }

  @Override
  public List<Place> places() {
    Shape shape = mesh.desired().shape();
    Map<String, Ranks> byProc = new HashMap<>();
    for (Group<SlotState> one : mesh.slots().states()) {
      for (Ranks left = one.ranks(); !left.isEmpty(); ) {
        Ranks part =
            one.state().current().member().exists()
                ? left
                : left.intersect(shape.block(shape.blockOf(left.first())));
        byProc.merge(procOf(part.first(), one.state()), part, Ranks::union);
        left = left.minus(part);
      }
    }
    return byProc.entrySet().stream()
        .map(entry -> new Place(entry.getKey(), Addresses.proc(entry.getKey()), entry.getValue()))
        .sorted(Comparator.comparing(place -> place.ranks().first()))
        .toList();
  }
}
