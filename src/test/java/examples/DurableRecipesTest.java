package examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.docs.MarkdownPage;
import dev.vertxmesh.store.EntityStore;
import dev.vertxmesh.store.MemoryStore;
import examples.Wallets.Overdrawn;
import examples.Wallets.Wallet;
import io.vertx.core.Vertx;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The examples of the page on durable entities do what it says. */
@Tag("slow")
@Timeout(120)
class DurableRecipesTest {

  private final Vertx vertx = Vertx.vertx();
  private final MeshOptions options = new MeshOptions().arbiter(Arbiter.alone());

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void queryOfThePageFindsTheWalletsInPostgreSql() {
    String query =
        MarkdownPage.of("docs/application/durable-entities.md").blocks("sql").get(0).text();
    try (Postgres postgres = Postgres.start()) {
      Pool pool = Pool.pool(vertx, postgres.options(), new PoolOptions());
      Wallets.start(vertx, options.application("bank"), pool).await();
      Wallet ada = Mesh.create(vertx).proxy("wallets", Wallet.class, "ada");

      ada.deposit(1200).await();
      assertThatThrownBy(ada.pay("bob", 1201)::await).hasCauseInstanceOf(Overdrawn.class);
      ada.pay("bob", 1100).await();

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(postgres.sql(query)).isEqualTo("bob|1100"));
      assertThat(ada.balance().await()).isEqualTo(100);
    }
  }

  @Test
  void paymentOfTheReadmeArrives() {
    MemoryStore store = EntityStore.inMemory();
    Mesh mesh = Mesh.create(vertx, options.store(store));
    mesh.onDemand("accounts", Long.class, Accounts::new).await();

    mesh.proxy("accounts", Wallet.class, "ada").pay("bob", 500).await();
    store.advance(Duration.ZERO).await();

    assertThat(mesh.proxy("accounts", Wallet.class, "ada").balance().await()).isEqualTo(-500);
    assertThat(mesh.proxy("accounts", Wallet.class, "bob").balance().await()).isEqualTo(500);
  }

  @Test
  void seatIsReleasedAQuarterOfAnHourAfterItsLatestHold() {
    MemoryStore store = EntityStore.inMemory();
    Mesh mesh = Mesh.create(vertx, options.store(store));
    mesh.onDemand("seats", String.class, Reservations::new).await();
    Queue<Object> free = new ConcurrentLinkedQueue<>();
    vertx.eventBus().consumer("seats.free", event -> free.add(event.body())).completion().await();

    mesh.proxy("seats", Seat.class, "renewed").hold("ada").await();
    mesh.proxy("seats", Seat.class, "expired").hold("bob").await();
    store.advance(Duration.ofMinutes(10)).await();
    mesh.proxy("seats", Seat.class, "renewed").hold("ada").await();
    store.advance(Duration.ofMinutes(10)).await();
    await().untilAsserted(() -> assertThat(free).containsExactly("expired"));

    store.advance(Duration.ofMinutes(5)).await();
    await().untilAsserted(() -> assertThat(free).containsExactly("expired", "renewed"));
  }
}
