package dev.vertxmesh.service;

import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.service.JavaRequirement;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.settings.MeshSettings;
import java.util.List;
import java.util.stream.Collectors;

/** Checks that the hosts can run a version of a service, before a deployment or a rollback. */
public final class HostSupport {

  private HostSupport() {}

  /** Refuses a version if no host has the Java that it needs. */
  public static void require(SpawnMesh version, List<HostRecord> hosts) {
    String service = version.serviceName().orElseThrow();

    version
        .service()
        .flatMap(ServiceDefinition::java)
        .ifPresent(needed -> requireJava(service, needed, hosts));
  }

  private static void requireJava(String service, JavaRequirement needed, List<HostRecord> hosts) {
    List<HostRecord> usable = hosts.stream().filter(host -> host.maxProcs() > 0).toList();
    if (!usable.isEmpty() && usable.stream().noneMatch(host -> needed.isMetBy(host.java()))) {
      String installed =
          usable.stream()
              .map(host -> JavaRequirement.describe(host.name(), host.java()))
              .sorted()
              .collect(Collectors.joining("; "));
      throw ErrorCode.CONFLICT.because(
          "service %s needs %s (%s): install it on a host, or name it in %s, and run `mesh reload` there"
              .formatted(service, needed, installed, MeshSettings.HOST_JDKS));
    }
  }
}
