package dev.vertxmesh.application.vote;

import dev.vertxmesh.runtime.arbitration.Ping;
import dev.vertxmesh.runtime.arbitration.PingChannel;
import dev.vertxmesh.runtime.quorum.Heartbeat;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import io.vertx.core.Future;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/** The pings and heartbeats of a JVM without a Hazelcast cluster, which reach nobody. */
final class NoPeers implements PingChannel, Heartbeats {

  @Override
  public Future<Void> listen(Consumer<Ping> receiver) {
    return Future.succeededFuture();
  }

  @Override
  public void send(String node, Ping ping) {}

  @Override
  public Future<Void> open(Function<Heartbeat, Future<Heartbeat>> handler) {
    return Future.succeededFuture();
  }

  @Override
  public Future<Void> reopen() {
    return Future.succeededFuture();
  }

  @Override
  public Future<Heartbeat> ask(String node, Heartbeat request, Duration timeout) {
    return Future.failedFuture(new ReplyException(ReplyFailure.NO_HANDLERS));
  }

  @Override
  public Heartbeats within(String application) {
    return this;
  }

  @Override
  public Future<Void> close() {
    return Future.succeededFuture();
  }
}
