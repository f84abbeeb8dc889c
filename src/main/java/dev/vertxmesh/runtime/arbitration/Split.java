package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which entries the record leaves to the {@link SecondRecord}. It is stored as an entry itself.
 *
 * @param upTo the entries up to this version are in the second record; 0 if none are
 * @param removed the entries that were removed since, and that the second record may still have
 */
record Split(long upTo, Set<String> removed) {

  /** No job can have such a name. The number is the format of the text. */
  static final String ENTRY = "~second-1";

  static final Split NONE = new Split(0, Set.of());

  /** More removals end the split, because no move may come to clear them. */
  private static final int MAX_REMOVED = 200;

  Split {
    removed = Collections.unmodifiableSet(new TreeSet<>(removed));
  }

  static Split parse(String text) {
    List<String> words = List.of(text.split(" ", -1));
    return new Split(Long.parseLong(words.get(0)), Set.copyOf(words.subList(1, words.size())));
  }

  String text() {
    return Stream.concat(Stream.of(Long.toString(upTo)), removed.stream())
        .collect(Collectors.joining(" "));
  }

  boolean exists() {
    return upTo > 0;
  }

  boolean covers(Entry entry) {
    return entry.version() <= upTo;
  }

  Split afterEdit(Set<String> deleted, Set<String> written) {
    Set<String> names = new TreeSet<>(removed);
    names.addAll(deleted);
    names.removeAll(written);
    return exists() && names.size() <= MAX_REMOVED ? new Split(upTo, names) : NONE;
  }
}
