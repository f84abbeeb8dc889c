package dev.vertxmesh.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.EntityStore;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A turn of a durable entity is a transaction. */
@Tag("slow")
@Timeout(90)
class DurableTurnsTest extends Notebooks {

  /** Holds the next write, and returns what lets it go on. */
  private CompletableFuture<Void> holdNextWrite() {
    CompletableFuture<Void> go = new CompletableFuture<>();
    store.onWrite =
        (changes, write) -> {
          store.onWrite = (later, at) -> at.get();
          return Future.fromCompletionStage(go, Vertx.currentContext()).compose(now -> write.get());
        };
    return go;
  }

  @Test
  void stateOutlastsItsInstanceAndOnlyChangesAreWritten() {
    EntityMesh books = start(new EntityOptions().idle(Duration.ofMillis(50)));

    assertThat(linesOf("a")).isEmpty();
    assertThat(store.writes).isEmpty();
    book("a").add("one").await();
    await().until(() -> books.state("a").await().status().text().equals("not-exist"));

    assertThat(linesOf("a")).containsExactly("one");
    turn(
            "a",
            book -> Future.succeededFuture().andThen(now -> book.state.set(book.state.get().get())))
        .await();
    assertThat(store.writes).hasSize(1);
    assertThat(stored("a")).contains("{\"lines\":[\"one\"]}");

    turn("a", book -> Future.succeededFuture().andThen(now -> book.state.delete())).await();
    assertThat(stored("a")).isEmpty();
    assertThat(linesOf("a")).isEmpty();
  }

  @Test
  void deletionNeedsNoRowAndItsIdCanBeUsedAgain() {
    start();
    scripts.put("delete", book -> Future.succeededFuture().andThen(now -> book.state.delete()));

    book("a").add("delete").await();
    assertThat(store.writes).isEmpty();
    store.put(NAME, "b", "{\"lines\":[\"old\"],\"later\":1}");
    turn("b", book -> book.add("delete").compose(deleted -> book.append("new"))).await();
    assertThat(stored("b")).contains("{\"lines\":[\"new\"]}");
    book("b").add("delete").await();
    book("b").add("again").await();

    assertThat(stored("b")).contains("{\"lines\":[\"again\"]}");
    assertThat(starts).hasValue(2);
  }

  @Test
  void timerChangesTheStateThroughItsOwnProxy() {
    start();

    turn(
            "a",
            book -> {
              book.own().setTimer(1, fired -> book("a").add("from a timer"));
              return book.append("first");
            })
        .await();

    await().untilAsserted(() -> assertThat(linesOf("a")).containsExactly("first", "from a timer"));
  }

  @Test
  void answerActionsAndNextTurnWaitForTheCommit() {
    start();
    Queue<String> events = new ConcurrentLinkedQueue<>();
    CompletableFuture<Void> go = holdNextWrite();

    Future<Void> first =
        turn(
            "a",
            book -> {
              book.state.afterCommit(() -> events.add("stored " + stored(book)));
              return book.append("one");
            });
    Future<Void> second = turn("a", book -> Future.succeededFuture(events.add("next")));
    await().until(() -> !store.writes.isEmpty());
    assertThat(linesOf("b")).isEmpty();

    assertThat(first.isComplete()).isFalse();
    assertThat(events).isEmpty();
    go.complete(null);
    Future.all(first, second).await();
    assertThat(events).containsExactly("stored [one]", "next");
  }

  private static List<String> stored(Book book) {
    return book.state.get().orElseThrow().lines();
  }

  @Test
  void failedTurnLeavesNothingEvenIfItHasMutatedTheValue() {
    start();
    book("a").add("one").await();
    Queue<String> events = new ConcurrentLinkedQueue<>();

    failureOf(
        turn(
            "a",
            book -> {
              book.state.get().orElseThrow().lines().add("mutated");
              book.state.afterCommit(() -> events.add("stored"));
              return book.to("b").add("sent").compose(sent -> Future.failedFuture("no"));
            }));
    assertThat(starts).hasValue(1);
    assertThat(linesOf("a")).containsExactly("one");
    failureOf(
        turn(
            "a",
            book -> {
              book.append("set");
              throw new IllegalStateException("thrown");
            }));

    assertThat(linesOf("a")).containsExactly("one");
    assertThat(store.writes).hasSize(1);
    assertThat(events).isEmpty();
  }

  @Test
  void mutationInATurnThatSucceedsIsStored() {
    start();
    book("a").add("one").await();

    turn("a", book -> Future.succeededFuture(stored(book).add("two"))).await();

    assertThat(stored("a")).contains("{\"lines\":[\"one\",\"two\"]}");
  }

  @Test
  void neitherAnotherHandlerNorALateCallbackJoinsATurn() {
    start();
    CompletableFuture<Context> ofFirstTurn = new CompletableFuture<>();
    turn("a", book -> Future.succeededFuture(ofFirstTurn.complete(Vertx.currentContext()))).await();
    Queue<Throwable> refusals = new ConcurrentLinkedQueue<>();

    turn(
            "a",
            book -> {
              Promise<Void> tried = Promise.promise();
              ofFirstTurn
                  .join()
                  .runOnContext(
                      late -> {
                        try {
                          book.append("late");
                        } catch (IllegalStateException refused) {
                          refusals.add(refused);
                        }
                        tried.complete();
                      });
              return book.own()
                  .timer(5)
                  .compose(later -> book.append("in time"))
                  .compose(added -> tried.future());
            })
        .await();

    assertThat(linesOf("a")).containsExactly("in time");
    assertThat(refusals).singleElement().asString().contains("EntityState.set needs a turn");
  }

  @Test
  void turnsThatEndDuringAWriteShareTheNextAndARefusalFailsOnlyItsOwn() {
    start();
    List<String> ids = IntStream.range(0, 100).mapToObj(n -> "id" + n).toList();
    Queue<String> ended = new ConcurrentLinkedQueue<>();
    CompletableFuture<Void> go = holdNextWrite();
    Future<Void> first = book("first").add("line");
    await().until(() -> store.writes.size() == 1);
    store.onWrite =
        (changes, write) ->
            changes.stream().anyMatch(change -> change.key().id().equals("id7"))
                ? FaultyStore.all(changes, Verdict.REFUSED)
                : write.get();
    scripts.put(
        "shared",
        book -> {
          Vertx.currentContext().runOnContext(after -> ended.add(book.state.id()));
          return book.append("line");
        });

    List<Future<Void>> calls = ids.stream().map(id -> book(id).add("shared")).toList();
    await().until(() -> ended.size() == ids.size());
    go.complete(null);
    first.await();

    MeshException refused = failureOf(calls.get(7));
    assertThat(refused).hasMessageContaining("the database says no");
    assertThat(refused.mayHaveBeenProcessed()).isFalse();
    Future.join(calls).otherwiseEmpty().await();
    assertThat(calls).filteredOn(Future::failed).hasSize(1);
    assertThat(ids).filteredOn(id -> stored(id).isEmpty()).containsExactly("id7");
    assertThat(List.copyOf(store.writes).get(1)).hasSize(100);
  }

  @Test
  void conflictStopsTheInstanceAndOverwritesNothing() {
    start();
    book("a").add("one").await();
    store.put(NAME, "a", "{\"lines\":[\"edited\"]}");

    MeshException conflict = failureOf(book("a").add("lost"));

    assertThat(conflict).hasMessageContaining("somebody else has changed its row");
    assertThat(conflict.mayHaveBeenProcessed()).isFalse();
    book("a").add("two").await();
    assertThat(linesOf("a")).containsExactly("edited", "two");
    assertThat(starts).hasValue(2);
  }

  @Test
  void callerLearnsThatAWriteWithoutAnAnswerMayHaveBeenStored() {
    start();
    store.onWrite =
        (changes, write) -> {
          // The commit reaches the database after the connection has broken.
          vertx.setTimer(200, late -> write.get().onFailure(Throwable::printStackTrace));
          return FaultyStore.all(changes, Verdict.UNCERTAIN);
        };

    Future<Void> uncertain = book("a").add("one");
    Future<List<String>> next = book("a").lines();

    assertThat(failureOf(uncertain).mayHaveBeenProcessed()).isTrue();
    assertThat(next.await()).containsExactly("one");
    assertThat(starts).hasValue(2);
  }

  @Test
  void whileTheStoreIsAwayCallsFailAsNotProcessedAndThenSucceedAgain() {
    start();
    book("a").add("one").await();
    store.away = true;

    MeshException unwritten = failureOf(book("a").add("lost"));
    MeshException unloaded = failureOf(book("b").lines());

    assertThat(unwritten.kind()).isEqualTo(FailureKind.UNREACHABLE);
    assertThat(unloaded).hasMessageContaining("its state cannot be loaded: connection refused");
    assertThat(List.of(unwritten, unloaded)).noneMatch(MeshException::mayHaveBeenProcessed);
    store.away = false;
    assertThat(linesOf("a")).containsExactly("one");
    assertThat(linesOf("b")).isEmpty();
  }

  @Test
  void valueThatCannotBeStoredOrReadFailsOnlyItsIdAndShowsNoState() {
    start();
    book("a").add("one").await();
    store.put(NAME, "bad", "{\"lines\":[\"s3cret\" oops");

    List<MeshException> failures =
        List.of(
            failureOf(book("a").add("s3cret\0")),
            failureOf(book("a").add("s3cret".repeat(200_000))),
            failureOf(book("bad").add("two")),
            failureOf(book("nul\0").add("two")));

    assertThat(failures.get(0)).hasMessageContaining("NUL");
    assertThat(failures.get(1)).hasMessageContaining("may have 1048576");
    assertThat(failures.get(2)).hasMessageContaining("no valid JSON");
    assertThat(failures.get(3)).hasMessageContaining("NUL");
    assertThat(failures)
        .noneMatch(MeshException::mayHaveBeenProcessed)
        .noneMatch(failure -> failure.getMessage().contains("s3cret"));
    assertThat(linesOf("a")).containsExactly("one");
    assertThat(stored("bad")).contains("{\"lines\":[\"s3cret\" oops");
    assertThat(store.writes).hasSize(1);
  }

  @Test
  void successorLoadsOnlyAfterTheWriteOfAFailedInstance() {
    start();
    CompletableFuture<Void> go = holdNextWrite();
    CompletableFuture<MeshContext> instance = new CompletableFuture<>();
    Future<Void> written =
        turn(
            "a",
            book -> {
              instance.complete(MeshContext.of(Vertx.currentContext()));
              return book.append("one");
            });
    await().until(() -> !store.writes.isEmpty());

    instance.join().fail(new IllegalStateException("a timer has thrown"));
    assertThat(failureOf(written).mayHaveBeenProcessed()).isTrue();
    Future<List<String>> next = book("a").lines();
    linesOf("b");
    go.complete(null);

    assertThat(next.await()).containsExactly("one");
  }

  @Test
  void turnInWhichAnEntityUndeploysItselfIsStored() {
    start();

    turn("a", book -> book.append("one").compose(set -> book.own().undeploy(book.deploymentID())))
        .await();
    turn("a", book -> book.append("two").andThen(set -> book.own().undeploy(book.deploymentID())))
        .await();

    assertThat(linesOf("a")).containsExactly("one", "two");
  }

  @Test
  void actionThatThrowsStopsTheInstanceButNotItsStoredTurn() {
    start();

    turn(
            "a",
            book -> {
              book.state.afterCommit(
                  () -> {
                    throw new IllegalStateException("the event cannot be published");
                  });
              return book.append("one");
            })
        .await();

    assertThat(linesOf("a")).containsExactly("one");
    assertThat(starts).hasValue(2);
  }

  @Test
  void workerKeepsItsTurnAcrossAwait() {
    boolean virtual = Runtime.version().feature() >= 21;
    start(
        new EntityOptions()
            .deployment(
                new DeploymentOptions()
                    .setThreadingModel(
                        virtual ? ThreadingModel.VIRTUAL_THREAD : ThreadingModel.WORKER)));
    book("b").add("of b").await();

    turn(
            "a",
            book -> {
              Future<List<String>> read = book("b").lines();
              return virtual
                  ? book.append(read.await().get(0))
                  : read.compose(lines -> book.append(lines.get(0)));
            })
        .await();

    assertThat(stored("a")).contains("{\"lines\":[\"of b\"]}");
  }

  private static final class Counter extends VerticleBase {
    private final EntityState<Long> state;

    Counter(EntityState<Long> state) {
      this.state = state;
    }

    @Override
    public Future<?> start() {
      return vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::on).completion();
    }

    private void on(Message<String> message) {
      state.set(state.get().orElse(0L) + 1);
      switch (message.body()) {
        case "refuse" -> message.fail(409, "no");
        case "reuse" -> {
          JsonArray reply = JsonArray.of("replied");
          message.reply(reply);
          reply.clear();
        }
        case "throw" -> throw new IllegalStateException("thrown");
        default -> message.reply(state.get().orElseThrow());
      }
    }
  }

  @Test
  void asksAndCastsOfAPlainConsumerAreTurnsToo() {
    EntityMesh counters = mesh.onDemand("counters", Long.class, Counter::new).await();

    assertThat(counters.ask("a", "count", Long.class).await()).isEqualTo(1);
    assertThat(failureOf(counters.ask("a", "refuse", Long.class)).code()).isEqualTo(409);
    failureOf(counters.ask("a", "throw", Long.class));
    counters.cast("a", "count").await();
    counters.cast("a", "throw").await();

    assertThat(counters.ask("a", "count", Long.class).await()).isEqualTo(3);
    assertThat(store.row("counters", "a").orElseThrow().value()).isEqualTo("3");
    assertThat(counters.ask("a", "reuse", JsonArray.class).await()).containsExactly("replied");
  }

  @Test
  void nameThatCannotBeDurableIsRefusedWithItsRemedy() {
    MeshOptions alone = new MeshOptions().arbiter(Arbiter.alone());
    assertThatThrownBy(Mesh.separate(vertx, alone).onDemand(NAME, Page.class, Book::new)::await)
        .hasMessageContaining("need a store");
    assertThatThrownBy(
            mesh.onDemand(NAME, Page.class, new EntityOptions().interleaved(), Book::new)::await)
        .hasMessageContaining("remove interleaved()");
    assertThatThrownBy(mesh.onDemand(NAME, Runnable.class, state -> new Counter(null))::await)
        .hasMessageContaining("its state cannot be stored");
    store.away = true;
    assertThat(failureOf(mesh.onDemand(NAME, Page.class, Book::new)))
        .hasMessageContaining("connection refused");

    store.away = false;
    start();
    Mesh other = Mesh.separate(vertx, alone.store(EntityStore.inMemory()));
    assertThat(failureOf(other.onDemand(NAME, Page.class, Book::new)))
        .hasMessageContaining("another store");
    book("a").add("one").await();
    assertThat(stored("a")).isPresent();
  }
}
