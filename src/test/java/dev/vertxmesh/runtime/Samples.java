package dev.vertxmesh.runtime;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Exit.ExitEvidence;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Status;
import java.time.Instant;
import java.util.Optional;

/** Events for tests that do not care which. */
public final class Samples {

  public static final Subject ACTOR = new Subject(Subject.Kind.ACTOR, "scores[3]");
  public static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

  public static final ExitEvidence FOUND =
      new ExitEvidence(
          4711,
          "host-2",
          ExitEvidence.Memory.NO_SIGN,
          Optional.empty(),
          Optional.empty(),
          NOON,
          Optional.empty(),
          Optional.of(NOON));

  private Samples() {}

  public static MeshEvent ended(Status status, String message) {
    return MeshEvent.ended(ACTOR, status, Cause.of(DetectedBy.ESCAPE, message), NOON);
  }

  public static MeshEvent event(MeshEvent.Kind kind, Status status) {
    return new MeshEvent(kind, ACTOR, status, Cause.of(DetectedBy.POLL, "because"), NOON);
  }
}
