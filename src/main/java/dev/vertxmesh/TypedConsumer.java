package dev.vertxmesh;

import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.TypedInterface;
import dev.vertxmesh.protocol.TypedInterface.Operation;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.Objects;

/** The serving side of typed calls: turns each message of an inbox into a call of a method. */
record TypedConsumer(TypedInterface methods, Object target) implements Handler<Message<Object>> {

  private static final int BAD_ARGUMENTS = 400;
  private static final int FAILED = 500;
  private static final int UNKNOWN_METHOD = 501;

  @Override
  public void handle(Message<Object> message) {
    String action = message.headers().get(Headers.ACTION);
    String name = action == null ? message.headers().get(Headers.METHOD) : action;
    Operation operation = methods.find(name);
    if (operation == null) {
      message.fail(UNKNOWN_METHOD, methods.describeUnknown(name));
      return;
    }
    Object[] arguments;
    try {
      arguments = operation.decodeArguments(message.body());
    } catch (IllegalArgumentException refused) {
      message.fail(BAD_ARGUMENTS, refused.getMessage());
      return;
    }
    call(operation, arguments)
        .onComplete(result -> reply(message, operation, result), cause -> fail(message, cause));
  }

  /** Lets an exception of the method escape, as from any other handler of the verticle. */
  private Future<?> call(Operation operation, Object[] arguments) {
    try {
      return Objects.requireNonNull(
          (Future<?>) operation.method().invoke(target, arguments),
          () -> operation + " has returned null instead of a Future");
    } catch (InvocationTargetException wrapped) {
      Throwable thrown = wrapped.getCause();
      if (thrown instanceof Error error) {
        throw error;
      }
      throw thrown instanceof RuntimeException unchecked
          ? unchecked
          : new UndeclaredThrowableException(thrown, thrown.toString());
    } catch (IllegalAccessException checkedBefore) {
      throw new LinkageError(operation + " is not accessible", checkedBefore);
    }
  }

  private static void reply(Message<Object> message, Operation operation, Object result) {
    try {
      message.reply(operation.encodeResult(result));
    } catch (IllegalArgumentException refused) {
      message.fail(FAILED, refused.getMessage());
    }
  }

  private static void fail(Message<Object> message, Throwable cause) {
    message.fail(
        cause instanceof ReplyException refusal ? refusal.failureCode() : FAILED,
        Objects.requireNonNullElseGet(cause.getMessage(), cause::toString));
  }
}
