package dev.vertxmesh.http;

import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.runtime.security.PeerUser;
import dev.vertxmesh.settings.AdminSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.UserText;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;

/**
 * Authorizes HTTP API requests over TCP. Writes need the token. So do reads, except from local
 * processes of the user who runs this node. Browsers prompt for the token as a password.
 */
final class AccessCheck {

  private static final int MAX_TOKEN_BYTES = 8 * 1024;
  private static final String BEARER = "Bearer ";
  private static final String BASIC = "Basic ";

  private final Settings settings;

  private final String token;

  /** Creates the check. Blocks if the token is read from a file. */
  AccessCheck(Settings settings) {
    this.settings = settings;
    this.token = token(settings);
  }

  private static String token(Settings settings) {
    String file = settings.get(AdminSettings.TOKEN_FILE);
    if (file.isEmpty()) {
      return settings.get(AdminSettings.TOKEN);
    }
    if (!settings.get(AdminSettings.TOKEN).isEmpty()) {
      throw new IllegalArgumentException(
          "%s and %s are both set: remove one"
              .formatted(AdminSettings.TOKEN, AdminSettings.TOKEN_FILE));
    }
    try {
      String text = UserText.read(Path.of(file), MAX_TOKEN_BYTES).strip();
      KeyFile.requirePrivate(Path.of(file));
      if (text.lines().count() != 1) {
        throw new IllegalArgumentException("it must have one line, the token");
      }
      return text;
    } catch (IOException | IllegalArgumentException unusable) {
      throw new IllegalArgumentException(
          "The file of %s cannot be used: %s"
              .formatted(AdminSettings.TOKEN_FILE, unusable.getMessage()),
          unusable);
    }
  }

  /** Requires read access. Routes that change state check write access themselves. */
  void requireReader(RoutingContext request) {
    HttpServerRequest http = request.request();
    InetSocketAddress serverAddress = requirePrivate(http);
    if (!http.method().equals(HttpMethod.GET) || hasToken(http)) {
      request.next();
      return;
    }
    Future.fromCompletionStage(
            serverAddress.getAddress().isLoopbackAddress()
                ? PeerUser.hasConnected(serverAddress, address(http.remoteAddress()))
                : CompletableFuture.completedFuture(false),
            request.vertx().getOrCreateContext())
        .onFailure(request::fail)
        .onSuccess(
            isSameUser -> {
              if (isSameUser) {
                request.next();
              } else {
                // Makes a browser prompt for credentials.
                request.response().putHeader("WWW-Authenticate", "Basic realm=\"mesh\"");
                request.fail(
                    Kind.UNAUTHORIZED.because(
                        "only the user who runs this host may read without the token in "
                            + AdminSettings.TOKEN));
              }
            });
  }

  /**
   * Requires TLS or loopback, so that the network cannot read the request. Returns the local
   * address.
   */
  private static InetSocketAddress requirePrivate(HttpServerRequest http) {
    InetSocketAddress serverAddress = address(http.localAddress());
    if (!http.isSSL() && !serverAddress.getAddress().isLoopbackAddress()) {
      throw Kind.FORBIDDEN.because(
          "without TLS other machines get health and metrics only: set %s on this host"
              .formatted(AdminSettings.KEYS));
    }
    return serverAddress;
  }

  static InetSocketAddress address(SocketAddress address) {
    return new InetSocketAddress(
        NetUtil.createInetAddressFromIpAddressString(address.hostAddress()), address.port());
  }

  /** Requires a bearer token for write access, because a browser never sends that automatically. */
  void requireWriter(RoutingContext request) {
    requirePrivate(request.request());
    if (!settings.get(AdminSettings.WRITES)) {
      throw Kind.FORBIDDEN.because(
          "this API is read-only: set %s = true and %s on this host, or use the mesh command"
              .formatted(AdminSettings.WRITES, AdminSettings.TOKEN));
    }
    if (!hasScheme(BEARER, request.request().getHeader(HttpHeaders.AUTHORIZATION))
        || !hasToken(request.request())) {
      throw Kind.UNAUTHORIZED.because(
          "the token is missing or wrong: Authorization: Bearer TOKEN, or for the mesh command --token-file FILE or MESH_API_TOKEN");
    }
    request.next();
  }

  private static boolean hasScheme(String scheme, String header) {
    return header != null && header.regionMatches(true, 0, scheme, 0, scheme.length());
  }

  private boolean hasToken(HttpServerRequest request) {
    String authorization = request.getHeader(HttpHeaders.AUTHORIZATION);
    String presented = "";
    if (hasScheme(BEARER, authorization)) {
      presented = authorization.substring(BEARER.length()).strip();
    } else if (hasScheme(BASIC, authorization)) {
      presented = password(authorization.substring(BASIC.length()).strip());
    }
    return !token.isEmpty()
        && MessageDigest.isEqual(
            token.getBytes(StandardCharsets.UTF_8), presented.getBytes(StandardCharsets.UTF_8));
  }

  /** Extracts the password from Basic credentials, ignoring the user name. */
  private static String password(String encoded) {
    try {
      String pair = new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
      return pair.substring(pair.indexOf(':') + 1);
    } catch (IllegalArgumentException unreadable) {
      return "";
    }
  }
}
