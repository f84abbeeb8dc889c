package examples;

// tag::on-demand[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;

final class Rooms {
  interface Chat {
    Future<Long> post(String text);
  }

  static Future<Long> greet(Mesh mesh, Pool pool) {
    return mesh.onDemand("rooms", id -> new Room(id, pool))
        .compose(rooms -> mesh.proxy("rooms", Chat.class, "acme/lobby").post("Hello"));
  }

  // CREATE TABLE posts (room text, number bigint, text text, PRIMARY KEY (room, number))
  static final class Room extends VerticleBase implements Chat {
    private final String id;
    private final Pool pool;
    private long last;

    Room(String id, Pool pool) {
      this.id = id;
      this.pool = pool;
    }

    @Override
    public Future<?> start() {
      return pool.preparedQuery("SELECT coalesce(max(number), 0) FROM posts WHERE room = $1")
          .execute(Tuple.of(id))
          .map(rows -> last = rows.iterator().next().getLong(0))
          .compose(loaded -> MeshContext.of(context).serve(Chat.class, this));
    }

    @Override
    public Future<Long> post(String text) {
      return pool.preparedQuery("INSERT INTO posts VALUES ($1, $2, $3)")
          .execute(Tuple.of(id, last + 1, text))
          .map(stored -> ++last)
          .onSuccess(number -> vertx.eventBus().publish("rooms." + id, number + " " + text))
          // The row may have been stored, so let a new instance read the number again.
          .onFailure(MeshContext.of(context)::fail);
    }
  }
}
// end::on-demand[]
