package dev.vertxmesh.service.javaagent;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.ProbeUrl;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.Adopted;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.protocol.ReplicaMessages.Blocked;
import dev.vertxmesh.protocol.ReplicaMessages.Describe;
import dev.vertxmesh.protocol.ReplicaMessages.Examine;
import dev.vertxmesh.protocol.ReplicaMessages.Examined;
import dev.vertxmesh.protocol.ReplicaMessages.Exited;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.protocol.ReplicaMessages.Lease;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.Resumed;
import dev.vertxmesh.protocol.ReplicaMessages.Scrape;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.Stop;
import dev.vertxmesh.protocol.ReplicaMessages.Thrown;
import dev.vertxmesh.runtime.Fence;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.process.ControlSocket;
import dev.vertxmesh.runtime.process.ExitReport;
import dev.vertxmesh.runtime.process.LaunchTicket;
import dev.vertxmesh.runtime.process.ProcessGroup;
import dev.vertxmesh.service.javaagent.Readiness.Observation;
import dev.vertxmesh.service.javaagent.boot.Hooks;
import dev.vertxmesh.service.javaagent.port.JdkSockets;
import dev.vertxmesh.service.javaagent.port.Listener;
import dev.vertxmesh.service.serving.Examiner;
import dev.vertxmesh.service.serving.LoopWatch;
import dev.vertxmesh.service.serving.Recorder;
import dev.vertxmesh.service.serving.ThreadDumper;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Manages the lifecycle of a standalone replica. It connects to the host, reports readiness and
 * traffic, and terminates the JVM on a stop, on lease expiry, or when the host is gone. It uses its
 * own daemon threads, and never waits for an application thread without a timeout.
 */
public final class Agent {

  private static final Duration STARTING_POLL = Duration.ofMillis(50);
  private static final Duration RUNNING_POLL = Duration.ofMillis(250);
  private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(1);
  private static final Duration WITHDRAWAL_TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_FRAMES = 32;
  private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration FENCE_FLUSH_TIMEOUT = Duration.ofMillis(100);

  /** The last of the JDK's own shutdown hooks, which runs after those of the application. */
  private static final int LAST_SHUTDOWN_SLOT = 9;

  private final AgentOptions options;
  private final ExceptionReporter exceptions =
      new ExceptionReporter(cause -> send(messageWithinLimit(cause, Thrown::new)));
  private final Replica replica;
  private final Readiness readiness;
  private final LoopWatch loops;
  private final Optional<HealthCheck> health;
  private final Scraper scraper;
  private final Fence fence = new Fence(Ticker.sinceBoot(), this::onLeaseExpired);
  private final AtomicBoolean startReported = new AtomicBoolean();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CompletableFuture<Void> instrumented = new CompletableFuture<>();
  private final HostConnection host;
  private final long started = System.nanoTime();

  /** The READY or start failure message. It is resent to a host that adopts the replica. */
  private volatile Optional<ControlMessage> startOutcome = Optional.empty();

  private volatile Optional<String> stopReason = Optional.empty();
  private volatile Optional<String> finalMessage = Optional.empty();
  private volatile boolean withdrawn;

  private Agent(AgentOptions options, Path temporary) {
    this.options = options;
    this.host = new HostConnection(options, this::onMessage, this::greeting, this::onAbandoned);
    this.replica = new Replica(options, temporary, exceptions);
    this.readiness =
        new Readiness(!options.expectedPorts().isEmpty(), options.health().isPresent());
    Optional<Recorder> owner = Optional.of(replica.recorder());
    this.loops = new LoopWatch(loop -> owner, options.hangTimeout(), this::onHang);
    this.health =
        options.health().flatMap(ProbeUrl::parse).map(url -> new HealthCheck(replica, url));
    this.scraper = new Scraper(replica, this::answer, host::flush);
  }

  /** Runs before the application's {@code main}; does nothing in a JVM that no host launched. */
  public static void start(Instrumentation instrumentation, String temporary)
      throws InterruptedException {
    String options = System.getenv(AgentOptions.VARIABLE);
    if (options != null
        && System.getenv(ControlSocket.SOCKET_VARIABLE) != null
        && LaunchTicket.redeem(System.getenv())) {
      Agent agent = new Agent(AgentOptions.decode(options), Path.of(temporary));
      // Connect and instrument in parallel: both mostly load classes, and both delay the
      // application.
      Thread connecting = Daemons.start("mesh-connect", agent::connect);
      if (!agent.options.isTask()) {
        agent.instrument(instrumentation);
      }
      agent.instrumented.complete(null);
      connecting.join();
      agent.watch();
    }
  }

  private void instrument(Instrumentation instrumentation) {
    try {
      Set<Module> agent = Set.of(Agent.class.getModule());
      instrumentation.redefineModule(
          Object.class.getModule(),
          Set.of(Hooks.class.getModule()),
          Map.of(),
          Map.of("sun.nio.ch", agent, "java.lang", agent, "jdk.internal.misc", agent),
          Set.of(),
          Map.of());
      Method addHook =
          Class.forName("java.lang.Shutdown")
              .getDeclaredMethod("add", int.class, boolean.class, Runnable.class);
      addHook.setAccessible(true);
      addHook.invoke(null, LAST_SHUTDOWN_SLOT, false, (Runnable) this::onExit);
      Modules modules = new Modules(instrumentation);
      Instrumenter instrumenter = new Instrumenter(replica, modules);
      Hooks.connect(
          new JdkSockets(replica.ports(), replica.conversations(), options.minimal()),
          new Libraries(replica, modules),
          instrumenter);
      Hooks.observeHalt(this::reportExit);
      instrumenter.changeJdk(instrumentation);
    } catch (IOException
        | ReflectiveOperationException
        | UnmodifiableClassException
        | RuntimeException
        | LinkageError failure) {
      replica.warn(
          "The agent cannot see ports or requests on Java %s: %s"
              .formatted(Runtime.version(), failure));
    }
  }

  private void connect() {
    options.leaseDeadline().ifPresent(fence::extend);
    if (!host.open()) {
      ProcessGroup.killOwnGroup();
    }
  }

  private List<ControlMessage> greeting() {
    Resumed resumed = new Resumed(ReplicaMessages.PROTOCOL, !replica.isStarting(), stopReason);
    return Stream.concat(Stream.of(resumed.message()), startOutcome.stream()).toList();
  }

  private void watch() {
    repeat("mesh-fence", fence::poll);
    if (options.isTask()) {
      return;
    }
    repeat("mesh-monitor", this::monitor);
    health.ifPresent(check -> repeat("mesh-health", () -> probe(check)));
  }

  private Duration probe(HealthCheck check) {
    if (!stopping.get() && !withdrawn) {
      check.probe(() -> !withdrawn);
    }
    return replica.isStarting() ? STARTING_POLL.multipliedBy(2) : HEALTH_INTERVAL;
  }

  private Duration monitor() {
    exceptions.poll(false);
    if (!replica.isStarting()) {
      return loops.poll();
    } else if (!startReported.get() && !stopping.get()) {
      switch (readiness.judge(STARTING_POLL, observe())) {
        case READY -> becomeReady();
        case FAILED -> replica.startFailure().ifPresent(this::reportStartFailure);
        case WAITING -> {}
      }
      return STARTING_POLL;
    }
    return RUNNING_POLL;
  }

  private void onHang(Thread loop, StackTraceElement[] stack) {
    List<String> frames = Arrays.stream(stack).limit(MAX_FRAMES).map(Object::toString).toList();
    String message =
        "event loop %s has been blocked for more than %s ms"
            .formatted(loop.getName(), options.hangTimeout().toMillis());
    ExceptionInfo blocked =
        new ExceptionInfo("io.vertx.core.VertxException", "Thread blocked", frames, List.of());
    send(new Blocked(cause(DetectedBy.PING, message, Optional.of(blocked))));
  }

  private static Cause cause(
      DetectedBy detectedBy, String message, Optional<ExceptionInfo> thrown) {
    return new Cause(detectedBy, message, thrown, Optional.empty(), List.of(), Optional.empty());
  }

  private Observation observe() {
    List<Listener> listeners = replica.ports().listeners();
    boolean active = replica.pollStartActivity();
    return new Observation(
        listeners.stream().anyMatch(Listener::hasFixedPort),
        !listeners.isEmpty(),
        active,
        replica.isDeploying(),
        !active && Readiness.isInitializing(replica.main().getStackTrace()),
        replica.startFailure().isPresent(),
        replica.ports().lacksDatagramPort(),
        health.flatMap(check -> check.failureOf(listeners)),
        missingPorts(listeners));
  }

  /**
   * Returns the expected ports for which readiness still waits. Ephemeral ports differ between
   * replicas, so only their count is compared.
   */
  private List<Integer> missingPorts(List<Listener> listeners) {
    List<Integer> fixed =
        listeners.stream().filter(Listener::hasFixedPort).map(Listener::port).toList();
    List<Integer> missing =
        options.expectedPorts().stream().filter(port -> !fixed.contains(port)).toList();
    boolean portsChanged =
        listeners.stream().map(Listener::port).distinct().count() >= options.expectedPorts().size()
            && !replica.main().isAlive()
            && !replica.isDeploying();
    boolean waits = !portsChanged && System.nanoTime() - started < options.portPatience().toNanos();
    return waits && missing.size() > listeners.size() - fixed.size() ? missing : List.of();
  }

  private void becomeReady() {
    try {
      replica.ports().open();
      if (startReported.compareAndSet(false, true)) {
        replica.onReady();
        reportStart(new ControlMessage(Verb.READY, ""));
      }
    } catch (IOException bindFailure) {
      reportStartFailure(bindFailure);
    }
  }

  private void reportStartFailure(Throwable failure) {
    if (startReported.compareAndSet(false, true)) {
      reportStart(messageWithinLimit(Cause.thrown(DetectedBy.START, failure), StartFailed::new));
    }
  }

  private void reportStart(ControlMessage outcome) {
    startOutcome = Optional.of(outcome);
    send(outcome);
  }

  /**
   * Builds a message with {@code cause}. The exception's own causes are omitted if the message
   * would be too long for one line of the control socket.
   */
  private static ControlMessage messageWithinLimit(Cause cause, Function<Cause, Note> note) {
    try {
      return note.apply(cause).message();
    } catch (IllegalArgumentException tooLong) {
      Optional<ExceptionInfo> withoutCauses =
          cause
              .thrown()
              .map(all -> new ExceptionInfo(all.type(), all.message(), all.stack(), List.of()));
      return note.apply(cause(cause.learned(), cause.message(), withoutCauses)).message();
    }
  }

  /**
   * Handles a message from the host. Runs on the control socket's own thread, where an exception
   * would count as the loss of the host.
   */
  private synchronized void onMessage(ControlMessage message) {
    try {
      Note note = ReplicaMessages.read(message).orElse(null);
      if (note instanceof Lease lease) {
        fence.extend(lease.deadline());
      } else if (note instanceof Adopted adopted) {
        host.onAdopted(adopted.detachedTimeout());
      } else if (note instanceof Describe describe) {
        replica.servers().forEach(server -> server.shed(describe.shed()));
        answer(replica.state(describe, unhealthy(), loops.blocked(replica.recorder())));
      } else if (note instanceof Examine examine) {
        examine(examine);
      } else if (note instanceof Scrape scrape) {
        scrape(scrape);
      } else if (note instanceof Stop stop) {
        onStop(stop.drainTimeout(), stop.reason());
      } else if (message.verb() == Verb.STOP) {
        onStop(options.closeGrace().dividedBy(2), message.text());
      } else {
        ThreadDumpPart.of(message).filter(ThreadDumpPart::isRequest).ifPresent(this::dumpThreads);
      }
    } catch (RuntimeException | LinkageError | OutOfMemoryError failure) {
      replica.warn("The agent cannot answer its host: " + failure);
    }
  }

  private Optional<String> unhealthy() {
    if (withdrawn) {
      return health.flatMap(HealthCheck::failure).or(() -> Optional.of(Examiner.WITHDRAWN));
    }
    return replica.isStarting()
        ? Optional.of(readiness.waitingFor())
        : health.flatMap(HealthCheck::failure);
  }

  private synchronized void answer(Note note) {
    note.parts().forEach(this::send);
  }

  private void examine(Examine request) {
    Examiner.examine(
        (threads, histogram) -> {
          if (request.withdraw()) {
            withdrawn = true;
          }
          answer(new Examined(request.question(), threads, histogram));
          if (request.withdraw()) {
            Drain.run(replica, WITHDRAWAL_TIMEOUT, stopping::get);
          }
        });
  }

  private void scrape(Scrape request) {
    ProbeUrl url = ProbeUrl.parse(request.url()).orElseThrow();
    Daemons.start("mesh-scrape", () -> scraper.scrape(request, url));
  }

  private void dumpThreads(ThreadDumpPart question) {
    ThreadDumpPart.answer(question.question(), String.join("\n", ThreadDumper.lines()))
        .forEach(this::send);
  }

  private void onStop(Duration drainTimeout, String reason) {
    stopReason = Optional.of(stopReason.orElse(reason));
    stop(drainTimeout, reason);
  }

  private void stop(Duration drainTimeout, String reason) {
    if (stopping.compareAndSet(false, true)) {
      Daemons.start(
          "mesh-stop",
          () -> {
            try {
              int interrupted = Drain.run(replica, drainTimeout, () -> false);
              if (interrupted > 0) {
                send(new Interrupted(interrupted));
              }
            } finally {
              sendFinalMessage(reason, FLUSH_TIMEOUT);
              terminate();
            }
          });
    }
  }

  /**
   * Raises SIGTERM in this JVM. A real signal also reaches a handler that the application has
   * installed itself.
   */
  private void terminate() {
    instrumented.join();
    try {
      Class<?> signal = Class.forName("jdk.internal.misc.Signal");
      Object term = signal.getConstructor(String.class).newInstance("TERM");
      signal.getMethod("raise", signal).invoke(null, term);
    } catch (ReflectiveOperationException unhandled) {
      // With -Xrs the JVM has no signal handler, so SIGTERM would also terminate it immediately.
      ProcessGroup.killOwnGroup();
    }
  }

  private void onAbandoned(String reason) {
    finalMessage = Optional.of(reason);
    try {
      stop(options.closeGrace().dividedBy(2), reason);
      Daemons.pause(options.closeGrace());
    } finally {
      ProcessGroup.killOwnGroup();
    }
  }

  private void onLeaseExpired() {
    try {
      sendFinalMessage("its lease has expired", FENCE_FLUSH_TIMEOUT);
    } finally {
      ProcessGroup.killOwnGroup();
    }
  }

  private void sendFinalMessage(String finalText, Duration limit) {
    finalMessage = Optional.of(finalText);
    host.send(Verb.LAST_WORDS, finalText);
    host.flush(limit);
  }

  /**
   * Runs after the application's shutdown hooks. A detached replica terminates its child processes
   * here, because no host will.
   */
  private void onExit() {
    // A JVM whose last thread finishes exits without a halt. The halt hook reports other codes.
    reportExit(0);
    if (host.isDetached()) {
      ProcessGroup.killOthers();
    }
    if (!stopping.get()) {
      replica.startFailure().ifPresent(this::reportStartFailure);
    }
    exceptions.poll(true);
    host.flush(FLUSH_TIMEOUT);
  }

  /**
   * Writes the exit status to a file for a host that adopts this replica. The kernel reports it
   * only to the parent process.
   */
  private void reportExit(int status) {
    try {
      if (host.hasOutlivedParent()) {
        ExitReport.of(System.getenv()).write(new Exited(status, stopReason, finalMessage));
      }
    } catch (IOException | RuntimeException | LinkageError | OutOfMemoryError failure) {
      // The exit must go ahead. The host then infers how it happened.
    }
  }

  private void send(Note note) {
    send(note.message());
  }

  private void send(ControlMessage message) {
    host.send(message.verb(), message.text());
  }

  /**
   * Runs {@code round} repeatedly on a daemon thread. Each run returns the delay before the next.
   */
  private void repeat(String name, Supplier<Duration> round) {
    Daemons.start(
        name,
        () -> {
          while (true) {
            try {
              Daemons.pause(round.get());
            } catch (RuntimeException | LinkageError | OutOfMemoryError failure) {
              Daemons.pause(RUNNING_POLL);
              replica.warn("The agent's thread " + name + " has failed: " + failure);
            }
          }
        });
  }
}
