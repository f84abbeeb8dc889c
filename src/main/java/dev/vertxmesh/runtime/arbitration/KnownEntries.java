package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/** The latest entries that one JVM has seen in either record, even if those have lost them. */
final class KnownEntries {

  private final Map<String, Entry> entries = new HashMap<>();
  private boolean whole = true;

  /** Takes note of a record. What an ordinary write has removed stays removed. */
  void observe(ArbiterRecord before, ArbiterRecord found, boolean follows) {
    Split earlier = before.split();
    Split split = found.split();
    if (follows) {
      entries
          .entrySet()
          .removeIf(
              known ->
                  !split.covers(known.getValue())
                      && (earlier.covers(known.getValue())
                          || known.getValue().equals(before.entries().get(known.getKey()))));
    }
    add(Map.of(), found);
  }

  /** Notes whether the step to a record may have hidden an entry, which only the second one has. */
  void advance(ArbiterRecord before, ArbiterRecord found, boolean follows, boolean isOwnWrite) {
    boolean hidesNone = isOwnWrite || (follows && before.split().upTo() == found.split().upTo());
    whole = !found.split().exists() || (whole && hidesNone);
  }

  /** Adds the second record, as it was read after {@code record}. */
  void observe(SecondRecord second, ArbiterRecord record) {
    Split split = record.split();
    if (second.serves(split)) {
      // This JVM may have missed a removal.
      entries
          .entrySet()
          .removeIf(
              known ->
                  split.covers(known.getValue()) && !second.copies().containsKey(known.getKey()));
      whole = true;
    }
    add(second.copies(), record);
  }

  private void add(Map<String, Entry> copies, ArbiterRecord record) {
    copies.forEach(this::merge);
    for (String name : record.split().removed()) {
      entries.computeIfPresent(
          name, (same, entry) -> entry.version() > record.ceiling() ? entry : null);
    }
    record.carried().forEach(this::merge);
  }

  private void merge(String name, Entry entry) {
    entries.merge(name, entry, Entry::orLater);
  }

  /** Whether they include all that the latest record leaves to the second one. */
  boolean areWhole() {
    return whole;
  }

  Map<String, Entry> all() {
    return Collections.unmodifiableMap(entries);
  }
}
