package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.FrequentCauses;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.settings.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Recognizes that many verticles of an agent fail together, and describes them as one incident. It
 * watches from a first failure on, and is dropped when it {@linkplain #isOver is over}, usually
 * without having begun. Not thread-safe.
 */
final class LocalOutage {

  /** The time between the calls of {@link #onTick}. */
  static final Duration TICK = Duration.ofSeconds(10);

  static final String BEGINNING =
      "An outage has begun in this JVM: %s verticles have failed within %s s. Their further failures and restarts are summarized"
          .formatted(FrequentCauses.OUTAGE, TICK.toSeconds());

  /** A verticle that has moved or was removed never starts here, so the wait needs a limit. */
  private static final Duration MAX_QUIET = Duration.ofMinutes(2);

  private static final int MAX_ORIGINS = 10;

  /** What the log does with an exception. */
  enum Verdict {
    /** It is no part of an outage. */
    SINGLE,
    /** It is a part of the outage, and the first with its cause. */
    NEW_CAUSE,
    COUNTED
  }

  private record Verticle(String mesh, int rank) {}

  private final Instant since;
  private final LongSupplier nanos;
  private final long first;
  private final Map<String, BitSet> downByMesh = new HashMap<>();
  private final FrequentCauses causes = new FrequentCauses();
  private final Set<Object> origins = new HashSet<>();

  /** The verticles that have begun to fail since the last tick, until they make an outage. */
  private final Set<Verticle> fresh = new HashSet<>();

  private boolean begun;
  private boolean over;
  private boolean wasSpreading;
  private long latest;
  private long summarized;
  private int downAtTick;
  private int ticks;
  private int quietTicks;

  LocalOutage(Instant firstFailure, LongSupplier nanos) {
    this.since = firstFailure.truncatedTo(ChronoUnit.SECONDS);
    this.nanos = nanos;
    this.first = nanos.getAsLong();
  }

  boolean hasBegun() {
    return begun;
  }

  /**
   * Notes an exception. Once no further verticles begin to fail, that of a healthy one is again no
   * part of the outage.
   *
   * @param origin is equal for exceptions with the same cause, whatever their texts
   * @param down whether the verticle does not work until {@link #onRecovered}
   */
  Verdict onException(String mesh, int rank, boolean down, Object origin, Cause cause) {
    boolean wasDown = downByMesh.containsKey(mesh) && downByMesh.get(mesh).get(rank);
    if (!wasDown && !isSpreading()) {
      fresh.add(new Verticle(mesh, rank));
    }
    begun |= isSpreading();
    if (begun && !wasDown && !isSpreading() && !wasSpreading) {
      return Verdict.SINGLE;
    }
    if (down) {
      downByMesh.computeIfAbsent(mesh, absent -> new BitSet()).set(rank);
    }
    causes.add(cause, 1);
    quietTicks = 0;
    latest = nanos.getAsLong();
    boolean isNew = origins.size() < MAX_ORIGINS && origins.add(origin);
    if (!begun) {
      return Verdict.SINGLE;
    }
    return isNew ? Verdict.NEW_CAUSE : Verdict.COUNTED;
  }

  private boolean isSpreading() {
    return fresh.size() >= FrequentCauses.OUTAGE;
  }

  /** Notes that ranks work, and returns whether all of them were down in this outage. */
  boolean onRecovered(String mesh, Ranks ranks) {
    BitSet down = downByMesh.get(mesh);
    long recovered = down == null ? 0 : ranks.stream().filter(down::get).count();
    if (recovered > 0) {
      latest = nanos.getAsLong();
      ranks.stream().forEach(down::clear);
      if (down.isEmpty()) {
        downByMesh.remove(mesh);
      }
    }
    return begun && recovered == ranks.size();
  }

  /** Returns a summary if one is due. The time between them doubles, so that they stay few. */
  Optional<String> onTick() {
    int down = downByMesh.values().stream().mapToInt(BitSet::cardinality).sum();
    boolean settled = down == 0 || (down < FrequentCauses.OUTAGE && down == downAtTick);
    downAtTick = down;
    wasSpreading = isSpreading();
    fresh.clear();
    over = !begun || (settled && !wasSpreading) || ++quietTicks > MAX_QUIET.dividedBy(TICK);
    if (over || Integer.bitCount(++ticks) > 1 || causes.total() == summarized) {
      return Optional.empty();
    }
    summarized = causes.total();
    return Optional.of("The outage since %s continues: %s. %s".formatted(since, down(), causes()));
  }

  /** Whether the latest tick has left nothing to watch. */
  boolean isOver() {
    return over;
  }

  String end() {
    Duration length = Duration.ofNanos(latest - first);
    return "The outage since %s is over after %s: %s. %s"
        .formatted(since, DurationText.formatForDisplay(length), down(), causes());
  }

  /** A verticle that has not returned may run in another JVM, which only its controller knows. */
  private String down() {
    return downByMesh.isEmpty()
        ? "all its verticles work again"
        : "%s of its verticles (%s) have not returned to this JVM"
            .formatted(
                downAtTick,
                LogText.firstOf(downByMesh.keySet().stream().sorted(), downByMesh.size()));
  }

  private String causes() {
    return "Its %s failures: %s".formatted(causes.total(), causes);
  }
}
