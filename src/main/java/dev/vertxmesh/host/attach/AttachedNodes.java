package dev.vertxmesh.host.attach;

import com.hazelcast.config.PartitionGroupConfig;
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
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.ClusterLocks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.EventBusMaps;
import dev.vertxmesh.platform.HazelcastMembers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.MembershipChange.Kind;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.Membership.View;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nodes that are attached to this cluster member: its procs. It publishes their event-bus
 * endpoints and consumers in the maps of vertx-hazelcast. Their ids are the id of this node, a
 * slash and a number. Thread-safe.
 */
public final class AttachedNodes {

  private static final Logger LOG = LoggerFactory.getLogger(AttachedNodes.class);

  /** Ids are never reused, even if the host agent of this JVM is redeployed. */
  private static final AtomicLong NODE_SEQUENCE = new AtomicLong();

  /** All attached nodes of this JVM: one Vertx may have several hosts. */
  private static final Set<String> LIVE_NODES = ConcurrentHashMap.newKeySet();

  private final Vertx vertx;
  private final HazelcastClusterManager manager;
  private final Registry registry;
  private final HazelcastInstance hazelcast;
  private final EventBusMaps maps;
  private final SharedDataServer sharedData;
  private final Context sweeper;
  private final Map<String, Session> sessions = new ConcurrentHashMap<>();
  private final Future<UUID> listener;
  private final Registration watch;
  private final MessageConsumer<Object> calls;

  public interface Attachment {

    String node();

    void onRequest(String request);

    /** Writes this node's proc record to the registry, and restores it if it is lost. */
    Future<Void> registerProc(ProcRecord proc);

    /** Removes the record of a proc that has exited, for good. */
    Future<?> unregisterProc();

    /** Removes all registrations of a node that is gone. Idempotent. */
    void detach();
  }

  /**
   * Creates an instance without attached nodes.
   *
   * @throws IllegalStateException when the Vertx is not clustered by Hazelcast
   */
  public AttachedNodes(Vertx vertx) {
    this.vertx = vertx;
    this.manager = Registry.manager(vertx);
    this.registry = Registry.of(vertx);
    this.hazelcast = Registry.hazelcast(vertx);
    this.maps = new EventBusMaps(hazelcast);
    this.sharedData = new SharedDataServer(this.vertx);
    this.sweeper = Contexts.detached(vertx);
    this.listener =
        Blocking.run(vertx, () -> maps.addListener(this::onConsumersChanged))
            .onFailure(
                failure ->
                    LOG.warn(
                        "cannot watch the cluster's consumers, so procs may send to ones that no"
                            + " longer exist",
                        failure));
    this.watch = registry.membership().watch(this::onChange);
    this.calls = vertx.eventBus().consumer(Addresses.registry(manager.getNodeId()), this::serve);
  }

  private void serve(Message<Object> request) {
    if (request.headers().contains(SharedDataMessages.OPERATION)) {
      sharedData.serve(request);
    } else {
      registry.serve(request);
    }
  }

  /** Attaches the proc with that id; {@code send} sends messages to it. Thread-safe. */
  public Attachment attach(String id, Consumer<String> send) {
    Session session = new Session(id, send);
    LIVE_NODES.add(session.node);
    sessions.put(session.node, session);
    return session;
  }

  public Future<Void> close() {
    watch.close();
    sessions.values().forEach(Session::detach);
    return calls
        .unregister()
        .transform(unregistered -> listener)
        .compose(id -> Blocking.run(vertx, () -> maps.removeListener(id)))
        .mapEmpty();
  }

  /**
   * Removes the stale entries that a merge, or the crash of the only host, leaves behind. Then
   * registers the procs that the registry has lost, and returns their number.
   */
  public Future<Integer> reconcile() {
    return Blocking.inOrder(
            sweeper, () -> maps.nodes().stream().anyMatch(this::isGone) ? sweep() : null)
        .compose(swept -> restoreLostRecords());
  }

  private Future<Integer> restoreLostRecords() {
    Map<String, ProcRecord> wanted = new HashMap<>();
    List<Session> present = List.copyOf(sessions.values());
    present.stream()
        .filter(session -> !session.exited)
        .flatMap(session -> session.proc.stream())
        .forEach(proc -> wanted.put(proc.id(), proc));
    if (wanted.isEmpty()) {
      return Future.succeededFuture(0);
    }
    return registry
        .procs()
        .getUncached(wanted.keySet())
        .compose(
            known -> {
              known.forEach(proc -> wanted.remove(proc.id(), proc));
              return Future.all(wanted.values().stream().map(registry.procs()::put).toList())
                  .compose(put -> Future.all(present.stream().map(Session::removeIfEnded).toList()))
                  .map(wanted.size());
            });
  }

  private static CommonConfig commonConfig(HazelcastInstance member) {
    PartitionGroupConfig groups = member.getConfig().getPartitionGroupConfig();
    return new CommonConfig(
        HazelcastMembers.joinerType(member),
        Optional.ofNullable(
            member.getConfig().getProperty(ClusterProperty.PARTITION_COUNT.getName())),
        groups.isEnabled() ? Optional.of(groups.getGroupType().name()) : Optional.empty());
  }

  private void onChange(MembershipChange change) {
    View view = registry.membership().view();
    Change forwarded =
        new Change(
            change.kind().name(), change.node(), change.data(), change.dataMembersLeft(), view);
    Notification notification = new Notification(Optional.empty(), Optional.of(forwarded));
    sessions.values().forEach(session -> session.send(notification));
    if (change.kind() == Kind.MERGED) {
      sessions.values().forEach(Session::onMerged);
    }
    if (change.kind() != Kind.JOINED && !Members.isAttached(change.node())) {
      sessions.values().forEach(Session::lookUpAgain);
      Blocking.inOrder(sweeper, this::sweep)
          .onFailure(
              failure ->
                  LOG.warn("cannot remove the stale registrations of other hosts yet", failure));
    }
  }

  /**
   * Republishes the endpoints of the attached nodes, and removes the entries of nodes that are no
   * longer attached to any member. vertx-hazelcast republishes consumers itself.
   */
  private Void sweep() {
    sessions.values().forEach(Session::restore);
    Set<String> swept = maps.removeAll(this::isGone);
    if (!swept.isEmpty()) {
      LOG.info("removed the addresses of nodes that are gone: {}", swept);
    }
    return null;
  }

  private boolean isGone(String node) {
    if (!Members.isAttached(node)) {
      return false;
    }
    return Members.memberOf(node).equals(manager.getNodeId())
        ? !LIVE_NODES.contains(node)
        : !registry.membership().isPresent(node);
  }

  /**
   * Notifies attached nodes when the consumers of an address change, because they cache lookups.
   */
  private void onConsumersChanged(String address) {
    sessions.values().forEach(session -> session.changed(address));
  }

  /**
   * Serves one attached proc. Each session is confined to its own context, because vertx-hazelcast
   * orders operations only within a context.
   */
  private final class Session implements Attachment {

    private final String node = manager.getNodeId() + "/" + NODE_SEQUENCE.incrementAndGet();
    private final String id;
    private final Consumer<String> send;
    private final Context context = Contexts.detached(vertx);
    private final ProcLocks locks = new ProcLocks(new ClusterLocks(hazelcast, context));

    /** The addresses whose consumers the node has cached, each with the id of its lookup. */
    private final Map<String, Long> lookedUp = new ConcurrentHashMap<>();

    private final Set<Registered> registered = new LinkedHashSet<>();
    private volatile Optional<NodeInfo> place = Optional.empty();
    private volatile Optional<ProcRecord> proc = Optional.empty();
    private volatile boolean exited;

    private record Registered(String address, RegistrationInfo info) {}

    Session(String id, Consumer<String> send) {
      this.id = id;
      this.send = send;
    }

    @Override
    public String node() {
      return node;
    }

    @Override
    public void onRequest(String text) {
      try {
        Request request = Json.readLenient(Request.class, text);
        context.runOnContext(turn -> handleRequest(request));
      } catch (RequestRejectedException unreadable) {
        LOG.warn("node {} sent an unreadable request: {}", node, unreadable.getMessage());
      }
    }

    void onMerged() {
      context.runOnContext(turn -> locks.onMerged(id));
    }

    private void handleRequest(Request request) {
      if (!sessions.containsKey(node)) {
        answer(request, Future.failedFuture("the node is no longer attached to this host"));
        return;
      }
      switch (request.want()) {
        case JOIN -> answer(request, Future.succeededFuture(joined()));
        case LISTEN -> answer(request, listen(request.place().orElseThrow()));
        case LOCATE -> answer(request, locate(request.name()));
        case REGISTER -> answer(request, register(registered(request)));
        case UNREGISTER -> answer(request, unregister(registered(request)));
        case LOOK_UP -> answer(request, lookUp(request));
        case LOCK ->
            answer(request, locks.acquire(request.call(), request.name(), request.sequence()));
        case UNLOCK -> answer(request, locks.release(request.sequence()));
      }
    }

    private Joined joined() {
      return new Joined(
          node,
          Optional.ofNullable(manager.clusterPublicHost()),
          commonConfig(Registry.hazelcast(vertx)),
          registry.membership().view());
    }

    private Future<Void> listen(Place own) {
      place = Optional.of(own.info());
      return Blocking.inOrder(context, Executors.callable(this::restore, null));
    }

    void restore() {
      place.ifPresent(own -> maps.putNode(node, own));
    }

    private Future<Place> locate(String other) {
      return Contexts.<NodeInfo>future(context, found -> manager.getNodeInfo(other, found))
          .map(Place::of);
    }

    private Registered registered(Request request) {
      return new Registered(request.name(), new RegistrationInfo(node, request.sequence(), false));
    }

    /**
     * Refuses reserved addresses: an actor must not answer for its host, or receive the commands of
     * other procs.
     */
    private Future<Void> register(Registered one) {
      if (Addresses.isForOthers(id, one.address())) {
        String refusal = "proc " + id + " may not listen at " + one.address();
        LOG.warn("refused: {}", refusal);
        return Future.failedFuture(refusal);
      }
      registered.add(one);
      return Contexts.future(
          context, done -> manager.addRegistration(one.address(), one.info(), done));
    }

    private Future<Void> unregister(Registered one) {
      registered.remove(one);
      return Contexts.future(
          context, done -> manager.removeRegistration(one.address(), one.info(), done));
    }

    private Future<Consumers> lookUp(Request request) {
      String address = request.name();
      lookedUp.put(address, request.call());
      return Contexts.<List<RegistrationInfo>>future(
              context, found -> manager.getRegistrations(address, found))
          .map(
              all -> {
                Map<String, Integer> nodes = new HashMap<>();
                all.stream()
                    .filter(one -> !one.localOnly())
                    .forEach(one -> nodes.merge(one.nodeId(), 1, Integer::sum));
                if (nodes.isEmpty() && request.sequence() == 0) {
                  lookedUp.remove(address, request.call());
                }
                return new Consumers(nodes);
              });
    }

    void changed(String address) {
      if (lookedUp.remove(address) != null) {
        send(new Notification(Optional.of(address), Optional.empty()));
      }
    }

    void lookUpAgain() {
      Set.copyOf(lookedUp.keySet()).forEach(this::changed);
    }

    void send(Notification notification) {
      send(new Answer(0, Optional.empty(), Optional.of(Json.toJson(notification))));
    }

    private void answer(Request request, Future<?> done) {
      done.map(result -> Optional.ofNullable(result).map(Json::toJson))
          .onSuccess(result -> send(new Answer(request.call(), Optional.empty(), result)))
          .onFailure(
              failure -> {
                String why = String.valueOf(failure.getMessage());
                send(new Answer(request.call(), Optional.of(why), Optional.empty()));
              });
    }

    private void send(Answer answer) {
      send.accept(Json.toText(answer));
    }

    @Override
    public Future<Void> registerProc(ProcRecord entered) {
      proc = Optional.of(entered);
      return registry.registerProc(entered).compose(done -> removeIfEnded());
    }

    @Override
    public Future<?> unregisterProc() {
      exited = true;
      return removeIfEnded();
    }

    /**
     * Removes the proc's record if it has exited, or its node has detached. A record that was
     * written during or after the detachment would otherwise stay in the registry.
     */
    private Future<Void> removeIfEnded() {
      return (sessions.containsKey(node) && !exited) || proc.isEmpty()
          ? Future.succeededFuture()
          : registry.procs().remove(proc.get()).mapEmpty();
    }

    /**
     * Detaches the node. Its consumers are removed first, because an address whose node is missing
     * would look unresponsive.
     */
    @Override
    public void detach() {
      LIVE_NODES.remove(node);
      if (sessions.remove(node) == null) {
        return;
      }
      context.runOnContext(turn -> locks.releaseAll());
      context.runOnContext(
          turn ->
              Future.join(new ArrayList<>(registered).stream().map(this::unregister).toList())
                  .transform(done -> Blocking.inOrder(context, () -> maps.removeNode(node)))
                  .transform(
                      removed ->
                          proc.map(registry.procs()::remove)
                              .orElseGet(() -> Future.succeededFuture(false)))
                  .onFailure(
                      failure ->
                          LOG.warn(
                              "cannot remove the registrations of node {} yet", node, failure)));
    }
  }
}
