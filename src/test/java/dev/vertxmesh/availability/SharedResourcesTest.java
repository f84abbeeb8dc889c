package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.platform.Contexts;
import examples.Prices;
import io.vertx.circuitbreaker.OpenCircuitException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The manual's advice on what a verticle may share, on a real PostgreSQL and Redis. */
@Tag("slow")
@Timeout(120)
@Tag("clients")
class SharedResourcesTest {

  @AutoClose private static Postgres postgres;
  @AutoClose private static RedisServer redis;

  private final Vertx vertx = Vertx.vertx();
  private final List<Instance> started = new CopyOnWriteArrayList<>();

  private final class Instance extends Prices {
    private final List<String> prices = new CopyOnWriteArrayList<>();

    Instance(Pool pool) {
      super(pool, redis.url());
    }

    @Override
    public Future<?> start() {
      return super.start().onSuccess(subscribed -> started.add(this));
    }

    @Override
    protected void onPrice(Response message) {
      prices.add(message.get(2).toString());
    }

    void run(String sql) {
      Contexts.on(context, () -> query(sql)).await();
    }

    void fail() {
      MeshContext.of(context).fail(new IllegalStateException("broken"));
    }
  }

  @BeforeAll
  static void startServers(@TempDir Path directory) throws IOException {
    redis = new RedisServer(directory);
    postgres = Postgres.start();
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @ValueSource(strings = {"deployVerticle", "supervise"})
  void aSuccessorHasThePoolAClosedBreakerAndTheOnlySubscription(String call) {
    Pool pool = Pool.pool(vertx, postgres.options(), new PoolOptions());
    Redis publisher = Redis.createClient(vertx, redis.url());
    Mesh mesh = Mesh.create(vertx);
    Future<?> deployed =
        call.equals("supervise")
            ? mesh.supervise("prices", () -> new Instance(pool))
            : mesh.deployVerticle(() -> new Instance(pool));
    deployed.await();
    Instance first = started.get(0);
    assertThatThrownBy(() -> first.run("SELECT 1 / 0")).hasMessageContaining("division by zero");
    assertThatThrownBy(() -> first.run("SELECT 1")).isInstanceOf(OpenCircuitException.class);

    first.fail();

    await().until(() -> started.size() == 2 && receivers(publisher, "41") == 1);
    assertThat(receivers(publisher, "42")).isEqualTo(1);
    await().until(() -> started.get(1).prices.contains("42"));
    assertThat(first.prices).doesNotContain("42");
    started.get(1).run("SELECT 1");
  }

  private static int receivers(Redis publisher, String price) {
    return publisher.send(Request.cmd(Command.PUBLISH, "prices", price)).await().toInteger();
  }

  @Test
  void plainVertxAlsoClosesAPoolWithTheVerticleThatCreatedIt() {
    AtomicReference<Pool> lazy = new AtomicReference<>();
    String id =
        vertx
            .deployVerticle(
                (Context context) -> {
                  lazy.set(Pool.pool(vertx, postgres.options(), new PoolOptions()));
                  return lazy.get().query("SELECT 1").execute();
                })
            .await();

    vertx.undeploy(id).await();

    assertThatThrownBy(() -> lazy.get().query("SELECT 1").execute().await())
        .hasMessageContaining("closed");
  }
}
