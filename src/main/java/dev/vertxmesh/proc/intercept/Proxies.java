package dev.vertxmesh.proc.intercept;

import io.vertx.core.Handler;
import io.vertx.core.eventbus.MessageConsumer;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Creates the proxies through which actors use Vert.x. */
public final class Proxies {

  public interface Interceptor {
    Object call(Method method, Object[] arguments) throws Exception;
  }

  private static final VarHandle ELEMENT = MethodHandles.arrayElementVarHandle(Object[].class);

  private Proxies() {}

  // These give an argument of a proxy its generic type back, which the interface has checked.

  static <T> Handler<T> handler(Object argument) {
    return (Handler<T>) ELEMENT.get(new Object[] {argument}, 0);
  }

  static <T, R> Function<T, R> function(Object argument) {
    return (Function<T, R>) ELEMENT.get(new Object[] {argument}, 0);
  }

  static <T> MessageConsumer<T> consumer(Object argument) {
    return (MessageConsumer<T>) ELEMENT.get(new Object[] {argument}, 0);
  }

  /**
   * Creates a proxy with all interfaces of {@code target}, because libraries cast a Vertx to
   * internal ones.
   */
  public static Object of(Object target, Interceptor interceptor) {
    Set<Class<?>> interfaces = new LinkedHashSet<>();
    for (Class<?> type = target.getClass(); type != null; type = type.getSuperclass()) {
      interfaces.addAll(List.of(type.getInterfaces()));
    }
    interfaces.removeIf(
        type -> !type.getModule().isExported(type.getPackageName(), Proxies.class.getModule()));
    return Proxy.newProxyInstance(
        target.getClass().getClassLoader(),
        interfaces.toArray(Class<?>[]::new),
        (self, method, arguments) -> {
          if (method.getName().equals("equals")) {
            return self == arguments[0] || target.equals(arguments[0]);
          }
          try {
            Object result = interceptor.call(method, arguments);
            return result == target ? self : result;
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        });
  }
}
