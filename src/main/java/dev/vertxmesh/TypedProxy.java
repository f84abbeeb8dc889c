package dev.vertxmesh;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.TypedInterface;
import dev.vertxmesh.protocol.TypedInterface.Operation;
import io.vertx.core.Future;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;

/** The calling side of typed calls: turns each call of a method into an ask. Thread-safe. */
final class TypedProxy implements InvocationHandler {

  private final TypedInterface methods;
  private final String mesh;
  private final Duration timeout;
  private final BiFunction<JsonArray, DeliveryOptions, Future<Object>> ask;

  private TypedProxy(
      TypedInterface methods,
      MeshClientState mesh,
      BiFunction<JsonArray, DeliveryOptions, Future<Object>> ask) {
    this.methods = methods;
    this.mesh = mesh.name();
    this.timeout = mesh.askTimeout();
    this.ask = ask;
  }

  static <T> T create(
      Class<T> type,
      MeshClientState mesh,
      BiFunction<JsonArray, DeliveryOptions, Future<Object>> ask) {
    TypedProxy handler = new TypedProxy(TypedInterface.of(type), mesh, ask);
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
        default -> "proxy of '" + mesh + "'";
      };
    }
    Operation operation = methods.find(method.getName());
    JsonArray body;
    try {
      body = operation.encodeArguments(arguments);
    } catch (IllegalArgumentException refused) {
      return Future.failedFuture(codecFailure(refused, false));
    }
    return ActorMesh.withTimeout(
            timeout,
            options -> ask.apply(body, options.addHeader(Headers.ACTION, method.getName())))
        .map(reply -> decode(operation, reply));
  }

  private static Object decode(Operation operation, Object reply) {
    try {
      return operation.decodeResult(reply);
    } catch (IllegalArgumentException refused) {
      throw codecFailure(refused, true);
    }
  }

  private static MeshException codecFailure(Exception cause, boolean mayHaveBeenProcessed) {
    return new MeshException(
        cause.getMessage(), List.of(), FailureKind.CODEC, Outcome.NO_CODE, mayHaveBeenProcessed);
  }
}
