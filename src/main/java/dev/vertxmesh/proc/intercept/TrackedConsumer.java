package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Consumers;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Diversion;
import dev.vertxmesh.platform.LocalMessage;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.platform.Routes;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.restart.Receiver;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.FailureDetails;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.service.serving.Call;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/** An actor's event-bus consumer: records its messages and reports its handler's exceptions. */
final class TrackedConsumer {

  /** Whether this thread is registering a consumer that is tracked already. */
  private static final ThreadLocal<Boolean> REGISTERING = ThreadLocal.withInitial(() -> false);

  private final MessageConsumer<Object> consumer;
  private final boolean local;

  /** Null if no actor has created it. */
  private final OwnedContext creator;

  private final Optional<Caller> actor;
  private final Optional<Endpoints> endpoints;
  private final boolean isolates;

  /** The start of a verticle that stays in this JVM must not depend on the cluster. */
  private final boolean mayMove;

  private volatile boolean pointToPoint;

  /** If {@code context} is null or no actor's, it only reports exceptions. */
  TrackedConsumer(MessageConsumer<?> consumer, boolean local, Context context) {
    this.consumer = Proxies.consumer(consumer);
    this.local = local;
    this.creator = OwnedContext.of(context).orElse(null);
    this.actor = Caller.of(context);
    this.isolates = actor.filter(Caller::isolates).isPresent();
    this.mayMove = actor.filter(Caller::staysInThisJvm).isEmpty();
    // The router already waits for the asks in an inbox; only a health gate needs them counted.
    this.endpoints =
        actor
            .filter(owner -> owner.startsFirst() || !ActorAddress.isInbox(consumer.address()))
            .map(Caller::endpoints);
  }

  /** Takes note of a consumer that {@code creator} is registering, and tracks an injected one. */
  static void adopt(MessageConsumer<?> consumer, OwnedContext creator) {
    Caller actor = creator.actor();
    if (actor.startsFirst() && isPlain(consumer)) {
      actor.endpoints().onRegistering(consumer);
    }
    if (!REGISTERING.get()
        && !Addresses.isInternal(consumer.address())
        && Capability.INJECTED_CONSUMERS.isAvailable()) {
      TrackedConsumer tracked =
          new TrackedConsumer(consumer, Routes.isLocalOnly(consumer), creator.context());
      if (Consumers.wrap(consumer, tracked::supervise)) {
        // The registration is not finished yet, and holds locks of Vert.x.
        Registrations.contextOf(consumer).runOnContext(turn -> tracked.addToEndpoints());
      }
    }
  }

  MessageConsumer<?> consumer() {
    return consumer;
  }

  boolean isLocal() {
    return local;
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
                  case "handler" -> handler(Proxies.handler(arguments[0]));
                  case "processor" -> processor(Proxies.function(arguments[0]));
                  case "bodyStream" ->
                      Capability.INJECTED_CONSUMERS.isAvailable()
                          ? Consumers.bodyStream(proxy())
                          : consumer.bodyStream();
                  default -> method.invoke(consumer, arguments);
                });
  }

  MessageConsumer<?> handler(Handler<Message<Object>> handler) {
    if (handler == null) {
      return consumer.handler(null);
    }
    Function<Message<Object>, Future<?>> supervised =
        supervise(
            message -> {
              handler.handle(message);
              return Future.succeededFuture();
            });
    return register(
        () ->
            consumer.handler(
                message -> {
                  var unused = supervised.apply(message);
                }));
  }

  /** Only Vert.x 5.2 has this method. */
  private MessageConsumer<?> processor(Function<Message<Object>, Future<?>> processor) {
    return processor == null
        ? consumer.handler(null)
        : register(() -> consumer.processor(supervise(processor)));
  }

  private MessageConsumer<?> register(Runnable registration) {
    if (isTooLate()) {
      return consumer;
    }
    REGISTERING.set(true);
    try {
      registration.run();
    } finally {
      REGISTERING.remove();
    }
    if (isTooLate()) {
      consumer.unregister();
    } else {
      addToEndpoints();
    }
    return consumer;
  }

  /** Vert.x would keep the consumer of a closed context for ever, beside that of its successor. */
  private boolean isTooLate() {
    return creator != null && creator.refusesWork();
  }

  private Function<Message<Object>, Future<?>> supervise(
      Function<Message<Object>, Future<?>> handler) {
    boolean inbox = ActorAddress.isInbox(consumer.address());
    Function<Message<Object>, Future<?>> processor =
        inbox && actor.isPresent() ? actor.get().inboxOf(handler) : handler;
    Gate gate = actor.map(Caller::gate).orElse(null);
    if (inbox && gate != null) {
      gate.lifecycle().trackInbox();
      if (Capability.HELD_MESSAGES.isAvailable()) {
        Diversion.onOverflow(consumer, new InboxBuffer(gate.lifecycle()));
      }
    }
    return message -> {
      if (endpoints.isPresent() && endpoints.get().receiver().passesOn(consumer, message)) {
        return Future.succeededFuture();
      }
      Envelope envelope = inbox ? Envelope.of(message) : null;
      if (gate != null && !gate.admits(envelope)) {
        return refuse(message);
      }
      return endpoints.isPresent()
          ? track(processor, message, envelope, endpoints.get())
          : process(processor, message, envelope, null, escaped -> {});
    };
  }

  /** Leaves a message to the successor, or tells its sender that no handler has seen it. */
  private Future<?> refuse(Message<Object> message) {
    if (endpoints.isPresent() && isPlain(consumer)) {
      endpoints.get().receiver().onRefused(consumer, message);
    } else {
      Receiver.fail(message);
    }
    return Future.succeededFuture();
  }

  /** Whether its address is the application's own, which a successor can register again. */
  static boolean isPlain(MessageConsumer<?> consumer) {
    return !ActorAddress.isInbox(consumer.address()) && !Addresses.isInternal(consumer.address());
  }

  private void addToEndpoints() {
    endpoints.ifPresent(
        owner -> {
          if (mayMove) {
            owner.awaitAtStart(consumer.completion());
          }
          if (isPlain(consumer)) {
            owner.receiver().onRegistered(consumer);
          }
          owner.add(this);
        });
  }

  private Future<?> track(
      Function<Message<Object>, Future<?>> processor,
      Message<Object> message,
      Envelope envelope,
      Endpoints owner) {
    if (!pointToPoint && message.isSend()) {
      pointToPoint = true;
    }
    boolean remote = Capability.CODECS.isAvailable() && Registrations.isFromAnotherNode(message);
    if (actor.orElse(null) instanceof LocalActor.Part entity) {
      entity.onMessage();
    }
    Call call = owner.onMessage(consumer.address());
    if (LocalMessage.expectsReply(message)) {
      if (mayMove) {
        owner.onRequest(call);
      }
      return process(processor, message, envelope, new InFlight(owner, remote, call), call::threw);
    }
    Future<?> processed = process(processor, message, envelope, null, call::threw);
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
   * the reply. The envelope and the request are null if there are none.
   */
  private Future<?> process(
      Function<Message<Object>, Future<?>> processor,
      Message<Object> received,
      Envelope envelope,
      InFlight request,
      Handler<Throwable> onThrown) {
    boolean isolated = isolates && LocalMessage.expectsReply(received);
    boolean sealed = envelope != null && !Capability.CODECS.isAvailable();
    View view =
        isolated || sealed || request != null ? new View(received, envelope, request) : null;
    Message<Object> message = view == null ? received : view;
    Units.Unit<?> unit = isolated ? Units.begin(message, TrackedConsumer::failUnit) : null;
    if (isolated) {
      view.unit = unit;
    }
    try {
      Future<?> processed = processor.apply(message);
      if (isolated) {
        unit.onReturn();
      }
      return processed;
    } catch (Throwable escaped) {
      onThrown.handle(escaped);
      if (isolated) {
        unit.onAnswer();
      }
      Contexts.reportException(Vertx.currentContext(), escaped);
      message.reply(replyTo(escaped));
      return Future.failedFuture(escaped);
    }
  }

  /** Answers a request after an exception in a later callback of its handler. */
  private static void failUnit(Message<?> message, Throwable failure) {
    Caller.current()
        .flatMap(actor -> Cause.thrown(DetectedBy.ESCAPE, failure).masked(actor.secrets()).thrown())
        .ifPresent(
            thrown -> Envelope.explain(message, new FailureDetails(thrown, Optional.empty())));
    message.reply(replyTo(failure));
  }

  /** The exception may have closed the context of its actor. */
  private static ActorFailures.Thrown replyTo(Throwable escaped) {
    Optional<Caller> actor = OwnedContext.of(Vertx.currentContext()).map(OwnedContext::actor);
    return new ActorFailures.Thrown(escaped, actor.map(Caller::secrets).orElse(Secrets.NONE));
  }

  /** A request that counts until its first reply. */
  private record InFlight(Endpoints owner, boolean remote, Call call) {}

  /** A message that notes its first reply, or shows the body in its envelope. */
  private static final class View implements Message<Object>, Envelope.Holder {

    private final Message<Object> message;
    private final Envelope envelope;
    private final InFlight request;
    private final AtomicBoolean answered = new AtomicBoolean();
    private Units.Unit<?> unit;

    View(Message<Object> message, Envelope envelope, InFlight request) {
      this.message = message;
      this.envelope = envelope;
      this.request = request;
    }

    @Override
    public void reply(Object body, DeliveryOptions options) {
      message.reply(body, options);
      onReply(body instanceof ReplyException);
      onDone();
    }

    @Override
    public <R> Future<Message<R>> replyAndRequest(Object body, DeliveryOptions options) {
      onReply(false);
      return message.<R>replyAndRequest(body, options).onComplete(next -> onDone());
    }

    private void onReply(boolean failed) {
      if (unit != null) {
        unit.onAnswer();
      }
      if (request != null) {
        request.call().replied(failed);
      }
    }

    private void onDone() {
      if (request != null && answered.compareAndSet(false, true)) {
        request.owner().onAnswered(request.call());
        request.owner().onMessageDone(request.remote());
      }
    }

    @Override
    public Envelope envelope() {
      return envelope;
    }

    @Override
    public Object body() {
      return envelope == null ? message.body() : envelope.body();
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
    public String replyAddress() {
      return message.replyAddress();
    }

    @Override
    public boolean isSend() {
      return message.isSend();
    }
  }
}
