package dev.vertxmesh.protocol;

import java.util.Comparator;

/**
 * Orders the successive controllers of a mesh.
 *
 * @param epoch the epoch of the mesh
 * @param takeovers how often another host has taken over its controller
 */
public record Term(long epoch, long takeovers) implements Comparable<Term> {

  private static final Comparator<Term> ORDER =
      Comparator.comparingLong(Term::epoch).thenComparingLong(Term::takeovers);

  @Override
  public int compareTo(Term other) {
    return ORDER.compare(this, other);
  }
}
