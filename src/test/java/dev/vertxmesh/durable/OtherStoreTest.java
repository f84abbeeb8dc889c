package dev.vertxmesh.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.protocol.Addresses;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Lock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A JVM is refused before it gets a shard, if another keeps the name in another store. */
@Tag("slow")
@Timeout(90)
class OtherStoreTest extends Notebooks {

  private static final String ADDRESS = Addresses.durable(NAME);

  /** Stands for another JVM, which leaves its first questions unanswered. */
  private void registerOtherJvm(int unanswered) {
    AtomicInteger questions = new AtomicInteger();
    vertx
        .eventBus()
        .consumer(
            ADDRESS,
            message -> {
              if (message.replyAddress() != null && questions.incrementAndGet() > unanswered) {
                message.reply(JsonObject.of("store", "another", "since", 0));
              }
            });
  }

  @Test
  void silenceOfABusyJvmIsNoConsent() {
    registerOtherJvm(1);

    assertThat(failureOf(mesh.onDemand(NAME, Page.class, Book::new)))
        .hasMessageContaining("another JVM keeps 'notebooks' in another store");
  }

  @Test
  void jvmThatIsJoiningAtTheSameTimeIsAskedAfterwards() {
    Lock joining = vertx.sharedData().getLock(ADDRESS).await();
    Future<EntityMesh> offered = mesh.onDemand(NAME, Page.class, Book::new);
    await().during(Duration.ofMillis(300)).until(() -> !offered.isComplete());

    registerOtherJvm(0);
    joining.release();

    assertThat(failureOf(offered)).hasMessageContaining("in another store");
  }
}
