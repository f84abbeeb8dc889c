package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Backlog;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import io.vertx.core.spi.VertxMetricsFactory;
import io.vertx.core.spi.metrics.EventBusMetrics;
import io.vertx.core.spi.metrics.VertxMetrics;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Tracks the queue depth of each actor through the metrics SPI, which reports when a message
 * arrives and when its handler begins. This works only in a Vertx instance that was built with this
 * factory, so not in an application's own.
 */
public final class Inboxes implements VertxMetricsFactory, Shareable {

  private static final String MAP = "dev.vertxmesh.agent";
  private static final int MIN_BACKLOG_MESSAGES = 10;
  private static final long MIN_BACKLOG_IDLE_NANOS = 1_000_000_000;
  private static final int MAX_BACKLOGS = 20;

  /**
   * Decoded messages take several times their size on the wire, so they get an eighth of the heap.
   */
  private static final long BYTE_LIMIT = Runtime.getRuntime().maxMemory() / 8;

  private static final int OVERHEAD_BYTES = 128;

  private static final EventBusMetrics<Object> NO_DELEGATE = new EventBusMetrics<>() {};

  private final Optional<VertxMetricsFactory> others;
  private final Map<String, Inbox<?>> inboxes = new ConcurrentHashMap<>();
  private final LongAdder refused = new LongAdder();
  private final LongAdder total = new LongAdder();
  private final LongAdder totalBytes = new LongAdder();

  /** The queue of one consumer, and the state that the delegate metrics keep for it. */
  private static final class Inbox<H> {
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final String address;
    private final H kept;
    private volatile long lastProgressAt;

    Inbox(String address, H kept) {
      this.address = address;
      this.kept = kept;
    }

    Backlog backlog(long now) {
      ActorAddress actor = ActorAddress.parse(address);
      Duration idle = Duration.ofNanos(Math.max(0, now - lastProgressAt));
      return new Backlog(actor.mesh(), actor.rank(), waiting.get(), idle);
    }
  }

  /** Also forwards all metrics calls to {@code others}. */
  public Inboxes(Optional<VertxMetricsFactory> others) {
    this.others = others;
  }

  public static Inboxes of(Vertx vertx) {
    return map(vertx).getOrDefault(Inboxes.class.getName(), new Inboxes(Optional.empty()));
  }

  private static LocalMap<String, Inboxes> map(Vertx vertx) {
    return vertx.sharedData().getLocalMap(MAP);
  }

  /** The total queue depth of all consumers. */
  public long total() {
    return total.sum();
  }

  int waiting(String address) {
    Inbox<?> inbox = inboxes.get(address);
    return inbox == null ? 0 : inbox.waiting.get();
  }

  /**
   * Accounts for the memory of a cast, which its sender no longer limits once it is accepted. When
   * the proc is at its limit, an inbox may still fill its equal share of that limit.
   *
   * @return whether the inbox has room for it
   */
  boolean reserve(String address, int bytes) {
    Inbox<?> inbox = inboxes.get(address);
    if (inbox == null) {
      return true;
    }
    if (totalBytes.sum() >= BYTE_LIMIT
        && inbox.waiting.get() > 0
        && inbox.bytes.get() * inboxes.size() >= BYTE_LIMIT) {
      return false;
    }
    long size = (long) bytes + OVERHEAD_BYTES;
    inbox.bytes.addAndGet(size);
    totalBytes.add(size);
    return true;
  }

  /**
   * Releases the mean size of the queued messages, because Vert.x does not say which one was taken.
   */
  private void release(Inbox<?> inbox, int waiting) {
    if (inbox.bytes.get() > 0) {
      long before = inbox.bytes.getAndUpdate(bytes -> bytes - bytes / waiting);
      totalBytes.add(-(before / waiting));
    }
  }

  /** Counts messages that were refused because of backpressure. */
  void refused(int messages) {
    refused.add(messages);
  }

  /** The number of messages that were refused because of backpressure. */
  public long refused() {
    return refused.sum();
  }

  /** The actors that are behind, the longest queues first. */
  public List<Backlog> backlogs() {
    if (total() == 0) {
      return List.of();
    }
    long now = System.nanoTime();
    return inboxes.values().stream()
        .filter(inbox -> inbox.waiting.get() > 0)
        .map(inbox -> inbox.backlog(now))
        .filter(
            one ->
                one.messages() >= MIN_BACKLOG_MESSAGES
                    || one.idle().toNanos() >= MIN_BACKLOG_IDLE_NANOS)
        .sorted(Comparator.comparingInt(Backlog::messages).reversed())
        .limit(MAX_BACKLOGS)
        .toList();
  }

  @Override
  public VertxMetrics metrics(VertxOptions options) {
    VertxMetrics more =
        others.map(factory -> factory.metrics(options)).orElse(new VertxMetrics() {});
    return (VertxMetrics)
        Proxy.newProxyInstance(
            VertxMetrics.class.getClassLoader(),
            new Class<?>[] {VertxMetrics.class},
            (self, method, arguments) -> {
              try {
                Object result = method.invoke(more, arguments);
                if (method.getName().equals("vertxCreated")) {
                  map((Vertx) arguments[0]).put(Inboxes.class.getName(), this);
                }
                if (method.getName().equals("createEventBusMetrics")) {
                  EventBusMetrics<?> delegateMetrics = (EventBusMetrics<?>) result;
                  return delegateMetrics == null
                      ? new Counting<>(NO_DELEGATE)
                      : new Counting<>(delegateMetrics);
                }
                return result;
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            });
  }

  /**
   * Receives the event bus's metrics calls, and forwards them. A message that arrives while its
   * consumer is being registered has no inbox yet.
   */
  private final class Counting<H> implements EventBusMetrics<Inbox<H>> {

    private final EventBusMetrics<H> delegate;

    Counting(EventBusMetrics<H> delegate) {
      this.delegate = delegate;
    }

    @Override
    public Inbox<H> handlerRegistered(String address) {
      Inbox<H> inbox = new Inbox<>(address, delegate.handlerRegistered(address));
      if (ActorAddress.isInbox(address)) {
        inboxes.put(address, inbox);
      }
      return inbox;
    }

    @Override
    public void handlerUnregistered(Inbox<H> inbox) {
      inboxes.remove(inbox.address, inbox);
      release(inbox, 1);
      delegate.handlerUnregistered(inbox.kept);
    }

    @Override
    public void scheduleMessage(Inbox<H> inbox, boolean local) {
      if (inbox == null) {
        return;
      }
      if (inbox.waiting.getAndIncrement() == 0) {
        inbox.lastProgressAt = System.nanoTime();
      }
      total.increment();
      delegate.scheduleMessage(inbox.kept, local);
    }

    @Override
    public void discardMessage(Inbox<H> inbox, boolean local, Message<?> message) {
      if (inbox != null) {
        onDequeued(inbox, local);
        delegate.discardMessage(inbox.kept, local, message);
      }
    }

    @Override
    public void messageDelivered(Inbox<H> inbox, boolean local) {
      if (inbox != null) {
        onDequeued(inbox, local);
        delegate.messageDelivered(inbox.kept, local);
      }
    }

    /** Updates the counters when a message leaves its queue. */
    private void onDequeued(Inbox<H> inbox, boolean local) {
      inbox.lastProgressAt = System.nanoTime();
      int waiting = inbox.waiting.getAndUpdate(count -> Math.max(0, count - 1));
      release(inbox, Math.max(1, waiting));
      if (waiting > 0) {
        total.decrement();
      } else {
        delegate.scheduleMessage(inbox.kept, local);
      }
    }

    @Override
    public void messageSent(String address, boolean publish, boolean local, boolean remote) {
      delegate.messageSent(address, publish, local, remote);
    }

    @Override
    public void messageReceived(String address, boolean publish, boolean local, int handlers) {
      delegate.messageReceived(address, publish, local, handlers);
    }

    @Override
    public void messageWritten(String address, int bytes) {
      delegate.messageWritten(address, bytes);
    }

    @Override
    public void messageRead(String address, int bytes) {
      delegate.messageRead(address, bytes);
    }

    @Override
    public void replyFailure(String address, ReplyFailure failure) {
      delegate.replyFailure(address, failure);
    }

    @Override
    public void close() {
      delegate.close();
    }
  }
}
