package dev.vertxmesh.controller.event;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.Incidents;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ControllerMessages.Unsubscribe;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.LifecycleMessages.Incident;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Serves the requests of a mesh's owner and subscribers, and queries of its events. */
public record EventQueries(
    MeshView mesh, EventPublisher publisher, RankEvents events, OwnerNotifier owner) {

  /**
   * Registers the handlers. A new subscriber gets its reply only once {@code stored} confirms that
   * the subscription would survive a failover. Its argument is false for a repeated request, whose
   * write would only add to the load that has delayed the first reply.
   */
  public void serve(Endpoint endpoint, Function<Boolean, Future<?>> stored) {
    endpoint
        .on(Action.SUBSCRIBE, Subscribe.class, request -> onSubscribe(request, stored))
        .on(
            Action.UNSUBSCRIBE,
            Unsubscribe.class,
            request -> answer(request.mesh(), () -> publisher.unsubscribe(request.address())))
        .on(
            Action.REPLAY,
            ReplayQuery.class,
            query -> answer(query.mesh(), () -> new Notices(publisher.log().since(query.since()))))
        .on(Action.GET_EVENTS, EventsQuery.class, query -> answer(query.mesh(), () -> page(query)))
        .on(
            Action.GET_INCIDENTS,
            MeshQuery.class,
            query ->
                answer(query.mesh(), () -> new Incidents(events.incidents(), publisher.warnings())))
        .on(
            Action.GET_SUBSCRIBER_COUNT,
            MeshQuery.class,
            query ->
                answer(query.mesh(), () -> new SubscriberCount(publisher.subscribers().count())))
        .on(Action.REPORT_INCIDENT, Incident.class, events::onIncident)
        .on(Action.RENEW, MeshQuery.class, query -> answer(query.mesh(), owner::renew));
  }

  private Future<?> answer(String name, Supplier<Object> answer) {
    mesh.requireOwn(name, Ranks.none());
    return Future.succeededFuture(answer.get());
  }

  private Future<Notices> onSubscribe(Subscribe request, Function<Boolean, Future<?>> stored) {
    mesh.requireOwn(request.mesh(), request.ranks());
    Optional<Subscriber> before = publisher.subscribers().find(request.address());
    Notices present = new Notices(List.of(publisher.subscribe(request)));
    return stored
        .apply(!before.equals(publisher.subscribers().find(request.address())))
        .map(present);
  }

  private EventPage page(EventsQuery query) {
    EventLog.Page page =
        publisher
            .log()
            .page(query.before().orElse(Long.MAX_VALUE), query.limit(), mesh.scope().now());
    return new EventPage(
        page.events(),
        Optional.of(page.earlier()).filter(earlier -> earlier > 0),
        events.outage().past());
  }
}
