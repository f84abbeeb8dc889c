package dev.vertxmesh.platform;

import io.vertx.core.ThreadingModel;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.Callable;

/**
 * The Vert.x that Hazelcast's cluster manager sees. The manager registers and looks up addresses on
 * the application's worker threads, so while those are taken no verticle with a consumer could
 * start or stop. This stand-in gives it the threads of {@link Blocking} instead.
 */
final class ManagerThreads implements InvocationHandler {

  /** Two frames of this class, one of the proxy, and that of the manager. */
  private static final int CALLER_DEPTH = 4;

  private final VertxInternal vertx;

  private ManagerThreads(VertxInternal vertx) {
    this.vertx = vertx;
  }

  static VertxInternal standIn(VertxInternal vertx) {
    return proxy(VertxInternal.class, new ManagerThreads(vertx));
  }

  @Override
  public Object invoke(Object self, Method method, Object[] arguments) {
    if (method.getName().equals("executeBlocking") && isUnordered(arguments) && !awaitsLock()) {
      return Blocking.run(vertx, (Callable<?>) arguments[0]);
    }
    // For the registrations of each context, the manager asks its owner for a worker context.
    return switch (method.getName()) {
      case "getOrCreateContext" -> ownedBy(self, vertx.getOrCreateContext());
      case "createContext" ->
          vertx
              .contextBuilder()
              .withThreadingModel(ThreadingModel.WORKER)
              .withWorkerPool(vertx.internalWorkerPool())
              .build();
      default -> PrivateMembers.call(method, vertx, arguments);
    };
  }

  private static boolean isUnordered(Object[] arguments) {
    return arguments.length == 2 && Boolean.FALSE.equals(arguments[1]);
  }

  /** The application decides how long it waits for a lock, so that stays on its own threads. */
  private static boolean awaitsLock() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames
                    .limit(CALLER_DEPTH)
                    .anyMatch(frame -> frame.getMethodName().equals("getLockWithTimeout")));
  }

  private static ContextInternal ownedBy(Object owner, ContextInternal context) {
    return proxy(
        ContextInternal.class,
        (self, method, arguments) ->
            method.getName().equals("owner")
                ? owner
                : PrivateMembers.call(method, context, arguments));
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            ManagerThreads.class.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
