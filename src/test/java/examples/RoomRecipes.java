package examples;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import examples.Rooms.Room;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.RowSet;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;

/** What entities leave to the application. */
final class RoomRecipes {

  private RoomRecipes() {}

  static Future<RowSet<Row>> fence(Context context, Pool pool, String id) {
    // tag::room-fence[]
    return pool.preparedQuery(
            "UPDATE rooms SET token = $2 WHERE id = $1 AND token <= $2 RETURNING topic")
        .execute(Tuple.of(id, MeshContext.of(context).fencingToken()));
    // end::room-fence[]
  }

  static Future<EntityMesh> deploy(Mesh mesh, Pool pool) {
    // tag::room-options[]
    EntityOptions options = new EntityOptions().idle(Duration.ofMinutes(10)).atMost(5_000);
    return mesh.onDemand("rooms", options, id -> new Room(id, pool));
    // end::room-options[]
  }

  // tag::room-sockets[]
  static Future<Void> follow(Vertx vertx, String room, ServerWebSocket socket) {
    MessageConsumer<String> posts = vertx.eventBus().consumer("rooms." + room);
    socket.closeHandler(closed -> posts.unregister());
    return posts
        .handler(
            post -> {
              if (socket.writeQueueFull()) {
                socket.close(); // a slow client connects again, and reads what it has missed
              } else {
                socket.writeTextMessage(post.body());
              }
            })
        .completion();
  }
  // end::room-sockets[]
}
