package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.Mesh;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A program that never throws cannot tell {@code mesh.deployVerticle} from that of Vert.x. */
@Tag("slow")
class LikePlainVertxTest {

  @AutoClose private final Side plain = new Side();
  @AutoClose private final Side supervised = new Side();

  @Test
  void fewPrograms() throws TimeoutException {
    compare(0, 60);
  }

  @Tag("full")
  @Test
  void manyPrograms() throws TimeoutException {
    compare(60, 1_000);
  }

  private void compare(int firstSeed, int endSeed) throws TimeoutException {
    Mesh mesh = Mesh.create(supervised.vertx);
    for (int seed = firstSeed; seed < endSeed; seed++) {
      Map<String, String> expected =
          plain.run(
              seed, verticle -> plain.vertx.deployVerticle(verticle, new DeploymentOptions()));
      Map<String, String> actual =
          supervised.run(
              seed, verticle -> mesh.deployVerticle(verticle).compose(id -> mesh.list().map(id)));

      assertThat(actual).as("seed " + seed).isEqualTo(expected);
    }
    await()
        .untilAsserted(
            () -> assertThat(supervised.retained()).isLessThanOrEqualTo(plain.retained()));
  }

  private static final class Side implements AutoCloseable {
    final Vertx vertx = Vertx.vertx();
    private final HttpClient client =
        vertx.createHttpClient(new HttpClientOptions().setKeepAlive(false));
    private final List<WeakReference<?>> verticles = new ArrayList<>();

    Map<String, String> run(int seed, Function<Supplier<Deployable>, Future<String>> deploy)
        throws TimeoutException {
      RandomProgram program = new RandomProgram(seed, vertx, client);
      deploy.apply(program::verticle).compose(vertx::undeploy).await(60, TimeUnit.SECONDS);
      assertThat(vertx.deploymentIDs()).as("seed " + seed).isEmpty();
      program.releasePorts();
      verticles.addAll(program.verticles());
      return program.observations();
    }

    long retained() {
      System.gc();
      return verticles.stream().filter(verticle -> !verticle.refersTo(null)).count();
    }

    @Override
    public void close() {
      vertx.close().await();
    }
  }
}
