package dev.vertxmesh.http;

import dev.vertxmesh.logging.StderrLogging;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.AuthenticationHandler;
import io.vertx.ext.web.handler.AuthorizationHandler;
import io.vertx.ext.web.handler.ChainAuthHandler;
import io.vertx.ext.web.handler.OAuth2AuthHandler;
import io.vertx.ext.web.handler.OtpAuthHandler;
import io.vertx.ext.web.handler.SessionHandler;
import io.vertx.ext.web.handler.WebAuthn4JHandler;
import io.vertx.ext.web.sstore.LocalSessionStore;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Runs the guard of an application's page. The authentication handlers of Vert.x pass any request
 * that has a user, whoever has authenticated it. One that reads credentials therefore judges such a
 * request in a routing context of its own, which has no user.
 *
 * <p>The user of the application's context is never removed, not even briefly: a session reads its
 * user from the context of its previous request.
 */
final class Guard {

  private static final Logger LOG = StderrLogging.logger(Guard.class);
  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  /** The key of the user whom the guard has authenticated in a context of its own. */
  private static final String OPERATOR = "dev.vertxmesh.operator";

  /** The key of whether a request had a user before the guard. */
  private static final String HAD_USER = "dev.vertxmesh.had-user";

  /** The key of the authentication handlers that the guard has called. */
  private static final String PASSED_BY = "dev.vertxmesh.passed-by";

  private static final String ADMITS_ALL =
      "this guard would admit everybody who is logged in to the application, because it takes the"
          + " user from the session. Add the login handler to the application's own route, and pass"
          + " an AuthorizationHandler that requires a role as the guard";

  private static final String UNSEEN =
      "on the module path, an asynchronous guard may hide a login handler that admits everybody who"
          + " is logged in. Start the JVM with --add-exports"
          + " io.vertx.web/io.vertx.ext.web.impl=dev.vertxmesh, or pass an AuthorizationHandler as"
          + " the guard";

  private final Handler<RoutingContext> handler;
  private final AtomicBoolean hasLogged = new AtomicBoolean();

  /** Throws an IllegalArgumentException for a login handler that reads no credentials. */
  Guard(Handler<RoutingContext> handler) {
    if (isAuthenticationOfVertx(handler.getClass())
        && takesUserFromSession((AuthenticationHandler) handler)) {
      throw new IllegalArgumentException(ADMITS_ALL);
    }
    this.handler = handler;
  }

  /** The user of an admitted request. */
  static Optional<User> user(RoutingContext request) {
    return Optional.ofNullable(request.get(OPERATOR, request.user()));
  }

  /** Adds the routes of the guard. Later routes get only the requests that it admits. */
  void mount(Router router) {
    if (isAuthenticationOfVertx(handler.getClass())) {
      router.route().handler(this::checkCredentials).handler(Guard::rememberLogin);
    } else {
      router.route().handler(this::judge).handler(this::review);
    }
  }

  private static boolean isAuthenticationOfVertx(Class<?> type) {
    return AuthenticationHandler.class.isAssignableFrom(type)
        && type.getName().startsWith("io.vertx.");
  }

  private static boolean takesUserFromSession(AuthenticationHandler handler) {
    return handler instanceof WebAuthn4JHandler
        || handler instanceof OtpAuthHandler
        || redirectsToLogin(handler);
  }

  /** Only a chain reveals this: it refuses any handler after one that redirects. */
  private static boolean redirectsToLogin(AuthenticationHandler handler) {
    try {
      ChainAuthHandler.any().add(handler).add(handler);
      return false;
    } catch (IllegalStateException redirects) {
      return true;
    }
  }

  /**
   * Clients repeat the header {@code Authorization}, so the session need not get its user. Other
   * credentials, such as a query parameter, may come only once.
   */
  private void checkCredentials(RoutingContext request) {
    if (request.request().headers().contains(HttpHeaders.AUTHORIZATION)
        || hasForeignUser(request)) {
      judgeAlone(request, alone -> copySession(request, alone), alone -> refuse(request, alone));
    } else {
      judge(request);
    }
  }

  private void judge(RoutingContext request) {
    Set<Class<?>> passedBy = ConcurrentHashMap.newKeySet();
    Runnable noteLogins = () -> passedBy.addAll(callingAuthenticationHandlers());
    request.put(HAD_USER, request.user() != null).put(PASSED_BY, passedBy);
    handler.handle(hasForeignUser(request) ? view(request, request, noteLogins) : request);
  }

  private static RoutingContext view(
      RoutingContext context, RoutingContext request, Runnable onCall) {
    return new GuardView(context, request, Guard::isAuthenticationOfVertx, onCall).create();
  }

  /**
   * Reviews what a guard of the application's own making has admitted. It may need the user, to
   * check a role. It is asked again only if it has left the decision to an authentication handler.
   */
  private void review(RoutingContext request) {
    Set<Class<?>> passedBy = request.get(PASSED_BY);
    // On the module path, the guard has had no view.
    passedBy.addAll(callingAuthenticationHandlers());
    if (!request.get(HAD_USER, false) || !hasForeignUser(request)) {
      rememberLogin(request);
    } else if (passedBy.isEmpty()) {
      if (mayHideLogin(request)) {
        refuseGuard(request, UNSEEN);
      } else {
        request.next();
      }
    } else if (passedBy.stream().anyMatch(Guard::mayTakeUserFromSession)) {
      refuseGuard(request, ADMITS_ALL);
    } else {
      judgeAlone(
          request,
          alone -> view(alone, request, () -> {}),
          alone -> refuseRequestOrGuard(request, alone));
    }
  }

  /** Without a view, only the stack shows a login handler, and an asynchronous step unwinds it. */
  private boolean mayHideLogin(RoutingContext request) {
    return !(handler instanceof AuthorizationHandler)
        && !GuardView.isPossible(request)
        && STACK.walk(
            frames ->
                frames.noneMatch(
                    frame ->
                        frame.getDeclaringClass() == Guard.class
                            && frame.getMethodName().equals("judge")));
  }

  private static boolean mayTakeUserFromSession(Class<?> type) {
    return Stream.of(OAuth2AuthHandler.class, WebAuthn4JHandler.class, OtpAuthHandler.class)
        .anyMatch(login -> login.isAssignableFrom(type));
  }

  /** The authentication handlers on the stack that the guard has called. */
  private static List<Class<?>> callingAuthenticationHandlers() {
    return STACK.walk(
        frames ->
            frames
                .<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .dropWhile(Guard.class::equals)
                .takeWhile(type -> type != Guard.class)
                .filter(Guard::isAuthenticationOfVertx)
                .toList());
  }

  /** Runs the guard in a new context, which has the data of the request, but not its user. */
  private void judgeAlone(
      RoutingContext request,
      UnaryOperator<RoutingContext> prepare,
      Handler<RoutingContext> onRefusal) {
    Router router = Router.router(request.vertx());
    router
        .route()
        .handler(
            alone -> {
              alone.data().putAll(request.data());
              alone.pathParams().putAll(request.pathParams());
              handler.handle(prepare.apply(alone));
            })
        .handler(alone -> request.put(OPERATOR, alone.user()).next())
        .failureHandler(onRefusal);
    router.handle(request.request());
  }

  /** The copy is stored nowhere, and takes the new id that Vert.x gives a session at a login. */
  private static RoutingContext copySession(RoutingContext request, RoutingContext alone) {
    if (request.session() != null) {
      SessionHandler.create(LocalSessionStore.create(request.vertx(), Guard.class.getName(), 0))
          .setCookieless(true)
          .setLazySession(true)
          .newSession(alone)
          .data()
          .putAll(request.session().data());
    }
    return alone;
  }

  private static void refuse(RoutingContext request, RoutingContext alone) {
    if (alone.failure() == null) {
      request.fail(alone.statusCode());
    } else {
      request.fail(alone.statusCode(), alone.failure());
    }
  }

  /** A {@code RedirectAuthHandler} is known by its complaint that the context has no session. */
  private void refuseRequestOrGuard(RoutingContext request, RoutingContext alone) {
    if (alone.statusCode() == 500
        && alone.failure() != null
        && String.valueOf(alone.failure().getMessage()).startsWith("No session - did you forget")) {
      refuseGuard(request, ADMITS_ALL);
    } else {
      refuse(request, alone);
    }
  }

  /** Notes in the session a user whom the guard has just authenticated. */
  private static void rememberLogin(RoutingContext request) {
    if (!request.get(HAD_USER, true) && request.user() != null && request.session() != null) {
      request.session().put(loginKey(request), principal(request));
    }
    request.next();
  }

  private static boolean hasForeignUser(RoutingContext request) {
    return request.user() != null
        && (request.session() == null
            || !principal(request).equals(request.session().get(loginKey(request))));
  }

  private static String principal(RoutingContext request) {
    return String.valueOf(request.user().principal());
  }

  /** Pages at different paths may have different guards. */
  private static String loginKey(RoutingContext request) {
    return "dev.vertxmesh.login:" + request.mountPoint();
  }

  /** A login handler inside the application's own guard shows only once it has passed a user. */
  private void refuseGuard(RoutingContext request, String why) {
    if (!hasLogged.getAndSet(true)) {
      LOG.error("the page at {} refuses its requests: {}", request.mountPoint(), why);
    }
    request.fail(403, new IllegalStateException(why));
  }
}
