package dev.vertxmesh.proc;

import dev.vertxmesh.model.Ranks;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The spawns of one {@link ActorGroup}, by rank. Each restart is a spawn, so there may be as many
 * as ranks, and the work for some ranks must not visit the others.
 */
final class Spawns {

  /** Consecutive ranks that are current in one spawn. Its end is exclusive. */
  private record Block(int end, SpawnedActors spawn) {}

  private final TreeMap<Integer, Block> blocksByStart = new TreeMap<>();

  /** The instances that are not current: successors on trial, and replaced ones until released. */
  private final Map<SpawnedActors, Ranks> others = new LinkedHashMap<>();

  /** Has each spawn with a rank that is not released, and loses the others when it is read. */
  private final Set<SpawnedActors> active = new LinkedHashSet<>();

  private Ranks ranks = Ranks.none();

  /** The ranks that have a current instance. */
  Ranks ranks() {
    return ranks;
  }

  /** Adds a spawn that is not current yet. */
  void add(SpawnedActors spawn) {
    others.put(spawn, spawn.ranks());
    active.add(spawn);
  }

  /** Makes the instances of a spawn the current ones of their ranks. */
  void promote(SpawnedActors successor) {
    int start = successor.ranks().first();
    int end = start + successor.ranks().size();
    split(start);
    split(end);
    Map<Integer, Block> replaced = blocksByStart.subMap(start, end);
    replaced.forEach(
        (first, block) -> {
          Ranks lost = Ranks.range(first, block.end());
          block.spawn().replace(lost);
          others.merge(block.spawn(), lost, Ranks::union);
        });
    replaced.clear();
    blocksByStart.put(start, new Block(end, successor));
    others.remove(successor);
    successor.promote();
    ranks = ranks.union(successor.ranks());
  }

  private void split(int rank) {
    Map.Entry<Integer, Block> before = blocksByStart.lowerEntry(rank);
    if (before != null && before.getValue().end() > rank) {
      blocksByStart.put(rank, before.getValue());
      blocksByStart.put(before.getKey(), new Block(rank, before.getValue().spawn()));
    }
  }

  /** Forgets the instances that are released and not current. */
  void prune() {
    others.replaceAll(SpawnedActors::deployed);
    others.forEach(
        (spawn, deployed) -> {
          if (deployed.isEmpty() && spawn.current().isEmpty()) {
            active.remove(spawn);
          }
        });
    others.values().removeIf(Ranks::isEmpty);
  }

  /** The spawn of the current instance of a rank; null if there is none. */
  SpawnedActors find(int rank) {
    Map.Entry<Integer, Block> block = blocksByStart.floorEntry(rank);
    return block != null && rank < block.getValue().end() ? block.getValue().spawn() : null;
  }

  /** The spawns of the current instances of these ranks. */
  Stream<SpawnedActors> current(Ranks wanted) {
    return wanted.size() == 1
        ? Stream.ofNullable(find(wanted.first()))
        : wanted.runs().stream().flatMap(this::current).distinct();
  }

  private Stream<SpawnedActors> current(Ranks.Run run) {
    int from = Objects.requireNonNullElse(blocksByStart.floorKey(run.start()), run.start());
    return blocksByStart.subMap(from, run.end()).values().stream()
        .filter(block -> block.end() > run.start())
        .map(Block::spawn);
  }

  /** The spawns with instances that are not current. */
  List<SpawnedActors> others() {
    return List.copyOf(others.keySet());
  }

  /** The spawns with an instance of these ranks that is current, or may be deployed. */
  List<SpawnedActors> concerning(Ranks wanted) {
    return Stream.concat(
            others.keySet().stream().filter(spawn -> others.get(spawn).intersects(wanted)),
            current(wanted))
        .distinct()
        .toList();
  }

  List<SpawnedActors> all() {
    return concerning(Ranks.range(0, Integer.MAX_VALUE));
  }

  /** The spawns with a rank that is not released. Finding the first takes constant time. */
  Stream<SpawnedActors> active() {
    Iterator<SpawnedActors> oldest = active.iterator();
    while (oldest.hasNext() && oldest.next().isAllReleased()) {
      oldest.remove();
    }
    return active.stream().filter(spawn -> !spawn.isAllReleased());
  }
}
