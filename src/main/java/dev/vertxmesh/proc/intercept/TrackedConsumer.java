package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Consumers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.DirectMessage;
import dev.vertxmesh.proc.restart.Receiver;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.serving.Call;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/** An actor's event-bus consumer: records its messages and reports its handler's exceptions. */
final class TrackedConsumer {

  /** Called by reflection because the arguments of a proxy have lost their generic types. */
  private static final Method HANDLER =
      Proxies.method(TrackedConsumer.class, "handler", Handler.class);

  private static final Method PROCESSOR =
      Proxies.method(TrackedConsumer.class, "processor", Function.class);

  private final MessageConsumer<?> consumer;
  private final Optional<Gate> gate;
  private final Optional<Endpoints> endpoints;
  private final boolean isolates;
  private volatile boolean pointToPoint;

  /** Without an {@code actor}, it only reports exceptions. */
  TrackedConsumer(MessageConsumer<?> consumer, Optional<Caller> actor) {
    this.consumer = consumer;
    this.gate = actor.map(Caller::gate);
    this.isolates = actor.filter(Caller::isolates).isPresent();
    // The router already waits for the asks in an inbox; only a health gate needs them counted.
    this.endpoints =
        actor
            .filter(owner -> owner.startsFirst() || !ActorAddress.isInbox(consumer.address()))
            .map(Caller::endpoints);
  }

  /** Tracks a consumer that {@code actor} is registering on an event bus that is not supervised. */
  static void adopt(MessageConsumer<?> consumer, Caller actor) {
    if (actor.startsFirst() && isPlain(consumer)) {
      actor.endpoints().receiver().onConsumer(consumer);
    }
    Consumers.foreignProcessor(consumer)
        .filter(any -> !Addresses.isInternal(consumer.address()))
        .ifPresent(
            processor -> {
              TrackedConsumer tracked = new TrackedConsumer(consumer, Optional.of(actor));
              tracked.install(processor);
              // The registration is not finished yet, and holds locks of Vert.x.
              Consumers.contextOf(consumer).runOnContext(turn -> tracked.addToEndpoints());
            });
  }

  MessageConsumer<?> consumer() {
    return consumer;
  }

  boolean isLocal() {
    return Consumers.isLocalOnly(consumer);
  }

  /** Whether it has received a point-to-point message. */
  boolean isPointToPoint() {
    return pointToPoint;
  }

  MessageConsumer<?> proxy() {
    return (MessageConsumer<?>)
        Proxies.of(
            consumer,
            (method, arguments) ->
                switch (method.getName()) {
                  case "handler" -> setHandler(arguments[0]);
                  case "processor" -> PROCESSOR.invoke(this, arguments);
                  case "bodyStream" -> Consumers.bodyStream(proxy());
                  default -> method.invoke(consumer, arguments);
                });
  }

  Object setHandler(Object handler) throws ReflectiveOperationException {
    return HANDLER.invoke(this, handler);
  }

  MessageConsumer<?> handler(Handler<Message<Object>> handler) {
    return processor(handler == null ? null : Consumers.asProcessor(handler));
  }

  MessageConsumer<?> processor(Function<Message<Object>, Future<?>> processor) {
    if (processor == null) {
      return consumer.handler(null);
    }
    install(processor);
    addToEndpoints();
    return consumer;
  }

  private void install(Function<Message<Object>, Future<?>> processor) {
    if (ActorAddress.isInbox(consumer.address())) {
      gate.ifPresent(own -> own.lifecycle().trackInbox());
    }
    Consumers.setProcessor(
        consumer,
        message -> {
          if (gate.isPresent() && !gate.get().admits(message)) {
            return refuse(message);
          }
          return endpoints.isPresent()
              ? track(processor, message, endpoints.get())
              : process(processor, message, escaped -> {});
        });
  }

  /** Leaves a message to the successor, or tells its sender that no handler has seen it. */
  private Future<?> refuse(Message<Object> message) {
    endpoints
        .filter(any -> isPlain(consumer))
        .ifPresentOrElse(
            owner -> owner.receiver().onRefused(consumer, message), () -> Receiver.fail(message));
    return Future.succeededFuture();
  }

  /** Whether its address is the application's own, which a successor can register again. */
  static boolean isPlain(MessageConsumer<?> consumer) {
    return !ActorAddress.isInbox(consumer.address()) && !Addresses.isInternal(consumer.address());
  }

  private void addToEndpoints() {
    endpoints.ifPresent(owner -> owner.add(this));
  }

  private Future<?> track(
      Function<Message<Object>, Future<?>> processor, Message<Object> message, Endpoints owner) {
    if (!pointToPoint && message.isSend()) {
      pointToPoint = true;
    }
    boolean remote = Consumers.isFromAnotherNode(message);
    Call call = owner.onMessage(consumer.address());
    if (DirectMessage.expectsReply(message)) {
      return process(processor, new OpenRequest(message, owner, remote, call), call::threw);
    }
    Future<?> processed = process(processor, message, call::threw);
    Objects.requireNonNullElse(processed, Future.succeededFuture())
        .onComplete(
            done -> {
              call.replied(done.failed());
              owner.onMessageDone(remote);
            });
    return processed;
  }

  /**
   * Calls the handler. If it throws, the exception is first reported to the agent, and then sent as
   * the reply.
   */
  private Future<?> process(
      Function<Message<Object>, Future<?>> processor,
      Message<Object> message,
      Handler<Throwable> onThrown) {
    if (isolates && (message instanceof OpenRequest || DirectMessage.expectsReply(message))) {
      Units.begin(message);
    }
    try {
      return processor.apply(message);
    } catch (Throwable escaped) {
      onThrown.handle(escaped);
      Units.markAnswered();
      Contexts.reportException(Vertx.currentContext(), escaped);
      message.reply(new ActorFailures.Thrown(escaped));
      return Future.failedFuture(escaped);
    }
  }

  /** A request that is in flight until its first reply. */
  private static final class OpenRequest implements Message<Object> {

    private final Message<Object> message;
    private final Endpoints owner;
    private final boolean remote;
    private final Call call;
    private final AtomicBoolean answered = new AtomicBoolean();

    OpenRequest(Message<Object> message, Endpoints owner, boolean remote, Call call) {
      this.call = call;
      this.message = message;
      this.owner = owner;
      this.remote = remote;
    }

    @Override
    public void reply(Object body, DeliveryOptions options) {
      message.reply(body, options);
      call.replied(body instanceof ReplyException);
      onAnswer();
    }

    @Override
    public <R> Future<Message<R>> replyAndRequest(Object body, DeliveryOptions options) {
      call.replied(false);
      return message.<R>replyAndRequest(body, options).onComplete(next -> onAnswer());
    }

    private void onAnswer() {
      if (answered.compareAndSet(false, true)) {
        owner.onMessageDone(remote);
      }
    }

    @Override
    public String address() {
      return message.address();
    }

    @Override
    public MultiMap headers() {
      return message.headers();
    }

    @Override
    public Object body() {
      return message.body();
    }

    @Override
    public String replyAddress() {
      return message.replyAddress();
    }

    @Override
    public boolean isSend() {
      return message.isSend();
    }
  }
}
