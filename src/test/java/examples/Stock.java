package examples;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.pgclient.PgConnection;

/** A verticle with a connection of its own, whose loss throws no exception. */
public class Stock extends VerticleBase {

  private final PgConnectOptions database;
  protected PgConnection connection;

  public Stock(PgConnectOptions database) {
    this.database = database;
  }

  // tag::health-check[]
  private Future<Void> health = Future.succeededFuture();

  @Override
  public Future<?> start() {
    MeshContext.of(context).healthCheck(() -> health);
    return PgConnection.connect(vertx, database)
        .onSuccess(
            opened -> {
              connection = opened;
              opened.closeHandler(closed -> health = Future.failedFuture("the connection is lost"));
            });
  }
  // end::health-check[]
}
