package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a stop-first spawn wait until no instance of an earlier mesh of its name can be running.
 * Nothing is stored meanwhile, so if the spawn is interrupted, the next spawn still finds the
 * tombstone that lists those instances.
 */
public final class RemnantWait {

  private static final Logger LOG = LoggerFactory.getLogger(RemnantWait.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final CurrentMesh mesh;
  private final PlanLoop loop;
  private final Handler<StateReport> onReport;
  private final ControllerContext scope;
  private final List<Remnant> remnants = new ArrayList<>();
  private final Promise<Void> over = Promise.promise();
  private Duration since = Duration.ZERO;
  private long timer = Scheduler.NO_TIMER;
  private boolean closed;

  public RemnantWait(CurrentMesh mesh, PlanLoop loop, Handler<StateReport> onReport) {
    this.onReport = onReport;
    this.mesh = mesh;
    this.loop = loop;
    this.scope = mesh.scope();
  }

  /** Completes once the ranks may start; never, if the mesh is stopped first. */
  public Future<Void> start() {
    if (!scope.resident() || scope.spec().startsFirst()) {
      return Future.succeededFuture();
    }
    ControllerStore store = scope.registry().controllers();
    return store
        .get(scope.mesh())
        .onSuccess(stored -> stored.map(this::remnantsOf).ifPresent(remnants::addAll))
        .compose(read -> store.remnants(scope.mesh()))
        .compose(
            found -> {
              remnants.addAll(found);
              since = scope.now();
              check();
              return over.future();
            });
  }

  /**
   * Derives the remnants from the last record of the earlier mesh. A terminated mesh gives up its
   * name even if its tombstone could not be written.
   */
  private List<Remnant> remnantsOf(ControllerRecord record) {
    SavedMesh saved = SavedMesh.of(record);
    ControllerContext.MeshConfig order =
        new ControllerContext.MeshConfig(saved.spec(), scope.settings(), Optional.empty(), true);
    return Remnants.of(
        ControllerContext.of(scope.node(), order, record.term()),
        saved.spec(),
        saved.state().plan().assignments().instances());
  }

  private void check() {
    List<Future<?>> probes =
        List.copyOf(remnants).stream().<Future<?>>map(this::removeIfStopped).toList();
    Future.join(probes).onComplete(done -> onChecked());
  }

  private void onChecked() {
    if (closed) {
      return;
    }
    if (remnants.isEmpty()) {
      over.complete();
      return;
    }
    Optional<String> reason = Optional.of(describe());
    if (!reason.equals(mesh.startObstacle)) {
      LOG.info("mesh {}: {}", scope.mesh(), reason.get());
      mesh.startObstacle = reason;
      loop.run();
    }
    timer = scope.after(INTERVAL, this::check);
  }

  private Future<?> removeIfStopped(Remnant remnant) {
    return hasStopped(remnant)
        .onSuccess(stopped -> remnants.removeIf(one -> stopped && one.equals(remnant)));
  }

  private Future<Boolean> hasStopped(Remnant remnant) {
    ControllerQuorum quorum = scope.memberQuorum();
    if (scope.now().minus(since).compareTo(remnant.left()) >= 0
        || Remnants.hasExited(quorum, remnant.node(), remnant.standalone())
        || (remnant.fenced() && quorum.fencedFor(remnant.node()).isPresent())) {
      return Future.succeededFuture(true);
    }
    // The next run of a host that has exited knows the replicas that it has adopted.
    boolean exitedHost = quorum.isDead(remnant.node());
    if (!exitedHost && !scope.registry().membership().isPresent(remnant.node())) {
      return Future.succeededFuture(false);
    }
    return haveProcsExited(remnant, exitedHost)
        .compose(
            exited ->
                exited || !remnant.actors()
                    ? Future.succeededFuture(exited)
                    : haveActorsStopped(remnant.procs().get(0)));
  }

  private Future<Boolean> haveProcsExited(Remnant remnant, boolean restarted) {
    if (remnant.host().isEmpty() || scope.isDirect()) {
      return Future.succeededFuture(false);
    }
    String host = Addresses.host(remnant.host());
    return scope
        .client()
        .ask(host, Action.DESCRIBE_HOST, new JsonObject(), HostState.class, TIMEOUT)
        .map(
            state ->
                state.node().equals(remnant.node()) != restarted
                    && state.procs().stream()
                        .filter(
                            proc ->
                                remnant.procs().contains(proc.id())
                                    || proc.mesh().equals(scope.mesh()))
                        .allMatch(proc -> proc.status().isTerminated()))
        .otherwise(false);
  }

  private Future<Boolean> haveActorsStopped(String proc) {
    return scope
        .probe(Addresses.proc(proc), TIMEOUT)
        .onSuccess(onReport)
        .map(StateReport::isVacant)
        .otherwise(false);
  }

  private String describe() {
    String places =
        remnants.stream()
            .map(one -> one.host().isEmpty() ? "proc " + one.procs().get(0) : "host " + one.host())
            .distinct()
            .collect(Collectors.joining(", "));
    long seconds = remnants.stream().mapToLong(one -> one.left().toSeconds() + 1).max().orElse(0);
    String remedy =
        remnants.stream()
            .filter(one -> !scope.registry().membership().isPresent(one.node()))
            .map(Remnant::host)
            .filter(name -> !name.isEmpty())
            .findFirst()
            .map("; if that machine is down, run `mesh hosts forget %s`"::formatted)
            .orElse("");
    return "the stop of the previous '%s' is not confirmed by %s, where it may still run: waiting up to %s%s"
        .formatted(
            scope.service().orElse(scope.mesh()),
            places,
            DurationText.formatForDisplay(Duration.ofSeconds(seconds)),
            remedy);
  }

  public void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }
}
