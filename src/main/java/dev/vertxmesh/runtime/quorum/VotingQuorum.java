package dev.vertxmesh.runtime.quorum;

import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.QuorumLease;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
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
 * The quorum of a voting host: exchanges heartbeats, and stores each roster before it acts on it.
 * Queries are safe from any thread; everything else belongs to the scheduler's event loop.
 */
public final class VotingQuorum implements Quorum {

  private static final Logger LOG = LoggerFactory.getLogger(VotingQuorum.class);

  private final Voter self;
  private final Scheduler scheduler;
  private final Heartbeats heartbeats;
  private final Executor loop;
  private final Supplier<List<String>> hosts;
  private final VoterStore store;
  private final Duration requestTimeout;
  private final VoterRole role;
  private final QuorumState state;
  private final PeriodicTask ticks;
  private final Map<Runnable, Executor> listeners = new LinkedHashMap<>();
  private final List<Runnable> awaitingDisk = new ArrayList<>();
  private final List<Confirmation> confirmations = new ArrayList<>();
  private final Set<String> greeted = new HashSet<>();

  /** The node on which each host name last voted, so that a removed host can be forgotten. */
  private final Map<String, String> lastNodes = new HashMap<>();

  private final Promise<Void> confirmed = Promise.promise();
  private Optional<Promise<Void>> left = Optional.empty();
  private Runnable onExtended = () -> {};
  private Observer observer = new Observer() {};
  private Answers published = new Answers(false, "", List.of(), List.of());
  private String storedDigest = "";
  private Duration storedAt = FailureDetector.NEVER;
  private Duration askedAllAt = FailureDetector.NEVER;
  private boolean saving;
  private boolean diskFailed;
  private boolean stopped;

  /** Follows the state, under the lock of the quorum. */
  public interface Observer {

    /** Called before each round of heartbeats. */
    default void onTick(QuorumState state) {}

    /** Called when the state may have changed, before another host learns of that. */
    default void onChange(QuorumState state) {}
  }

  /** A caller that waits for the quorum to be extended to {@code deadline}. */
  private record Confirmation(Duration deadline, Executor caller, Promise<Boolean> result) {}

  /** Listeners are called when one of these changes. */
  private record Answers(boolean holds, String digest, List<String> voters, List<String> fenced) {}

  /**
   * Creates a host that does not vote yet.
   *
   * @param scheduler its clock must keep running while the machine is suspended
   * @param hosts the nodes that share a registry with this one, and may be hosts
   */
  VotingQuorum(
      Voter self,
      Scheduler scheduler,
      Heartbeats heartbeats,
      Supplier<List<String>> hosts,
      VoterStore store,
      VoterRole role) {
    this.self = self;
    this.scheduler = scheduler;
    this.heartbeats = heartbeats;
    this.loop = scheduler.currentExecutor();
    this.hosts = hosts;
    this.store = store;
    this.requestTimeout = self.timeout().dividedBy(3);
    this.role = role;
    this.state = role.newState(scheduler.now());
    Duration interval = Voter.heartbeatInterval(self.timeout());
    this.ticks = new PeriodicTask(scheduler, () -> interval, (due, now) -> onTimer());
  }

  /** Creates the vote of an application's JVM, which has no disk. */
  public static VotingQuorum ofApplication(
      Voter self,
      Scheduler scheduler,
      Heartbeats heartbeats,
      Supplier<List<String>> hosts,
      Settings settings) {
    return new VotingQuorum(
        self,
        scheduler,
        heartbeats,
        hosts,
        new VoterStore.None(),
        new ApplicationRole(self, settings));
  }

  /** Starts voting. Completes once this host has quorum, or after a short timeout. */
  public Future<Void> start() {
    return open()
        .compose(
            open ->
                scheduler.within(requestTimeout, "quorum", confirmed.future()).recover(this::warn));
  }

  /** Starts voting. Completes once the first heartbeats are sent. */
  public synchronized Future<Void> open() {
    store.restored().ifPresent(state()::restore);
    return heartbeats
        .open(this::onRequest)
        .andThen(
            open -> {
              if (open.succeeded()) {
                startTicks();
              }
            });
  }

  private synchronized void startTicks() {
    if (!stopped) {
      ticks.start();
      tick();
    }
  }

  private synchronized Future<Void> warn(Throwable late) {
    if (!state().lease().holds()) {
      LOG.warn("host {} starts without quorum: {}", self.name(), role.reason(state));
    }
    return Future.succeededFuture();
  }

  /** Gives up the vote of this host, whose procs must have exited, and stops the heartbeats. */
  public synchronized Future<Void> leave() {
    Promise<Void> removed = Promise.promise();
    left = Optional.of(removed);
    state().roster().leave();
    advance();
    return scheduler
        .within(requestTimeout, "leaving the voter list", removed.future())
        .transform(done -> stop(done.succeeded()));
  }

  private synchronized Future<Void> stop(boolean isRemoved) {
    stopped = true;
    ticks.stop();
    answerConfirmations();
    return role.onStopped(state(), isRemoved, heartbeats).transform(done -> heartbeats.close());
  }

  /** Has a list of nodes that depends on the members read again, at the next step. */
  public synchronized void onMembersChanged() {
    state.nodes().onMembersChanged();
  }

  /** Reacts to a host that has joined or left, or to a merge. */
  public synchronized void onMembership(boolean addressesForgotten) {
    if (addressesForgotten) {
      heartbeats.reopen().onFailure(failure -> LOG.warn("cannot receive heartbeats", failure));
    }
    if (addressesForgotten || (ticks.isRunning() && !state().peers().isLarge())) {
      tick();
    }
  }

  /** Sets whether changes of the voter list wait for this host's replica of the meshes. */
  public synchronized void useReplica(boolean present) {
    state.reconfiguration().useReplica(present);
  }

  @Override
  public synchronized boolean awaitsCatchUp() {
    return ticks.isRunning() && state().reconfiguration().isBehind();
  }

  /**
   * Admits the waiting JVMs if no other voter is left, and gives them time to make their offers.
   */
  @Override
  public synchronized Future<Void> prepareHandover() {
    if (!holds() || voters().size() > 1 || !state.roster().reachesUnlistedHost()) {
      return Future.succeededFuture();
    }
    return Scheduler.call(loop, scheduler.currentExecutor(), this::admitAll);
  }

  private Future<Void> admitAll() {
    Promise<Void> admitted = Promise.promise();
    Registration watch =
        watch(
            () -> {
              if (hasSettledWithOthers()) {
                admitted.tryComplete();
              }
            });
    update(current -> current.reconfiguration().admitAll());
    return scheduler
        .within(requestTimeout, "the admission", admitted.future())
        .andThen(done -> watch.close())
        .transform(done -> scheduler.delay(Voter.heartbeatInterval(self.timeout())));
  }

  private synchronized boolean hasSettledWithOthers() {
    return voters().size() > 1 && state.roster().get().orElseThrow().lists().size() == 1;
  }

  @Override
  public void onCaughtUp(String roster) {
    loop.execute(() -> caughtUp(roster));
  }

  /**
   * Records the catch-up and sends heartbeats at once, so that the last host to catch up settles
   * the list without waiting for a tick.
   */
  private synchronized void caughtUp(String roster) {
    state().reconfiguration().onCaughtUp(roster);
    advance();
    announce();
  }

  @Override
  public synchronized void onDiskState(boolean failing) {
    state.reconfiguration().onDiskState(failing);
  }

  /** Sets the listener that is called whenever the {@link #lease} is extended. */
  public void onExtended(Runnable listener) {
    onExtended = listener;
  }

  public synchronized void observe(Observer next) {
    observer = next;
  }

  /** Applies an input to the state, and acts on it. */
  public synchronized void update(Consumer<QuorumState> input) {
    input.accept(state());
    advance();
  }

  /** Declares the unreachable hosts with this name dead; false if there is none. */
  public synchronized Future<Boolean> forget(String host) {
    List<String> nodes = new ArrayList<>();
    state().roster().unreachableVoters().stream()
        .filter(voter -> voter.name().equals(host))
        .forEach(voter -> nodes.add(voter.node()));
    Optional.ofNullable(lastNodes.get(host))
        .filter(node -> !state.peers().isReachable(node) && !hasLiveness(node, Liveness.FORGOTTEN))
        .ifPresent(nodes::add);
    nodes.forEach(node -> declare(node, Liveness.FORGOTTEN));
    return whenStored(() -> !nodes.isEmpty());
  }

  /** Declares the hosts of another cluster dead; false if none of {@code meshes} belongs to it. */
  public synchronized Future<Boolean> forgetCluster(String id, List<MeshRecord> meshes) {
    List<MeshRecord> clusterMeshes =
        meshes.stream()
            .filter(role::decidesOn)
            .filter(
                mesh -> mesh.clusterId().equals(Optional.of(id)) && mesh.isForeignTo(clusterIds()))
            .toList();
    if (clusterMeshes.isEmpty()) {
      return Future.succeededFuture(false);
    }
    clusterMeshes.stream()
        .map(MeshRecord::node)
        .filter(node -> !state().peers().isMember(node))
        .forEach(node -> state.roster().declare(node, Liveness.FORGOTTEN));
    absorb(List.of(id));
    return whenStored(() -> true);
  }

  @Override
  public void onStoredMeshes(List<String> clusterIds) {
    if (store.restored().isEmpty() && !store.isDamaged()) {
      scheduler.execute(() -> absorb(clusterIds));
    }
  }

  private synchronized void absorb(List<String> clusterIds) {
    state().roster().absorb(clusterIds);
    advance();
  }

  synchronized void declare(String node, Liveness liveness) {
    state().roster().declare(node, liveness);
    advance();
  }

  private QuorumState state() {
    return state.at(scheduler.now(), hosts.get());
  }

  // Heartbeats

  private synchronized void onTimer() {
    if (!role.skipsRound(this::state, askedAllAt)) {
      tick();
    }
  }

  private synchronized void tick() {
    if (!ticks.isRunning()) {
      return;
    }
    greeted.clear();
    state().roster().unreachableVoters().forEach(this::checkLock);
    observer.onTick(state);
    if (published.holds() && !state.lease().holds()) {
      publish();
    }
    if (isStored()) {
      if (diskFailed && !saving) {
        save();
      }
      sendHeartbeats();
    }
    advance();
  }

  /**
   * Checks whether an unreachable voter on this machine has crashed. Its roster is read after its
   * lock, because a host that has restarted stores its roster before it votes again.
   */
  private void checkLock(Voter voter) {
    store
        .hasReleasedLock(voter)
        .onSuccess(
            released ->
                store.rosterOf(voter).onSuccess(theirs -> onNeighbour(voter, released, theirs)));
  }

  private synchronized void onNeighbour(Voter voter, boolean released, Optional<Roster> theirs) {
    // A host on this machine may have changed the list unnoticed.
    theirs.ifPresent(state().roster()::merge);
    if (released) {
      state.roster().declare(voter.node(), Liveness.CRASHED);
    }
    if (released || theirs.isPresent()) {
      advance();
    }
  }

  private void announce() {
    if (ticks.isRunning() && isStored() && state.roster().propagatesChanges()) {
      sendHeartbeats();
    }
  }

  /**
   * Sends a heartbeat to every other member. The requests share one timestamp, so their replies
   * extend the quorum and each lease only once.
   */
  private void sendHeartbeats() {
    Duration now = scheduler.now();
    askedAllAt = now;
    state.peers().otherMembers().forEach(node -> ask(node, now));
  }

  private void ask(String node, Duration askedAt) {
    heartbeats
        .ask(node, state.request(node), requestTimeout)
        .onComplete(reply -> onReply(reply, askedAt), failure -> onFailure(node, askedAt, failure));
  }

  private synchronized void onReply(Heartbeat reply, Duration askedAt) {
    if (state().ignores(reply.from().node())) {
      return;
    }
    boolean isRoutine = state.isRoutine(reply) && isStored();
    state.onReply(reply, askedAt);
    if (isRoutine) {
      boolean wasConfirmed = isRosterConfirmed();
      count(state.lease()::recount);
      // This confirmation proves that a removed host is fenced, for which a failover is waiting.
      if (!wasConfirmed && isRosterConfirmed() && ticks.isRunning()) {
        publish();
      }
    } else {
      advance();
    }
  }

  /** Whether a majority has answered heartbeats that were sent since the roster was stored. */
  private boolean isRosterConfirmed() {
    return state.lease().deadline().minus(self.timeout()).compareTo(storedAt) >= 0;
  }

  private synchronized void onFailure(String node, Duration askedAt, Throwable failure) {
    if (ReplyFailures.hasNoConsumer(failure)) {
      state().onNoHandler(node, askedAt);
      advance();
    }
  }

  private synchronized Future<Heartbeat> onRequest(Heartbeat request) {
    String node = request.from().node();
    if (!state().peers().isMember(node)) {
      throw ErrorCode.UNAVAILABLE.because(
          "host %s is not a cluster member on host %s"
              .formatted(request.from().name(), self.name()));
    }
    if (state.ignores(node)) {
      throw ErrorCode.UNAVAILABLE.because(
          "host %s has missed the timeout on host %s"
              .formatted(request.from().name(), self.name()));
    }
    Optional<Heartbeat> lastWord = stopped ? role.replyOnceStopped(state) : Optional.empty();
    if (lastWord.isPresent()) {
      return Future.succeededFuture(lastWord.get());
    }
    state.onRequest(request);
    if (!isStored()) {
      advance();
    } else if (state.roster().propagatesChanges()
        && !state.roster().hasVote(node)
        && greeted.add(node + request.digest())) {
      ask(node, scheduler.now());
    }
    return whenStored(() -> state.reply(node));
  }

  private void advance() {
    if (!ticks.isRunning()) {
      return;
    }
    if (isStored()) {
      count(state::advance);
    } else {
      observer.onChange(state);
    }
    publish();
    if (!isStored() && !saving) {
      save();
    }
  }

  private void count(Runnable step) {
    Duration before = state.lease().deadline();
    step.run();
    observer.onChange(state);
    if (!state.lease().deadline().equals(before)) {
      scheduler.execute(onExtended);
    }
    answerConfirmations();
  }

  private void answerConfirmations() {
    for (Confirmation waiting : List.copyOf(confirmations)) {
      boolean holds = state.lease().holds();
      if (!holds
          || !ticks.isRunning()
          || state.lease().deadline().compareTo(waiting.deadline()) >= 0) {
        confirmations.remove(waiting);
        waiting.caller().execute(() -> waiting.result().complete(holds));
      }
    }
  }

  private void publish() {
    Answers answers =
        new Answers(
            state.lease().holds(),
            state.roster().digest(),
            state.roster().reachableVoters(),
            state.fencedNodes());
    if (!answers.holds()) {
      state.fencing().noteOutage();
    }
    if (answers.holds() && !published.holds()) {
      LOG.info("{} has quorum", role.subject());
      scheduler.execute(confirmed::tryComplete);
    } else if (!answers.holds() && published.holds() && left.isEmpty()) {
      LOG.warn("{} has lost quorum: {}", role.subject(), role.reason(state));
    }
    if (!answers.equals(published)) {
      published = answers;
      listeners.forEach((listener, caller) -> caller.execute(listener));
    }
    if (left.isPresent() && isStored() && state.roster().hasLeft()) {
      scheduler.execute(left.get()::tryComplete);
    }
  }

  // The disk

  private boolean isStored() {
    return storedDigest.equals(state.roster().digest());
  }

  private <T> Future<T> whenStored(Supplier<T> result) {
    if (isStored()) {
      return Future.succeededFuture(result.get());
    }
    Promise<T> promise = Promise.promise();
    awaitingDisk.add(() -> whenStored(result).onComplete(promise));
    return promise.future();
  }

  private void save() {
    Roster roster = state.roster().get().orElseThrow();
    saving = true;
    scheduler
        .within(
            requestTimeout,
            "the write",
            store.save(new Stored(self, roster, Optional.of(state.roster().former()))))
        .onComplete(saved -> onSaved(roster, Optional.ofNullable(saved.cause())));
  }

  /**
   * Continues after a write of the roster. A host whose disk fails keeps voting, so that its meshes
   * keep running, and retries the write at each tick.
   */
  private synchronized void onSaved(Roster roster, Optional<Throwable> failure) {
    if (failure.isPresent() && !diskFailed) {
      LOG.error(
          "host {} cannot store the voter list; repair its disk before it restarts: {}",
          self.name(),
          failure.get().getMessage());
    }
    diskFailed = failure.isPresent();
    saving = false;
    boolean isNew = !storedDigest.equals(roster.digest());
    storedDigest = roster.digest();
    roster.listed().forEach(voter -> lastNodes.put(voter.name(), voter.node()));
    if (storedDigest.equals(state().roster().digest()) && isNew) {
      storedAt = scheduler.now();
      if (roster.lists().size() == 1) {
        role.logSettled(roster, left.isPresent());
      }
      List<Runnable> waiting = List.copyOf(awaitingDisk);
      awaitingDisk.clear();
      waiting.forEach(Runnable::run);
      announce();
    }
    advance();
  }

  // Queries

  /**
   * Returns the lease that this host can grant its procs now.
   *
   * @param meshes the registry as far as it is known; only read while a host is missing heartbeats
   */
  public synchronized QuorumLease lease(Supplier<List<MeshRecord>> meshes) {
    List<String> suspects = state().peers().suspects();
    List<MeshRecord> known =
        suspects.isEmpty() || !state.lease().holds() ? List.of() : meshes.get();
    return new QuorumLease(
        state.lease().deadline(),
        known.stream()
            .filter(mesh -> mesh.takeovers().isPresent() && mesh.isRunning())
            .filter(mesh -> suspects.contains(mesh.node()) && !mesh.isForeignTo(clusterIds()))
            .map(MeshRecord::name)
            .toList());
  }

  synchronized List<Voter> unreachable() {
    return state().roster().unreachableVoters();
  }

  @Override
  public List<String> unreachableHosts() {
    return VoterRole.names(unreachable());
  }

  @Override
  public synchronized List<String> unsyncedNodes() {
    return state().fencing().unsynced();
  }

  @Override
  public synchronized List<String> clusterIds() {
    return state.roster().get().map(Roster::clusterIds).orElse(List.of());
  }

  @Override
  public synchronized boolean holds() {
    return state().lease().holds();
  }

  @Override
  public synchronized boolean hasVote() {
    return holds()
        && state.roster().get().orElseThrow().lists().stream()
            .allMatch(list -> list.contains(self.node()));
  }

  @Override
  public synchronized Future<Boolean> confirm() {
    if (!ticks.isRunning()) {
      return Future.succeededFuture(holds());
    }
    Promise<Boolean> result = Promise.promise();
    confirmations.add(
        new Confirmation(
            scheduler.now().plus(self.timeout()), scheduler.currentExecutor(), result));
    scheduler.execute(this::tick);
    return result.future();
  }

  @Override
  public synchronized String reason() {
    return role.reason(state());
  }

  @Override
  public synchronized List<String> voters() {
    return state().roster().reachableVoters();
  }

  @Override
  public synchronized List<String> replicas() {
    return state().roster().replicas();
  }

  @Override
  public synchronized Optional<String> roster() {
    return Optional.of(isStored() ? storedDigest : "");
  }

  @Override
  public synchronized boolean isMajority(Collection<String> nodes) {
    return state().roster().isMajority(nodes);
  }

  @Override
  public synchronized boolean isDead(String node) {
    return state().fencing().isDead(Members.memberOf(node));
  }

  @Override
  public synchronized boolean hasStopped(String node) {
    return hasLiveness(Members.memberOf(node), Liveness.STOPPED);
  }

  @Override
  public synchronized boolean isForgotten(String node) {
    return hasLiveness(Members.memberOf(node), Liveness.FORGOTTEN);
  }

  private boolean hasLiveness(String node, Liveness liveness) {
    return state().roster().get().filter(known -> known.liveness(node) == liveness).isPresent();
  }

  @Override
  public synchronized Optional<Duration> fencedFor(String node) {
    return state().fencedFor(Members.memberOf(node));
  }

  @Override
  public synchronized boolean fencesItself(String node) {
    return role.fencesItself(state, Members.memberOf(node));
  }

  @Override
  public synchronized boolean mayStillControl(String node) {
    return state().fencing().hasExited(node)
        ? !state.peers().hasDeparted(node)
        : state.fencedFor(node).isEmpty();
  }

  /** Does nothing, because every query reads the current membership. */
  @Override
  public Future<?> review() {
    return Future.succeededFuture();
  }

  @Override
  public synchronized Registration watch(Runnable listener) {
    listeners.put(listener, scheduler.currentExecutor());
    return () -> unwatch(listener);
  }

  private synchronized void unwatch(Runnable listener) {
    listeners.remove(listener);
  }
}
