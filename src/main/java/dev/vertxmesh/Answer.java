package dev.vertxmesh;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Future;
import java.lang.invoke.MethodType;
import java.util.List;
import java.util.Optional;

/**
 * The answer of one rank: a body, or the reason why there is none.
 *
 * <pre>{@code
 * scores.ask("how are you?")
 *     .onSuccess(answers -> answers.forEach(
 *         answer -> log.info(answer.succeeded() ? answer.as(String.class) : answer.problem())));
 * }</pre>
 *
 * @param body the actor's reply, as its codec decodes it, or null; shared by ranks with equal
 *     replies
 * @param problem why there is no body; "" if there is one
 * @param code the code that the actor gave to {@code message.fail}; otherwise 503 if the rank or
 *     the sender is busy, 409 if the rank is starting or stopping, or -1
 * @param cause the failure or stop of the rank, if that is the reason; its ranks are those of the
 *     whole mesh
 * @param kind the kind of failure; empty if the actor replied
 * @param mayHaveBeenProcessed false only if it is certain that no actor has begun to process the
 *     message, and that none will. A retry is then safe
 */
public record Answer(
    Object body,
    String problem,
    int code,
    Optional<MeshEvent> cause,
    Optional<FailureKind> kind,
    boolean mayHaveBeenProcessed) {

  static Answer of(Outcome outcome, Payloads payloads) {
    try {
      Object body =
          outcome.body() instanceof Payload payload ? payloads.decode(payload) : outcome.body();
      return new Answer(
          body,
          outcome.describe(),
          outcome.code(),
          outcome.end(),
          outcome.succeeded() ? Optional.empty() : Optional.of(outcome.failure()),
          outcome.mayHaveBeenProcessed());
    } catch (IllegalArgumentException unreadable) {
      return new Answer(
          null,
          "its reply cannot be read: " + unreadable.getMessage(),
          Outcome.NO_CODE,
          Optional.empty(),
          Optional.of(FailureKind.CODEC),
          true);
    }
  }

  /** Whether the actor replied. */
  public boolean succeeded() {
    return kind.isEmpty();
  }

  /**
   * Returns the body.
   *
   * @throws MeshException if there is none, with the details of the failure
   */
  public Object orThrow() {
    if (succeeded()) {
      return body;
    }
    throw failure();
  }

  MeshException failure() {
    return new MeshException(
        problem, cause.stream().toList(), kind.orElseThrow(), code, mayHaveBeenProcessed);
  }

  /**
   * The body as {@code type}. Any number can be read as a {@code Double}, and a whole number as a
   * {@code Long} or an {@code Integer} if it fits. A primitive type stands for its wrapper.
   *
   * @throws MeshException as {@link #orThrow}, or if the body is of another type, naming both
   */
  public <T> T as(Class<T> type) {
    if (type.isPrimitive()) {
      return asPrimitive(type);
    }
    Object value = orThrow();
    if (value instanceof Number number && !type.isInstance(value)) {
      value = convert(number, type);
    }
    if (value == null || type.isInstance(value)) {
      return type.cast(value);
    }
    throw new MeshException(
        FailureKind.CODEC,
        "the answer is a %s, not a %s: %s"
            .formatted(value.getClass().getSimpleName(), type.getSimpleName(), value));
  }

  private <T> T asPrimitive(Class<T> type) {
    Object value = as(MethodType.methodType(type).wrap().returnType());
    if (value == null && type != void.class) {
      throw new MeshException(FailureKind.CODEC, "the answer is null, not a " + type);
    }
    // Class.cast refuses every value for a primitive type, so resultAt does the cast.
    return Future.all(List.of(Future.succeededFuture(value))).resultAt(0);
  }

  private static Object convert(Number number, Class<?> type) {
    if (type == Double.class) {
      return Double.valueOf(number.toString());
    }
    long whole = number.longValue();
    if (!number.toString().equals(Long.toString(whole))) {
      return number;
    }
    if (type == Integer.class && whole == (int) whole) {
      return (int) whole;
    }
    return type == Long.class ? Long.valueOf(whole) : number;
  }
}
