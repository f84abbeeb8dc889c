package dev.vertxmesh.application.vote;

import dev.vertxmesh.platform.MemberChannel;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.arbitration.Ping;
import dev.vertxmesh.runtime.arbitration.PingChannel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.function.Consumer;

/** The carriers of the pings between JVMs that have an arbiter. */
final class PingChannels {

  private PingChannels() {}

  private static String address(String node, String application) {
    return Addresses.applicationQuorum(node, application) + "@arbiter";
  }

  /** Pings over Hazelcast's connections, which no blocked event loop holds up. */
  static final class OverMembers implements PingChannel {

    private final MemberChannel channel;
    private final Scheduler thread;
    private final String self;
    private final String application;
    private Runnable unregister = () -> {};
    private boolean closed;

    OverMembers(MemberChannel channel, QuorumThread thread, String self, String application) {
      this.channel = channel;
      this.thread = thread;
      this.self = self;
      this.application = application;
    }

    @Override
    public Future<Void> listen(Consumer<Ping> receiver) {
      Promise<Runnable> registered = Promise.promise();
      var unused =
          channel
              .listen(
                  address(self, application),
                  text -> thread.execute(() -> receiver.accept(Json.readLenient(Ping.class, text))))
              .whenCompleteAsync(registered::complete, thread::execute);
      return registered
          .future()
          .compose(
              next -> {
                replaceRegistration(next);
                return closed ? close() : Future.succeededFuture();
              });
    }

    private void replaceRegistration(Runnable next) {
      thread.execute(unregister);
      unregister = next;
    }

    /** A failure of Hazelcast, as during its shutdown, only loses the ping. */
    @Override
    public void send(String node, Ping ping) {
      Future.future(
          sent -> sent.complete(channel.send(address(node, application), Json.toText(ping))));
    }

    @Override
    public Future<Void> close() {
      closed = true;
      replaceRegistration(() -> {});
      return Future.succeededFuture();
    }
  }

  /** Pings as ordinary requests. */
  static final class OverTransport implements PingChannel {

    private static final long MAX_BYTES = 1 << 16;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Transport transport;
    private final String application;
    private final Endpoint endpoint;
    private boolean open;

    OverTransport(Transport transport, String self, String application) {
      this.transport = transport;
      this.application = application;
      this.endpoint = transport.endpoint(address(self, application), MAX_BYTES);
    }

    @Override
    public Future<Void> listen(Consumer<Ping> receiver) {
      if (open) {
        return endpoint.reopen();
      }
      open = true;
      return endpoint
          .on(
              Action.CONFIRM_QUORUM,
              Ping.class,
              ping -> {
                receiver.accept(ping);
                return Future.succeededFuture(Ack.YES);
              })
          .open();
    }

    @Override
    public void send(String node, Ping ping) {
      transport.tell(address(node, application), Action.CONFIRM_QUORUM, ping, TIMEOUT);
    }

    @Override
    public Future<Void> close() {
      return endpoint.close();
    }
  }
}
