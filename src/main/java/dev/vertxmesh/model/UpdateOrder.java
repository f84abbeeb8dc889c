package dev.vertxmesh.model;

/** How an instance of a rank is replaced in a rolling update, a restart or a migration. */
public enum UpdateOrder {
  /** The old instance stops before the new one starts, so the two never overlap. The default. */
  STOP_FIRST,
  /** The new instance becomes ready before the old one stops, so the rank stays available. */
  START_FIRST
}
