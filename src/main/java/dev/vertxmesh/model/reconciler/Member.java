package dev.vertxmesh.model.reconciler;

/**
 * A host or a proc, as the place where instances run: a host runs procs, and a proc runs actors.
 *
 * @param name the name of the host, or the id of the proc
 * @param host the name of the host; empty for a proc that an application started
 * @param node the cluster node that is lost together with the member
 * @param rank for a proc, its rank in its own mesh
 * @param incarnation for a proc, its incarnation in its own mesh; for an application's JVM, the
 *     tenure of its quorum
 */
public record Member(String name, String host, String node, int rank, long incarnation) {

  static final Member NONE = host("", "");

  public static Member host(String name, String node) {
    return new Member(name, name, node, 0, 0);
  }

  public boolean exists() {
    return !name.isEmpty();
  }

  /** Whether both are the same running agent, possibly in different tenures. */
  public boolean isSameAgent(Member other) {
    return name.equals(other.name) && node.equals(other.node);
  }
}
