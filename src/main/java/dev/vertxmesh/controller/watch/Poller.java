package dev.vertxmesh.controller.watch;

import dev.vertxmesh.controller.member.PollRequest;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AgentMessages.StreamStates;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState.LeaseStatus;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.PeriodicTask;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the agents of a mesh periodically. Each round recovers lost reports, renews the leases, and
 * triggers the heartbeat to subscribers. A timeout is ignored while this node's own timers are
 * late.
 */
public final class Poller {

  private static final Logger LOG = LoggerFactory.getLogger(Poller.class);

  private final ControllerContext scope;
  private final Duration interval;
  private final LocalHealthMonitor health;
  private final Supplier<List<PollRequest>> requests;
  private final Listener listener;
  private final PolledAgents agents;
  private final PeriodicTask rounds;

  /** Incremented to invalidate the replies to earlier polls. */
  private long generation;

  private long stalls;

  public interface Listener {

    /**
     * Called at the start of each round.
     *
     * @param late how long this node was frozen before it; zero if it was not
     */
    void onRound(Duration late);

    /** The ranks that the polled agent need not report. */
    Ranks omittedRanks(PollRequest request);

    /** Called when a poll is sent; returns the handler of its reply. */
    Consumer<StateReport> reader(PollRequest request);

    void onUnreachable(PollRequest request, Throwable failure);

    void onReachable(PollRequest request);

    void onSuperseded(String why);
  }

  public Poller(
      ControllerContext scope,
      LocalHealthMonitor health,
      Supplier<List<PollRequest>> requests,
      Listener listener) {
    this.scope = scope;
    this.interval = scope.pollInterval();
    this.health = health;
    this.requests = requests;
    this.listener = listener;
    this.agents = new PolledAgents(interval, scope.lease());
    this.rounds =
        new PeriodicTask(
            scope.scheduler(), () -> scope.scheduler().coalesced(interval), this::round);
  }

  public void start() {
    agents.begin(Set.of(), scope.now());
    rounds.start();
  }

  /** Polls at once, and redirects the agents' reports from the previous controller to this one. */
  public void resume() {
    start();
    requests.get().forEach(this::resubscribe);
    Duration now = scope.now();
    round(now, now);
  }

  public void stop() {
    rounds.stop();
    scope.meters().round(false, Duration.ZERO);
    discardPending();
  }

  /** The number of rounds that began later than a whole interval. */
  public long stalls() {
    return stalls;
  }

  List<LeaseStatus.Left> leasesLeft() {
    return requests.get().stream()
        .filter(PollRequest::renews)
        .map(
            request ->
                new LeaseStatus.Left(
                    request.name(), agents.leaseLeft(request.agent(), scope.now())))
        .toList();
  }

  /** Ignores the answers to all polls that are in flight. */
  public void discardPending() {
    generation++;
  }

  /**
   * Cancels all back-offs after a change of the cluster, so that the next round polls every agent.
   */
  void retryAll() {
    agents.retryAll();
  }

  /** Polls the agents whose addresses pass {@code test}, without waiting for the next round. */
  public void pollNow(Predicate<String> test) {
    for (PollRequest request : rounds.isRunning() ? requests.get() : List.<PollRequest>of()) {
      if (test.test(request.address())) {
        // The time identifies the poll, so that its failure is matched with it.
        Duration now = scope.now();
        agents.retry(request.agent());
        agents.ask(request.agent(), now);
        resubscribe(request);
        ask(request, now);
      }
    }
  }

  private void round(Duration due, Duration now) {
    Duration late = now.minus(due);
    boolean stalled = late.compareTo(interval) > 0;
    if (stalled) {
      stalls++;
      LOG.warn(
          "controller of {} stalled: a round began {} s late (interval {} s)",
          scope.mesh(),
          late.toMillis() / 1000.0,
          interval.toMillis() / 1000.0);
    }
    listener.onRound(stalled ? late : Duration.ZERO);
    List<PollRequest> all = requests.get();
    scope.meters().round(stalled, leaseAge(all, now));
    health.recordReachability(countUnresponsive(all, now), all.size());
    for (PollRequest request : all) {
      if (agents.ask(request.agent(), now)) {
        ask(request, now);
      }
    }
    agents.begin(all.stream().map(PollRequest::agent).collect(Collectors.toSet()), now);
  }

  /** Whether an agent has missed a poll, or is late with its answer. */
  boolean hasSilentAgent() {
    return requests.get().stream()
        .anyMatch(one -> agents.isUnresponsive(one.agent(), health.limits().late(), scope.now()));
  }

  private Duration leaseAge(List<PollRequest> all, Duration now) {
    return all.stream()
        .filter(PollRequest::renews)
        .map(request -> scope.lease().minus(agents.leaseLeft(request.agent(), now)))
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  private int countUnresponsive(List<PollRequest> all, Duration now) {
    Duration late = health.limits().late();
    Duration timeout = late.compareTo(interval) > 0 ? late : interval;
    return (int)
        all.stream()
            .filter(request -> agents.isUnresponsive(request.agent(), timeout, now))
            .count();
  }

  private void ask(PollRequest request, Duration askedAt) {
    long pollGeneration = generation;
    Consumer<StateReport> reader = listener.reader(request);
    GetStates message =
        new GetStates(
            request.mesh(),
            request.renews() || fences(request)
                ? Optional.of(scope.renewal().keeping(request.keep()))
                : Optional.empty(),
            Optional.of(listener.omittedRanks(request)).filter(ranks -> !ranks.isEmpty()));
    scope
        .client()
        .ask(request.address(), Action.GET_STATES, message, StateReport.class, request.timeout())
        .onSuccess(
            report -> {
              answered(request, askedAt);
              if (request.states() && pollGeneration == generation) {
                reader.accept(report);
              }
            })
        .onFailure(failure -> failed(request, failure, pollGeneration, askedAt));
  }

  /**
   * Whether the poll carries a renewal in order to make a host refuse the predecessors of this
   * controller.
   */
  private boolean fences(PollRequest request) {
    return request.states() && request.mesh().equals(scope.mesh()) && scope.term().takeovers() > 0;
  }

  private void answered(PollRequest request, Duration askedAt) {
    scope.meters().answered(scope.now().minus(askedAt));
    if (request.renews()) {
      agents.renewed(request.agent(), askedAt);
    }
    if (agents.answered(request.agent())) {
      listener.onReachable(request);
      resubscribe(request);
    }
  }

  /** Subscribes to the agent's reports again, because it may have dropped this controller. */
  private void resubscribe(PollRequest request) {
    StreamStates stream = new StreamStates(request.mesh(), scope.address());
    scope
        .client()
        .tell(request.address(), Action.STREAM_STATES, stream, request.timeout())
        .onFailure(
            failure ->
                LOG.debug(
                    "{}: cannot subscribe to the reports of {}",
                    scope.mesh(),
                    request.agent(),
                    failure));
  }

  private void failed(
      PollRequest request, Throwable failure, long pollGeneration, Duration askedAt) {
    scope.meters().unanswered();
    if (ErrorCode.STALE_EPOCH.matches(failure)) {
      listener.onSuperseded(request.agent() + " has accepted a newer controller");
      return;
    }
    if (ReplyFailures.isTimeout(failure) && !health.isInTime()) {
      agents.discardMiss(request.agent());
      return;
    }
    boolean gone = ReplyFailures.hasNoConsumer(failure);
    Duration now = scope.now();
    if (agents.missed(request.agent(), askedAt, gone, now) && pollGeneration == generation) {
      listener.onUnreachable(request, failure);
    } else {
      LOG.debug(
          "{}: {} does not answer: {}",
          scope.mesh(),
          request.agent(),
          ReplyFailures.describe(failure));
    }
    // A back-off would let the lease expire after a short absence of an owner.
    Duration left = agents.leaseLeft(request.agent(), now);
    boolean expiresSoon = !left.isZero() && left.multipliedBy(2).compareTo(scope.lease()) <= 0;
    if (!scope.resident() && request.renews() && expiresSoon) {
      agents.endBackOff(request.agent());
    }
  }
}
