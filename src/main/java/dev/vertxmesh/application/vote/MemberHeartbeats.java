package dev.vertxmesh.application.vote;

import dev.vertxmesh.platform.MemberChannel;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.quorum.Heartbeat;
import dev.vertxmesh.runtime.quorum.Heartbeats;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Heartbeats over Hazelcast's connections. An application may block the event loop on which the
 * event bus does its I/O, and must keep its vote meanwhile. A message is {@code request ID JSON} or
 * {@code reply ID JSON}.
 */
final class MemberHeartbeats implements Heartbeats {

  private static final String REQUEST = "request";
  private static final String REPLY = "reply";
  private static final int MAX_CACHED = 1_000;

  private final MemberChannel channel;
  private final Scheduler thread;
  private final String self;
  private final String application;
  private final Map<Long, Promise<Heartbeat>> pending = new HashMap<>();
  private Optional<Function<Heartbeat, Future<Heartbeat>>> handler = Optional.empty();
  private Runnable unregister = () -> {};
  private long requests;

  // Heartbeats rarely change, and JSON would be most of their cost.
  private final Map<Heartbeat, String> encoded = new HashMap<>();
  private final Map<String, Heartbeat> decoded = new HashMap<>();

  MemberHeartbeats(MemberChannel channel, QuorumThread thread, String node) {
    this(channel, thread, node, "");
  }

  private MemberHeartbeats(
      MemberChannel channel, Scheduler thread, String node, String application) {
    this.channel = channel;
    this.thread = thread;
    this.self = node;
    this.application = application;
  }

  @Override
  public Heartbeats within(String name) {
    return new MemberHeartbeats(channel, thread, self, name);
  }

  @Override
  public Future<Void> open(Function<Heartbeat, Future<Heartbeat>> answer) {
    handler = Optional.of(answer);
    return reopen();
  }

  @Override
  public Future<Void> reopen() {
    Promise<Runnable> registered = Promise.promise();
    var unused =
        channel
            .listen(
                Addresses.applicationQuorum(self, application),
                text -> thread.execute(() -> receive(text)))
            .whenCompleteAsync(registered::complete, thread::execute);
    return registered
        .future()
        .compose(
            next -> {
              replaceRegistration(next);
              return handler.isPresent() ? Future.succeededFuture() : close();
            });
  }

  private void replaceRegistration(Runnable next) {
    thread.execute(unregister);
    unregister = next;
  }

  private void receive(String text) {
    String[] parts = text.split(" ", 3);
    long id = Long.parseLong(parts[1]);
    Heartbeat heartbeat =
        decoded.computeIfAbsent(parts[2], json -> Json.readLenient(Heartbeat.class, json));
    trim(decoded, heartbeat);
    if (parts[0].equals(REPLY)) {
      Optional.ofNullable(pending.remove(id)).ifPresent(reply -> reply.complete(heartbeat));
    } else if (handler.isPresent()) {
      // A refused heartbeat gets no reply, which means the same to its sender.
      Future.succeededFuture(heartbeat)
          .compose(handler.get())
          .compose(reply -> send(heartbeat.from().node(), REPLY, id, reply));
    }
  }

  @Override
  public Future<Heartbeat> ask(String node, Heartbeat request, Duration timeout) {
    long id = ++requests;
    Promise<Heartbeat> reply = Promise.promise();
    pending.put(id, reply);
    return send(node, REQUEST, id, request)
        .compose(sent -> thread.within(timeout, "the heartbeat", reply.future()))
        .andThen(done -> pending.remove(id));
  }

  /** Sends in a later task, because the caller holds a lock that event loops wait for. */
  private Future<Void> send(String node, String kind, long id, Heartbeat heartbeat) {
    return Future.<Void>future(turn -> thread.execute(turn::complete))
        .compose(
            turn ->
                channel.send(
                        Addresses.applicationQuorum(node, application),
                        kind + " " + id + " " + encode(heartbeat))
                    ? Future.succeededFuture()
                    : Future.failedFuture(new ReplyException(ReplyFailure.NO_HANDLERS)));
  }

  private String encode(Heartbeat heartbeat) {
    String json = encoded.computeIfAbsent(heartbeat, Json::toText);
    trim(encoded, heartbeat);
    return json;
  }

  /** Empties a cache that is full, or outdated by a new roster. */
  private static void trim(Map<?, ?> cache, Heartbeat latest) {
    if (latest.roster().isPresent() || cache.size() > MAX_CACHED) {
      cache.clear();
    }
  }

  @Override
  public Future<Void> close() {
    handler = Optional.empty();
    replaceRegistration(() -> {});
    return Future.succeededFuture();
  }
}
