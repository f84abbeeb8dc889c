package dev.vertxmesh.reconciler;

/**
 * What runs instances: a host runs procs, and a proc runs actors.
 *
 * @param name of the host, or the id of the proc
 * @param host the name of the host; empty for a proc that an application started
 * @param node the cluster node that is lost together with the member
 * @param rank of a proc in its own mesh
 * @param incarnation of a proc in its own mesh
 */
public record Member(String name, String host, String node, int rank, long incarnation) {

  static final Member NONE = host("", "");

  public static Member host(String name, String node) {
    return new Member(name, name, node, 0, 0);
  }

  public boolean exists() {
    return !name.isEmpty();
  }
}
