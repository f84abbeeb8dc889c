package dev.vertxmesh.metrics;

import dev.vertxmesh.metrics.MeshMetric.Label;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.StoreMessages.Backlog;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.AgentMetrics.ProcSample;
import dev.vertxmesh.settings.UserText;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** Records the reports of agents and controllers in Micrometer meters. */
final class NodeMeters implements AgentMetrics {

  private final MeterRegistry registry;
  private final Counter reconciliations;
  private final Counter corrections;
  private final CallTimers calls;
  private final Map<String, MeshMeters> meshes = new ConcurrentHashMap<>();
  private final Map<String, HostMeters> hosts = new ConcurrentHashMap<>();

  NodeMeters(MeterRegistry registry) {
    this.registry = registry;
    MeterGroup group = new MeterGroup(registry, Tags.empty());
    this.reconciliations = group.counter(MeshMetric.RECONCILIATIONS);
    this.corrections = group.counter(MeshMetric.CORRECTIONS);
    this.calls = new CallTimers(registry);
  }

  /**
   * Creates the meters of a mesh. A mesh that reuses the name of a terminated one starts from 0.
   */
  @Override
  public ControllerMetrics mesh(String mesh, boolean resident) {
    return meshes.compute(
        mesh,
        (name, earlier) -> {
          if (earlier != null) {
            earlier.removeMeters();
          }
          return new MeshMeters(registry, name, resident, closed -> meshes.remove(name, closed));
        });
  }

  @Override
  public Runnable host(
      String host,
      int maxProcs,
      int leftovers,
      BooleanSupplier majority,
      Supplier<Future<List<ProcSample>>> procs) {
    HostMeters meters =
        hosts.compute(
            host,
            (name, earlier) -> {
              if (earlier != null) {
                earlier.removeMeters();
              }
              return new HostMeters(registry, name, maxProcs, leftovers, majority, procs);
            });
    return () -> {
      meters.removeMeters();
      hosts.remove(host, meters);
    };
  }

  @Override
  public Runnable application(String host, String version) {
    MeterGroup group = new MeterGroup(registry, Tags.of(Label.HOST.text(), host));
    group.level(MeshMetric.APPLICATION_VERSION, Label.VERSION.text(), version).set(1);
    return group::removeAll;
  }

  @Override
  public JobMetrics job(String name, DoubleSupplier overdueSeconds) {
    MeterGroup group = new MeterGroup(registry, Tags.of(Label.MESH.text(), name));
    group.gauge(MeshMetric.JOB_OVERDUE, overdueSeconds, DoubleSupplier::getAsDouble);
    Map<RunReport.Outcome, Counter> runs = new EnumMap<>(RunReport.Outcome.class);
    for (RunReport.Outcome outcome : EnumSet.complementOf(EnumSet.of(RunReport.Outcome.RUNNING))) {
      runs.put(
          outcome, group.counter(MeshMetric.JOB_RUNS, Label.OUTCOME.text(), UserText.of(outcome)));
    }
    Timer duration = group.timer(MeshMetric.JOB_DURATION, MeterGroup.LONG_BUCKETS);
    return new JobMetrics() {
      @Override
      public void ran(Duration time) {
        duration.record(time);
      }

      @Override
      public void count(RunReport.Outcome outcome) {
        Optional.ofNullable(runs.get(outcome)).ifPresent(Counter::increment);
      }

      @Override
      public void close() {
        group.removeAll();
      }
    };
  }

  @Override
  public Runnable entities(String name, Supplier<EntityCounts> counts) {
    MeterGroup group = new MeterGroup(registry, Tags.of(Label.MESH.text(), name));
    // The gauge keeps the source of the counters from being collected.
    group.gauge(MeshMetric.ENTITIES, counts, now -> now.get().active());
    group.counter(MeshMetric.ENTITY_STARTS, counts, now -> now.get().starts());
    group.counter(MeshMetric.ENTITY_STOPS, counts, now -> now.get().stops());
    group.counter(MeshMetric.ENTITY_FAILURES, counts, now -> now.get().failures());
    return group::removeAll;
  }

  @Override
  public WriteMetrics writes(String name) {
    MeterGroup group = new MeterGroup(registry, Tags.of(Label.MESH.text(), name));
    Timer successes = group.timer(MeshMetric.ENTITY_WRITES, Label.OUTCOME.text(), "stored");
    Timer failures = group.timer(MeshMetric.ENTITY_WRITES, Label.OUTCOME.text(), "failed");
    return new WriteMetrics() {
      @Override
      public void record(boolean stored, long nanos) {
        (stored ? successes : failures).record(nanos, TimeUnit.NANOSECONDS);
      }

      @Override
      public void close() {
        group.removeAll();
      }
    };
  }

  @Override
  public Runnable storedCalls(String name, Supplier<Optional<Backlog>> backlog) {
    MeterGroup group = new MeterGroup(registry, Tags.of(Label.MESH.text(), name));
    group.gauge(
        MeshMetric.STORED_CALLS_OVERDUE,
        backlog,
        now -> now.get().map(known -> known.oldestDue().toMillis() / 1e3).orElse(Double.NaN));
    group.gauge(
        MeshMetric.STORED_CALLS_FAILING,
        backlog,
        now -> now.get().map(known -> (double) known.failing()).orElse(Double.NaN));
    return group::removeAll;
  }

  @Override
  public CallMetrics calls(Vertx vertx, String name) {
    return calls.open(vertx, name);
  }

  @Override
  public void reconciled(int corrected) {
    reconciliations.increment();
    corrections.increment(corrected);
  }

  Future<?> sample() {
    return Future.join(hosts.values().stream().map(HostMeters::sample).toList()).otherwiseEmpty();
  }

  /** The meters of one mesh. Every series exists from the start, at 0. */
  private static final class MeshMeters implements AgentMetrics.ControllerMetrics {

    private final Consumer<MeshMeters> onClose;
    private final MeterGroup group;
    private final Map<Status, AtomicInteger> ranks = new EnumMap<>(Status.class);
    private final Map<DetectedBy, Counter> failures = new EnumMap<>(DetectedBy.class);
    private final Counter escapes;
    private final Timer restarts;
    private final Timer noticeLatency;
    private final Counter ownerAbandoned;
    private final Timer pollDuration;
    private final Counter pollMisses;
    private final Counter stalls;
    private final AtomicInteger desired;
    private final AtomicInteger givenUp;
    private final AtomicInteger unreachable;
    private final AtomicInteger subscribers;

    /** Present for a mesh with keys, from its first plan on. */
    private volatile Optional<KeyMeters> keys = Optional.empty();

    private volatile boolean removed;

    /** The age of the lease in seconds. It also grows while the controller hangs. */
    private final AtomicReference<DoubleSupplier> leaseAge = new AtomicReference<>(() -> 0);

    MeshMeters(
        MeterRegistry registry, String mesh, boolean resident, Consumer<MeshMeters> onClose) {
      this.onClose = onClose;
      this.group = new MeterGroup(registry, Tags.of(Label.MESH.text(), mesh));
      for (DetectedBy cause : DetectedBy.values()) {
        failures.put(
            cause, group.counter(MeshMetric.FAILURES, Label.CAUSE.text(), UserText.of(cause)));
      }
      this.escapes = group.counter(MeshMetric.ESCAPES);
      this.restarts = group.timer(MeshMetric.RESTARTS);
      this.noticeLatency = group.timer(MeshMetric.NOTICE_LATENCY);
      this.ownerAbandoned = group.counter(MeshMetric.OWNER_ABANDONED);
      this.pollDuration = group.timer(MeshMetric.POLL_DURATION);
      this.pollMisses = group.counter(MeshMetric.POLL_MISSES);
      this.stalls = group.counter(MeshMetric.STALLS);
      for (Status status : Status.values()) {
        ranks.put(status, group.level(MeshMetric.RANKS, Label.STATUS.text(), status.text()));
      }
      this.desired =
          group.level(MeshMetric.RANKS_DESIRED, Label.RESIDENT.text(), Boolean.toString(resident));
      this.givenUp = group.level(MeshMetric.RANKS_GIVEN_UP);
      this.unreachable = group.level(MeshMetric.RANKS_UNREACHABLE);
      this.subscribers = group.level(MeshMetric.SUBSCRIBERS);
      group.gauge(MeshMetric.LEASE_AGE, leaseAge, age -> age.get().getAsDouble());
    }

    @Override
    public void ranks(ToIntFunction<Status> count) {
      ranks.forEach((status, shown) -> shown.set(count.applyAsInt(status)));
    }

    @Override
    public void unreachable(int count) {
      unreachable.set(count);
    }

    @Override
    public void desiredAndGivenUp(int toRun, int notRestarted) {
      desired.set(toRun);
      givenUp.set(notRestarted);
    }

    @Override
    public void failed(DetectedBy cause, int count) {
      failures.get(cause).increment(count);
    }

    @Override
    public void escaped(int count) {
      escapes.increment(count);
    }

    @Override
    public void restarted(Duration away) {
      restarts.record(away);
    }

    @Override
    public void acknowledged(Duration after) {
      noticeLatency.record(after);
    }

    @Override
    public void subscribers(int count) {
      subscribers.set(count);
    }

    @Override
    public void ownerGivenUp() {
      ownerAbandoned.increment();
    }

    @Override
    public void round(boolean late, Duration age) {
      stalls.increment(late ? 1 : 0);
      long renewed = System.nanoTime() - age.toNanos();
      leaseAge.set(age.isZero() ? () -> 0 : () -> (System.nanoTime() - renewed) / 1e9);
    }

    @Override
    public void answered(Duration after) {
      pollDuration.record(after);
    }

    @Override
    public void unanswered() {
      pollMisses.increment();
    }

    @Override
    public void keys(int failing, List<String> named, boolean unreadable) {
      if (!removed) {
        keys =
            keys.or(
                () ->
                    Optional.of(
                        new KeyMeters(
                            group.level(MeshMetric.KEYS_FAILING),
                            group.multiGauge(MeshMetric.KEY_FAILING),
                            group.level(MeshMetric.KEYS_UNREADABLE))));
        keys.orElseThrow().set(failing, named, unreadable);
      }
    }

    void removeMeters() {
      removed = true;
      keys.ifPresent(meters -> meters.set(0, List.of(), false));
      group.removeAll();
    }

    @Override
    public void close() {
      removeMeters();
      onClose.accept(this);
    }
  }

  private record KeyMeters(AtomicInteger failing, MultiGauge named, AtomicInteger unreadable) {

    void set(int count, List<String> keys, boolean isUnreadable) {
      failing.set(count);
      named.register(
          keys.stream()
              .<Row<?>>map(key -> Row.of(Tags.of(Label.KEY.text(), LogText.escape(key)), 1))
              .toList());
      unreadable.set(isUnreadable ? 1 : 0);
    }
  }

  /** The meters of one host agent. Its procs are read only on request. */
  private static final class HostMeters {

    private final Supplier<Future<List<ProcSample>>> procs;

    private final MeterGroup group;
    private final MultiGauge counts;
    private final MultiGauge memory;

    HostMeters(
        MeterRegistry registry,
        String host,
        int maxProcs,
        int leftovers,
        BooleanSupplier majority,
        Supplier<Future<List<ProcSample>>> procs) {
      this.procs = procs;
      this.group = new MeterGroup(registry, Tags.of(Label.HOST.text(), host));
      group.counter(MeshMetric.LEFTOVERS).increment(leftovers);
      group.gauge(MeshMetric.PROCS_MAX, maxProcs, Integer::doubleValue);
      group.gauge(MeshMetric.MAJORITY, majority, holds -> holds.getAsBoolean() ? 1 : 0);
      this.counts = group.multiGauge(MeshMetric.PROCS);
      this.memory = group.multiGauge(MeshMetric.PROC_MEMORY);
    }

    /** Samples the procs. A failure clears the gauges, so that they show no stale values. */
    Future<Void> sample() {
      return procs
          .get()
          .onSuccess(this::updateGauges)
          .onFailure(failure -> clearGauges())
          .mapEmpty();
    }

    private void updateGauges(List<ProcSample> samples) {
      List<Status> statuses = samples.stream().map(ProcSample::status).toList();
      List<Row<?>> countRows = new ArrayList<>();
      for (Status status : Status.values()) {
        Tags tags = Tags.of(Label.STATUS.text(), status.text());
        countRows.add(Row.of(tags, Collections.frequency(statuses, status)));
      }
      Map<Tags, Long> bytes = new HashMap<>();
      for (ProcSample proc : samples) {
        String rank = Integer.toString(proc.rank());
        Tags tags = Tags.of(Label.MESH.text(), proc.mesh(), Label.RANK.text(), rank);
        proc.residentBytes().ifPresent(resident -> bytes.merge(tags, resident, Math::max));
      }
      List<Row<?>> memoryRows = new ArrayList<>();
      bytes.forEach((tags, resident) -> memoryRows.add(Row.of(tags, resident)));
      counts.register(countRows, true);
      memory.register(memoryRows, true);
    }

    void removeMeters() {
      group.removeAll();
      clearGauges();
    }

    private void clearGauges() {
      counts.register(List.of(), true);
      memory.register(List.of(), true);
    }
  }
}
