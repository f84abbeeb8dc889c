package dev.vertxmesh.host.attach;

import com.hazelcast.config.Config;
import com.hazelcast.config.PartitionGroupConfig.MemberGroupType;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.spi.properties.ClusterProperty;
import dev.vertxmesh.host.attach.AttachMessages.Answer;
import dev.vertxmesh.host.attach.AttachMessages.Change;
import dev.vertxmesh.host.attach.AttachMessages.CommonConfig;
import dev.vertxmesh.host.attach.AttachMessages.Consumers;
import dev.vertxmesh.host.attach.AttachMessages.Joined;
import dev.vertxmesh.host.attach.AttachMessages.Notification;
import dev.vertxmesh.host.attach.AttachMessages.Place;
import dev.vertxmesh.host.attach.AttachMessages.Request;
import dev.vertxmesh.host.attach.AttachMessages.RequestType;
import dev.vertxmesh.host.attach.SharedDataMessages.Operation;
import dev.vertxmesh.host.attach.SharedDataMessages.Payload;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.HazelcastMembers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.registry.Membership.Member;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Membership.View;
import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.spi.cluster.hazelcast.spi.HazelcastObjectProvider;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster manager of a proc, which delegates to its host, a cluster member. A proc therefore
 * starts faster and needs less memory and fewer threads than a member, and its exit disturbs no
 * other node. It uses the ordinary Vert.x event bus, which connects directly to all other nodes.
 *
 * <p>The host also serves clustered maps, counters and locks. The proc becomes a lite member only
 * for what its host cannot serve.
 */
public final class AttachedClusterManager implements ClusterManager, Membership.Source {

  private static final Logger LOG = LoggerFactory.getLogger(AttachedClusterManager.class);

  private final LiteMembers liteMembers;
  private final AtomicLong calls = new AtomicLong();
  private final Map<Long, Promise<JsonObject>> pending = new ConcurrentHashMap<>();
  private final Map<String, Set<RegistrationInfo>> localOnly = new ConcurrentHashMap<>();

  private final Set<Consumer<MembershipChange>> listeners = new CopyOnWriteArraySet<>();
  private Vertx vertx;
  private RegistrationListener addresses;
  private volatile ConsumerLookups lookups;
  private volatile Optional<NodeListener> nodes = Optional.empty();
  private volatile Consumer<String> host = text -> {};
  private volatile Joined joined;
  private final AtomicReference<View> view = new AtomicReference<>();
  private volatile NodeInfo own;
  private volatile boolean active;
  private volatile SharedDataClient sharedData;
  private final Lazy<MapSerializer> serializer = new Lazy<>(this::createSerializer);
  private final Lazy<Data> data = new Lazy<>(this::becomeMember);

  /** Whether the host serves a map, by its name. */
  private final Map<String, Boolean> servedMaps = new ConcurrentHashMap<>();

  /** Keeps the held locks reachable, because Vert.x references close hooks only weakly. */
  private final Set<HeldLock> locks = ConcurrentHashMap.newKeySet();

  /** The lite member that this proc has started, with its vertx-hazelcast data provider. */
  private record Data(HazelcastInstance member, HazelcastObjectProvider provider) {}

  /** How a proc configures and starts a member of its own. Both methods block. */
  public interface LiteMembers {

    /** The configuration of a member that joins those at these addresses. */
    Config config(List<String> members);

    /** Starts a member that presents Hazelcast's {@code joiner} type to the others. */
    HazelcastInstance start(Config config, String joiner);
  }

  public AttachedClusterManager(LiteMembers liteMembers) {
    this.liteMembers = liteMembers;
  }

  /**
   * Sets the function that sends messages to the host, from any thread; called before Vert.x
   * starts.
   */
  public void connect(Consumer<String> sendToHost) {
    host = sendToHost;
  }

  @Override
  public void init(Vertx node) {
    vertx = node;
  }

  @Override
  public void registrationListener(RegistrationListener listener) {
    addresses = listener;
  }

  @Override
  public void nodeListener(NodeListener listener) {
    nodes = Optional.of(listener);
  }

  /**
   * Joins through the host. The request is sent from an event loop, whose thread keeps the JVM
   * alive.
   */
  @Override
  public void join(Completable<Void> promise) {
    lookups = new ConsumerLookups(Contexts.eventBus(vertx), addresses);
    Context context = vertx.getOrCreateContext();
    context.runOnContext(
        begin -> ask(RequestType.JOIN, "", 0).map(this::onJoined).onComplete(promise));
  }

  private Void onJoined(JsonObject answer) {
    joined = Json.readLenient(Joined.class, answer);
    sharedData = new SharedDataClient(vertx, Addresses.registry(hostNode()));
    // A newer view may already have arrived.
    view.compareAndSet(null, joined.view());
    active = true;
    return null;
  }

  @Override
  public void leave(Completable<Void> promise) {
    active = false;
    data.ifStarted()
        .map(started -> started.compose(this::terminate))
        .orElseGet(Future::succeededFuture)
        .onComplete(promise);
  }

  private Future<Void> terminate(Data known) {
    Runnable end = known.member().getLifecycleService()::terminate;
    return Blocking.inOrder(vertx, Executors.callable(end, null));
  }

  @Override
  public boolean isActive() {
    return active;
  }

  @Override
  public String getNodeId() {
    return joined.node();
  }

  private String hostNode() {
    return Members.memberOf(joined.node());
  }

  /** Returns the members of the cluster and this proc, but no other procs. */
  @Override
  public List<String> getNodes() {
    List<String> all = new ArrayList<>(view().nodes());
    all.add(getNodeId());
    return all;
  }

  @Override
  public String clusterHost() {
    return view().host();
  }

  @Override
  public String clusterPublicHost() {
    return joined.publicHost().orElse(null);
  }

  @Override
  public NodeInfo getNodeInfo() {
    return own;
  }

  @Override
  public void setNodeInfo(NodeInfo info, Completable<Void> promise) {
    own = info;
    ask(new Request(
            calls.incrementAndGet(), RequestType.LISTEN, "", 0, Optional.of(Place.of(info))))
        .<Void>mapEmpty()
        .onComplete(promise);
  }

  @Override
  public void getNodeInfo(String node, Completable<NodeInfo> promise) {
    Future<NodeInfo> found =
        ask(RequestType.LOCATE, node, 0)
            .map(answer -> Json.readLenient(Place.class, answer).info());
    NodeLookups.provideNodeInfo(vertx, found, promise);
  }

  @Override
  public void addRegistration(String address, RegistrationInfo info, Completable<Void> promise) {
    if (info.localOnly()) {
      localOnly.computeIfAbsent(address, first -> ConcurrentHashMap.newKeySet()).add(info);
      lookups.invalidate(address);
      promise.succeed();
    } else {
      ask(RequestType.REGISTER, address, info.seq()).<Void>mapEmpty().onComplete(promise);
    }
  }

  @Override
  public void removeRegistration(String address, RegistrationInfo info, Completable<Void> promise) {
    if (info.localOnly()) {
      localOnly.computeIfPresent(
          address, (same, infos) -> infos.remove(info) && infos.isEmpty() ? null : infos);
      lookups.invalidate(address);
      promise.succeed();
    } else {
      ask(RequestType.UNREGISTER, address, info.seq()).<Void>mapEmpty().onComplete(promise);
    }
  }

  /**
   * Looks up the consumers of an address. Vert.x only counts the consumers on each node, so they
   * need not be distinguishable.
   */
  @Override
  public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
    if (address.equals(Addresses.registry(hostNode()))) {
      // The host stays reachable while the cluster restores the registrations of a lost member.
      promise.succeed(List.of(new RegistrationInfo(hostNode(), 0, false)));
      return;
    }
    lookups.lookUp(
        address,
        () -> consumers(address),
        NodeLookups.consumersOf(this, () -> lookups.invalidate(address), promise));
  }

  private Future<List<RegistrationInfo>> consumers(String address) {
    return ask(RequestType.LOOK_UP, address, localOnly.getOrDefault(address, Set.of()).size())
        .map(
            answer -> {
              List<RegistrationInfo> all =
                  new ArrayList<>(localOnly.getOrDefault(address, Set.of()));
              Json.readLenient(Consumers.class, answer)
                  .nodes()
                  .forEach(
                      (node, count) ->
                          all.addAll(
                              Collections.nCopies(count, new RegistrationInfo(node, 0, false))));
              return all;
            });
  }

  /**
   * Sends a request to the host, and completes on the agents' event loop. Several callers may await
   * the same answer, and an actor that asked first must not delay them by blocking its own loop.
   */
  private Future<JsonObject> ask(RequestType want, String name, long sequence) {
    return ask(new Request(calls.incrementAndGet(), want, name, sequence, Optional.empty()));
  }

  private Future<JsonObject> ask(Request request) {
    Promise<JsonObject> answer = Contexts.promiseOn(Contexts.eventBus(vertx));
    pending.put(request.call(), answer);
    host.accept(Json.toText(request));
    return answer.future();
  }

  /** Handles a message from the host. Runs on the thread that reads the control socket. */
  public void onHostMessage(String message) {
    Answer answer = Json.readLenient(Answer.class, message);
    JsonObject result = answer.result().orElseGet(JsonObject::new);
    if (answer.call() == 0) {
      Notification notification = Json.readLenient(Notification.class, result);
      notification.address().ifPresent(address -> lookups.invalidate(address));
      notification.change().ifPresent(this::onChange);
      return;
    }
    Promise<JsonObject> pendingReply = pending.remove(answer.call());
    if (pendingReply != null) {
      answer
          .failure()
          .ifPresentOrElse(
              why -> pendingReply.fail(new VertxException(why, true)),
              () -> pendingReply.complete(result));
    }
  }

  private void onChange(Change change) {
    view.set(change.view());
    if (!active) {
      return;
    }
    MembershipChange.Kind kind = MembershipChange.Kind.valueOf(change.kind());
    MembershipChange event =
        new MembershipChange(kind, change.node(), change.data(), change.dataMembersLeft());
    listeners.forEach(listener -> listener.accept(event));
    nodes.ifPresent(
        listener -> {
          switch (kind) {
            case JOINED -> listener.nodeAdded(change.node());
            case LEFT -> listener.nodeLeft(change.node());
            case MERGED -> LOG.debug("the host has merged into another part of the cluster");
          }
        });
  }

  @Override
  public View view() {
    return view.get();
  }

  @Override
  public Registration listen(Consumer<MembershipChange> listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  // Clustered maps, locks and counters

  @Override
  public <K, V> void getAsyncMap(String name, Completable<AsyncMap<K, V>> promise) {
    Future<AsyncMap<K, V>> attached =
        serializer.get().map(loaded -> new AttachedMap<>(sharedData, loaded, name));
    hostServesMap(name)
        .compose(served -> served ? attached : fromMember(member -> member.<K, V>getAsyncMap(name)))
        .onComplete(promise);
  }

  private Future<Boolean> hostServesMap(String name) {
    if (servedMaps.containsKey(name)) {
      return Future.succeededFuture(servedMaps.get(name));
    }
    return sharedData
        .call(Operation.OPEN_MAP, name, Payload.EMPTY)
        .map(Payload::isTrue)
        .onSuccess(served -> servedMaps.put(name, served));
  }

  /** Blocks while the proc becomes a member; Vert.x itself does not call it. */
  @Override
  public <K, V> Map<K, V> getSyncMap(String name) {
    return data.start()
        .toCompletionStage()
        .toCompletableFuture()
        .join()
        .provider()
        .getSyncMap(name);
  }

  /**
   * Acquires a lock over the control socket, which loses no messages. A lost release would leave
   * the lock held.
   */
  @Override
  public void getLockWithTimeout(String name, long timeout, Completable<Lock> promise) {

    HeldLock lock = new HeldLock(vertx.getOrCreateContext());
    ask(new Request(lock.call, RequestType.LOCK, name, timeout, Optional.empty()))
        .compose(granted -> lock.hold(name))
        .onComplete(promise);
  }

  @Override
  public void getCounter(String name, Completable<Counter> promise) {
    sharedData
        .call(Operation.OPEN_COUNTER, name, Payload.EMPTY)
        .<Counter>map(new AttachedCounter(sharedData, name))
        .onComplete(promise);
  }

  private MapSerializer createSerializer() {
    Config config = liteMembers.config(List.of());
    return new MapSerializer(config.getSerializationConfig(), () -> data.get().map(Data::member));
  }

  private <T> Future<T> fromMember(Function<HazelcastObjectProvider, T> call) {
    return data.get().compose(known -> Blocking.run(vertx, () -> call.apply(known.provider())));
  }

  private Data becomeMember() {
    LOG.info(
        "becoming a lite member of the cluster, for clustered data that the host cannot serve");
    List<String> members =
        view().members().stream().filter(Member::data).map(Member::address).toList();
    Config config = liteMembers.config(members);
    CommonConfig common = joined.config();
    common
        .partitions()
        .ifPresent(count -> config.setProperty(ClusterProperty.PARTITION_COUNT.getName(), count));
    common
        .groups()
        .map(MemberGroupType::valueOf)
        .ifPresent(type -> config.getPartitionGroupConfig().setEnabled(true).setGroupType(type));
    HazelcastInstance member = liteMembers.start(config, common.joiner());
    HazelcastObjectProvider provider = HazelcastMembers.sharedData(vertx, member);
    LOG.info("this proc is a lite member of the cluster");
    return new Data(member, provider);
  }

  /**
   * A lock that is released with its verticle, so that a failed actor cannot block its successor.
   */
  private final class HeldLock implements Lock, Closeable {

    private final long call = calls.incrementAndGet();
    private final Context verticle;

    HeldLock(Context verticle) {
      this.verticle = verticle;
    }

    Future<Lock> hold(String name) {
      locks.add(this);
      if (CloseHooks.add(verticle, this)) {
        return Future.succeededFuture(this);
      }
      release();
      return Future.failedFuture("The verticle that requested lock " + name + " was undeployed");
    }

    @Override
    public void release() {
      if (locks.remove(this)) {
        CloseHooks.remove(verticle, this);
        ask(RequestType.UNLOCK, "", call);
      }
    }

    @Override
    public void close(Completable<Void> closed) {
      release();
      closed.succeed();
    }
  }

  /** A value that is created on a worker thread at first use, and again if that failed. */
  private final class Lazy<T> {

    private final Callable<T> factory;
    private Optional<Future<T>> value = Optional.empty();

    Lazy(Callable<T> factory) {
      this.factory = factory;
    }

    /** Completes on the caller's context. */
    Future<T> get() {
      Promise<T> result = Contexts.promise(vertx);
      start().onComplete(result);
      return result.future();
    }

    synchronized Future<T> start() {
      if (value.filter(known -> !known.failed()).isEmpty()) {
        value = Optional.of(Blocking.run(Contexts.eventBus(vertx), factory));
      }
      return value.orElseThrow();
    }

    synchronized Optional<Future<T>> ifStarted() {
      return value;
    }
  }
}
