package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.follow.ProcWatcher;
import dev.vertxmesh.controller.follow.ServiceActors;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceControl.FollowService;
import dev.vertxmesh.protocol.ServiceControl.Followed;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.service.Service;
import dev.vertxmesh.service.Services;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Makes the actor mesh of a clustered service follow the service. That mesh has no desired state of
 * its own: this class applies the requests of {@link ServiceActors}, and forwards the commands of
 * users to the service.
 */
public final class ServiceFollower {

  private final MeshView mesh;
  private final MeshLifecycle lifecycle;
  private final ProcWatcher procs;
  private final MeshCommands commands;
  private final ControllerContext scope;
  private Term term = new Term(0, 0);
  private long sequence;

  public ServiceFollower(
      MeshView mesh, MeshLifecycle lifecycle, ProcWatcher procs, MeshCommands commands) {
    this.mesh = mesh;
    this.lifecycle = lifecycle;
    this.procs = procs;
    this.commands = commands;
    this.scope = mesh.scope();
  }

  public Future<Followed> onFollow(FollowService request) {
    Term sender = new Term(request.epoch(), request.takeovers());
    int order = sender.compareTo(term);
    if (request.epoch() < procs.epoch()
        || order < 0
        || (order == 0 && request.sequence() < sequence)) {
      return Future.succeededFuture(new Followed(false));
    }
    term = sender;
    sequence = request.sequence();
    return follow(request).map(Followed::new);
  }

  /**
   * Takes one step towards the requested state, and completes with whether that state is reached.
   */
  private Future<Boolean> follow(FollowService request) {
    if (!request.exists() || request.epoch() != procs.epoch()) {
      lifecycle.stop(request.reason(), request.stopDeadline());
      return scope
          .scheduler()
          .within(request.patience(), "the stop", lifecycle.ended())
          .map(!request.exists())
          .otherwise(false);
    }
    if (mesh.phase() != Phase.RUNNING) {
      return Future.succeededFuture(false);
    }
    Desired desired = mesh.desired();
    Ranks wanted = Ranks.range(0, request.replicas());
    Ranks stopped = request.stopped().intersect(wanted).intersect(desired.shape().ranks());
    Ranks toStop = stopped.minus(desired.stopped());
    Ranks toStart = desired.stopped().intersect(wanted).minus(stopped);
    if (!toStop.isEmpty()) {
      StopMesh stop =
          new StopMesh(scope.mesh(), toStop, request.reason(), request.stopDeadline(), false);
      return commands.stop(stop, false).compose(over -> isSettled(request));
    }
    if (!toStart.isEmpty()) {
      return commands
          .restart(new RestartRanks(scope.mesh(), toStart, "its replica was restarted", null))
          .map(false);
    }
    return isSettled(request);
  }

  private Future<Boolean> isSettled(FollowService request) {
    if (request.sequence() != sequence) {
      return Future.succeededFuture(false);
    }
    ScaleMesh scale =
        new ScaleMesh(
            scope.mesh(),
            Optional.of("replicas"),
            request.replicas(),
            request.reason(),
            request.patience());
    return commands
        .resize(scale)
        .map(reached -> reached && !mesh.liveRanks().intersects(request.stopped()));
  }

  /**
   * Forwards a command to the service. This controller runs the command itself if it is a stop and
   * the procs have already stopped.
   */
  public Future<MeshState> forward(
      boolean stops,
      BiFunction<Services, Service, Future<MeshState>> verb,
      Supplier<Future<MeshState>> here) {
    Services services =
        new Services(scope.scheduler(), scope.node().transport(0), scope.registry());
    return procs
        .refresh()
        .compose(listed -> services.find(scope.mesh()))
        .compose(
            found ->
                found
                    .filter(
                        service -> !stops || !(procs.isOrphaned() || service.procs().hasEnded()))
                    .map(service -> verb.apply(services, service))
                    .orElseGet(here));
  }
}
