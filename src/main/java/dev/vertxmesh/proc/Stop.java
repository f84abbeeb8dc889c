package dev.vertxmesh.proc;

import dev.vertxmesh.agent.Deadlines;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import java.time.Duration;

/**
 * How actors are to stop.
 *
 * @param cause why
 * @param deadline how long each may take; an actor that has not ended by then is given up
 * @param forAnswers how much of that it may spend on earlier asks
 */
record Stop(Cause cause, Duration deadline, Duration forAnswers) {

  static Stop graceful(Cause cause, Duration deadline) {
    return new Stop(cause, deadline, Deadlines.forAnswers(deadline));
  }

  static Stop atOnce(Cause cause, Duration deadline) {
    return new Stop(cause, deadline, Duration.ZERO);
  }

  static Cause requested(String reason) {
    return Cause.of(DetectedBy.REQUEST, "asked to stop: " + reason);
  }

  static Cause killed(String reason) {
    return Cause.of(DetectedBy.REQUEST, "killed: " + reason);
  }
}
