package dev.vertxmesh.model;

/**
 * What the entities of a name have done in one JVM, or in several.
 *
 * @param active the instances that are starting, running or stopping
 * @param starts the attempts to start
 * @param stops the instances that have gone, for any reason
 * @param failures the failed starts, and the instances that have thrown or were overdue
 */
public record EntityCounts(long active, long starts, long stops, long failures) {

  public static final EntityCounts NONE = new EntityCounts(0, 0, 0, 0);

  public EntityCounts plus(EntityCounts other) {
    return new EntityCounts(
        active + other.active,
        starts + other.starts,
        stops + other.stops,
        failures + other.failures);
  }
}
