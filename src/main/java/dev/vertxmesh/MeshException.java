package dev.vertxmesh;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import java.util.List;

/**
 * A failed call to a mesh. The message names the operation, the reason and, where there is one, the
 * remedy. If ranks failed, {@link #events()} has their causes.
 */
public final class MeshException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient List<MeshEvent> events;

  MeshException(String message) {
    this(message, (Throwable) null);
  }

  MeshException(String message, Throwable cause) {
    super(message, cause);
    this.events =
        cause instanceof RequestRejectedException rejected ? rejected.failures() : List.of();
  }

  MeshException(String message, List<MeshEvent> events) {
    super(message);
    this.events = List.copyOf(events);
  }

  /**
   * Returns the rank failures behind this exception, one for each distinct cause; empty if no rank
   * failed.
   */
  public List<MeshEvent> events() {
    return events == null ? List.of() : events;
  }
}
