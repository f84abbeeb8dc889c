package examples;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.ScheduledJob;
import examples.Rooms.Chat;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Row;
import io.vertx.sqlclient.Tuple;
import java.time.Duration;

/** What entities leave to the application. */
final class RoomRecipes {

  private RoomRecipes() {}

  // tag::reminders[]
  // CREATE TABLE reminders (id bigserial PRIMARY KEY, room text, text text, due timestamptz)
  static Future<ScheduledJob> remind(Mesh mesh, Pool pool) {
    String due = "SELECT * FROM reminders WHERE due <= now() ORDER BY due LIMIT 1000";
    return mesh.schedule(
        "reminders",
        Duration.ofSeconds(5),
        run ->
            pool.query(due)
                .execute()
                .map(rows -> rows.stream().map(row -> deliver(mesh, pool, row)).toList())
                .compose(Future::join));
  }

  static Future<?> deliver(Mesh mesh, Pool pool, Row reminder) {
    var delete = pool.preparedQuery("DELETE FROM reminders WHERE id = $1");
    return mesh.proxy("rooms", Chat.class, reminder.getString("room"))
        .post(reminder.getString("text"))
        .compose(posted -> delete.execute(Tuple.of(reminder.getLong("id"))));
  }

  // end::reminders[]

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
