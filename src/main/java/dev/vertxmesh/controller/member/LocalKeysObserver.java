package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.keys.KeyedRanks;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.reconciler.Observed.Host;
import dev.vertxmesh.reconciler.Observed.Hosts;
import dev.vertxmesh.reconciler.Plan;
import java.util.List;
import java.util.Optional;

/** Observes keys that are supervised in the controller's own JVM, which is their only host. */
final class LocalKeysObserver implements MemberObserver {

  private final SupervisedObserver supervised;
  private final List<Host> thisJvm;
  private final KeyedRanks keys;

  LocalKeysObserver(MeshParts parts, SupervisedObserver supervised) {
    this.supervised = supervised;
    this.thisJvm =
        List.of(
            new Host(
                supervised.targets().get(0).member(), 0, 0, true, false, true, Optional.of(0L)));
    this.keys = new KeyedRanks(parts.mesh(), parts.loop(), parts.publisher(), () -> thisJvm);
  }

  @Override
  public void serve(Endpoint endpoint) {
    supervised.serve(endpoint);
    keys.serve(endpoint);
  }

  @Override
  public Hosts hosts() {
    return keys.restrict(new Hosts(thisJvm, true));
  }

  @Override
  public List<PollRequest> polls() {
    return supervised.polls();
  }

  @Override
  public void read(StateReport report, Optional<ReportReader.Poll> poll) {
    supervised.read(report, poll);
  }

  @Override
  public void onPlan(Plan plan) {
    keys.onPlan(plan);
  }

  @Override
  public void close() {
    keys.close();
  }
}
