package dev.vertxmesh.proc.entity;

import dev.vertxmesh.platform.Duplicates;
import dev.vertxmesh.platform.LocalMessage;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.proc.delivery.Envelope;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.ServedCall;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A call for an entity, as the message that its verticle gets. Its reply ends the turn. */
final class Turn extends EntityStates.Call implements Message<Object>, Envelope.Holder, ServedCall {

  /** A relay of calls that nobody waits for has no end. */
  private static final int MAX_CHAIN = 32;

  private final Message<Object> message;
  private final Envelope envelope;
  private final String mesh;
  private final String id;
  private final boolean cast;
  private final long deadline;
  private final long number = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);

  /** Interceptors and tracers have seen the message on the context of its shard. */
  private final Consumer<Context> locals = Duplicates.captureLocals();

  /** Null until it is taken, and once it has ended. */
  private volatile Runnable onEnd;

  /** Null unless its inbox keeps it as a confirmed cast. */
  private volatile Envelope kept;

  /** A message that has not passed an inbox gets {@code defaultDeadline}. */
  Turn(Message<Object> message, String mesh, String id, boolean cast, long defaultDeadline) {
    this.message = message;
    this.envelope =
        message instanceof Envelope.Holder view ? view.envelope() : Envelope.of(message);
    this.mesh = mesh;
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
  protected long number() {
    return number;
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

  // Chains. A link is the number of a turn, a space, and the name of its entity.

  private List<String> links() {
    return headers().getAll(EntityMessages.CHAIN);
  }

  @Override
  protected boolean cameFrom(long turn) {
    return headers().contains(EntityMessages.CHAIN)
        && links().stream().anyMatch(link -> link.startsWith(turn + " "));
  }

  @Override
  public List<String> chain() {
    // Nobody waits for a cast that was taken.
    return onEnd == null ? List.of() : extend(cast ? List.of() : links(), number);
  }

  /** The chain for the calls of the start that this call has caused. */
  List<String> chainOfStart() {
    return extend(links(), EntityStates.turnOutsideOfCalls(number, false));
  }

  private List<String> extend(List<String> links, long turn) {
    List<String> chain =
        new ArrayList<>(links.subList(Math.max(0, links.size() - MAX_CHAIN + 1), links.size()));
    chain.add(link(turn, mesh, id));
    return chain;
  }

  static String link(long turn, String mesh, String id) {
    return turn + " " + mesh + "[" + id + "]";
  }

  String describeChain() {
    return extend(links(), number).stream()
        .map(link -> link.substring(link.indexOf(' ') + 1))
        .collect(Collectors.joining(" -> "));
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
              MessageSpans.serve("start " + mesh, Map.of(MessageSpans.NAME, mesh), headers());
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
      return cause.chainOfStart();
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
