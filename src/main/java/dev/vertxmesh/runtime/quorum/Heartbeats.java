package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Carries the heartbeats of one host. All calls and results are on the loop of its quorum. */
public interface Heartbeats {

  /** Starts answering; completes once every node can find this host. */
  Future<Void> open(Function<Heartbeat, Future<Heartbeat>> handler);

  /** Registers this host again, because the cluster may have lost its address. */
  Future<Void> reopen();

  /** Sends a heartbeat. Fails as the event bus does if {@code node} has no host of this kind. */
  Future<Heartbeat> ask(String node, Heartbeat request, Duration timeout);

  Future<Void> close();

  /** Creates heartbeats of the same kind that reach only the JVMs of a named application. */
  Heartbeats within(String application);

  /** Heartbeats as ordinary requests. */
  final class OverTransport implements Heartbeats {

    private static final long MAX_BYTES = 8 << 20;

    private final Transport transport;
    private final String self;
    private final UnaryOperator<String> addressOf;
    private Endpoint endpoint;

    private OverTransport(Transport transport, String self, UnaryOperator<String> addressOf) {
      this.transport = transport;
      this.self = self;
      this.addressOf = addressOf;
      this.endpoint = newEndpoint();
    }

    static Heartbeats of(Transport transport, Voter self, SeatRules rules) {
      return new OverTransport(transport, self.node(), rules::heartbeatAddress);
    }

    public static Heartbeats ofApplication(Transport transport, Voter self) {
      return of(transport, self, SeatRules.IN_MEMORY);
    }

    private Endpoint newEndpoint() {
      return transport.endpoint(addressOf.apply(self), MAX_BYTES);
    }

    @Override
    public Heartbeats within(String application) {
      return new OverTransport(
          transport, self, node -> Addresses.applicationQuorum(node, application));
    }

    @Override
    public Future<Void> open(Function<Heartbeat, Future<Heartbeat>> handler) {
      endpoint = newEndpoint();
      return endpoint.on(Action.CONFIRM_QUORUM, Heartbeat.class, handler::apply).open();
    }

    @Override
    public Future<Void> reopen() {
      return endpoint.reopen();
    }

    @Override
    public Future<Heartbeat> ask(String node, Heartbeat request, Duration timeout) {
      return transport.ask(
          addressOf.apply(node), Action.CONFIRM_QUORUM, request, Heartbeat.class, timeout);
    }

    @Override
    public Future<Void> close() {
      return endpoint.close();
    }
  }
}
