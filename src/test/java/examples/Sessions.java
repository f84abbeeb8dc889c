package examples;

// tag::sessions[]
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ScheduledJob;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.Tuple;
import java.time.ZoneOffset;

final class Sessions {
  static Future<ScheduledJob> purgeNightly(Mesh mesh, Pool pool) {
    return mesh.schedule(
        "purge",
        "0 3 * * *",
        run ->
            pool.preparedQuery("DELETE FROM sessions WHERE expires < $1")
                .execute(Tuple.of(run.plannedTime().atOffset(ZoneOffset.UTC))));
  }
}
// end::sessions[]
