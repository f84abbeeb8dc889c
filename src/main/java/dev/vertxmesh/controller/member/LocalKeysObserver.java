package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.keys.KeyedRanks;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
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
    String source = Addresses.localKeys(parts.mesh().scope().spec().members().get(0));
    this.keys =
        new KeyedRanks(
            parts.mesh(), parts.loop(), parts.publisher(), () -> thisJvm, node -> source);
  }

  @Override
  public void serve(Endpoint endpoint) {
    endpoint.on(
        Action.FIND_SUCCESSORS,
        FindSuccessors.class,
        SuccessorFinder.inPlace(supervised.mesh(), supervised.loop())::find);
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
