package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.LocalMessage;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.FailureDetails;
import dev.vertxmesh.protocol.JsonText;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A cast or an ask for one instance, whose consumer sees only its body. Its memory counts while it
 * is queued, and while it is unanswered or its method has not finished. The lifecycle of the
 * instance guards its state.
 */
public final class Envelope extends InboxMessage implements LocalMessage.Request {

  private final Inbox inbox;

  /** A {@link JsonText} is replaced by its tree once somebody asks for that. */
  private volatile Object body;

  private final List<Map.Entry<String, String>> headers;
  private final long bytes;
  private final String sender;

  /** Null unless it is a cast whose decoded body cannot be encoded again. */
  private final Payload encoded;

  /** Null for a cast, which is confirmed at once, and must not keep its encoded body in memory. */
  private final Delivery ask;

  private final long deadlineNanos;
  private volatile boolean intercepted;
  private boolean queued;

  /** Continues the message of its timeout. */
  volatile Supplier<String> timeoutCause = () -> "";

  /** Its position among the messages of its inbox. */
  long number;

  /** The consumers to which it was sent. */
  Iterable<?> consumers;

  /** Null if it was sent over the event bus. */
  LocalMessage message;

  /** Whether it is in the {@link OpenAsks} of its inbox. */
  boolean open;

  Envelope previous;
  Envelope next;

  /** Guarded by the {@link Turns} of its inbox. */
  Envelope nextInTurn;

  /** The context with its trace, while it waits to be sent over the event bus; else null. */
  private Context origin;

  /** The result of its method, if that was not complete at once; else null. */
  Future<?> running;

  /** The time that it had left when the instance began it late; otherwise 0. */
  long nanosLeftIfLate;

  /** Whether its sender has an outcome, although the instance may not have begun it. */
  boolean timedOut;

  /** A wrapper of a message, which knows its envelope. */
  public interface Holder {
    /** Null unless the message has reached an inbox. */
    Envelope envelope();
  }

  /** Decodes the body of {@code delivery}; throws IllegalArgumentException if that fails. */
  Envelope(Inbox inbox, Delivery delivery) {
    this.inbox = inbox;
    this.body = delivery.copyBody();
    this.headers = delivery.headers();
    Payload byUser = delivery.encodedByUser();
    this.encoded =
        byUser != null && (!delivery.isAsk() || EntityMessages.isCast(headers)) ? byUser : null;
    this.bytes = delivery.bytes() + (encoded == null ? 0 : encoded.bytes().length());
    this.sender = delivery.sender();
    this.ask = delivery.isAsk() ? delivery : null;
    this.deadlineNanos =
        ask == null ? 0 : ask.arrivedAt() + TimeUnit.MILLISECONDS.toNanos(ask.timeoutMillis());
  }

  /** Copies a message for a successor, with the same deadline. */
  Envelope(Inbox successor, Envelope inherited) {
    this(successor, inherited, inherited.ask);
  }

  private Envelope(Inbox inbox, Envelope inherited, Delivery ask) {
    this.inbox = inbox;
    this.body = inherited.body;
    this.headers = inherited.headers;
    this.encoded = inherited.encoded;
    this.bytes = inherited.bytes;
    this.sender = inherited.sender;
    this.ask = ask;
    this.deadlineNanos = inherited.deadlineNanos;
  }

  /** The envelope in which a message has reached an inbox, or null. */
  public static Envelope of(Message<?> message) {
    Object sent = Capability.CODECS.isAvailable() ? Codecs.sentBody(message) : message.body();
    return sent instanceof Envelope envelope ? envelope : null;
  }

  /**
   * Gives the failure of an ask its exception. Call it before the failure is replied or thrown: a
   * reply has only a code and a text, and an exception may terminate the actor without any reply.
   */
  public static void explain(Message<?> message, FailureDetails details) {
    Envelope envelope = ofAsk(message);
    if (envelope != null) {
      envelope.ask.explain(details);
    }
  }

  /** Has the message of its timeout end with what {@code cause} then returns. */
  public void explainTimeout(Supplier<String> cause) {
    timeoutCause = cause;
  }

  /** Counts an ask against the limits of its inbox until {@code result} completes, however late. */
  public static void countUntil(Message<?> message, Future<?> result) {
    Envelope envelope = result.isComplete() ? null : ofAsk(message);
    if (envelope != null) {
      envelope.inbox.countUntil(envelope, result);
    }
  }

  /** The body of a typed call, which is a {@link JsonText} unless somebody has looked at it. */
  public static Object argumentsOf(Message<?> message) {
    Envelope envelope = ofDirectAsk(message);
    return envelope == null ? message.body() : envelope.body;
  }

  /**
   * The reply to a typed call. A {@link JsonText} becomes a tree if the event bus has to carry it.
   */
  public static Object replyFor(Message<?> message, Object result) {
    if (!(result instanceof JsonText text)) {
      return result;
    }
    return ofDirectAsk(message) == null ? text.parse() : new Codecs.Reply(null, text);
  }

  private static Envelope ofDirectAsk(Message<?> message) {
    Envelope envelope = ofAsk(message);
    return envelope == null || envelope.message == null ? null : envelope;
  }

  private static Envelope ofAsk(Message<?> message) {
    Envelope envelope = message instanceof Holder holder ? holder.envelope() : of(message);
    return envelope == null || envelope.isCast() ? null : envelope;
  }

  /**
   * Returns a cast with the content of a begun message that its actor has only queued. Until that
   * is {@link #release}d, it counts against the limits of the inbox, and is left to a successor.
   */
  public Envelope keep() {
    Envelope cast = new Envelope(inbox, this, null);
    cast.number = number;
    inbox.keep(cast);
    return cast;
  }

  /** Removes a cast of {@link #keep} from its inbox. */
  public void release() {
    inbox.release(this);
  }

  /** Whether the memory budget of its inbox has room for so many further bytes. */
  public boolean inboxHasRoom(long size) {
    return inbox.hasRoom(size);
  }

  @Override
  public Object body() {
    if (body instanceof JsonText text) {
      try {
        body = text.parse();
      } catch (IllegalArgumentException malformed) {
        // The event bus must still deliver it, so that its consumer refuses it.
        body = text.toString();
      }
    }
    return body;
  }

  /** Without the capability, a tracked consumer can find the envelope only in the body. */
  @Override
  public Object delivered() {
    return Capability.CODECS.isAvailable() || !inbox.isTracked() ? body() : this;
  }

  /** A copy of the headers; null if there are none. */
  MultiMap headers() {
    if (headers.isEmpty()) {
      return null;
    }
    MultiMap copy = MultiMap.caseInsensitiveMultiMap();
    headers.forEach(header -> copy.add(header.getKey(), header.getValue()));
    return copy;
  }

  /** The id of the key that its sender has named. */
  Optional<String> keyId() {
    for (Map.Entry<String, String> header : headers) {
      if (header.getKey().equals(Headers.KEY)) {
        return Optional.of(header.getValue());
      }
    }
    return Optional.empty();
  }

  Delivery ask() {
    return ask;
  }

  public long bytes() {
    return bytes;
  }

  boolean isQueued() {
    return queued;
  }

  /** Notes the current context, because {@link #pass} is called later. */
  void keepContext() {
    origin = message == null ? Vertx.currentContext() : null;
  }

  /** Queues it for the consumer. Completes with false for a cast that is not in the inbox. */
  Future<Boolean> pass() {
    if (origin == null) {
      return inbox.pass(this);
    }
    Contexts.callAs(origin, this, inbox::pass);
    return Future.succeededFuture(true);
  }

  /** What its reply counts against; null if nothing. */
  Replies replies() {
    return ask == null ? null : ask.replies();
  }

  @Override
  protected boolean decline() {
    return ask != null && inbox.decline(this);
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  /** The {@link System#nanoTime} at which an ask times out; {@code other} for a cast. */
  public long deadlineOr(long other) {
    return isCast() ? other : deadlineNanos;
  }

  long millisLeft() {
    return TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
  }

  @Override
  protected boolean isCast() {
    return ask == null;
  }

  @Override
  protected String sender() {
    return sender;
  }

  @Override
  protected Optional<MovedCast> encode(int rank) {
    try {
      return Optional.of(encoded == null ? inbox.payloads().encode(body, null) : encoded)
          .filter(payload -> payload.unencodable().isEmpty())
          .map(payload -> MovedCast.of(rank, headers, payload));
    } catch (IllegalArgumentException noCodec) {
      return Optional.empty();
    }
  }

  @Override
  public boolean expectsReply() {
    return !isCast();
  }

  @Override
  public void onReply(Codecs.Reply reply) {
    inbox.onReply(this, reply);
  }

  @Override
  public void setIntercepted(boolean now) {
    intercepted = now;
  }

  @Override
  protected boolean mayBeLost() {
    return intercepted || !inbox.hasConsumers(consumers);
  }

  @Override
  protected void setQueued(boolean now) {
    queued = now;
    inbox.addWaiting(now ? 1 : -1);
    if (!open) {
      inbox.addBytes(now ? bytes : -bytes);
    }
  }

  void setOpen(boolean now) {
    open = now;
    if (!queued) {
      inbox.addBytes(now ? bytes : -bytes);
    }
  }

  void ignoreReplies() {
    if (message != null) {
      message.close();
    }
  }

  @Override
  protected boolean expire() {
    if (!timedOut && !isCast() && millisLeft() <= 0) {
      timedOut = true;
      ask.add(
          Outcome.failed(FailureKind.RANK_DOWN, "it is restarting, and did not run again in time")
              .at(inbox.rank())
              .notDelivered());
    }
    return timedOut;
  }

  @Override
  protected void refuse(MeshEvent end, long epoch, boolean mayResend) {
    Outcome ended = Outcome.ended(end).inEpoch(epoch);
    ask.addAtOnce(mayResend ? ended.asReturned() : ended.notDelivered());
  }
}
