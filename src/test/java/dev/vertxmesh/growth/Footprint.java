package dev.vertxmesh.growth;

import com.fasterxml.jackson.core.util.InternCache;
import dev.vertxmesh.protocol.Json;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * What a JVM retains.
 *
 * @param histogram the live objects of each class, kept as one text so that it adds few itself
 */
public record Footprint(String histogram, int meters) {

  private static final Pattern ROW = Pattern.compile("(?m)^ *\\d+: +(\\d+) +\\d+ +(\\S+)");

  /** What the JDK and Jackson create as code gets hot, or runs for the first time. */
  private static final Pattern OF_CODE =
      Pattern.compile(
          "(\\[L)?(java\\.lang\\.(Class|invoke|reflect)|jdk\\.internal|com\\.fasterxml).*");

  /** Collects the garbage, and counts the rest. */
  public static Footprint measure(MeterRegistry registry) {
    // Jackson keeps up to 280 names of fields, such as the ids of keys, and then drops them all.
    InternCache.instance.clear();
    shareFirstMapper();
    try {
      Object histogram =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  "gcClassHistogram",
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
      return new Footprint((String) histogram, registry.getMeters().size());
    } catch (JMException unsupported) {
      throw new IllegalStateException(unsupported);
    }
  }

  /**
   * {@link Json} adds a slot with a mapper when threads read at the same moment. That mapper builds
   * its own deserializer whenever a collision first brings it a type, which can be in any cycle. So
   * each slot gets the readers of the first. The slots stay, and count if they accumulate.
   */
  private static void shareFirstMapper() {
    try {
      Object readers = open(Json.class, "READERS").get(null);
      Queue<?> slots = (Queue<?>) open(readers.getClass(), "slots").get(readers);
      for (Object slot : slots) {
        awaitRelease((AtomicBoolean) open(slot.getClass(), "inUse").get(slot));
        for (String name : List.of("strict", "anyFields", "anyValues")) {
          Field reader = open(slot.getClass(), name);
          reader.set(slot, reader.get(slots.element()));
        }
      }
    } catch (ReflectiveOperationException missing) {
      throw new IllegalStateException(missing);
    }
  }

  /** A slot that stays in use is a leaked mapper, however few objects it has now. */
  private static void awaitRelease(AtomicBoolean inUse) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
    while (inUse.get()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("A JSON mapper was not released within 10 s");
      }
      Thread.onSpinWait();
    }
  }

  private static Field open(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /**
   * The classes, and "meters", that have gained at least {@code limit} both before and after the
   * {@code middle}, each with its whole gain. What is loaded or cached once gains in only one half.
   */
  public static Map<String, Long> growth(
      Footprint first, Footprint middle, Footprint last, long limit) {
    Map<String, Long> before = first.objects();
    Map<String, Long> between = middle.objects();
    Map<String, Long> growth = new TreeMap<>();
    last.objects()
        .forEach(
            (type, count) -> {
              long start = before.getOrDefault(type, 0L);
              long halfway = between.getOrDefault(type, 0L);
              if (halfway - start >= limit && count - halfway >= limit) {
                growth.put(type, count - start);
              }
            });
    return growth;
  }

  /** The number of live objects, by the name of their class. */
  Map<String, Long> objects() {
    Map<String, Long> objects = new HashMap<>();
    ROW.matcher(histogram)
        .results()
        .filter(row -> !OF_CODE.matcher(row.group(2)).matches())
        .forEach(row -> objects.merge(row.group(2), Long.valueOf(row.group(1)), Long::sum));
    if (objects.isEmpty()) {
      throw new IllegalStateException("this is no histogram: " + histogram);
    }
    objects.put("meters", (long) meters);
    return objects;
  }
}
