package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.orphan.OrphanPolicy.Agents;
import dev.vertxmesh.runtime.orphan.RemnantProbe;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Makes a stop-first spawn wait until no instance of an earlier mesh of its name can be running.
 * Nothing is stored meanwhile, so if the spawn is interrupted, the next spawn still finds the
 * tombstone that lists those instances. An owned mesh has no tombstone: its instances are found in
 * its keepalive and with the orphan cleaners, and are asked to stop.
 */
public final class RemnantWait {

  private static final Logger LOG = StderrLogging.logger(RemnantWait.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final String SPAWNED_AGAIN = "its mesh is spawned again";

  private final CurrentMesh mesh;
  private final PlanLoop loop;
  private final Handler<StateReport> onReport;
  private final ControllerContext scope;
  private final List<Remnant> remnants = new ArrayList<>();
  private final List<Remnant> orphans = new ArrayList<>();
  private final RemnantProbe probe;
  private final Promise<Void> over = Promise.promise();
  private List<Remnant> stopping = List.of();
  private Duration since = Duration.ZERO;
  private long timer = Scheduler.NO_TIMER;
  private boolean closed;
  private boolean abandoned;

  public RemnantWait(CurrentMesh mesh, PlanLoop loop, Handler<StateReport> onReport) {
    this.onReport = onReport;
    this.mesh = mesh;
    this.loop = loop;
    this.scope = mesh.scope();
    this.probe = new RemnantProbe(scope.client(), scope.registry(), scope.mesh());
  }

  /**
   * Looks for the instances of earlier owned meshes; precedes {@link #start}. A resident mesh is
   * spawned by a host, which remembers them itself.
   */
  public Future<?> findOrphans() {
    boolean asks = scope.canBeOrphaned();
    Future<List<Remnant>> none = Future.succeededFuture(List.of());
    Future<List<Remnant>> ofHosts = asks ? probe.askHosts() : none;
    Future<List<Remnant>> own = scope.node().orphans(scope.settings()).remnants(scope.mesh());
    Future<List<Remnant>> ofKeepalive = asks ? readKeepalive() : none;
    // The hosts have counted the time since the owner left, and this node may have just joined.
    return Future.all(ofHosts, own, ofKeepalive)
        .onSuccess(
            found -> {
              since = scope.now();
              Stream.of(ofHosts, own, ofKeepalive).map(Future::result).forEach(this::addOrphans);
            });
  }

  private Future<List<Remnant>> readKeepalive() {
    return scope
        .scheduler()
        .within(
            RemnantProbe.TIMEOUT, "reading a lease", scope.registry().leases().get(scope.mesh()))
        .map(found -> found.flatMap(entry -> entry.record().remnants()).orElse(List.of()))
        .otherwise(List.of());
  }

  /**
   * Adds the remnants on procs that are not covered yet. Of equal ones, the longest wait counts.
   */
  private void addOrphans(List<Remnant> found) {
    Set<String> covered = new HashSet<>();
    orphans.forEach(one -> covered.addAll(one.procs()));
    found.stream()
        .sorted(Comparator.comparing(Remnant::left).reversed())
        .forEach(
            one -> {
              if (covered.addAll(one.procs())) {
                orphans.add(one);
              }
            });
  }

  /**
   * What would remain if this controller were lost now: its instances, and those that it awaits.
   */
  public List<Remnant> all() {
    if (abandoned) {
      return List.of();
    }
    List<Remnant> all = new ArrayList<>(Remnants.of(scope, mesh.spec(), mesh.possibleInstances()));
    // Actors in this JVM do not outlive it.
    String here = scope.registry().membership().localNode();
    all.removeIf(one -> one.host().isEmpty() && one.node().equals(here));
    all.addAll(Remnant.after(scope.now().minus(since), orphans));
    return all;
  }

  /** Lists no more remnants, because the keepalive now belongs to a later mesh. */
  public void abandon() {
    abandoned = true;
  }

  private void stop(Remnant remnant) {
    probe.stop(remnant, scope.epoch(), SPAWNED_AGAIN, Deadlines.forNextLevel(mesh.stopDeadline()));
  }

  /** Completes once the ranks may start; never, if the mesh is stopped first. */
  public Future<Void> start() {
    if (scope.spec().startsFirst()) {
      orphans.forEach(this::stop);
      orphans.clear();
      return Future.succeededFuture();
    }
    if (!scope.resident()) {
      check();
      return over.future();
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
    Future.join(Future.join(probes), stopOrphans()).onComplete(done -> onChecked());
  }

  private Future<?> stopOrphans() {
    orphans.forEach(this::stop);
    Duration elapsed = scope.now().minus(since);
    return probe
        .probe(orphans)
        .onSuccess(
            states -> {
              orphans.removeIf(one -> states.get(one).haveStopped(one.left(), elapsed));
              stopping = orphans.stream().filter(one -> states.get(one) == Agents.RUNNING).toList();
            });
  }

  private void onChecked() {
    if (closed) {
      return;
    }
    if (remnants.isEmpty() && orphans.isEmpty()) {
      over.complete();
      return;
    }
    List<Remnant> silent = new ArrayList<>(remnants);
    orphans.stream().filter(one -> !stopping.contains(one)).forEach(silent::add);
    Optional<String> reason =
        Optional.of(
            silent.isEmpty()
                ? "stopping the previous '%s' on %s".formatted(scope.mesh(), places(stopping))
                : describe(silent));
    if (!reason.equals(mesh.startObstacle)) {
      LOG.atLevel(silent.isEmpty() ? Level.INFO : Level.WARN)
          .log("mesh {}: {}", scope.mesh(), reason.get());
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
    if (remnant.host().isEmpty() || scope.failsOver()) {
      return Future.succeededFuture(false);
    }
    return probe
        .describe(remnant.host())
        .map(host -> probe.haveExited(remnant, host, restarted))
        .otherwise(false);
  }

  private Future<Boolean> haveActorsStopped(String proc) {
    return scope
        .probe(Addresses.proc(proc), RemnantProbe.TIMEOUT)
        .onSuccess(onReport)
        .map(StateReport::isVacant)
        .otherwise(false);
  }

  private static String places(List<Remnant> all) {
    return all.stream()
        .map(one -> one.host().isEmpty() ? "proc " + one.procs().get(0) : "host " + one.host())
        .distinct()
        .collect(Collectors.joining(", "));
  }

  private String describe(List<Remnant> silent) {
    long seconds = silent.stream().mapToLong(one -> one.left().toSeconds() + 1).max().orElse(0);
    String remedy =
        silent.stream()
            .filter(one -> !scope.registry().membership().isPresent(one.node()))
            .map(Remnant::host)
            .filter(name -> !name.isEmpty())
            .findFirst()
            .map("; if that machine is down, run `mesh hosts forget %s`"::formatted)
            .orElse("");
    return "the stop of the previous '%s' is not confirmed by %s, where it may still run: waiting up to %s%s"
        .formatted(
            scope.service().orElse(scope.mesh()),
            places(silent),
            DurationText.formatForDisplay(Duration.ofSeconds(seconds)),
            remedy);
  }

  public void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }
}
