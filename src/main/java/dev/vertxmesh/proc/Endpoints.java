package dev.vertxmesh.proc;

import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The consumers and servers of one actor and its child verticles, and the requests that they
 * handle. Only an actor that has any gets an instance. Thread-safe.
 */
final class Endpoints {

  private static final int FIRST_PRUNING = 16;
  private static final int MAX_LISTED = 100;

  private final Consumer<Throwable> reporter;
  private final Set<TrackedConsumer> consumers = new HashSet<>();
  private final List<TrackedServer> servers = new ArrayList<>();
  private final List<Future<?>> starting = new ArrayList<>();
  private final LongAdder requests = new LongAdder();
  private final LongAdder failures = new LongAdder();
  private final AtomicInteger openMessages = new AtomicInteger();
  private final AtomicInteger connections = new AtomicInteger();
  private final List<Supplier<Future<?>>> held = new ArrayList<>();
  private boolean holding;
  private int pruneAt = FIRST_PRUNING;
  private boolean started;
  private Optional<Throwable> listenFailure = Optional.empty();
  private volatile boolean remoteActivity;

  /**
   * {@code reporter} receives the failures of {@code listen()} that do not fail the start. If
   * {@code holding}, servers get no connections before {@link #release}.
   */
  Endpoints(boolean started, boolean holding, Consumer<Throwable> reporter) {
    this.holding = holding;
    this.started = started;
    this.reporter = reporter;
  }

  void add(TrackedConsumer consumer) {
    awaitAtStart(consumer.consumer().completion());
    synchronized (this) {
      consumers.add(consumer);
      if (consumers.size() >= pruneAt) {
        consumers.removeIf(known -> !known.consumer().isRegistered());
        pruneAt = Math.max(FIRST_PRUNING, 2 * consumers.size());
      }
    }
  }

  synchronized void add(TrackedServer server) {
    servers.removeIf(known -> known == server || !known.isListening());
    servers.add(server);
    if (started) {
      listenFailure = Optional.empty();
    }
  }

  synchronized List<TrackedConsumer> consumers() {
    return consumers.stream().filter(known -> known.consumer().isRegistered()).toList();
  }

  synchronized List<TrackedServer> servers() {
    return servers.stream().filter(TrackedServer::isListening).toList();
  }

  // Starting

  /** The actor is not ready before {@code step} completes, even if its start() does not wait. */
  synchronized void awaitAtStart(Future<?> step) {
    if (!started) {
      starting.add(step);
    }
  }

  synchronized void onListenFailure(Throwable failure) {
    listenFailure = Optional.of(failure);
    if (started) {
      reporter.accept(failure);
    }
  }

  /** Why the actor has no server, if it has tried to start one. */
  synchronized Optional<Throwable> listenFailure() {
    return listenFailure.filter(failure -> servers().isEmpty());
  }

  /** Completes when everything that start() began has; fails with {@link #listenFailure}. */
  synchronized Future<Void> ready() {
    starting.removeIf(Future::isComplete);
    if (!starting.isEmpty()) {
      return Future.join(List.copyOf(starting)).transform(done -> ready());
    }
    started = true;
    if (listenFailure().isPresent()) {
      return Future.failedFuture(listenFailure.orElseThrow());
    }
    listenFailure.ifPresent(reporter);
    return Future.succeededFuture();
  }

  synchronized boolean isHolding() {
    return holding;
  }

  /** Runs {@code bind} at the release, or now if that has happened. */
  synchronized void onRelease(Supplier<Future<?>> bind) {
    if (holding) {
      held.add(bind);
    } else {
      bind.get().onFailure(this::onListenFailure);
    }
  }

  /** Lets the servers listen; completes when they do. */
  synchronized Future<?> release() {
    holding = false;
    List<Future<?>> binds = held.stream().<Future<?>>map(Supplier::get).toList();
    held.clear();
    return Future.all(binds);
  }

  // Traffic

  /** Counts the open connections of the sockets that this actor has bound. */
  AtomicInteger connections() {
    return connections;
  }

  /** The messages and connections that a stop would interrupt, once idle ones have closed. */
  int inFlight() {
    return openMessages.get() + connections.get();
  }

  void onRequest() {
    requests.increment();
  }

  void onFailure() {
    failures.increment();
  }

  void onMessage() {
    onRequest();
    openMessages.incrementAndGet();
  }

  void onMessageDone(boolean remote) {
    if (remote && !remoteActivity) {
      remoteActivity = true;
    }
    openMessages.decrementAndGet();
  }

  boolean hasOpenMessages() {
    return openMessages.get() > 0;
  }

  /** Whether a message from another node was completed since the previous call. */
  boolean pollRemoteActivity() {
    boolean active = remoteActivity;
    if (active) {
      remoteActivity = false;
    }
    return active;
  }

  /** Sums up what the given actors of a mesh serve. */
  static Traffic traffic(String mesh, List<Endpoints> actors, Optional<String> unhealthy) {
    List<Integer> ports =
        actors.stream()
            .flatMap(actor -> actor.servers().stream())
            .map(TrackedServer::port)
            .filter(port -> port > 0)
            .distinct()
            .sorted()
            .limit(MAX_LISTED)
            .toList();
    List<String> addresses =
        actors.stream()
            .flatMap(actor -> actor.consumers().stream())
            .filter(known -> !known.isLocal())
            .map(known -> known.consumer().address())
            .filter(address -> !SupervisedEventBus.isInbox(address))
            .distinct()
            .sorted()
            .limit(MAX_LISTED)
            .toList();
    long failures = actors.stream().mapToLong(actor -> actor.failures.sum()).sum();
    long requests = actors.stream().mapToLong(actor -> actor.requests.sum()).sum();
    Optional<String> notListening =
        actors.stream()
            .flatMap(actor -> actor.listenFailure().stream())
            .map(Throwable::toString)
            .findFirst();
    return new Traffic(
        mesh,
        ports,
        addresses,
        Math.max(requests, failures),
        failures,
        unhealthy.or(() -> notListening));
  }
}
