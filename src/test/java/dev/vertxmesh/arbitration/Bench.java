package dev.vertxmesh.arbitration;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Participants without meshes, their arbiter and their network, on time that is driven by hand. */
final class Bench implements Scheduler {

  final List<Jvm> jvms = new ArrayList<>();
  Optional<Versioned> stored = Optional.empty();
  int calls;
  int writes;
  boolean refusesUpdates;
  boolean losesAnswers;
  boolean restorable = true;
  boolean clustered = true;

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparing(Task::due).thenComparing(Task::id));
  private final Set<Long> timers = new HashSet<>();
  private final Random random = new Random(1);
  private Duration now = Duration.ZERO;
  private long ids;

  private record Task(Duration due, long id, Runnable work) {}

  /** Starts JVMs together, and lets the wait for a new record pass. */
  List<Jvm> start(int count) {
    List<Jvm> added = Stream.generate(this::launch).limit(count).toList();
    run(25);
    return added;
  }

  Jvm launch() {
    Jvm jvm = new Jvm("jvm" + jvms.size());
    jvms.add(jvm);
    jvm.participant.start();
    return jvm;
  }

  void run(int seconds) {
    Duration end = now.plusSeconds(seconds);
    while (!tasks.isEmpty() && tasks.peek().due().compareTo(end) <= 0) {
      Task task = tasks.remove();
      now = task.due();
      if (timers.remove(task.id())) {
        task.work().run();
      }
    }
    now = end;
  }

  ArbiterRecord record() {
    return ArbiterRecord.parse(stored.orElseThrow().text());
  }

  boolean hasTimers() {
    return !timers.isEmpty();
  }

  final class Jvm implements Arbiter.Session, PingChannel {

    final String node;
    final Participant participant;
    final ArbiterQuorum quorum;
    Duration latency = Duration.ofMillis(5);
    boolean hasEventBus = true;
    boolean catchesUp = true;
    private final QuorumFence fence = new QuorumFence(Bench.this);
    private Consumer<Ping> receiver = ping -> {};

    Jvm(String node) {
      this.node = node;
      Participant.Ports ports =
          new Participant.Ports(
              Bench.this, this, restorable, this, this::probe, this::nodes, fence);
      this.participant =
          new Participant(node, node, Settings.defaults(), ports, new Participant.Observer() {});
      this.quorum = participant.quorum();
      quorum.watch(this::catchUp);
    }

    /** The number of its tenure, or 0. */
    long tenure() {
      return fence.tenure().map(QuorumFence.Tenure::number).orElse(0L);
    }

    /** Starts a verticle in its tenure, and returns what stops it. */
    Runnable startVerticle() {
      return fence.tenure().orElseThrow().occupy();
    }

    void catchUp() {
      if (catchesUp && quorum.holds() && quorum.awaitsCatchUp()) {
        quorum.onCaughtUp(quorum.roster().orElseThrow());
      }
    }

    private List<String> nodes() {
      return clustered ? jvms.stream().map(jvm -> jvm.node).toList() : List.of(node);
    }

    private Jvm peer(String other) {
      return jvms.get(Integer.parseInt(other.substring("jvm".length())));
    }

    private Future<Void> probe(String other) {
      return hasEventBus && peer(other).hasEventBus
          ? Future.succeededFuture()
          : Future.failedFuture("no answer");
    }

    private <T> Future<T> remotely(Supplier<T> operation) {
      calls++;
      return delay(latency).map(arrived -> operation.get()).eventually(() -> delay(latency));
    }

    @Override
    public Future<Optional<Versioned>> read() {
      return remotely(() -> stored);
    }

    @Override
    public Future<Optional<String>> compareAndSet(Optional<String> expected, String text) {
      writes++;
      return remotely(
          () -> {
            if (refusesUpdates && expected.isPresent()) {
              throw new ArbiterConfigurationException("updates are forbidden");
            }
            if (!stored.map(Versioned::version).equals(expected)) {
              return Optional.empty();
            }
            stored = Optional.of(new Versioned("v" + ++ids, text));
            if (losesAnswers) {
              throw new IllegalStateException("the connection was reset");
            }
            return stored.map(Versioned::version);
          });
    }

    @Override
    public Future<Void> listen(Consumer<Ping> next) {
      receiver = next;
      return Future.succeededFuture();
    }

    @Override
    public void send(String other, Ping ping) {
      after(Duration.ofMillis(1), () -> peer(other).receiver.accept(ping));
    }

    @Override
    public Future<Void> close() {
      return listen(ping -> {});
    }
  }

  @Override
  public Duration now() {
    return now;
  }

  @Override
  public long epochMillis() {
    return now.toMillis();
  }

  @Override
  public long after(Duration delay, Runnable task) {
    tasks.add(new Task(now.plus(delay), ++ids, task));
    timers.add(ids);
    return ids;
  }

  @Override
  public void cancel(long timer) {
    timers.remove(timer);
  }

  @Override
  public void execute(Runnable task) {
    after(Duration.ZERO, task);
  }

  @Override
  public Executor currentExecutor() {
    return this::execute;
  }

  @Override
  public Runnable every(Duration interval, Runnable task) {
    throw new UnsupportedOperationException();
  }

  @Override
  public double jitter() {
    return random.nextDouble(-1, 1);
  }
}
