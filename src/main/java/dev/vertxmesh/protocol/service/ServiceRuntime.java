package dev.vertxmesh.protocol.service;

/** How the replicas of a service run. */
public enum ServiceRuntime {
  /** As a verticle in a proc, with the cluster's event bus and shared data. */
  CLUSTERED,
  /** As the application's own {@code main}. */
  STANDALONE
}
