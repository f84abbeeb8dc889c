package dev.vertxmesh.runtime;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.runtime.OrphanPolicy.Agents;
import dev.vertxmesh.runtime.OrphanPolicy.Verdict;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;

/**
 * Probes one suspected mesh until its controller answers or {@link OrphanPolicy} has a verdict, and
 * cleans up an orphan. It sends no stop: each agent stops its ranks when its own lease expires.
 */
final class OrphanCheck {

  private static final Logger LOG = StderrLogging.logger(OrphanCheck.class);

  private final Scheduler scheduler;
  private final Transport transport;
  private final MeshRegistry registry;
  private final Settings settings;
  private final OrphanPolicy policy;
  private final Promise<Void> finished = Promise.promise();
  private final List<Promise<Void>> spawns = new ArrayList<>();
  private MeshRecord mesh;
  private Optional<LeaseRecord> lastEntry = Optional.empty();
  private boolean waitIsLogged;

  OrphanCheck(
      Scheduler scheduler,
      Transport transport,
      MeshRegistry registry,
      Settings settings,
      MeshRecord mesh) {
    this.scheduler = scheduler;
    this.transport = transport;
    this.registry = registry;
    this.settings = settings;
    this.mesh = mesh;
    this.policy = new OrphanPolicy(scheduler.now());
  }

  /** Completes when the check is over. */
  Future<Void> start() {
    scheduler.execute(this::round);
    return finished.future();
  }

  /**
   * Lets a spawn wait for this check. If the registry fails, the wait fails, but the check
   * continues.
   */
  Future<Void> await() {
    return Future.future(spawns::add);
  }

  /** Keeps the lease and the subscribers of an entry beyond its expiry. */
  void remember(LeaseRecord entry) {
    lastEntry = Optional.of(entry);
  }

  /** The lease from the mesh's last known entry, or the configured default if no entry was seen. */
  private Duration lease() {
    return lastEntry
        .map(LeaseRecord::lease)
        .or(() -> Optional.of(settings.get(MeshSettings.ORPHAN_TIMEOUT)))
        .filter(lease -> !lease.isZero())
        .orElseGet(() -> Settings.defaults().get(MeshSettings.ORPHAN_TIMEOUT));
  }

  private void round() {
    registry
        .meshes()
        .get(mesh.name())
        .map(found -> found.filter(listed -> listed.epoch() == mesh.epoch()))
        .compose(found -> found.map(this::probe).orElse(Future.succeededFuture(Verdict.NO_ORPHAN)))
        .compose(
            verdict ->
                verdict == Verdict.ORPHAN
                    ? cleanUp().map(verdict)
                    : Future.succeededFuture(verdict))
        .onComplete(this::onVerdict, this::onFailure);
  }

  private void onVerdict(Verdict verdict) {
    if (verdict != Verdict.UNDECIDED) {
      finished.complete();
      spawns.forEach(Promise::complete);
      return;
    }
    if (!spawns.isEmpty() && !waitIsLogged) {
      waitIsLogged = true;
      LOG.warn(
          "the spawn of mesh {} waits up to {} s for the lease of the previous mesh of that name to"
              + " expire: its controller on node {} does not answer",
          mesh.name(),
          policy.timeLeft(lease()).plusMillis(999).toSeconds(),
          mesh.node());
    }
    scheduler.after(policy.pause(lease()), this::round);
  }

  private void onFailure(Throwable failure) {
    LOG.debug("cannot check whether mesh {} is an orphan", mesh.name(), failure);
    spawns.forEach(spawn -> spawn.fail(failure));
    spawns.clear();
    scheduler.after(OrphanPolicy.MAX_PAUSE, this::round);
  }

  // Probing

  private Future<Verdict> probe(MeshRecord listed) {
    mesh = listed;
    return askController()
        .compose(
            answered ->
                answered
                    ? Future.succeededFuture(Verdict.NO_ORPHAN)
                    : readEntry().compose(this::judge));
  }

  /** Returns whether a controller answers, even with a refusal. All releases know this request. */
  private Future<Boolean> askController() {
    return transport
        .tell(
            Addresses.controller(mesh.name()),
            Action.GET_SUBSCRIBER_COUNT,
            new MeshQuery(mesh.name()),
            OrphanPolicy.PROBE_TIMEOUT)
        .map(true)
        .otherwise(failure -> ErrorCode.of(failure).isPresent());
  }

  /** Returns whether the entry exists. If the map fails, the agents and the clock decide. */
  private Future<Boolean> readEntry() {
    return scheduler
        .within(OrphanPolicy.PROBE_TIMEOUT, "reading a lease", registry.leases().of(mesh))
        .otherwise(Optional.empty())
        .map(
            found -> {
              found.ifPresent(entry -> remember(entry.record()));
              return found.isPresent();
            });
  }

  private Future<Verdict> judge(boolean hasEntry) {
    return (hasEntry ? Future.succeededFuture(Agents.NOT_ASKED) : askAgents())
        .map(
            agents ->
                policy.onUnansweredProbe(
                    lease(),
                    registry.membership().isPresent(mesh.node()),
                    agents,
                    scheduler.now()));
  }

  private List<String> procs() {
    return mesh.kind() == MeshKind.HOSTS ? List.of() : mesh.members();
  }

  private Future<Agents> askAgents() {
    List<Future<Agents>> answers = procs().stream().map(this::ask).toList();
    return Future.all(answers)
        .map(all -> answers.stream().map(Future::result).max(Comparator.naturalOrder()))
        .map(worst -> worst.orElse(Agents.STOPPED));
  }

  private Future<Agents> ask(String proc) {
    return transport
        .ask(
            Addresses.proc(proc),
            Action.GET_STATES,
            new GetStates(mesh.name(), Optional.empty()),
            StateReport.class,
            OrphanPolicy.PROBE_TIMEOUT)
        .map(report -> hasLiveRanks(report) ? Agents.RUNNING : Agents.STOPPED)
        .otherwise(Agents.UNREACHABLE);
  }

  private boolean hasLiveRanks(StateReport report) {
    return report.isOf(mesh.epoch())
        && report.all().stream().anyMatch(ranks -> !ranks.state().status().isTerminated());
  }

  // Cleaning up

  /**
   * Removes the record of the orphan. Several nodes may try; only the one that succeeds completes
   * the clean-up.
   */
  private Future<?> cleanUp() {
    return registry
        .meshes()
        .remove(mesh)
        .onSuccess(
            removed -> {
              if (removed) {
                onRemoved(DetectedBy.LEASE, "its lease has expired");
              }
            });
  }

  /**
   * Frees the name of a mesh whose node has left, and notifies its subscribers only if the
   * controller does not answer. Around a merge the node may only seem to have left. Its controller
   * would then restore the record, but a closed subscription would stay closed.
   */
  Future<Void> cleanUpDeparted() {
    Future<Boolean> answered = askController();
    Future<Boolean> removed = registry.meshes().remove(mesh);
    Future.all(answered, removed, readEntry())
        .onSuccess(
            all -> {
              if (removed.result() && !answered.result()) {
                onRemoved(DetectedBy.MEMBER_LEFT, "its node " + mesh.node() + " left the cluster");
              }
            });
    return removed.mapEmpty();
  }

  private void onRemoved(DetectedBy detectedBy, String reason) {
    LOG.info("removed the orphaned mesh {}: {}", mesh.name(), reason);
    notifySubscribers(detectedBy, reason);
    removeOtherRecords();
  }

  /**
   * Removes the lease entry, and the records of procs that have exited with the owner. In a cluster
   * without hosts, nothing else would remove those records.
   */
  private void removeOtherRecords() {
    lastEntry.ifPresent(registry.leases()::remove);
    registry
        .procs()
        .get(Set.copyOf(procs()))
        .onSuccess(
            found ->
                found.stream()
                    .filter(proc -> proc.node().equals(mesh.node()))
                    .filter(proc -> !registry.membership().isPresent(proc.node()))
                    .forEach(registry.procs()::remove));
  }

  /**
   * Notifies the subscribers that the controller is lost. Only the controller numbers notices, so
   * this notice has the sequence number 0.
   */
  private void notifySubscribers(DetectedBy detectedBy, String reason) {
    if (mesh.hasEnded()) {
      return;
    }
    String name = mesh.name();
    String message = "timed out reaching controller " + Addresses.controller(name) + ": " + reason;
    MeshEvent lost =
        new MeshEvent(
            name,
            Ranks.none(),
            Kind.CONTROLLER_LOST,
            new Subject(Subject.Kind.CONTROLLER, "controller of " + name),
            Status.TIMEOUT,
            Cause.of(detectedBy, message),
            Instant.now());
    EncodedMessage notice =
        new EncodedMessage(new Notice(name, mesh.epoch(), 0, false, List.of(lost)));
    transport.publish(Addresses.events(name), Action.NOTICE, notice);
    for (String address : lastEntry.map(LeaseRecord::subscribers).orElse(List.of())) {
      transport
          .send(address, Action.NOTICE, notice.json(), settings.get(MeshSettings.NOTICE_TIMEOUT))
          .onFailure(failure -> LOG.debug("{}: cannot notify {}", name, address, failure));
    }
  }
}
