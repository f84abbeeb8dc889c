package dev.vertxmesh.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.store.StoreSession.FailingCall;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Stored calls and reminders take effect once, whatever their receivers and the store do. */
@Tag("slow")
@Timeout(90)
class StoredCallsTest extends Notebooks {

  /** The interface of a later version. */
  interface Diary {
    Future<Void> erase(int line);
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(String::valueOf).toList();
  }

  private static Future<?> sendAll(Book book, String id, List<String> lines) {
    return Future.all(lines.stream().map(book.to(id)::add).toList());
  }

  private static Function<Book, Future<?>> remind(String label, Duration delay, String line) {
    return book -> book.state.remind(label, Instant.now().plus(delay), Notebook.class).add(line);
  }

  @Test
  void callsOfOneSenderKeepTheirOrderThroughAnOutageAndARestartOfTheShards() {
    start();
    List<String> lines = numbers(300);
    AtomicInteger outages = new AtomicInteger();
    scripts.put(
        "100",
        book -> {
          store.away = outages.getAndIncrement() == 0;
          return book.append("100");
        });

    turn("a", book -> sendAll(book, "b", lines)).await();
    await().until(() -> store.away && failureOf(book("b").lines()) != null);
    store.away = false;
    mesh.findActors(NAME).compose(shards -> shards.restart()).await();
    advance(Duration.ZERO);

    assertThat(linesOf("b")).isEqualTo(lines);
    assertThat(stored("a")).isEmpty();
  }

  @Test
  void failingCallIsRetriedWithABackOffAndHoldsUpNoOther() {
    start();
    AtomicInteger attempts = new AtomicInteger();
    scripts.put(
        "fails",
        book ->
            book.append("attempt " + attempts.incrementAndGet())
                .compose(set -> Future.failedFuture("out of ink")));
    scripts.put(
        "throws",
        book -> {
          throw new IllegalStateException("broken pen");
        });

    turn(
            "a",
            book ->
                sendAll(book, "b", List.of("fails", "throws", "good"))
                    .compose(sent -> book.state.send(NAME, Diary.class, "b").erase(1)))
        .await();
    advance(Duration.ZERO);

    assertThat(linesOf("b")).containsExactly("good");
    assertThat(failing())
        .extracting(FailingCall::cause)
        .satisfiesExactly(
            cause -> assertThat(cause).contains("out of ink"),
            cause -> assertThat(cause).contains("broken pen"),
            cause -> assertThat(cause).contains("has no method 'erase'"));
    while (failing().get(0).attempts() < 8) {
      advance(Duration.ofMinutes(1));
    }
    assertThat(failing().get(0).due()).isBefore(Instant.now().plusSeconds(61));
    assertThat(failing().get(0).due()).isAfter(Instant.now().plusSeconds(30));

    scripts.keySet().removeAll(List.of("fails", "throws"));
    advance(Duration.ofMinutes(1));
    assertThat(linesOf("b")).containsExactlyInAnyOrder("good", "fails", "throws");
    assertThat(failing()).extracting(FailingCall::method).containsExactly("erase");
  }

  @Test
  void callsToAnUnknownNameOrAnUnreadableRowAreKeptWithTheirCause() {
    start();
    store.put(NAME, "bad", "[1");

    turn(
            "a",
            book ->
                book.to("bad")
                    .add("one")
                    .compose(sent -> book.state.send("diaries", Notebook.class, "d").add("two")))
        .await();
    advance(Duration.ofMinutes(1));

    assertThat(failing())
        .extracting(FailingCall::cause)
        .satisfiesExactly(
            cause -> assertThat(cause).contains("its stored state cannot be read"),
            cause -> assertThat(cause).contains("no JVM runs durable entities named 'diaries'"));
    mesh.onDemand("diaries", Page.class, Book::new).await();
    await().until(() -> store.row("diaries", "d").isPresent());
  }

  @Test
  void callThatCannotBeStoredFailsItsTurnEvenIfNobodyLooksAtItsFuture() {
    start();
    List<Function<Book, Future<?>>> refused =
        List.of(
            book -> book.to("b").lines(),
            book -> book.to("").add("line"),
            book -> book.to("b\0").add("line"),
            book -> book.to("b").add("x".repeat(2 << 20)),
            book -> sendAll(book, "b", numbers(100_000)),
            remind("x".repeat(257), Duration.ZERO, "line"));

    for (Function<Book, Future<?>> send : refused) {
      MeshException failure =
          failureOf(turn("a", book -> send.apply(book).transform(ignored -> book.append("paid"))));
      assertThat(failure).hasMessageContaining("nothing is stored");
      assertThat(failure.mayHaveBeenProcessed()).isFalse();
    }

    assertThat(store.writes).isEmpty();
    assertThat(starts).hasValue(1);
  }

  @Test
  void remindersWakeTheirEntityInTheOrderOfTheirTimesUnlessReplacedOrForgotten() {
    start(new EntityOptions().idle(Duration.ofMillis(20)));
    turn("a", remind("late", Duration.ofHours(2), "late")).await();
    turn("a", remind("early", Duration.ofMinutes(1), "replaced")).await();
    turn("a", remind("early", Duration.ofHours(1), "early")).await();
    turn("a", remind("gone", Duration.ofHours(1), "gone")).await();
    turn("a", book -> Future.succeededFuture().andThen(now -> book.state.forget("gone"))).await();
    turn("a", book -> book.state.remind("never", Instant.MAX, Notebook.class).add("never")).await();

    advance(Duration.ofMinutes(59));
    assertThat(stored("a")).isEmpty();
    advance(Duration.ofDays(1));

    assertThat(linesOf("a")).containsExactly("early", "late");
  }

  @Test
  void reminderThatBecomesDueWhileNobodyRunsItsNameSeesTheLatestState() {
    start();
    turn("a", remind("label", Duration.ofHours(1), "reminded")).await();
    book("a").add("later").await();
    mesh.withdraw(NAME).await();

    Future<Void> drained = store.memory.advance(Duration.ofDays(1));
    start();
    drained.await();

    assertThat(stored("a")).contains("{\"lines\":[\"later\",\"reminded\"]}");
  }

  @Test
  void reminderCanRenewItself() {
    start();
    scripts.put(
        "tick",
        book ->
            book.append("ticked")
                .compose(set -> remind("tick", Duration.ofHours(1), "tick").apply(book)));

    book("a").add("tick").await();
    advance(Duration.ofHours(1));
    advance(Duration.ofHours(1));

    assertThat(linesOf("a")).hasSize(3);
  }

  @Test
  void dueReminderThatWaitsBehindTheTurnThatReplacesItDoesNotRun() {
    start();
    turn("a", remind("expiry", Duration.ofHours(1), "expired")).await();
    turn("marker", remind("expiry", Duration.ofHours(2), "expired")).await();
    CompletableFuture<Void> go = new CompletableFuture<>();
    CompletableFuture<Void> begun = new CompletableFuture<>();
    Future<Void> renewing =
        turn(
            "a",
            book -> {
              begun.complete(null);
              return Future.fromCompletionStage(go, book.own().getOrCreateContext())
                  .compose(now -> remind("expiry", Duration.ofHours(1), "renewed").apply(book));
            });
    begun.join();

    Future<Void> drained = store.memory.advance(Duration.ofHours(2));
    await().until(() -> stored("marker").isPresent());
    go.complete(null);
    Future.all(renewing, drained).await();

    assertThat(linesOf("a")).isEmpty();
    advance(Duration.ofHours(1));
    assertThat(linesOf("a")).containsExactly("renewed");
    assertThat(starts).hasValue(2);
  }

  @Test
  void backlogLeavesRoomForLiveCallersAndReceiversThatHangHoldUpNobody() {
    start(new EntityOptions().atMost(1_400));
    Promise<Void> never = Promise.promise();
    AtomicInteger hanging = new AtomicInteger();
    scripts.put(
        "hang",
        book -> {
          hanging.incrementAndGet();
          return never.future();
        });
    List<String> ids = numbers(5_000);

    turn(
            "a",
            book ->
                Future.all(numbers(600).stream().map(n -> book.to("h" + n).add("hang")).toList()))
        .await();
    turn("a", book -> Future.all(ids.stream().map(id -> book.to(id).add("line")).toList())).await();
    for (int call = 0; !ids.stream().allMatch(id -> stored(id).isPresent()); call++) {
      book("live " + call).add("line").await();
    }

    assertThat(hanging).hasValue(600);
    assertThat(ids).allMatch(id -> stored(id).orElseThrow().equals("{\"lines\":[\"line\"]}"));
    never.complete();
  }
}
