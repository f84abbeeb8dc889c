package dev.vertxmesh.application.client;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.StoredRanks;
import dev.vertxmesh.application.client.MeshClient.Request;
import dev.vertxmesh.application.client.messaging.ActorMessenger;
import dev.vertxmesh.application.client.messaging.CallQueue;
import dev.vertxmesh.application.client.messaging.Destination;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks.Running;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.subscription.Subscription;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The state that all handles of one mesh share on this node: where its ranks run, and the messenger
 * that sends to them. Thread-safe.
 */
public final class MeshClientState implements Destination {

  /** How long a controller holds a query for ranks that do not run yet. */
  private static final Duration LONG_POLL_WAIT = Duration.ofSeconds(3);

  /** The size of a mesh with keys for its senders, which never wait to learn that it has grown. */
  private static final int KEYED_SIZE = 1 << 30;

  private final MeshClient client;
  private final StoredRanks storedRanks = new StoredRanks();
  private final Duration askTimeout;
  private final boolean keyed;
  private final boolean onDemand;
  private final String givenName;

  private volatile MeshRecord record;
  private volatile Region whole;

  /** The hosts or procs in rank order, all with the same number of ranks. Restarts replace them. */
  private volatile List<String> members;

  /** Created by the first message. */
  private volatile ActorMessenger messenger;

  private volatile CallQueue calls;
  private volatile KeyClient keys;

  /** Whether the name now belongs to a mesh to which the handles of this one do not refer. */
  private volatile boolean superseded;

  MeshClientState(MeshClient client, MeshRecord record) {
    this.client = client;
    this.askTimeout = client.settings().get(MeshSettings.ASK_TIMEOUT);
    this.record = record;
    this.keyed = record.isKeyed();
    this.onDemand = record.isOnDemand();
    this.givenName = OfferKind.givenName(record.type(), record.name());
    this.whole = Region.of(record.extent());
    this.members = record.members();
  }

  public MeshClient client() {
    return client;
  }

  @Override
  public String name() {
    return record.name();
  }

  /** The name without the id of a JVM, as the application has given it. */
  public String givenName() {
    return givenName;
  }

  public boolean isKeyed() {
    return keyed;
  }

  @Override
  public boolean isOnDemand() {
    return onDemand;
  }

  public boolean isSuperseded() {
    return superseded;
  }

  public MeshKind kind() {
    return record.kind();
  }

  @Override
  public long epoch() {
    return record.epoch();
  }

  public MeshRecord record() {
    return record;
  }

  /** Whether {@code other} is the record of the same mesh, and not of a later one of its name. */
  public boolean hasSameEpoch(MeshRecord other) {
    return other.epoch() == record.epoch();
  }

  /** Updates the ranks from {@code found}, a newer record of the mesh. */
  synchronized void update(MeshRecord found) {
    record = found;
    superseded = false;
    members = found.members();
    whole = Region.of(found.extent());
  }

  /** Applies a scale-down at once. After a scale-up, the messenger looks up the new ranks. */
  private synchronized void onResized(MeshEvent event) {
    int ranks = event.ranks().size();
    Extent extent = whole.extent();
    if (ranks > 0 && ranks < extent.ranks()) {
      String dimension = extent.largest();
      int ranksPerMember = extent.ranks() / extent.size(dimension);
      whole = Region.of(extent.resized(dimension, ranks / ranksPerMember));
    }
  }

  @Override
  public Future<?> refresh() {
    return client
        .registry()
        .meshes()
        .get(name())
        .onSuccess(found -> found.ifPresent(this::applyIfSameMesh));
  }

  /** Applies a record if it describes this mesh, and returns whether it does. */
  synchronized boolean applyIfSameMesh(MeshRecord found) {
    boolean continued = isContinuedBy(found);
    if (continued) {
      applyRecord(found);
    } else if (found.epoch() > epoch() && !superseded) {
      superseded = true;
      // The messages that wait for a successor must not reach the ranks of another kind of mesh.
      if (record.failsOver() && messenger != null) {
        messenger.reset();
      }
    }
    return continued;
  }

  /** The handles of a mesh that is offered again must share one order with its earlier ones. */
  private boolean isContinuedBy(MeshRecord found) {
    return found.continues(record) || (found.isAwaited() && record.continues(found));
  }

  /** As {@link #refresh}, but also accepts the record of a mesh that was spawned again. */
  public Future<?> reload() {
    return client
        .registry()
        .meshes()
        .get(name())
        .onSuccess(found -> found.ifPresent(this::applyRecord));
  }

  /** Applies a newer record of this mesh, or of a respawned one with another controller. */
  synchronized void applyRecord(MeshRecord found) {
    boolean successor = !hasSameEpoch(found);
    boolean keepsKeys =
        isContinuedBy(found)
            && (keyed || found.extent().equals(record.extent()))
            && found.keyMapping().equals(record.keyMapping());
    update(found);
    if (successor && messenger != null) {
      if (keepsKeys) {
        messenger.resume();
      } else {
        messenger.reset();
      }
    }
  }

  public Region whole() {
    return whole;
  }

  @Override
  public int size() {
    return keyed ? KEYED_SIZE : whole.ranks();
  }

  @Override
  public boolean listsRanks() {
    return !keyed;
  }

  public boolean isWhole(Region region) {
    return region.isWhole(whole.ranks());
  }

  /** Groups {@code ranks} by the host or proc that runs them, in rank order. */
  @Override
  public Map<String, Ranks> agentsOf(Ranks ranks) {
    return keyed ? Map.of("", ranks) : agentsOf(ranks, members, Math.max(1, record.perMember()));
  }

  /** As {@link #agentsOf(Ranks)}: each member runs {@code perMember} consecutive ranks. */
  public static Map<String, Ranks> agentsOf(Ranks ranks, List<String> members, int perMember) {
    Map<String, Ranks> agents = new LinkedHashMap<>();
    for (Ranks.Run run : ranks.runs()) {
      for (int member = run.start() / perMember; member * perMember < run.end(); member++) {
        int start = Math.max(run.start(), member * perMember);
        int end = Math.min(run.end(), (member + 1) * perMember);
        agents.merge(members.get(member), Ranks.range(start, end), Ranks::union);
      }
    }
    return agents;
  }

  // Messages

  public Duration askTimeout() {
    return askTimeout;
  }

  public KeyClient keys() {
    return keys == null ? createKeys() : keys;
  }

  private synchronized KeyClient createKeys() {
    if (keys == null) {
      keys = new KeyClient(this);
    }
    return keys;
  }

  /** The queue of all calls to this mesh. */
  public CallQueue calls() {
    if (calls == null) {
      calls = NamedMesh.queueOf(this);
    }
    return calls;
  }

  @Override
  public int rankOf(String key) {
    return record.rankOf(key, size());
  }

  public ActorMessenger messenger() {
    return messenger == null ? createMessenger() : messenger;
  }

  private synchronized ActorMessenger createMessenger() {
    if (messenger == null) {
      messenger = new ActorMessenger(client.outbox(), this, keyed ? keys().router() : null);
    }
    return messenger;
  }

  /** Completes once earlier messages have been sent, or after a short timeout. */
  public Future<?> flushed() {
    return messenger == null ? Future.succeededFuture() : calls().flushed(messenger);
  }

  @Override
  public Future<Void> whileConnected(Supplier<Future<Void>> work) {
    return client.call(work).recover(lost -> Future.failedFuture(unreachable(lost)));
  }

  private Throwable unreachable(Throwable cause) {
    return client.failures().kindOf(cause).isPresent()
        ? cause
        : client
            .failures()
            .of(
                FailureKind.UNREACHABLE,
                "mesh '" + name() + "': this node is closing, or has left its cluster: " + cause);
  }

  @Override
  public Optional<String> standby() {
    return record.failsOver() ? ApplicationNode.standby(client.vertx()) : Optional.empty();
  }

  @Override
  public Future<FoundRanks> find(FindRanks query, Duration timeout) {
    Context caller = client.vertx().getOrCreateContext();
    Promise<FoundRanks> answer = Promise.promise();
    String errorPrefix = "mesh '" + name() + "'";
    Request<FoundRanks> request =
        new Request<>(errorPrefix, Action.FIND_RANKS, query, FoundRanks.class, timeout);
    (record.failsOver() ? findOffered(request, query) : client.askController(record, request))
        .onSuccess(found -> onRunning(found.running()))
        .onComplete(found -> caller.runOnContext(turn -> answer.handle(found)));
    return answer.future();
  }

  /**
   * Locates the ranks of an offered mesh. While it has no controller, those that this JVM's replica
   * cannot locate count as about to start, so that their messages wait. The record of a new epoch
   * is read first, because it may map keys differently.
   */
  private Future<FoundRanks> findOffered(Request<FoundRanks> request, FindRanks query) {
    return client
        .ask(Addresses.controller(name()), Future.succeededFuture(record.node()), request)
        .compose(
            found ->
                found.epoch().orElse(0L) > epoch()
                    ? refresh().map(found)
                    : Future.succeededFuture(found))
        .recover(
            failure ->
                record.hasEnded()
                    ? Future.failedFuture(failure)
                    : findWithoutController(query, failure));
  }

  private Future<FoundRanks> findWithoutController(FindRanks query, Throwable failure) {
    NodeQuorum quorum = NodeQuorum.of(client.vertx());
    Future<List<Running>> stored =
        StoredRanks.isFailover(failure.getCause(), quorum)
            ? storedRanks
                .locate(client.registry().controllers(), quorum, epoch(), query)
                .otherwise(List.of())
            : Future.succeededFuture(List.of());
    return client
        .controllers()
        .pause()
        .compose(due -> stored)
        .map(
            running ->
                new FoundRanks(
                    running,
                    List.of(),
                    running.stream().map(Running::ranks).reduce(query.ranks(), Ranks::minus),
                    ApplicationNode.noQuorum(client.vertx()),
                    Optional.empty()));
  }

  /**
   * Completes {@code done} once the {@code wanted} ranks that were not {@code seen} yet have run.
   */
  public void awaitRunning(Supplier<Ranks> wanted, Ranks seen, Promise<Void> done) {
    Ranks missing = wanted.get().intersect(whole.baseRanks()).minus(seen);
    if (missing.isEmpty()) {
      done.complete();
      return;
    }
    find(new FindRanks(name(), missing, 0L, "", LONG_POLL_WAIT), LONG_POLL_WAIT.multipliedBy(2))
        .compose(
            found -> Future.succeededFuture(runningRanks(found)),
            failure ->
                ReplyFailures.isTimeout(failure.getCause())
                    ? Future.succeededFuture(Ranks.none())
                    : Future.failedFuture(failure))
        .compose(
            running ->
                running.isEmpty()
                    ? client.controllers().pause().map(running)
                    : Future.succeededFuture(running))
        .onComplete(running -> awaitRunning(wanted, seen.union(running), done), done::fail);
  }

  /** Returns the ranks that were found running, and throws if another one will not run again. */
  private Ranks runningRanks(FoundRanks found) {
    for (MeshEvent end : found.ended()) {
      Ranks down = end.ranks().minus(found.coming());
      if (!down.isEmpty()) {
        throw client
            .failures()
            .of(
                FailureKind.RANK_DOWN,
                "mesh '%s', %s will not run without a restart: %s"
                    .formatted(name(), down.named(), end.cause().message()));
      }
    }
    return found.running().stream()
        .map(FoundRanks.Running::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  private synchronized void onRunning(List<Running> running) {
    int ranksPerMember = Math.max(1, record.perMember());
    List<String> moved = new ArrayList<>(members);
    for (Running found : running) {
      found.ranks().stream()
          .map(rank -> rank / ranksPerMember)
          .filter(member -> member < moved.size())
          .forEach(member -> moved.set(member, found.agent()));
    }
    members = List.copyOf(moved);
  }

  // Events

  /** Subscribes a handler, on the current context. */
  public Future<Subscription> subscribe(Region region, Handler<MeshEvent> handler) {
    Ranks ranks = isWhole(region) ? Ranks.none() : region.baseRanks();
    return retryUntilControlled(
        () -> client.hub().subscribe(name(), ranks, watchdogTimeout(), handler));
  }

  /** Repeats a subscription to an offered mesh until the mesh has a controller. */
  private Future<Subscription> retryUntilControlled(Supplier<Future<Subscription>> subscribe) {
    Predicate<Throwable> isTemporary =
        failure -> record.failsOver() && !record.hasEnded() && ErrorCode.NOT_FOUND.matches(failure);
    return client.controllers().repeat(subscribe, isTemporary, watchdogTimeout());
  }

  private Duration watchdogTimeout() {
    return client.settings().get(MeshSettings.SUPERVISION_WATCHDOG_TIMEOUT);
  }

  @Override
  public Future<?> follow(Handler<MeshEvent> handler) {
    Handler<MeshEvent> follower =
        event -> {
          if (event.kind() == Kind.RESIZED) {
            onResized(event);
          } else if (event.kind() == Kind.ENDED) {
            client.forget(this);
          }
          handler.handle(event);
        };
    return retryUntilControlled(() -> client.hub().follow(name(), watchdogTimeout(), follower));
  }
}
