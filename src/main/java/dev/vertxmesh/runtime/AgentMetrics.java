package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** What the agents of a node count; nothing without Micrometer, an optional dependency. */
public interface AgentMetrics extends Shareable {

  AgentMetrics NONE = new AgentMetrics() {};

  /**
   * A controller begins.
   *
   * @param resident whether the mesh has no owner
   */
  default ControllerMetrics mesh(String mesh, boolean resident) {
    return ControllerMetrics.NONE;
  }

  /**
   * A host agent begins.
   *
   * @param procs what they are at this moment; asked at each reading, from any thread
   * @return to be run when the agent ends: nothing of it is shown any more
   */
  default Runnable host(
      String host,
      int mostProcs,
      int leftovers,
      BooleanSupplier majority,
      Supplier<Future<List<ProcSample>>> procs) {
    return () -> {};
  }

  /** An agent has compared the registry with itself, and {@code corrected} so many entries. */
  default void reconciled(int corrected) {}

  /** The actor with that inbox address is about to start; an earlier instance may still run. */
  default void actorStarting(String address) {}

  /** The actor with that inbox address has stopped. */
  default void actorStopped(String address) {}

  interface ControllerMetrics {

    ControllerMetrics NONE = new ControllerMetrics() {};

    default void ranks(ToIntFunction<Status> count) {}

    default void outOfReach(int ranks) {}

    /**
     * Whether the mesh is whole.
     *
     * @param desired how many ranks are to run
     * @param givenUp how many of them do not, and are not restarted any more
     */
    default void strength(int desired, int givenUp) {}

    default void failed(Cause.DetectedBy cause, int ranks) {}

    /** An exception escaped from so many ranks, which go on. */
    default void escaped(int ranks) {}

    default void restarted(Duration away) {}

    default void acknowledged(Duration after) {}

    default void subscribers(int count) {}

    default void ownerGivenUp() {}

    /**
     * A round of polls begins.
     *
     * @param late whether by a whole interval
     * @param leaseAge the time since the last renewal of the oldest lease; zero if there is none
     */
    default void round(boolean late, Duration leaseAge) {}

    default void answered(Duration after) {}

    default void unanswered() {}

    default void close() {}
  }

  record ProcSample(String mesh, int rank, Status status, OptionalLong residentBytes) {}

  /** The meters of that node; {@link #NONE} unless some were installed. */
  static AgentMetrics of(Vertx vertx) {
    return map(vertx).getOrDefault(AgentMetrics.class.getName(), NONE);
  }

  /** From now on whatever begins on that node reports to {@code meters}. */
  static void install(Vertx vertx, AgentMetrics meters) {
    map(vertx).put(AgentMetrics.class.getName(), meters);
  }

  private static LocalMap<String, AgentMetrics> map(Vertx vertx) {
    return vertx.sharedData().getLocalMap("dev.vertxmesh.agent");
  }
}
