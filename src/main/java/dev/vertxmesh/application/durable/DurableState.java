package dev.vertxmesh.application.durable;

import dev.vertxmesh.application.client.typed.TypedInterface;
import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.proc.entity.StoredState;
import dev.vertxmesh.protocol.EntityMessages;
import dev.vertxmesh.protocol.ServedCall;
import dev.vertxmesh.store.EntityState;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.NewCall;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What a durable verticle sees of its state. It passes each change to the transaction of the turn
 * whose context it is on, so neither a timer nor a late callback can join another turn.
 *
 * @param <T> the value
 */
public final class DurableState<T> implements EntityState<T> {

  private static final int MAX_ARGUMENT_BYTES = 1 << 20;
  private static final Instant LAST = Instant.parse("9999-12-31T00:00:00Z");

  private final StoredState<T> state;

  public DurableState(StoredState<T> state) {
    this.state = state;
  }

  private Optional<StoredState<T>.Transaction> turn() {
    return ServedCall.of(Vertx.currentContext()).flatMap(state::transactionOf);
  }

  private StoredState<T>.Transaction turn(String method) {
    return turn()
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "EntityState.%s needs a turn: use it in a served method or in the callbacks of its futures, before the call has ended. From start(), a timer or another handler, call the entity through its proxy"
                        .formatted(method)));
  }

  @Override
  public String id() {
    return state.key().id();
  }

  @Override
  public Optional<T> get() {
    Optional<StoredState<T>.Transaction> turn = turn();
    return turn.isPresent() ? turn.get().get() : state.get();
  }

  @Override
  public void set(T value) {
    turn("set").set(Objects.requireNonNull(value, "the state is null: use delete()"));
  }

  @Override
  public void delete() {
    turn("delete").set(null);
  }

  @Override
  public <R> R send(String name, Class<R> type, String id) {
    turn("send");
    StoreSession.Key receiver =
        new StoreSession.Key(
            NameRules.require("name", name), Objects.requireNonNull(id, "the id is null"));
    return proxy(type, receiver, Optional.empty(), Optional.empty());
  }

  @Override
  public <R> R remind(String label, Instant time, Class<R> type) {
    turn("remind");
    Instant due = time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time.isAfter(LAST) ? LAST : time;
    return proxy(
        type,
        state.key(),
        Optional.of(label),
        Optional.of(due.plusNanos(999_999).truncatedTo(ChronoUnit.MILLIS)));
  }

  @Override
  public void forget(String label) {
    StoredState<T>.Transaction turn = turn("forget");
    // No reminder can have any other label.
    if (isKey(label)) {
      turn.forget(label);
    }
  }

  @Override
  public void afterCommit(Runnable action) {
    turn("afterCommit").afterCommit(Objects.requireNonNull(action, "action"));
  }

  private static boolean isKey(String text) {
    return !text.isEmpty()
        && text.codePointCount(0, text.length()) <= EntityMessages.MAX_ID_LENGTH
        && EntityMessages.isStorable(text);
  }

  private <R> R proxy(
      Class<R> type, StoreSession.Key receiver, Optional<String> label, Optional<Instant> due) {
    Sender sender = new Sender(TypedInterface.of(type), receiver, label, due);
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, sender));
  }

  /** Turns each call of a method into a stored call. */
  private final class Sender implements InvocationHandler {

    private final TypedInterface methods;
    private final StoreSession.Key receiver;
    private final Optional<String> label;
    private final Optional<Instant> due;

    Sender(
        TypedInterface methods,
        StoreSession.Key receiver,
        Optional<String> label,
        Optional<Instant> due) {
      this.methods = methods;
      this.receiver = receiver;
      this.label = label;
      this.due = due;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
      if (method.getDeclaringClass() == Object.class) {
        return switch (method.getName()) {
          case "equals" -> proxy == arguments[0];
          case "hashCode" -> System.identityHashCode(proxy);
          default -> "stored calls to '" + receiver.name() + "'";
        };
      }
      StoredState<T>.Transaction turn = turn(label.isPresent() ? "remind" : "send");
      try {
        turn.send(callOf(methods.find(method.getName()), arguments));
        return Future.succeededFuture();
      } catch (IllegalArgumentException refused) {
        turn.refuse(refused);
        return Future.failedFuture(refused);
      }
    }

    private NewCall callOf(Operation operation, Object[] arguments) {
      if (!operation.returnsNothing()) {
        throw new IllegalArgumentException(
            operation + " cannot be a stored call, because it does not return Future<Void>");
      }
      if (!isKey(label.orElse(receiver.id()))) {
        throw new IllegalArgumentException(
            "the %s of a stored call must have from 1 to %s characters of valid Unicode, and no NUL"
                .formatted(label.isPresent() ? "label" : "id", EntityMessages.MAX_ID_LENGTH));
      }
      String json = operation.writeArguments(arguments).toString();
      if (json.length() > MAX_ARGUMENT_BYTES / 3
          && json.getBytes(StandardCharsets.UTF_8).length > MAX_ARGUMENT_BYTES) {
        throw new IllegalArgumentException(
            "the arguments of the stored call %s exceed 1 MB as JSON".formatted(operation));
      }
      return new NewCall(
          receiver,
          EntityMessages.shardOf(receiver.id()),
          label,
          due,
          operation.method().getName(),
          json,
          traceOf(operation));
    }

    private String traceOf(Operation operation) {
      Context context = Vertx.currentContext();
      if (!MessageSpans.isEnabled(context)) {
        return "";
      }
      DeliveryOptions options = new DeliveryOptions();
      Map<String, String> tags =
          Map.of(MessageSpans.NAME, receiver.name(), MessageSpans.KEY, receiver.id());
      MessageSpans.send(context, operation.toString(), tags, options).accept(null);
      JsonObject headers = new JsonObject();
      options.getHeaders().forEach(header -> headers.put(header.getKey(), header.getValue()));
      return headers.isEmpty() ? "" : headers.encode();
    }
  }
}
