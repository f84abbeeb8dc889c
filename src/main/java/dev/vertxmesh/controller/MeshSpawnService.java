package dev.vertxmesh.controller;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.orphan.OrphanCleaner;
import dev.vertxmesh.runtime.orphan.RemnantProbe;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spawns meshes whose controllers run on this node: for the library, and for requests on the event
 * bus at {@link Addresses#spawn()}, which all hosts share.
 */
public final class MeshSpawnService extends VerticleBase {

  private static final Logger LOG = LoggerFactory.getLogger(MeshSpawnService.class);

  private final Optional<Settings> given;
  private final String host;
  private final boolean application;
  private final List<ActionConsumer> consumers = new ArrayList<>();
  private Optional<Failover> failover = Optional.empty();

  private Optional<Registration> membership = Optional.empty();

  /** Reads its settings from {@code config()}, flat or nested. */
  public MeshSpawnService() {
    this(Optional.empty(), "", false);
  }

  public MeshSpawnService(Settings settings) {
    this(Optional.of(settings), "", false);
  }

  /**
   * Creates the spawn service of the named host, which also takes over the controllers of others.
   */
  public MeshSpawnService(Settings settings, String host) {
    this(Optional.of(settings), host, false);
  }

  private MeshSpawnService(Optional<Settings> given, String host, boolean application) {
    this.given = given;
    this.host = host;
    this.application = application;
  }

  /**
   * Creates the service of an application's JVM. It accepts no spawn request, takes over the
   * controllers of offered meshes, and hands those over when it is undeployed.
   */
  public static MeshSpawnService forApplication(Settings settings, String host) {
    return new MeshSpawnService(Optional.of(settings), host, true);
  }

  /**
   * Spawns a mesh, and controls it from this JVM until the mesh stops or the JVM exits.
   *
   * @return the mesh, once every rank runs. The future fails, and nothing of the mesh is left, if a
   *     rank does not start, the name is taken, or a member is missing: a {@link
   *     dev.vertxmesh.protocol.ErrorCode.RequestRejectedException} has the causes
   * @param owner receives the owner's notifications
   */
  public static Future<SpawnedMesh> spawn(
      Vertx vertx, SpawnMesh spec, Settings settings, Optional<Handler<MeshEvent>> owner) {
    return Future.succeededFuture(vertx)
        .map(spec.offerKind().isPresent() ? VertxNode::ofApplication : VertxNode::new)
        .compose(
            node ->
                node.requireNoService(spec)
                    .compose(free -> Controller.spawn(node, spec, settings, owner)));
  }

  @Override
  public Future<?> start() {
    Settings settings = given.orElseGet(() -> Settings.ofVerticle(Json.flatten(config())));
    VertxNode node = application ? VertxNode.ofApplication(vertx) : new VertxNode(vertx);
    OrphanCleaner.of(vertx, settings);

    membership = Optional.of(node.registry().membership().watch(this::onMembership));
    String own = Addresses.spawn(node.registry().membership().localNode());
    if (application) {
      return startFailover(
          consumerAt(own, settings), new Failover(node, settings, ApplicationFailover::new));
    }
    return spawnsAt(Addresses.spawn(), settings)
        .on(Action.STOP, StopMesh.class, request -> stopOrphan(node.orphans(settings), request))
        .open()
        .compose(
            open ->
                host.isEmpty()
                    ? Future.succeededFuture()
                    : startFailover(
                        spawnsAt(own, settings)
                            .on(
                                Action.GET_REMNANTS,
                                RemnantProbe.Query.class,
                                query -> node.remnants(query, settings)),
                        new Failover(node, settings, HostFailover.FACTORY)));
  }

  private ActionConsumer consumerAt(String address, Settings settings) {
    ActionConsumer orders =
        ActionConsumer.at(vertx, address).maxBodySize(settings.get(MeshSettings.MESSAGE_LIMIT));
    consumers.add(orders);
    return orders;
  }

  private ActionConsumer spawnsAt(String address, Settings settings) {
    return consumerAt(address, settings)
        .on(Action.SPAWN_MESH, SpawnMesh.class, spec -> spawn(spec, settings));
  }

  private Future<MeshState> spawn(SpawnMesh spec, Settings settings) {
    ControllerContext.MeshConfig.requireNotOffered(spec);
    return requirePersistentBase(spec)
        .compose(checked -> spawn(vertx, spec, settings, Optional.empty()))
        .map(SpawnedMesh::state);
  }

  /** Stops an orphan, which has no controller that could take the request. */
  private static Future<MeshState> stopOrphan(OrphanCleaner orphans, StopMesh request) {
    String problem =
        "there is no orphaned mesh '%s': send the stop of any other mesh to %s"
            .formatted(request.mesh(), Addresses.controller(request.mesh()));
    return orphans.ifOrphan(
        request.mesh(),
        ErrorCode.NOT_FOUND.because(problem),
        orphan -> orphans.stop(orphan, request, false));
  }

  private Future<?> requirePersistentBase(SpawnMesh spec) {
    if (!spec.persistent().orElse(false) || spec.on().isEmpty()) {
      return Future.succeededFuture();
    }
    String problem =
        "persistent mesh '%s' needs a persistent mesh to run on: spawn '%s' as persistent first"
            .formatted(spec.mesh(), spec.on().get());
    return Registry.of(vertx)
        .controllers()
        .find(spec.on().get())
        .map(
            base ->
                base.filter(ControllerRecord::isPersistent)
                    .orElseThrow(() -> ErrorCode.BAD_REQUEST.because(problem)));
  }

  /** Makes this host take over the controllers of lost or stopping hosts. */
  private Future<?> startFailover(ActionConsumer own, Failover controllers) {
    failover = Optional.of(controllers);
    return own.on(Action.TAKE_OVER, MeshQuery.class, controllers::onHandover)
        .open()
        .compose(open -> controllers.start());
  }

  /** Registers the address again, because a membership change may have lost it. */
  private void onMembership(MembershipChange change) {
    if (change.addressesForgotten()) {
      consumers.forEach(this::reopen);
    }
  }

  private void reopen(ActionConsumer orders) {
    orders
        .reopen()
        .onFailure(failure -> LOG.warn("cannot register {} again", orders.address(), failure));
  }

  @Override
  public Future<?> stop() {
    membership.ifPresent(Registration::close);
    Future<?> handedOver = failover.isPresent() ? failover.get().stop() : Future.succeededFuture();
    return handedOver.transform(
        done -> Future.join(consumers.stream().map(ActionConsumer::close).toList()));
  }
}
