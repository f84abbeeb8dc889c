package dev.vertxmesh.javaagent;

import dev.vertxmesh.agent.Fence;
import dev.vertxmesh.agent.PeriodicTask.Ticker;
import dev.vertxmesh.javaagent.Readiness.Observation;
import dev.vertxmesh.javaagent.boot.Hooks;
import dev.vertxmesh.javaagent.port.JdkSockets;
import dev.vertxmesh.javaagent.port.Listener;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.process.ControlSocket;
import dev.vertxmesh.process.ProcessGroup;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.AgentOptions;
import dev.vertxmesh.protocol.ReplicaMessages.Blocked;
import dev.vertxmesh.protocol.ReplicaMessages.Describe;
import dev.vertxmesh.protocol.ReplicaMessages.Examine;
import dev.vertxmesh.protocol.ReplicaMessages.Examined;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.protocol.ReplicaMessages.Lease;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import dev.vertxmesh.protocol.ReplicaMessages.StartFailed;
import dev.vertxmesh.protocol.ReplicaMessages.Stop;
import dev.vertxmesh.protocol.ReplicaMessages.Thrown;
import dev.vertxmesh.serving.Examiner;
import dev.vertxmesh.serving.LoopWatch;
import dev.vertxmesh.serving.Recorder;
import dev.vertxmesh.serving.ThreadDumper;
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
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The life of a standalone replica: it connects to its host, reports when the application is ready
 * and what it does, and ends the JVM at a stop, at its lease, or when the host has gone. It uses
 * daemon threads of its own, and never waits for one of the application without a limit.
 */
public final class Agent {

  private static final Duration STARTING_POLL = Duration.ofMillis(50);
  private static final Duration RUNNING_POLL = Duration.ofMillis(250);
  private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(1);
  private static final Duration WITHDRAWAL_LIMIT = Duration.ofMinutes(1);
  private static final int MAX_FRAMES = 32;
  private static final Duration FLUSH_LIMIT = Duration.ofSeconds(1);
  private static final Duration FENCE_FLUSH_LIMIT = Duration.ofMillis(100);

  /** The last of the JDK's own shutdown hooks, which runs after those of the application. */
  private static final int LAST_SHUTDOWN_SLOT = 9;

  private final AgentOptions options;
  private final ExceptionReporter exceptions =
      new ExceptionReporter(cause -> report(cause, Thrown::new));
  private final Replica replica;
  private final Readiness readiness;
  private final LoopWatch loops;
  private final Optional<HealthCheck> health;
  private final Fence fence = new Fence(Ticker.sinceBoot(), this::onLeaseExpired);
  private final AtomicBoolean startReported = new AtomicBoolean();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CompletableFuture<Void> instrumented = new CompletableFuture<>();
  private volatile Optional<ControlSocket> host = Optional.empty();
  private volatile boolean hostGone;
  private volatile boolean withdrawn;

  private Agent(AgentOptions options, Path temporary) {
    this.options = options;
    this.replica = new Replica(options, temporary, exceptions);
    this.readiness = new Readiness(options.expectsPort(), options.health().isPresent());
    Optional<Recorder> owner = Optional.of(replica.recorder());
    this.loops = new LoopWatch(loop -> owner, options.hangTimeout(), this::onHang);
    this.health = options.health().map(path -> new HealthCheck(replica, path));
  }

  /** Runs before the application's {@code main}; does nothing in a JVM that no host launched. */
  public static void start(Instrumentation instrumentation, String temporary)
      throws InterruptedException {
    String options = System.getenv(AgentOptions.VARIABLE);
    if (options != null && System.getenv(ControlSocket.SOCKET_VARIABLE) != null) {
      Agent agent = new Agent(AgentOptions.decode(options), Path.of(temporary));
      // Both mostly load classes, and the application waits for both.
      Thread connecting = daemon("mesh-connect", agent::connect);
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
      Hooks.connect(
          new JdkSockets(replica.ports()), new Libraries(replica), new Instrumenter(replica));
      Instrumenter.changeJdk(instrumentation);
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
    try {
      // Holding the lock, so that a message which comes at once can be answered.
      synchronized (this) {
        host =
            ControlSocket.fromEnvironment(
                System.getenv(), options.beat(), this::onMessage, this::onHostGone);
      }
    } catch (IOException | RuntimeException nobody) {
      ProcessGroup.endOwn();
    }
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

  private static Cause cause(DetectedBy learned, String message, Optional<ExceptionInfo> thrown) {
    return new Cause(learned, message, thrown, Optional.empty(), List.of(), Optional.empty());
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
        health.flatMap(HealthCheck::failure));
  }

  private void becomeReady() {
    try {
      replica.ports().open();
      if (startReported.compareAndSet(false, true)) {
        replica.onReady();
        send(Verb.READY, "");
      }
    } catch (IOException taken) {
      reportStartFailure(taken);
    }
  }

  private void reportStartFailure(Throwable failure) {
    if (startReported.compareAndSet(false, true)) {
      report(Cause.thrown(DetectedBy.START, failure), StartFailed::new);
    }
  }

  /** Leaves out the causes of an exception that would not fit one line otherwise. */
  private void report(Cause cause, Function<Cause, Note> note) {
    try {
      send(note.apply(cause));
    } catch (IllegalArgumentException tooLong) {
      Optional<ExceptionInfo> alone =
          cause
              .thrown()
              .map(all -> new ExceptionInfo(all.type(), all.message(), all.stack(), List.of()));
      send(note.apply(cause(cause.learned(), cause.message(), alone)));
    }
  }

  /** Runs on the control socket's own thread, where an exception would count as the host's end. */
  private synchronized void onMessage(ControlMessage message) {
    try {
      Note note = ReplicaMessages.read(message).orElse(null);
      if (note instanceof Lease lease) {
        fence.extend(lease.deadline());
      } else if (note instanceof Describe describe) {
        replica.servers().forEach(server -> server.shed(describe.shed()));
        answer(replica.state(describe, unhealthy(), loops.blocked(replica.recorder())));
      } else if (note instanceof Examine examine) {
        examine(examine);
      } else if (note instanceof Stop stop) {
        stop(stop.drainTimeout(), stop.reason());
      } else if (message.verb() == Verb.STOP) {
        stop(options.closeGrace().dividedBy(2), message.text());
      } else {
        ThreadDumpPart.of(message).filter(ThreadDumpPart::asks).ifPresent(this::dumpThreads);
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
    note.parts().forEach(part -> send(part.verb(), part.text()));
  }

  private void examine(Examine request) {
    Examiner.examine(
        (threads, histogram) -> {
          if (request.withdraw()) {
            withdrawn = true;
          }
          answer(new Examined(request.question(), threads, histogram));
          if (request.withdraw()) {
            Drain.run(replica, WITHDRAWAL_LIMIT, stopping::get);
          }
        });
  }

  private void dumpThreads(ThreadDumpPart question) {
    ThreadDumpPart.answer(question.question(), String.join("\n", ThreadDumper.lines()))
        .forEach(part -> send(part.verb(), part.text()));
  }

  private void stop(Duration drainTimeout, String reason) {
    if (stopping.compareAndSet(false, true)) {
      daemon(
          "mesh-stop",
          () -> {
            try {
              int interrupted = Drain.run(replica, drainTimeout, () -> false);
              if (interrupted > 0) {
                send(new Interrupted(interrupted));
              }
            } finally {
              send(Verb.LAST_WORDS, reason);
              flush(FLUSH_LIMIT);
              terminate();
            }
          });
    }
  }

  /** A real signal also reaches a handler that the application has installed itself. */
  private void terminate() {
    instrumented.join();
    try {
      Class<?> signal = Class.forName("jdk.internal.misc.Signal");
      Object term = signal.getConstructor(String.class).newInstance("TERM");
      signal.getMethod("raise", signal).invoke(null, term);
    } catch (ReflectiveOperationException unhandled) {
      // With -Xrs the JVM has no handler, and SIGTERM would end it at once, too.
      ProcessGroup.endOwn();
    }
  }

  /** Runs on the control socket's own thread, which has nothing else to do any more. */
  private void onHostGone() {
    hostGone = true;
    try {
      stop(options.closeGrace().dividedBy(2), "its host has gone");
      pause(options.closeGrace());
    } finally {
      ProcessGroup.endOwn();
    }
  }

  private void onLeaseExpired() {
    try {
      send(Verb.LAST_WORDS, "its lease has expired");
      flush(FENCE_FLUSH_LIMIT);
    } finally {
      ProcessGroup.endOwn();
    }
  }

  /** The application's shutdown hooks have run. Without a host, nobody else ends its children. */
  private void onExit() {
    if (hostGone) {
      ProcessGroup.endOwn();
    }
    if (!stopping.get()) {
      replica.startFailure().ifPresent(this::reportStartFailure);
    }
    exceptions.poll(true);
    flush(FLUSH_LIMIT);
  }

  private void send(Note note) {
    send(Verb.NOTE, note.message().text());
  }

  private void send(Verb verb, String text) {
    host.ifPresent(socket -> socket.send(verb, text));
  }

  private void flush(Duration limit) {
    host.filter(socket -> !hostGone).ifPresent(socket -> socket.flush(limit));
  }

  /** Runs {@code round} for ever; it returns the pause before the next one. */
  private void repeat(String name, Supplier<Duration> round) {
    daemon(
        name,
        () -> {
          while (true) {
            try {
              pause(round.get());
            } catch (RuntimeException | LinkageError | OutOfMemoryError failure) {
              pause(RUNNING_POLL);
              replica.warn("The agent's thread " + name + " has failed: " + failure);
            }
          }
        });
  }

  /** Ignores interrupts: some applications interrupt every thread that they find. */
  private static void pause(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
      Thread.interrupted();
      LockSupport.parkNanos(left);
    }
  }

  private static Thread daemon(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((failed, failure) -> {});
    thread.start();
    return thread;
  }
}
