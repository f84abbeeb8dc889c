package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.LifecycleMessages.Predecessor;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Knows which procs hold the casts of terminated actors, so that a start elsewhere can name them.
 * Nothing is stored: a controller that takes over polls the proc of each rank before it starts it.
 */
final class Predecessors {

  private record Holder(Member proc, long incarnation) {}

  private final MeshView mesh;
  private RankMap<Holder> holders = RankMap.empty();

  Predecessors(MeshView mesh) {
    this.mesh = mesh;
  }

  /** Casts that a later instance has not fetched must not be delivered after its messages. */
  void read(Member proc, StateReport report) {
    if (holders.entries() == 0 && report.casts().isEmpty()) {
      return;
    }
    for (RankReport one : report.states()) {
      long incarnation = one.state().incarnation();
      holders
          .groups(one.ranks())
          .forEach(
              (holder, ranks) -> {
                if (holder.incarnation() < incarnation) {
                  holders = holders.without(ranks);
                }
              });
      Ranks held =
          mesh.slots()
              .select(
                  one.ranks().intersect(report.casts().orElseGet(Ranks::none)),
                  slot -> slot.current().incarnation() == incarnation);
      if (!held.isEmpty()) {
        holders = holders.with(held, new Holder(proc, incarnation));
      }
    }
  }

  /** The other procs from which these new instances must fetch casts. */
  List<Predecessor> of(Placed starting) {
    Map<String, Ranks> byProc = new TreeMap<>();
    holders
        .groups(starting.ranks())
        .forEach(
            (holder, ranks) -> {
              if (!mesh.isLost(holder.proc())) {
                byProc.merge(holder.proc().name(), ranks, Ranks::union);
              }
            });
    byProc.remove(starting.instance().member().name());
    return byProc.entrySet().stream()
        .map(one -> new Predecessor(one.getKey(), one.getValue()))
        .toList();
  }
}
