package dev.vertxmesh.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Turns whose writes get no answer. */
@Tag("slow")
@Timeout(90)
class SilentStoreTest extends Notebooks {

  @Test
  void storedCallWhoseWriteIsOverdueKeepsItsPlace() {
    MeshOptions options =
        new MeshOptions().arbiter(Arbiter.alone()).store(store).set("mesh.ask.timeout", "5s");
    Mesh.separate(vertx, options).onDemand(NAME, Page.class, Book::new).await();
    AtomicBoolean silent = new AtomicBoolean(true);
    AtomicInteger attempts = new AtomicInteger();
    store.onWrite =
        (changes, write) ->
            silent.get() && changes.get(0).key().id().equals("b")
                ? vertx.timer(50).compose(late -> FaultyStore.all(changes, Verdict.EXPIRED))
                : write.get();
    scripts.put(
        "first",
        book -> {
          silent.set(attempts.incrementAndGet() == 1);
          return book.append("first");
        });
    scripts.put(
        "second",
        book -> {
          silent.set(false);
          return book.append("second");
        });

    turn("a", book -> Future.all(book.to("b").add("first"), book.to("b").add("second"))).await();

    await().atMost(Duration.ofMinutes(1)).until(() -> stored("b").orElse("").contains(","));
    assertThat(linesOf("b")).containsExactly("first", "second");
  }

  @Test
  @Tag("timed")
  void writeThatWasSilentBeyondItsLimitIsNotAwaitedAgain() {
    start();
    AtomicLong givenUp = new AtomicLong();
    store.onWrite =
        (changes, write) ->
            vertx
                .timer(StoreSession.WRITE_LIMIT.toMillis())
                .onSuccess(late -> givenUp.set(System.nanoTime()))
                .compose(late -> FaultyStore.all(changes, Verdict.UNCERTAIN));

    assertThat(failureOf(book("a").add("line")).mayHaveBeenProcessed()).isTrue();

    assertThat(Duration.ofNanos(System.nanoTime() - givenUp.get()))
        .isLessThan(StoreSession.WRITE_LIMIT.dividedBy(2));
  }
}
