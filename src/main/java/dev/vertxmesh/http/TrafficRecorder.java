package dev.vertxmesh.http;

import dev.vertxmesh.controller.health.TrafficRecording;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the traffic history of a service from its controller. While the controller does not
 * answer, as during a failover, each request samples the replicas from this node. Used on one
 * context.
 */
final class TrafficRecorder {

  private static final Logger LOG = LoggerFactory.getLogger(TrafficRecorder.class);

  private final Cluster cluster;
  private final Map<String, Substitute> fallbacks = new HashMap<>();

  private record Substitute(long epoch, TrafficRecording recording) {}

  TrafficRecorder(Cluster cluster) {
    this.cluster = cluster;
  }

  Future<TrafficReport> report(String service, int minutes) {
    fallbacks.values().removeIf(one -> one.recording().hasExpired());
    return cluster
        .askTraffic(ServiceMessages.procMesh(service), new TrafficReport.Query(service, minutes))
        .recover(
            failure -> {
              LOG.debug("no controller reports the traffic of {}", service, failure);
              return fallbackRecording(service).report(minutes);
            });
  }

  private TrafficRecording fallbackRecording(String service) {
    long epoch = cluster.epochOf(service);
    if (!fallbacks.containsKey(service) || epoch > fallbacks.get(service).epoch()) {
      TrafficRecording recording =
          new TrafficRecording(
              service,
              () -> Ticker.system().now().toMillis(),
              () -> cluster.replicaStates(service));
      fallbacks.put(service, new Substitute(epoch, recording));
    }
    return fallbacks.get(service).recording();
  }
}
