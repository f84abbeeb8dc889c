package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.InstanceState;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.MeshState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Decides whether a stop or a kill has succeeded: only if none of its ranks can still run. */
record StopOutcome(MeshView mesh, StopMesh request, boolean kill) {

  /** Returns {@code state}, or throws an error that says what may still run, and where. */
  MeshState require(MeshState state) {
    Ranks asked = request.ranks().isEmpty() ? Ranks.range(0, Integer.MAX_VALUE) : request.ranks();
    Ranks named = Ranks.none();
    List<String> problems = new ArrayList<>();
    for (Map.Entry<String, Ranks> one : remaining(state).entrySet()) {
      Ranks ranks = one.getValue().intersect(asked).minus(named);
      if (!ranks.isEmpty()) {
        named = named.union(ranks);
        problems.add(mesh.scope().vocabulary().named(ranks) + " " + one.getKey());
      }
    }
    if (problems.isEmpty()) {
      return state;
    }
    Ranks running = named;
    List<MeshEvent> causes =
        state.failures().stream().filter(event -> event.ranks().intersects(running)).toList();
    throw request.unfinished(mesh.scope().title(), String.join("; ", problems), causes);
  }

  private Map<String, Ranks> remaining(MeshState state) {
    Map<String, Ranks> found = new LinkedHashMap<>();
    for (Group<InstanceState> one : mesh.assignments().instanceStates()) {
      String where = one.state().member().name();
      if (!mesh.isLost(one.state().member())) {
        String what =
            one.state().status() == Status.STOPPING
                ? "had not stopped"
                : "had not confirmed the stop";
        found.merge(what + " on " + where, one.ranks(), Ranks::union);
      } else if (awaitsLostRanks()) {
        found.merge(
            "may still run on " + where + ", which is unreachable", one.ranks(), Ranks::union);
      }
    }
    if (mesh.scope().kind() == Policy.Kind.EXTERNAL) {
      for (MeshState.Unconfirmed host : state.unconfirmed()) {
        found.put(
            "may still run: host " + host.host() + " has not confirmed its shutdown", host.ranks());
      }
    }
    if (mesh.phase() != Phase.ENDED) {
      found.put("had not answered since the controller failed over", mesh.unverified());
    }
    if (!kill && abandonsActors()) {
      found.put(
          "had not stopped, and may still run after being abandoned",
          state.forced().intersect(mesh.ranks(slot -> slot.status() == Status.TIMEOUT)));
    }
    return found;
  }

  /** A service is meant to keep serving beyond a partition, and its answer names such hosts. */
  private boolean awaitsLostRanks() {
    return mesh.scope().service().isEmpty() && mesh.scope().kind() != Policy.Kind.EXTERNAL;
  }

  /** The proc of a singleton reports when its code has stopped, and that of a service exits. */
  private boolean abandonsActors() {
    ControllerContext scope = mesh.scope();
    return scope.kind() == Policy.Kind.ACTORS
        && scope.service().isEmpty()
        && !scope.spec().runsSingletons(mesh.assignments().extent());
  }
}
