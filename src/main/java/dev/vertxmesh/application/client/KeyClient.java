package dev.vertxmesh.application.client;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.client.MeshClient.Request;
import dev.vertxmesh.application.client.messaging.KeyRouter;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.KeyMessages.FindKeys;
import dev.vertxmesh.protocol.KeyMessages.FoundKeys;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.runtime.keys.RefreshRelay;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** Sends the messages and the requests of this node to a mesh with keys. Thread-safe. */
public final class KeyClient implements KeyRouter.Table, RefreshRelay.Keys {

  private static final Duration FIND_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration REFRESH_TIMEOUT = Duration.ofMinutes(2);

  private final MeshClientState mesh;
  private final MeshClient client;
  private final KeyRouter router;
  private final Context context;
  private volatile Optional<RefreshRelay> relay = Optional.empty();

  KeyClient(MeshClientState mesh) {
    this.mesh = mesh;
    this.client = mesh.client();
    this.router = new KeyRouter(this);
    this.context = Contexts.eventBus(client.vertx());
  }

  /** Connects the source with which this JVM offers the mesh, instead of any earlier one. */
  public void serve(KeySource source) {
    router.readFrom(source);
    Optional<DurableEntries> record =
        mesh.record().failsOver()
            ? NodeQuorum.of(client.vertx()).durableEntries()
            : Optional.empty();
    relay =
        record.map(
            entries ->
                new RefreshRelay(
                    name(),
                    UUID.randomUUID().toString(),
                    entries,
                    Scheduler.of(context.owner()),
                    this));
    relay.ifPresent(own -> context.runOnContext(turn -> serve(own, source)));
  }

  private static void serve(RefreshRelay relay, KeySource source) {
    Runnable stop = relay.serve();
    source.closed().onComplete(closed -> stop.run());
  }

  @Override
  public String name() {
    return mesh.name();
  }

  @Override
  public long epoch() {
    return mesh.epoch();
  }

  // Messages

  KeyRouter router() {
    return router;
  }

  public Future<Outcome> route(Action action, String key, Object body, DeliveryOptions options) {
    return mesh.calls().sendToKey(mesh.messenger(), key, action, body, options);
  }

  public <T> Future<T> refuseNullKey() {
    return Future.failedFuture(new IllegalArgumentException("'" + name() + "': the key is null"));
  }

  // Requests

  @Override
  public boolean isStandby() {
    return mesh.standby().isPresent();
  }

  @Override
  public boolean hasQuorum() {
    return ApplicationNode.noQuorum(client.vertx()).isEmpty();
  }

  @Override
  public Future<Void> refresh() {
    return request(Action.REFRESH_KEYS, new MeshQuery(name()), Ack.class, REFRESH_TIMEOUT)
        .mapEmpty();
  }

  /** As {@link #refresh}, and also on a standby, or on a JVM that turns out to be one. */
  public Future<Void> refreshAnywhere() {
    return refresh()
        .recover(
            failure ->
                relay.isPresent() && isStandby()
                    ? client.call(
                        () ->
                            Contexts.<Void>on(context, relay.get()::request)
                                .recover(relayed -> Future.failedFuture(explain(relayed))))
                    : Future.failedFuture(failure));
  }

  @Override
  public Future<FoundKeys> find(FindKeys query) {
    Request<FoundKeys> request =
        new Request<>("'" + name() + "'", Action.FIND_KEYS, query, FoundKeys.class, FIND_TIMEOUT);
    return Contexts.future(client.outbox().context(), attempt(request)::onComplete);
  }

  /** Asks the controller, and repeats that while it fails over or has no quorum. */
  public <T> Future<T> request(Action action, Object message, Class<T> reply, Duration timeout) {
    Request<T> request =
        new Request<>("'" + name() + "', " + action.text(), action, message, reply, timeout);
    Predicate<Throwable> isTemporary = failure -> !isStandby() && mayRunLater(action, failure);
    return client.call(
        () ->
            client
                .controllers()
                .repeat(() -> attempt(request), isTemporary, timeout)
                .recover(failure -> Future.failedFuture(explain(failure))));
  }

  private <T> Future<T> attempt(Request<T> request) {
    Optional<String> standby = mesh.standby();
    return standby.isPresent()
        ? Future.failedFuture(
            client.failures().of(FailureKind.NO_QUORUM, request.what() + ": " + standby.get()))
        : client.ask(
            Addresses.controller(name()), Future.succeededFuture(mesh.record().node()), request);
  }

  @Override
  public boolean isTemporary(Throwable failure) {
    return !isStandby() && mayRunLater(Action.FIND_KEYS, failure);
  }

  /** Whether a controller may yet answer a request that has failed in this way. */
  public boolean mayRunLater(Action action, Throwable failure) {
    OfferKind kind = mesh.record().offerKind().orElseThrow();
    boolean deleted =
        (mesh.record().hasEnded() || !kind.failsOver())
            && ApplicationNode.offered(client.vertx(), kind.offeredName(name())).isEmpty();
    return !deleted && ControllerClient.mayRepeat(action, failure.getCause());
  }

  @Override
  public Outcome outcomeOf(Throwable failure) {
    Throwable known = explain(failure);
    FailureKind kind = client.failures().kindOf(known).orElseThrow();
    return Outcome.failed(
        kind == FailureKind.REFUSED ? FailureKind.RANK_DOWN : kind, known.getMessage());
  }

  private Throwable explain(Throwable failure) {
    if (ReplyFailures.hasNoConsumer(failure.getCause())) {
      return ApplicationNode.noQuorum(client.vertx())
          .map(why -> client.failures().of(FailureKind.NO_QUORUM, "'" + name() + "': " + why))
          .orElseGet(
              () ->
                  client
                      .failures()
                      .of(
                          FailureKind.UNREACHABLE,
                          "no JVM runs '"
                              + name()
                              + "': it was withdrawn, or has not failed over yet"));
    }
    return client.failures().kindOf(failure).isPresent()
        ? failure
        : client.failures().of("'" + name() + "': " + failure.getMessage(), failure);
  }
}
