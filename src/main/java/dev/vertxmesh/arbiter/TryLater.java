package dev.vertxmesh.arbiter;

import io.vertx.core.VertxException;
import java.time.Duration;

/** A failure that the store has reported over a sound connection, which is therefore kept. */
final class TryLater extends VertxException {

  private static final long serialVersionUID = 1;

  /** For how long the store wants no further request. */
  final Duration pause;

  TryLater(String message, Duration pause) {
    super(message, true);
    this.pause = pause;
  }
}
