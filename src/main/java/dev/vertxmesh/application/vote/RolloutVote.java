package dev.vertxmesh.application.vote;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import dev.vertxmesh.runtime.arbitration.Standing;
import dev.vertxmesh.runtime.arbitration.VoteStatus;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.Heartbeat;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import dev.vertxmesh.runtime.quorum.VotingQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The vote that a JVM needs besides its arbiter, while other JVMs of the application have none.
 *
 * <p>Those JVMs take a voter without a majority for fenced, so they must not get the store before
 * that is true. The members of the record therefore first vote among themselves. Each then
 * <em>binds</em> its tenure to the vote, and says so in the record. Once all have done that, they
 * answer the others. The vote is over once every member has found it needless, and has read the
 * store since.
 */
final class RolloutVote {

  private static final Logger LOG = LoggerFactory.getLogger(RolloutVote.class);

  private final String node;
  private final ArbiterQuorum arbiter;
  private final QuorumFence fence;
  private final QuorumFence ownFence;
  private final ApplicationVote vote;
  private final VotingQuorum voting;
  private final JointQuorum joint;

  private Optional<QuorumFence.Tenure> tenure = Optional.empty();

  /** The {@link Standing#rollout} to which this vote belongs, once the record has shown it. */
  private long rollout = Long.MAX_VALUE;

  private volatile Stage stage;
  private boolean hasMetOthers;
  private boolean closed;

  /** Whether the tenure depends on the vote, and whom this JVM answers. */
  private enum Stage {
    /** The members vote among themselves, and the arbiter alone gives the tenure. */
    FORMING,
    /** It answers all, and the tenure is not bound yet. A new JVM begins here. */
    JOINING,
    /** The tenure needs the vote, in which only members take part. */
    BOUND,
    /** The tenure needs the vote, in which all take part. */
    SHARED;

    boolean isBound() {
      return this == BOUND || this == SHARED;
    }

    boolean answersAll() {
      return this == JOINING || this == SHARED;
    }

    Stage bind() {
      return answersAll() ? SHARED : BOUND;
    }

    Stage openToAll() {
      return isBound() ? SHARED : JOINING;
    }

    Stage limitToMembers() {
      return isBound() ? BOUND : FORMING;
    }
  }

  /**
   * A JVM that {@code isNew} has decided nothing with the arbiter alone, and votes as any other.
   */
  RolloutVote(Arbitration.Setup setup, ArbiterQuorum arbiter, boolean isNew) {
    this.node = setup.self().node();
    this.arbiter = arbiter;
    this.fence = setup.fence();
    this.ownFence = new QuorumFence(fence::now);
    this.stage = isNew ? Stage.JOINING : Stage.FORMING;
    this.vote =
        new ApplicationVote(
            setup.self(),
            setup.ports(),
            new Filter(setup.links().heartbeats()),
            isNew ? setup.settings() : withoutInitialHosts(setup.settings()),
            setup.nodes(),
            ownFence,
            state -> {});
    if (!isNew) {
      vote.foundWithoutDelay();
    }
    this.voting = vote.quorum();
    this.joint = new JointQuorum(vote, arbiter);
  }

  private static Settings withoutInitialHosts(Settings settings) {
    return settings.with(
        SettingsLayer.commandLine(Map.of(MeshSettings.QUORUM_INITIAL_HOSTS.name(), "1")));
  }

  void start(Runnable onChange) {
    LOG.info("some JVMs of the application may have no arbiter, so a majority is needed too");
    vote.start(onChange)
        .onFailure(
            failure -> {
              LOG.warn("cannot vote yet: {}", ReplyFailures.describe(failure));
              closed = true;
            });
  }

  /** The quorum of both rules, once the tenure is bound. Thread-safe. */
  Optional<JointQuorum> quorum() {
    return stage.isBound() ? Optional.of(joint) : Optional.empty();
  }

  /** Takes the next step, and returns what the record should say. */
  VoteStatus review(Standing standing, Set<String> offered, VoterSearch search) {
    vote.onOffered(offered);
    rollout = standing.needsVotes() ? standing.rollout() : rollout;
    List<String> voters = voting.voters();
    boolean hasOthers =
        !standing.members().containsAll(voters) || !voting.unreachableHosts().isEmpty();
    hasMetOthers |= voters.stream().anyMatch(search::hasFound);
    // Waiting for the majority keeps a tenure from being interrupted.
    if (fence.tenure().isEmpty() || hasOthers || voting.holds()) {
      stage = stage.bind();
    }
    if (standing.areAllBoundByVote()) {
      stage = stage.openToAll();
      if (!voting.clusterIds().containsAll(arbiter.clusterIds())) {
        voting.update(state -> state.roster().absorb(arbiter.clusterIds()));
      }
    }
    boolean isNeedless =
        joint.isComplete(
            stage.isBound() && standing.isMember(node) && !search.hasFound() && !hasOthers);
    if (isNeedless) {
      stage = stage.limitToMembers();
    }
    return new VoteStatus(stage.isBound() ? voting.clusterIds() : List.of(), !isNeedless);
  }

  /**
   * Until when the vote allows a tenure, by the clock of the fence; empty while it is not bound.
   */
  Optional<Duration> deadline() {
    if (!stage.isBound()) {
      return Optional.empty();
    }
    Optional<QuorumFence.Tenure> current = ownFence.tenure();
    if (!current.equals(tenure)) {
      tenure = current;
      current.ifPresent(next -> next.expired().onSuccess(expired -> onExpired()));
    }
    return Optional.of(current.map(QuorumFence.Tenure::deadline).orElse(FailureDetector.NEVER));
  }

  VoteStatus.Weight weight() {
    if (stage.isBound() && ownFence.tenure().isEmpty()) {
      return VoteStatus.Weight.MINORITY;
    }
    return stage.isBound() && hasMetOthers ? VoteStatus.Weight.MAJORITY : VoteStatus.Weight.NEUTRAL;
  }

  private void onExpired() {
    if (!closed) {
      fence.revoke();
    }
  }

  boolean isOver(Standing standing) {
    return closed || standing.rollout() > rollout;
  }

  /**
   * Stops without resigning, which could cost a member its majority before it has read the record.
   */
  Future<Void> close() {
    if (!closed) {
      LOG.info("all JVMs of the application have the arbiter, which now decides alone");
    }
    closed = true;
    return vote.leave();
  }

  Future<Void> leave() {
    return vote.leave();
  }

  /** Keeps the heartbeats among the members of the record, until all are to be answered. */
  private final class Filter implements Heartbeats {

    private final Heartbeats carrier;

    Filter(Heartbeats carrier) {
      this.carrier = carrier;
    }

    private boolean admits(String other) {
      return !closed && (stage.answersAll() || arbiter.standing().isMember(other));
    }

    @Override
    public Future<Void> open(Function<Heartbeat, Future<Heartbeat>> handler) {
      return carrier.open(
          request ->
              admits(request.from().node())
                  ? handler.apply(request)
                  : Future.failedFuture(
                      ErrorCode.UNAVAILABLE.because("this JVM does not vote yet")));
    }

    /** A JVM that is expected to vote counts as silent, so that all found one cluster. */
    @Override
    public Future<Heartbeat> ask(String other, Heartbeat request, Duration timeout) {
      if (!admits(other)) {
        return Future.failedFuture(new ReplyException(ReplyFailure.NO_HANDLERS));
      }
      return carrier
          .ask(other, request, timeout)
          .recover(
              failure ->
                  arbiter.standing().isMember(other)
                      ? Future.failedFuture("the JVM does not answer")
                      : Future.failedFuture(failure));
    }

    @Override
    public Future<Void> reopen() {
      return carrier.reopen();
    }

    @Override
    public Future<Void> close() {
      return carrier.close();
    }

    @Override
    public Heartbeats within(String application) {
      return new Filter(carrier.within(application));
    }
  }
}
