package dev.vertxmesh.controller.keys;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.KeyAnswer;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gives entities the JSON actions of keys. The controller knows no entity, so it passes each
 * request to a JVM that offers the mesh, whose handle waits through starts and moves.
 */
public record EntityRequests(MeshView mesh, Supplier<List<Host>> offers) {

  public void serve(Endpoint endpoint) {
    endpoint
        .on(
            Action.ASK_KEY,
            AskKey.class,
            ask -> relay(ask.mesh(), Action.ASK_KEY, ask, KeyAnswer.class, ask.timeout()))
        .on(
            Action.GET_KEYS,
            KeyQuery.class,
            query -> relay(query.mesh(), Action.GET_KEYS, query, KeyStates.class, Optional.empty()))
        .on(
            Action.RESTART_KEY,
            RestartKey.class,
            stop -> relay(stop.mesh(), Action.RESTART_KEY, stop, Ack.class, Optional.empty()));
  }

  private <T> Future<T> relay(
      String name, Action action, Object request, Class<T> reply, Optional<Duration> timeout) {
    mesh.requireOwn(name, Ranks.none());
    ControllerContext scope = mesh.scope();
    String here = scope.registry().membership().localNode();
    Host jvm =
        offers.get().stream()
            .filter(host -> !mesh.isLost(host.member()))
            .max(
                Comparator.comparing(Host::accepting)
                    .thenComparing(host -> host.member().node().equals(here)))
            .orElseThrow(() -> ErrorCode.UNAVAILABLE.because("no JVM offers '" + name + "'"));
    Duration limit = timeout.orElseGet(() -> scope.settings().get(MeshSettings.ASK_TIMEOUT));
    return scope
        .client()
        .ask(
            scope.addressOf(jvm.member()),
            action,
            request,
            reply,
            limit.plus(KeyRequests.ASK_MARGIN));
  }
}
