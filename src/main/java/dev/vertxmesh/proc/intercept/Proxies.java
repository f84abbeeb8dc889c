package dev.vertxmesh.proc.intercept;

import io.vertx.core.Handler;
import io.vertx.core.eventbus.MessageConsumer;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.InvocationHandler;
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

  /** A proxy has all interfaces of its target, because libraries cast a Vertx to internal ones. */
  private static final ClassValue<Class<?>[]> INTERFACES =
      new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> target) {
          Set<Class<?>> interfaces = new LinkedHashSet<>();
          for (Class<?> type = target; type != null; type = type.getSuperclass()) {
            interfaces.addAll(List.of(type.getInterfaces()));
          }
          interfaces.removeIf(
              type ->
                  !type.getModule().isExported(type.getPackageName(), Proxies.class.getModule()));
          return interfaces.toArray(Class<?>[]::new);
        }
      };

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

  /** Creates a proxy of {@code target} that passes each call to {@code interceptor}. */
  public static Object of(Object target, Interceptor interceptor) {
    return new Forwarder() {
      @Override
      Object target() {
        return target;
      }

      @Override
      Object call(Method method, Object[] arguments) throws Exception {
        return interceptor.call(method, arguments);
      }
    }.newProxy();
  }

  /** Takes the calls of a proxy, which equals its target and the other proxies of that. */
  abstract static class Forwarder implements InvocationHandler {

    abstract Object target();

    abstract Object call(Method method, Object[] arguments) throws Exception;

    final Object newProxy() {
      Class<?> type = target().getClass();
      return Proxy.newProxyInstance(type.getClassLoader(), INTERFACES.get(type), this);
    }

    @Override
    public final Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
      if (method.getName().equals("equals")) {
        Object other = arguments[0];
        return target().equals(other) || (other instanceof Proxy && other.equals(target()));
      }
      try {
        Object result = call(method, arguments);
        return result == target() ? self : result;
      } catch (InvocationTargetException thrown) {
        throw thrown.getCause();
      }
    }
  }
}
