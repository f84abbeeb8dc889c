package dev.vertxmesh.arbitration;

import dev.vertxmesh.arbitration.ArbiterRecord.Entry;
import dev.vertxmesh.arbitration.ArbiterRecord.Stamp;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.TokenCeiling;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** The next record, while one JVM edits it. */
final class Draft {

  final ArbiterRecord base;
  final List<Member> members;
  final Map<String, Entry> entries;
  long edition;
  String era;
  private long rollout;
  private List<String> absorbed;
  private long knownCeiling;
  private long ceiling;

  Draft(ArbiterRecord base) {
    this.base = base;
    this.members = new ArrayList<>(base.members());
    this.entries = new TreeMap<>(base.entries());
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
    Map<String, String> before = Entry.texts(entries);
    Map<String, String> after = new TreeMap<>(before);
    T result = change.apply(after);
    int length = DurableEntries.length(after);
    if (length > DurableEntries.MAX_LENGTH && length > DurableEntries.length(before)) {
      throw ErrorCode.CONFLICT.because(
          "the arbiter's record has no room for more than %s kB: use fewer jobs, or shorter names"
              .formatted(DurableEntries.MAX_LENGTH / 1000));
    }
    // A version is a token, so it never goes back either.
    ceiling++;
    entries.keySet().retainAll(after.keySet());
    after.forEach(
        (name, text) -> {
          if (!text.equals(before.get(name))) {
            entries.put(name, new Entry(ceiling, text));
          }
        });
    return result;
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
        entries);
  }
}
