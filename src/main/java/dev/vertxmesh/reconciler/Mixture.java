package dev.vertxmesh.reconciler;

import dev.vertxmesh.reconciler.Observed.Host;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The JVMs of an application have different versions, as in a rolling update. Versions have no
 * order: the one that has joined last is replacing the others, so a rollback is just another
 * update.
 *
 * @param incoming the version of the youngest JVM
 * @param until when the mixture counts as permanent, unless another JVM joins
 */
public record Mixture(String incoming, long until) {

  private static final long DURATION = 600_000;

  /** Empty if all JVMs have the same version, or none has one. A JVM that is leaving counts. */
  public static Optional<Mixture> of(List<Host> jvms) {
    return jvms.stream()
        .max(Comparator.comparingLong(Mixture::since))
        .map(youngest -> new Mixture(youngest.version(), since(youngest) + DURATION))
        .filter(mixture -> !jvms.stream().allMatch(mixture::isIncoming));
  }

  private static long since(Host jvm) {
    return jvm.readySince().orElseThrow();
  }

  boolean isIncoming(Host jvm) {
    return jvm.version().equals(incoming);
  }
}
