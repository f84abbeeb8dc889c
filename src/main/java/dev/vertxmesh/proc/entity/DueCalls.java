package dev.vertxmesh.proc.entity;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Attempt;
import dev.vertxmesh.store.StoreSession.DueCall;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Passes the due stored calls of one name to its entities in this JVM. It is only told which ids
 * have such calls, and reads them from the store, which therefore decides their order. Whatever it
 * drops stays there for the next poll. Confined to one event loop.
 *
 * <ol>
 *   <li>An entity gets one stored call at a time, so a live caller waits for at most one.
 *   <li>A call overtakes an earlier one only after that one's failure is stored.
 *   <li>Its memory is bounded, and an entity that is slow or hangs holds up no other.
 * </ol>
 */
public final class DueCalls {

  /** How many entities get calls at a time, apart from the slow ones. */
  private static final int PACE = 512;

  /** How many further ids are remembered. A poll may add its own beyond this. */
  private static final int MAX_WAITING = 4_000;

  private static final int CALLS_PER_READ = 32;
  private static final int LENGTH_PER_READ = 2 << 20;
  private static final int MAX_HELD_LENGTH = 8 << 20;
  private static final int MAX_CAUSE_LENGTH = 1_000;
  private static final Duration FIRST_DELAY = Duration.ofSeconds(1);
  private static final Duration MAX_DELAY = Duration.ofMinutes(1);

  /** The entities of the name in this JVM. */
  public interface Entities {

    /** The shards that run here, and are not stopping. */
    BitSet shards();

    /** Whether one of those has the id. */
    boolean has(String id);

    /** How many of them may have a stored call, so that live callers find room. */
    int room();

    /** Queues a call, and reports one outcome on this event loop. */
    void deliver(Delivery call);
  }

  /** One stored call on its way to its entity. */
  public final class Delivery {
    private final Receiver receiver;
    private final DueCall call;
    private volatile boolean cancelled;

    private Delivery(Receiver receiver, DueCall call) {
      this.receiver = receiver;
      this.call = call;
    }

    public DueCall call() {
      return call;
    }

    /** Whether it is a reminder that a turn has replaced or forgotten since. Thread-safe. */
    public boolean isCancelled() {
      return cancelled;
    }

    /** Reports that a turn has consumed it, or that it was cancelled. */
    public void onDone() {
      progress++;
      deliverNext(receiver);
    }

    /** Reports that its entity has failed it. */
    public void onFailed(String cause) {
      Duration delay = FIRST_DELAY.multipliedBy(1L << Math.min(call.attempts(), 30));
      String text = LogText.truncate(LogText.escape(cause), MAX_CAUSE_LENGTH);
      failures.add(
          new Failure(
              this,
              new Attempt(
                  call.number(), text, delay.compareTo(MAX_DELAY) < 0 ? delay : MAX_DELAY)));
    }

    /** Reports that it could not be tried, or not be stored, through no fault of its own. */
    public void onReturned() {
      receiver.hasMore = false;
      release(receiver);
    }
  }

  private record Failure(Delivery delivery, Attempt attempt) {}

  /** An id whose calls are being read or delivered. */
  private static final class Receiver {
    final StoreSession.Key key;
    final Queue<Delivery> calls = new ArrayDeque<>(1);

    /** The labels that turns have replaced during the read; null afterwards. */
    Set<String> replaced = new HashSet<>(0);

    /** Null during the read. */
    Delivery current;

    /** The length of its arguments, as far as they count. */
    long length;

    /** The number of ticks before its current call. */
    long since;

    boolean slow;
    boolean hasMore;

    Receiver(StoreSession.Key key) {
      this.key = key;
    }
  }

  private final StoreSession store;
  private final Entities entities;
  private final Runnable onHungry;
  private final Set<StoreSession.Key> waiting = new LinkedHashSet<>();
  private final Map<StoreSession.Key, Receiver> receivers = new HashMap<>();
  private final Batcher<Failure> failures = new Batcher<>(PACE, this::postpone);
  private boolean reading;
  private long heldLength;
  private int slow;
  private long ticks;
  private long progress;

  /** Calls {@code onHungry} whenever few ids are left to read. */
  DueCalls(StoreSession store, Entities entities, Runnable onHungry) {
    this.store = store;
    this.entities = entities;
    this.onHungry = onHungry;
  }

  // What has become due

  /** Notes a call that a turn has sent, and returns false if its receiver is not in this JVM. */
  boolean onSent(StoreSession.Key key) {
    if (!entities.has(key.id())) {
      return false;
    }
    if (waiting.size() < MAX_WAITING || receivers.containsKey(key)) {
      onFound(key);
    }
    return true;
  }

  void onFound(StoreSession.Key key) {
    Receiver receiver = receivers.get(key);
    if (receiver == null) {
      waiting.add(key);
    } else {
      receiver.hasMore = true;
    }
  }

  /** Notes a stored turn that has replaced or forgotten reminders, before its next turn begins. */
  void onForgotten(StoreSession.Key key, List<String> labels) {
    Receiver receiver = receivers.get(key);
    if (receiver == null) {
      return;
    }
    if (receiver.current == null) {
      receiver.replaced.addAll(labels);
    } else {
      cancel(receiver.current, labels);
      receiver.calls.forEach(delivery -> cancel(delivery, labels));
    }
  }

  private static void cancel(Delivery delivery, Collection<String> labels) {
    if (delivery.call.label().filter(labels::contains).isPresent()) {
      delivery.cancelled = true;
    }
  }

  /** Stops counting the entities whose call has lasted for a whole tick, and what they hold. */
  void onTick() {
    ticks++;
    for (Receiver receiver : receivers.values()) {
      if (receiver.current != null && !receiver.slow && ticks - receiver.since > 1) {
        receiver.slow = true;
        slow++;
        receiver.hasMore |= !receiver.calls.isEmpty();
        receiver.calls.clear();
        heldLength -= receiver.length;
        receiver.length = 0;
      }
    }
    readNext();
  }

  // What a poll needs

  /** The shards for which it wants further ids. */
  BitSet shardsToPoll() {
    return waiting.size() <= MAX_WAITING ? entities.shards() : new BitSet();
  }

  /** The ids whose due calls it finds by itself. */
  Set<StoreSession.Key> active() {
    return receivers.keySet();
  }

  /** How many calls have left the due ones. */
  long progress() {
    return progress;
  }

  // Reading and delivering

  /** Reads the calls of as many waiting ids as there is room for. */
  void readNext() {
    if (reading || heldLength >= MAX_HELD_LENGTH) {
      return;
    }
    int room = Math.min(entities.room(), PACE + slow) - receivers.size();
    List<Receiver> batch = new ArrayList<>();
    for (Iterator<StoreSession.Key> keys = waiting.iterator();
        keys.hasNext() && batch.size() < room; ) {
      StoreSession.Key key = keys.next();
      keys.remove();
      if (entities.has(key.id())) {
        Receiver receiver = new Receiver(key);
        receivers.put(key, receiver);
        batch.add(receiver);
      }
    }
    if (!batch.isEmpty()) {
      reading = true;
      store
          .readDue(batch.stream().map(one -> one.key).toList(), CALLS_PER_READ, LENGTH_PER_READ)
          .otherwise(List.of())
          .onSuccess(found -> onRead(batch, found));
    }
    if (waiting.size() < PACE) {
      onHungry.run();
    }
  }

  private void onRead(List<Receiver> batch, List<DueCall> found) {
    long length = 0;
    for (DueCall call : found) {
      Receiver receiver = receivers.get(call.receiver());
      Delivery delivery = new Delivery(receiver, call);
      cancel(delivery, receiver.replaced);
      receiver.calls.add(delivery);
      receiver.length += call.arguments().length();
      length += call.arguments().length();
    }
    heldLength += length;
    for (Receiver receiver : batch) {
      receiver.replaced = null;
      receiver.hasMore |= length >= LENGTH_PER_READ || receiver.calls.size() == CALLS_PER_READ;
      deliverNext(receiver);
    }
    reading = false;
    readNext();
  }

  private void deliverNext(Receiver receiver) {
    if (receiver.calls.isEmpty()) {
      release(receiver);
    } else {
      receiver.current = receiver.calls.remove();
      receiver.since = ticks;
      entities.deliver(receiver.current);
    }
  }

  /** An id with further calls waits behind the others. */
  private void release(Receiver receiver) {
    receivers.remove(receiver.key);
    heldLength -= receiver.length;
    slow -= receiver.slow ? 1 : 0;
    if (receiver.hasMore) {
      waiting.add(receiver.key);
    }
    readNext();
  }

  private Future<?> postpone(List<Failure> batch) {
    return store
        .postpone(batch.stream().map(Failure::attempt).toList())
        .andThen(
            done ->
                batch.stream()
                    .map(Failure::delivery)
                    .forEach(done.succeeded() ? Delivery::onDone : Delivery::onReturned));
  }
}
