package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastInstanceNotActiveException;
import com.hazelcast.partition.NoDataMemberInClusterException;
import dev.vertxmesh.platform.Blocking;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** Runs the blocking calls of a Hazelcast member, each with a deadline. */
record MemberCalls(Vertx vertx) {

  Context context() {
    return vertx.getOrCreateContext();
  }

  /** Runs a blocking call, concurrently with others. */
  <T> Future<T> blocking(String operation, Callable<T> call) {
    return blocking(operation, call, done -> {});
  }

  /**
   * Runs a blocking call that can be undone.
   *
   * @param undo reverts a call that succeeds after its caller has received a failure
   */
  <T> Future<T> blocking(String operation, Callable<T> call, Consumer<T> undo) {
    try {
      return bounded(operation, Blocking.run(vertx, call), Backend.CALL_DEADLINE, undo);
    } catch (RejectedExecutionException vertxIsClosed) {
      return Future.failedFuture(registryFailure(operation, vertxIsClosed));
    }
  }

  static <T> Future<T> bounded(String operation, Future<T> call, Duration limit, Consumer<T> undo) {
    return call.timeout(limit.toMillis(), TimeUnit.MILLISECONDS)
        .recover(
            cause -> {
              call.onSuccess(undo::accept);
              return Future.failedFuture(registryFailure(operation, cause));
            });
  }

  private static RegistryException registryFailure(String operation, Throwable cause) {
    String reason = String.valueOf(cause.getMessage());
    if (cause instanceof NoDataMemberInClusterException) {
      reason = "no host is left in the cluster. Start one, then restart whatever depended on it.";
    } else if (cause instanceof HazelcastInstanceNotActiveException
        || cause instanceof RejectedExecutionException) {
      reason = "this node has left the cluster.";
    } else if (cause instanceof TimeoutException) {
      reason =
          "no answer within " + Backend.CALL_DEADLINE.toSeconds() + " s. Are the hosts reachable?";
    }
    return RegistryException.of(operation, reason, cause);
  }
}
