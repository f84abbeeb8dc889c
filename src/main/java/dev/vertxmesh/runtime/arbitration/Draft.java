package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Entry;
import dev.vertxmesh.runtime.arbitration.ArbiterRecord.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A JVM has read the arbiter's record, and wants to renew its own membership, remove a member that
 * has expired, and claim the run of a job. The arbiter can only replace the whole record, by
 * compare-and-set, so all these changes must go into one write.
 *
 * <p>A draft is that next record, while one JVM edits it. It begins as a copy of the record that
 * was read, and {@link #build} returns the result. If another JVM has written first, the draft is
 * discarded, and a new one begins from the newer record.
 */
final class Draft {

  final ArbiterRecord base;
  final List<Member> members;

  /** Those of both records, as far as this JVM knows them. */
  final Map<String, Entry> entries;

  long edition;
  String era;
  private long rollout;
  private List<String> absorbed;
  private long knownCeiling;
  private long ceiling;
  private Split split;
  private Optional<String> obstacle = Optional.empty();

  /**
   * The texts of the entries; null until the first edit. Later edits measure only their changes.
   */
  private SortedMap<String, String> texts;

  private int length;

  Draft(ArbiterRecord base) {
    this.base = base;
    this.members = new ArrayList<>(base.members());
    this.entries = base.carried();
    this.split = base.split();
    this.edition = base.edition();
    this.era = base.era();
    this.rollout = base.rollout();
    this.absorbed = base.absorbed();
    raiseCeiling(base.ceiling());
  }

  /** Replaces the entry of a member in its place, or adds it at the end. */
  void put(Member member) {
    members.replaceAll(old -> old.node().equals(member.node()) ? member : old);
    if (!members.contains(member)) {
      members.add(member);
    }
  }

  void beginVoting() {
    rollout++;
    absorbed = List.of();
  }

  void finishVoting(List<String> clusters) {
    rollout++;
    absorbed = clusters;
    members.replaceAll(Member::withoutVote);
  }

  void raiseCeiling(long known) {
    knownCeiling = Math.max(knownCeiling, known);
    ceiling = Math.max(ceiling, known);
  }

  /** Reserves a block of tokens, and returns its base. The blocks of one draft may overlap. */
  long reserve(long above) {
    long first = Math.max(knownCeiling, above);
    ceiling = Math.max(ceiling, Math.addExact(first, TokenCeiling.BLOCK));
    return first;
  }

  /** Changes entries and returns the result of {@code change}, or throws and changes nothing. */
  <T> T edit(Function<Map<String, String>, T> change) {
    if (obstacle.isPresent()) {
      throw ErrorCode.UNAVAILABLE.because(obstacle.get());
    }
    if (texts == null) {
      texts = new TreeMap<>(Entry.texts(entries));
      length = DurableEntries.length(texts);
    }
    SortedMap<String, String> after = new TreeMap<>(texts);
    T result = change.apply(after);
    Map<String, String> removed = difference(texts, after);
    Map<String, String> added = difference(after, texts);
    int growth = DurableEntries.length(added) - DurableEntries.length(removed);
    if (growth > 0 && length + growth > DurableEntries.MAX_LENGTH) {
      throw ErrorCode.CONFLICT.because(
          "the arbiter's record has no room for more than %s kB: use fewer jobs, or shorter names"
              .formatted(DurableEntries.MAX_LENGTH / 1000));
    }
    // A version is a token, so it never goes back either.
    ceiling++;
    entries.keySet().removeAll(removed.keySet());
    added.forEach((name, text) -> entries.put(name, new Entry(ceiling, text)));
    split = split.afterEdit(removed.keySet(), added.keySet());
    texts = after;
    length += growth;
    return result;
  }

  /** Makes each edit fail, because some entries are unknown. */
  void refuseEdits(String why) {
    obstacle = Optional.of(why);
  }

  static boolean hasRoomFor(Map<String, Entry> entries) {
    return DurableEntries.length(Entry.texts(entries)) <= DurableEntries.MAX_LENGTH;
  }

  /**
   * Leaves the entries up to a version to a copy. Returns false and changes nothing if the copy
   * lacks one of them.
   */
  boolean split(SecondRecord copy, long upTo) {
    Set<String> removed = new TreeSet<>(copy.copies().keySet());
    removed.removeAll(entries.keySet());
    Split next = new Split(upTo, removed);
    boolean isCopied =
        entries.entrySet().stream()
            .filter(entry -> next.covers(entry.getValue()))
            .allMatch(entry -> entry.getValue().equals(copy.copies().get(entry.getKey())));
    if (!isCopied || upTo <= split.upTo() || upTo > ceiling) {
      return false;
    }
    split = next;
    return true;
  }

  /** Ends a split whose copy is lost, and notes if entries from an earlier copy take its place. */
  void abandonSplit() {
    if (entries.values().stream().anyMatch(split::covers)) {
      entries.put(DurableEntries.OUTDATED, new Entry(++ceiling, Long.toString(split.upTo())));
    }
    edition++;
    endSplit();
  }

  void endSplit() {
    split = Split.NONE;
  }

  private static Map<String, String> difference(
      Map<String, String> all, Map<String, String> others) {
    return all.entrySet().stream()
        .filter(entry -> !entry.getValue().equals(others.get(entry.getKey())))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  boolean isChanged() {
    return !build(base.stamp(), base.roster()).equals(base);
  }

  /** Returns the record, with {@code newRoster} if its members are other ones. */
  ArbiterRecord build(Stamp stamp, String newRoster) {
    boolean isSame =
        edition == base.edition()
            && members.stream().map(Member::node).toList().equals(base.nodes());
    return new ArbiterRecord(
        ArbiterRecord.FORMAT,
        edition,
        stamp,
        isSame ? base.roster() : newRoster,
        era,
        rollout,
        absorbed,
        ceiling,
        members,
        stored());
  }

  private Map<String, Entry> stored() {
    Split before = base.split();
    Map<String, Entry> stored = new TreeMap<>(entries);
    stored.values().removeIf(split::covers);
    Entry old = base.entries().get(Split.ENTRY);
    if (!split.equals(before)) {
      long version = Math.max(ceiling, old == null ? 0 : old.version() + 1);
      stored.put(Split.ENTRY, new Entry(version, split.text()));
    } else if (old != null) {
      stored.put(Split.ENTRY, old);
    }
    return stored;
  }
}
