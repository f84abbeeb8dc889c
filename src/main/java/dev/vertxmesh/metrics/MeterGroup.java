package dev.vertxmesh.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Meters that have some tags in common, and are removed together. */
final class MeterGroup {

  /** The buckets for work that may take hours. */
  static final List<Duration> LONG_BUCKETS =
      Stream.of(1, 10, 60, 300, 900, 3_600, 14_400).map(Duration::ofSeconds).toList();

  private static final List<Duration> BUCKETS =
      Stream.of(1, 5, 25, 100, 500, 1_000, 5_000, 30_000).map(Duration::ofMillis).toList();

  private final MeterRegistry registry;
  private final Tags tags;
  private final Collection<Meter> meters = new ConcurrentLinkedQueue<>();

  MeterGroup(MeterRegistry registry, Tags tags) {
    this.registry = registry;
    this.tags = tags;
  }

  Counter counter(MeshMetric metric, String... extraTags) {
    return track(
        Counter.builder(metric.id())
            .description(metric.meaning())
            .baseUnit(metric.baseUnit())
            .tags(tags.and(extraTags))
            .register(registry));
  }

  /** Registers a counter that keeps only a weak reference to {@code source}. */
  <T> void counter(MeshMetric metric, T source, ToDoubleFunction<T> count) {
    track(
        FunctionCounter.builder(metric.id(), source, count)
            .description(metric.meaning())
            .tags(tags)
            .register(registry));
  }

  /** Registers a gauge that keeps a strong reference to {@code source}. */
  <T> void gauge(MeshMetric metric, T source, ToDoubleFunction<T> value, String... extraTags) {
    track(
        Gauge.builder(metric.id(), source, value)
            .description(metric.meaning())
            .baseUnit(metric.baseUnit())
            .tags(tags.and(extraTags))
            .strongReference(true)
            .register(registry));
  }

  /** Registers a gauge that is backed by the returned integer. */
  AtomicInteger level(MeshMetric metric, String... extraTags) {
    AtomicInteger level = new AtomicInteger();
    gauge(metric, level, AtomicInteger::get, extraTags);
    return level;
  }

  Timer timer(MeshMetric metric, String... extraTags) {
    return timer(metric, BUCKETS, extraTags);
  }

  Timer timer(MeshMetric metric, List<Duration> buckets, String... extraTags) {
    return track(
        Timer.builder(metric.id())
            .description(metric.meaning())
            .serviceLevelObjectives(buckets.toArray(Duration[]::new))
            .tags(tags.and(extraTags))
            .register(registry));
  }

  MultiGauge multiGauge(MeshMetric metric) {
    return MultiGauge.builder(metric.id())
        .description(metric.meaning())
        .baseUnit(metric.baseUnit())
        .tags(tags)
        .register(registry);
  }

  private <M extends Meter> M track(M meter) {
    meters.add(meter);
    return meter;
  }

  void removeAll() {
    meters.forEach(registry::remove);
    meters.clear();
  }
}
