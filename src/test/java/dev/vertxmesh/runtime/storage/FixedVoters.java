package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Quorum;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A quorum whose answers the test sets. At first it holds, and all voters are reachable. */
final class FixedVoters implements Quorum {

  String roster = "first";
  boolean hasRoster = true;
  boolean holds = true;
  boolean winsTies = true;
  boolean awaitsCatchUp;
  Runnable onCaughtUp = () -> {};
  String self = "";
  List<String> storedClusters = List.of();
  List<String> unreachable = List.of();
  Optional<DurableEntries> arbiter = Optional.empty();
  final Set<String> crashed = new HashSet<>();
  final Set<String> stopped = new HashSet<>();
  final Set<String> forgotten = new HashSet<>();

  List<String> voters;

  FixedVoters(List<String> voters) {
    this.voters = voters;
  }

  @Override
  public boolean holds() {
    return holds;
  }

  @Override
  public String reason() {
    return "";
  }

  @Override
  public List<String> voters() {
    return voters;
  }

  @Override
  public Optional<String> roster() {
    return Optional.of(roster).filter(any -> hasRoster);
  }

  @Override
  public boolean isDead(String node) {
    return crashed.contains(node) || hasStopped(node) || isForgotten(node);
  }

  @Override
  public Optional<Duration> fencedFor(String node) {
    return Optional.empty();
  }

  @Override
  public Future<?> review() {
    return Future.succeededFuture();
  }

  @Override
  public Registration watch(Runnable listener) {
    return () -> {};
  }

  @Override
  public boolean hasStopped(String node) {
    return stopped.contains(node);
  }

  @Override
  public boolean isForgotten(String node) {
    return forgotten.contains(node);
  }

  @Override
  public List<String> unreachableHosts() {
    return unreachable;
  }

  /** Half of the voters suffice, as for the side that wins a tie. */
  @Override
  public boolean isMajority(Collection<String> nodes) {
    return 2 * voters.stream().filter(nodes::contains).count()
        >= voters.size() + unreachable.size() + (winsTies ? 0 : 1);
  }

  @Override
  public List<String> clusterIds() {
    return List.of("cluster");
  }

  @Override
  public boolean awaitsCatchUp() {
    return awaitsCatchUp;
  }

  @Override
  public void onCaughtUp(String digest) {
    awaitsCatchUp &= !digest.equals(roster);
    onCaughtUp.run();
  }

  @Override
  public Optional<DurableEntries> durableEntries() {
    return arbiter;
  }

  @Override
  public List<String> replicas() {
    return voters.stream().filter(node -> !node.equals(self)).toList();
  }

  @Override
  public void onStoredMeshes(List<String> clusterIds) {
    storedClusters = List.copyOf(clusterIds);
  }
}
