package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What the arbiter stores for one application.
 *
 * @param edition rises whenever a member repairs a record that was deleted or restored
 * @param roster identifies the set of members, and never repeats
 * @param era identifies one unbroken history of the store. No verticle outlives its era
 * @param rollout is odd while the members also vote, because some JVMs have no arbiter
 * @param absorbed the clusters of voters whose meshes the members have continued since then
 * @param ceiling no fencing token is higher
 * @param members in the order in which they have joined
 * @param entries those that it carries, and its {@link Split}
 */
record ArbiterRecord(
    int format,
    long edition,
    Stamp stamp,
    String roster,
    String era,
    long rollout,
    List<String> absorbed,
    long ceiling,
    List<Member> members,
    Map<String, Entry> entries) {

  static final int FORMAT = 1;

  /** How this release begins a record, which then needs to be parsed only once. */
  private static final String OWN_HEADER = "{\"format\":" + FORMAT + ",";

  /** Stands for a record that does not exist. */
  static final ArbiterRecord ABSENT =
      new ArbiterRecord(
          FORMAT, 0, new Stamp(0, "", 0, false), "", "", 0, List.of(), 0, List.of(), Map.of());

  /**
   * Describes the latest write.
   *
   * @param serial counts the writes
   * @param time by the writer's wall clock, in milliseconds
   * @param trusted whether the writer knew that only the members can have a tenure
   */
  record Stamp(long serial, String writer, long time, boolean trusted) {
    Stamp {
      Objects.requireNonNull(writer, "writer");
    }
  }

  /** One of the {@link dev.vertxmesh.registry.DurableEntries}. */
  record Entry(long version, String text) {
    Entry {
      Objects.requireNonNull(text, "text");
    }

    static Map<String, String> texts(Map<String, Entry> entries) {
      Map<String, String> texts = new TreeMap<>();
      entries.forEach((name, entry) -> texts.put(name, entry.text));
      return texts;
    }

    Entry orLater(Entry other) {
      return other.version > version ? other : this;
    }
  }

  /** What every format has. */
  private record Header(int format) {}

  ArbiterRecord {
    Objects.requireNonNull(stamp, "stamp");
    Objects.requireNonNull(roster, "roster");
    Objects.requireNonNull(era, "era");
    absorbed = List.copyOf(absorbed);
    members = List.copyOf(members);
    entries = Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(entries)));
  }

  Split split() {
    Entry entry = entries.get(Split.ENTRY);
    return entry == null ? Split.NONE : Split.parse(entry.text);
  }

  /** The entries that each write of this record carries. */
  Map<String, Entry> carried() {
    Map<String, Entry> carried = new TreeMap<>(entries);
    carried.remove(Split.ENTRY);
    return carried;
  }

  /**
   * Reads a record.
   *
   * @throws ArbiterConfigurationException if it is unreadable, or has a newer format
   */
  static ArbiterRecord parse(String text) {
    int format = text.startsWith(OWN_HEADER) ? FORMAT : read(Header.class, text).format();
    if (format > FORMAT) {
      throw new ArbiterConfigurationException(
          ("the arbiter's record has format %s, which is newer than format %s of this release, and"
                  + " is left unchanged. Upgrade vertx-mesh, or delete the record once no JVM of"
                  + " the newer release runs")
              .formatted(format, FORMAT));
    }
    return read(ArbiterRecord.class, text);
  }

  private static <T> T read(Class<T> type, String text) {
    try {
      return Json.readLenient(type, text);
    } catch (RequestRejectedException invalid) {
      throw new ArbiterConfigurationException(
          "the arbiter's record is unreadable (%s), and is left unchanged. Restore or delete it"
              .formatted(invalid.getMessage()));
    }
  }

  Optional<Member> member(String node) {
    int index = seniority(node);
    return index < members.size() ? Optional.of(members.get(index)) : Optional.empty();
  }

  /** The position of a member. Any other node comes after the last one. */
  int seniority(String node) {
    int index = 0;
    while (index < members.size() && !members.get(index).node().equals(node)) {
      index++;
    }
    return index;
  }

  List<String> nodes() {
    return members.stream().map(Member::node).toList();
  }

  boolean needsVotes() {
    return rollout % 2 == 1;
  }

  /** Whether all verticles of earlier eras have stopped, and a member has the whole store. */
  boolean hasEraBegun() {
    return members.stream().anyMatch(Member::isActive)
        && members.stream().allMatch(member -> member.era().equals(era));
  }

  /** Whether the two differ at most in what no other JVM is waiting for. */
  boolean hasMembershipOf(ArbiterRecord other) {
    return roster.equals(other.roster)
        && era.equals(other.era)
        && rollout == other.rollout
        && members.stream()
            .allMatch(one -> other.member(one.node()).filter(one::hasStatusOf).isPresent());
  }

  /** Whether ordinary writes can have led from {@code earlier} to this record. */
  boolean follows(ArbiterRecord earlier) {
    if (edition != earlier.edition || stamp.serial() <= earlier.stamp.serial()) {
      return equals(earlier);
    }
    return ceiling >= earlier.ceiling
        && rollout >= earlier.rollout
        && members.stream()
            .allMatch(now -> now.renewal() >= earlier.member(now.node()).orElse(now).renewal());
  }
}
