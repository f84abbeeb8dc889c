package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.Optional;

/**
 * The reply to an event-bus request. When Vert.x undeploys the sender, it discards the reply, and
 * leaves the future pending until its timeout.
 */
public final class PendingReply implements Wait {

  private static final VarHandle ADDRESS =
      PrivateMembers.field("io.vertx.core.eventbus.impl.ReplyHandler", "repliedAddress");
  private static final Class<?> HANDLER = PrivateMembers.ownerOf(ADDRESS);
  private static final Method FAIL = PrivateMembers.method(HANDLER, "fail", 1);

  private final HandlerRegistration<?> handler;
  private final Optional<Wait> timeout;

  private PendingReply(Object handler, Optional<Wait> timeout) {
    this.handler = (HandlerRegistration<?>) handler;
    this.timeout = timeout;
  }

  /** The reply that a close hook waits for, if any. */
  public static Optional<PendingReply> of(Object hook) {
    return HANDLER.isInstance(hook)
        ? Optional.of(new PendingReply(hook, Optional.empty()))
        : Optional.empty();
  }

  /** The reply whose timeout is {@code timer}, or else the timer itself. */
  static Wait orTimer(Object handlerOfTimer, Wait timer) {
    return HANDLER.isInstance(handlerOfTimer)
        ? new PendingReply(handlerOfTimer, Optional.of(timer))
        : timer;
  }

  /** The address to which the request was sent. */
  public String address() {
    return (String) ADDRESS.get(handler);
  }

  @Override
  public Context context() {
    return Registrations.contextOf(handler);
  }

  @Override
  public Object continuation() {
    return handler;
  }

  @Override
  public boolean cancel() {
    boolean wasPending = handler.isRegistered();
    handler.unregister();
    return wasPending;
  }

  @Override
  public void abandon() {
    timeout.ifPresent(Wait::cancel);
  }

  @Override
  public void fail(String reason) {
    PrivateMembers.call(FAIL, handler, new ReplyException(ReplyFailure.ERROR, reason));
  }
}
