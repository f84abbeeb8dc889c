package dev.vertxmesh.controller.follow;

import dev.vertxmesh.controller.health.HealthGate;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.port.ServiceRules;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.ControllerClient;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the actors of a proc mesh while its procs are replaced. It sends the current listing of
 * the procs to the controller of each actor mesh, which replies whether its actors have migrated
 * and are healthy.
 */
public final class ActorCheck {

  private static final Logger LOG = LoggerFactory.getLogger(ActorCheck.class);
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** How long a request for an update waits for an actor controller that is failing over. */
  private static final Duration FAILOVER = Duration.ofSeconds(40);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final ProcPublisher publisher;
  private final HealthGate gate;
  private final ControllerContext scope;
  private Optional<List<MeshRecord>> known = Optional.empty();
  private Check result = Check.NONE;

  /** The ranks whose entries have changed since the pending check was sent. */
  private Ranks changed = Ranks.none();

  private boolean pending;
  private boolean closed;
  private long timer = Scheduler.NO_TIMER;

  public ActorCheck(MeshView mesh, PlanLoop loop, HealthGate gate) {
    this.mesh = mesh;
    this.loop = loop;
    this.publisher = new ProcPublisher(mesh, loop);
    this.gate = gate;
    this.scope = mesh.scope();
  }

  /** The actor meshes on these procs. */
  public Future<List<MeshRecord>> meshes() {
    return scope
        .registry()
        .meshes()
        .list()
        .map(all -> all.stream().filter(one -> one.on().equals(scope.mesh())).toList());
  }

  /**
   * Collects the health rules for an update from the actor meshes, and measures the traffic of the
   * old version.
   */
  public Future<HealthGate.Rules> rules(SpawnMesh spec) {
    ControllerClient controllers =
        new ControllerClient(scope.scheduler(), scope.client(), scope.registry());
    return meshes()
        .compose(
            meshes ->
                all(
                    meshes.stream()
                        .filter(MeshRecord::isRunning)
                        .map(
                            one ->
                                controllers.ask(
                                    one.name(), Action.FOLLOW_PROCS, FAILOVER, () -> ask(one)))
                        .toList()))
        .map(answers -> HealthGate.Rules.of(spec, answers))
        .compose(rules -> gate.prepare(rules));
  }

  public Check take() {
    Check check = result;
    result = Check.NONE;
    return check;
  }

  public ProcPublisher publisher() {
    return publisher;
  }

  public void onPlan() {
    onChange(publisher.update());
  }

  private void onChange(Ranks ranks) {
    if (!ranks.isEmpty()) {
      changed = changed.union(ranks);
      known = Optional.empty();
      scope.scheduler().cancel(timer);
      timer = Scheduler.NO_TIMER;
    }
    if (!pending && timer == Scheduler.NO_TIMER && isNeeded()) {
      check();
    }
  }

  private boolean isNeeded() {
    return !closed
        && mesh.slots()
            .anyMatch(
                slot ->
                    (slot.isChanging() && !slot.is(Stage.STARTING)) || mesh.rollout().isRunning());
  }

  /**
   * Lists the actor meshes after the procs are published, so a new mesh is either checked here or
   * reads the listing itself.
   */
  private void check() {
    pending = true;
    changed = Ranks.none();
    long at = mesh.now();
    Ranks asked = mesh.ranks(slot -> !slot.is(Stage.STARTING));
    known
        .map(Future::succeededFuture)
        .orElseGet(this::meshes)
        .compose(
            meshes -> {
              known = changed.isEmpty() ? Optional.of(meshes) : Optional.empty();
              return all(meshes.stream().map(this::ask).toList());
            })
        .compose(answers -> gate.check(at).map(health -> combine(asked, health, answers)))
        .onComplete(
            (check, failure) -> {
              pending = false;
              if (failure != null) {
                LOG.debug("{}: cannot check its actors", scope.mesh(), failure);
                known = Optional.empty();
              } else {
                result = check;
              }
              if (!closed && (changed.isEmpty() || failure != null)) {
                timer = scope.after(INTERVAL, this::onTimer);
              }
              loop.run();
            });
  }

  private void onTimer() {
    timer = Scheduler.NO_TIMER;
    onChange(Ranks.none());
  }

  private Check combine(Ranks asked, Check health, List<ProcListing.Progress> answers) {
    Ranks settled = asked.intersect(health.settled()).minus(changed);
    List<Fault> faults = new ArrayList<>(health.faults());
    ServiceRules rules = mesh.serviceRules();
    Ranks standalone =
        mesh.slots().select(mesh.assignments().ranks(), slot -> rules.isStandalone(slot.listed()));
    for (ProcListing.Progress answer : answers) {
      settled = settled.minus(answer.busy().minus(standalone));
      faults.addAll(answer.faults());
    }
    return new Check(health.at(), settled, faults);
  }

  private Future<ProcListing.Progress> ask(MeshRecord actors) {
    return scope
        .client()
        .ask(
            Addresses.controller(actors.name()),
            Action.FOLLOW_PROCS,
            publisher.listing(),
            ProcListing.Progress.class,
            TIMEOUT)
        .recover(
            failure -> {
              boolean returns = actors.takeovers().isPresent() && actors.isRunning();
              boolean starts = Phase.STARTING.is(actors.status());
              return ReplyFailures.hasNoConsumer(failure) && !returns && !starts
                  ? Future.succeededFuture(ProcListing.Progress.of(Ranks.none(), List.of()))
                  : Future.failedFuture(failure);
            });
  }

  private static <T> Future<List<T>> all(List<Future<T>> futures) {
    return Future.all(futures).map(done -> futures.stream().map(Future::result).toList());
  }

  public void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }
}
