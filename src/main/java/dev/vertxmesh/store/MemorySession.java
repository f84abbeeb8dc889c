package dev.vertxmesh.store;

import static java.util.Comparator.comparingLong;

import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The rows of one application in a {@link MemoryStore}. It answers at once. Thread-safe. */
final class MemorySession implements StoreSession {

  /**
   * A stored call, with times in milliseconds.
   *
   * @param place orders the calls of its receiver: {@link #FIRST} or its due time
   */
  private record Call(long number, NewCall sent, long due, long place, int attempts, String cause) {

    Key receiver() {
      return sent.receiver();
    }

    Call at(long time) {
      return new Call(number, sent, time, place == FIRST ? FIRST : time, attempts, cause);
    }
  }

  private record Label(Key owner, String text) {}

  /** The place of a call that was sent and has not failed. */
  private static final long FIRST = Long.MIN_VALUE;

  private final String identity;
  private final LongSupplier clock;
  private final Map<Key, Row> rows = new HashMap<>();
  private final Map<Long, Call> calls = new TreeMap<>();
  private final Map<Label, Long> reminders = new HashMap<>();
  private final Map<Key, NavigableSet<Call>> byReceiver = new HashMap<>();
  private final NavigableSet<Call> byTime =
      new TreeSet<>(comparingLong(Call::due).thenComparingLong(Call::number));
  private final List<Runnable> whenDrained = new ArrayList<>();
  private long lastNumber;

  MemorySession(String identity, LongSupplier clock) {
    this.identity = identity;
    this.clock = clock;
  }

  /** Makes all calls due earlier, and runs {@code drained} once none is due without a cause. */
  synchronized void advance(Duration time, Runnable drained) {
    // The time of a reminder is rounded up, and that of the clock down.
    long millis = time.toMillis() + 1;
    List.copyOf(calls.values()).forEach(call -> put(call.at(call.due() - millis)));
    whenDrained.add(drained);
    reportDrained();
  }

  private void reportDrained() {
    if (!whenDrained.isEmpty()
        && due().allMatch(call -> call.place() == FIRST && call.attempts() > 0)) {
      List<Runnable> waiting = List.copyOf(whenDrained);
      whenDrained.clear();
      waiting.forEach(Runnable::run);
    }
  }

  private Stream<Call> due() {
    long now = clock.getAsLong();
    return byTime.stream().takeWhile(call -> call.due() <= now);
  }

  private void put(Call call) {
    remove(call.number());
    calls.put(call.number(), call);
    byTime.add(call);
    byReceiver
        .computeIfAbsent(
            call.receiver(),
            first -> new TreeSet<>(comparingLong(Call::place).thenComparingLong(Call::number)))
        .add(call);
    call.sent()
        .label()
        .ifPresent(text -> reminders.put(new Label(call.receiver(), text), call.number()));
  }

  private void remove(long number) {
    Call call = calls.remove(number);
    if (call != null) {
      byTime.remove(call);
      byReceiver.get(call.receiver()).remove(call);
      byReceiver.remove(call.receiver(), Set.<Call>of());
      call.sent().label().ifPresent(text -> reminders.remove(new Label(call.receiver(), text)));
    }
  }

  @Override
  public String identity() {
    return identity;
  }

  /** An application cannot be renamed while this store lasts. */
  @Override
  public Future<Void> checkOwner(String name) {
    return Future.succeededFuture();
  }

  @Override
  public synchronized Future<Map<Key, Row>> load(List<Key> keys) {
    Map<Key, Row> found = new HashMap<>();
    keys.stream().filter(rows::containsKey).forEach(key -> found.put(key, rows.get(key)));
    return Future.succeededFuture(found);
  }

  @Override
  public synchronized Future<List<Result>> write(List<Change> changes) {
    List<Result> results = changes.stream().map(this::apply).toList();
    reportDrained();
    return Future.succeededFuture(results);
  }

  private Result apply(Change change) {
    Key key = change.key();
    long revision = rows.containsKey(key) ? rows.get(key).revision() : NONE;
    if (revision != change.expected()
        || (change.consumed() != NONE && !calls.containsKey(change.consumed()))) {
      return Result.CONFLICT;
    }
    if (change.next().isEmpty()) {
      rows.remove(key);
    } else if (change.next().get().revision() != revision) {
      rows.put(key, change.next().get());
    }
    remove(change.consumed());
    change.forgotten().forEach(text -> remove(reminders.getOrDefault(new Label(key, text), NONE)));
    for (NewCall sent : change.calls()) {
      Optional<Long> time = sent.due().map(Instant::toEpochMilli);
      put(new Call(++lastNumber, sent, time.orElse(clock.getAsLong()), time.orElse(FIRST), 0, ""));
    }
    return Result.STORED;
  }

  @Override
  public synchronized Future<List<Key>> findDue(
      Map<String, BitSet> shards, Collection<Key> except, int limit) {
    return Future.succeededFuture(
        due()
            .filter(call -> shards.containsKey(call.receiver().name()))
            .filter(call -> shards.get(call.receiver().name()).get(call.sent().shard()))
            .map(Call::receiver)
            .filter(key -> !except.contains(key))
            .limit(limit)
            .toList());
  }

  @Override
  public synchronized Future<List<DueCall>> readDue(
      List<Key> receivers, int perReceiver, int maxLength) {
    long now = clock.getAsLong();
    List<DueCall> found = new ArrayList<>();
    long length = 0;
    for (Key key : receivers) {
      int count = 0;
      for (Call call : byReceiver.getOrDefault(key, Collections.emptyNavigableSet())) {
        if (call.place() > now || count++ == perReceiver || length >= maxLength) {
          break;
        }
        NewCall sent = call.sent();
        length += sent.arguments().length();
        found.add(
            new DueCall(
                call.number(),
                key,
                sent.label(),
                sent.method(),
                sent.arguments(),
                sent.headers(),
                call.attempts()));
      }
    }
    return Future.succeededFuture(found);
  }

  @Override
  public synchronized Future<Void> postpone(List<Attempt> attempts) {
    for (Attempt failed : attempts) {
      Call call = calls.get(failed.number());
      if (call != null) {
        long due = clock.getAsLong() + failed.delay().toMillis();
        put(new Call(call.number(), call.sent(), due, due, call.attempts() + 1, failed.cause()));
      }
    }
    reportDrained();
    return Future.succeededFuture();
  }

  @Override
  public synchronized Future<Void> markUnserved(String name, String cause, int limit) {
    due()
        .filter(call -> call.receiver().name().equals(name) && call.attempts() == 0)
        .limit(limit)
        .toList()
        .forEach(
            call -> put(new Call(call.number(), call.sent(), call.due(), call.place(), 1, cause)));
    reportDrained();
    return Future.succeededFuture();
  }

  @Override
  public synchronized Future<Map<String, Backlog>> survey() {
    long now = clock.getAsLong();
    Map<String, Backlog> names = new HashMap<>();
    for (Call call : byTime) {
      if (call.due() <= now || call.attempts() > 0) {
        names.merge(
            call.receiver().name(),
            new Backlog(
                Duration.ofMillis(Math.max(0, now - call.due())), call.attempts() > 0 ? 1 : 0),
            (older, next) -> new Backlog(older.oldestDue(), older.failing() + next.failing()));
      }
    }
    return Future.succeededFuture(names);
  }

  @Override
  public synchronized Future<List<FailingCall>> failing(String name, int limit) {
    return Future.succeededFuture(
        calls.values().stream()
            .filter(call -> call.attempts() > 0 && call.receiver().name().equals(name))
            .limit(limit)
            .map(
                call ->
                    new FailingCall(
                        call.number(),
                        call.receiver(),
                        call.sent().label(),
                        call.sent().method(),
                        call.attempts(),
                        call.cause(),
                        Instant.ofEpochMilli(call.due())))
            .toList());
  }

  @Override
  public synchronized Future<Boolean> retry(long number) {
    Optional<Call> found = findFailing(number);
    found.ifPresent(call -> put(call.at(Math.min(call.due(), clock.getAsLong()))));
    return Future.succeededFuture(found.isPresent());
  }

  @Override
  public synchronized Future<Boolean> discard(long number) {
    Optional<Call> found = findFailing(number);
    found.ifPresent(call -> remove(number));
    reportDrained();
    return Future.succeededFuture(found.isPresent());
  }

  private Optional<Call> findFailing(long number) {
    return Optional.ofNullable(calls.get(number)).filter(call -> call.attempts() > 0);
  }
}
