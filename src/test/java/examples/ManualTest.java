package examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authorization.AuthorizationProvider;
import io.vertx.ext.auth.authorization.RoleBasedAuthorization;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.client.WebClient;
import io.vertx.ext.web.handler.BasicAuthHandler;
import io.vertx.pgclient.PgConnection;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The examples of the manual for applications do what their pages say. */
@Tag("slow")
@Timeout(120)
class ManualTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final WebClient client = WebClient.create(vertx);
  private final int port = FreePorts.one();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void greeterFailsOnlyTheRequestWithoutAName() {
    String id = Greeter.deploy(vertx, port).await();

    assertThat(client.get(port, "localhost", "/").send().await().statusCode()).isEqualTo(500);
    assertThat(client.get(port, "localhost", "/?name=Ada").send().await().bodyAsString())
        .isEqualTo("Hi Ada");
    Usage.restartByName(mesh).await();
    assertThat(vertx.deploymentIDs()).contains(id);
  }

  @Test
  void averageBeginsAfreshAfterABadReading() {
    Average.deploy(mesh).compose(ActorMesh::running).await();

    assertThat(read("10")).isEqualTo(10L);
    assertThatThrownBy(() -> read("ten")).hasMessageContaining("NumberFormatException");
    assertThat(read("30")).isEqualTo(30L);
  }

  private Object read(String reading) {
    return vertx.eventBus().request("readings", reading).await().body();
  }

  @Test
  void throttleLosesItsCountInAPause() {
    Throttle.Permits permits = Throttle.deploy(mesh).await();
    assertGrantsAHundred(permits::tryAcquire);

    Usage.pauseFor(mesh.findActors("throttle").await(), Future::succeededFuture).await();

    assertGrantsAHundred(permits::tryAcquire);
  }

  @Test
  void eachCustomerHasAQuota() {
    ActorMesh quotas = Usage.spread(mesh).await();

    assertGrantsAHundred(() -> Usage.acquire(quotas, "ada"));
    assertGrantsAHundred(() -> Usage.acquire(quotas, "bob"));
  }

  private static void assertGrantsAHundred(Supplier<Future<Boolean>> permit) {
    for (int call = 1; call <= 101; call++) {
      assertThat(permit.get().await()).isEqualTo(call <= 100);
    }
  }

  @Test
  void typedCallsReachTheSingletonUntilItsJvmLeaves() {
    assertThat(Payments.pay(mesh).await()).isEqualTo(1200);
    assertThat(Usage.typedCall(Checkout.patient(mesh)).await()).isEqualTo(2400);

    mesh.leave().await();

    assertThat(Diagnosis.of(mesh).await()).contains("leaving");
  }

  @Test
  void callersStartBeforeTheVerticlesThatTheyCall() {
    FrontEnd.serve(vertx, port);
    Payments.Billing checkout = Checkout.deploy(mesh).await().proxy(Payments.Billing.class);
    AtomicReference<Checkout.Monitor> monitor = new AtomicReference<>();
    ActorMesh monitoring =
        mesh.supervise("monitor", () -> monitor.updateAndGet(earlier -> new Checkout.Monitor()))
            .await();
    Future<?> paid = client.post(port, "localhost", "/payments/ada").send();
    Future<?> passedOn = checkout.book(new Payments.Payment("bob", 1));

    mesh.singleton("billing", Payments.BillingVerticle::new).await();
    mesh.perKey("devices", () -> Future.succeededFuture(Map.of()), id -> new Devices.Poller())
        .await();

    Future.all(paid, passedOn, monitoring.running()).await();
    assertThat(checkout.book(new Payments.Payment("eve", 0)).await()).isEqualTo(1201);
    assertThat(monitor.get().devices.name()).isEqualTo("devices");
  }

  @Test
  void callerRecoversFromADeclaredException() {
    Orders.Stock shelf = new Orders.Shelf(new HashSet<>(List.of("tea")));
    Orders.Stock stock =
        mesh.supervise("stock", () -> own -> MeshContext.of(own).serve(Orders.Stock.class, shelf))
            .await()
            .proxy(Orders.Stock.class);

    assertThat(Orders.orderTea(stock).await()).isEqualTo("reserved tea");
    assertThat(Orders.orderTea(stock).await()).isEqualTo("reordered tea");
  }

  @Test
  void dashboardNeedsALoginAndARole() {
    Router router = Router.router(vertx);
    Dashboard.mount(
        router,
        mesh,
        BasicAuthHandler.create(given -> Future.succeededFuture(User.create(given.toJson()))),
        new AuthorizationProvider() {
          @Override
          public String getId() {
            return "staff";
          }

          @Override
          public Future<Void> getAuthorizations(User user) {
            String role = user.subject().equals("ada") ? "operator" : "customer";
            user.authorizations().put(getId(), RoleBasedAuthorization.create(role));
            return Future.succeededFuture();
          }
        });
    vertx.createHttpServer().requestHandler(router).listen(port, "localhost").await();
    var page = client.get(port, "localhost", "/mesh/");

    assertThat(page.send().await().statusCode()).isEqualTo(401);
    assertThat(page.basicAuthentication("carl", "any").send().await().statusCode()).isEqualTo(403);
    assertThat(page.basicAuthentication("ada", "any").send().await().statusCode()).isEqualTo(200);
  }

  @Test
  @Tag("full")
  void aLockedTableStopsNoDeviceAndKeepsNoConnection() {
    try (Postgres postgres = Postgres.start()) {
      postgres.sql("CREATE TABLE devices (id text, address inet, password text)");
      Pool pool = pool(postgres);
      KeyedMesh devices = Devices.deploy(mesh, pool).await();
      assertThat(Usage.addDevice(pool, devices).await()).startsWith("192.0.2.7");

      SqlConnection locker = PgConnection.connect(vertx, postgres.options()).await();
      locker.query("BEGIN; LOCK TABLE devices").execute().await();

      assertThatThrownBy(() -> devices.refresh().await()).hasMessageContaining("statement timeout");
      assertThat(pool.query("SELECT 1").execute().await().size()).isOne();
      assertThat(devices.proxy(Devices.Device.class, "pump-7").address().await())
          .startsWith("192.0.2.7");
    }
  }

  @Test
  @Tag("full")
  void purgeDeletesTheExpiredSessions() {
    try (Postgres postgres = Postgres.start()) {
      postgres.sql(
          "CREATE TABLE sessions AS SELECT unnest('{-infinity, infinity}'::timestamptz[]) expires");

      Sessions.purgeNightly(mesh, pool(postgres)).compose(Usage::runNow).await();

      assertThat(postgres.sql("SELECT * FROM sessions").strip()).isEqualTo("infinity");
    }
  }

  @Test
  @Tag("full")
  void bookmarkRejectsAnEarlierInstance() {
    try (Postgres postgres = Postgres.start()) {
      postgres.sql(
          "CREATE TABLE bookmark (line bigint, token bigint); INSERT INTO bookmark VALUES (0, 0)");
      Pool pool = pool(postgres);
      List<Bookmark> instances = new CopyOnWriteArrayList<>();
      ActorMesh importer =
          mesh.singleton(
                  "importer",
                  () ->
                      new VerticleBase() {
                        @Override
                        public Future<?> start() {
                          Bookmark bookmark = new Bookmark(pool, MeshContext.of(context));
                          instances.add(bookmark);
                          return bookmark.open();
                        }
                      })
              .await();
      importer.running().await();
      instances.get(0).save(7).await();

      importer.restart().await();

      assertThatThrownBy(() -> instances.get(0).save(8).await()).hasMessageContaining("taken over");
      assertThat(instances.get(1).open().await()).isEqualTo(7);
    }
  }

  private Pool pool(Postgres postgres) {
    return Pool.pool(vertx, postgres.options(), new PoolOptions().setMaxSize(1));
  }
}
