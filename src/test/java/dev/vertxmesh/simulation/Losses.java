package dev.vertxmesh.simulation;

import java.util.HashSet;
import java.util.Set;

/**
 * What hosts may have taken with them. The simulated meshes are not persistent, so their records
 * exist only in the memory of the hosts that the controller could reach.
 */
final class Losses {

  private final World world;
  private boolean meshes;

  /** The partitions during which a host of the majority has exited, by their beginning. */
  private final Set<Long> partitions = new HashSet<>();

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
      partitions.add(world.cluster.wholeAt());
      world.operator.commands().forEach(command -> command.doubtSince(world.cluster.wholeAt()));
    }
  }

  boolean mayIncludeMeshes() {
    return meshes;
  }

  /** Whether a later controller may lack the record of {@code instance}. */
  boolean mayInclude(Instance instance) {
    return partitions.contains(instance.partition);
  }
}
