package dev.vertxmesh.proc.restart;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.proc.restart.MessageQueue.Stage;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import org.slf4j.Logger;

/**
 * Lets the paused consumers of one successor buffer more than Vert.x allows, within the limits of a
 * {@link MessageQueue}. Held messages arrive all at once, and the JVM that has held them cannot
 * wait until they are worked off. Thread-safe.
 */
final class Overflow implements Diversion.Surplus {

  private static final Logger LOG = StderrLogging.logger(Overflow.class);

  private final Vertx vertx;
  private final LongPredicate justStarted;
  private final Map<MessageConsumer<?>, Excess> excesses = new ConcurrentHashMap<>();

  /** Accounts for what one buffer holds beyond its size. */
  private static final class Excess {
    private final MessageQueue messages = new MessageQueue();
    private int sizeToBeat;
    private long until;

    /**
     * Grants more time for as long as the excess shrinks. Otherwise the consumer is overloaded, and
     * must shed load as on plain Vert.x.
     */
    boolean isCatchingUp(long now) {
      if (now - until > 0) {
        boolean shrunk = messages.size() < sizeToBeat;
        sizeToBeat = shrunk ? messages.size() : 0;
        until = shrunk ? now + Held.LIMIT.toNanos() : until;
      }
      return now - until <= 0;
    }
  }

  /** {@code justStarted} tests whether held messages may still arrive at a time in nanoseconds. */
  Overflow(Vertx vertx, LongPredicate justStarted) {
    this.vertx = vertx;
    this.justStarted = justStarted;
  }

  @Override
  public boolean admits(MessageConsumer<?> consumer, Message<?> message) {
    return admits(consumer, message, MessageQueue.sizeOf(message), System.nanoTime());
  }

  synchronized boolean admits(
      MessageConsumer<?> consumer, Message<?> message, long bytes, long now) {
    Excess excess = excesses.get(consumer);
    if (justStarted.test(now)) {
      excess = excesses.computeIfAbsent(consumer, absent -> new Excess());
      excess.sizeToBeat = Math.max(excess.sizeToBeat, excess.messages.size());
      excess.until = now;
    }
    return excess != null
        && excess.isCatchingUp(now)
        && excess.messages.offer(message, bytes, Stage.SENT);
  }

  void onDelivered(MessageConsumer<?> consumer) {
    if (excesses.containsKey(consumer)) {
      shrink(consumer);
    }
  }

  private synchronized void shrink(MessageConsumer<?> consumer) {
    Excess excess = excesses.get(consumer);
    if (excess != null) {
      excess.messages.poll();
    }
  }

  @Override
  public void onDiscarded(MessageConsumer<?> consumer, boolean registered) {
    if (!registered) {
      forget(consumer);
    }
    String reason = registered ? "the buffer of its consumer is full" : "it has no consumer";
    LineLimiter.of(vertx)
        .log(
            "discarding: " + reason,
            LOG.atWarn(),
            () -> "Discarding a message to address %s: %s".formatted(consumer.address(), reason));
  }

  void clear() {
    excesses.keySet().forEach(this::forget);
  }

  private synchronized void forget(MessageConsumer<?> consumer) {
    Excess excess = excesses.remove(consumer);
    if (excess != null) {
      excess.messages.takeAll();
    }
  }
}
