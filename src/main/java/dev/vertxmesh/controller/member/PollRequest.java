package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.settings.MeshSettings;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The request to one agent in a polling round.
 *
 * @param agent its display name, such as "proc NAME" or "host NAME"
 * @param states whether its answer has the states of ranks; otherwise the poll only checks liveness
 * @param determinesReachability whether the ranks are unreachable if it does not answer; false for
 *     the host of a proc, because the proc is polled too
 * @param keep for the procs of a service, whether they are start-first, and so keep running without
 *     a lease
 */
public record PollRequest(
    String agent,
    String address,
    String mesh,
    boolean renews,
    boolean states,
    boolean determinesReachability,
    Ranks ranks,
    Duration timeout,
    Optional<Boolean> keep) {

  /** Creates a request that does not concern the procs of a service. */
  public PollRequest(
      String agent,
      String address,
      String mesh,
      boolean renews,
      boolean states,
      boolean determinesReachability,
      Ranks ranks,
      Duration timeout) {
    this(
        agent,
        address,
        mesh,
        renews,
        states,
        determinesReachability,
        ranks,
        timeout,
        Optional.empty());
  }

  PollRequest keeping(Optional<Boolean> startFirst) {
    return new PollRequest(
        agent, address, mesh, renews, states, determinesReachability, ranks, timeout, startFirst);
  }

  /** Asks a host about the procs of {@code procMesh}. */
  static PollRequest ofHost(String host, String procMesh, Ranks ranks, Duration timeout) {
    return new PollRequest(
        "host " + host, Addresses.host(host), procMesh, false, true, false, ranks, timeout);
  }

  public String name() {
    return agent.substring(agent.indexOf(' ') + 1);
  }

  /** Asks a proc about {@code mesh}, and renews its lease. */
  static PollRequest ofProc(
      String id,
      String mesh,
      boolean states,
      boolean determinesReachability,
      Ranks ranks,
      Duration timeout) {
    return new PollRequest(
        "proc " + id,
        Addresses.proc(id),
        mesh,
        true,
        states,
        determinesReachability,
        ranks,
        timeout);
  }

  /** Asks a proc about the states of its actors, and renews their lease. */
  static PollRequest ofActors(ControllerContext scope, String proc, Ranks ranks) {
    Duration timeout = scope.withinLease(scope.settings().get(MeshSettings.ACTOR_STATE_MAX_IDLE));
    return ofProc(proc, scope.mesh(), true, true, ranks, timeout);
  }

  /** The ranks that each reachable member may be running, in the order of the ranks. */
  static Map<Member, Ranks> pollable(MeshView mesh) {
    Map<Member, Ranks> members = new LinkedHashMap<>();
    mesh.assignments()
        .instanceStates()
        .forEach(one -> members.merge(one.state().member(), one.ranks(), Ranks::union));
    for (Group<SlotState> one : mesh.slots().states()) {
      Ranks unverified = one.ranks().intersect(mesh.unverified());
      if (!unverified.isEmpty()) {
        members.merge(one.state().current().member(), unverified, Ranks::union);
      }
    }
    Map<Member, Ranks> reachable = new LinkedHashMap<>();
    members.entrySet().stream()
        .filter(one -> !mesh.isLost(one.getKey()))
        .sorted(Comparator.comparingInt(one -> one.getValue().first()))
        .forEach(one -> reachable.put(one.getKey(), one.getValue()));
    return reachable;
  }
}
