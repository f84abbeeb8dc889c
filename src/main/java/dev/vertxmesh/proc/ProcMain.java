package dev.vertxmesh.proc;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.watchdog.QuorumWatch;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ControlMessage.ThreadDumpPart;
import dev.vertxmesh.protocol.ControlMessage.Verb;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.ProcBootstrap;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.process.ControlSocket;
import dev.vertxmesh.runtime.process.LaunchTicket;
import dev.vertxmesh.runtime.process.ProcessGroup;
import dev.vertxmesh.service.serving.ThreadDumper;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Runs a proc: it joins the cluster, and hosts actors until it is stopped, its lease expires or its
 * host has gone. It registers no shutdown hook, and never waits for an event loop that may be
 * blocked.
 */
public final class ProcMain {

  private static final Logger LOG = StderrLogging.logger(ProcMain.class);
  private static final Duration BEAT_WITHOUT_HANG_TIMEOUT = Duration.ofMillis(2500);
  private static final Duration FINAL_MESSAGE_TIMEOUT = Duration.ofSeconds(1);

  private final ProcBootstrap bootstrap;
  private final Node node;
  private final Settings settings;
  private final Map<String, String> environment;
  private final Jvm jvm;
  private final Function<Vertx, ProcRegistration> directories;
  private final QuorumWatch quorum;
  private final AtomicBoolean hostGone = new AtomicBoolean();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final Promise<ProcAgent> agent = Promise.promise();
  private volatile Optional<ControlSocket> controlSocket = Optional.empty();

  /** A cluster node that is attached through its host. */
  public interface Node {

    /** Joins the cluster; {@code sendMessage} sends messages to the host, from any thread. */
    Future<Vertx> join(Consumer<String> sendMessage);

    /** Receives a message from the host, on the control socket's thread. */
    void onHostMessage(String message);
  }

  /** The ways to terminate this JVM. None of these methods returns. */
  interface Jvm {
    /** Exits with this code once the shutdown hooks have run or timed out. */
    void exitGracefully(int code, Duration limit);

    /** Exits with this code, without running shutdown hooks. */
    void exit(int code);

    /** Kills this JVM and its whole process group. */
    void killGroup();

    static Jvm own() {
      return new Jvm() {
        @Override
        public void exitGracefully(int code, Duration limit) {
          CompletableFuture.delayedExecutor(limit.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
              .execute(() -> exit(code));
          System.exit(code);
        }

        @Override
        public void exit(int code) {
          flush();
          Runtime.getRuntime().halt(code);
        }

        @Override
        public void killGroup() {
          flush();
          ProcessGroup.killOwnGroup();
        }

        private void flush() {
          System.out.flush();
          System.err.flush();
        }
      };
    }
  }

  ProcMain(
      ProcBootstrap bootstrap,
      Settings settings,
      Node node,
      Function<Vertx, ProcRegistration> directories,
      Map<String, String> environment,
      Jvm jvm) {
    this.bootstrap = bootstrap;
    this.settings = settings;
    this.node = node;
    this.directories = directories;
    this.environment = environment;
    this.jvm = jvm;
    this.quorum = new QuorumWatch(bootstrap.fastFailover().orElse(false), this::onQuorumExpired);
  }

  /**
   * Connects the control socket that the environment names, joins the cluster, deploys the proc
   * agent, and sends the agent's address to the host once it accepts actors. Returns at once. The
   * JVM later exits with 0 or 1 after a stop or an expired lease ({@link ProcAgent#ended()}), with
   * 1 if no host launched it, it cannot join or the agent cannot be deployed, and with its process
   * group when its host is gone.
   */
  public static void run(ProcBootstrap bootstrap, Settings settings, Node node) {
    new ProcMain(bootstrap, settings, node, ProcRegistration::ofHost, System.getenv(), Jvm.own())
        .begin();
  }

  void begin() {
    if (connect()) {
      quorum.start();
      node.join(text -> sendToHost(Verb.CLUSTER, text)).compose(this::deploy).onComplete(agent);
      agent
          .future()
          .onSuccess(deployed -> sendToHost(Verb.READY, deployed.address()))
          .onFailure(this::onNotDeployed);
    }
  }

  private Future<ProcAgent> deploy(Vertx vertx) {
    ProcAgent deployed =
        new ProcAgent(
            any -> new ProcAgent.Options(bootstrap.id(), settings, Optional.of(bootstrap)),
            directories,
            Ticker.system(),
            Optional.of(report -> sendToHost(Verb.HANG, Json.toBuffer(report).toString())));
    deployed
        .ended()
        .onSuccess(code -> onEnded(deployed.exitReason(), deployed.wasExitRequested(), code));
    return Contexts.deploy(vertx, () -> deployed, new DeploymentOptions()).map(deployed);
  }

  private boolean connect() {
    try {
      controlSocket =
          LaunchTicket.redeem(environment)
              ? ControlSocket.fromEnvironment(
                  environment, heartbeatInterval(), this::onMessage, this::onHostGone)
              : Optional.empty();
    } catch (IOException noHost) {
      LOG.error(
          "this proc exits with its process group: its host has gone, {}", noHost.getMessage());
      jvm.killGroup();
      return false;
    }
    if (controlSocket.isEmpty()) {
      LOG.error("this proc exits: no host launched it, so none can attach it to the cluster");
      jvm.exit(1);
    }
    return controlSocket.isPresent();
  }

  private Duration heartbeatInterval() {
    Duration hang = settings.get(MeshSettings.HANG_TIMEOUT);
    return hang.isZero() ? BEAT_WITHOUT_HANG_TIMEOUT : hang.dividedBy(4);
  }

  /**
   * Handles a message from the host. Runs on the control socket's thread, so it works even if all
   * event loops are blocked.
   */
  private void onMessage(ControlMessage message) {
    ThreadDumpPart.of(message).filter(ThreadDumpPart::isRequest).ifPresent(this::sendThreadDump);
    QuorumLease.of(message).ifPresent(this::onLease);
    switch (message.verb()) {
      case CLUSTER -> node.onHostMessage(message.text());
      case STOP -> stop(message.text());
      default -> LOG.debug("message from the host: {}", message);
    }
  }

  private void onLease(QuorumLease lease) {
    if (quorum.extend(lease) && !lease.failingOver().isEmpty()) {
      agent.future().onSuccess(deployed -> deployed.renewLeases(lease.failingOver()));
    }
  }

  private void onQuorumExpired() {
    LOG.error("this proc exits at once: its host has lost quorum, and its mesh uses fast failover");
    jvm.killGroup();
  }

  private void stop(String reason) {
    Duration deadline = settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT);
    agent.future().onSuccess(deployed -> deployed.shutDown(reason, deadline));
  }

  private void sendThreadDump(ThreadDumpPart question) {
    String text = String.join("\n", ThreadDumper.lines());
    ThreadDumpPart.answer(question.question(), text)
        .forEach(part -> sendToHost(part.verb(), part.text()));
  }

  /**
   * Stops the actors, and kills the process group. Runs on the control socket's thread, which may
   * block.
   */
  private void onHostGone() {
    hostGone.set(true);
    LOG.error("the host of this proc has gone (its control socket is closed): all actors stop");
    Duration grace = settings.get(MeshSettings.LIFELINE_CLOSE_GRACE);
    agent
        .future()
        .onSuccess(deployed -> deployed.shutDownWithoutReports("its host is gone", grace));
    try {
      if (!ended.await(grace.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("not all actors have stopped within {} ms", grace.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    LOG.error("this proc exits with its process group: its host has gone");
    jvm.killGroup();
  }

  /**
   * Exits the JVM. Skips the shutdown hooks after an unrequested stop, because the ranks may soon
   * run elsewhere.
   */
  private void onEnded(String reason, boolean requested, int code) {
    ended.countDown();
    quorum.close();
    if (!hostGone.get()) {
      Duration limit = settings.get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
      leave(
          reason + "; all actors have stopped",
          requested ? () -> jvm.exitGracefully(code, limit) : () -> jvm.exit(code));
    }
  }

  private void onNotDeployed(Throwable failure) {
    LOG.error("this proc cannot accept actors", failure);
    leave("the proc cannot accept actors: " + failure, () -> jvm.exit(1));
  }

  /**
   * Sends the final message, and exits. Uses a separate thread, because flushing the socket blocks.
   */
  private void leave(String finalMessage, Runnable end) {
    Thread leaving =
        new Thread(
            () -> {
              sendToHost(Verb.LAST_WORDS, finalMessage);
              controlSocket.ifPresent(socket -> socket.flush(FINAL_MESSAGE_TIMEOUT));
              LOG.info("this proc exits: {}", finalMessage);
              end.run();
            },
            "mesh-leaving");
    leaving.start();
  }

  private void sendToHost(Verb verb, String text) {
    controlSocket.ifPresent(socket -> socket.send(verb, text));
  }
}
