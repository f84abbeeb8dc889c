package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Vocabulary;
import java.util.Set;

/**
 * The rules by which the reconciler treats one mesh. They are fixed, except that a new version of a
 * service may change them.
 *
 * @param startFirst whether two instances of a rank may run at the same time
 * @param resident whether the mesh outlives its controller
 * @param stopDeadline how long an instance may take to stop, unless a request says otherwise
 * @param retryDelay how long to avoid a host that has refused a start
 * @param stopFirstVersions the versions of a service whose procs never run beside another of their
 *     rank
 * @param service whether the ranks are the procs or the actors of a service
 * @param direct whether the reconciler places the actors itself, on the JVMs that offer them
 */
public record Policy(
    Kind kind,
    Restart restart,
    boolean startFirst,
    boolean resident,
    boolean persistent,
    boolean rebalances,
    long stopDeadline,
    long retryDelay,
    Set<Integer> stopFirstVersions,
    boolean service,
    boolean direct) {

  /** The kind of the ranks. */
  public enum Kind {
    PROCS,
    ACTORS,
    /** Hosts or procs that the mesh only watches. */
    EXTERNAL
  }

  /** The same rules with the options of a service's versions. */
  public Policy forService(Set<Integer> stopFirst, boolean overlaps, long deadline) {
    return new Policy(
        kind,
        restart,
        overlaps,
        resident,
        persistent,
        rebalances,
        deadline,
        retryDelay,
        stopFirst,
        true,
        false);
  }

  /** Whether an instance on a lost node is assumed to keep serving until it is drained. */
  public boolean keepsReplicas() {
    return service && startFirst;
  }

  Vocabulary vocabulary() {
    return Vocabulary.of(service);
  }

  boolean stopsFirst(int version) {
    return stopFirstVersions.contains(version);
  }

  /** Whether ranks start elsewhere when their host leaves. */
  public boolean relocates() {
    return restart.isEnabled() || persistent;
  }

  /** The policy while the mesh is being spawned: a failure then fails the spawn. */
  public Policy withoutRestarts() {
    return new Policy(
        kind,
        Restart.never(),
        startFirst,
        false,
        false,
        false,
        stopDeadline,
        retryDelay,
        Set.of(),
        false,
        direct);
  }

  /** Whether the restart policy applies to {@code end}. An expired lease counts as a failure. */
  boolean covers(MeshEvent end) {
    DetectedBy detected = end.cause().learned();
    return restart.isEnabled()
        && detected != DetectedBy.REQUEST
        && (end.isFailure()
            || detected == DetectedBy.LEASE
            || restart.when() == Restart.When.ALWAYS);
  }
}
