package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Forwarding;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Takes the address of a moving rank out of this JVM, and sends the messages of its {@link Backlog}
 * on to other nodes. It looks those up for each batch, because they may be moving too. Confined to
 * the agent's context, except for {@link #sendOn}.
 */
final class Departure {

  /** Senders do not confirm a withdrawal, so the address stays until none has used it this long. */
  private static final Duration QUIET = Duration.ofSeconds(1);

  private final Context agent;
  private final MessageConsumer<?> consumer;
  private final Supplier<List<Message<?>>> backlog;
  private final BiConsumer<Message<?>, String> onUndeliverable;
  private final Promise<Void> left = Promise.promise();
  private final AtomicBoolean batchDue = new AtomicBoolean();
  private Future<?> busy;
  private boolean shared;
  private int reviewsBesideStart;
  private int quietTicks;
  private int turn;

  /** {@code backlog} hands out the messages that are waiting. */
  Departure(
      Context agent,
      MessageConsumer<?> consumer,
      Supplier<List<Message<?>>> backlog,
      BiConsumer<Message<?>, String> onUndeliverable) {
    this.agent = agent;
    this.consumer = consumer;
    this.backlog = backlog;
    this.onUndeliverable = onUndeliverable;
    this.busy = otherNodes(agent, consumer.address()).onSuccess(all -> shared = !all.isEmpty());
  }

  /** The other nodes that consume an address, once for each consumer; none after a failure. */
  static Future<List<String>> otherNodes(Context agent, String address) {
    ClusterManager cluster = ClusterManagers.of(agent.owner());
    if (cluster == null) {
      return Future.succeededFuture(List.of());
    }
    return Contexts.<List<RegistrationInfo>>future(
            agent, all -> cluster.getRegistrations(address, all))
        .map(
            all ->
                all.stream()
                    .filter(one -> !one.localOnly() && !one.nodeId().equals(cluster.getNodeId()))
                    .map(RegistrationInfo::nodeId)
                    .toList())
        .otherwise(List.of());
  }

  /**
   * Sends on what need not wait for the successor: the messages of an address that other nodes
   * share, and those on which a long start() may depend. The address stays, because those nodes may
   * be waiting too. Called once a tick, so that two of them pass a message back and forth slowly.
   */
  void review() {
    if (busy.isComplete()) {
      busy =
          otherNodes(agent, consumer.address())
              .compose(
                  nodes ->
                      !nodes.isEmpty() && (shared || isStartOverdue())
                          ? send(nodes)
                          : Future.succeededFuture(null));
    }
  }

  private boolean isStartOverdue() {
    return ++reviewsBesideStart > Receiver.MAX_WAIT_FOR_START.dividedBy(Held.TICK);
  }

  /** Withdraws the address, and completes once its senders have noticed. */
  Future<Void> leave() {
    linger(Routes.withdrawFromCluster(consumer), 1);
    sendOn();
    return left.future();
  }

  private void linger(Future<?> withdrawn, int tick) {
    agent
        .owner()
        .setTimer(
            Held.TICK.toMillis(),
            due -> {
              quietTicks = withdrawn.isComplete() && busy.isComplete() ? quietTicks + 1 : 0;
              if (quietTicks >= QUIET.dividedBy(Held.TICK)
                  || tick >= WaitingRooms.MAX_LINGER.dividedBy(Held.TICK)) {
                left.complete();
              } else {
                linger(withdrawn, tick + 1);
              }
            });
  }

  /** Empties the backlog soon, after all earlier batches. Thread-safe. */
  void sendOn() {
    if (!batchDue.getAndSet(true)) {
      agent.runOnContext(next -> busy = busy.transform(earlier -> sendBatch()));
    }
  }

  private Future<Void> sendBatch() {
    batchDue.set(false);
    return otherNodes(agent, consumer.address()).compose(this::send);
  }

  private Future<Void> send(List<String> nodes) {
    List<Future<Void>> writes = new ArrayList<>();
    for (Message<?> message : backlog.get()) {
      if (Registrations.isFromAnotherNode(message)) {
        quietTicks = 0;
      }
      if (nodes.isEmpty()) {
        onUndeliverable.accept(message, "no successor of its verticle has registered it");
      } else {
        turn = (turn + 1) % nodes.size();
        writes.add(
            Contexts.<Void>future(
                    agent, Forwarding.send(agent.owner(), message, nodes.get(turn))::onComplete)
                .onFailure(failure -> onUndeliverable.accept(message, describe(failure))));
      }
    }
    return Contexts.future(agent, all -> Future.join(writes).onComplete(done -> all.complete()));
  }

  private static String describe(Throwable failure) {
    return "it cannot follow its verticle to another JVM: " + ReplyFailures.describe(failure);
  }
}
