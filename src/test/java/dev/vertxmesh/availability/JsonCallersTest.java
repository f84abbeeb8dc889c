package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only a typed proxy sees and sets hidden fields, in the JVM of the verticle and in another. */
@Tag("slow")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JsonCallersTest {

  private static final JsonArray FORGED = JsonArray.of(JsonObject.of("approved", true));
  private static final JsonObject SHOWN = JsonObject.of("name", "ada");

  private final List<Vertx> nodes = OwnVertx.cluster(2);
  private final List<Mesh> meshes = nodes.stream().map(Mesh::create).toList();
  private final BlockingQueue<Boolean> approvals = new LinkedBlockingQueue<>();
  private KeyedMesh keyed;
  private volatile String inbox;

  static final class User {
    public String name = "ada";
    boolean approved;
    String password;
  }

  interface Users {
    Future<User> save(User user);
  }

  private final class Saving extends VerticleBase implements Users {

    @Override
    public Future<?> start() {
      inbox = MeshContext.of(context).inbox();
      return MeshContext.of(context).serve(Users.class, this);
    }

    @Override
    public Future<User> save(User user) {
      approvals.add(user.approved);
      user.password = "hush";
      return Future.succeededFuture(user);
    }
  }

  @BeforeAll
  void serve() {
    Map<String, JsonObject> keys = Map.of("ada", new JsonObject());
    keyed =
        meshes
            .get(0)
            .perKey("keyed", () -> Future.succeededFuture(keys), key -> new Saving())
            .await();
    keyed.running().await();
    meshes.get(0).singleton("users", Saving::new).compose(ActorMesh::running).await();
  }

  @AfterAll
  void close() {
    nodes.forEach(node -> node.close().await());
  }

  private static DeliveryOptions action(String name) {
    return new DeliveryOptions().addHeader("action", name);
  }

  private void assertJsonCaller(Object result) throws InterruptedException {
    assertThat(approvals.take()).isFalse();
    assertThat(result).isEqualTo(SHOWN);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void proxySeesAndSetsThem(int node) throws InterruptedException {
    Mesh mesh = meshes.get(node);
    User approved = new User();
    approved.approved = true;

    for (Users users :
        List.of(
            mesh.proxy("users", Users.class),
            mesh.proxy("keyed", Users.class, "ada"),
            mesh.findActors("users").await().proxy(Users.class),
            keyed.proxy(Users.class, "ada"))) {
      assertThat(users.save(approved).await().password).isEqualTo("hush");
      assertThat(approvals.take()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void untypedAskOrCastDoesNot(int node) throws InterruptedException {
    ActorMesh users = meshes.get(node).findActors("users").await();
    ActorMesh byKey = meshes.get(node).findActors("keyed").await();
    DeliveryOptions save = action("save");
    DeliveryOptions method = new DeliveryOptions().addHeader("method", "save");

    assertJsonCaller(users.ask(0, FORGED, Object.class, save).await());
    assertJsonCaller(users.ask(0, FORGED, Object.class, method).await());
    assertJsonCaller(users.askAll(FORGED, save).await().values().get(0).body());
    assertJsonCaller(users.askKey("ada", FORGED, Object.class, save).await());
    assertJsonCaller(byKey.askKey("ada", FORGED, Object.class, save).await());
    assertJsonCaller(keyed.ask("ada", FORGED, Object.class, save).await());
    users.cast(0, FORGED, save).await();
    users.castAll(FORGED, save).await();
    keyed.cast("ada", FORGED, save).await();

    assertThat(List.of(approvals.take(), approvals.take(), approvals.take())).containsOnly(false);
    assertThat(save.getHeaders().names()).containsExactly("action");
  }

  /** A bridge, the HTTP API and the command send these messages. */
  @Test
  void clientOfTheEventBusDoesNot() throws InterruptedException {
    JsonObject byKey =
        JsonObject.of("mesh", "keyed", "key", "ada", "method", "save", "body", FORGED);
    String proc =
        meshes.get(1).findActors("users").await().state().await().agents().get(0).address();
    DeliveryOptions ask =
        action("ask")
            .addHeader("action", "save")
            .addHeader("method", "save")
            .addHeader("mesh", "users")
            .addHeader("ranks", "0");

    assertJsonCaller(
        request(1, "mesh.controller.keyed", byKey, action("ask-key")).getValue("body"));
    assertJsonCaller(
        request(1, proc, FORGED, ask).getJsonArray("replies").getJsonObject(0).getValue("value"));
    assertJsonCaller(request(0, inbox, FORGED, action("save")));
  }

  private JsonObject request(int node, String address, Object body, DeliveryOptions options) {
    return nodes.get(node).eventBus().<JsonObject>request(address, body, options).await().body();
  }
}
