package dev.vertxmesh.proc.entity;

import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.LocalMessage;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.ServedCall;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A call for an entity, as the message that its verticle gets. Its reply ends the turn. */
final class Turn extends EntityStates.Call implements Message<Object>, Envelope.Holder, ServedCall {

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

  /** Null unless its inbox keeps it as a confirmed cast. */
  private volatile Envelope kept;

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

  void begin(Runnable end) {
    release();
    onEnd = end;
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

  void end() {
    Runnable end = onEnd;
    if (end != null) {
      onEnd = null;
      end.run();
    }
  }

  /** Answers in place of the verticle. */
  void answer(Object body) {
    message.reply(body);
  }

  @Override
  public void reply(Object body, DeliveryOptions options) {
    if (!cast) {
      message.reply(body, options);
    }
    end();
  }

  @Override
  public <R> Future<Message<R>> replyAndRequest(Object body, DeliveryOptions options) {
    if (cast) {
      throw new IllegalStateException("a cast takes no reply");
    }
    Future<Message<R>> answered = message.replyAndRequest(body, options);
    end();
    return answered;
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
