package dev.vertxmesh.service.javaagent;

import static dev.vertxmesh.service.javaagent.Reflection.call;
import static dev.vertxmesh.service.javaagent.Reflection.find;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The methods of one copy of the Servlet API, in {@code javax} or in {@code jakarta}, relocated or
 * not.
 */
final class ServletApi {

  private static final String REQUEST = "http.HttpServletRequest";

  /** The Servlet API of each request class; empty if the class is not an HTTP request. */
  static final ClassValue<Optional<ServletApi>> OF =
      new ClassValue<>() {
        @Override
        protected Optional<ServletApi> computeValue(Class<?> request) {
          if (request.getName().endsWith(".servlet." + REQUEST)) {
            return load(request);
          }
          return Stream.concat(
                  Stream.of(request.getInterfaces()), Stream.ofNullable(request.getSuperclass()))
              .flatMap(parent -> get(parent).stream())
              .findFirst();
        }
      };

  final Method method;
  final Method uri;
  final Method contextPath;
  final Method protocol;
  final Method header;
  final Method remotePort;
  final Method remoteAddress;
  final Method attribute;
  final Method setAttribute;
  final Method isAsync;
  final Method status;
  final Method isCommitted;
  final Method setHeader;
  private final Method dispatcherType;
  private final Method asyncContext;
  private final Method addListener;
  private final Class<?> listener;

  private ServletApi(Class<?> request) throws ClassNotFoundException {
    Class<?> response = loadApiClass(request, "http.HttpServletResponse");
    listener = loadApiClass(request, "AsyncListener");
    method = find(request, "getMethod");
    uri = find(request, "getRequestURI");
    contextPath = find(request, "getContextPath");
    protocol = find(request, "getProtocol");
    header = find(request, "getHeader", String.class);
    remotePort = find(request, "getRemotePort");
    remoteAddress = find(request, "getRemoteAddr");
    attribute = find(request, "getAttribute", String.class);
    setAttribute = find(request, "setAttribute", String.class, Object.class);
    isAsync = find(request, "isAsyncStarted");
    dispatcherType = find(request, "getDispatcherType");
    asyncContext = find(request, "getAsyncContext");
    addListener = find(asyncContext.getReturnType(), "addListener", listener);
    status = find(response, "getStatus");
    isCommitted = find(response, "isCommitted");
    setHeader = find(response, "setHeader", String.class, String.class);
  }

  private static Class<?> loadApiClass(Class<?> request, String name)
      throws ClassNotFoundException {
    return Class.forName(request.getName().replace(REQUEST, name), false, request.getClassLoader());
  }

  private static Optional<ServletApi> load(Class<?> request) {
    try {
      return Optional.of(new ServletApi(request));
    } catch (ClassNotFoundException beforeVersion3) {
      return Optional.empty();
    }
  }

  /** False when an asynchronous request resumes, and for an error page. */
  boolean isFirstDispatch(Object request) {
    return ((Enum<?>) call(dispatcherType, request)).name().equals("REQUEST");
  }

  /** Runs {@code action} when an asynchronous request completes. */
  void onComplete(Object request, Runnable action, Consumer<Throwable> onFailure) {
    InvocationHandler events =
        (self, event, arguments) -> {
          if (event.getDeclaringClass() == Object.class) {
            return event.invoke(action, arguments);
          }
          try {
            if (event.getName().equals("onComplete")) {
              action.run();
            } else if (event.getName().equals("onStartAsync")) {
              call(addListener, Reflection.get(arguments[0], "getAsyncContext"), self);
            }
          } catch (RuntimeException | LinkageError failure) {
            onFailure.accept(failure);
          }
          return null;
        };
    call(
        addListener,
        call(asyncContext, request),
        Proxy.newProxyInstance(listener.getClassLoader(), new Class<?>[] {listener}, events));
  }
}
