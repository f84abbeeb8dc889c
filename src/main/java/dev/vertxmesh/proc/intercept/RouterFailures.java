package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.RoutedRequest;
import dev.vertxmesh.runtime.Journal;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;

/**
 * Calls the request handler of a server, and records for the application's page the exceptions that
 * its {@code Router} catches. That takes a further route, so the router of an application without a
 * page stays as it is.
 */
final class RouterFailures implements Handler<HttpServerRequest> {

  /** Instances and their successors may share one router, so each call names its request. */
  interface Listener {
    void onFailure(Context request, Throwable failure);

    void onRouterNotFound(Context request);
  }

  private final Handler<HttpServerRequest> application;
  private final Listener listener;
  private Journal journal;
  private boolean searched;

  RouterFailures(Handler<HttpServerRequest> application, Listener listener) {
    this.application = application;
    this.listener = listener;
  }

  @Override
  public void handle(HttpServerRequest request) {
    if (!searched && hasPage()) {
      searched = true;
      if (Capability.ROUTES.isAvailable()
          && !RoutedRequest.observeFailuresOf(application, listener::onFailure)) {
        listener.onRouterNotFound(Vertx.currentContext());
      }
    }
    application.handle(request);
  }

  private boolean hasPage() {
    if (journal == null && Vertx.currentContext() != null) {
      journal = Journal.of(Vertx.currentContext().owner());
    }
    return journal != null && journal.hasPage();
  }
}
