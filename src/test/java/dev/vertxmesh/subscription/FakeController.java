package dev.vertxmesh.subscription;

import dev.vertxmesh.controller.event.EventLog;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Notice;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.Notices;
import dev.vertxmesh.protocol.ControllerMessages.Receipt;
import dev.vertxmesh.protocol.ControllerMessages.ReplayQuery;
import dev.vertxmesh.protocol.ControllerMessages.Subscribe;
import dev.vertxmesh.protocol.ControllerMessages.Unsubscribe;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** Tells what a test wants told, by the book of a real controller. */
public final class FakeController implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Vertx vertx;
  private final String mesh;
  private final EventLog journal;
  private final ActionConsumer door;
  private final List<Subscribe> subscribes = new CopyOnWriteArrayList<>();
  private final List<Unsubscribe> unsubscribes = new CopyOnWriteArrayList<>();
  private final List<ReplayQuery> replays = new CopyOnWriteArrayList<>();
  private boolean ignoresSubscribe;
  private Future<?> stored = Future.succeededFuture();

  private FakeController(Vertx vertx, String mesh, long epoch) {
    this.vertx = vertx;
    this.mesh = mesh;
    this.journal = new EventLog(mesh, epoch, new EventLog.Limits(1000, 0, Duration.ZERO));
    this.door =
        ActionConsumer.at(vertx, Addresses.controller(mesh))
            .on(Action.SUBSCRIBE, Subscribe.class, this::subscribe)
            .on(Action.REPLAY, ReplayQuery.class, this::replay)
            .on(
                Action.UNSUBSCRIBE,
                Unsubscribe.class,
                message -> {
                  unsubscribes.add(message);
                  return Future.succeededFuture();
                });
  }

  public static FakeController open(Vertx vertx, String mesh, long epoch) {
    FakeController controller = at(vertx, mesh, epoch);
    TestCluster.await(controller.open());
    return controller;
  }

  /** One that does not listen yet. */
  public static FakeController at(Vertx vertx, String mesh, long epoch) {
    return new FakeController(vertx, mesh, epoch);
  }

  public Future<Void> open() {
    return door.open();
  }

  /** Obeys one action more. */
  public <T> FakeController on(Action action, Class<T> type, Function<T, Future<?>> handler) {
    door.on(action, type, handler);
    return this;
  }

  public static MeshEvent failed(String message) {
    return MeshEvent.ended(
        new Subject(Subject.Kind.ACTOR, "an actor"),
        Status.FAILED,
        Cause.of(Cause.DetectedBy.ESCAPE, message),
        Instant.now());
  }

  /** A proc dies, and the ranks that it ran with it. */
  public void lose(Ranks ranks, String message) {
    lose(ranks, 0, message);
  }

  /** As {@link #lose(Ranks, String)}, in that incarnation of the ranks. */
  public MeshEvent lose(Ranks ranks, long incarnation, String message) {
    MeshEvent end =
        new MeshEvent(
                mesh,
                ranks,
                MeshEvent.ended(
                    new Subject(Subject.Kind.PROC, "their proc"),
                    Status.FAILED,
                    Cause.of(Cause.DetectedBy.PROCESS_EXIT, message),
                    Instant.now()))
            .ofIncarnation(incarnation);
    Notice notice;
    synchronized (this) {
      notice = journal.record(end, Duration.ZERO);
    }
    tell(notice);
    return end;
  }

  public static MeshEvent of(MeshEvent.Kind kind, String message) {
    return new MeshEvent(
        kind,
        new Subject(Subject.Kind.CONTROLLER, "the mesh"),
        Status.STOPPED,
        Cause.of(Cause.DetectedBy.REQUEST, message),
        Instant.now());
  }

  /** Ranks fail, and the hub is told. */
  public void fail(Ranks ranks, String message) {
    tell(record(ranks, failed(message)));
  }

  /** Something happens, and nobody is told. */
  public synchronized Notice record(Ranks ranks, MeshEvent event) {
    return journal.record(new MeshEvent(mesh, ranks, event), Duration.ZERO);
  }

  public synchronized Notice heartbeat() {
    return journal.heartbeat();
  }

  /** Sends a notice to the subscribed hub, and waits for its acknowledgement. */
  public Receipt tell(Notice notice) {
    String hub = subscribes.get(subscribes.size() - 1).address();
    return TestCluster.await(
        new EventBusClient(vertx)
            .send(hub, Action.NOTICE, Json.toBuffer(notice), TIMEOUT)
            .map(reply -> Json.readLenient(Receipt.class, reply.body())));
  }

  /** Delays the reply to each subscription, as the write of a controller does. */
  synchronized void replyAfter(Future<?> written) {
    stored = written;
  }

  synchronized void ignoreNextSubscribe() {
    ignoresSubscribe = true;
  }

  public List<Subscribe> subscribes() {
    return subscribes;
  }

  public List<Unsubscribe> unsubscribes() {
    return unsubscribes;
  }

  public List<ReplayQuery> replays() {
    return replays;
  }

  @Override
  public void close() {
    TestCluster.await(door.close());
  }

  private synchronized Future<Notices> subscribe(Subscribe message) {
    if (ignoresSubscribe) {
      ignoresSubscribe = false;
      return Promise.<Notices>promise().future();
    }
    subscribes.add(message);
    return stored.map(new Notices(List.of(journal.replay())));
  }

  private synchronized Future<Notices> replay(ReplayQuery query) {
    replays.add(query);
    return Future.succeededFuture(new Notices(journal.since(query.since())));
  }
}
