package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import java.util.List;

/**
 * Which ranks a mesh has. Consecutive ranks form blocks: the actors of one proc, or the procs that
 * belong on one host.
 *
 * @param size the number of ranks: that of the extent, or 0 for a mesh that is scaled to zero
 * @param homes for procs, the host on which each block belongs
 * @param spread whether the procs are spread evenly over all hosts
 * @param dimension the dimension that was scaled last; empty if none was
 */
public record Shape(
    Extent extent, int size, int blockSize, List<String> homes, boolean spread, String dimension) {

  public Shape {
    homes = List.copyOf(homes);
  }

  public Ranks ranks() {
    return Ranks.range(0, size);
  }

  public int blocks() {
    return extent.ranks() / blockSize;
  }

  public int blockOf(int rank) {
    return rank / blockSize;
  }

  public Ranks block(int index) {
    return Ranks.range(index * blockSize, (index + 1) * blockSize);
  }

  public Shape with(List<String> otherHomes) {
    return new Shape(extent, size, blockSize, otherHomes, spread, dimension);
  }

  String homeOf(int rank) {
    return blockOf(rank) < homes.size() ? homes.get(blockOf(rank)) : "";
  }
}
