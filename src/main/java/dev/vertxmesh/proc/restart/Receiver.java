package dev.vertxmesh.proc.restart;

import dev.vertxmesh.platform.Binding;
import dev.vertxmesh.platform.Consumers;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** One instance of a rank, as the receiver of plain messages and connections. Thread-safe. */
public final class Receiver {

  /** A start() may depend on a request that waits for it, so traffic waits only this long. */
  private static final long MAX_WAIT_FOR_START_MS = 2_000;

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
  private volatile boolean restarting;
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
    this.running = room.running(spawn.incarnation());
  }

  // Starting

  /** Leaves the messages of a new consumer to the predecessor that serves until this one runs. */
  public void onConsumer(MessageConsumer<?> consumer) {
    if (succession == Succession.START_FIRST && !running.isComplete()) {
      Routes.hide(consumer, this::isCalling);
      running.onSuccess(now -> Routes.reveal(consumer));
    }
  }

  /** Takes note of the server that {@code hook} closes. */
  public void onServer(Closeable hook) {
    if (succession.includesPorts()) {
      Binding.of(hook).ifPresent(binding -> Server.attach(binding, this).onSuccess(this::add));
    }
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
    long timer = agent.owner().setTimer(MAX_WAIT_FOR_START_MS, due -> ready.tryComplete());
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

  /** Whether a successor runs beside this instance, and can take its addresses and ports. */
  public boolean isReplaced() {
    return succession == Succession.START_FIRST && room.isReplaced(spawn.incarnation());
  }

  /** Makes further messages to {@code consumers} wait, while this instance finishes its work. */
  public void hold(List<MessageConsumer<?>> consumers) {
    consumers.forEach(this::backlogOf);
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
    if (mayWait()) {
      room.vacate(spawn);
      hold(consumers);
      servers().forEach(Server::holdPort);
    }
    backlogs.forEach((consumer, backlog) -> backlog.reclaimBuffer(consumer));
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
    Optional<Backlog> created = mayWait() ? Backlog.of(consumer, this) : Optional.empty();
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
        && Routes.alternative(from, message, this::isWorking)
            .filter(other -> Diversion.deliver(other, message))
            .isPresent();
  }

  private boolean isWorking(MessageConsumer<?> consumer) {
    return !Diversion.isDiverted(consumer)
        && ownerOf(consumer).map(Receiver::admitsWork).orElse(true);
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
    return owners.apply(Consumers.contextOf(consumer));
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
