package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StopRanks;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the ranks of a mesh that this one has replaced. When separately formed clusters merge, the
 * later mesh of a name wins, and its record knows nothing of the other. In a cluster that is new to
 * it, it therefore starts nothing until each voter has shown that it runs no earlier rank.
 */
final class ReplacedMesh {

  private static final Logger LOG = LoggerFactory.getLogger(ReplacedMesh.class);
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private final MeshView mesh;
  private final ControllerContext scope;
  private final Offers offers;
  private final Runnable onSurveyed;

  /** The cluster in which no earlier rank runs. */
  private Optional<String> cleared;

  private long timer = Scheduler.NO_TIMER;
  private boolean surveying;
  private boolean closed;

  ReplacedMesh(MeshView mesh, Offers offers, Runnable onSurveyed) {
    this.mesh = mesh;
    this.scope = mesh.scope();
    this.offers = offers;
    this.onSurveyed = onSurveyed;
    this.cleared = scope.quorum().listedCluster();
    scope.quorum().pin(cleared);
  }

  /**
   * Also asks the voters if the name was deleted. An application that shares them may have done
   * that during a partition, while the ranks continued on the other side.
   */
  Future<?> beforeSpawn() {
    return scope
        .registry()
        .controllers()
        .hasTombstone(scope.mesh())
        .onSuccess(deleted -> cleared = deleted ? Optional.empty() : cleared);
  }

  Optional<String> obstacle() {
    return cleared.equals(scope.quorum().clusterId())
        ? Optional.empty()
        : Optional.of("an earlier mesh of this name may still run");
  }

  /** Asks the voters, if starts wait for that and all are known. */
  void review() {
    if (!surveying && obstacle().isPresent() && mesh.noQuorum().isEmpty()) {
      offers.procsOfAllVoters().ifPresent(this::survey);
    }
  }

  private void survey(List<String> procs) {
    surveying = true;
    Optional<String> cluster = scope.quorum().clusterId();
    List<Future<Boolean>> vacant =
        procs.stream()
            .map(
                proc ->
                    scope
                        .probe(Addresses.proc(proc), MemberSteps.ATTEMPT)
                        .onSuccess(this::read)
                        .map(report -> !hasEarlierRanks(report) && !hasUnknownRanks(report))
                        .otherwise(false))
            .toList();
    Future.join(vacant)
        .onComplete(
            asked -> {
              if (closed) {
                return;
              }
              if (vacant.stream().allMatch(Future::result)) {
                cleared = cluster;
                scope.quorum().pin(cluster);
                resume();
              } else {
                timer = scope.after(RETRY_DELAY, this::resume);
              }
            });
  }

  private void resume() {
    surveying = false;
    onSurveyed.run();
  }

  private boolean hasEarlierRanks(StateReport report) {
    return report.mesh().equals(scope.mesh())
        && report.epoch().filter(epoch -> epoch < scope.epoch()).isPresent()
        && !report.isVacant();
  }

  /**
   * Two clusters may have spawned the name in the same millisecond, and so with one epoch. A poll
   * then finds the ranks of the other, and has them stopped like any that are not assigned.
   */
  private boolean hasUnknownRanks(StateReport report) {
    return !report.isVacant()
        && mesh.members(List.of()).noneMatch(member -> member.name().equals(report.agent()));
  }

  /** Stops the earlier ranks that a report shows, and waits for them. */
  void read(StateReport report) {
    if (hasEarlierRanks(report)) {
      cleared = Optional.empty();
      stop(report.epoch().orElseThrow(), report);
    }
  }

  private void stop(long epoch, StateReport report) {
    Ranks alive =
        report.all().stream()
            .filter(one -> !one.state().status().isTerminating())
            .map(RankReport::ranks)
            .reduce(Ranks.none(), Ranks::union);
    if (!alive.isEmpty()) {
      // No instance of this epoch has incarnation 0, so the request covers only earlier epochs.
      StopRanks stop =
          new StopRanks(
              scope.mesh(),
              scope.epoch(),
              alive,
              "epoch " + epoch + " is superseded",
              mesh.stopDeadline(),
              Optional.of(0L),
              Optional.empty());
      scope
          .client()
          .tell(Addresses.proc(report.agent()), Action.STOP_ACTORS, stop, MemberSteps.ATTEMPT)
          .onFailure(
              failure -> LOG.debug("{}: the next poll repeats the stop", scope.mesh(), failure));
    }
  }

  void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }
}
