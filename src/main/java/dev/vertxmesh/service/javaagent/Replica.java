package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.protocol.ReplicaMessages.Describe;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.service.javaagent.port.Conversations;
import dev.vertxmesh.service.javaagent.port.Listener;
import dev.vertxmesh.service.javaagent.port.Ports;
import dev.vertxmesh.service.serving.Heap;
import dev.vertxmesh.service.serving.LoopWatch;
import dev.vertxmesh.service.serving.Names;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.Recorder.Totals;
import dev.vertxmesh.service.serving.Shedding;
import java.net.BindException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/** The application's state, as observed by the hooks. Thread-safe and non-blocking. */
public final class Replica {

  private static final int MAX_WARNINGS = 10;
  private static final int MAX_WARNING_LENGTH = 300;
  private static final int MAX_LISTED = 100;
  private static final int MAX_CONSUMERS = 1000;
  private static final int MAX_TCP_SERVERS = 1000;

  private final Ports ports;
  private final boolean minimal;
  private final ExceptionReporter exceptions;
  private final Thread main = Thread.currentThread();
  private final Recorder recorder = new Recorder();
  private final Conversations conversations = new Conversations(recorder, this::warn);
  private final Set<Shedding> servers = ConcurrentHashMap.newKeySet();
  private final Map<Object, String> consumers = new ConcurrentHashMap<>();
  private final Set<String> warnings = ConcurrentHashMap.newKeySet();
  private final List<Drain.Participant> participants = new CopyOnWriteArrayList<>();
  private final Set<IntSupplier> tcpServers = ConcurrentHashMap.newKeySet();
  private final AtomicInteger deployments = new AtomicInteger();
  private final AtomicBoolean startActivity = new AtomicBoolean();
  private volatile Optional<Throwable> startFailure = Optional.empty();
  private volatile boolean hasVerticles;

  private volatile boolean starting = true;

  /** Creates the state of this replica. Must be called on the main thread. */
  Replica(AgentOptions options, Path temporary, ExceptionReporter exceptions) {
    this.exceptions = exceptions;
    this.minimal = options.minimal();
    this.ports =
        new Ports(
            options.mesh(),
            temporary,
            () -> options.health().isPresent() || hasVerticles,
            this::onFailure,
            this::warn);
    servers.add(conversations.shedding());
  }

  /** Whether the agent keeps out of the application's requests and messages. */
  public boolean isMinimal() {
    return minimal;
  }

  public Conversations conversations() {
    return conversations;
  }

  public Ports ports() {
    return ports;
  }

  public Recorder recorder() {
    return recorder;
  }

  /** The open servers that can shed connections; they add and remove themselves. */
  public Set<Shedding> servers() {
    return servers;
  }

  public void onConsumer(Object consumer, String address) {
    if (consumers.size() < MAX_CONSUMERS) {
      consumers.put(consumer, address);
    }
  }

  public void onConsumerGone(Object consumer) {
    consumers.remove(consumer);
  }

  /**
   * Notes a server that does not speak HTTP; its port is 0 until it listens, -1 once it is gone.
   */
  public void onTcpServer(IntSupplier port) {
    if (tcpServers.size() < MAX_TCP_SERVERS) {
      tcpServers.add(port);
    }
  }

  /** The ports of the plain TCP servers, with 0 for a server that is not listening. */
  List<Integer> tcpPorts() {
    tcpServers.removeIf(port -> port.getAsInt() < 0);
    return tcpServers.stream().map(IntSupplier::getAsInt).toList();
  }

  /**
   * The listeners that may serve {@code url}. If there is a fixed port, ephemeral ports are assumed
   * to be internal and are omitted.
   */
  List<Listener> httpListeners(ProbeUrl url) {
    List<Integer> tcpPorts = tcpPorts();
    List<Listener> http =
        ports.listeners().stream()
            .filter(one -> url.allows(one.port()) && !tcpPorts.contains(one.port()))
            .toList();
    List<Listener> fixed = http.stream().filter(Listener::hasFixedPort).toList();
    return fixed.isEmpty() ? http : fixed;
  }

  /** The participants that a drain waits for. They register themselves. */
  public List<Drain.Participant> participants() {
    return participants;
  }

  /** Records a warning for the operator about a limitation of the agent. */
  public void warn(String warning) {
    if (warnings.size() < MAX_WARNINGS) {
      warnings.add(warning.substring(0, Math.min(warning.length(), MAX_WARNING_LENGTH)));
    }
  }

  public void onException(Throwable exception) {
    recorder.uncaught(exception);
    report(exception);
  }

  /** Reports an exception that is recorded with its request. */
  public void report(Throwable exception) {
    exceptions.add(exception);
  }

  void onThreadException(Thread thread, Throwable exception) {
    if (thread.equals(main)) {
      onFailure(exception);
    } else {
      onException(exception);
    }
  }

  // Starting

  public boolean isStarting() {
    return starting;
  }

  /**
   * Notes that the application uses verticles. They report when they have started, so their ports
   * can be held back until then.
   */
  public void onVerticles() {
    hasVerticles = true;
  }

  /**
   * Notes that a deployment begins. This clears an earlier start failure other than a failed bind:
   * the application is retrying, or the failed step was optional.
   */
  public void onDeployment() {
    if (startFailure.isPresent() && !hasBindFailure()) {
      startFailure.ifPresent(this::onException);
      startFailure = Optional.empty();
    }
    deployments.incrementAndGet();
  }

  /** Notes that a deployment has completed; {@code failure} is null if it succeeded. */
  public void onDeployed(Throwable failure) {
    if (failure != null) {
      onFailure(failure);
    }
    onStartActivity();
    deployments.decrementAndGet();
  }

  /**
   * Records a failure. During the start, a failed bind remains the cause, because it explains the
   * failures that follow.
   */
  private void onFailure(Throwable failure) {
    if (!starting) {
      onException(failure);
    } else if (!hasBindFailure()) {
      startFailure = Optional.of(failure);
      onStartActivity();
    }
  }

  private boolean hasBindFailure() {
    return startFailure.filter(BindException.class::isInstance).isPresent();
  }

  void onStartActivity() {
    startActivity.set(true);
  }

  /** Whether the application has loaded a class or finished a startup step since the last call. */
  boolean pollStartActivity() {
    return startActivity.getAndSet(false);
  }

  boolean isDeploying() {
    return deployments.get() > 0;
  }

  Thread main() {
    return main;
  }

  Optional<Throwable> startFailure() {
    return startFailure;
  }

  /**
   * Marks the start as complete. Later failures are only reported as exceptions, and so is a
   * failure that the start has survived.
   */
  void onReady() {
    starting = false;
    startFailure.ifPresent(this::onException);
    if (hasBindFailure()) {
      warn(
          "The replica runs, but %s. If another replica has that port, use one replica and --update-order stop-first"
              .formatted(startFailure.orElseThrow().getMessage()));
    }
  }

  State state(Describe question, Optional<String> unhealthy, Optional<Duration> blocked) {
    if (minimal) {
      // Any period may have had traffic, so none may be taken for idle.
      recorder.unread();
    }
    Totals totals = recorder.totals();
    long maximum = Runtime.getRuntime().maxMemory();
    // The JDK's management classes cost memory, so do not load them while the heap has ample room.
    boolean measures = question.evidence() || Heap.used() > maximum / 2;
    return new State(
        question.question(),
        ports.numbers(),
        consumers.values().stream()
            .map(Names::sanitize)
            .distinct()
            .sorted()
            .limit(MAX_LISTED)
            .toList(),
        totals.requests(),
        totals.failed(),
        unhealthy,
        Heap.used(),
        maximum,
        LoopWatch.threads().size(),
        warnings.stream().sorted().toList(),
        question.evidence() ? Optional.of(recorder.evidence()) : Optional.empty(),
        measures ? Heap.live() : Optional.empty(),
        blocked);
  }
}
