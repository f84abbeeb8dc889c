package dev.vertxmesh.application.vote;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.platform.MemberChannel;
import dev.vertxmesh.platform.MemberSuspicion;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Neighbours;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.arbitration.ArbiterQuorum;
import dev.vertxmesh.runtime.arbitration.Participant;
import dev.vertxmesh.runtime.arbitration.PingChannel;
import dev.vertxmesh.runtime.arbitration.Standing;
import dev.vertxmesh.runtime.arbitration.VoteStatus;
import dev.vertxmesh.runtime.quorum.ApplicationRule;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.NodeSource;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.runtime.quorum.VotingQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An application whose JVMs decide by a majority vote gets an arbiter in a rolling update. For a
 * while, its new JVMs ask the arbiter and its old ones still vote. If each group decided alone,
 * both would run the same singleton.
 *
 * <p>This class decides whether a JVM that has an arbiter has quorum. Usually its {@link
 * Participant} alone does that. While a rolling update adds or removes the arbiter, the JVM also
 * holds a {@link RolloutVote}, and needs both. {@link VoterSearch} looks for the JVMs that make
 * this necessary.
 *
 * <p>It must be created on the loop of the quorum.
 */
final class Arbitration implements ApplicationRule, Participant.Observer {

  private static final Duration SUCCESSOR_POLL = Duration.ofMillis(100);

  private final Setup setup;
  private final NodeQuorum.Ports ports;
  private final Scheduler scheduler;
  private final Executor loop;
  private final Participant participant;
  private final VoterSearch search;

  private volatile Optional<RolloutVote> vote = Optional.empty();
  private volatile Set<String> offered = Set.of();
  private Runnable onChange = () -> {};
  private Registration membership = () -> {};

  /** Completes once the previous vote has released its addresses. */
  private Future<Void> voteClosed = Future.succeededFuture();

  private Optional<Future<Void>> left = Optional.empty();
  private boolean hasHeld;

  /** What a vote of this JVM needs. */
  record Setup(
      Voter self,
      NodeQuorum.Ports ports,
      Links links,
      Settings settings,
      Optional<NodeSource> nodes,
      QuorumFence fence) {}

  /** The connections to the other JVMs, and what keeps their cluster in step with the pings. */
  record Links(PingChannel pings, Heartbeats heartbeats, Consumer<Neighbours> onPulse) {

    static final Links NONE = new Links(new NoPeers(), new NoPeers(), neighbours -> {});

    static Links over(Transport transport, Voter self, Settings settings) {
      return new Links(
          new PingChannels.OverTransport(
              transport, self.node(), settings.get(MeshSettings.APPLICATION)),
          Heartbeats.OverTransport.ofApplication(transport, self),
          neighbours -> {});
    }

    static Links ofMember(Vertx vertx, QuorumThread thread, Voter self, Settings settings) {
      MemberChannel channel = new MemberChannel(vertx);
      MemberTimeouts timeouts =
          new MemberTimeouts(new MemberSuspicion(vertx, Membership.NODE_ATTRIBUTE), self.timeout());
      return new Links(
          new PingChannels.OverMembers(
              channel, thread, self.node(), settings.get(MeshSettings.APPLICATION)),
          new MemberHeartbeats(channel, thread, self.node()),
          neighbours -> timeouts.apply(thread.now(), neighbours));
    }
  }

  Arbitration(
      Setup setup, Arbiter.Session session, Optional<Arbiter.Session> second, boolean restorable) {
    this.setup = setup;
    this.ports = setup.ports();
    this.scheduler = ports.scheduler();
    this.loop = scheduler.currentExecutor();

    this.search = new VoterSearch(ports, setup.settings());
    this.participant =
        new Participant(
            setup.self().node(),
            setup.self().name(),
            setup.settings(),
            new Participant.Ports(
                scheduler,
                session,
                second,
                restorable,
                setup.links().pings(),
                this::probe,
                ports.hosts(),
                setup.fence()),
            this);
  }

  /** Asks for any offer. A JVM serves its offers only while its store runs. */
  private Future<Offer> probe(String node) {
    return ports
        .transport()
        .ask(
            Addresses.offers(node),
            Action.GET_OFFER,
            new MeshQuery("any"),
            Offer.class,
            setup.self().timeout().dividedBy(5));
  }

  ArbiterQuorum arbiter() {
    return participant.quorum();
  }

  @Override
  public Future<Void> start(Runnable listener) {
    onChange = listener;
    arbiter().watch(listener);
    membership =
        ports
            .members()
            .watch(
                change ->
                    loop.execute(() -> participant.onMembership(change.addressesForgotten())));
    return participant.start().onFailure(failure -> membership.close());
  }

  @Override
  public Quorum quorum() {
    return vote.<Quorum>flatMap(RolloutVote::quorum).orElse(arbiter());
  }

  @Override
  public Optional<VotingQuorum> voting() {
    return vote.flatMap(RolloutVote::quorum).map(JointQuorum::voting);
  }

  @Override
  public void onFailing(String mesh, boolean isFailing) {
    arbiter().onFailing(mesh, isFailing);
  }

  @Override
  public String application() {
    return quorum().application();
  }

  @Override
  public void onOffered(Set<String> meshes) {
    offered = new LinkedHashSet<>(meshes);
  }

  @Override
  public void onPulse(Neighbours neighbours) {
    setup.links().onPulse().accept(neighbours);
    search.run(neighbours.strangers(), offered, quorum().clusterIds());
  }

  @Override
  public Optional<Duration> onStanding(Standing standing) {
    if (left.isPresent()) {
      return Optional.of(FailureDetector.NEVER);
    }
    Quorum before = quorum();
    if (vote.filter(own -> own.isOver(standing)).isPresent()) {
      voteClosed = vote.get().close();
      vote = Optional.empty();
      search.reset();
    }
    if (vote.isEmpty() && voteClosed.isComplete() && isVoteDue(standing)) {
      vote = Optional.of(new RolloutVote(setup, arbiter(), !hasHeld));
      vote.get().start(this::onVoteChanged);
    }
    VoteStatus status =
        vote.map(own -> own.review(standing, offered, search)).orElse(VoteStatus.NONE);
    Optional<Duration> limit = vote.flatMap(RolloutVote::deadline);
    participant.onVote(status, vote.map(RolloutVote::weight).orElse(VoteStatus.Weight.NEUTRAL));
    hasHeld |= standing.holds() && limit.isEmpty();
    if (!quorum().equals(before)) {
      loop.execute(onChange);
    }
    return limit;
  }

  /** A JVM that is no member votes only where the voters run the meshes, and so do not need it. */
  private boolean isVoteDue(Standing standing) {
    return standing.isMember(setup.self().node())
        ? standing.needsVotes() || search.hasFound() || mayMissVoters(standing)
        : !hasHeld && search.hasFoundMesh();
  }

  /**
   * Whether a list or a setting keeps voters from starting apart, and no vote has yet shown that
   * all JVMs have the arbiter. This JVM may then be the first of a rollout, and cut off.
   * Hazelcast's list stays after the rollout, so it counts only until the record has been used.
   */
  private boolean mayMissVoters(Standing standing) {
    return !hasHeld
        && standing.rollout() == 0
        && !setup.links().equals(Links.NONE)
        && (setup
                .nodes()
                .filter(list -> !list.isDiscovered() || !standing.hasIssuedTokens())
                .isPresent()
            || setup.settings().get(MeshSettings.QUORUM_INITIAL_HOSTS) > 1);
  }

  private void onVoteChanged() {
    participant.review();
    onChange.run();
  }

  @Override
  public <T> Future<T> onLoop(Supplier<Future<T>> task) {
    return Scheduler.call(loop, scheduler.currentExecutor(), task);
  }

  @Override
  public Future<Void> prepareHandover() {
    return onLoop(() -> awaitSuccessor(scheduler.now()));
  }

  /**
   * Lets the last JVM with the arbiter wait for one without, which is ready before it shares the
   * vote.
   */
  private Future<Void> awaitSuccessor(Duration since) {
    Duration deadline = since.plus(setup.self().timeout().dividedBy(2));
    return quorum()
        .prepareHandover()
        .compose(
            prepared ->
                quorum().holds()
                        && quorum().voters().size() < 2
                        && search.mayFindAfter(since)
                        && scheduler.now().compareTo(deadline) < 0
                    ? scheduler.delay(SUCCESSOR_POLL).compose(due -> awaitSuccessor(since))
                    : Future.succeededFuture());
  }

  @Override
  public Future<Void> leave() {
    return onLoop(
        () -> {
          if (left.isEmpty()) {
            Promise<Void> done = Promise.promise();
            left = Optional.of(done.future());
            membership.close();
            Future.join(participant.leave(), vote.map(RolloutVote::leave).orElse(voteClosed))
                .<Void>mapEmpty()
                .onComplete(done);
          }
          return left.get();
        });
  }
}
