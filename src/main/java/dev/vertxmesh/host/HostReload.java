package dev.vertxmesh.host;

import dev.vertxmesh.host.service.ReplicaHandover;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.ReloadHost;
import dev.vertxmesh.protocol.HostMessages.Reloading;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts or refuses the reload of a host. The program that runs the host carries it out. */
final class HostReload {

  private static final Logger LOG = LoggerFactory.getLogger(HostAgent.class);

  private final Promise<Void> accepted = Promise.promise();
  private volatile Optional<Callable<?>> check = Optional.empty();
  private boolean busy;

  /** As {@link HostAgent#enableReload}. */
  Future<Void> enable(Callable<?> successorCheck) {
    check = Optional.of(successorCheck);
    return accepted.future();
  }

  /** Whether a reload is being checked, or has been accepted. */
  boolean isUnderWay() {
    return busy;
  }

  /** Handles a reload request. Runs on the agent's context. */
  Future<Reloading> onRequest(
      ReloadHost request, Vertx vertx, Procs procs, ReplicaHandover handover) {
    String host = "host " + procs.host();
    if (check.isEmpty()) {
      throw ErrorCode.CONFLICT.because(
          host + " was not started by `mesh up`: restart the program that runs it instead");
    }
    if (busy || procs.isHostStopping()) {
      throw ErrorCode.CONFLICT.because(host + " is already reloading, draining or stopping");
    }
    busy = true;
    return Blocking.run(vertx, check.get())
        .compose(
            works ->
                procs.isHostStopping()
                    ? Future.failedFuture("it has begun to drain or stop")
                    : handover.prepareReload())
        .map(staying -> new Reloading(staying.stream().map(LaunchedProc::id).toList()))
        .onSuccess(
            reloading -> {
              LOG.info(
                  "{} reloads ({}); replicas that keep serving: {}",
                  host,
                  request.reason(),
                  reloading.replicas().size());
              // The reply goes out first.
              vertx.runOnContext(replied -> accepted.complete());
            })
        .recover(
            failure -> {
              busy = false;
              String refusal = host + " keeps running unchanged: " + failure.getMessage();
              LOG.warn("the reload is refused, and {}", refusal);
              return Future.failedFuture(ErrorCode.CONFLICT.because(refusal));
            });
  }
}
