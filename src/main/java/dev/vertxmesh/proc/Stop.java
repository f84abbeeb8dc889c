package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.proc.intercept.Endpoints;
import dev.vertxmesh.runtime.Deadlines;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The parameters for stopping actors.
 *
 * @param cause the reason for the stop
 * @param deadline how long each actor may take before it is abandoned
 * @param forAnswers the part of the deadline available for answering open asks
 * @param forMoves how long the casts and plain messages of moving actors may still wait for
 *     successors
 */
record Stop(Cause cause, Duration deadline, Duration forAnswers, Duration forMoves, Kind kind) {

  enum Kind {
    FIXED,
    /**
     * Open calls get their own timeouts, and the deadline is for a stop() that is stuck: it counts
     * from the call of stop(), and from each other stop that completes, as in the queue of a pool.
     */
    PACED,
    /** The deadline also ends the wait for work that a termination has cancelled. */
    LAST
  }

  private static final Duration VERTICLE_STOP_TIME = Duration.ofSeconds(5);

  static Stop graceful(Cause cause, Duration deadline) {
    return new Stop(cause, deadline, Deadlines.forAnswers(deadline), Duration.ZERO, Kind.FIXED);
  }

  /** The stop of an application's verticle that moves, or whose JVM gives it up. */
  static Stop paced(Cause cause, Duration deadline) {
    return new Stop(cause, deadline, Deadlines.forAnswers(deadline), Duration.ZERO, Kind.PACED);
  }

  /** The graceful stop of a JVM that has no more time than {@code deadline}. */
  static Stop last(Cause cause, Duration deadline, Duration forMoves) {
    return new Stop(cause, deadline, Deadlines.forAnswers(deadline), forMoves, Kind.LAST);
  }

  static Stop atOnce(Cause cause, Duration deadline) {
    return new Stop(cause, deadline, Duration.ZERO, Duration.ZERO, Kind.FIXED);
  }

  /** Gives requests up to {@code timeout} of a graceful stop, and adds the time for stop(). */
  Stop forRequests(Duration timeout) {
    if (forAnswers.isZero()) {
      return this;
    }
    Duration requests = Deadlines.forRequests(timeout, deadline);
    return new Stop(
        cause,
        Collections.max(List.of(deadline, requests.plus(VERTICLE_STOP_TIME))),
        requests,
        forMoves,
        kind);
  }

  /** When the servers close all connections, unless the drain has ended before. */
  Duration forConnections() {
    return kind == Kind.PACED ? forAnswers.plus(Endpoints.REQUEST_TIMEOUT) : forAnswers;
  }

  static Cause requested(String reason) {
    return Cause.of(DetectedBy.REQUEST, "asked to stop: " + reason);
  }

  static Cause killed(String reason) {
    return Cause.of(DetectedBy.REQUEST, "killed: " + reason);
  }
}
