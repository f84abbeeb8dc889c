package dev.vertxmesh.http;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Streams cluster events to all clients. Nothing is polled while there are no clients. */
final class EventStream {

  /**
   * Limits the wait for polling to start, so that an unresponsive controller does not delay the
   * events of other meshes.
   */
  private static final long START_TIMEOUT_MS = 3000;

  private final Vertx vertx;
  private final Cluster cluster;
  private final String host;
  private final SseResponse.Streams streams;

  /** Maps each client to the mesh that it follows, or to "" for all meshes. */
  private final Map<SseResponse, String> clients = new HashMap<>();

  private Optional<ClusterPoller> poller = Optional.empty();
  private Future<Void> polling = Future.succeededFuture();

  EventStream(Vertx vertx, Cluster cluster, String host, SseResponse.Streams streams) {
    this.vertx = vertx;
    this.cluster = cluster;
    this.host = host;
    this.streams = streams;
  }

  void mount(Router router) {
    router.get(ApiServer.BASE + "/events").handler(this::listen);
  }

  private void listen(RoutingContext request) {
    Parameters query = Parameters.ofQuery(request, "mesh", "heartbeat");
    String mesh = query.text("mesh").orElse("");
    boolean beats = query.flag("heartbeat");
    SseResponse response =
        new SseResponse(request, streams, () -> beats ? heartbeat() : SseResponse.HEARTBEAT);
    clients.put(response, mesh);
    response.ended().onComplete(gone -> remove(response));
    Future<?> known =
        mesh.isEmpty()
            ? Future.succeededFuture()
            : cluster.mesh(mesh).onSuccess(found -> clients.replace(response, found.name()));
    known
        .compose(
            found ->
                ensurePolling().timeout(START_TIMEOUT_MS, TimeUnit.MILLISECONDS).otherwiseEmpty())
        .onSuccess(
            started -> {
              response.send(SseResponse.event("hello", hello().encode()));
              if (beats) {
                response.send(heartbeat());
                poller.ifPresent(ClusterPoller::reportAgain);
              }
            })
        .onFailure(response::fail);
  }

  /** A browser cannot see the comments that keep a stream alive, so it asks for these events. */
  private Buffer heartbeat() {
    List<String> unanswered = poller.map(ClusterPoller::unanswered).orElse(List.of());
    return SseResponse.event("heartbeat", JsonObject.of("unanswered", unanswered).encode());
  }

  private JsonObject hello() {
    return new JsonObject()
        .put("cluster", cluster.name())
        .put("host", host)
        .put("time", Instant.now().truncatedTo(ChronoUnit.MILLIS).toString());
  }

  private Future<Void> ensurePolling() {
    if (poller.isEmpty()) {
      ClusterPoller started = new ClusterPoller(vertx, cluster, this::publish);
      poller = Optional.of(started);
      polling = started.begin();
    }
    return polling;
  }

  private void remove(SseResponse response) {
    clients.remove(response);
    if (clients.isEmpty()) {
      poller.ifPresent(ClusterPoller::end);
      poller = Optional.empty();
    }
  }

  private void publish(String type, String mesh, JsonObject data) {
    Buffer event = SseResponse.event(type, data.encode());
    Map.copyOf(clients)
        .forEach(
            (client, meshFilter) -> {
              if (client.hasBegun() && (meshFilter.isEmpty() || meshFilter.equals(mesh))) {
                client.send(event);
              }
            });
  }
}
