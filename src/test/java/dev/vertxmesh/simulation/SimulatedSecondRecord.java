package dev.vertxmesh.simulation;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The second record of a {@link SimulatedArbiter}. It also follows the job's entry through both
 * records, and fails check 19 as soon as a JVM changes an entry that it has not read.
 */
final class SimulatedSecondRecord {
  private static final Pattern ENTRY =
      Pattern.compile("\"" + JobWorkload.NAME + "\":\\{\"version\":(\\d+)");
  private static final Pattern SPLIT =
      Pattern.compile("\"~second-1\":\\{\"version\":\\d+,\"text\":\"(\\d+)");

  /** Every state that the record has had, oldest first. */
  final List<Versioned> backups = new ArrayList<>();

  Optional<Versioned> current = Optional.empty();

  private final World world;
  private final Map<ApplicationJvm, Set<Long>> versionsSeen = new HashMap<>();

  private final Set<Long> versions = new HashSet<>(Set.of(0L));
  private long latest;
  private long lostAt = Long.MIN_VALUE;
  private boolean wasReplaced;

  SimulatedSecondRecord(World world) {
    this.world = world;
  }

  static boolean isSplit(Optional<Versioned> first) {
    return number(SPLIT, first) > 0;
  }

  private static long number(Pattern pattern, Optional<Versioned> record) {
    return record
        .map(Versioned::text)
        .map(pattern::matcher)
        .filter(Matcher::find)
        .map(found -> Long.parseLong(found.group(1)))
        .orElse(0L);
  }

  String write(ApplicationJvm client, String text) {
    Versioned next = new Versioned(Integer.toString(backups.size() + 1), text);
    backups.add(next);
    current = Optional.of(next);
    if (world.history.isTraced()) {
      world.history.trace(client + " writes the second record " + next);
    }
    return next.version();
  }

  void replace(Optional<Versioned> state) {
    wasReplaced |= !state.equals(current);
    current = state;
  }

  /** Notes what a JVM has read in either record. */
  void onRead(ApplicationJvm client, Optional<Versioned> record) {
    seenBy(client).add(number(ENTRY, record));
  }

  /** Judges a write of the first record. */
  void onWrite(ApplicationJvm client, Optional<Versioned> before, Optional<Versioned> after) {
    long written = number(ENTRY, after);
    long stored = Math.max(number(ENTRY, before), isSplit(before) ? number(ENTRY, current) : 0);
    if (versions.add(written)) {
      if (!seenBy(client).contains(latest)) {
        onChangeOfUnreadEntry(client, before, stored);
      }
      latest = written;
    }
    seenBy(client).add(written);
  }

  private void onChangeOfUnreadEntry(
      ApplicationJvm client, Optional<Versioned> before, long stored) {
    if (wasReplaced && stored != latest && !isKnownToAMember(before)) {
      lostAt = world.timeline.now();
    } else if (stored == latest) {
      world.fail(Invariant.JOBS, "a JVM changes an entry that it has not read", client);
    }
  }

  private boolean isKnownToAMember(Optional<Versioned> first) {
    return versionsSeen.entrySet().stream()
        .filter(seen -> seen.getValue().contains(latest))
        .anyMatch(
            seen -> first.filter(text -> SimulatedArbiter.lists(text, seen.getKey())).isPresent());
  }

  private Set<Long> seenBy(ApplicationJvm client) {
    return versionsSeen.computeIfAbsent(client, first -> new HashSet<>(Set.of(0L)));
  }

  /**
   * Whether a job may have continued without a claim of that time: because this record has lost it
   * and no member knew it.
   */
  boolean mayHaveLostClaimOf(long time) {
    return time <= lostAt;
  }
}
