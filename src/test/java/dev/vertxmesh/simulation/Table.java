package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Term;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** One map of the registry, with the rules by which its records are replaced and merged. */
final class Table<R> {

  private final Function<R, String> key;
  private final Function<R, Term> term;
  private final Function<R, String> owner;
  private final Map<String, R> records = new TreeMap<>();

  Table(Function<R, String> key, Function<R, Term> term, Function<R, String> owner) {
    this.key = key;
    this.term = term;
    this.owner = owner;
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
    boolean accepted = stored == null || isLater(record, stored) || isSameOwner(record, stored);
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

  void merge(Table<R> other) {
    merge(other, any -> 0);
  }

  /** The highest term wins, then the highest generation, and then the record of this table. */
  void merge(Table<R> other, ToLongFunction<R> generation) {
    Comparator<R> order = Comparator.comparing(term).thenComparingLong(generation);
    other.records.forEach(
        (name, record) ->
            records.merge(
                name, record, (ours, theirs) -> order.compare(theirs, ours) > 0 ? theirs : ours));
  }

  private boolean isLater(R one, R other) {
    return term.apply(one).compareTo(term.apply(other)) > 0;
  }

  private boolean isSameOwner(R one, R other) {
    return term.apply(one).equals(term.apply(other)) && owner.apply(one).equals(owner.apply(other));
  }
}
