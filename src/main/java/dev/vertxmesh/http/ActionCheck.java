package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.protocol.JvmMessages.Role;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import io.vertx.ext.auth.User;
import io.vertx.ext.web.RoutingContext;
import java.util.Objects;

/**
 * Admits an action of an application's page, whose user the guard has admitted. It must come from
 * the page itself or from no browser, and must concern a name of this application.
 */
record ActionCheck(Cluster cluster, boolean enabled) implements Handler<RoutingContext> {

  @Override
  public void handle(RoutingContext request) {
    Future.succeededFuture(request)
        .compose(this::check)
        .onComplete(
            admitted -> request.next(),
            refusal -> JsonResponses.refuse(request, HttpProblem.of(refusal)));
  }

  private Future<?> check(RoutingContext request) {
    if (!enabled) {
      throw Kind.FORBIDDEN.because(
          "actions are off: create the router with MeshRouterOptions.actions(true)");
    }
    if (isCrossOrigin(request.request())) {
      throw Kind.FORBIDDEN.because(
          "the request comes from another origin. Behind a proxy without TLS, pass on the Host"
              + " header or set X-Forwarded-Host");
    }
    String user = Guard.user(request).map(User::subject).orElse("(unnamed)");
    request.put(
        WriteRoutes.AUDIT_SENDER, "user " + user + " at " + request.request().remoteAddress());
    if (request.pathParam("call") != null) {
      // It is looked for only in the stores of this application's JVMs.
      return Future.succeededFuture();
    }
    String name = Objects.requireNonNullElse(request.pathParam("job"), request.pathParam("mesh"));
    return cluster.describeOwnJvm(name).compose(own -> requireOwn(own, name));
  }

  /** Browsers send {@code Sec-Fetch-Site} only over TLS and to localhost, but always the origin. */
  static boolean isCrossOrigin(HttpServerRequest request) {
    String site = request.getHeader("Sec-Fetch-Site");
    if (site != null) {
      return !site.equals("same-origin");
    }
    String origin = request.getHeader(HttpHeaders.ORIGIN);
    if (origin == null) {
      return false;
    }
    String authority = origin.replaceFirst("^https?://", "");
    return !authority.equalsIgnoreCase(text(request.authority()))
        && !authority.equalsIgnoreCase(request.getHeader("X-Forwarded-Host"));
  }

  private static String text(HostAndPort authority) {
    if (authority == null) {
      return null;
    }
    return authority.port() < 0 ? authority.host() : authority.host() + ":" + authority.port();
  }

  /** A standby refuses like a JVM without quorum, so that the page tries the next JVM. */
  private Future<MeshRecord> requireOwn(JvmReport own, String name) {
    boolean failsOver =
        own.calls().stream().anyMatch(call -> call.mesh().equals(name) && call.name().equals(name));
    if (failsOver && own.role() == Role.STANDBY) {
      throw ErrorCode.noQuorum(own.reason());
    }
    return cluster
        .mesh(name)
        .map(
            mesh -> {
              if (!isOf(own, mesh)) {
                throw Kind.FORBIDDEN.because(
                    "'" + name + "' is no verticle of this application: use the mesh command");
              }
              return mesh;
            });
  }

  private static boolean isOf(JvmReport own, MeshRecord mesh) {
    return mesh.offerKind().isPresent()
        && Jvms.isOf(own.application(), mesh.application().orElse(""));
  }
}
