package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Orphans;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** One map of the registry, with the rules by which its records are replaced and merged. */
final class Table<R> {

  final Function<R, String> key;
  private final Function<R, Term> term;
  private final Function<R, String> owner;
  private final Comparator<R> order;
  private final Map<String, R> records = new TreeMap<>();

  /** What the backups hold of the keys whose last write they have missed. */
  private final Map<String, Optional<R>> staleBackups = new TreeMap<>();

  Table(
      Function<R, String> key,
      Function<R, Term> term,
      Function<R, String> owner,
      ToLongFunction<R> generation) {
    this.key = key;
    this.term = term;
    this.owner = owner;
    this.order = Comparator.comparing(term).thenComparingLong(generation);
  }

  Optional<R> get(String name) {
    return Optional.ofNullable(records.get(name));
  }

  List<R> list() {
    return List.copyOf(records.values());
  }

  boolean claim(R record) {
    return records.putIfAbsent(key.apply(record), record) == null;
  }

  boolean put(R record) {
    R stored = records.get(key.apply(record));
    boolean accepted =
        stored == null
            ? !isOrphan(record)
            : isLater(record, stored)
                || (isSameOwner(record, stored)
                    && order.compare(record, stored) >= 0
                    && !(isOrphan(record) && isOrphan(stored)));
    if (accepted) {
      records.put(key.apply(record), record);
    }
    return accepted;
  }

  boolean remove(R record) {
    R stored = records.get(key.apply(record));
    return stored != null
        && isSameOwner(record, stored)
        && term.apply(record).equals(term.apply(stored))
        && records.remove(key.apply(record), stored);
  }

  void removeIf(Predicate<R> obsolete) {
    records.values().removeIf(obsolete);
  }

  /** Precedes a write of {@code name}. */
  void onWrite(String name, boolean reachesBackup) {
    if (reachesBackup) {
      staleBackups.remove(name);
    } else {
      staleBackups.putIfAbsent(name, get(name));
    }
  }

  void repairBackups() {
    staleBackups.clear();
  }

  /** Takes the entries of {@code whole} whose owner, or else whose backup, is on this side. */
  void inherit(Table<R> whole, Predicate<String> hasOwner, Predicate<String> hasBackup) {
    Stream.concat(whole.records.keySet().stream(), whole.staleBackups.keySet().stream())
        .filter(hasOwner.or(hasBackup))
        .forEach(
            name ->
                (hasOwner.test(name)
                        ? whole.get(name)
                        : whole.staleBackups.getOrDefault(name, whole.get(name)))
                    .ifPresent(record -> records.put(name, record)));
  }

  /** The highest term wins, then the highest generation, and then the record of this table. */
  void merge(Table<R> other) {
    other.records.forEach(
        (name, record) ->
            records.merge(
                name, record, (ours, theirs) -> order.compare(theirs, ours) > 0 ? theirs : ours));
  }

  private boolean isOrphan(R record) {
    return record instanceof MeshRecord mesh && Orphans.isMarked(mesh);
  }

  private boolean isLater(R one, R other) {
    return term.apply(one).compareTo(term.apply(other)) > 0;
  }

  private boolean isSameOwner(R one, R other) {
    return term.apply(one).equals(term.apply(other)) && owner.apply(one).equals(owner.apply(other));
  }
}
