package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.runtime.Deadlines;
import java.time.Duration;

/**
 * How actors are to stop.
 *
 * @param forAnswers how long they may spend on open requests
 * @param paced whether open asks and the stops of entities extend both
 */
record ActorStop(Cause cause, Duration deadline, Duration forAnswers, boolean paced) {

  ActorStop asPaced() {
    return new ActorStop(cause, deadline, forAnswers, true);
  }

  static ActorStop graceful(String reason, Duration deadline) {
    return new ActorStop(
        Cause.of(DetectedBy.REQUEST, "asked to stop: " + reason),
        deadline,
        Deadlines.forAnswers(deadline),
        false);
  }

  static ActorStop atOnce(Cause cause) {
    return new ActorStop(cause, FakeActor.STOP_TIMEOUT, Duration.ZERO, false);
  }
}
