package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.protocol.StoreMessages.StoreReport;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What one JVM of an application reports about itself, for the application's page. */
public final class JvmMessages {

  private JvmMessages() {}

  /**
   * API → any proc agent of a JVM: asks for its {@link JvmReport}.
   *
   * @param filter selects the names whose history is wanted: those that contain it, in any case
   */
  public record DescribeJvm(String filter) {}

  /** The part that a JVM has in failover. */
  public enum Role {
    /** It has no verticle that fails over. */
    LOCAL,
    ACTIVE,
    STANDBY,
    NO_QUORUM,
    LEAVING
  }

  /**
   * The reply to {@link DescribeJvm}.
   *
   * @param name the name of the JVM, unless its host record has another
   * @param reason why it is not active; otherwise ""
   * @param unreachable the voters that it does not reach; for a standby, the active JVMs
   * @param arbiter absent if it has none
   * @param revisions a number for each singleton and job that runs in this JVM, which changes with
   *     each new instance, run or pause
   * @param network what keeps it from reaching other JVMs
   * @param version that of the application in this JVM, if it has one
   * @param failingIds for each name, how many entities have failed to start since the latest that
   *     has started
   * @param stores those of its durable entities
   */
  public record JvmReport(
      String name,
      String application,
      Role role,
      String reason,
      List<String> unreachable,
      Optional<ArbiterStatus> arbiter,
      List<Declared> calls,
      History history,
      Optional<Map<String, Long>> revisions,
      Optional<List<String>> network,
      Optional<String> version,
      Optional<Map<String, EntityCounts>> entities,
      Optional<Map<String, Long>> failingIds,
      Optional<List<StoreReport>> stores) {

    /** What the entities of a name have done in this JVM. */
    public EntityCounts entitiesOf(String mesh) {
      return entities.map(byName -> byName.get(mesh)).orElse(EntityCounts.NONE);
    }

    /** A JVM of 0.11 does not count them, but has no more of them than failures. */
    public long failingIdsOf(String mesh) {
      return failingIds.map(byName -> byName.get(mesh)).orElse(entitiesOf(mesh).failures());
    }
  }

  /** Whether the arbiter answers the calls of one JVM, or else the problem. */
  public record ArbiterStatus(boolean answers, String problem) {}

  /**
   * A name that the application has declared.
   *
   * @param call the method of {@code Mesh} that it has called
   */
  public record Declared(String name, String call, String mesh) {}

  /**
   * What has happened in one JVM, oldest first.
   *
   * @param withoutRouter the meshes with a request handler in which no router was found, so that
   *     the exceptions which one catches are unknown
   */
  public record History(
      List<Thrown> exceptions, List<RunReport> runs, Optional<Set<String>> withoutRouter) {}

  /**
   * The exceptions of one verticle from one place in the code, after which it has continued.
   *
   * @param time that of the latest one, whose cause this is
   * @param since the time of the first one
   * @param total how many all verticles of the name have thrown there. A JVM of 0.11 has none, and
   *     reports that number as the {@code count} of the latest verticle
   */
  public record Thrown(
      String mesh,
      int rank,
      Optional<String> key,
      Instant time,
      long count,
      Cause cause,
      Optional<Instant> since,
      Optional<Long> total) {}
}
