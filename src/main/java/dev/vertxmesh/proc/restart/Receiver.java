package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.Binding;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.platform.Forwarding;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.netty.channel.EventLoop;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.datagram.DatagramSocket;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

/** One instance of a rank, as the receiver of plain messages and connections. Thread-safe. */
public final class Receiver {

  /** A start() may depend on a request that waits for it, so traffic waits only this long. */
  static final Duration MAX_WAIT_FOR_START = Duration.ofSeconds(2);

  private final Context agent;
  private final WaitingRoom room;
  private final SpawnActors spawn;
  private final Succession succession;
  private final BooleanSupplier admitsWork;
  private final BooleanSupplier meshStopped;
  private final Function<Context, Optional<Receiver>> owners;
  private final Future<Void> running;

  /** The backlog that each consumer has left, or is working off. */
  private final Map<MessageConsumer<?>, Backlog> backlogs = new ConcurrentHashMap<>();

  private final List<Server> servers = new CopyOnWriteArrayList<>();

  /** The consumers that start() has registered. */
  private final Set<MessageConsumer<?>> ofStart =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /** The consumer of the successor that has taken the place of each. */
  private final Map<MessageConsumer<?>, MessageConsumer<?>> heirs = new ConcurrentHashMap<>();

  private final Overflow overflow;

  /** Null unless a predecessor in another JVM may still pass published messages on. */
  private volatile Publishers publishers;

  private volatile boolean passingOn;
  private volatile boolean restarting;
  private volatile boolean moving;
  private volatile boolean superseded;

  Receiver(
      Context agent,
      WaitingRoom room,
      SpawnActors spawn,
      Succession succession,
      BooleanSupplier admitsWork,
      BooleanSupplier meshStopped,
      Function<Context, Optional<Receiver>> owners) {
    this.agent = agent;
    this.room = room;
    this.spawn = spawn;
    this.succession = succession;
    this.admitsWork = admitsWork;
    this.meshStopped = meshStopped;
    this.owners = owners;
    this.overflow = new Overflow(agent.owner(), room::hasJustStarted);
    this.running = room.running(spawn.incarnation());
    this.publishers = mayMove() && spawn.incarnation() > 1 ? new Publishers(agent.owner()) : null;
  }

  /** Creates the receiver of an entity, which leaves nothing to a successor. */
  public static Receiver alone(Context agent, SpawnActors spawn, BooleanSupplier admitsWork) {
    WaitingRoom unused = new WaitingRoom(Duration.ZERO, () -> {}, () -> {});
    return new Receiver(
        agent, unused, spawn, Succession.NONE, admitsWork, () -> true, any -> Optional.empty());
  }

  // Starting

  /** Leaves the messages of a new consumer to the predecessor that serves until this one runs. */
  public void onConsumer(MessageConsumer<?> consumer, boolean inStart) {
    if (inStart) {
      ofStart.add(consumer);
    }
    if (succession != Succession.START_FIRST || !Capability.HELD_MESSAGES.isAvailable()) {
      return;
    }
    if (running.isComplete()) {
      // A predecessor may have hidden it a moment before.
      Routes.reveal(consumer);
    } else {
      Routes.hide(consumer, this::isCalling);
      running.onSuccess(now -> takeAddressOf(consumer));
    }
    if (inStart) {
      // Vert.x routes messages to the consumer of a successor before it tells its context.
      Routes.claim(consumer, scope(), this::hideIfOfSuccessor);
    }
  }

  private Optional<BooleanSupplier> hideIfOfSuccessor(MessageConsumer<?> added, boolean local) {
    return room.isSuccessorStarting()
        ? ownerOf(added)
            .filter(next -> next.succeeds(this) && !next.running.isComplete())
            .map(next -> next::isCalling)
        : Optional.empty();
  }

  private void takeAddressOf(MessageConsumer<?> consumer) {
    Routes.exchange(
            consumer,
            old ->
                ownerOf(old).filter(other -> succeeds(other) && other.isOfStart(old)).isPresent(),
            own -> ownerOf(own).orElse(null) == this)
        .forEach((old, heir) -> ownerOf(old).ifPresent(other -> other.heirs.put(old, heir)));
  }

  /** Makes room in a new consumer for the messages that have waited for this instance. */
  public void onRegistered(MessageConsumer<?> consumer) {
    if (succession.waits()
        && spawn.incarnation() > 1
        && room.hasJustStarted(System.nanoTime())
        && Capability.HELD_MESSAGES.isAvailable()) {
      Diversion.onOverflow(consumer, overflow);
    }
  }

  public boolean isOfStart(MessageConsumer<?> consumer) {
    return ofStart.contains(consumer);
  }

  /** Makes a call that lets a server listen, which may join the socket of a predecessor. */
  public Future<?> listen(Callable<Future<?>> call) throws Exception {
    FutureTask<Future<?>> task = new FutureTask<>(call);
    room.joining().incrementAndGet();
    room.withoutFirstServers(task);
    room.joining().decrementAndGet();
    try {
      return task.get();
    } catch (ExecutionException thrown) {
      throw (Exception) thrown.getCause();
    }
  }

  /** Completes when no predecessor has this UDP port, which then belongs to {@code socket}. */
  public Future<?> takeDatagramPort(int port, DatagramSocket socket, EventLoop loop) {
    Datagrams own = new Datagrams(spawn.incarnation(), new WeakReference<>(socket), loop);
    return port == 0 ? Future.succeededFuture() : room.takeDatagramPort(port, own);
  }

  /**
   * Takes note of the server that a hook of {@code context} closes.
   *
   * @param onOwner is called if Vert.x needs that context for as long as the socket is open
   */
  public void onServer(Context context, Closeable hook, Runnable onOwner) {
    if (succession.includesPorts() && Capability.HELD_PORTS.isAvailable()) {
      room.joining().incrementAndGet();
      // Vert.x holds locks now, and before version 5.2 the server has no socket yet.
      context.runOnContext(
          turn -> {
            try {
              Binding.of(context, hook).ifPresent(binding -> attach(binding, context, onOwner));
            } finally {
              room.joining().decrementAndGet();
            }
          });
    }
  }

  private void attach(Binding binding, Context context, Runnable onOwner) {
    if (!context.isEventLoopContext() && binding.ownsSocket()) {
      onOwner.run();
    }
    Server.attach(binding, this).onSuccess(this::add);
  }

  public void onServerClosed() {
    room.held().forEach(Held::onServerClosed);
  }

  private void add(Server server) {
    servers.removeIf(Server::isClosed);
    servers.add(server);
  }

  /** Completes when this instance has started; at once, unless it is a successor. */
  Future<Void> running() {
    return running;
  }

  /** Completes when a consumer or server that is new now may get what nobody else serves. */
  Future<Void> ready() {
    if (running.isComplete()) {
      return running;
    }
    Promise<Void> ready = Promise.promise();
    long timer = agent.owner().setTimer(MAX_WAIT_FOR_START.toMillis(), due -> ready.tryComplete());
    running.onComplete(done -> agent.owner().cancelTimer(timer));
    running.onComplete(ready::tryComplete, ready::tryFail);
    return ready.future();
  }

  // Leaving

  /** Notes that the graceful stop which follows is part of a restart in this JVM. */
  public void expectSuccessor() {
    if (succession == Succession.STOP_FIRST && mayWait()) {
      restarting = true;
      room.vacate(spawn);
    }
  }

  public boolean expectsSuccessor() {
    return restarting && mayWait();
  }

  /** Notes that the graceful stop which follows is part of a move to another JVM. */
  public void expectMove() {
    if (mayMove() && mayWait()) {
      moving = true;
      room.vacate(spawn);
    }
  }

  private boolean mayMove() {
    return succession == Succession.STOP_FIRST
        && ClusterManagers.of(agent.owner()) != null
        && Capability.MOVED_MESSAGES.isAvailable();
  }

  public boolean isMoving() {
    return moving && mayWait();
  }

  /** Completes, on any thread, when the addresses that move with this instance have left. */
  public Future<?> moved() {
    return room.moved();
  }

  /** Whether a successor runs beside this instance, and can take its addresses and ports. */
  public boolean isReplaced() {
    return succession == Succession.START_FIRST && room.isReplaced(spawn.incarnation());
  }

  /** Makes further messages to {@code consumers} wait, while this instance finishes its work. */
  public void hold(List<MessageConsumer<?>> consumers) {
    consumers.forEach(this::backlogOf);
  }

  /** Gives a successor what paused consumers have buffered, which Vert.x would discard. */
  public void passOnBuffers() {
    passingOn = true;
    heirs.keySet().forEach(consumer -> Diversion.unlessClosed(consumer::resume));
  }

  /**
   * Takes note of a message at a handler, and returns whether another delivery replaces this one.
   */
  public boolean passesOn(MessageConsumer<?> consumer, Message<?> message) {
    overflow.onDelivered(consumer);
    if (!message.isSend() && isCopy(consumer, message)) {
      return true;
    }
    if (moving) {
      Backlog backlog = backlogs.get(consumer);
      return backlog != null && backlog.takesOver(consumer, message);
    }
    return passingOn
        && heirs.containsKey(consumer)
        && Diversion.deliver(heirs.get(consumer), message);
  }

  /** Gives each message of a predecessor in another JVM to the consumers of its address. */
  public void passOn(List<byte[]> published, List<MessageConsumer<?>> consumers) {
    Map<String, List<MessageConsumer<?>>> byAddress =
        consumers.stream().collect(Collectors.groupingBy(MessageConsumer::address));
    for (byte[] bytes : published) {
      String address = Forwarding.passedOn(agent.owner(), bytes).address();
      for (MessageConsumer<?> consumer : byAddress.getOrDefault(address, List.of())) {
        Optional.ofNullable(publishers).ifPresent(Publishers::onPassedOn);
        Diversion.deliver(consumer, Forwarding.passedOn(agent.owner(), bytes));
      }
    }
  }

  private boolean isCopy(MessageConsumer<?> consumer, Message<?> published) {
    Publishers known = publishers;
    if (known != null && !known.hasQueued() && !room.hasJustStarted(System.nanoTime())) {
      publishers = null;
    }
    return known != null && known.isCopy(consumer, published);
  }

  /** The servers whose ports a successor can take over. */
  public List<Server> servers() {
    return servers.stream().filter(server -> !server.isClosed()).toList();
  }

  /**
   * Saves what a terminated instance has not begun, before Vert.x closes its consumers and servers.
   *
   * @param current false if another instance has its rank
   */
  public void onTerminated(List<MessageConsumer<?>> consumers, boolean current) {
    superseded = !current;
    overflow.clear();
    if (mayWait()) {
      room.vacate(spawn);
      hold(consumers);
      servers().forEach(Server::holdPort);
    }
    // A paused consumer then refuses what it has buffered.
    backlogs.keySet().forEach(consumer -> Diversion.unlessClosed(consumer::resume));
    servers.forEach(Server::evict);
    servers.clear();
  }

  /** Takes a message that has reached the handler of this instance after its termination. */
  public void onRefused(MessageConsumer<?> consumer, Message<?> message) {
    backlogOf(consumer)
        .ifPresentOrElse(
            backlog -> backlog.onRefused(message), () -> passOrFail(consumer, message));
  }

  private synchronized Optional<Backlog> backlogOf(MessageConsumer<?> consumer) {
    Backlog known = backlogs.get(consumer);
    if (known != null && known.covers(consumer)) {
      return Optional.of(known);
    }
    Optional<Backlog> created =
        mayWait() && Capability.HELD_MESSAGES.isAvailable()
            ? Backlog.of(consumer, this)
            : Optional.empty();
    created.ifPresent(backlog -> backlogs.put(consumer, backlog));
    return created;
  }

  void inherit(MessageConsumer<?> consumer, Backlog backlog) {
    backlogs.put(consumer, backlog);
  }

  /** Drops a backlog that is worked off, which would keep all predecessors in memory. */
  void forget(MessageConsumer<?> consumer, Backlog backlog) {
    backlogs.remove(consumer, backlog);
  }

  private boolean mayWait() {
    return succession.waits() && !superseded && !meshStopped.getAsBoolean();
  }

  /** Gives a point-to-point message to a working consumer of its address in this JVM, if any. */
  boolean pass(MessageConsumer<?> from, Message<?> message) {
    return message.isSend()
        && Capability.HELD_MESSAGES.isAvailable()
        && Routes.alternative(from, message, this::isWorking)
            .filter(other -> Diversion.deliver(other, message))
            .isPresent();
  }

  private boolean isWorking(MessageConsumer<?> consumer) {
    return ownerOf(consumer).map(Receiver::admitsWork).orElse(true);
  }

  void passOrFail(MessageConsumer<?> from, Message<?> message) {
    if (!pass(from, message)) {
      fail(message);
    }
  }

  /** Replies with NO_HANDLERS, which shows the sender that no handler has seen the message. */
  public static void fail(Message<?> message) {
    fail(message, "");
  }

  static void fail(Message<?> message, String detail) {
    message.reply(
        new ReplyException(
            ReplyFailure.NO_HANDLERS, "No handlers for address " + message.address() + detail));
  }

  // State

  boolean admitsWork() {
    return admitsWork.getAsBoolean();
  }

  /** Whether the code of this instance runs on the current thread. */
  boolean isCalling() {
    return owners.apply(Vertx.currentContext()).orElse(null) == this;
  }

  Optional<Receiver> ownerOf(MessageConsumer<?> consumer) {
    return owners.apply(Registrations.contextOf(consumer));
  }

  Routes.Scope scope() {
    return new Routes.Scope(room, added -> ownerOf(added).map(Receiver::room).orElse(null));
  }

  boolean succeeds(Receiver other) {
    return room == other.room && spawn.incarnation() > other.spawn.incarnation();
  }

  WaitingRoom room() {
    return room;
  }

  Context agent() {
    return agent;
  }
}
