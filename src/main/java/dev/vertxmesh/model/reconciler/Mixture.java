package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.reconciler.Observed.Host;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The JVMs of an application have different versions, as in a rolling update. Versions have no
 * order: the one that has joined last is replacing the others, so a rollback is just another
 * update.
 *
 * @param incoming the version of the youngest JVM
 * @param firstShare how many ranks a JVM gets from the outgoing versions, to prove itself
 * @param until when the mixture counts as permanent, unless another JVM joins
 */
public record Mixture(String incoming, int firstShare, long until) {

  private static final long DURATION = 600_000;

  /** A first share is one in this many ranks of an even share, rounded up. */
  private static final int FIRST_SHARES = 32;

  /** Empty if all JVMs have the same version, or none has one. A JVM that is leaving counts. */
  public static Optional<Mixture> of(List<Host> jvms, int ranks) {
    return jvms.stream()
        .max(Comparator.comparingLong(Mixture::since))
        .map(
            youngest ->
                new Mixture(
                    youngest.version(),
                    1 + (ranks - 1) / (jvms.size() * FIRST_SHARES),
                    since(youngest) + DURATION))
        .filter(mixture -> !jvms.stream().allMatch(mixture::isIncoming));
  }

  private static long since(Host jvm) {
    return jvm.readySince().orElseThrow();
  }

  /** Whether a JVM with so many ranks gives some to another, because they have to move anyway. */
  public boolean canSpare(Host jvm, int ranks) {
    return !isIncoming(jvm) && ranks > firstShare;
  }

  boolean isIncoming(Host jvm) {
    return jvm.version().equals(incoming);
  }
}
