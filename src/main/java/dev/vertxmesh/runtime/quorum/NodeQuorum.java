package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Majority.Verdict;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The quorum of a Vert.x instance. A host uses {@link VotingQuorum}. The JVM of an application has
 * an {@link ApplicationRule}, and a node that does not vote follows {@link Majority}.
 */
public final class NodeQuorum implements Quorum, Shareable {

  private final Ports ports;
  private final Majority majority;
  private final Scheduler scheduler;
  private final Map<Runnable, Executor> listeners =
      Collections.synchronizedMap(new LinkedHashMap<>());
  private volatile Optional<Vote> vote = Optional.empty();
  private volatile Optional<ApplicationRule> application = Optional.empty();
  private volatile Runnable onLeft = () -> {};
  private volatile boolean hasReplica;

  /**
   * The quorum's dependencies on its node.
   *
   * @param hosts the nodes that share a registry with this one, and may be hosts
   * @param meshes the registry as far as this node knows it
   */
  public record Ports(
      Scheduler scheduler,
      Transport transport,
      Members members,
      Majority majority,
      Supplier<List<String>> hosts,
      Supplier<List<MeshRecord>> meshes) {

    public static Ports of(Vertx vertx, Scheduler scheduler) {
      Registry registry = Registry.of(vertx);
      return new Ports(
          scheduler,
          new EventBusClient(vertx),
          registry.membership(),
          Majority.of(vertx),
          () -> hostsOf(registry.membership()),
          registry.meshes()::cached);
    }

    private static List<String> hostsOf(Membership membership) {
      try {
        return membership.dataNodes();
      } catch (IllegalStateException leftCluster) {
        return List.of();
      }
    }
  }

  public NodeQuorum(Ports ports) {
    this.ports = ports;
    this.majority = ports.majority();
    this.scheduler = ports.scheduler();
  }

  public static NodeQuorum of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, NodeQuorum>getLocalMap(NodeQuorum.class.getName())
        .computeIfAbsent(
            "", absent -> new NodeQuorum(Ports.of(vertx, Scheduler.of(vertx, Ticker.sinceBoot()))));
  }

  public Ports ports() {
    return ports;
  }

  /** Announces, before {@link #join}, that this host will have a replica of the meshes. */
  public void expectReplica() {
    hasReplica = true;
  }

  /** Makes a host a voter, with its voter list in {@code directory}. */
  public static Future<Void> join(
      Vertx vertx, String host, Path directory, Settings settings, Consumer<QuorumLease> leases) {
    Membership membership = Registry.of(vertx).membership();
    String node = membership.localNode();
    String machine = membership.localHost();
    Duration timeout = settings.get(MeshSettings.QUORUM_TIMEOUT);
    return Blocking.run(vertx, () -> new VoterFile(vertx, directory, host, node, machine, timeout))
        .compose(
            file -> of(vertx).join(file.host(), membership.localAddress(), file, settings, leases));
  }

  /**
   * Makes this node a voter, on the caller's context.
   *
   * @param address where its member listens, as {@code host:port}
   * @param leases is called each time the quorum is extended
   */
  public Future<Void> join(
      Voter self,
      String address,
      VoterStore store,
      Settings settings,
      Consumer<QuorumLease> leases) {
    Vote joining = new Vote(self, address, store, settings, leases);
    vote = Optional.of(joining);
    return joining.start();
  }

  /**
   * Lets this JVM follow the rule of an application, on the caller's context. Completes without
   * waiting for quorum.
   *
   * @param onLeft is called once the JVM has given the quorum up
   */
  public Future<Void> join(ApplicationRule joining, Runnable onLeft) {
    if (application.isPresent()) {
      return Future.failedFuture(
          new IllegalStateException("this JVM has had a vote already; restart it to vote again"));
    }
    this.onLeft = onLeft;
    application = Optional.of(joining);
    return joining
        .start(this::notifyListeners)
        .onFailure(failure -> application = Optional.empty());
  }

  public Optional<ApplicationRule> applicationRule() {
    return application;
  }

  private Optional<Vote> vote() {
    return vote.isPresent() && vote.get().hasExpired() ? Optional.empty() : vote;
  }

  @Override
  public Registration keepVotingRules() {
    return vote().map(Vote::keep).orElse(() -> {});
  }

  /** Gives up the vote. The procs of this host must have exited, and its verticles stopped. */
  public Future<?> leave() {
    if (application.isPresent()) {
      return application.get().leave().andThen(left -> onLeft.run());
    }
    return vote().<Future<?>>map(Vote::stop).orElseGet(Future::succeededFuture);
  }

  /**
   * Declares an unreachable host dead, or all hosts of another cluster that has meshes in the
   * registry; false if there is none with this name or id.
   */
  public Future<Boolean> forget(String name) {
    return application
        .map(own -> own.onLoop(() -> forgetNow(name)))
        .orElseGet(() -> forgetNow(name));
  }

  private Future<Boolean> forgetNow(String name) {
    Optional<VotingQuorum> voting = voting();
    if (voting.isEmpty() && application.isPresent()) {
      // An arbiter removes an unreachable JVM unaided.
      return Future.succeededFuture(false);
    }
    if (voting.isEmpty()) {
      return majority.forget(name).onComplete(done -> notifyListeners());
    }
    return voting
        .get()
        .forget(name)
        .compose(
            isHost ->
                isHost
                    ? Future.succeededFuture(true)
                    : voting.get().forgetCluster(name, ports.meshes().get()));
  }

  /**
   * Returns no ids on loopback: on a single machine no other cluster can be unreachable, and the
   * voter list does not survive a reboot.
   */
  @Override
  public List<String> clusterIds() {
    return isLoopback() ? List.of() : rule().clusterIds();
  }

  @Override
  public String application() {
    return application.map(ApplicationRule::application).orElse("");
  }

  @Override
  public void onOffered(Set<String> meshes) {
    application.ifPresent(own -> own.onOffered(meshes));
  }

  private boolean isLoopback() {
    return vote().filter(own -> own.isLoopback).isPresent();
  }

  @Override
  public void onStoredMeshes(List<String> clusterIds) {
    vote().ifPresent(own -> own.voting.onStoredMeshes(clusterIds));
  }

  @Override
  public List<String> unreachableHosts() {
    if (application.isPresent()) {
      return rule().unreachableHosts();
    }
    return voting()
        .map(VotingQuorum::unreachableHosts)
        .orElseGet(
            () -> majority.verdict().unreachable().stream().map(Majority.Voter::name).toList());
  }

  @Override
  public List<String> unsyncedNodes() {
    return rule().unsyncedNodes();
  }

  Optional<VotingQuorum> voting() {
    if (application.isPresent()) {
      return application.get().voting();
    }
    return rule() instanceof VotingQuorum voting ? Optional.of(voting) : Optional.empty();
  }

  @Override
  public Quorum ofHosts() {
    return application.isPresent() ? majority : this;
  }

  private Quorum rule() {
    if (application.isPresent()) {
      return application.get().quorum();
    }
    Optional<Vote> own = vote();
    return own.isEmpty() ? majority : own.get().voting;
  }

  @Override
  public boolean holds() {
    return rule().holds();
  }

  @Override
  public boolean hasVote() {
    return rule().hasVote();
  }

  @Override
  public Future<Boolean> confirm() {
    return rule().confirm();
  }

  @Override
  public String reason() {
    return rule().reason();
  }

  @Override
  public List<String> voters() {
    return rule().voters();
  }

  @Override
  public List<String> replicas() {
    return rule().replicas();
  }

  @Override
  public Optional<String> roster() {
    return rule().roster();
  }

  @Override
  public boolean isMajority(Collection<String> nodes) {
    return rule().isMajority(nodes);
  }

  @Override
  public boolean awaitsCatchUp() {
    return rule().awaitsCatchUp();
  }

  @Override
  public void onCaughtUp(String roster) {
    rule().onCaughtUp(roster);
  }

  @Override
  public void onDiskState(boolean failing) {
    rule().onDiskState(failing);
  }

  @Override
  public boolean isDead(String node) {
    return rule().isDead(node);
  }

  @Override
  public boolean hasStopped(String node) {
    return rule().hasStopped(node);
  }

  @Override
  public boolean isForgotten(String node) {
    return rule().isForgotten(node);
  }

  @Override
  public Optional<Duration> fencedFor(String node) {
    return rule().fencedFor(node);
  }

  @Override
  public boolean fencesItself(String node) {
    return rule().fencesItself(node);
  }

  @Override
  public boolean mayStillControl(String node) {
    // On one machine, a node that no voter list has named ran before the last reboot.
    return rule().mayStillControl(node) && (rule().fencesItself(node) || !isLoopback());
  }

  @Override
  public Optional<TokenCeiling> tokenCeiling() {
    return rule().tokenCeiling();
  }

  @Override
  public Optional<DurableEntries> durableEntries() {
    return rule().durableEntries();
  }

  @Override
  public Future<Void> prepareHandover() {
    return application
        .map(ApplicationRule::prepareHandover)
        .orElseGet(() -> rule().prepareHandover());
  }

  @Override
  public boolean isStandby() {
    return rule().isStandby();
  }

  @Override
  public void onFailing(String mesh, boolean isFailing) {
    application.ifPresent(own -> own.onFailing(mesh, isFailing));
  }

  @Override
  public Future<?> review() {
    return rule().review();
  }

  @Override
  public Registration watch(Runnable listener) {
    listeners.put(listener, scheduler.currentExecutor());
    Registration members = majority.watch(listener);
    return () -> {
      listeners.remove(listener);
      members.close();
    };
  }

  private void notifyListeners() {
    listeners.forEach(
        (listener, caller) ->
            caller.execute(
                () -> {
                  if (listeners.containsKey(listener)) {
                    listener.run();
                  }
                }));
  }

  /** The participation of this host in the voting quorum, and its entry for {@link Majority}. */
  private final class Vote {

    private final VoterStore store;
    private final Voter self;
    private final boolean isLoopback;
    private final Majority.Voter entry;
    private final VotingQuorum voting;
    private final Consumer<QuorumLease> leases;
    private final List<Registration> watches = new ArrayList<>();
    private volatile Optional<Duration> expiresAt = Optional.empty();
    private volatile boolean kept;
    private Future<?> pendingRefresh = Future.succeededFuture();
    private Verdict notified = majority.verdict();

    Vote(
        Voter self,
        String address,
        VoterStore store,
        Settings settings,
        Consumer<QuorumLease> leases) {
      this.store = store;
      this.self = self;
      this.isLoopback = HostLock.isLoopback(self.machine());
      this.leases = leases;
      this.entry = new Majority.Voter(self.name(), self.node(), address, self.startedAt());
      this.voting =
          new VotingQuorum(
              self,
              scheduler,
              Heartbeats.OverTransport.of(ports.transport(), self, SeatRules.ON_DISK),
              ports.hosts(),
              store,
              new HostRole(self, store, settings));
    }

    Future<Void> start() {
      voting.useReplica(hasReplica);
      voting.onExtended(this::onExtended);
      watches.add(voting.watch(NodeQuorum.this::notifyListeners));
      watches.add(ports.members().watch(this::onMembership));
      watches.add(scheduler.every(Voter.heartbeatInterval(self.timeout()), this::onTick)::run);
      return Future.all(majority.join(entry).compose(joined -> refreshVerdict()), voting.start())
          .mapEmpty();
    }

    /**
     * Stops voting. The voting quorum answers queries for one more timeout, during which the
     * controllers of this host are handed over.
     */
    Future<?> stop() {
      watches.forEach(Registration::close);
      expiresAt = Optional.of(scheduler.now().plus(self.timeout()));
      return Future.join(voting.leave(), majority.leave(entry)).eventually(store::close);
    }

    Registration keep() {
      kept = true;
      return () -> {
        expiresAt.ifPresent(
            earlier -> expiresAt = Optional.of(scheduler.now().plus(self.timeout())));
        kept = false;
      };
    }

    boolean hasExpired() {
      return !kept && expiresAt.isPresent() && scheduler.now().compareTo(expiresAt.get()) >= 0;
    }

    private void onExtended() {
      if (voting().isPresent()) {
        leases.accept(voting.lease(ports.meshes()));
      }
    }

    private void onMembership(MembershipChange change) {
      if (change.data()) {
        voting.onMembership(change.addressesForgotten());
      }
      if (change.entriesForgotten()) {
        majority.join(entry);
      }
    }

    private void onTick() {
      Verdict known = majority.verdict();
      Set<String> present = new HashSet<>();
      known.present().forEach(host -> present.add(host.node()));
      boolean isCurrent =
          known.unreachable().isEmpty() && present.equals(new HashSet<>(ports.hosts().get()));
      if (pendingRefresh.isComplete() && !isCurrent) {
        pendingRefresh = refreshVerdict();
      }
    }

    private Future<?> refreshVerdict() {
      return majority.refreshVerdict().onSuccess(this::onVerdict);
    }

    private void onVerdict(Verdict verdict) {
      verdict.unreachable().stream()
          .filter(lost -> voting.fencedFor(lost.node()).isPresent())
          .forEach(majority::leave);
      if (!verdict.equals(notified)) {
        notified = verdict;
        notifyListeners();
      }
    }
  }
}
