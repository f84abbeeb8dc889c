package dev.vertxmesh.registry;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import java.util.Comparator;
import java.util.List;

/**
 * A small text that the instances of a singleton pass on to each other. Copies of it are merged in
 * any order, with the same result.
 *
 * @param fence the highest fencing token with which it was opened
 * @param token the fencing token of the instance that has written the text
 * @param sequence orders the writes with one token
 * @param text empty if none was written
 * @param nodes the replicas to which the text was sent, beginning with that of its writer
 */
public record FencedEntry(
    String name, long fence, long token, long sequence, String text, List<String> nodes) {

  private static final Comparator<FencedEntry> ORDER =
      Comparator.comparingLong(FencedEntry::token)
          .thenComparingLong(FencedEntry::sequence)
          // The copy in an arbiter has no nodes.
          .thenComparingInt(entry -> entry.nodes.size());

  public FencedEntry {
    NameRules.require("name", name);
    Checks.require("text", text);
    nodes = List.copyOf(nodes);
  }

  /** An entry that only raises the fence. */
  public static FencedEntry fence(String name, long token) {
    return new FencedEntry(name, token, 0, 0, "", List.of());
  }

  /** An entry without a text that supersedes this one, and yields to any later mesh. */
  public FencedEntry tombstone() {
    return new FencedEntry(name, fence + 1, fence + 1, 0, "", List.of());
  }

  /** Combines the later text with the higher fence. */
  public FencedEntry merge(FencedEntry other) {
    FencedEntry later = ORDER.compare(this, other) >= 0 ? this : other;
    return new FencedEntry(
        name, Math.max(fence, other.fence), later.token, later.sequence, later.text, later.nodes);
  }
}
