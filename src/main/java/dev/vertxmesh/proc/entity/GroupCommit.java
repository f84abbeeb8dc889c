package dev.vertxmesh.proc.entity;

import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.Result;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Stores the turns of all durable entities of a JVM. Those that end while a write is under way
 * share the next one. Confined to one event loop.
 *
 * <ol>
 *   <li>Each change gets one result, which is never {@code EXPIRED}.
 *   <li>It is {@code REFUSED} only if the store has refused that change alone.
 *   <li>It is {@code UNCERTAIN} only once the write has passed its limit, so that the next instance
 *       loads what has become of it.
 * </ol>
 */
final class GroupCommit {

  private static final int MAX_CHANGES = 1_000;
  private static final long MAX_LENGTH = 1 << 20;
  private static final Result UNWANTED =
      new Result(Verdict.UNAVAILABLE, "its instance was stopped before the write");

  /**
   * The change of one turn.
   *
   * @param wanted whether its instance may still write
   */
  record Write(Change change, BooleanSupplier wanted, Consumer<Result> then) {}

  /** Learns of the stored changes of a batch before their turns do. */
  interface Listener {
    void onStored(List<Change> changes);
  }

  private final StoreSession store;
  private final Scheduler scheduler;
  private final Listener listener;
  private final Batcher<Write> writes =
      new Batcher<>(MAX_CHANGES, MAX_LENGTH, write -> lengthOf(write.change()), this::send);

  /** The halves of refused batches. They take turns beside the others, and so hold up none. */
  private final Queue<List<Write>> suspects = new ArrayDeque<>();

  GroupCommit(StoreSession store, Scheduler scheduler, Listener listener) {
    this.store = store;
    this.scheduler = scheduler;
    this.listener = listener;
  }

  private static long lengthOf(Change change) {
    long length =
        change
            .next()
            .filter(row -> row.revision() != change.expected())
            .map(row -> row.value().length())
            .orElse(0);
    return length + change.calls().stream().mapToLong(StoredState::lengthOf).sum();
  }

  void add(Write write) {
    writes.add(write);
  }

  private Future<?> send(List<Write> batch) {
    List<Write> wanted = new ArrayList<>(batch.size());
    for (Write write : batch) {
      if (write.wanted().getAsBoolean()) {
        wanted.add(write);
      } else {
        write.then().accept(UNWANTED);
      }
    }
    Duration limit = scheduler.now().plus(StoreSession.WRITE_LIMIT);
    return wanted.isEmpty()
        ? Future.succeededFuture()
        : store
            .write(wanted.stream().map(Write::change).toList())
            .andThen(results -> onResults(wanted, results.result(), limit));
  }

  private void onResults(List<Write> batch, List<Result> results, Duration limit) {
    List<Change> stored = new ArrayList<>(batch.size());
    for (int index = 0; index < batch.size(); index++) {
      if (results.get(index).verdict() == Verdict.STORED) {
        stored.add(batch.get(index).change());
      }
    }
    listener.onStored(stored);
    Duration left = limit.minus(scheduler.now());
    List<Write> refused = new ArrayList<>();
    for (int index = 0; index < batch.size(); index++) {
      Write write = batch.get(index);
      Result result = results.get(index);
      if (result.verdict() == Verdict.EXPIRED) {
        writes.add(write);
      } else if (result.verdict() == Verdict.UNCERTAIN && left.compareTo(Duration.ZERO) > 0) {
        scheduler.after(left, () -> write.then().accept(result));
      } else if (result.verdict() == Verdict.REFUSED && batch.size() > 1) {
        refused.add(write);
      } else {
        write.then().accept(result);
      }
    }
    if (!refused.isEmpty()) {
      halve(refused);
    }
  }

  private void halve(List<Write> refused) {
    boolean wasIdle = suspects.isEmpty();
    suspects.add(refused.subList(0, refused.size() / 2));
    suspects.add(refused.subList(refused.size() / 2, refused.size()));
    if (wasIdle) {
      sendSuspects();
    }
  }

  private void sendSuspects() {
    send(suspects.element())
        .onComplete(
            done -> {
              suspects.remove();
              if (!suspects.isEmpty()) {
                sendSuspects();
              }
            });
  }
}
