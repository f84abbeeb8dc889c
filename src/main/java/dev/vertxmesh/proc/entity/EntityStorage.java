package dev.vertxmesh.proc.entity;

import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.NewCall;
import dev.vertxmesh.store.StoreSession.Result;
import dev.vertxmesh.store.StoreSession.Row;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way of all durable entities of a JVM to one store: it groups their loads and writes, and
 * finds their due calls with one poll. Confined to the event loop that creates it, except for
 * {@link #load}, {@link #write} and {@link #execute}.
 */
public final class EntityStorage {

  private static final Logger LOG = LoggerFactory.getLogger(EntityStorage.class);

  /** With this, a reminder is less than a second late, for less than two queries a second. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(600);

  private static final int CALLS_PER_POLL = 2_000;
  private static final int IDS_PER_LOAD = 256;

  private record Load(StoreSession.Key key, Promise<Optional<Row>> row) {}

  private final StoreSession store;
  private final Executor loop;
  private final BiConsumer<String, Collection<String>> notifier;
  private final GroupCommit commits;
  private final Batcher<Load> loads = new Batcher<>(IDS_PER_LOAD, this::loadAll);
  private final Map<String, DueCalls> names = new TreeMap<>();
  private final PeriodicTask ticks;
  private boolean polling;
  private boolean pollFails;

  /** Whether the latest poll has left due calls. */
  private boolean behind;

  private long progressAtPoll;

  /** The {@code notifier} tells other JVMs which ids of a name have got calls, if it can. */
  public EntityStorage(
      StoreSession store, Scheduler scheduler, BiConsumer<String, Collection<String>> notifier) {
    this.store = store;
    this.loop = scheduler.currentExecutor();
    this.notifier = notifier;
    this.commits = new GroupCommit(store, scheduler, this::onStored);
    this.ticks = new PeriodicTask(scheduler, () -> POLL_INTERVAL, (due, now) -> tick());
  }

  public void execute(Runnable task) {
    loop.execute(task);
  }

  // State

  public Future<Optional<Row>> load(StoreSession.Key key) {
    Promise<Optional<Row>> row = Promise.promise();
    execute(() -> loads.add(new Load(key, row)));
    return row.future();
  }

  private Future<?> loadAll(List<Load> batch) {
    return store
        .load(batch.stream().map(Load::key).distinct().toList())
        .andThen(
            rows -> {
              for (Load load : batch) {
                load.row().handle(rows.map(found -> Optional.ofNullable(found.get(load.key()))));
              }
            });
  }

  /** Stores a change unless it is no longer {@code wanted}, and reports on this event loop. */
  public void write(Change change, BooleanSupplier wanted, Consumer<Result> then) {
    execute(() -> commits.add(new GroupCommit.Write(change, wanted, then)));
  }

  // Stored calls

  /** Begins to deliver the stored calls of a name. */
  public void add(String name, DueCalls.Entities entities) {
    names.put(name, new DueCalls(store, entities, this::catchUp));
    ticks.start();
  }

  public void remove(String name) {
    names.remove(name);
    if (names.isEmpty()) {
      ticks.stop();
    }
  }

  private void onStored(List<Change> changes) {
    Map<String, Set<String>> elsewhere = new TreeMap<>();
    for (Change change : changes) {
      DueCalls own = names.get(change.key().name());
      if (own != null && !change.forgotten().isEmpty()) {
        own.onForgotten(change.key(), change.forgotten());
      }
      for (NewCall call : change.calls()) {
        StoreSession.Key receiver = call.receiver();
        DueCalls calls = names.get(receiver.name());
        if (call.due().isEmpty() && (calls == null || !calls.onSent(receiver))) {
          elsewhere
              .computeIfAbsent(receiver.name(), first -> new LinkedHashSet<>())
              .add(receiver.id());
        }
      }
    }
    elsewhere.forEach(notifier);
    names.values().forEach(DueCalls::readNext);
  }

  /** Takes what the notifier of another JVM has sent. */
  public void onNotified(String name, Collection<String> ids) {
    DueCalls calls = names.get(name);
    if (calls != null) {
      ids.forEach(id -> calls.onSent(new StoreSession.Key(name, id)));
      calls.readNext();
    }
  }

  private void tick() {
    names.values().forEach(DueCalls::onTick);
    poll();
  }

  /** A backlog drains at the pace of the entities. Without progress, it waits for the next tick. */
  private void catchUp() {
    if (behind && progress() != progressAtPoll) {
      poll();
    }
  }

  private long progress() {
    return names.values().stream().mapToLong(DueCalls::progress).sum();
  }

  private void poll() {
    if (polling) {
      return;
    }
    Map<String, BitSet> shards = new HashMap<>();
    Set<StoreSession.Key> active = new HashSet<>();
    names.forEach(
        (name, calls) -> {
          BitSet own = calls.shardsToPoll();
          if (!own.isEmpty()) {
            shards.put(name, own);
            active.addAll(calls.active());
          }
        });
    behind = false;
    if (!shards.isEmpty()) {
      polling = true;
      progressAtPoll = progress();
      store.findDue(shards, active, CALLS_PER_POLL).onComplete(this::onPolled);
    }
  }

  private void onPolled(List<StoreSession.Key> found, Throwable failure) {
    polling = false;
    if (failure != null && !pollFails) {
      LOG.warn("stored calls and reminders wait for their store: {}", failure.getMessage());
    } else if (failure == null && pollFails) {
      LOG.info("the store of stored calls and reminders answers again");
    }
    pollFails = failure != null;
    if (failure == null) {
      behind = found.size() == CALLS_PER_POLL;
      for (StoreSession.Key key : found) {
        Optional.ofNullable(names.get(key.name())).ifPresent(calls -> calls.onFound(key));
      }
      names.values().forEach(DueCalls::readNext);
    }
  }
}
