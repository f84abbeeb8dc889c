package dev.vertxmesh.platform;

import io.vertx.core.Context;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.impl.RoutingContextInternal;
import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Observes a request as it passes through Vert.x Web routers, which notify the request whenever a
 * route matches. Each router gets a pass-through first route, through which this class learns the
 * matching route and its exceptions.
 */
public final class RoutedRequest extends HttpServerRequestWrapper {

  /** Receives the matched routes and the exceptions of one request. */
  public interface Listener {
    void routed(String mountPoint, String path, boolean exact);

    void caught(Throwable failure, int status);
  }

  private static final String OBSERVED = "vertx-mesh.observed";
  private static final String FAILURES_OBSERVED = "vertx-mesh.failures-observed";
  private static final int REDIRECTION = 300;
  private static final int SERVER_ERROR = 500;

  /**
   * How many levels of fields are searched for a router: enough for a lambda that uses a field of
   * its verticle.
   */
  private static final int SEARCH_DEPTH = 2;

  private final Listener listener;
  private RoutingContextInternal routing;

  private RoutedRequest(HttpServerRequest request, Listener listener) {
    super((HttpServerRequestInternal) request);
    this.listener = listener;
  }

  /** Returns the request to pass to a handler whose routers are observed. */
  public static HttpServerRequest of(HttpServerRequest request, Listener listener) {
    RoutedRequest routed = new RoutedRequest(request, listener);
    // A router passes on its own wrapper of the request.
    Duplicates.locals(routed.context()).put(RoutedRequest.class, new WeakReference<>(routed));
    return routed;
  }

  /**
   * Observes a handler that is a router, or the routers in its fields. Returns whether it found
   * any.
   */
  public static boolean observeRoutersOf(Object handler) {
    List<Router> routers = routersOf(handler);
    routers.forEach(RoutedRequest::observe);
    return !routers.isEmpty();
  }

  /**
   * Passes on the exceptions that the routers of a handler catch, with the context of their
   * request, unless the application refuses the request with a status below 500. This needs no
   * wrapper of the request, and a router keeps its first listener. Returns whether it found any.
   */
  public static boolean observeFailuresOf(Object handler, BiConsumer<Context, Throwable> listener) {
    List<Router> routers = routersOf(handler);
    for (Router router : routers) {
      addOnce(
          router,
          FAILURES_OBSERVED,
          route -> route.failureHandler(failed -> passFailure(failed, listener)));
    }
    return !routers.isEmpty();
  }

  private static void passFailure(RoutingContext context, BiConsumer<Context, Throwable> listener) {
    Throwable failure = context.failure();
    boolean isError = failure != null && context.statusCode() >= SERVER_ERROR;
    context.next();
    int answered = context.response().getStatusCode();
    if (isError && (answered < REDIRECTION || answered >= SERVER_ERROR)) {
      listener.accept(((HttpServerRequestInternal) context.request()).context(), failure);
    }
  }

  private static List<Router> routersOf(Object handler) {
    List<Router> routers = new ArrayList<>();
    collect(handler, SEARCH_DEPTH, routers);
    return routers;
  }

  private static void collect(Object owner, int depth, List<Router> routers) {
    if (owner instanceof Router router) {
      routers.add(router);
    } else if (owner != null && depth > 0 && !owner.getClass().getModule().isNamed()) {
      try {
        for (Field field : owner.getClass().getDeclaredFields()) {
          if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
            collect(field.get(owner), depth - 1, routers);
          }
        }
      } catch (IllegalAccessException | LinkageError unreadable) {
        // Without the router, requests are named by their paths.
      }
    }
  }

  private static void observe(Router router) {
    addOnce(
        router,
        OBSERVED,
        route -> route.handler(RoutedRequest::pass).failureHandler(RoutedRequest::pass));
  }

  private static void addOnce(Router router, String mark, Consumer<Route> handlers) {
    if (!hasMark(router, mark)) {
      synchronized (router) {
        if (!hasMark(router, mark)) {
          handlers.accept(router.route().order(Integer.MIN_VALUE));
          router.putMetadata(mark, true);
        }
      }
    }
  }

  private static boolean hasMark(Router router, String mark) {
    return router.metadata() != null && router.metadata().containsKey(mark);
  }

  private static void pass(RoutingContext context) {
    Context own = ((HttpServerRequestInternal) context.request()).context();
    if (Duplicates.locals(own).get(RoutedRequest.class) instanceof WeakReference<?> found
        && found.get() instanceof RoutedRequest request) {
      if (!context.failed()) {
        request.routing = (RoutingContextInternal) context;
      } else if (context.failure() != null) {
        request.listener.caught(context.failure(), context.statusCode());
      }
    }
    context.next();
  }

  @Override
  public HttpServerRequest pause() {
    super.pause();
    return this;
  }

  @Override
  public HttpServerRequest resume() {
    super.resume();
    return this;
  }

  /**
   * Reports the matching route. It is in the innermost router that the request has entered, or in
   * an outer one to which it has returned.
   */
  @Override
  public HttpServerRequest routed(String name) {
    for (RoutingContextInternal at = routing; at != null && !at.failed(); at = at.parent()) {
      Route route = at.currentRoute();
      if (route != null && Objects.equals(route.getName(), name)) {
        if (route.getSubRouter() != null) {
          observe(route.getSubRouter());
        }
        if (route.getPath() != null) {
          listener.routed(at.mountPoint(), route.getPath(), route.isExactPath());
        }
        break;
      }
    }
    return super.routed(name);
  }
}
