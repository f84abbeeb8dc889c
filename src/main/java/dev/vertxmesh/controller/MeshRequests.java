package dev.vertxmesh.controller;

import dev.vertxmesh.controller.ControlledMesh.Phase;
import dev.vertxmesh.controller.MeshStrategy.Relocation;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.EventPage;
import dev.vertxmesh.protocol.ControllerMessages.EventsQuery;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.ScaleMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import dev.vertxmesh.protocol.ControllerMessages.Unsubscribe;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.event.Level;

/** Answers what a mesh is asked: by people, subscribers, its owner, and hosts. */
final class MeshRequests {

  /** In the state of a mesh; all are in the pages of its events. */
  private static final int MOST_ENDS = 100;

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final MeshStrategy strategy;
  private final RankStates states;
  private final EventPublisher publisher;
  private final Restarter restarter;

  MeshRequests(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.strategy = mesh.strategy;
    this.states = mesh.states;
    this.publisher = mesh.publisher;
    this.restarter = mesh.restarter;
  }

  Endpoint consumer() {
    return scope
        .client()
        .endpoint(scope.address(), scope.settings().get(MeshSettings.MESSAGE_LIMIT))
        .on(Action.REPORT, StateReport.class, this::onReport)
        .on(Action.SUBSCRIBE, Subscribe.class, this::onSubscribe)
        .on(
            Action.UNSUBSCRIBE,
            Unsubscribe.class,
            request -> answer(request.mesh(), () -> publisher.unsubscribe(request.address())))
        .on(
            Action.REPLAY,
            ReplayQuery.class,
            query -> answer(query.mesh(), () -> new Notices(publisher.log().since(query.since()))))
        .on(Action.GET_STATE, MeshQuery.class, query -> answer(query.mesh(), this::state))
        .on(
            Action.GET_EVENTS,
            EventsQuery.class,
            query -> answer(query.mesh(), () -> events(query)))
        .on(Action.FIND_RANKS, FindRanks.class, this::onFindRanks)
        .on(Action.RESTART, RestartRanks.class, this::onRestart)
        .on(Action.ROLL, RollMesh.class, this::onRoll)
        .on(Action.SCALE, ScaleMesh.class, this::onScale)
        .on(Action.LEAVE_HOST, LeaveHost.class, this::onLeaveHost)
        .on(
            Action.GET_SUBSCRIBER_COUNT,
            MeshQuery.class,
            query ->
                answer(query.mesh(), () -> new SubscriberCount(publisher.subscribers().count())))
        .on(Action.RENEW, MeshQuery.class, query -> answer(query.mesh(), mesh.owner::renew))
        .on(Action.STOP, StopMesh.class, request -> onStop(request, false))
        .on(Action.KILL, StopMesh.class, request -> onStop(request, true));
  }

  private Future<?> answer(String name, Supplier<Object> answer) {
    requireMine(name, Ranks.none());
    return Future.succeededFuture(answer.get());
  }

  void requireMine(String name, Ranks ranks) {
    if (!name.equals(scope.mesh())) {
      throw ErrorCode.BAD_REQUEST.because(
          "this is the controller of '" + scope.mesh() + "', not of '" + name + "'");
    }
    if (!strategy.placement().all().containsAll(ranks)) {
      throw ErrorCode.BAD_REQUEST.because("ranks " + ranks + " are not all in mesh '" + name + "'");
    }
  }

  private void requireRunning() {
    if (mesh.phase() != Phase.RUNNING) {
      String is = mesh.phase() == Phase.ENDED ? "over" : "starting or stopping";
      throw ErrorCode.CONFLICT.because("'" + scope.mesh() + "' is " + is);
    }
  }

  private void requireOwnRanks(String purpose) {
    if (strategy.whyNotKillable().isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(
          "'" + scope.mesh() + "' did not start its ranks, and so cannot " + purpose);
    }
  }

  // How it is

  /** The subscribers are notified first: the agent gets its answer in the next turn. */
  private Future<Ack> onReport(StateReport report) {
    mesh.take(strategy.read(report));
    restarter.startThoseDue();
    Promise<Ack> answer = Promise.promise();
    scope.scheduler().execute(() -> answer.complete(Ack.YES));
    return answer.future();
  }

  private Future<Notices> onSubscribe(Subscribe request) {
    requireMine(request.mesh(), request.ranks());
    Notices present = new Notices(List.of(publisher.subscribe(request)));
    return mesh.succession.changed().map(present);
  }

  private EventPage events(EventsQuery query) {
    EventLog.Page page =
        publisher.log().page(query.before().orElse(Long.MAX_VALUE), query.limit(), scope.now());
    return new EventPage(page.events(), Optional.of(page.earlier()).filter(earlier -> earlier > 0));
  }

  private Future<?> onFindRanks(FindRanks query) {
    requireMine(query.mesh(), query.ranks());
    return mesh.finder.find(query);
  }

  MeshState state() {
    EventLog log = publisher.log();
    Optional<MeshEvent> reason = log.stop().or(log::trouble);
    boolean failed = log.stop().isEmpty() && reason.isPresent();
    boolean running = reason.isEmpty() && !states.isAllTerminated();
    return new MeshState(
        scope.mesh(),
        scope.spec().kind(),
        scope.epoch(),
        strategy.placement().extent(),
        strategy.places(),
        running ? Status.RUNNING : failed ? Status.FAILED : Status.STOPPED,
        reason.map(MeshEvent::toString).orElse(""),
        states.statuses().entrySet().stream()
            .map(run -> new MeshState.StatusRun(run.getKey(), run.getValue()))
            .toList(),
        states.unreachable(),
        publisher.stalled().intersect(states.alive()),
        states.forced(),
        publisher.subscribers().count(),
        mesh.poller.stalls(),
        log.latestEnds(MOST_ENDS, scope.now()),
        log.forgotten(),
        mesh.poller.lease(),
        restarter.state(),
        mesh.roller.state());
  }

  // What it is to do

  /** Answered once the ranks concerned have ended, or the deadline has passed. */
  private Future<MeshState> onStop(StopMesh request, boolean kill) {
    requireMine(request.mesh(), request.ranks());
    if (kill && strategy.whyNotKillable().isPresent()) {
      throw ErrorCode.BAD_REQUEST.because(strategy.whyNotKillable().get());
    }
    Ranks ranks = orAll(request.ranks());
    String reason = request.reason();
    Duration deadline = Optional.ofNullable(request.deadline()).orElseGet(strategy::stopDeadline);
    RankStopper.Method method =
        kill ? mesh.stopper.kill(reason) : mesh.stopper.stop(reason, deadline);
    if (kill && mesh.phase() == Phase.STOPPING) {
      mesh.stopper.end(ranks, method);
    }
    if (ranks.equals(strategy.placement().all())) {
      return mesh.stop(reason, deadline, request.byOwner(), method).map(done -> state());
    }
    if (mesh.phase() == Phase.STARTING) {
      throw ErrorCode.CONFLICT.because(
          "'" + scope.mesh() + "' is still coming up; stop all of it, or wait");
    }
    if (mesh.phase() == Phase.RUNNING) {
      publisher.logLater(Level.INFO, ranks.named() + ": running → stopping: " + reason);
      Ranks dropped = restarter.exclude(ranks);
      mesh.strength.onStop(ranks, request.byOwner());
      if (!dropped.isEmpty()) {
        String why = "asked to stop: " + reason;
        Notice notice = publisher.announce(Kind.GAVE_UP, Status.FAILED, dropped, why);
        if (!request.byOwner()) {
          mesh.owner.send(notice);
        }
      }
      mesh.stopper.end(ranks, method);
      mesh.onChange();
    }
    return mesh.stopper.awaitEnd(ranks, deadline).map(done -> state());
  }

  private Ranks orAll(Ranks ranks) {
    return ranks.isEmpty() ? strategy.placement().all() : ranks;
  }

  /** Answered once the ranks run, or the deadline has passed. */
  private Future<MeshState> onRestart(RestartRanks request) {
    requireMine(request.mesh(), request.ranks());
    if (mesh.phase() == Phase.ENDED) {
      return Controller.spawn(scope.node(), scope.spec(), scope.settings(), scope.owner())
          .map(MeshSpawnService.SpawnedMesh::state);
    }
    requireRunning();
    requireOwnRanks("restart them");
    Ranks ranks = orAll(request.ranks());
    Duration deadline =
        Optional.ofNullable(request.deadline())
            .orElseGet(() -> strategy.stopDeadline().plus(strategy.spawnIdle()));
    publisher.logLater(Level.INFO, ranks.named() + ": restart: " + request.reason());
    mesh.strength.onRestart(ranks);
    restarter.restart(ranks, request.reason());
    return awaitRestart(ranks, deadline).map(done -> state());
  }

  private Future<Void> awaitRestart(Ranks ranks, Duration deadline) {
    return mesh.stopper.await(() -> !restarter.pending().intersects(ranks), deadline);
  }

  private Future<MeshState> onRoll(RollMesh request) {
    requireMine(request.mesh(), Ranks.none());
    requireRunning();
    requireOwnRanks("start other versions");
    Future<Void> rolled = mesh.roller.roll(request, mesh.strength.allButResting(states));
    return scope
        .scheduler()
        .within(request.deadline(), "the roll", rolled)
        .recover(
            failure ->
                failure instanceof TimeoutException
                    ? Future.succeededFuture()
                    : Future.failedFuture(failure))
        .map(done -> state());
  }

  private Future<MeshState> onScale(ScaleMesh request) {
    requireMine(request.mesh(), Ranks.none());
    requireRunning();
    requireOwnRanks("start more");
    return mesh.resizer
        .resize(request)
        .map(
            done -> {
              mesh.strength.allButResting(states);
              mesh.measure();
              return state();
            });
  }

  // Hosts and procs that are about to end

  /** Answered once the ranks there run elsewhere; at once if this mesh restarts none. */
  private Future<Ack> onLeaveHost(LeaveHost request) {
    Future<?> left = Future.succeededFuture();
    if (mesh.phase() == Phase.RUNNING && request.successor().isPresent()) {
      left = follow(request, request.successor().get());
    } else if (mesh.phase() == Phase.RUNNING && restarter.isEnabled()) {
      Ranks there = states.alive(strategy.leave(request.mesh(), request.host()));
      if (!there.isEmpty()) {
        boolean procs = scope.spec().kind() == MeshKind.PROCS;
        restarter.move(there, procs, request.host() + ": " + request.reason());
      }
      left = awaitRestart(there, request.deadline());
    }
    return left.map(Ack.YES);
  }

  /** Also ranks without a restart policy move on: somebody asked for that. */
  private Future<?> follow(LeaveHost request, LeaveHost.Successor successor) {
    Optional<Relocation> found = strategy.follow(request.mesh(), successor);
    if (found.isEmpty()) {
      return Future.succeededFuture();
    }
    Relocation move = found.get();
    boolean there = move.from().name().equals(successor.proc());
    if (there && !restarter.pending().intersects(move.ranks())) {
      return Future.succeededFuture();
    }
    if (successor.ended() && !there) {
      Ranks lost = states.alive(move.ranks());
      Future<Void> back = tryMove(move, request.reason());
      Cause cause = Cause.of(DetectedBy.PROCESS_EXIT, "its process ended while it took over");
      mesh.take(List.of(MeshStrategy.lost(lost, strategy.subject(move.from()), cause)));
      return back;
    }
    // The first message costs a new JVM the most: better while the ranks still answer.
    return scope
        .client()
        .ask(
            Addresses.proc(successor.proc()),
            Action.GET_STATES,
            new GetStates(scope.mesh(), Optional.empty()),
            StateReport.class,
            scope.stateTimeout())
        .transform(answered -> tryMove(move, request.reason()))
        // Nobody is to send to a proc that ends.
        .compose(moved -> publisher.delivered());
  }

  private Future<Void> tryMove(Relocation move, String reason) {
    Ranks pending = restarter.pending().intersect(move.ranks());
    Ranks moving = states.alive(move.ranks()).union(pending);
    return restarter.tryMove(moving, reason, move.there(), move.back());
  }
}
