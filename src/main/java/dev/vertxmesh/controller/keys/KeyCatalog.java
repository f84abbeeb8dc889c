package dev.vertxmesh.controller.keys;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.KeyMessages.KeyChanges;
import dev.vertxmesh.protocol.KeyMessages.KeyReading;
import dev.vertxmesh.protocol.KeyMessages.ReadKeys;
import dev.vertxmesh.runtime.keys.KeySet;
import dev.vertxmesh.runtime.keys.KeySource;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Which keys each JVM has read, and so can run. The stored table has only ids, so this is also
 * where a controller learns the names of its keys.
 */
final class KeyCatalog {

  /** The time for a request and its reply, beyond that of the read and of the one before. */
  private static final Duration MARGIN = Duration.ofSeconds(2);

  private final MeshView mesh;
  private final UnaryOperator<String> sources;
  private final Map<String, Known> byNode = new TreeMap<>();
  private final Map<String, String> names = new HashMap<>();

  /** The ranks of {@link #indexed} that each set lacks, by its digest. */
  private final Map<String, Ranks> lacking = new HashMap<>();

  private final Map<String, Duration> intervals = new HashMap<>();

  private KeyTable indexed = KeyTable.UNREAD;
  private Map<String, Integer> ranks = Map.of();

  private record Known(long sequence, KeySet keys) {}

  KeyCatalog(MeshView mesh, UnaryOperator<String> sources) {
    this.mesh = mesh;
    this.sources = sources;
  }

  KeyTable table() {
    return mesh.desired().keys().orElseThrow();
  }

  /** Asks a JVM for its keys, and records them unless a later answer has overtaken this one. */
  Future<KeyReading> ask(String node, boolean fresh) {
    Map<String, KeySet> bases = sets();
    ReadKeys request = new ReadKeys(mesh.scope().mesh(), fresh, List.copyOf(bases.keySet()));
    return mesh.scope()
        .client()
        .ask(
            addressOf(node),
            Action.READ_KEYS,
            request,
            KeyReading.class,
            KeySource.TIMEOUT.multipliedBy(2).plus(MARGIN))
        .map(
            reading -> {
              intervals.put(node, reading.interval().orElse(KeySource.INTERVAL));
              Known before = byNode.get(node);
              if (before == null || before.sequence() < reading.sequence()) {
                reading
                    .keys()
                    .ifPresent(
                        changes ->
                            byNode.put(
                                node, new Known(reading.sequence(), resolve(changes, bases))));
              }
              return reading;
            });
  }

  /** Where a JVM serves its keys. */
  String addressOf(String node) {
    return sources.apply(node);
  }

  /** The shortest interval of the reads that a JVM has asked for. */
  Duration interval() {
    return intervals.values().stream().min(Duration::compareTo).orElse(KeySource.INTERVAL);
  }

  private KeySet resolve(KeyChanges changes, Map<String, KeySet> bases) {
    KeySet keys = sets().get(changes.digest());
    if (keys == null) {
      keys = bases.get(changes.base()).with(changes);
      names.putAll(keys.byId());
    }
    return keys;
  }

  private Map<String, KeySet> sets() {
    Map<String, KeySet> sets = new TreeMap<>(Map.of(KeySet.EMPTY.digest(), KeySet.EMPTY));
    byNode.values().forEach(known -> sets.put(known.keys().digest(), known.keys()));
    return sets;
  }

  /** The different sets that these JVMs have, by their digests. */
  Map<String, KeySet> setsOf(Collection<Member> jvms) {
    Map<String, KeySet> sets = new TreeMap<>();
    jvms.forEach(jvm -> keysOf(jvm).ifPresent(keys -> sets.put(keys.digest(), keys)));
    return sets;
  }

  Optional<KeySet> keysOf(Member jvm) {
    return Optional.ofNullable(byNode.get(jvm.node())).map(Known::keys);
  }

  /** The ranks whose keys a JVM has not read. */
  Ranks lackedBy(Member jvm) {
    reindex();
    KeySet keys = keysOf(jvm).orElse(KeySet.EMPTY);
    return lacking.computeIfAbsent(
        keys.digest(),
        digest ->
            Ranks.of(
                indexed.occupied().stream()
                    .filter(rank -> !keys.byId().containsKey(indexed.idAt(rank)))
                    .toArray()));
  }

  /** The rank of a key of the set. */
  Optional<Integer> rankOf(String key) {
    reindex();
    return Optional.ofNullable(ranks.get(KeyTable.idOf(key)));
  }

  private void reindex() {
    if (!table().equals(indexed)) {
      indexed = table();
      ranks = indexed.index();
      lacking.clear();
    }
  }

  /** Whether a JVM has named the key of a rank to this controller. */
  boolean isNamed(int rank) {
    return rank < table().size() && names.containsKey(table().idAt(rank));
  }

  /** The key of a rank, or its id if no JVM has named it to this controller. */
  String nameOf(int rank) {
    String id = rank < table().size() ? table().idAt(rank) : "";
    return Objects.requireNonNullElseGet(names.get(id), () -> "#" + id);
  }

  /** Forgets all other JVMs, and the keys that neither a JVM nor the table has. */
  void retain(Collection<Member> jvms) {
    List<String> nodes = jvms.stream().map(Member::node).toList();
    byNode.keySet().retainAll(nodes);
    intervals.keySet().retainAll(nodes);
    lacking.keySet().retainAll(sets().keySet());
    if (names.size() > 2 * table().size()) {
      Set<String> needed = new HashSet<>();
      IntStream.range(0, table().size()).forEach(rank -> needed.add(table().idAt(rank)));
      sets().values().forEach(keys -> needed.addAll(keys.byId().keySet()));
      names.keySet().retainAll(needed);
    }
  }
}
