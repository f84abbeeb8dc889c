package dev.vertxmesh.host.state;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.StopAll;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses to share a cluster with the hosts and voting applications of releases before 0.11. To
 * Hazelcast they look like any other Vert.x node, so they are recognized by their records.
 */
final class OlderHosts {

  private static final Logger LOG = LoggerFactory.getLogger(OlderHosts.class);
  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final Vertx vertx;
  private final Registry registry;

  OlderHosts(Vertx vertx) {
    this.vertx = vertx;
    this.registry = Registry.of(vertx);
  }

  /** Fails if the cluster has such a host. */
  Future<Void> requireNone() {
    return registry
        .hosts()
        .list()
        .map(hosts -> hosts.stream().filter(this::isOlder).findFirst().map(OlderHosts::refusal))
        .compose(
            refusal ->
                refusal.isEmpty()
                    ? Future.succeededFuture()
                    : Future.failedFuture(
                        new IllegalStateException(
                            refusal.get(), ErrorCode.CONFLICT.because(refusal.get()))));
  }

  /**
   * Reports each such host that appears. One that has started after {@code own} is also drained, so
   * that work avoids it, and its own log has the reason. Any other has come with a merge of
   * clusters, and keeps its work.
   */
  Registration refuseLater(HostRecord own) {
    return registry
        .hosts()
        .watchWrites(
            host -> predates011(host.version()),
            host -> {
              LOG.error("{}", refusal(host));
              if (host.startedAt().isAfter(own.startedAt())) {
                drain(host, DEADLINE.dividedBy(RETRY));
              }
            });
  }

  /** Retries, because a host writes its record before it listens. */
  private void drain(HostRecord host, long retries) {
    new EventBusClient(vertx)
        .tell(host.address(), Action.STOP_HOST, new StopAll(refusal(host), DEADLINE), DEADLINE)
        .onFailure(
            failure -> {
              if (retries > 0 && ReplyFailures.hasNoConsumer(failure) && isOlder(host)) {
                vertx.setTimer(RETRY.toMillis(), timer -> drain(host, retries - 1));
              }
            });
  }

  private boolean isOlder(HostRecord host) {
    return predates011(host.version()) && registry.membership().isPresent(host.node());
  }

  /** The first release reports no version. */
  private static boolean predates011(String version) {
    return version.isEmpty() || version.matches("0\\.(\\d|10)\\..*");
  }

  private static String refusal(HostRecord host) {
    return "host %s on %s runs vertx-mesh %s, which cannot share a cluster with this version: upgrade it release by release to 0.11.0 first, or stop all nodes before you upgrade them"
        .formatted(host.name(), host.machine(), host.version().isEmpty() ? "0.1" : host.version());
  }
}
