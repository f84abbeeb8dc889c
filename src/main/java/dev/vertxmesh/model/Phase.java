package dev.vertxmesh.model;

import java.util.Locale;

/** The lifecycle phase of a mesh. */
public enum Phase {
  STARTING,
  RUNNING,
  STOPPING,
  ENDED;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** The name in the registry, the HTTP API and the log. */
  public String text() {
    return text;
  }

  /** Whether {@code status} names this phase. */
  public boolean is(String status) {
    return text.equals(status);
  }
}
