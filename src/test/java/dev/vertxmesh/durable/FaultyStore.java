package dev.vertxmesh.durable;

import dev.vertxmesh.store.EntityStore;
import dev.vertxmesh.store.MemoryStore;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.Result;
import dev.vertxmesh.store.StoreSession.Row;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** A store in memory whose writes a test can see, hold and fail. */
final class FaultyStore implements EntityStore {

  final MemoryStore memory = EntityStore.inMemory();

  /** The rows, without any fault. */
  final StoreSession rows = memory.open(null, "").await();

  final Queue<List<Change>> writes = new ConcurrentLinkedQueue<>();
  final AtomicInteger listings = new AtomicInteger();
  volatile boolean away;

  /** Gets each batch, and what would store it. */
  volatile BiFunction<List<Change>, Supplier<Future<List<Result>>>, Future<List<Result>>> onWrite =
      (changes, write) -> write.get();

  @Override
  public Future<StoreSession> open(Vertx vertx, String application) {
    return Future.succeededFuture(
        (StoreSession)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {StoreSession.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("write")) {
                    return write(
                        ((List<?>) arguments[0]).stream().map(Change.class::cast).toList());
                  }
                  if (method.getName().equals("failing")) {
                    listings.incrementAndGet();
                  }
                  return away && method.getReturnType() == Future.class
                      ? Future.failedFuture("connection refused")
                      : method.invoke(rows, arguments);
                }));
  }

  private Future<List<Result>> write(List<Change> changes) {
    writes.add(changes);
    return away
        ? all(changes, StoreSession.Verdict.UNAVAILABLE)
        : onWrite.apply(changes, () -> rows.write(changes));
  }

  static Future<List<Result>> all(List<Change> changes, StoreSession.Verdict verdict) {
    return Future.succeededFuture(
        changes.stream().map(change -> new Result(verdict, "the database says no")).toList());
  }

  Optional<Row> row(String name, String id) {
    StoreSession.Key key = new StoreSession.Key(name, id);
    return Optional.ofNullable(rows.load(List.of(key)).await().get(key));
  }

  /** Changes a row as an administrator or another version would. */
  void put(String name, String id, String json) {
    Change change =
        new Change(
            new StoreSession.Key(name, id),
            row(name, id).map(Row::revision).orElse(StoreSession.NONE),
            Optional.of(new Row(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), json)),
            StoreSession.NONE,
            List.of(),
            List.of());
    rows.write(List.of(change)).await();
  }
}
