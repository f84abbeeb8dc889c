package dev.vertxmesh.protocol;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Consumers;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.DecodeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Consumes the messages at one address, with a handler for each action. A message that cannot be
 * read gets an error for its sender and a line in the log.
 */
public final class ActionConsumer implements Endpoint {

  private static final Logger LOG = LoggerFactory.getLogger(ActionConsumer.class);
  private static final int MAX_CHARACTERS = 20_000;
  private static final int MAX_LOGGED_CHARACTERS = 1000;
  private static final EncodedMessage ACCEPTED = new EncodedMessage(Ack.YES);

  /**
   * Messages that have no size limit, because they grow with the events and state that they carry.
   */
  private static final Set<Action> UNLIMITED_ACTIONS =
      EnumSet.of(
          Action.REPORT, Action.NOTICE, Action.STORE_MESH, Action.SYNC_MESHES, Action.STORE_ENTRY);

  /**
   * Commands that only controllers and agents send. They are read tolerantly, because the sender
   * may be newer.
   */
  private static final Set<Action> CONTROLLER_COMMANDS =
      EnumSet.of(
          Action.GET_STATES,
          Action.STREAM_STATES,
          Action.SPAWN_PROCS,
          Action.SPAWN_BESIDE,
          Action.LIST_PROCS,
          Action.FOLLOW_PROCS,
          Action.FOLLOW_SERVICE,
          Action.REVIEW_REPLICAS,
          Action.READ_KEYS,
          Action.STOP_PROCS,
          Action.KILL_PROCS,
          Action.SPAWN_ACTORS,
          Action.RESIZE_ACTORS,
          Action.FETCH_CASTS,
          Action.STOP_ACTORS,
          Action.KILL_ACTORS);

  private final Vertx vertx;
  private final String address;
  private final Map<Action, Consumer<Message<Object>>> handlers = new EnumMap<>(Action.class);
  private final List<MessageConsumer<Object>> consumers = new CopyOnWriteArrayList<>();
  private long limit = Long.MAX_VALUE;
  private Function<Action, Level> auditLevel = any -> Level.INFO;
  private Predicate<Action> logsRefusal = any -> true;
  private Future<Void> reopening = Future.succeededFuture();

  private final LatestControllers controllers = new LatestControllers();

  /** The delivery options for answers to asks, once those must be confirmed. */
  private Optional<DeliveryOptions> confirmation = Optional.empty();

  private final List<Future<?>> confirmations = new ArrayList<>();
  private boolean closed;

  private ActionConsumer(Vertx vertx, String address) {
    this.vertx = vertx;
    this.address = address;
  }

  /** A consumer for {@code address} that does not listen yet. */
  public static ActionConsumer at(Vertx vertx, String address) {
    return new ActionConsumer(vertx, address);
  }

  /** Sets the level at which commands are written to the {@link Audit} log. */
  public ActionConsumer auditLevel(Function<Action, Level> level) {
    auditLevel = level;
    return this;
  }

  /** Selects the refused commands of controllers to warn of. An outage has thousands. */
  public ActionConsumer logRefusalsIf(Predicate<Action> isRare) {
    logsRefusal = isRare;
    return this;
  }

  @Override
  public String address() {
    return address;
  }

  /** Refuses requests whose body has more than {@code bytes}, except reports and notices. */
  public ActionConsumer maxBodySize(long bytes) {
    limit = bytes;
    return this;
  }

  /** Registers a handler whose result is the reply. The handler throws to reject a request. */
  @Override
  public <T> ActionConsumer on(Action action, Class<T> type, Function<T, Future<?>> handler) {
    handlers.put(
        action,
        message -> {
          T request = read(action, type, message);
          controllers.require(request, message.headers().get(Headers.TAKEOVERS));
          Future<?> result = handler.apply(request);
          if (request instanceof Order order) {
            String sender = message.headers().get(Headers.FROM);
            // A host that leaves asks each of its meshes. The command behind that has its own line.
            Audit.log(
                action == Action.LEAVE_HOST ? Level.DEBUG : auditLevel.apply(action),
                action.text() + order.describe() + " at " + address,
                sender == null ? "an unknown node" : "node " + sender,
                result);
          }
          answer(action, message, result);
        });
    return this;
  }

  private <T> T read(Action action, Class<T> type, Message<Object> message) {
    Object body = bodyOf(message);
    if (body instanceof ByReference local) {
      return local.as(type);
    }
    if (UNLIMITED_ACTIONS.contains(action)) {
      return Json.readLenient(type, body);
    }
    return CONTROLLER_COMMANDS.contains(action)
        ? Json.readCommand(type, body, limit)
        : Json.read(type, body, limit);
  }

  /**
   * Returns the body, or rejects the request. A message from another node is first decoded by this
   * call.
   */
  private static Object bodyOf(Message<Object> message) {
    try {
      return message.body();
    } catch (DecodeException broken) {
      throw ErrorCode.BAD_REQUEST.because(
          "the body cannot be decoded: it is not JSON, or a string or number in it is too"
              + " long, or it is nested too deeply");
    }
  }

  /** Registers a handler that receives the unparsed message. Its result is sent as the reply. */
  public ActionConsumer onMessage(Action action, Function<Message<Object>, Future<?>> handler) {
    handlers.put(action, message -> answer(action, message, handler.apply(message)));
    return this;
  }

  /** Registers a handler that replies by itself. Only an exception causes an automatic reply. */
  public ActionConsumer onRaw(Action action, Consumer<Message<Object>> handler) {
    handlers.put(action, handler);
    return this;
  }

  /**
   * Registers a cluster-wide consumer on the current context.
   *
   * @return completed once every node can find it; at once for a supervised verticle
   */
  @Override
  public Future<Void> open() {
    return unlessSupervised(register());
  }

  /** Leaves a change of the cluster's addresses to the background, if this JVM must not wait. */
  private Future<Void> unlessSupervised(Future<Void> change) {
    if (!InternalMessages.isSupervisedHere(vertx, address)) {
      return change;
    }
    change.onFailure(failure -> LOG.debug("the cluster has not updated {}", address, failure));
    return Future.succeededFuture();
  }

  private Future<Void> register() {
    MessageConsumer<Object> opened = InternalMessages.bus(vertx).consumer(address, this::dispatch);
    if (Capability.INJECTED_CONSUMERS.isAvailable()) {
      Consumers.onDiscarded(opened, message -> onDiscarded(message, opened.isRegistered()));
    }
    consumers.add(opened);
    return opened.completion();
  }

  /**
   * Refuses a request that was queued when this address closed, as one that comes a moment later is
   * refused. Its sender would wait for its timeout. An event bus that is closing cannot reply.
   */
  private void onDiscarded(Message<Object> message, boolean isRegistered) {
    if (isRegistered && !closed) {
      LOG.warn("discarded a message at {}: too many are waiting", address);
    } else if (closed && message.replyAddress() != null) {
      InternalMessages.reply(
          message,
          new ReplyException(ReplyFailure.NO_HANDLERS, "No handlers for address " + address));
    }
  }

  /**
   * Registers the address again, because the cluster may have lost it. Keeps receiving meanwhile,
   * even if the cluster does not respond.
   */
  @Override
  public Future<Void> reopen() {
    if (reopening.isComplete() && !closed) {
      // The earlier consumer stays: unregistering it would discard what is queued for it.
      reopening = register();
    }
    return reopening;
  }

  /**
   * Requires the senders of asks to confirm each further answer within {@code limit}. This node is
   * about to exit, and the report of its exit could overtake its last answers.
   */
  public void confirmAnswers(Duration limit) {
    confirmation = Optional.of(new DeliveryOptions().setSendTimeout(Math.max(1, limit.toMillis())));
  }

  /** Completes once all answers sent so far are confirmed or have timed out. */
  public Future<Void> answersConfirmed() {
    return Future.join(confirmations).<Void>mapEmpty().otherwiseEmpty();
  }

  @Override
  public Future<Void> close() {
    closed = true;
    return unlessSupervised(
        Future.join(consumers.stream().map(MessageConsumer::unregister).toList()).mapEmpty());
  }

  private void dispatch(Message<Object> message) {
    String name = message.headers().get(Headers.ACTION);
    Optional<Consumer<Message<Object>>> actionHandler = Action.of(name).map(handlers::get);
    if (actionHandler.isEmpty()) {
      String known = handlers.keySet().stream().map(Action::text).collect(Collectors.joining(", "));
      String given =
          name == null ? "has no header '" + Headers.ACTION + "'" : "asks for '" + name + "'";
      refuse(
          message,
          ErrorCode.BAD_REQUEST.because("the message " + given + "; known here: " + known));
      return;
    }
    try {
      actionHandler.get().accept(message);
    } catch (RuntimeException | LinkageError failure) {
      refuse(message, failure);
    }
  }

  private void answer(Action action, Message<Object> message, Future<?> result) {
    boolean awaited =
        action == Action.ASK && !result.isComplete() && message.replyAddress() != null;
    result.onComplete(
        done -> {
          if (done.succeeded()) {
            reply(message, done.result() == null ? Ack.YES : done.result(), awaited);
          } else {
            LOG.debug("{} at {} failed", action.text(), address, done.cause());
            refuse(message, done.cause());
          }
        });
  }

  private void reply(Message<Object> message, Object reply, boolean awaited) {
    try {
      if (message.body() instanceof ByReference) {
        InternalMessages.reply(
            message, new ByReference(reply), ByReference.withCodec(vertx, new DeliveryOptions()));
        return;
      }
      Object body = encode(reply, message.body());
      if (awaited && confirmation.isPresent()) {
        confirmations.add(InternalMessages.replyAndRequest(message, body, confirmation.get()));
      } else {
        InternalMessages.reply(message, body);
      }
    } catch (RuntimeException unsendable) {
      refuse(
          message,
          new IllegalStateException(
              "its answer cannot be sent: " + unsendable.getMessage(), unsendable));
    }
  }

  private static Object encode(Object reply, Object requestBody) {
    if (reply instanceof Buffer) {
      return reply;
    }
    if (!(requestBody instanceof Buffer)) {
      return Json.toBody(reply);
    }
    return Ack.YES.equals(reply) ? ACCEPTED.bytes() : Json.toBuffer(reply);
  }

  /** Whether a refusal is a part of normal operation, which its sender handles. */
  private static boolean isRoutine(Message<Object> message, ErrorCode refusal) {
    return Action.of(message.headers().get(Headers.ACTION))
        .filter(
            action ->
                switch (action) {
                  // Replicas are also polled while they start and exit.
                  case DESCRIBE_PROC -> refusal == ErrorCode.UNAVAILABLE;
                  // The last write before a handover may reach a third replica after the
                  // successor's claim.
                  case STORE_MESH -> refusal == ErrorCode.STALE_EPOCH;
                  // Two nodes may each take themselves for the successor of a controller.
                  case SYNC_MESHES -> refusal == ErrorCode.STALE_EPOCH;
                  // A controller that is handed over refers the waiting senders to its successor.
                  case FIND_RANKS, GET_STATE -> refusal == ErrorCode.STALE_EPOCH;
                  // The ranks of the last host have nowhere to move.
                  case LEAVE_HOST -> refusal == ErrorCode.CONFLICT;
                  default -> false;
                })
        .isPresent();
  }

  private boolean isFrequent(Message<Object> message) {
    return Action.of(message.headers().get(Headers.ACTION))
        .filter(CONTROLLER_COMMANDS::contains)
        .filter(logsRefusal.negate())
        .isPresent();
  }

  private void refuse(Message<Object> message, Throwable failure) {
    String text = failure.getMessage() == null ? failure.toString() : failure.getMessage();
    Optional<ErrorCode> refusal = ErrorCode.of(failure);
    if (refusal.isEmpty() && failure instanceof IllegalArgumentException) {
      refusal = Optional.of(ErrorCode.BAD_REQUEST);
    }
    if (refusal.isPresent()) {
      LOG.atLevel(
              isRoutine(message, refusal.get()) || isFrequent(message) ? Level.DEBUG : Level.WARN)
          .log(
              "refused a message at {}: {}",
              address,
              LogText.escape(LogText.truncate(text, MAX_LOGGED_CHARACTERS)));
    } else {
      LOG.error("a message at {} failed", address, failure);
    }
    int code = refusal.orElse(ErrorCode.FAILED).code();
    if (message.isSend() && message.replyAddress() != null) {
      String sentence =
          failure instanceof ReplyException ? "a downstream request failed: " + text : text;
      Refusal refused = new Refusal(code, LogText.truncate(sentence, MAX_CHARACTERS));
      Optional<RequestOutcome> outcome = ErrorCode.outcomeOf(failure);
      if (outcome.isPresent() && message.headers().contains(Headers.OUTCOME)) {
        InternalMessages.reply(
            message,
            Json.toBuffer(refused),
            new DeliveryOptions().addHeader(Headers.OUTCOME, UserText.of(outcome.get())));
      } else {
        InternalMessages.fail(message, refused.code(), refused.message());
      }
    }
  }

  /** The body of a reply that has the header {@link Headers#OUTCOME}. */
  record Refusal(int code, String message) {}

  /**
   * The reply to an accepted request that has no other result.
   *
   * @param accepted always true; a refusal is a failed reply
   */
  public record Ack(boolean accepted) {

    public static final Ack YES = new Ack(true);
  }
}
