package dev.vertxmesh.http;

import dev.vertxmesh.platform.Blocking;
import io.vertx.core.buffer.Buffer;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code openapi.json} and the files of the dashboard from the class path. The file resolver
 * of Vert.x would prefer a file in the working directory.
 */
final class StaticFiles {

  /** The view of hosts and services. */
  static final String HOSTS_PAGE = "index.html";

  /** The view of an application's JVMs and calls. */
  static final String APPLICATION_PAGE = "application.html";

  private static final Logger LOG = LoggerFactory.getLogger(StaticFiles.class);
  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "json", "application/json; charset=utf-8",
          "svg", "image/svg+xml");
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'";

  private static final DateTimeFormatter HTTP_DATE =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
          .withZone(ZoneOffset.UTC);

  private StaticFiles() {}

  /** Adds the headers that every response of the API and the dashboard has. */
  static void addHeaders(RoutingContext request) {
    request.response().putHeader("Content-Security-Policy", CONTENT_SECURITY_POLICY);
    request.response().putHeader("X-Content-Type-Options", "nosniff");
    // A CSRFHandler with an origin refuses a GET without a referrer.
    request.response().putHeader("Referrer-Policy", "same-origin");
    request.next();
  }

  /** Forbids caching, and states the time, from which the dashboard calculates ages. */
  static void addApiHeaders(RoutingContext request) {
    request.response().putHeader("Cache-Control", "no-store");
    request.response().putHeader("Date", HTTP_DATE.format(Instant.now()));
    request.next();
  }

  /**
   * Sends a file, or passes the request on if there is none.
   *
   * @param name its normalized path, without the first slash
   */
  static void send(RoutingContext request, String name) {
    int dot = name.lastIndexOf('.');
    String type = dot < 0 ? null : CONTENT_TYPES.get(name.substring(dot + 1));
    if (type == null || name.contains("..")) {
      request.next();
      return;
    }
    boolean isLibrary = name.startsWith("webjars/");
    Blocking.run(
            request.vertx(), () -> read((isLibrary ? "META-INF/resources/" : ownRoot()) + name))
        .onFailure(request::fail)
        .onSuccess(
            found ->
                found.ifPresentOrElse(
                    file ->
                        request
                            .response()
                            .putHeader("Content-Type", type)
                            // Our URLs are not versioned, so a browser would mix two versions.
                            .putHeader("Cache-Control", isLibrary ? "max-age=86400" : "no-cache")
                            .end(file)
                            .onFailure(gone -> LOG.debug("{} was not sent", name, gone)),
                    request::next));
  }

  private static String ownRoot() {
    return StaticFiles.class.getPackageName().replace('.', '/') + "/webroot/";
  }

  /** Asks the class loader, because on the module path a class finds only its module's files. */
  private static Optional<Buffer> read(String name) throws IOException {
    try (InputStream stream = StaticFiles.class.getClassLoader().getResourceAsStream(name)) {
      return stream == null ? Optional.empty() : Optional.of(Buffer.buffer(stream.readAllBytes()));
    }
  }
}
