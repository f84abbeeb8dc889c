package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Optional;

/**
 * The reply to an event-bus request. When Vert.x undeploys the sender, it discards the reply, and
 * leaves the future pending until its timeout.
 */
public final class PendingReply implements Wait {

  private static final Class<?> HANDLER =
      PrivateMembers.type("io.vertx.core.eventbus.impl.ReplyHandler");
  private static final Field CONTEXT = PrivateMembers.field(HandlerRegistration.class, "context");
  private static final Field ADDRESS = PrivateMembers.field(HANDLER, "repliedAddress");
  private static final Field RESULT = PrivateMembers.field(HANDLER, "result");
  private static final Field TIMEOUT = PrivateMembers.field(HANDLER, "timeoutID");
  private static final Method FAIL = PrivateMembers.method(HANDLER, "doFail", ReplyException.class);

  private final HandlerRegistration<?> handler;

  private PendingReply(HandlerRegistration<?> handler) {
    this.handler = handler;
  }

  /** The reply that a close hook or the handler of a timer waits for, if any. */
  public static Optional<Wait> of(Object handler) {
    return HANDLER.isInstance(handler)
        ? Optional.of(new PendingReply((HandlerRegistration<?>) handler))
        : Optional.empty();
  }

  /** The address to which the request was sent. */
  public String address() {
    return (String) PrivateMembers.read(ADDRESS, handler);
  }

  @Override
  public Context context() {
    return (Context) PrivateMembers.read(CONTEXT, handler);
  }

  @Override
  public Object continuation() {
    return PrivateMembers.read(RESULT, handler);
  }

  @Override
  public boolean cancel() {
    handler.unregister();
    return context().owner().cancelTimer((long) PrivateMembers.read(TIMEOUT, handler));
  }

  @Override
  public void fail(String reason) {
    PrivateMembers.call(FAIL, handler, new ReplyException(ReplyFailure.ERROR, reason));
  }
}
