package dev.vertxmesh.http;

import io.vertx.ext.web.RoutingContext;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The routing context as a guard sees it. If {@code context} has no user and no session, the
 * application's own code still finds those of the request. Only the authentication handlers must
 * not.
 *
 * @param onCall runs in each call of the view
 */
record GuardView(
    RoutingContext context,
    RoutingContext request,
    Predicate<Class<?>> authenticates,
    Runnable onCall)
    implements InvocationHandler {

  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private static Class<?>[] interfacesOf(RoutingContext context) {
    return Stream.<Class<?>>iterate(context.getClass(), Objects::nonNull, Class::getSuperclass)
        .flatMap(type -> Arrays.stream(type.getInterfaces()))
        .distinct()
        .toArray(Class<?>[]::new);
  }

  /** A sub-router needs all interfaces of a context, so there is no view if one is not exported. */
  static boolean isPossible(RoutingContext context) {
    Module own = GuardView.class.getModule();
    return Arrays.stream(interfacesOf(context))
        .allMatch(one -> one.getModule().isExported(one.getPackageName(), own));
  }

  RoutingContext create() {
    return isPossible(context)
        ? (RoutingContext)
            Proxy.newProxyInstance(context.getClass().getClassLoader(), interfacesOf(context), this)
        : context;
  }

  @Override
  public Object invoke(Object view, Method method, Object[] arguments) throws Throwable {
    onCall.run();
    try {
      Object result = method.invoke(context, arguments);
      if (result == null && method.getName().matches("user|session") && !isAuthenticating()) {
        return method.invoke(request);
      }
      return result == context ? view : result;
    } catch (InvocationTargetException thrown) {
      throw thrown.getCause();
    }
  }

  /** Whether the code that asks, perhaps through the context of a sub-router, authenticates. */
  private boolean isAuthenticating() {
    return STACK.walk(
        frames ->
            frames
                .<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .dropWhile(
                    type -> type == GuardView.class || RoutingContext.class.isAssignableFrom(type))
                .limit(1)
                .anyMatch(authenticates));
  }
}
