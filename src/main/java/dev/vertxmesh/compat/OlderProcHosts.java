package dev.vertxmesh.compat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.Future;
import java.time.Duration;

/** Replaces procs, with a fallback for hosts that do not support {@code spawn-beside}. */
public final class OlderProcHosts {

  /**
   * The timeout for an older host, which starts a JVM and migrates its actors within one request.
   */
  private static final Duration REPLACEMENT_TIMEOUT = Duration.ofMinutes(10);

  private OlderProcHosts() {}

  /** Starts a proc beside the one that it replaces, which may be on the {@code sameHost}. */
  public static Future<Void> spawnBeside(
      Transport client, String host, SpawnProcs request, boolean sameHost, Duration timeout) {
    return client
        .tell(host, Action.SPAWN_BESIDE, request, timeout)
        .recover(
            failure -> {
              if (!Releases.isTooNew(failure)) {
                return Future.failedFuture(failure);
              }
              return sameHost
                  ? client.tell(host, Action.REPLACE_PROCS, request, REPLACEMENT_TIMEOUT)
                  : client.tell(host, Action.SPAWN_PROCS, request, timeout);
            });
  }
}
