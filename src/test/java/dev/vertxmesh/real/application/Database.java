package dev.vertxmesh.real.application;

import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.vertx.pgclient.PgConnectOptions;

/** A PostgreSQL server that the machines of a {@link Fleet} reach through a relay in this JVM. */
final class Database implements AutoCloseable {

  final Postgres server = Postgres.start();

  private final Vertx vertx = Vertx.vertx();
  private final NetClient client = vertx.createNetClient();
  private final String address;
  private final NetServer relay;

  Database(String address) {
    this.address = address;
    relay = vertx.createNetServer().connectHandler(this::forward).listen(0, address).await();
    server.sql("CREATE TABLE account (token bigint); INSERT INTO account VALUES (0)");
  }

  private void forward(NetSocket machine) {
    machine.pause();
    client
        .connect(server.options().getPort(), server.options().getHost())
        .onSuccess(
            database -> {
              machine.pipeTo(database);
              database.pipeTo(machine);
            })
        .onFailure(refused -> machine.close());
  }

  int port() {
    return relay.actualPort();
  }

  String uri() {
    PgConnectOptions options = server.options();
    return "postgresql://%s:%s@%s:%d/%s"
        .formatted(
            options.getUser(), options.getPassword(), address, port(), options.getDatabase());
  }

  void setReadOnly(boolean readOnly) {
    server.sql("ALTER SYSTEM SET default_transaction_read_only = " + readOnly);
    server.sql("SELECT pg_reload_conf()");
  }

  /** Makes the conditional write of a verticle, and returns whether it was accepted. */
  boolean write(long token) {
    return !server
        .sql("UPDATE account SET token = %1$d WHERE token <= %1$d RETURNING token".formatted(token))
        .isEmpty();
  }

  @Override
  public void close() {
    vertx.close().await();
    server.close();
  }
}
