package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Consumers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ActionConsumer.Refusal;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Sends requests to agents, controllers and subscribers. Every request has its own timeout. */
public final class EventBusClient implements Transport {

  private static final Set<Action> WITH_OUTCOMES =
      EnumSet.of(
          Action.DEPLOY,
          Action.ROLL,
          Action.SPAWN_MESH,
          Action.SCALE,
          Action.RESTART,
          Action.STOP,
          Action.KILL,
          Action.SPAWN_ACTORS,
          Action.REPLACE_ACTORS);

  private final Vertx vertx;
  private final long takeovers;

  public EventBusClient(Vertx vertx) {
    this(vertx, 0);
  }

  /** Creates the client of a controller that has failed over {@code takeovers} times. */
  public EventBusClient(Vertx vertx, long takeovers) {
    this.vertx = vertx;
    this.takeovers = takeovers;
  }

  /**
   * Sends {@code message} and reads the reply.
   *
   * @return failed with a {@link RequestRejectedException} if the receiver refused, or if its reply
   *     cannot be read (then as {@link ErrorCode#FAILED}), else with a {@link ReplyException} (no
   *     handlers, timeout)
   */
  @Override
  public <R> Future<R> ask(
      String address, Action action, Object message, Class<R> reply, Duration timeout) {
    Object body = encode(address, action, message);
    Supplier<Future<Message<Object>>> send =
        () -> send(address, message, body, options(action, timeout));
    return (action == Action.GET_STATE ? askWithRetry(send, timeout) : send.get())
        .map(answer -> read(address, action, reply, answer.body()));
  }

  /**
   * Repeats an unanswered request, because a message to a consumer that has just unregistered is
   * lost silently. It takes two retries to pass a superseded controller, which a merge lists twice.
   * The first outcome counts, because a refusal lets the caller turn to a successor. Use it only
   * for read-only requests that are answered immediately.
   */
  private <T> Future<T> askWithRetry(Supplier<Future<T>> send, Duration timeout) {
    Promise<T> answer = Contexts.promise(vertx);
    Runnable attempt = () -> send.get().onComplete(answer::tryComplete, answer::tryFail);
    long third = Math.max(1, timeout.dividedBy(3).toMillis());
    List<Long> retryTimers =
        List.of(
            vertx.setTimer(third, fired -> attempt.run()),
            vertx.setTimer(2 * third, fired -> attempt.run()));
    attempt.run();
    return answer.future().onComplete(done -> retryTimers.forEach(vertx::cancelTimer));
  }

  private static <R> R read(String address, Action action, Class<R> reply, Object body) {
    try {
      return body instanceof ByReference local ? local.as(reply) : Json.readLenient(reply, body);
    } catch (RequestRejectedException unreadable) {
      throw ErrorCode.FAILED.because(
          "the reply of %s to %s cannot be read: %s"
              .formatted(address, action.text(), unreadable.getMessage()));
    }
  }

  @Override
  public Future<Void> tell(String address, Action action, Object message, Duration timeout) {
    return send(address, message, encode(address, action, message), options(action, timeout))
        .mapEmpty();
  }

  private Object encode(String address, Action action, Object message) {
    boolean local = ByReference.suits(vertx, address, action);
    if (message instanceof EncodedMessage encoded) {
      return local ? new ByReference(encoded.message()) : encoded.bytes();
    }
    return local ? new ByReference(message) : Json.toBuffer(message);
  }

  @Override
  public Consumer<EncodedMessage> topic(String address, Action action) {
    // Without a local consumer, Vert.x would ask the cluster for consumers at each message.
    if (vertx.isClustered()) {
      MessageConsumer<?> local = InternalMessages.bus(vertx).localConsumer(address, ignored -> {});
      if (Capability.INJECTED_CONSUMERS.isAvailable()) {
        Consumers.discardSilently(local);
      }
    }
    return message -> publish(address, action, message);
  }

  @Override
  public void publish(String address, Action action, EncodedMessage message) {
    InternalMessages.bus(vertx)
        .publish(
            address,
            message.json(),
            new DeliveryOptions().addHeader(Headers.ACTION, action.text()));
  }

  @Override
  public Endpoint endpoint(String address, long maxBytes) {
    return ActionConsumer.at(vertx, address).maxBodySize(maxBytes);
  }

  @Override
  public Future<Message<Object>> send(
      String address, Action action, Object body, Duration timeout) {
    return send(address, body, body, options(action, timeout));
  }

  private Future<Message<Object>> send(
      String address, Object message, Object body, DeliveryOptions options) {
    ClusterManager cluster = ClusterManagers.of(vertx);
    if (message instanceof Order && cluster != null) {
      options.addHeader(Headers.FROM, cluster.getNodeId());
    }
    if (body instanceof ByReference) {
      ByReference.withCodec(vertx, options);
    }
    return InternalMessages.request(vertx, address, body, options)
        .compose(
            reply ->
                options.getHeaders().contains(Headers.OUTCOME)
                        && reply.headers().contains(Headers.OUTCOME)
                    ? Future.failedFuture(refusalIn(reply))
                    : Future.succeededFuture(reply),
            failure -> Future.failedFuture(refusalIn(failure)));
  }

  /**
   * Whether other nodes can find this node's consumer at {@code address}. Sending a message would
   * not show that, because local delivery works regardless.
   */
  @Override
  public Future<Boolean> isListed(String address) {
    ClusterManager cluster = ClusterManagers.of(vertx);
    if (cluster == null) {
      return Future.succeededFuture(true);
    }
    Promise<List<RegistrationInfo>> found = Contexts.promise(vertx);
    cluster.getRegistrations(address, found);
    return found
        .future()
        .map(
            all ->
                all.stream()
                    .anyMatch(one -> !one.localOnly() && one.nodeId().equals(cluster.getNodeId())));
  }

  private DeliveryOptions options(Action action, Duration timeout) {
    DeliveryOptions options =
        new DeliveryOptions()
            .setSendTimeout(Math.max(1, timeout.toMillis()))
            .addHeader(Headers.ACTION, action.text());
    if (WITH_OUTCOMES.contains(action)) {
      options.addHeader(Headers.OUTCOME, "wanted");
    }
    return takeovers == 0
        ? options
        : options.addHeader(Headers.TAKEOVERS, Long.toString(takeovers));
  }

  private static Throwable refusalIn(Message<Object> reply) {
    Refusal refusal = Json.readLenient(Refusal.class, reply.body());
    return ErrorCode.of(refusal.code())
        .orElse(ErrorCode.FAILED)
        .because(refusal.message(), RequestOutcome.named(reply.headers().get(Headers.OUTCOME)));
  }

  private static Throwable refusalIn(Throwable failure) {
    return ErrorCode.of(failure)
        .<Throwable>map(refusal -> refusal.because(failure.getMessage()))
        .orElse(failure);
  }
}
