package dev.vertxmesh.simulation;

import dev.vertxmesh.store.MemorySessions;
import dev.vertxmesh.store.StoreSession;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** The database of durable entities. It answers on the JVM that has asked. */
final class SimulatedStore implements StoreSession {

  private final Timeline timeline;
  private final Journals journals;
  private final StoreSession rows;

  /** Whether a commit may land long after its limit, as one that the database has delayed. */
  private final boolean breaksItsLimit;

  boolean faulty = true;
  long awayUntil;

  /** The id whose row is locked, and that whose changes are refused; "" for none. */
  private String locked = "";

  private String poisoned = "";

  /** The ids that have ever been one of those. */
  private final Set<String> troubled = new HashSet<>();

  SimulatedStore(Timeline timeline, Journals journals) {
    this.timeline = timeline;
    this.journals = journals;
    this.rows = MemorySessions.on(timeline::now);
    this.breaksItsLimit = timeline.chance(0.5);
  }

  void lock(String id) {
    locked = id;
    troubled.add(id);
  }

  void poison(String id) {
    poisoned = id;
    troubled.add(id);
  }

  /** Whether a write may have failed because of that id. */
  boolean wasFaultOf(String id) {
    return troubled.contains(id);
  }

  void heal() {
    faulty = false;
    locked = "";
    poisoned = "";
  }

  private Duration latency() {
    return timeline.between(1, faulty && timeline.chance(0.01) ? 1_500 : 15);
  }

  private boolean fails() {
    return faulty && (timeline.now() < awayUntil || timeline.chance(0.01));
  }

  /** A request takes effect at some time between the call and its answer. */
  private <T> Future<T> remote(Duration delay, Supplier<Future<T>> request) {
    Context caller = timeline.current();
    Promise<T> answer = Promise.promise();
    timeline.after(
        delay,
        () -> {
          Future<T> result = request.get();
          timeline.schedule(caller, latency().toMillis(), () -> answer.handle(result));
        });
    return answer.future();
  }

  private <T> Future<T> query(Supplier<Future<T>> request) {
    return remote(
        latency(),
        () ->
            fails()
                ? Future.failedFuture("the database is away")
                : request.get().compose(done -> fails() ? lost() : Future.succeededFuture(done)));
  }

  private static <T> Future<T> lost() {
    return Future.failedFuture("the answer is lost");
  }

  @Override
  public Future<List<Result>> write(List<Change> changes) {
    Duration delay =
        faulty && breaksItsLimit && timeline.chance(0.003)
            ? timeline.between(6_000, 25_000)
            : latency();
    return remote(delay, () -> Future.succeededFuture(decide(changes)));
  }

  private List<Result> decide(List<Change> changes) {
    if (changes.size() > 1) {
      journals.reached.add("GROUPED");
    }
    if (fails()) {
      return all(changes, timeline.chance(0.3) ? Verdict.EXPIRED : Verdict.UNAVAILABLE);
    } else if (changes.stream().anyMatch(change -> change.key().id().equals(poisoned))) {
      return all(changes, Verdict.REFUSED);
    } else if (!fails()) {
      return commit(changes);
    }
    if (timeline.chance(0.8)) {
      timeline.after(timeline.between(0, breaksItsLimit ? 40_000 : 4_000), () -> commit(changes));
    }
    return all(changes, Verdict.UNCERTAIN);
  }

  private List<Result> all(List<Change> changes, Verdict verdict) {
    journals.reached.add(verdict.name());
    return Collections.nCopies(changes.size(), new Result(verdict, "as simulated"));
  }

  private List<Result> commit(List<Change> changes) {
    List<Result> results = new ArrayList<>();
    for (Change change : changes) {
      Result result =
          change.key().id().equals(locked)
              ? Result.LOCKED
              : rows.write(List.of(change)).result().get(0);
      if (result.verdict() == Verdict.STORED) {
        journals.onCommit(change);
      }
      journals.reached.add(result.verdict().name());
      results.add(result);
    }
    return results;
  }

  @Override
  public Future<Map<StoreSession.Key, Row>> load(List<StoreSession.Key> keys) {
    return query(() -> rows.load(keys));
  }

  @Override
  public Future<List<StoreSession.Key>> findDue(
      Map<String, BitSet> shards, Collection<StoreSession.Key> except, int limit) {
    return query(() -> rows.findDue(shards, except, limit));
  }

  @Override
  public Future<List<DueCall>> readDue(
      List<StoreSession.Key> receivers, int perReceiver, int maxLength) {
    return query(
        () ->
            rows.readDue(receivers, perReceiver, maxLength)
                .onSuccess(
                    due -> due.forEach(call -> journals.onRead(call.number(), call.arguments()))));
  }

  @Override
  public Future<Void> postpone(List<Attempt> attempts) {
    return query(
        () -> {
          attempts.forEach(attempt -> journals.onPostponed(attempt.number()));
          return rows.postpone(attempts);
        });
  }

  // No rule of a turn depends on the following.

  @Override
  public String identity() {
    return rows.identity();
  }

  @Override
  public Future<Void> checkOwner(String name) {
    return rows.checkOwner(name);
  }

  @Override
  public Future<Void> markUnserved(String name, String cause, int limit) {
    return rows.markUnserved(name, cause, limit);
  }

  @Override
  public Future<Map<String, Backlog>> survey() {
    return rows.survey();
  }

  @Override
  public Future<List<FailingCall>> failing(String name, int limit) {
    return rows.failing(name, limit);
  }

  @Override
  public Future<Boolean> retry(long number) {
    return rows.retry(number);
  }

  @Override
  public Future<Boolean> discard(long number) {
    return rows.discard(number);
  }
}
