package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.proc.restart.Receiver;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.service.serving.Call;
import dev.vertxmesh.service.serving.Recorder;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The consumers and servers of one actor and its child verticles, and the requests that they
 * handle. Only an actor that has any gets an instance. Thread-safe.
 */
public final class Endpoints {

  /** A plain request does not carry its timeout, so it counts as having the default of Vert.x. */
  public static final Duration REQUEST_TIMEOUT = Duration.ofMillis(DeliveryOptions.DEFAULT_TIMEOUT);

  private static final int MIN_PRUNE_SIZE = 16;

  private final Consumer<Throwable> reporter;
  private final Set<TrackedConsumer> consumers = new HashSet<>();

  private final List<TrackedServer> servers = new ArrayList<>();
  private final List<Future<?>> starting = new ArrayList<>();
  private final Recorder recorder;
  private final Receiver receiver;
  private final Set<Integer> fixedPorts = ConcurrentHashMap.newKeySet();
  private final AtomicInteger openMessages = new AtomicInteger();
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicBoolean remoteActivity = new AtomicBoolean();
  private final List<Supplier<Future<?>>> held = new ArrayList<>();

  /** The open messages that a move waits for, oldest first. */
  private final Set<Call> requests = new LinkedHashSet<>();

  private Call checked;
  private boolean holding;
  private int pruneAt = MIN_PRUNE_SIZE;
  private volatile boolean started;
  private Optional<Throwable> listenFailure = Optional.empty();

  /**
   * Creates the endpoints of one actor. {@code reporter} receives the failures of {@code listen()}
   * that do not fail the start. If {@code holding}, servers get no connections before {@link
   * #release}.
   */
  Endpoints(
      boolean started,
      boolean holding,
      Recorder recorder,
      Receiver receiver,
      Consumer<Throwable> reporter) {
    this.receiver = receiver;
    this.recorder = recorder;
    this.holding = holding;
    this.started = started;
    this.reporter = reporter;
  }

  /** Called while a consumer registers, with locks of Vert.x held. */
  void onRegistering(MessageConsumer<?> consumer) {
    receiver.onConsumer(consumer, !started);
  }

  void add(TrackedConsumer consumer) {
    synchronized (this) {
      consumers.add(consumer);

      if (consumers.size() >= pruneAt) {
        consumers.removeIf(known -> !known.consumer().isRegistered());

        pruneAt = Math.max(MIN_PRUNE_SIZE, 2 * consumers.size());
      }
    }
  }

  /** A context may outlive its verticle, and must not lead to the handlers of its servers. */
  synchronized void forgetClosedServers() {
    servers.removeIf(known -> !(known.isListening() || known.isClosing()));
  }

  synchronized void add(TrackedServer server) {
    forgetClosedServers();
    servers.remove(server);
    servers.add(server);
    if (started) {
      listenFailure = Optional.empty();
    }
  }

  synchronized List<TrackedConsumer> consumers() {
    return consumers.stream().filter(known -> known.consumer().isRegistered()).toList();
  }

  /** The consumers that pass {@code test}, and whose messages a successor can take. */
  List<MessageConsumer<?>> plainConsumers(Predicate<TrackedConsumer> test) {
    return consumers().stream()
        .filter(test)
        .<MessageConsumer<?>>map(TrackedConsumer::consumer)
        .filter(TrackedConsumer::isPlain)
        .toList();
  }

  /** Keeps the addresses that a successor in another JVM can serve. */
  void holdIfMoving() {
    if (receiver.isMoving()) {
      receiver.hold(plainConsumers(consumer -> !consumer.isLocal()));
    }
  }

  /** Takes what was published while the predecessor in another JVM still had the addresses. */
  public void passOn(List<byte[]> published) {
    receiver.passOn(published, plainConsumers(consumer -> !consumer.isLocal()));
  }

  /** Whether a successor runs, whose start has registered its own consumer in place of this one. */
  boolean isReplaced(TrackedConsumer consumer) {
    return receiver.isReplaced() && receiver.isOfStart(consumer.consumer());
  }

  Receiver receiver() {
    return receiver;
  }

  synchronized List<TrackedServer> servers() {
    return servers.stream().filter(TrackedServer::isListening).toList();
  }

  /** The servers that a stop must wait for. */
  synchronized List<TrackedServer> closingServers() {
    return servers.stream().filter(TrackedServer::isClosing).toList();
  }

  /** The ports that the actor has chosen and bound, also through a Vertx that is not supervised. */
  Set<Integer> fixedPorts() {
    return fixedPorts;
  }

  // Starting

  /**
   * Delays the actor's readiness until {@code step} completes, even if its start() does not wait.
   */
  synchronized void awaitAtStart(Future<?> step) {
    if (!started) {
      starting.add(step);
    }
  }

  synchronized void onListenFailure(Throwable failure) {
    recorder.thrown(failure);
    listenFailure = Optional.of(failure);
    if (started) {
      reporter.accept(failure);
    }
  }

  /** Why the actor has no server, if it has tried to start one. */
  synchronized Optional<Throwable> listenFailure() {
    return listenFailure.isPresent() && servers().isEmpty() ? listenFailure : Optional.empty();
  }

  /**
   * Completes once all startup steps have completed.
   *
   * @param needsServer whether a {@link #listenFailure} fails it, even if the actor has handled
   *     that
   */
  synchronized Future<Void> ready(boolean needsServer) {
    starting.removeIf(Future::isComplete);
    if (!starting.isEmpty()) {
      return Future.join(List.copyOf(starting)).transform(done -> ready(needsServer));
    }
    started = true;
    if (needsServer && listenFailure().isPresent()) {
      return Future.failedFuture(listenFailure.orElseThrow());
    }
    listenFailure.ifPresent(reporter);
    return Future.succeededFuture();
  }

  synchronized boolean isHolding() {
    return holding;
  }

  /** Defers {@code bind} until {@link #release}, or runs it now if the servers are not held. */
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
    // The connections of an inherited socket are counted for the actor that has bound it.
    int ofServers =
        receiver.servers().stream().mapToInt(server -> server.connections().size()).sum();
    return openMessages.get() + Math.max(connections.get(), ofServers);
  }

  Recorder recorder() {
    return recorder;
  }

  Call onMessage(String address) {
    openMessages.incrementAndGet();
    // The address of an inbox names its incarnation, and would differ between two versions.
    return recorder.message(ActorAddress.isInbox(address) ? "(inbox)" : address);
  }

  /** Has a move wait for a message, until {@link #onAnswered} or its timeout. */
  synchronized void onRequest(Call request) {
    Iterator<Call> oldest = requests.iterator();
    while (oldest.hasNext() && hasTimedOut(oldest.next())) {
      oldest.remove();
    }
    requests.add(request);
  }

  synchronized void onAnswered(Call request) {
    if (!requests.isEmpty()) {
      requests.remove(request);
    }
  }

  private static boolean hasTimedOut(Call request) {
    return System.nanoTime() - request.arrival() >= REQUEST_TIMEOUT.toNanos();
  }

  private synchronized Optional<Call> oldestRequest() {
    return Stream.concat(requests.stream(), servers.stream().flatMap(TrackedServer::openRequests))
        .filter(request -> !hasTimedOut(request))
        .min((one, other) -> Long.signum(one.arrival() - other.arrival()));
  }

  /** Whether a plain or HTTP request is open that had arrived by that {@link System#nanoTime}. */
  boolean hasRequestFrom(long nanos) {
    return oldestRequest().filter(request -> request.arrival() - nanos <= 0).isPresent();
  }

  /** Whether its oldest open request is the same as at the previous call. */
  synchronized boolean keepsItsOldestRequest() {
    Call before = checked;
    checked = oldestRequest().orElse(null);
    return checked != null && checked == before;
  }

  void onMessageDone(boolean remote) {
    if (remote && !remoteActivity.get()) {
      remoteActivity.set(true);
    }
    openMessages.decrementAndGet();
  }

  boolean hasOpenMessages() {
    return openMessages.get() > 0;
  }

  /** Whether a message from another node was completed since the previous call. */
  boolean pollRemoteActivity() {
    return remoteActivity.getAndSet(false);
  }
}
