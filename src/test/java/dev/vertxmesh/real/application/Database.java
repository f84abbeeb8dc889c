package dev.vertxmesh.real.application;

import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.vertx.pgclient.PgConnectOptions;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A PostgreSQL server that the machines of a {@link Fleet} reach through a relay in this JVM. */
final class Database implements AutoCloseable {

  final Postgres server = Postgres.start();

  private final Vertx vertx = Vertx.vertx();
  private final NetClient client = vertx.createNetClient();
  private final String address;
  private final NetServer relay;
  private final Set<NetSocket> connections = ConcurrentHashMap.newKeySet();

  /** The loopback port for each machine that does not reach {@link #server}; empty for none. */
  private final Map<String, Optional<Integer>> routes = new ConcurrentHashMap<>();

  Database(String address) {
    this.address = address;
    relay = vertx.createNetServer().connectHandler(this::forward).listen(0, address).await();
    server.sql("CREATE TABLE account (token bigint); INSERT INTO account VALUES (0)");
  }

  private void forward(NetSocket machine) {
    connections.add(machine.pause().closeHandler(closed -> connections.remove(machine)));
    routes
        .getOrDefault(
            machine.remoteAddress().hostAddress(), Optional.of(server.options().getPort()))
        .map(port -> client.connect(port, server.options().getHost()))
        .orElse(Future.failedFuture("cut off"))
        .onSuccess(
            database -> {
              machine.pipeTo(database);
              database.pipeTo(machine);
            })
        .onFailure(refused -> machine.close());
  }

  /** Closes the connections of a node, and leads its next ones to another server or a pooler. */
  void route(Node node, int port) {
    route(node, Optional.of(port));
  }

  /** Closes the connections of a node, and its next ones too. */
  void cutOff(Node node) {
    route(node, Optional.empty());
  }

  private void route(Node node, Optional<Integer> port) {
    String machine = node.machine().address();
    routes.put(machine, port);
    connections.stream()
        .filter(socket -> socket.remoteAddress().hostAddress().equals(machine))
        .forEach(NetSocket::close);
  }

  int port() {
    return relay.actualPort();
  }

  String uri() {
    return uri(server.options().getUser(), server.options().getPassword());
  }

  String uri(String user, String password) {
    return "postgresql://%s:%s@%s:%d/%s"
        .formatted(user, password, address, port(), server.options().getDatabase());
  }

  String jdbcUrl() {
    PgConnectOptions options = server.options();
    return "jdbc:postgresql://%s:%d/%s?user=%s&password=%s"
        .formatted(
            address, port(), options.getDatabase(), options.getUser(), options.getPassword());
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
