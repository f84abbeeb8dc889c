package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Transport;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The event bus of one JVM. Messages are passed by reference.
 *
 * @param member the host through which the JVM belongs to the cluster
 * @param mayDuplicate false for the commands of users, which are not idempotent
 */
record SimulatedTransport(
    Network network, Jvm jvm, Member member, long takeovers, boolean mayDuplicate)
    implements Transport {

  Machine machine() {
    return member.machine;
  }

  @Override
  public <R> Future<R> ask(
      String address, Action action, Object message, Class<R> reply, Duration timeout) {
    Object body = message instanceof EncodedMessage encoded ? encoded.message() : message;
    Promise<R> answer = Promise.promise();
    network.onSent.accept(body, answer.future());
    Context caller = jvm.context();
    Timeline timeline = network.timeline;
    if (network.history.isTraced() && action != Action.CONFIRM_QUORUM) {
      trace(address + " " + action.text(), body, answer.future());
    }
    List<SimulatedEndpoint> found = network.find(address, member);
    if (found.isEmpty()) {
      timeline.schedule(caller, 1, () -> answer.fail(failure(ReplyFailure.NO_HANDLERS, address)));
      return answer.future();
    }
    Timeline.Task timer =
        timeline.schedule(
            caller,
            Math.max(1, timeout.toMillis()),
            () -> answer.tryFail(failure(ReplyFailure.TIMEOUT, address)));
    Handler<AsyncResult<?>> onReply =
        result -> {
          timer.cancel();
          if (result.succeeded()) {
            answer.tryComplete(read(reply, Objects.requireNonNullElse(result.result(), Ack.YES)));
          } else {
            answer.tryFail(result.cause());
          }
        };
    SimulatedEndpoint target = found.size() == 1 ? found.get(0) : timeline.pick(found);
    if (!network.loses(action)) {
      deliver(target, action, body, onReply);
    }
    network
        .repeats(action)
        .ifPresent(delay -> jvm.after(delay, () -> deliver(target, action, body, ignored -> {})));
    return answer.future();
  }

  private void deliver(
      SimulatedEndpoint target, Action action, Object body, Handler<AsyncResult<?>> onReply) {
    Context caller = jvm.context();
    SimulatedTransport remote = target.transport();
    Duration delay = network.replyDelays.get(action);
    Handler<AsyncResult<?>> receive =
        delay == null ? onReply : result -> jvm.after(delay, () -> onReply.handle(result));
    Handler<AsyncResult<?>> sendReply =
        result -> network.carry(remote, machine(), caller, () -> receive.handle(result));
    network.carry(
        this,
        remote.machine(),
        target.context(),
        () -> target.receive(action, body, takeovers, sendReply));
  }

  private void trace(String request, Object body, Future<?> answer) {
    History history = network.history;
    history.trace(jvm + " -> " + request + " " + body);
    answer.onComplete(
        done ->
            history.trace(
                jvm + " <- " + request + " " + (done.failed() ? done.cause() : done.result())));
  }

  private static ReplyException failure(ReplyFailure type, String address) {
    return new ReplyException(type, type + " at " + address);
  }

  private static <R> R read(Class<R> type, Object reply) {
    return type.isInstance(reply) ? type.cast(reply) : Json.readLenient(type, Json.toJson(reply));
  }

  @Override
  public Future<Void> tell(String address, Action action, Object message, Duration timeout) {
    return send(address, action, message, timeout).mapEmpty();
  }

  @Override
  public Future<?> send(String address, Action action, Object body, Duration timeout) {
    return ask(address, action, body, Object.class, timeout);
  }

  @Override
  public Consumer<EncodedMessage> topic(String address, Action action) {
    return message -> publish(address, action, message);
  }

  @Override
  public void publish(String address, Action action, EncodedMessage message) {
    network.publish(message.message());
  }

  @Override
  public Endpoint endpoint(String address, long maxBytes) {
    return new SimulatedEndpoint(this, address);
  }

  @Override
  public Future<Boolean> isListed(String address) {
    return Future.succeededFuture(network.listeners(address).contains(member));
  }
}
