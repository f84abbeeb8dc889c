package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.HeldLeases;
import dev.vertxmesh.settings.MeshSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Computes the remnants for the tombstone or the keepalive of a mesh: the instances that were not
 * seen to stop, and how long each may still run.
 */
final class Remnants {

  /** How long instances without a lease are assumed to keep running. */
  private static final Duration WITHOUT_LEASE = Duration.ofHours(1);

  private Remnants() {}

  /** The remnants of the mesh of {@code scope}, if it terminates now with these instances. */
  static List<Remnant> of(ControllerContext scope, SpawnMesh spec, List<Placed> instances) {
    if (scope.kind() == Policy.Kind.EXTERNAL) {
      return List.of();
    }
    ControllerQuorum quorum = scope.memberQuorum();
    Map<Member, List<String>> procs = new LinkedHashMap<>();
    for (Placed placed : instances) {
      Member member = placed.instance().member();
      if (member.exists() && !hasExited(quorum, member.node(), spec.isStandalone())) {
        procsOf(scope, placed)
            .forEach(procs.computeIfAbsent(member, any -> new ArrayList<>())::add);
      }
    }
    List<Remnant> remnants = new ArrayList<>();
    procs.forEach(
        (member, ids) ->
            remnants.add(
                new Remnant(
                    member.host(),
                    member.node(),
                    ids.stream().distinct().toList(),
                    scope.kind() == Policy.Kind.ACTORS,
                    spec.isStandalone(),
                    (spec.fastFailover().orElse(false) || scope.failsOver())
                        && quorum.fencesItself(member.node()),
                    timeLeft(scope, spec, member.node()))));
    return Remnant.after(Duration.ZERO, remnants);
  }

  /** Whether the exit of the host on {@code node} proves that its instances have exited. */
  static boolean hasExited(ControllerQuorum quorum, String node, boolean standalone) {
    return quorum.isDead(node) && (!standalone || quorum.isForgotten(node));
  }

  private static Stream<String> procsOf(ControllerContext scope, Placed placed) {
    return scope.kind() == Policy.Kind.ACTORS
        ? Stream.of(placed.instance().member().name())
        : placed.ranks().stream()
            .mapToObj(rank -> scope.procId(rank, placed.instance().incarnation()));
  }

  /**
   * How long instances on the node may still run. A host may renew the leases of its ranks for as
   * long as it has quorum.
   */
  private static Duration timeLeft(ControllerContext scope, SpawnMesh spec, String node) {
    if (!scope.resident()) {
      return HeldLeases.waitAfter(scope.lease());
    }
    if (spec.startsFirst() || scope.lease().isZero()) {
      return WITHOUT_LEASE;
    }
    ControllerQuorum quorum = scope.memberQuorum();
    Duration wait = HeldLeases.waitAfter(scope.lease());
    Optional<Duration> fenced = quorum.fencedFor(node);
    return fenced.isPresent() && quorum.fencesItself(node)
        ? wait.minus(fenced.get())
        : wait.plus(scope.settings().get(MeshSettings.QUORUM_TIMEOUT));
  }
}
