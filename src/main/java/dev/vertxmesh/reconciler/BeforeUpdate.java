package dev.vertxmesh.reconciler;

/**
 * The run of a service's before-update, which a {@link Deployment} waits for. Its host and deadline
 * are stored before it starts, so that every successor asks the same host, and knows when the run
 * is certainly over.
 *
 * @param generation that of the request; it tells the runs of a mesh apart
 * @param request what follows a success, as the controller has encoded it; empty afterwards, and
 *     for the first deployment
 * @param host empty until one is chosen
 * @param hostStart identifies the process of that host
 * @param deadline by the clock of the mesh
 */
public record BeforeUpdate(
    long generation, String request, String host, long hostStart, long deadline) {

  static BeforeUpdate of(long generation, String request) {
    return new BeforeUpdate(generation, request, "", 0, 0);
  }

  public boolean hasHost() {
    return !host.isEmpty();
  }

  /** The first choice of a host is final. */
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
