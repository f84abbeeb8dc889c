package dev.vertxmesh.application;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Refuses an offer with {@link Arbiter#alone} if another member of the cluster offers the same name
 * with another arbiter, because neither record would show the other JVM.
 */
final class SoleOffer {

  private static final Logger LOG = StderrLogging.logger(SoleOffer.class);
  private static final String LOCK = "mesh.alone.";

  /** The nodes of this JVM that use each arbiter, as those of a test may. */
  private static final Map<Arbiter, Set<String>> USERS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final Vertx vertx;
  private final Duration timeout;
  private final FailoverOptions options;

  SoleOffer(Vertx vertx, Settings settings, FailoverOptions options) {
    this.vertx = vertx;
    this.timeout = settings.get(MeshSettings.QUORUM_TIMEOUT);
    this.options = options;
  }

  /** Calls {@code offer}, or fails without calling it. */
  Future<Void> submit(SpawnMesh spec, Supplier<Future<Void>> offer) {
    if (options.arbiter().isEmpty() || options.isShared() || others().isEmpty()) {
      return offer.get();
    }
    // The lock decides between two members that call at the same time.
    return vertx
        .sharedData()
        .withLock(
            LOCK + spec.mesh(),
            timeout.multipliedBy(2).toMillis(),
            () ->
                Future.all(others().stream().map(node -> refuseRival(node, spec)).toList())
                    .compose(none -> offer.get()));
  }

  private List<String> others() {
    if (!Registry.of(vertx).isShared()) {
      return List.of();
    }
    Membership membership = Registry.of(vertx).membership();
    Set<String> users =
        USERS.computeIfAbsent(options.arbiter().get(), first -> ConcurrentHashMap.newKeySet());
    users.add(membership.localNode());
    return membership.view().members().stream()
        .map(Membership.Member::node)
        .filter(node -> !node.isEmpty() && !users.contains(node))
        .toList();
  }

  /** A member that does not answer offers nothing, or has crashed. */
  private Future<Void> refuseRival(String node, SpawnMesh spec) {
    MeshQuery query = new MeshQuery(spec.mesh());
    return new EventBusClient(vertx)
        .ask(Addresses.offers(node), Action.GET_OFFER, query, Offer.class, timeout)
        .compose(
            rival ->
                rival.arbiter().orElse(false) && !rival.terms().type().isEmpty()
                    ? refuse(spec, rival)
                    : Future.succeededFuture(),
            silent -> Future.succeededFuture());
  }

  private static Future<Void> refuse(SpawnMesh spec, Offer rival) {
    String reason =
        "'%s' would run twice: the JVM %s of this cluster has made the same call, and Arbiter.alone() decides only within one JVM. Remove that arbiter, so that the JVMs vote, or give all the same SqlArbiter, JdbcArbiter or KubernetesArbiter"
            .formatted(spec.givenName(), rival.host());
    LOG.error("{}", reason);
    return Future.failedFuture(ErrorCode.CONFLICT.because(reason));
  }
}
