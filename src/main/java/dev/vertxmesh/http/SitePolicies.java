package dev.vertxmesh.http;

import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.regex.Pattern;

/** Lets the page work behind the application's {@code CSRFHandler} and {@code CorsHandler}. */
final class SitePolicies {

  /** Its value is {@code NAME=TOKEN}: the header that an action needs. */
  static final String CSRF_HEADER = "Mesh-CSRF";

  private static final Pattern CSRF_NAME = Pattern.compile("(?i)[\\w-]*[cx]srf[\\w-]*");
  private static final Pattern CSRF_TOKEN = Pattern.compile("[\\w.+/=-]+");

  private SitePolicies() {}

  /**
   * Passes on the token that a {@code CSRFHandler} has put into the context under the name of its
   * header. The page cannot rely on the cookie, which may have any name, and be {@code HttpOnly}.
   */
  static void addCsrfToken(RoutingContext request) {
    request
        .data()
        .forEach(
            (name, value) -> {
              if (value instanceof String token
                  && CSRF_NAME.matcher(name).matches()
                  && CSRF_TOKEN.matcher(token).matches()) {
                request.response().headers().add(CSRF_HEADER, name + "=" + token);
              }
            });
    request.next();
  }

  /**
   * A failure handler. Browsers name the page's own origin when it loads a script or posts, and a
   * {@code CorsHandler} for other sites refuses that. Such a request is routed again without the
   * header. No other failure may be, because a {@code CSRFHandler} skips what it has seen.
   */
  static void rerouteOwnOrigin(RoutingContext request) {
    HttpServerRequest http = request.request();
    if (request.failure() != null
        && String.valueOf(request.failure().getMessage())
            .startsWith("CORS Rejected - Invalid origin")
        && http.headers().contains(HttpHeaders.ORIGIN)
        && !ActionCheck.isCrossOrigin(http)) {
      http.headers().remove(HttpHeaders.ORIGIN);
      request.response().setStatusMessage("");
      request.reroute(http.uri());
    } else {
      request.next();
    }
  }
}
