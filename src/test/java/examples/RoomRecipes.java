package examples;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.http.ServerWebSocket;

/** What entities leave to the application. */
final class RoomRecipes {

  private RoomRecipes() {}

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
