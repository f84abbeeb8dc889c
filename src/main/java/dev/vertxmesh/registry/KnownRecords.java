package dev.vertxmesh.registry;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** A node's cache of the records of a map, filled by a full read and updated by change events. */
final class KnownRecords<R> {

  private record Change<R>(String key, Optional<R> record) {}

  private final Function<R, String> keyOf;
  private final Map<String, R> records = new HashMap<>();

  /** The changes since the oldest pending read began, which that read may have missed. */
  private final List<Change<R>> changes = new ArrayList<>();

  private int reads;
  private boolean complete;

  KnownRecords(Function<R, String> keyOf) {
    this.keyOf = keyOf;
  }

  /** Records that the entry of {@code key} was replaced or removed. */
  synchronized void changed(String key, Optional<R> record) {
    Change<R> change = new Change<>(key, record);
    apply(change);
    if (reads > 0) {
      changes.add(change);
    }
  }

  private void apply(Change<R> change) {
    change
        .record()
        .ifPresentOrElse(
            record -> records.put(change.key(), record), () -> records.remove(change.key()));
  }

  /** Marks the start of a full read; {@link #endRead} must follow. */
  synchronized void beginRead() {
    reads++;
  }

  /**
   * Ends a read.
   *
   * @param all the records that were read; empty if it failed, or if the change listener was not
   *     registered when it began
   */
  synchronized void endRead(Optional<? extends Collection<R>> all) {
    all.ifPresent(
        found -> {
          records.clear();
          found.forEach(record -> records.put(keyOf.apply(record), record));
          changes.forEach(this::apply);
          complete = true;
        });
    if (--reads == 0) {
      changes.clear();
    }
  }

  /** All records; empty if the cache may be incomplete. */
  synchronized Optional<List<R>> all() {
    return complete ? Optional.of(List.copyOf(records.values())) : Optional.empty();
  }

  /** The records of these keys; empty if one is not known. */
  synchronized Optional<List<R>> get(Collection<String> keys) {
    return records.keySet().containsAll(keys)
        ? Optional.of(keys.stream().map(records::get).toList())
        : Optional.empty();
  }
}
