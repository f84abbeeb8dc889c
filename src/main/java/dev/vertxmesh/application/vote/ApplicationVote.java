package dev.vertxmesh.application.vote;

import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.ApplicationRule;
import dev.vertxmesh.runtime.quorum.FailureDetector;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import dev.vertxmesh.runtime.quorum.Listing;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.runtime.quorum.NodeSource;
import dev.vertxmesh.runtime.quorum.QuorumState;
import dev.vertxmesh.runtime.quorum.Voter;
import dev.vertxmesh.runtime.quorum.VotingQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The vote of an application host. It supplies a {@link VotingQuorum} with the evidence that
 * replaces a disk, and passes its deadline on to the fence of this JVM. It must be created on the
 * loop of the quorum.
 */
final class ApplicationVote implements ApplicationRule, VotingQuorum.Observer {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationVote.class);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  private final Voter self;
  private final NodeQuorum.Ports ports;
  private final Scheduler scheduler;
  private final Executor loop;
  private final Optional<NodeSource> nodes;
  private final QuorumFence fence;
  private final Consumer<QuorumState> ticks;
  private final LocalProcesses processes;
  private final Optional<NamedHeartbeats> named;
  private final Optional<UnnamedPeers> unnamed;
  private final VotingQuorum voting;

  /** Until when the JVMs that run its meshes may find this one, before it founds a cluster. */
  private Duration foundsAt;

  private volatile String application;
  private volatile List<String> offered = List.of();
  private Registration membership = () -> {};
  private Optional<Future<Void>> left = Optional.empty();
  private Duration granted = FailureDetector.NEVER;
  private Duration nextWarning;
  private boolean foundsWithoutList;

  /** {@code ticks} is called before each round of heartbeats. */
  ApplicationVote(
      Voter self,
      NodeQuorum.Ports ports,
      Heartbeats heartbeats,
      Settings settings,
      Optional<NodeSource> nodes,
      QuorumFence fence,
      Consumer<QuorumState> ticks) {
    this.application = settings.get(MeshSettings.APPLICATION);
    this.self = self.of(application);
    this.ports = ports;
    this.scheduler = ports.scheduler();
    this.loop = scheduler.currentExecutor();
    this.nodes = nodes;
    this.fence = fence;
    this.ticks = ticks;
    this.foundsAt = scheduler.now().plus(self.timeout().dividedBy(3));
    this.processes = new LocalProcesses(self.machine());
    this.named =
        application.isEmpty()
            ? Optional.empty()
            : Optional.of(new NamedHeartbeats(application, heartbeats));
    this.unnamed = named.map(own -> new UnnamedPeers(ports.transport(), loop));
    this.voting =
        VotingQuorum.ofApplication(
            this.self,
            scheduler,
            named.isPresent() ? named.get() : heartbeats,
            ports.hosts(),
            settings);
    postponeWarning();
  }

  @Override
  public VotingQuorum quorum() {
    return voting;
  }

  @Override
  public Optional<VotingQuorum> voting() {
    return Optional.of(voting);
  }

  /** The name of the application, unless the voter list has a JVM without it. Thread-safe. */
  @Override
  public String application() {
    return application;
  }

  @Override
  public void onOffered(Set<String> meshes) {
    offered = List.copyOf(meshes);
  }

  /**
   * Waits for no other cluster or listed node, because this JVM already shares the meshes through
   * an arbiter.
   */
  void foundWithoutDelay() {
    foundsWithoutList = true;
    foundsAt = FailureDetector.NEVER;
  }

  private void onUnnamedPeer(String node) {
    voting.update(state -> named.orElseThrow().include(node));
  }

  @Override
  public Future<Void> start(Runnable onChange) {
    voting.watch(onChange);
    voting.useReplica(true);
    voting.observe(this);
    voting.update(this::expectList);
    membership = ports.members().watch(change -> loop.execute(() -> onMembership(change)));
    return voting.open().onFailure(failure -> membership.close());
  }

  private void onMembership(MembershipChange change) {
    if (left.isEmpty()) {
      voting.onMembersChanged();
      if (change.data()) {
        voting.onMembership(change.addressesForgotten());
      }
    }
  }

  @Override
  public Future<Void> leave() {
    return onLoop(
        () -> {
          if (left.isEmpty()) {
            fence.revoke();
            left = Optional.of(voting.leave());
            membership.close();
          }
          return left.get();
        });
  }

  @Override
  public <T> Future<T> onLoop(Supplier<Future<T>> task) {
    return Scheduler.call(loop, scheduler.currentExecutor(), task);
  }

  @Override
  public void onTick(QuorumState state) {
    ticks.accept(state);
    state.roster().unreachableVoters().stream()
        .filter(processes::hasExited)
        .forEach(voter -> state.departures().onExited(voter.node()));
    unnamed.ifPresent(search -> search.onTick(state, offered, this::onUnnamedPeer));
    state.departures().onForeignClusters(foreignClusters());
    state
        .roster()
        .setExpected(
            !state.peers().hasPassed(foundsAt)
                && ports.meshes().get().stream().anyMatch(this::mayRunOnAPeer));
    warn(state);
  }

  /**
   * Whether a member controls a mesh that this JVM may be about to share. It does not answer
   * heartbeats at once if an update adds or removes a name, or removes an arbiter.
   */
  private boolean mayRunOnAPeer(MeshRecord mesh) {
    String owner = mesh.application().orElse(self.application());
    return mesh.failsOver()
        && !mesh.hasEnded()
        && (named.isEmpty() || owner.equals(self.application()))
        && (offered.isEmpty() || offered.contains(mesh.name()))
        && ports.hosts().get().contains(mesh.node());
  }

  /** The nodes of the listed controllers in the other clusters of this application, by cluster. */
  private Map<String, List<String>> foreignClusters() {
    List<String> own = voting.clusterIds();
    Map<String, List<String>> controllers = new LinkedHashMap<>();
    Set<String> strangers = new HashSet<>();
    for (MeshRecord mesh : ports.meshes().get()) {
      if (mesh.offerKind().isPresent() && mesh.isForeignTo(own)) {
        String cluster = mesh.clusterId().orElseThrow();
        controllers.computeIfAbsent(cluster, first -> new ArrayList<>()).add(mesh.node());
        if (!mayContinue(mesh)) {
          strangers.add(cluster);
        }
      }
    }
    controllers.keySet().removeAll(strangers);
    return controllers;
  }

  /** Whether the mesh is this application's, perhaps from before it gained or lost its name. */
  private boolean mayContinue(MeshRecord mesh) {
    String owner = mesh.application().orElse("");
    return owner.equals(self.application())
        || ((owner.isEmpty() || named.isEmpty())
            && offered.contains(mesh.name())
            && !ports.hosts().get().contains(mesh.node()));
  }

  private void warn(QuorumState state) {
    Optional<String> problem =
        state.lease().holds()
            ? state.nodes().defect()
            : Optional.of("no quorum, " + voting.reason());
    if (problem.isEmpty() || state.roster().isLeaving() || state.awaitsAdmission()) {
      postponeWarning();
    } else if (state.peers().hasPassed(nextWarning)) {
      nextWarning = scheduler.now().plus(WARNING_INTERVAL);
      LOG.warn("host {}: {}", self.name(), problem.get());
    }
  }

  private void postponeWarning() {
    nextWarning = scheduler.now().plus(self.timeout().multipliedBy(2).dividedBy(3));
  }

  @Override
  public void onChange(QuorumState state) {
    Duration deadline = state.lease().deadline();
    if (state.roster().isLeaving() || state.peers().hasPassed(deadline)) {
      fence.revoke();
    } else if (!deadline.equals(granted)) {
      if (state.peers().hasPassed(granted)) {
        // The clock of the fence may have stood still while the machine was suspended.
        fence.revoke();
      }
      // The fence's clock is read first, so that a pause between the readings shortens the tenure.
      fence.extend(fence.now().plus(deadline.minus(scheduler.now())));
    }
    granted = deadline;
    application = state.nodes().sharesVoters() ? "" : self.application();
    named.ifPresent(heartbeats -> heartbeats.review(state));
    processes.watch(state.roster().listed());
    expectList(state);
    if (nodes.isPresent() && state.nodes().beginRequest(state.lease().holds())) {
      loop.execute(this::readNodes);
    }
  }

  private void expectList(QuorumState state) {
    if (nodes.isPresent() && (!foundsWithoutList || state.roster().get().isPresent())) {
      state.nodes().expect(nodes.get().unread());
    }
  }

  private void readNodes() {
    Future<Listing> listing = Scheduler.call(loop, loop, nodes.orElseThrow().reader());
    scheduler
        .within(self.timeout(), "it", listing)
        .onComplete(
            found -> voting.update(state -> state.nodes().onAnswer(found)),
            failure ->
                voting.update(state -> state.nodes().onFailure(ReplyFailures.describe(failure))));
  }
}
