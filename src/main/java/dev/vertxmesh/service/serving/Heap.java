package dev.vertxmesh.service.serving;

import com.sun.management.GarbageCollectorMXBean;
import com.sun.management.GcInfo;
import dev.vertxmesh.model.verdict.Liveness;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;

/** Measures the heap usage of this JVM, and finds the classes that occupy it. */
public final class Heap {

  /**
   * The major collector of generational ZGC. It is read directly, because minor cycles also update
   * the old pool's usage, garbage included.
   */
  private static final String GENERATIONAL_ZGC = "ZGC Major Cycles";

  /**
   * The free heap that a histogram requires. Its text and the classes that fetch it need about half
   * of this.
   */
  private static final long HISTOGRAM_BYTES = 6L << 20;

  private static final int HEADER_ROWS = 2;
  private static final int ROWS = 25;
  private static final int ROW_LENGTH = 150;

  /** The shortest period over which the pauses of the collector are summed. */
  private static final Duration PERIOD = Duration.ofSeconds(5);

  private static long periodStart;

  /** The total GC pause time at the start of the current period; null before the first period. */
  private static Duration earlierPauses;

  private static boolean thrashed;

  private Heap() {}

  /** The bytes in use now, garbage included. */
  public static long used() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  /**
   * The share of the maximum that was in use after the latest collection of the old generation, or
   * the share in use now if that is less; empty before the first such collection.
   *
   * <p>The JVM does not report how much of that is softly referenced, but it frees that part when
   * it needs the room. So a full heap is reported only while the JVM thrashes, and then with the
   * share in use now, because G1 does not collect an old generation that has no garbage.
   */
  public static Optional<Double> live() {
    try {
      List<MemoryPoolMXBean> pools =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getType() == MemoryType.HEAP)
              .toList();
      boolean thrashes = isThrashing();
      long bytes = thrashes ? used() : Math.min(afterCollection(pools), used());
      return Optional.of(Math.min(1, (double) bytes / capacity(pools)))
          .filter(share -> share > 0 && (thrashes || share < Liveness.FULL));
    } catch (LinkageError withoutManagement) {
      return Optional.empty();
    }
  }

  /** Whether the collector has paused the application for more than half of the latest period. */
  private static synchronized boolean isThrashing() {
    long now = System.nanoTime();
    if (earlierPauses == null || now - periodStart >= PERIOD.toNanos()) {
      Duration pauses = pauses();
      thrashed =
          earlierPauses != null && 2 * pauses.minus(earlierPauses).toNanos() > now - periodStart;
      earlierPauses = pauses;
      periodStart = now;
    }
    return thrashed;
  }

  /**
   * Returns the total pause time of the collectors. The cycles of ZGC and Shenandoah run beside the
   * application, so they do not count as pauses.
   */
  private static Duration pauses() {
    return Duration.ofMillis(
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .mapToLong(collector -> collector.getCollectionTime())
            .sum());
  }

  /**
   * Returns the usable heap size. Survivor spaces are excluded, because those of a fixed size hold
   * nothing once the rest is full.
   */
  private static long capacity(List<MemoryPoolMXBean> pools) {
    long sum = 0;
    for (MemoryPoolMXBean pool : pools) {
      long limit = pool.getUsage().getMax();
      sum += pool.getName().contains("Survivor") ? 0 : Math.max(0, limit);
    }
    long maximum = Runtime.getRuntime().maxMemory();
    return sum == 0 ? maximum : Math.min(sum, maximum);
  }

  private static long afterCollection(List<MemoryPoolMXBean> pools) {
    for (Object bean : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (bean instanceof GarbageCollectorMXBean collector
          && collector.getName().equals(GENERATIONAL_ZGC)) {
        GcInfo major = collector.getLastGcInfo();
        return major == null
            ? 0
            : pools.stream()
                .mapToLong(pool -> bytes(major.getMemoryUsageAfterGc().get(pool.getName())))
                .sum();
      }
    }
    long all = 0;
    long old = 0;
    for (MemoryPoolMXBean pool : pools) {
      long bytes = bytes(pool.getCollectionUsage());
      all += bytes;
      old += pool.getName().contains("Eden") || pool.getName().contains("Survivor") ? 0 : bytes;
    }
    return old == 0 ? 0 : all;
  }

  private static long bytes(MemoryUsage usage) {
    return usage == null ? 0 : usage.getUsed();
  }

  /** The classes with most live bytes, or why they are unknown. Blocks for a full collection. */
  static String histogram() {
    if (free() < HISTOGRAM_BYTES) {
      System.gc();
    }
    if (free() < HISTOGRAM_BYTES) {
      // Running out of memory would terminate the JVM, and lose the thread dump too.
      return "no class histogram: only " + (free() >> 10) + " KB of the heap are free";
    }
    try {
      Object text =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "gcClassHistogram",
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
      return text.toString()
          .lines()
          .limit(HEADER_ROWS + ROWS)
          .map(row -> Names.sanitize(row, ROW_LENGTH))
          .collect(Collectors.joining("\n"));
    } catch (JMException unsupported) {
      return "no class histogram: " + unsupported;
    }
  }

  private static long free() {
    return Runtime.getRuntime().maxMemory() - used();
  }
}
