package dev.vertxmesh.http;

/** The options of a {@link MeshRouter}. They are read once, when it is created. */
public final class MeshRouterOptions {

  boolean actions;

  /** Creates the options of a read-only page. */
  public MeshRouterOptions() {}

  /**
   * Lets every user whom the guard admits trigger, pause and resume a job, and restart a key or a
   * verticle. Each action is logged with its user, to the logger {@code dev.vertxmesh.audit}.
   *
   * @param enabled false by default
   * @return these options
   */
  public MeshRouterOptions actions(boolean enabled) {
    actions = enabled;
    return this;
  }
}
