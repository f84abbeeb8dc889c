package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.health.MonitoredService.Replica;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.verdict.Accepted;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Regression;
import dev.vertxmesh.model.verdict.Sample;
import dev.vertxmesh.model.verdict.Trial;
import dev.vertxmesh.model.verdict.Trial.Shed;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.service.OptionTable;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.event.Level;

/**
 * Compares the new version of a service with the old one during an update (the trial), and looks
 * for regressions afterwards (the watch). A regression starts a control replica of the previous
 * version, and the update is rolled back if that replica performs better. Samples are not stored:
 * after a failover, the comparison begins again.
 */
final class ReleaseMonitor implements Sampler.Monitor {

  private static final Duration WATCH_INTERVAL = Duration.ofSeconds(1);

  /**
   * How many replicas of each version are compared, unless more share a host. Twice as many are
   * watched.
   */
  private static final int MAX_SAMPLED = 4;

  /**
   * The minimum run time of a control replica, which allows for its cold JVM. The comparison is
   * over earlier if the control performs better.
   */
  private static final long CONTROL_MILLIS = 15_000;

  private static final long CONTROL_COOLDOWN_MILLIS = 30_000;

  /**
   * How long a replica on trial may leave requests unanswered. A replica has no lease, so nothing
   * else would end its trial.
   */
  private static final Duration MAX_UNANSWERED = Duration.ofMinutes(1);

  private final MonitoredService service;
  private final Sampler sampler;
  private Release release;
  private boolean closed;

  /** The monitoring state of one update. */
  private static final class Release {
    private final long update;
    private final Accepted accepted;
    private final Map<String, Long> onTrialSince = new HashMap<>();
    private final Set<String> passed = new HashSet<>();
    private Trial trial;
    private boolean controlled;
    private Shed shed = Shed.NONE;
    private Optional<Verdict> worse = Optional.empty();
    private Optional<Evidence> reference = Optional.empty();
    private Optional<Regression> regression = Optional.empty();
    private long noControlBefore = Long.MIN_VALUE;

    Release(MonitoredService service) {
      Rollout.Terms terms = service.rollout().terms();
      this.update = terms.id();
      this.accepted =
          terms.comparison().map(one -> new Accepted(one.accepted())).orElse(Accepted.NOTHING);
      this.trial =
          new Trial(
              accepted,
              service
                  .option(OptionTable.WARM_UP, service.rollout().target())
                  .map(Duration::toMillis));
    }
  }

  ReleaseMonitor(MonitoredService service, Sampler sampler) {
    this.service = service;
    this.sampler = sampler;
    this.release = new Release(service);
  }

  private Release release() {
    Rollout rollout = service.rollout();
    if (release.update != rollout.terms().id()) {
      release = new Release(service);
    }
    if (release.controlled != rollout.hasControl()) {
      release.controlled = rollout.hasControl();
      release.trial = new Trial(release.accepted, Optional.of(0L));
      release.regression = Optional.empty();
      release.noControlBefore = service.now() + CONTROL_COOLDOWN_MILLIS;
    }
    return release;
  }

  private boolean isUpdating() {
    Rollout rollout = service.rollout();
    return rollout.isGated() && rollout.terms().comparison().isPresent();
  }

  /** Whether a regression would start a control replica now. */
  boolean isWatching() {
    return service.rollout().isWatched(service.now()) && service.allowsControl();
  }

  /** Whether the replicas on trial can be compared with serving replicas of the old version. */
  boolean compares() {
    int target = service.rollout().target();
    return isUpdating()
        && service.replicas().stream().anyMatch(replica -> replica.version() != target);
  }

  /**
   * Amends a check: ranks on trial are unsettled until their verdict, and fail if it is negative.
   */
  Check judge(Check check, Ranks verifying) {
    if (!compares()) {
      return check;
    }
    Ranks settled = check.settled();
    List<Fault> faults = new ArrayList<>(check.faults());
    List<Replica> replicas = service.replicas();
    for (Replica replica : replicas) {
      if (replica.onTrial() && !release.passed.contains(replica.proc())) {
        Ranks rank = Ranks.of(replica.rank());
        settled = settled.minus(rank.intersect(verifying));
        release.worse.ifPresent(
            verdict -> faults.add(new Fault(rank, replica.incarnation(), verdict.cause())));
      }
    }
    if (!service.allowsBriefTrials() || !release.trial.isProven() || release.worse.isPresent()) {
      return new Check(check.at(), settled, faults);
    }
    // The reconciler applies no minimum healthy time to a proven version, so a rank that cannot be
    // sampled must not pass.
    Ranks sampled =
        Ranks.of(replicas.stream().filter(Replica::onTrial).mapToInt(Replica::rank).toArray());
    return new Check(check.at(), settled.minus(verifying.minus(sampled)), faults, true);
  }

  /** Amends a check: a new replica fails if it has not answered for too long. */
  Check failUnresponsive(Check check, Ranks verifying) {
    if (verifying.isEmpty()) {
      return check;
    }
    List<Fault> faults = new ArrayList<>(check.faults());
    for (Replica replica : service.replicas()) {
      Duration limit =
          service
              .option(OptionTable.HANG_TIMEOUT, replica.version())
              .filter(allowed -> allowed.compareTo(MAX_UNANSWERED) > 0)
              .orElse(MAX_UNANSWERED);
      if (replica.onTrial() && sampler.unansweredFor(replica.proc()).compareTo(limit) >= 0) {
        String cause =
            "replica %s has not answered for %s%s"
                .formatted(
                    replica.rank(),
                    DurationText.formatForDisplay(limit),
                    Vocabulary.seeLog(replica.proc()));
        faults.add(new Fault(Ranks.of(replica.rank()), replica.incarnation(), cause));
      }
    }
    return new Check(check.at(), check.settled(), faults, check.proven());
  }

  private boolean isTrialRunning() {
    return isUpdating() || service.rollout().hasControl();
  }

  @Override
  public Optional<Duration> pause() {
    return isUpdating() || isWatching()
        ? Optional.of(isTrialRunning() ? Sampler.TICK : WATCH_INTERVAL)
        : Optional.empty();
  }

  @Override
  public Future<?> read() {
    if (pause().isEmpty()) {
      return Future.succeededFuture();
    }
    return isTrialRunning() ? compare(release()) : watch(release());
  }

  // The trial

  private Future<Void> compare(Release current) {
    List<Replica> all = service.replicas();
    List<Replica> onTrial = all.stream().filter(Replica::onTrial).toList();
    int target = service.rollout().target();
    // Without a replica of another version, the health gate judges those on trial.
    if (onTrial.isEmpty() || all.stream().allMatch(one -> one.version() == target)) {
      return Future.succeededFuture();
    }
    Trial trial = current.trial;
    Future<List<Sample>> old =
        sample(all, onTrial, one -> one.version() != target, current.shed.old());
    Future<List<Sample>> fresh =
        sample(all, onTrial, one -> one.version() == target, current.shed.fresh());
    return Future.all(old, fresh)
        .compose(
            both -> {
              if (closed || release() != current || current.trial != trial) {
                return Future.succeededFuture();
              }
              List<Sample> samples =
                  Stream.concat(old.result().stream(), fresh.result().stream()).toList();

              current.shed = trial.observe(old.result(), fresh.result(), sampler.time());
              List<String> answered = samples.stream().map(Sample::replica).toList();
              List<Replica> judged =
                  onTrial.stream().filter(one -> answered.contains(one.proc())).toList();
              if (current.controlled) {
                return judgeControl(current, judged);
              }
              judged.forEach(replica -> judgeUpdate(current, replica));
              return Future.succeededFuture();
            });
  }

  /**
   * Samples the replicas of one version, and asks them to shed connections so that both versions
   * get traffic. A client reconnects to the same host, so all replicas on the hosts of the trial
   * are included. A replica that is left out would never shed, and would collect all connections.
   */
  private Future<List<Sample>> sample(
      List<Replica> all, List<Replica> onTrial, Predicate<Replica> side, double shed) {
    List<String> hosts = onTrial.stream().map(Replica::host).toList();
    long local = all.stream().filter(side).filter(one -> hosts.contains(one.host())).count();
    List<Replica> chosen =
        all.stream()
            .filter(side)
            .sorted(
                Comparator.comparing((Replica one) -> !one.onTrial())
                    .thenComparing(one -> !hosts.contains(one.host()))
                    .thenComparing(Replica::rank))
            .limit(Math.max(MAX_SAMPLED, local))
            .toList();
    DescribeProc question = new DescribeProc(false, true, shed);
    return sampler.sample(chosen, question, Duration.ZERO);
  }

  private Optional<Verdict> verdict(Release current, Replica replica, long minimum) {
    long since = current.onTrialSince.computeIfAbsent(replica.proc(), first -> service.now());
    long elapsed = service.now() - since;
    return isUpdating() && service.allowsBriefTrials()
        ? current.trial.earlyVerdict(elapsed, minimum)
        : current.trial.verdict(elapsed, minimum);
  }

  private void judgeUpdate(Release current, Replica replica) {
    if (!compares() || current.worse.isPresent()) {
      return;
    }
    current.reference = current.reference.or(() -> Optional.of(current.trial.reference()));
    verdict(current, replica, service.rollout().terms().minHealthy())
        .ifPresent(
            verdict -> {
              if (verdict.result() == Verdict.Result.WORSE) {
                current.worse = Optional.of(verdict);
                current.passed.clear();
              } else {
                current.passed.add(replica.proc());
              }
              service.onVerdict(replica.version(), verdict);
            });
  }

  // The watch

  private Future<Void> watch(Release current) {
    int target = service.rollout().target();
    List<Replica> watched =
        service.replicas().stream()
            .filter(replica -> replica.version() == target)
            .sorted(Comparator.comparing(Replica::rank))
            .limit(2 * MAX_SAMPLED)
            .toList();
    Regression regression =
        current.regression.orElseGet(() -> new Regression(current.accepted, current.reference));
    current.regression = Optional.of(regression);
    return sampler
        .sample(watched, new DescribeProc(false, true, 0), Duration.ZERO)
        .map(regression::observe)
        .compose(
            found -> {
              if (found.isEmpty()
                  || closed
                  || release() != current
                  || service.now() < current.noControlBefore
                  || !service.isAtRest()) {
                return Future.succeededFuture();
              }
              service.log(
                  Level.WARN, "it has got worse since its update: " + found.get().summary());
              return service.setControl(current.update, true);
            });
  }

  private Future<Void> judgeControl(Release current, List<Replica> control) {
    Optional<Verdict> verdict =
        control.stream().findFirst().flatMap(one -> verdict(current, one, CONTROL_MILLIS));
    if (verdict.isEmpty()) {
      return Future.succeededFuture();
    }
    if (verdict.get().result() == Verdict.Result.WORSE) {
      return service.rollBack(current.update, verdict.get());
    }
    service.log(Level.WARN, "the previous version does no better, so the new one stays");
    return service.setControl(current.update, false);
  }

  void close() {
    closed = true;
  }
}
