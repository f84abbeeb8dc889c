package dev.vertxmesh.model;

import java.util.Locale;

/** What the ranks of a mesh are. */
public enum MeshKind {
  /** JVMs that start procs. */
  HOSTS,
  /** JVMs that run actors. */
  PROCS,
  /** Verticles. */
  ACTORS;

  /** The name in messages and sentences: {@code actors}. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
