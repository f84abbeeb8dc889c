package dev.vertxmesh.application.vote;

import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Looks for JVMs of this application that have no arbiter, and for their meshes. They do not know
 * of the arbiter, so its members have to find them.
 */
final class VoterSearch {

  private final NodeQuorum.Ports ports;
  private final String application;
  private final Duration interval;
  private final Duration memory;
  private final UnnamedPeers inquiries;

  /** When each of the JVMs has last answered, by node. */
  private final Map<String, Duration> foundAt = new HashMap<>();

  private Duration askedAt = FailureDetector.NEVER;

  private boolean hasMesh;
  private boolean hasStrangers;

  VoterSearch(NodeQuorum.Ports ports, Settings settings) {
    Duration timeout = settings.get(MeshSettings.QUORUM_TIMEOUT);
    this.ports = ports;
    this.application = settings.get(MeshSettings.APPLICATION);
    this.interval = Voter.heartbeatInterval(timeout);
    this.memory = timeout.dividedBy(5);
    this.inquiries = new UnnamedPeers(ports.transport(), ports.scheduler().currentExecutor());
  }

  void run(List<String> strangers, Set<String> offered, List<String> clusterIds) {
    hasStrangers = !strangers.isEmpty();
    hasMesh =
        ports.meshes().get().stream()
            .filter(mesh -> offered.contains(mesh.name()) && mesh.failsOver() && !mesh.hasEnded())
            .anyMatch(mesh -> belongsToVoters(mesh, clusterIds));
    Duration now = ports.scheduler().now();
    foundAt.values().removeIf(time -> now.compareTo(time.plus(memory)) >= 0);
    if (now.compareTo(askedAt.plus(interval)) >= 0 && !offered.isEmpty()) {
      askedAt = now;
      inquiries.ask(strangers, List.copyOf(offered), this::onOffer);
    }
  }

  private boolean belongsToVoters(MeshRecord mesh, List<String> clusterIds) {
    return mesh.isForeignTo(clusterIds)
        && mesh.application().orElse(application).equals(application);
  }

  /** Returns whether the JVM is certainly not one of those that are sought. */
  private boolean onOffer(Offer offer) {
    if (offer.arbiter().orElse(false)
        || !offer.application().orElse(application).equals(application)) {
      return true;
    }
    if (offer.application().isPresent() || !offer.terms().type().isEmpty()) {
      foundAt.put(offer.node(), ports.scheduler().now());
    }
    return false;
  }

  /** Whether a mesh that this JVM offers belongs to voters outside of its quorum. */
  boolean hasFoundMesh() {
    return hasMesh;
  }

  boolean hasFound() {
    return hasMesh || !foundAt.isEmpty();
  }

  boolean hasFound(String node) {
    return foundAt.containsKey(node);
  }

  /** Whether a JVM was found, or an inquiry that was not answered by {@code time} may find one. */
  boolean mayFindAfter(Duration time) {
    return !foundAt.isEmpty()
        || (hasStrangers
            && ports.scheduler().now().compareTo(time.plus(interval.multipliedBy(2))) < 0);
  }

  void reset() {
    hasMesh = false;
    foundAt.clear();
  }
}
