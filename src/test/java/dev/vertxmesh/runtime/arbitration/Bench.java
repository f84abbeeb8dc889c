package dev.vertxmesh.runtime.arbitration;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.registry.Neighbours;
import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Participants without meshes, their arbiter and their network, on time that is driven by hand. */
final class Bench extends ManualScheduler {

  final List<Jvm> jvms = new ArrayList<>();
  Optional<Versioned> stored = Optional.empty();
  Optional<Versioned> second = Optional.empty();
  int secondCalls;
  int secondWrites;
  int calls;
  int writes;
  boolean refusesUpdates;
  boolean losesAnswers;
  boolean provesTermination;
  boolean restorable = true;
  boolean clustered = true;

  /** Whether the JVMs that start from now on are refused the second record. */
  boolean refusesSecond;

  private long versions;
  private Duration suspended = Duration.ZERO;

  /** Lets time pass while the timers and the clocks of the fences stand still. */
  void suspend(Duration time) {
    suspended = suspended.plus(time);
  }

  @Override
  public Duration now() {
    return super.now().plus(suspended);
  }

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

  ArbiterRecord record() {
    return ArbiterRecord.parse(stored.orElseThrow().text());
  }

  final class Jvm implements Arbiter.Session, PingChannel, Participant.Observer {

    final String node;
    final Participant participant;
    final ArbiterQuorum quorum;
    Duration latency = Duration.ofMillis(5);
    boolean hasEventBus = true;
    boolean catchesUp = true;
    List<String> terminatedNeighbours = List.of();
    Optional<Duration> voteDeadline = Optional.empty();

    /** Comes between each call for the second record and its answer. */
    Supplier<Future<Void>> secondAccess = Future::succeededFuture;

    /** What it reads instead of the second record, as from a replica. */
    Optional<Optional<Versioned>> secondReplica = Optional.empty();

    private final QuorumFence fence = new QuorumFence(() -> now().minus(suspended));
    private boolean crashed;
    private Consumer<Ping> receiver = ping -> {};

    Jvm(String node) {
      this.node = node;
      Optional<Arbiter.Session> other = Optional.of(new SecondSession());
      if (refusesSecond) {
        secondAccess = () -> Future.failedFuture(new ArbiterConfigurationException("forbidden"));
      }
      Participant.Ports ports =
          new Participant.Ports(
              Bench.this, this, other, restorable, this, this::probe, this::nodes, fence);
      this.participant = new Participant(node, node, Settings.defaults(), ports, this);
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

    /** Makes no further call, and sends no ping. */
    void crash() {
      latency = Duration.ofDays(1);
      crashed = true;
    }

    @Override
    public Optional<Duration> onStanding(Standing standing) {
      return voteDeadline;
    }

    @Override
    public void onPulse(Neighbours neighbours) {
      terminatedNeighbours = neighbours.terminated();
    }

    @Override
    public Optional<String> identity() {
      return Optional.of(node).filter(any -> provesTermination);
    }

    @Override
    public Future<Set<String>> terminated(Set<String> suspects) {
      return remotely(
          () -> suspects.stream().filter(other -> peer(other).crashed).collect(Collectors.toSet()));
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
            stored = Optional.of(new Versioned("v" + ++versions, text));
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
      if (!crashed) {
        after(Duration.ofMillis(1), () -> peer(other).receiver.accept(ping));
      }
    }

    @Override
    public Future<Void> close() {
      return listen(ping -> {});
    }

    private final class SecondSession implements Arbiter.Session {

      private <T> Future<T> call(Supplier<T> operation) {
        secondCalls++;
        return secondAccess.get().compose(allowed -> delay(latency)).map(due -> operation.get());
      }

      @Override
      public Future<Optional<Versioned>> read() {
        return call(() -> secondReplica.orElse(second));
      }

      @Override
      public Future<Optional<String>> compareAndSet(Optional<String> expected, String text) {
        secondWrites++;
        return call(
            () -> {
              if (!second.map(Versioned::version).equals(expected)) {
                return Optional.empty();
              }
              second = Optional.of(new Versioned("v" + ++versions, text));
              return second.map(Versioned::version);
            });
      }

      @Override
      public Future<Void> close() {
        return Future.succeededFuture();
      }
    }
  }
}
