package dev.vertxmesh.registry;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.NameRules;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * One host agent, in the map {@code mesh.hosts} under its name.
 *
 * @param name unique in the cluster
 * @param node Vert.x node id of its JVM; the owner of this entry
 * @param startedAt when that JVM started, by its own clock
 * @param machine the display name of the machine
 * @param version its version and build of vertx-mesh; "" if it reports none
 * @param java the versions of Java that it has for services, with 0 for an unknown one
 * @param application true for an application's JVM; otherwise absent
 */
public record HostRecord(
    String name,
    String node,
    String address,
    long pid,
    Instant startedAt,
    String machine,
    int maxProcs,
    String version,
    List<Integer> java,
    Optional<Boolean> application) {

  public HostRecord {
    java = List.copyOf(Checks.orElse(java, List.of()));
    application = Objects.requireNonNullElse(application, Optional.empty());
    NameRules.require("name", name);
    Checks.require("node", node);
    Checks.require("address", address);
    machine = Objects.requireNonNullElse(machine, "");
    startedAt = Objects.requireNonNullElse(startedAt, Instant.EPOCH);
    version = Objects.requireNonNullElse(version, "");
  }

  /** Describes a host that runs procs. */
  public HostRecord(
      String name,
      String node,
      String address,
      long pid,
      Instant startedAt,
      String machine,
      int maxProcs,
      String version,
      List<Integer> java) {
    this(name, node, address, pid, startedAt, machine, maxProcs, version, java, Optional.empty());
  }

  /**
   * Whether it is an application's JVM, which runs only the verticles that it offers, and no procs.
   */
  public boolean isApplication() {
    return application.orElse(false);
  }

  /** The hosts that can run procs and services. */
  public static List<HostRecord> withoutApplications(List<HostRecord> hosts) {
    return hosts.stream().filter(host -> !host.isApplication()).toList();
  }
}
