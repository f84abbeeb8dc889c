package dev.vertxmesh.runtime.arbitration;

import static dev.vertxmesh.runtime.arbitration.Timing.NEVER;
import static dev.vertxmesh.runtime.arbitration.Timing.hasPassed;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Neighbours;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Two JVMs of an application offer the same singleton, and the network between them fails. Neither
 * can tell whether the other has crashed, but only one may run the singleton. They let their
 * arbiter, such as a database, decide: a JVM runs such verticles only while the arbiter's record
 * lists it, and its latest renewal there is recent.
 *
 * <p>This class does that work for one JVM. At each pulse of its timer, it pings the other JVMs if
 * that is due, and has the {@link RecordWriter} read and renew the record. It extends the {@link
 * QuorumFence} for as long as the record allows, and otherwise revokes it, which stops the
 * verticles.
 *
 * <p>The rules are those of {@link Candidate}; this class runs them on a scheduler, an arbiter and
 * a channel for pings. It is confined to the loop that creates it; other threads use its {@link
 * #quorum}.
 */
public final class Participant {

  /** For how long a JVM that was missed may return, from a cluster of its own. */
  private static final Duration SPLIT_MEMORY = Duration.ofMinutes(5);

  private final String node;
  private final Ports ports;
  private final Scheduler scheduler;
  private final Timing timing;
  private final Observer observer;
  private final RecordHistory history;
  private final Peers peers;
  private final Candidate candidate;
  private final EntryMover mover;
  private final RecordWriter writer;
  private final StandingLogger logger;
  private final ArbiterQuorum quorum;
  private final Promise<Void> firstContact = Promise.promise();
  private final Promise<Void> successorsJoined = Promise.promise();
  private final Promise<Void> removed = Promise.promise();
  private Future<?> proofs = Future.succeededFuture();
  private Optional<String> failure = Optional.empty();
  private Duration pingedAt = NEVER;
  private Duration askedForProofsAt = NEVER;
  private Duration incompleteAt = NEVER;
  private Duration granted = NEVER;
  private long timer = Scheduler.NO_TIMER;
  private long news;
  private long offeredRenewal;
  private boolean resigned;
  private boolean stopped;

  /**
   * The dependencies of a participant.
   *
   * @param scheduler its clock must keep running while the machine is suspended
   * @param second for the entries that are at rest; empty to keep all in one record
   * @param restorable whether the record can be deleted or restored while JVMs depend on it
   * @param probe sends a request that a node answers once its store runs
   * @param nodes the nodes that share a registry with this one
   */
  public record Ports(
      Scheduler scheduler,
      Arbiter.Session session,
      Optional<Arbiter.Session> second,
      boolean restorable,
      PingChannel channel,
      Function<String, Future<?>> probe,
      Supplier<List<String>> nodes,
      QuorumFence fence) {}

  /** Follows the participant, on its loop. */
  public interface Observer {

    /** Called before the fence follows the standing. Returns any further limit on its clock. */
    default Optional<Duration> onStanding(Standing standing) {
      return Optional.empty();
    }

    default void onPulse(Neighbours neighbours) {}
  }

  public Participant(String node, String name, Settings settings, Ports ports, Observer observer) {
    this.node = node;
    this.ports = ports;
    this.scheduler = ports.scheduler();
    this.timing = new Timing(settings.get(MeshSettings.QUORUM_TIMEOUT));
    this.observer = observer;
    this.history = new RecordHistory(node, timing, ports.restorable());
    this.peers = new Peers(timing);
    this.candidate = new Candidate(node, name, timing, history, peers, scheduler.now());
    Events events = new Events();
    this.logger = new StandingLogger(name, timing);
    this.mover =
        new EntryMover(node, ports, timing, history, candidate, peers, logger, this::runWriter);
    this.writer =
        new RecordWriter(scheduler, ports.session(), timing, history, candidate, mover, events);
    this.quorum =
        new ArbiterQuorum(
            node,
            settings.get(MeshSettings.APPLICATION),
            scheduler,
            ports.fence(),
            events,
            standing());
  }

  private void runWriter() {
    writer.runSoon();
  }

  public ArbiterQuorum quorum() {
    return quorum;
  }

  /** Starts without waiting for the arbiter. */
  public Future<Void> start() {
    return ports
        .channel()
        .listen(this::onPing)
        .andThen(
            open -> {
              if (open.succeeded()) {
                pulse();
              }
            });
  }

  /** Reacts to a node that has joined or left the cluster, or to a merge. */
  public void onMembership(boolean addressesForgotten) {
    if (addressesForgotten && !stopped) {
      ports.channel().listen(this::onPing).onFailure(logger::onChannelFailure);
    }
    readNodes();
    review();
  }

  /** Sets this JVM's part in the vote. */
  public void onVote(VoteStatus status, VoteStatus.Weight weight) {
    if (candidate.onVote(status, weight)) {
      writer.runNow();
    }
  }

  private void readNodes() {
    peers.setNodes(ports.nodes().get().stream().filter(other -> !other.equals(node)).toList());
  }

  private void pulse() {
    if (stopped) {
      return;
    }
    timer = scheduler.after(timing.pulse(), this::pulse);
    readNodes();
    review();
    Duration now = scheduler.now();
    Duration round = peers.round().minusNanos(timing.pulse().toNanos() / 2);
    if (hasPassed(round, pingedAt, now)) {
      offerRenewal(now);
      pingAll();
    }
    writer.runEvery(isInHaste(now) ? Duration.ZERO : round);
    askForProofs(now);
    probe(now);
    observer.onPulse(neighbours(now));
  }

  /** A JVM that no longer sees its renewals confirmed offers none, so that its entry expires. */
  private void offerRenewal(Duration now) {
    if (candidate.sharesRenewals() && failure.isEmpty() && !candidate.isRenewalDue(now)) {
      offeredRenewal = history.beginRenewal(now);
    }
  }

  /** Whether to read the record at each pulse. */
  private boolean isInHaste(Duration now) {
    if (failure.isPresent()) {
      return candidate.holds();
    }
    return (candidate.sharesRenewals() && candidate.isRenewalDue(now))
        || history.record().members().stream().anyMatch(member -> candidate.isGone(member, now));
  }

  private Neighbours neighbours(Duration now) {
    if (!candidate.holds() || !quorum.unreachableHosts().isEmpty()) {
      incompleteAt = now;
    }
    Neighbours found =
        new Neighbours(
            peers.nodes(),
            new ArrayList<>(),
            new ArrayList<>(),
            !hasPassed(SPLIT_MEMORY, incompleteAt, now));
    for (String other : peers.nodes()) {
      Optional<String> identity = peers.identity(other);
      if (identity.isEmpty()) {
        found.strangers().add(other);
      } else if (candidate.hasTerminated(identity.get())) {
        found.terminated().add(other);
      }
    }
    return found;
  }

  private void askForProofs(Duration now) {
    Set<String> suspects = candidate.suspects(now);
    if (!suspects.isEmpty()
        && proofs.isComplete()
        && hasPassed(
            timing.pulse().plusNanos(timing.pulse().toNanos() / 2), askedForProofsAt, now)) {
      askedForProofsAt = now;
      // Without an answer, the suspects expire.
      proofs =
          RecordWriter.call(scheduler, () -> ports.session().terminated(suspects))
              .onSuccess(this::onProofs);
    }
  }

  private void onProofs(Set<String> identities) {
    if (!identities.isEmpty() && !stopped) {
      candidate.onTerminated(identities);
      writer.runNow();
      observer.onPulse(neighbours(scheduler.now()));
    }
  }

  private void probe(Duration now) {
    List<String> nodes = new ArrayList<>(peers.nodes());
    nodes.removeIf(other -> !peers.receives(other, now));
    if (!nodes.isEmpty()) {
      nodes.add(node);
    }
    for (String target : peers.probes.begin(nodes, now)) {
      RecordWriter.call(scheduler, () -> ports.probe().apply(target).mapEmpty())
          .onComplete(answer -> onProbed(target, answer.succeeded()));
    }
  }

  private void onProbed(String target, boolean answered) {
    boolean isNew = answered && !peers.probes.answers(target);
    peers.probes.onResult(target, answered, scheduler.now());
    if (isNew && history.own().isEmpty()) {
      writer.runSoon();
    }
  }

  private void pingAll() {
    pingedAt = scheduler.now();
    peers.nodes().forEach(this::ping);
  }

  private void ping(String other) {
    Duration now = scheduler.now();
    boolean mustWait = history.record().member(other).isEmpty() && mover.isReturning(now);
    Ping ping =
        new Ping(
            node,
            ports.session().identity().orElse(""),
            peers.receives(other, now) && !peers.probes.isLost(other) && !mustWait,
            history.isRenewed(now) || failure.isEmpty(),
            candidate.isEstablished(now),
            candidate.isLeaving(),
            news,
            history.record().ceiling(),
            offeredRenewal,
            Optional.of(mover.usesSecondRecord()));
    ports.channel().send(other, ping);
  }

  private void onPing(Ping ping) {
    Duration now = scheduler.now();
    Optional<Ping> before =
        peers.receives(ping.node(), now) ? peers.latest(ping.node()) : Optional.empty();
    if (stopped || !peers.onPing(ping, now)) {
      return;
    }
    if (before.isEmpty()) {
      ping(ping.node());
    }
    boolean hasNews =
        ping.news() > history.record().stamp().serial()
            && before.filter(old -> old.news() == ping.news()).isEmpty();
    boolean mayAdmit =
        before
            .filter(old -> old.receives() == ping.receives() && old.leaving() == ping.leaving())
            .isEmpty();
    history.onAnnounced(ping.node(), ping.ceiling());
    boolean holdsUpRequests = writer.hasRequests() && ping.ceiling() > history.record().ceiling();
    if (hasNews || holdsUpRequests || (history.own().isEmpty() && mayAdmit)) {
      writer.runSoon();
    }
  }

  /** Brings the fence and the quorum up to date. */
  public void review() {
    if (stopped) {
      return;
    }
    Duration now = scheduler.now();
    if (!history.record().era().equals(quorum.standing().record.era())) {
      ports.fence().revoke();
    }
    candidate.onVerticles(ports.fence().isOccupied(), quorum.isFailing());
    candidate.reviewTenure(now);
    Standing standing = standing();
    grant(standing.deadline, observer.onStanding(standing));
    quorum.publish(standing);
    if (!standing.holds()) {
      writer.refuse(() -> ErrorCode.noQuorum("no quorum, " + standing.obstacle()));
    }
    if (!candidate.isLeaving()) {
      logger.onStanding(standing, history);
    } else if (!standing.holds() || !awaitsSuccessor(standing, now)) {
      successorsJoined.tryComplete();
    }
  }

  private Standing standing() {
    return new Standing(node, timing, history, candidate, peers, failure, scheduler.now());
  }

  private void grant(Duration deadline, Optional<Duration> limit) {
    QuorumFence fence = ports.fence();
    // The fence's clock is read first, so that a pause between the readings shortens the tenure.
    Duration fenceTime = fence.now();
    Duration now = scheduler.now();
    Duration own = fenceTime.plus(deadline.minus(now));
    Duration until = limit.filter(time -> time.compareTo(own) < 0).orElse(own);
    boolean holds = until.compareTo(fenceTime) > 0;
    // The fence's clock may have stood still while the machine was suspended.
    if (!holds || now.compareTo(granted) >= 0) {
      fence.revoke();
    }
    if (holds) {
      fence.extend(until);
    }
    granted = deadline;
  }

  private boolean awaitsSuccessor(Standing standing, Duration now) {
    return peers
        .reached(now)
        .filter(ping -> ping.fit() && !ping.leaving() && !peers.isOverdue(ping.node(), now))
        .anyMatch(ping -> !standing.summary.voters().contains(ping.node()));
  }

  /** Removes this JVM from the record, which declares that its verticles have stopped. */
  public Future<Void> leave() {
    resigned = true;
    candidate.resign();
    review();
    if (history.own().isEmpty() && (history.renewals() == 0 || failure.isPresent())) {
      removed.tryComplete();
    } else {
      writer.runNow();
    }
    return scheduler
        .within(timing.recent(), "the answer", removed.future())
        .onFailure(late -> logger.onLeftUnrecorded(failure.orElse(late.getMessage())))
        .transform(done -> stop());
  }

  private Future<Void> stop() {
    stopped = true;
    scheduler.cancel(timer);
    writer.stop();
    firstContact.tryFail("this JVM has left");
    return ports.channel().close();
  }

  /** What the writer and the quorum report. */
  private final class Events implements RecordWriter.Listener, ArbiterQuorum.Commands {

    @Override
    public void onRecord() {
      history.record().members().forEach(one -> peers.identify(one.node(), one.identity()));
      review();
    }

    @Override
    public void onNews() {
      news = history.record().stamp().serial();
      pingAll();
    }

    @Override
    public void onCeilingRaised() {
      pingAll();
    }

    /** Asks the winners to enter the renewal, so that no member starves. */
    @Override
    public void onConflict() {
      boolean isPending = history.own().filter(own -> own.renewal() >= offeredRenewal).isEmpty();
      offeredRenewal = history.renewals();
      if (!isPending) {
        pingAll();
      }
    }

    @Override
    public void onCycle(Optional<Throwable> cause) {
      failure = cause.map(ReplyFailures::describe);
      logger.onCycle(cause, scheduler.now());
      cause.ifPresent(firstContact::tryFail);
      // A record in memory needs no permission, which only the first renewal would prove.
      if ((writer.mayReplace() || !ports.restorable()) && !mover.isFetching()) {
        firstContact.tryComplete();
      }
      if (resigned && cause.isEmpty() && history.own().isEmpty()) {
        removed.tryComplete();
      }
    }

    @Override
    public Future<Void> firstContact() {
      return firstContact.future();
    }

    @Override
    public void submit(RecordWriter.Request request) {
      if (candidate.holds() || !request.needsTenure()) {
        writer.submit(request);
      } else {
        request.onFailure().accept(ErrorCode.noQuorum("no quorum, " + quorum.reason()));
      }
    }

    @Override
    public void onCaughtUp(String roster) {
      candidate.onCaughtUp(roster);
      writer.runNow();
    }

    @Override
    public Future<Void> prepareHandover() {
      if (!stopped) {
        candidate.beginLeaving();
        pingAll();
        review();
      }
      return scheduler
          .within(timing.recent(), "joining", successorsJoined.future())
          .otherwiseEmpty();
    }
  }
}
