package dev.vertxmesh.model.reconciler;

/**
 * One run of a service's before-update, the job that must succeed before a {@link Deployment}
 * changes anything. The host and the deadline are stored before the run starts, so that a
 * controller that takes over asks the same host, and knows when the run is certainly over.
 *
 * @param generation the generation of the request, which identifies the run within its mesh
 * @param request the encoded request to apply if the run succeeds; empty once the run is over, and
 *     for the first deployment
 * @param host the host that runs the job; empty until one is chosen
 * @param hostStart identifies the process of that host
 * @param deadline when the run times out, by the clock of the mesh
 */
public record BeforeUpdate(
    long generation, String request, String host, long hostStart, long deadline) {

  static BeforeUpdate of(long generation, String request) {
    return new BeforeUpdate(generation, request, "", 0, 0);
  }

  public boolean hasHost() {
    return !host.isEmpty();
  }

  /** Returns a copy that runs on the chosen host. A run that already has a host is unchanged. */
  BeforeUpdate on(String chosen, long start, long until) {
    return hasHost() ? this : new BeforeUpdate(generation, request, chosen, start, until);
  }

  BeforeUpdate ended() {
    return new BeforeUpdate(generation, "", host, hostStart, deadline);
  }

  /** Omits the request, which may hold secrets. */
  @Override
  public String toString() {
    return "before-update " + generation + " on '" + host + "'";
  }
}
