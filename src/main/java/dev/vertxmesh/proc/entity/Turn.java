package dev.vertxmesh.proc.entity;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.LocalMessage;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.proc.delivery.Declined;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.proc.entity.DurableTurns.Ending;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.JsonText;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ServedCall;
import dev.vertxmesh.store.StoreSession;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.shareddata.Shareable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A call for an entity, as the message that its verticle gets. Its reply ends the turn. */
final class Turn extends EntityStates.Call
    implements Message<Object>, Envelope.Holder, ServedCall, DurableTurns.Call {

  private final Message<Object> message;
  private final Envelope envelope;
  private final ShardVerticle shard;
  private final String id;
  private final boolean cast;
  private final long deadline;

  /** Interceptors and tracers have seen the message on the context of its shard. */
  private final Consumer<Context> locals = Duplicates.captureLocals();

  /** Null until it is taken, and once it has ended. */
  private volatile Runnable onEnd;

  /** Null unless its entity is durable. */
  private volatile Commit commit;

  /** Null unless its inbox keeps it as a confirmed cast. */
  private volatile Envelope kept;

  /** The first reply takes {@code ending}; {@code stored} has the outcome of that. */
  private record Commit(AtomicReference<Ending> ending, Promise<Void> stored) {}

  /** A message that has not passed an inbox gets {@code defaultDeadline}. */
  Turn(
      Message<Object> message, ShardVerticle shard, String id, boolean cast, long defaultDeadline) {
    this.message = message;
    this.envelope =
        message instanceof Envelope.Holder view ? view.envelope() : Envelope.of(message);
    this.shard = shard;
    this.id = id;
    this.cast = cast || !LocalMessage.expectsReply(message);
    this.deadline = envelope == null ? defaultDeadline : envelope.deadlineOr(defaultDeadline);
    if (!LocalMessage.expectsReply(message)) {
      setConfirmed();
      keep();
    }
  }

  String id() {
    return id;
  }

  @Override
  protected boolean isCast() {
    return cast;
  }

  @Override
  protected boolean isAwaited() {
    return headers().contains(AwaitedCalls.HEADER);
  }

  @Override
  protected long bytes() {
    return envelope == null ? 0 : envelope.bytes();
  }

  @Override
  protected boolean fitsBehind(long bytes) {
    return envelope == null || envelope.inboxHasRoom(bytes);
  }

  @Override
  protected long deadline() {
    return deadline;
  }

  // Chains

  /** Nobody waits for a confirmed cast. */
  @Override
  public List<String> chain() {
    return isConfirmed() ? List.of() : ServedCall.super.chain();
  }

  @Override
  protected String cycle() {
    List<String> chain = chain();
    int own = chain.isEmpty() ? -1 : chain.indexOf(shard.nameOf(id));
    return own < 0
        ? null
        : String.join(" -> ", chain.subList(own, chain.size())) + " -> " + chain.get(own);
  }

  @Override
  protected void onQueued(EntityStates.Entity<?> entity) {
    if (envelope != null) {
      envelope.explainTimeout(entity::describeCycle);
    }
  }

  // Stored calls

  @Override
  public long consumed() {
    return message instanceof StoredCallMessage stored ? stored.number() : StoreSession.NONE;
  }

  /** Whether it is a reminder that an earlier turn has replaced or forgotten. */
  boolean isCancelled() {
    return message instanceof StoredCallMessage stored && stored.isCancelled();
  }

  @Override
  public JsonText storedArguments() {
    return message instanceof StoredCallMessage stored ? stored.arguments() : null;
  }

  @Override
  public Future<Void> stored() {
    return commit == null ? Future.succeededFuture() : commit.stored().future();
  }

  @Override
  public String describe() {
    return Objects.requireNonNullElse(headers().get(Action.Headers.ACTION), "its inbox");
  }

  // Answers

  /** Has its inbox count it, and pass it to the next shard, until it is {@link #release}d. */
  void keep() {
    kept = envelope == null ? null : envelope.keep();
  }

  void release() {
    if (kept != null) {
      kept.release();
      kept = null;
    }
  }

  /** Begins it on the current context. The {@code durable} turns may be null. */
  void begin(DurableTurns<?> durable, Runnable end) {
    release();
    onEnd = end;
    if (durable != null) {
      Context context = Vertx.currentContext();
      Ending ending = durable.begin(this, task -> context.runOnContext(stored -> task.run()));
      commit = new Commit(new AtomicReference<>(ending), Promise.promise());
    }
    locals.accept(Vertx.currentContext());
    ServedCall.begin(this);
  }

  /** Runs the start that this call has caused, with its headers and locals, and in its trace. */
  Future<?> causeStart(Supplier<Future<?>> start) {
    return Duplicates.during(
        () -> {
          Context context = Vertx.currentContext();
          locals.accept(context);
          ServedCall.begin(new Start(this));
          if (!MessageSpans.isEnabled(context)) {
            return start.get();
          }
          Consumer<Throwable> span =
              MessageSpans.serve(
                  "start " + shard.host().name(),
                  Map.of(MessageSpans.NAME, shard.host().name()),
                  headers());
          return start.get().onComplete(done -> span.accept(done.cause()));
        });
  }

  private record Start(Turn cause) implements ServedCall {
    @Override
    public MultiMap headers() {
      return cause.headers();
    }

    @Override
    public List<String> chain() {
      return cause.chain();
    }
  }

  /** Ends it without a reply. */
  void end(boolean succeeded) {
    end(succeeded, () -> {});
  }

  /** Returns false if it is durable, and has been ended before. */
  private boolean end(boolean succeeded, Runnable answer) {
    if (commit == null) {
      answer.run();
      onEnded();
      return true;
    }
    Ending ending = commit.ending().getAndSet(null);
    if (ending != null) {
      ending.end(succeeded, answer);
    }
    return ending != null;
  }

  @Override
  public void onEnded() {
    if (commit != null) {
      commit.stored().tryComplete();
    }
    Runnable end = onEnd;
    if (end != null) {
      onEnd = null;
      end.run();
    }
  }

  /** Answers in place of the verticle. */
  void confirm() {
    message.reply(null);
  }

  @Override
  public void decline(Outcome outcome, boolean toBlame) {
    Declined refusal = new Declined(outcome);
    if (commit != null) {
      commit.stored().tryFail(refusal);
    }
    if (!toBlame && message instanceof StoredCallMessage stored) {
      stored.giveBack();
    } else {
      message.reply(refusal);
    }
  }

  @Override
  public void reply(Object body, DeliveryOptions options) {
    Object answer = snapshotOf(body);
    end(!(body instanceof ReplyException), cast ? () -> {} : () -> message.reply(answer, options));
  }

  /** The event bus copies a body only when it is sent, which for a durable turn is later. */
  private Object snapshotOf(Object body) {
    return commit != null && body instanceof Shareable mutable ? mutable.copy() : body;
  }

  @Override
  public <R> Future<Message<R>> replyAndRequest(Object body, DeliveryOptions options) {
    if (cast) {
      throw new IllegalStateException("a cast takes no reply");
    }
    Promise<Message<R>> answered = Contexts.promise(shard.home().owner());
    Object answer = snapshotOf(body);
    if (!end(true, () -> message.<R>replyAndRequest(answer, options).onComplete(answered))) {
      answered.fail("the message has already been answered");
    }
    stored().onFailure(answered::tryFail);
    return answered.future();
  }

  @Override
  public String replyAddress() {
    return cast ? null : message.replyAddress();
  }

  @Override
  public Envelope envelope() {
    return envelope;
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
  public boolean isSend() {
    return true;
  }
}
