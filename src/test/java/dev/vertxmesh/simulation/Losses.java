package dev.vertxmesh.simulation;

/**
 * What hosts may have taken with them. The simulated meshes are not persistent, so their records
 * exist only in the memory of the hosts that the controller could reach.
 */
final class Losses {

  private final World world;
  private boolean meshes;
  private long from = Long.MAX_VALUE;
  private long until = Long.MIN_VALUE;

  Losses(World world) {
    this.world = world;
  }

  /** The last host that shuts down stops the meshes that it controls. */
  void onShutdownWithoutSuccessor() {
    meshes = true;
  }

  /** After its restart, a host of the majority can form a quorum with one that was cut off. */
  void onExit(Host host) {
    meshes |=
        world.hosts().stream()
            .noneMatch(
                other ->
                    other != host
                        && other.jvm.isAlive()
                        && other.member.side.meshes.get(Spec.POOL).isPresent());
    if (world.cluster.isSplit() && host.quorum().holds()) {
      from = Math.min(from, world.cluster.wholeAt());
      until = world.timeline.now();
      world.operator.commands().forEach(command -> command.doubtSince(world.cluster.wholeAt()));
    }
  }

  boolean mayIncludeMeshes() {
    return meshes;
  }

  /** Whether a later controller may lack the record of {@code instance}. */
  boolean mayInclude(Instance instance) {
    return instance.startedAt >= from && instance.startedAt <= until;
  }
}
