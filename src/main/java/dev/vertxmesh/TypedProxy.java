package dev.vertxmesh;

import dev.vertxmesh.TypedConsumer.UnsendableResult;
import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.messaging.Outbox;
import dev.vertxmesh.application.client.typed.DeclaredExceptions;
import dev.vertxmesh.application.client.typed.TypedInterface;
import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import dev.vertxmesh.protocol.RemoteFailure;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.DeliveryOptions;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** The calling side of typed calls: turns each call of a method into an ask. Thread-safe. */
final class TypedProxy implements InvocationHandler {

  /** What the proxies with the same options share. */
  static final class Origin {

    private final Outbox outbox;
    private final DeliveryOptions options;
    private final Map<String, DeliveryOptions> byMethod = new ConcurrentHashMap<>();

    /** Copies the options, without a codec, because values always travel as JSON. */
    Origin(Outbox outbox, DeliveryOptions options) {
      this.outbox = outbox;
      this.options = new DeliveryOptions(options).setCodecName(null);
    }

    /** What the proxies without options of their own share. */
    static Origin of(MeshClient client) {
      return client.shared(Origin.class, Origin::new);
    }

    private Origin(MeshClient client) {
      this(client.outbox(), ActorMesh.options(client.settings().get(MeshSettings.ASK_TIMEOUT)));
    }

    /** All calls of the method share the result, so none may change it. */
    private DeliveryOptions optionsOf(String method) {
      DeliveryOptions known = byMethod.get(method);
      return known != null ? known : byMethod.computeIfAbsent(method, this::withAction);
    }

    private DeliveryOptions withAction(String method) {
      MultiMap headers = MultiMap.caseInsensitiveMultiMap();
      Optional.ofNullable(options.getHeaders()).ifPresent(headers::addAll);
      return new DeliveryOptions(options).setHeaders(Peers.ofProxy(headers, method));
    }
  }

  private final TypedInterface methods;
  private final DeclaredExceptions exceptions;
  private final Origin origin;
  private final String name;

  /** Null for the proxy of one rank. */
  private final String key;

  private final BiFunction<Object, DeliveryOptions, Future<Outcome>> ask;

  private TypedProxy(
      Class<?> type,
      Origin origin,
      String name,
      String key,
      BiFunction<Object, DeliveryOptions, Future<Outcome>> ask) {
    this.methods = TypedInterface.of(type);
    this.exceptions = DeclaredExceptions.of(type);
    this.origin = origin;
    this.name = name;
    this.key = key;
    this.ask = ask;
  }

  /** Creates a proxy of the verticle to which the application has given {@code name}. */
  static <T> T create(
      Class<T> type,
      Origin origin,
      String name,
      String key,
      BiFunction<Object, DeliveryOptions, Future<Outcome>> ask) {
    TypedProxy handler = new TypedProxy(type, origin, name, key, ask);
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  static void requireKey(String mesh, String key) {
    if (key == null) {
      throw new IllegalArgumentException("'" + mesh + "': the key is null");
    }
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] arguments) {
    if (method.getDeclaringClass() == Object.class) {
      return switch (method.getName()) {
        case "equals" -> proxy == arguments[0];
        case "hashCode" -> System.identityHashCode(proxy);
        default -> "proxy of '" + name + "'";
      };
    }
    Operation operation = methods.find(method.getName());
    Object body;
    try {
      body = operation.encodeArguments(arguments);
    } catch (IllegalArgumentException refused) {
      return Future.failedFuture(codecFailure(refused, false));
    }
    DeliveryOptions options = origin.optionsOf(method.getName());
    return origin.outbox.isTraced()
        ? callInSpan(operation, body, new DeliveryOptions(options))
        : call(operation, body, options);
  }

  private Future<Object> call(Operation operation, Object body, DeliveryOptions options) {
    return ask.apply(body, options).map(outcome -> decode(operation, outcome));
  }

  private Future<Object> callInSpan(Operation operation, Object body, DeliveryOptions options) {
    Consumer<Throwable> span =
        MessageSpans.send(
            origin.outbox.context().owner().getOrCreateContext(),
            operation.toString(),
            key == null
                ? Map.of(MessageSpans.NAME, name)
                : Map.of(MessageSpans.NAME, name, MessageSpans.KEY, key),
            options);
    // By this header, the receiving JVM knows that the call needs none of the spans of an ask.
    options.addHeader(Headers.METHOD, operation.method().getName());
    return call(operation, body, options)
        .onComplete(
            result -> span.accept(null),
            failure -> span.accept(Objects.requireNonNullElse(failure.getCause(), failure)));
  }

  private Object decode(Operation operation, Outcome outcome) {
    Payloads payloads = origin.outbox.payloads();
    if (!outcome.succeeded()) {
      MeshException failure = Answer.of(outcome, payloads).failure();
      if (outcome
          .details()
          .filter(details -> details.thrown().type().equals(UnsendableResult.class.getName()))
          .isPresent()) {
        throw codecFailure(failure, true);
      }
      causeOf(operation, outcome).ifPresent(failure::initCause);
      throw failure;
    }
    try {
      return operation.decodeResult(
          outcome.body() instanceof Payload payload
              ? payloads.decodeTyped(payload)
              : outcome.body());
    } catch (IllegalArgumentException refused) {
      throw codecFailure(refused, true);
    }
  }

  /**
   * The exception of this call, or else the one that has terminated its verticle. The latter may
   * belong to another call, so it is always a substitute.
   */
  private Optional<Throwable> causeOf(Operation operation, Outcome outcome) {
    return outcome
        .details()
        .map(details -> exceptions.decode(operation.method(), details))
        .or(() -> outcome.end().flatMap(end -> end.cause().thrown()).map(RemoteFailure::new));
  }

  private static MeshException codecFailure(Exception cause, boolean mayHaveBeenProcessed) {
    return new MeshException(
        cause.getMessage(), List.of(), FailureKind.CODEC, Outcome.NO_CODE, mayHaveBeenProcessed);
  }
}
