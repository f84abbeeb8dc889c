package dev.vertxmesh.serving;

import com.sun.management.GarbageCollectorMXBean;
import com.sun.management.GcInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.ObjectName;

/** Says how full the heap of this JVM is, and with what. */
public final class Heap {

  /** Its minor cycles also update the old pool, with garbage in it. */
  private static final String GENERATIONAL_ZGC = "ZGC Major Cycles";

  /** The histogram's text and the classes that fetch it need about half of this. */
  private static final long HISTOGRAM_BYTES = 6L << 20;

  private static final int HEADER_ROWS = 2;
  private static final int ROWS = 25;
  private static final int ROW_LENGTH = 150;

  private Heap() {}

  /** The bytes in use now, garbage included. */
  public static long used() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  /**
   * The share of the maximum that was in use after the latest collection of the old generation, or
   * the share in use now if that is less; empty before the first such collection.
   */
  public static Optional<Double> live() {
    try {
      long bytes = afterCollection();
      double share = (double) Math.min(bytes, used()) / Runtime.getRuntime().maxMemory();
      return bytes == 0 ? Optional.empty() : Optional.of(Math.min(1, share));
    } catch (LinkageError withoutManagement) {
      return Optional.empty();
    }
  }

  private static long afterCollection() {
    List<MemoryPoolMXBean> pools =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .toList();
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
      // Running out of memory would end the JVM, and lose the thread dump too.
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
          .map(row -> Names.harmless(row, ROW_LENGTH))
          .collect(Collectors.joining("\n"));
    } catch (JMException unsupported) {
      return "no class histogram: " + unsupported;
    }
  }

  private static long free() {
    return Runtime.getRuntime().maxMemory() - used();
  }
}
