package dev.vertxmesh.service;

import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.HostState.Memory;
import dev.vertxmesh.protocol.ServiceMessages;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Warns when the option {@code memory} of services exceeds the memory of their hosts. That is not
 * refused, because heaps rarely reach their maximum together.
 */
public final class MemoryAdvice {

  private MemoryAdvice() {}

  /**
   * Checks whether the replicas of a service fit beside those of the other services. An update
   * leaves each replica on its host, so room on other hosts helps only additional replicas.
   */
  static Optional<String> ofService(
      String service, int replicas, long heap, List<HostState> hosts) {
    boolean shrinks = hosts.stream().mapToLong(host -> replicasOn(host, service)).sum() > replicas;
    long room = 0;
    for (HostState host : hosts) {
      if (host.memory().isEmpty()) {
        room += replicas;
        continue;
      }
      Memory memory = host.memory().get();
      long others = claimedBeside(memory, Set.of(service));
      long fitting = Math.max(0, memory.totalBytes() - others) / heap;
      if (!shrinks && replicasOn(host, service) > fitting) {
        return excess(
            "host " + host.name(), others + replicasOn(host, service) * heap, memory.totalBytes());
      }
      room += fitting;
    }
    return hosts.isEmpty() || room >= replicas
        ? Optional.empty()
        : Optional.of(
            withRemedy(
                "the hosts have memory for only %s of the %s replicas of %s, at %s each"
                    .formatted(room, replicas, service, size(heap))));
  }

  /** Checks the replicas that a host runs now. */
  public static Optional<String> ofHost(String host, Memory memory) {
    return excess("host " + host, memory.totalBytes() - memory.unclaimed(), memory.totalBytes());
  }

  /**
   * Checks several deployments together.
   *
   * @param planned the sum of the heaps that each of those services would have, by its name
   */
  public static Optional<String> ofCluster(Map<String, Long> planned, List<Memory> hosts) {
    return excess(
        "all hosts",
        sum(planned)
            + hosts.stream().mapToLong(host -> claimedBeside(host, planned.keySet())).sum(),
        hosts.stream().mapToLong(Memory::totalBytes).sum());
  }

  private static long replicasOn(HostState host, String service) {
    return host.procs().stream()
        .filter(proc -> proc.mesh().equals(ServiceMessages.procMesh(service)))
        .filter(proc -> !proc.status().isTerminating())
        .map(HostState.Proc::rank)
        .distinct()
        .count();
  }

  private static long claimedBeside(Memory memory, Set<String> services) {
    Map<String, Long> others = new HashMap<>(memory.heapBytes());
    others.keySet().removeAll(services);
    return sum(others);
  }

  private static long sum(Map<String, Long> heaps) {
    return heaps.values().stream().mapToLong(Long::longValue).sum();
  }

  private static Optional<String> excess(String place, long claimed, long total) {
    return claimed <= total
        ? Optional.empty()
        : Optional.of(
            withRemedy(
                "the heaps of the replicas on %s add up to %s, with only %s of memory"
                    .formatted(place, size(claimed), size(total))));
  }

  private static String withRemedy(String problem) {
    return problem
        + ". The kernel kills replicas when memory runs out: lower `memory` or `replicas`, or add a host";
  }

  private static String size(long bytes) {
    return bytes < 1L << 30
        ? (bytes >> 20) + " MiB"
        : String.format(Locale.ROOT, "%.1f GiB", bytes / (double) (1L << 30));
  }
}
