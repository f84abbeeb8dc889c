package dev.vertxmesh.proc.entity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.entity.DueCalls.Delivery;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.JsonText;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** A stored call as the message of a typed proxy. Only its first outcome counts. Thread-safe. */
final class StoredCallMessage implements Message<Object>, Envelope.Holder {

  private static final String ADDRESS = "mesh.stored-call";

  private final Delivery delivery;
  private final Executor loop;
  private final MultiMap headers = MultiMap.caseInsensitiveMultiMap();
  private final AtomicBoolean answered = new AtomicBoolean();

  StoredCallMessage(Delivery delivery, Executor loop) {
    this.delivery = delivery;
    this.loop = loop;
    addTrace(delivery.call().headers());
    headers.set(Action.Headers.ACTION, delivery.call().method()).set(EntityMessages.ID, id());
  }

  private void addTrace(String json) {
    try {
      if (!json.isEmpty()) {
        new JsonObject(json).forEach(one -> headers.add(one.getKey(), "" + one.getValue()));
      }
    } catch (DecodeException edited) {
      // The call matters more than its trace.
      headers.clear();
    }
  }

  String id() {
    return delivery.call().receiver().id();
  }

  long number() {
    return delivery.call().number();
  }

  boolean isCancelled() {
    return delivery.isCancelled();
  }

  JsonText arguments() {
    return new JsonText(delivery.call().arguments().getBytes(UTF_8));
  }

  /** Leaves it in the store as it is, because it is not to blame. */
  void giveBack() {
    report(delivery::onReturned);
  }

  private void report(Runnable outcome) {
    if (answered.compareAndSet(false, true)) {
      loop.execute(outcome);
    }
  }

  @Override
  public void reply(Object body, DeliveryOptions options) {
    report(
        body instanceof ReplyException failure
            ? () -> delivery.onFailed(String.valueOf(failure.getMessage()))
            : delivery::onDone);
  }

  @Override
  public <R> Future<Message<R>> replyAndRequest(Object body, DeliveryOptions options) {
    reply(body, options);
    return Future.failedFuture("nobody waits for the reply to a stored call");
  }

  @Override
  public Envelope envelope() {
    return null;
  }

  @Override
  public String address() {
    return ADDRESS;
  }

  @Override
  public String replyAddress() {
    return ADDRESS;
  }

  @Override
  public MultiMap headers() {
    return headers;
  }

  @Override
  public Object body() {
    return arguments().parse();
  }

  @Override
  public boolean isSend() {
    return true;
  }
}
