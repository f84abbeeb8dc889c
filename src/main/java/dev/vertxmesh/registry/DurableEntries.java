package dev.vertxmesh.registry;

import io.vertx.core.Future;
import java.util.Map;
import java.util.function.Function;

/** Small texts by name in an arbiter's record, which outlive all JVMs. Safe from any thread. */
public interface DurableEntries {

  /**
   * The {@link #length} of all entries, so that a Kubernetes annotation has room for the members.
   */
  int MAX_LENGTH = 200_000;

  /**
   * The entry that exists once others were restored from a backup. Its text is a fencing token:
   * what was written with a token up to that may have been replaced since.
   */
  String OUTDATED = "~outdated-1";

  /**
   * Changes entries within this JVM's tenure, and completes on the caller's context with the result
   * of {@code change}. After a failure, the change may or may not have been stored.
   *
   * @param change edits a copy of all entries. It is called on another thread, and again after each
   *     conflict; it may throw
   */
  <T> Future<T> edit(Function<Map<String, String>, T> change);

  /** Sets an entry without a tenure, as a standby's request to the active JVMs. */
  Future<Void> post(String name, String text);

  /** The entries as this JVM has last read them. */
  Map<String, String> known();

  /** False while the application may have JVMs without the arbiter, which ignore the entries. */
  boolean decidesAlone();

  /** How many characters these entries take in the record, at most. */
  static int length(Map<String, String> entries) {
    // The longest version, and the punctuation
    int length = entries.size() * 45;
    for (Map.Entry<String, String> entry : entries.entrySet()) {
      String text = entry.getValue();
      length += entry.getKey().length() + text.length() + count('"', text) + count('\\', text);
    }
    return length;
  }

  private static int count(char escaped, String text) {
    int count = 0;
    for (int at = text.indexOf(escaped); at >= 0; at = text.indexOf(escaped, at + 1)) {
      count++;
    }
    return count;
  }
}
