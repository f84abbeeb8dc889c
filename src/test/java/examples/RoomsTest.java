package examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.availability.Postgres;
import examples.Rooms.Chat;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.WebSocketClient;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The examples of the page on entities do what it says. */
@Tag("slow")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RoomsTest {

  private final Postgres postgres = Postgres.start();
  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final Pool pool = Pool.pool(vertx, postgres.options(), new PoolOptions());
  private final WebSocketClient client = vertx.createWebSocketClient();

  @BeforeAll
  void greet() throws IOException {
    Files.readAllLines(Path.of("src/test/java/examples/Rooms.java")).stream()
        .filter(line -> line.contains("// CREATE TABLE"))
        .forEach(line -> postgres.sql(line.replace("//", "")));
    assertThat(Rooms.greet(mesh, pool).await()).isOne();
  }

  @AfterAll
  void close() {
    vertx.close().await();
    postgres.close();
  }

  private Chat room(String id) {
    return mesh.proxy("rooms", Chat.class, id);
  }

  @Test
  void concurrentPostsGetConsecutiveNumbers() {
    List<Future<Long>> posts =
        IntStream.range(0, 100).mapToObj(post -> room("busy").post("hi")).toList();

    assertThat(Future.all(posts).await().<Long>resultAt(99)).isEqualTo(100);
  }

  @Test
  void instanceThatIsOutOfDateIsRefusedAndReplaced() {
    room("stale").post("first").await();
    postgres.sql("INSERT INTO posts VALUES ('stale', 2, 'from a successor')");

    assertThatThrownBy(() -> room("stale").post("late").await())
        .hasMessageContaining("duplicate key");
    assertThat(room("stale").post("again").await()).isEqualTo(3);
  }

  @Test
  void socketReceivesThePostsOfItsRoom() {
    Promise<Void> following = Promise.promise();
    Promise<String> received = Promise.promise();
    int port =
        vertx
            .createHttpServer()
            .webSocketHandler(
                socket -> RoomRecipes.follow(vertx, "live", socket).onComplete(following))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    client.webSocket().textMessageHandler(received::complete).connect(port, "127.0.0.1", "/");
    following.future().await();

    room("other").post("elsewhere").await();
    room("live").post("news").await();

    assertThat(received.future().await()).isEqualTo("1 news");
  }
}
