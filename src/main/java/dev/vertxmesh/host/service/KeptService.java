package dev.vertxmesh.host.service;

import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ReplicaReview;
import dev.vertxmesh.protocol.ReplicaReview.Replica;
import dev.vertxmesh.protocol.ReplicaReview.Verdict;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises the replicas of one service on this host. The host periodically asks the controller
 * which replicas are still wanted (a review), and drains the others. While the host has no quorum
 * or gets no answer, {@link StandIns} restarts failed replicas.
 */
final class KeptService {

  private static final Logger LOG = LoggerFactory.getLogger(KeptService.class);

  /** The review interval while the controller manages all replicas. */
  private static final Duration ROUTINE_INTERVAL = Duration.ofSeconds(15);

  /** A grace period for a controller handover or a starting host. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(4);

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final ReplicaKeeper.Ports host;
  private final String mesh;
  private final StandIns standIns;
  private Duration nextReview;
  private Optional<Duration> unsupervisedSince = Optional.empty();

  private boolean reviewing;

  KeptService(ReplicaKeeper.Ports host, String mesh) {
    this.host = host;
    this.mesh = mesh;
    this.standIns = new StandIns(host, mesh);
    this.nextReview = now();
  }

  private Duration now() {
    return host.scheduler().now();
  }

  private boolean hasLasted(Optional<Duration> since, Duration time) {
    return since.filter(begin -> now().minus(begin).compareTo(time) >= 0).isPresent();
  }

  /** Whether this service needs no more supervision: no replica is left. */
  boolean isOver() {
    return standIns.failed().isEmpty() && host.procs().of(mesh).isEmpty();
  }

  void round() {
    standIns.observe();
    List<LaunchedProc> replicas =
        Stream.concat(
                host.procs().of(mesh).stream().filter(StandIns::isUp), standIns.failed().stream())
            .toList();
    if (!host.directory().hasQuorum()) {
      onUnsupervised();
    } else if (!reviewing
        && !replicas.isEmpty()
        && (now().compareTo(nextReview) >= 0 || !standIns.failed().isEmpty())) {
      review(replicas);
    }
    standIns.checkActors(hasLasted(unsupervisedSince, GRACE_PERIOD));
    if (hasLasted(unsupervisedSince, GRACE_PERIOD)) {
      standIns.restart();
    }
  }

  private void onUnsupervised() {
    unsupervisedSince = unsupervisedSince.or(() -> Optional.of(now()));
    nextReview = now();
  }

  private void review(List<LaunchedProc> replicas) {
    ReplicaReview review =
        new ReplicaReview(mesh, replicas.stream().map(KeptService::describe).toList());
    reviewing = true;
    Future<Verdict> answer =
        host.client()
            .ask(
                Addresses.controller(mesh), Action.REVIEW_REPLICAS, review, Verdict.class, TIMEOUT);
    // Without its own timeout, the request would hang on the registry during a partition.
    host.scheduler()
        .within(TIMEOUT, "the review", answer)
        .onSuccess(verdict -> onVerdict(replicas, verdict))
        .<Void>mapEmpty()
        .recover(failure -> onNoVerdict(replicas, failure))
        .onComplete(done -> reviewing = false);
  }

  private static Replica describe(LaunchedProc proc) {
    ProcPlan plan = proc.plan();
    return new Replica(plan.id(), plan.epoch(), plan.rank(), plan.incarnation(), plan.isStandIn());
  }

  private void onVerdict(List<LaunchedProc> replicas, Verdict verdict) {
    unsupervisedSince = Optional.empty();
    boolean managed = replicas.stream().allMatch(proc -> verdict.assigned().contains(proc.id()));
    nextReview = managed ? now().plus(ROUTINE_INTERVAL) : now();
    replicas.stream()
        .filter(proc -> verdict.startFirst().contains(proc.id()))
        .forEach(standIns::keep);
    drain(
        replicas.stream().filter(proc -> verdict.unwanted().contains(proc.id())),
        "its service no longer needs it");
  }

  private Future<Void> onNoVerdict(List<LaunchedProc> replicas, Throwable failure) {

    onUnsupervised();
    if (!ReplyFailures.hasNoConsumer(failure) || !hasLasted(unsupervisedSince, GRACE_PERIOD)) {
      return Future.succeededFuture();
    }
    return host.scheduler()
        .within(TIMEOUT, "the store", host.directory().isStored(mesh))
        .onSuccess(
            stored -> drain(stored ? Stream.empty() : replicas.stream(), "its service was stopped"))
        .mapEmpty();
  }

  private void drain(Stream<LaunchedProc> unwanted, String reason) {
    for (LaunchedProc proc : unwanted.toList()) {
      standIns.dismiss(proc);
      if (StandIns.isUp(proc)) {
        Duration time =
            proc.plan()
                .stopTimeout()
                .orElseGet(() -> host.settings().get(MeshSettings.PROCESS_EXIT_TIMEOUT));
        host.runner()
            .stopProcs(List.of(proc), reason, Deadlines.stopDeadlineFor(time))
            .onFailure(failure -> LOG.error("{} could not be drained", proc.id(), failure));
      }
    }
  }
}
