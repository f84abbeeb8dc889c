package dev.vertxmesh.http;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.settings.AdminSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.Objects;

/**
 * The dashboard and the HTTP API, for the application's own router.
 *
 * <pre>{@code
 * router.route("/mesh/*").handler(authenticationHandler);
 * AuthorizationHandler guard = AuthorizationHandler.create(RoleBasedAuthorization.create("operator"));
 * router.route("/mesh/*").subRouter(MeshRouter.create(mesh, guard));
 * }</pre>
 *
 * <p>The page shows what runs in which JVM, what is wrong and why, the runs of jobs, and recent
 * exceptions. It needs no cluster, works below any path, and asks nothing while it is not open. No
 * route deploys code or sends a message to a verticle.
 */
public final class MeshRouter {

  private static final int MAX_BODY_BYTES = 8 * 1024;

  private MeshRouter() {}

  /** As {@link #create(Mesh, Handler, MeshRouterOptions)}, for a read-only page. */
  public static Router create(Mesh mesh, Handler<RoutingContext> guard) {
    return create(mesh, guard, new MeshRouterOptions());
  }

  /**
   * Creates a router to be mounted as a sub-router.
   *
   * <p>Authenticate on the application's own route, and require a role in the guard. A guard that
   * reads credentials, such as a {@code BasicAuthHandler}, works too: it ignores a user whom
   * another handler has authenticated.
   *
   * @param guard runs before every route, and admits a request by calling {@code next()}
   * @throws IllegalArgumentException if the guard is a login that takes its user from the session,
   *     such as a form or OAuth2, and would admit everybody who is logged in
   */
  public static Router create(Mesh mesh, Handler<RoutingContext> guard, MeshRouterOptions options) {
    Objects.requireNonNull(
        guard, "the page needs a guard, such as an AuthorizationHandler: it shows exceptions");
    Guard checked = new Guard(guard);
    Context context = Contexts.detached(mesh.vertx());
    Vertx vertx = context.owner();
    Journal.of(vertx).onPage();
    Cluster cluster = new Cluster(vertx, mesh);
    Settings settings = Settings.defaults();
    SseResponse.Streams streams = SseResponse.Streams.ofServer();
    JsonResponses questions =
        new JsonResponses(
            settings.get(AdminSettings.CONCURRENCY),
            "questions",
            settings.get(AdminSettings.TIMEOUT));

    Router router = Router.router(vertx);
    // A body that arrives while an asynchronous guard decides would be lost.
    router.post().handler(BodyHandler.create(false).setBodyLimit(MAX_BODY_BYTES));
    checked.mount(router);
    // Added third, because the position of the guard decides that of an OAuth2 callback.
    router.post("/api/*").order(-1).handler(WriteRoutes::ignoreContentType);
    // The routes keep state, and several servers may share one router.
    router.route().handler(request -> context.runOnContext(turn -> request.next()));
    router.route().handler(StaticFiles::addHeaders).handler(SitePolicies::addCsrfToken);
    router
        .route()
        .failureHandler(SitePolicies::rerouteOwnOrigin)
        .failureHandler(MeshRouter::refuse);
    router.head().handler(request -> request.put(SseResponse.WITHOUT_BODY, true).next());
    router.route("/api/*").handler(StaticFiles::addApiHeaders);
    new ReadRoutes(
            cluster,
            new MeshDetails(vertx, cluster),
            new TrafficRecorder(cluster),
            "",
            questions,
            streams)
        .mount(router, false, options.actions);
    new EventStream(vertx, cluster, "", streams).mount(router);
    new WriteRoutes(
            cluster,
            new ActionCheck(cluster, options.actions),
            JsonResponses.ofChanges(),
            ApiServer::refuseJar)
        .mountActions(router, false);
    router.get("/*").handler(MeshRouter::sendFile);
    router.route().handler(MeshRouter::refuseUnknown);
    router.getRoutes().stream()
        .filter(route -> route.methods() != null && route.methods().contains(HttpMethod.GET))
        .forEach(route -> route.method(HttpMethod.HEAD));
    return router;
  }

  private static void sendFile(RoutingContext request) {
    String name = Objects.requireNonNullElse(request.pathParam("*"), "").replaceFirst("^/", "");
    String path = request.request().path();
    if (!name.isEmpty()) {
      StaticFiles.send(request, name);
    } else if (path.endsWith("/")) {
      StaticFiles.send(request, StaticFiles.APPLICATION_PAGE);
    } else {
      // The page's links are relative, and so is this one, because a proxy may change the path.
      request
          .response()
          .setStatusCode(302)
          .putHeader(HttpHeaders.LOCATION, "." + path.substring(path.lastIndexOf('/')) + "/")
          .end();
    }
  }

  private static void refuseUnknown(RoutingContext request) {
    JsonResponses.refuse(
        request,
        Kind.NOT_FOUND.because(
            "an application's page has no route %s %s"
                .formatted(request.request().method(), request.request().path())));
  }

  /** Leaves the failures of the guard to the application, which may answer with a login form. */
  private static void refuse(RoutingContext request) {
    if (request.failure() instanceof HttpProblem) {
      JsonResponses.refuse(request);
    } else {
      request.next();
    }
  }
}
