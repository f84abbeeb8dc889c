package dev.vertxmesh.application.client;

import dev.vertxmesh.model.FailureKind;
import java.util.Optional;

/** Creates and reads the exceptions of the API, whose class the client cannot name. */
public interface Failures {

  RuntimeException of(FailureKind kind, String message);

  /** Takes the kind, the code and the events from {@code cause}. */
  RuntimeException of(String message, Throwable cause);

  default RuntimeException of(String message) {
    return of(FailureKind.OTHER, message);
  }

  /** Empty unless {@code failure} is an exception of the API. */
  Optional<FailureKind> kindOf(Throwable failure);
}
