package dev.vertxmesh.registry;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import java.time.Instant;
import java.util.Objects;

/**
 * One proc agent, in the map {@code mesh.procs} under its id.
 *
 * @param id unique in the cluster
 * @param mesh the proc mesh that it belongs to
 * @param rank its rank there
 * @param incarnation 1 at first, and higher after each restart; a put of a lower one is refused
 * @param host name of the host that launched it, {@code ""} for an external proc
 * @param node Vert.x node id of its JVM; together with the incarnation, it identifies the owner of
 *     this entry
 * @param startedAt when that JVM started, by its own clock
 * @param version for display: the entries of its class path, each with its newest file; "" for none
 */
public record ProcRecord(
    String id,
    String mesh,
    int rank,
    long incarnation,
    String host,
    String node,
    String address,
    long pid,
    Instant startedAt,
    String version) {

  public ProcRecord {
    NameRules.require("id", id);
    Checks.require("mesh", mesh);
    Checks.require("host", host);
    Checks.require("node", node);
    Checks.require("address", address);
    startedAt = Objects.requireNonNullElse(startedAt, Instant.EPOCH);
    version = Objects.requireNonNullElse(version, "");
  }

  public ProcRecord(
      String id,
      String mesh,
      int rank,
      long incarnation,
      String host,
      String node,
      String address,
      long pid,
      Instant startedAt) {
    this(id, mesh, rank, incarnation, host, node, address, pid, startedAt, "");
  }
}
