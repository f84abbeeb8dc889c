package dev.vertxmesh.compat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.Query;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Exchanges traffic histories with hosts of the fourth release. There, a service's history is kept
 * by the host of its controller, and is requested at an address of that node.
 */
public final class OlderTrafficHosts {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Transport transport;

  /** The nodes whose controllers have refused the request; they log a warning each time. */
  private final Set<String> older = ConcurrentHashMap.newKeySet();

  public OlderTrafficHosts(Transport transport) {
    this.transport = transport;
  }

  /** Asks the controller of the service, or its {@code node} if that runs an earlier release. */
  public Future<TrafficReport> ask(String node, Query query) {
    if (older.contains(node)) {
      return askAt(Addresses.traffic(node), query);
    }
    return askController(query)
        .recover(
            failure -> {
              if (!Releases.isTooNew(failure)) {
                return Future.failedFuture(failure);
              }
              older.add(node);
              return ask(node, query);
            });
  }

  /**
   * Creates an endpoint that forwards to the controllers the requests that older hosts send to
   * {@code node}.
   */
  public Endpoint relay(String node) {
    return transport
        .endpoint(Addresses.traffic(node), Long.MAX_VALUE)
        .on(Action.GET_TRAFFIC, Query.class, this::askController);
  }

  private Future<TrafficReport> askController(Query query) {
    return askAt(Addresses.controller(ServiceMessages.procMesh(query.service())), query);
  }

  private Future<TrafficReport> askAt(String address, Query query) {
    return transport.ask(address, Action.GET_TRAFFIC, query, TrafficReport.class, TIMEOUT);
  }
}
