package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.StoreMessages.Backlog;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** The metrics of a node's agents. They do nothing without Micrometer, an optional dependency. */
public interface AgentMetrics extends Shareable {

  AgentMetrics NONE = new AgentMetrics() {};

  /**
   * Registers the metrics of a controller.
   *
   * @param resident whether the mesh has no owner
   */
  default ControllerMetrics mesh(String mesh, boolean resident) {
    return ControllerMetrics.NONE;
  }

  /**
   * Registers the metrics of a host agent.
   *
   * @param procs supplies the current procs; called at each scrape, from any thread
   * @return a task that removes the metrics when the agent stops
   */
  default Runnable host(
      String host,
      int maxProcs,
      int leftovers,
      BooleanSupplier majority,
      Supplier<Future<List<ProcSample>>> procs) {
    return () -> {};
  }

  /** Shows the version of an application's JVM, until the result is run. */
  default Runnable application(String host, String version) {
    return () -> {};
  }

  /** Records that an agent has checked its registry entries, and how many it has corrected. */
  default void reconciled(int corrected) {}

  /**
   * Records that the actor with that inbox address is about to start; an earlier instance may still
   * run.
   */
  default void actorStarting(String address) {}

  /** Records that the actor with that inbox address has stopped. */
  default void actorStopped(String address) {}

  /** Registers the metrics of a job. {@code overdueSeconds} is called from any thread. */
  default JobMetrics job(String name, DoubleSupplier overdueSeconds) {
    return new JobMetrics() {};
  }

  /** Shows the counts of the entities of a name, read on any thread, until the result is run. */
  default Runnable entities(String name, Supplier<EntityCounts> counts) {
    return () -> {};
  }

  /** Registers the metrics of the writes of a durable name. */
  default WriteMetrics writes(String name) {
    return new WriteMetrics() {};
  }

  /** Shows the backlog of a name, which is empty while it is unknown, until the result is run. */
  default Runnable storedCalls(String name, Supplier<Optional<Backlog>> backlog) {
    return () -> {};
  }

  /** Registers the metrics of the typed calls that one verticle of that name serves. */
  default CallMetrics calls(Vertx vertx, String name) {
    return CallMetrics.NONE;
  }

  enum CallOutcome {
    SUCCEEDED,
    REFUSED,
    FAILED
  }

  interface CallMetrics {

    CallMetrics NONE = new CallMetrics() {};

    /** Records a call of a method that the interface has. Called on any thread. */
    default void record(String method, CallOutcome outcome, long nanos) {}

    default void close() {}
  }

  interface WriteMetrics {

    default void record(boolean stored, long nanos) {}

    default void close() {}
  }

  interface JobMetrics {

    default void ran(Duration time) {}

    default void count(RunReport.Outcome outcome) {}

    default void close() {}
  }

  interface ControllerMetrics {

    ControllerMetrics NONE = new ControllerMetrics() {};

    default void ranks(ToIntFunction<Status> count) {}

    default void unreachable(int ranks) {}

    /**
     * Records the numbers of desired and given-up ranks.
     *
     * @param desired how many ranks should run
     * @param givenUp how many of them are down, and no longer restarted
     */
    default void desiredAndGivenUp(int desired, int givenUp) {}

    default void failed(Cause.DetectedBy cause, int ranks) {}

    /** Records an uncaught exception in this many ranks, which keep running. */
    default void escaped(int ranks) {}

    default void restarted(Duration downtime) {}

    default void acknowledged(Duration after) {}

    default void subscribers(int count) {}

    default void ownerGivenUp() {}

    /**
     * Records the problems of a mesh with a verticle for each key.
     *
     * @param named a few of the {@code failing} keys
     */
    default void keys(int failing, List<String> named, boolean unreadable) {}

    /**
     * Records the start of a polling round.
     *
     * @param late whether it is late by a whole interval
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

  /** Makes the agents that start on this node from now on report to {@code meters}. */
  static void install(Vertx vertx, AgentMetrics meters) {
    map(vertx).put(AgentMetrics.class.getName(), meters);
  }

  private static LocalMap<String, AgentMetrics> map(Vertx vertx) {
    return vertx.sharedData().getLocalMap("dev.vertxmesh.agent");
  }
}
