package examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.store.EntityStore;
import dev.vertxmesh.store.MemoryStore;
import examples.Wallets.Balance;
import examples.Wallets.Purse;
import examples.Wallets.Wallet;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
// tag::durable-test[]
class WalletsTest {
  private final Vertx vertx = Vertx.vertx();
  private final MemoryStore store = EntityStore.inMemory();
  private final Mesh mesh =
      Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()).store(store));

  @Test
  void paymentArrives() {
    mesh.onDemand("wallets", Balance.class, Purse::new).await();
    Wallet ada = mesh.proxy("wallets", Wallet.class, "ada");

    ada.deposit(1200).await();
    ada.pay("bob", 500).await();
    store.advance(Duration.ZERO).await(); // waits for the stored calls that are due

    assertEquals(700, ada.balance().await());
    assertEquals(500, mesh.proxy("wallets", Wallet.class, "bob").balance().await());
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }
}
// end::durable-test[]
