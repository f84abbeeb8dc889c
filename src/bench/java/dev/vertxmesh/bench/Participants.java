package dev.vertxmesh.bench;

import static org.awaitility.Awaitility.await;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import dev.vertxmesh.runtime.arbitration.Participant;
import dev.vertxmesh.runtime.arbitration.Ping;
import dev.vertxmesh.runtime.arbitration.PingChannel;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * The part of each JVM that talks to the arbiter, for more JVMs than one machine can run. They run
 * in real time, and exchange their pings in memory.
 */
final class Participants implements AutoCloseable {

  /** The calls to the arbiter per second. Writes include those that lose a conflict. */
  record Rates(double reads, double writes, double bytesWritten) {}

  private final Vertx vertx = Vertx.vertx();
  private final Arbiter.Session arbiter;
  private final Arbiter.Session second;
  private final Map<String, Jvm> members = new ConcurrentHashMap<>();

  Participants(Arbiter.Session arbiter, Arbiter.Session second) {
    this.arbiter = arbiter;
    this.second = second;
  }

  /** Adds members until there are {@code size}, and returns them once all have joined. */
  List<Jvm> growTo(int size) {
    while (members.size() < size) {
      new Jvm(members).start();
    }
    List<Jvm> all = List.copyOf(members.values());
    await(size + " members")
        .atMost(Application.LIMIT)
        .until(
            () ->
                all.stream()
                    .allMatch(
                        jvm ->
                            jvm.quorum.holds()
                                && !jvm.quorum.awaitsCatchUp()
                                && jvm.quorum.voters().size() == size));
    return all;
  }

  /** Adds a JVM that shares no cluster with the members. */
  Jvm addStandby() {
    Jvm standby = new Jvm(new ConcurrentHashMap<>());
    standby.start();
    await("a standby").atMost(Application.LIMIT).until(standby.quorum::isStandby);
    return standby;
  }

  /**
   * Counts the calls of these JVMs together, and fails if one gains or loses a tenure meanwhile.
   */
  static Rates measure(List<Jvm> jvms, Duration window) {
    List<Long> tenures = jvms.stream().map(Jvm::tenure).toList();
    Calls calls = new Calls();
    long begin = System.nanoTime();
    jvms.forEach(jvm -> jvm.calls = calls);
    Gauge.rest(window);
    double seconds = (System.nanoTime() - begin) / Run.SECOND;
    if (!tenures.equals(jvms.stream().map(Jvm::tenure).toList())) {
      throw new IllegalStateException("the JVMs were not at rest: a tenure has changed");
    }
    return new Rates(
        calls.reads.sum() / seconds, calls.writes.sum() / seconds, calls.bytes.sum() / seconds);
  }

  @Override
  public void close() {
    vertx.close().await();
  }

  private static final class Calls {
    final LongAdder reads = new LongAdder();
    final LongAdder writes = new LongAdder();
    final LongAdder bytes = new LongAdder();
  }

  final class Jvm implements PingChannel {
    private final String node = UUID.randomUUID().toString();
    private final Context context = Contexts.detached(vertx);
    private final Scheduler scheduler = Scheduler.of(vertx);
    private final QuorumFence fence = new QuorumFence(scheduler);
    private final Map<String, Jvm> cluster;
    private Consumer<Ping> receiver = ping -> {};
    private volatile ArbiterQuorum quorum;
    private volatile Calls calls = new Calls();

    private Jvm(Map<String, Jvm> cluster) {
      this.cluster = cluster;
    }

    private void start() {
      cluster.put(node, this);
      Contexts.on(context, this::participate).await();
    }

    private Future<Void> participate() {
      Participant.Ports ports =
          new Participant.Ports(
              scheduler,
              new CountedSession(arbiter),
              Optional.of(new CountedSession(second)),
              false,
              this,
              other -> Future.succeededFuture(),
              () -> List.copyOf(cluster.keySet()),
              fence);
      Participant participant =
          new Participant(node, node, Settings.defaults(), ports, new Participant.Observer() {});
      quorum = participant.quorum();
      quorum.watch(this::catchUp);
      return participant.start();
    }

    /** There is no store to read. */
    private void catchUp() {
      if (quorum.holds() && quorum.awaitsCatchUp()) {
        quorum.roster().ifPresent(quorum::onCaughtUp);
      }
    }

    private long tenure() {
      return fence.tenure().map(QuorumFence.Tenure::number).orElse(0L);
    }

    @Override
    public Future<Void> listen(Consumer<Ping> next) {
      receiver = next;
      return Future.succeededFuture();
    }

    @Override
    public void send(String other, Ping ping) {
      Jvm peer = cluster.get(other);
      peer.context.runOnContext(turn -> peer.receiver.accept(ping));
    }

    @Override
    public Future<Void> close() {
      return listen(ping -> {});
    }

    private final class CountedSession implements Arbiter.Session {
      private final Arbiter.Session session;

      CountedSession(Arbiter.Session session) {
        this.session = session;
      }

      @Override
      public Future<Optional<Arbiter.Versioned>> read() {
        calls.reads.increment();
        return session.read();
      }

      @Override
      public Future<Optional<String>> compareAndSet(Optional<String> expected, String text) {
        calls.writes.increment();
        calls.bytes.add(text.getBytes(StandardCharsets.UTF_8).length);
        return session.compareAndSet(expected, text);
      }

      @Override
      public Future<Void> close() {
        return session.close();
      }
    }
  }
}
