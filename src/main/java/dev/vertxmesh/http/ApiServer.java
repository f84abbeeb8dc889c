package dev.vertxmesh.http;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.http.HttpProblem.Kind;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.AdminSettings;
import dev.vertxmesh.settings.Settings;
import io.netty.util.NetUtil;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.streams.ReadStream;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.net.BindException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the HTTP API and the dashboard: over TCP, and from a host also on its {@link ApiSocket},
 * where every client has all rights.
 */
public class ApiServer extends VerticleBase {

  static final String BASE = "/api/v1";

  private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(1);
  private static final Logger LOG = LoggerFactory.getLogger(ApiServer.class);
  private static final String NON_API_PATHS = "(?s)/(?!api/).*";
  private static final String NOT_FOR_MONITORING = "(?s)/(?!health/|metrics).*";
  private static final List<Integer> ERROR_STATUSES =
      List.of(400, 401, 403, 404, 406, 413, 414, 415, 416, 500, 503, 504);
  private static final int METHOD_NOT_ALLOWED = 405;
  private static final int MAX_PORT = 65_535;
  private static final int PORT_ATTEMPTS = 10;
  private static final int MAX_HEADER_BYTES = 16 * 1024;

  /** Each chunk of an upload is one write on a worker thread. */
  private static final int MAX_CHUNK_BYTES = 64 * 1024;

  private static final int MAX_LINE_BYTES = 8 * 1024;
  private static final int MAX_CONNECTIONS = 512;

  private final Optional<Settings> givenSettings;
  private final Optional<String> servedHost;
  private final List<Consumer<Router>> extraRoutes;
  private final JarStore jars;
  private Settings settings;
  private Cluster cluster;
  private ReadRoutes reads;
  private AccessCheck access;
  private WriteRoutes writes;
  private EventStream events;
  private ClientConnections connections;
  final SseResponse.Streams streams = SseResponse.Streams.ofServer();
  private volatile Optional<KeyFile> keys = Optional.empty();
  private final List<HttpServer> servers = new ArrayList<>();
  private Optional<LocalServer> local = Optional.empty();
  private volatile Optional<String> url = Optional.empty();

  /** The server on the host's Unix-domain socket. */
  private record LocalServer(Path socket, HttpServer server) {}

  /** Stores uploaded jars. */
  @FunctionalInterface
  public interface JarStore {
    /**
     * Stores a jar.
     *
     * @param modified when it was built
     * @param content called only if the upload is accepted
     * @return its name in class paths
     */
    Future<String> add(
        String file, long size, Instant modified, Supplier<ReadStream<Buffer>> content);
  }

  public ApiServer() {
    this(Optional.empty(), Optional.empty(), List.of(), ApiServer::refuseJar);
  }

  /**
   * Creates the API server of a node.
   *
   * @param host the host's name if this node is a host, which starts even without a free port
   */
  public ApiServer(
      Settings settings, Optional<String> host, List<Consumer<Router>> extraRoutes, JarStore jars) {
    this(Optional.of(settings), host, extraRoutes, jars);
  }

  private ApiServer(
      Optional<Settings> settings,
      Optional<String> host,
      List<Consumer<Router>> extraRoutes,
      JarStore jars) {
    this.givenSettings = settings;
    this.servedHost = host;
    this.extraRoutes = List.copyOf(extraRoutes);
    this.jars = jars;
  }

  static Future<String> refuseJar(
      String file, long size, Instant modified, Supplier<ReadStream<Buffer>> content) {
    return Future.failedFuture(
        Kind.FORBIDDEN.because("this node is not a host, and stores no jars: send it to a host"));
  }

  /**
   * Checks that writes require a token, and that the token cannot be read on the network.
   *
   * @throws IllegalArgumentException if writes over TCP are on without one, or without TLS
   */
  public static void requireSafeWrites(Settings settings) {
    if (!settings.get(AdminSettings.ENABLED) || !settings.get(AdminSettings.WRITES)) {
      return;
    }
    if (settings.get(AdminSettings.TOKEN).isEmpty()
        && settings.get(AdminSettings.TOKEN_FILE).isEmpty()) {
      throw new IllegalArgumentException(
          ("%s = true needs a token: set %s (as MESH_ADMIN_TOKEN in the environment, to keep it"
                  + " out of the process list), or leave writes off")
              .formatted(AdminSettings.WRITES, AdminSettings.TOKEN));
    }
    String address = settings.get(AdminSettings.INTERFACE);
    InetAddress ip = NetUtil.createInetAddressFromIpAddressString(address);
    boolean isLocal = ip == null ? address.equals("localhost") : ip.isLoopbackAddress();
    if (!isLocal && settings.get(AdminSettings.KEYS).isEmpty()) {
      throw new IllegalArgumentException(
          "%s = true needs TLS at %s, or the network can read the token: set %s, or leave writes off"
              .formatted(AdminSettings.WRITES, address, AdminSettings.KEYS));
    }
  }

  /**
   * Returns the server's URL, such as {@code http://127.0.0.1:7080/}; empty if it does not listen
   * on TCP.
   */
  public Optional<String> url() {
    return url;
  }

  /** Creates the server's access to the cluster; tests override this method. */
  Cluster connect() {
    MeshOptions options = new MeshOptions();
    settings.explicit().forEach(options::set);
    return new Cluster(vertx, Mesh.separate(vertx, options));
  }

  /**
   * Uses a different event loop from the agents, so that it responds even while theirs is blocked.
   */
  @Override
  public void init(Vertx owner, Context own) {
    super.init(owner, Contexts.avoidEventBus(own));
  }

  @Override
  public Future<?> start() {
    return Contexts.on(context, this::startServers);
  }

  private Future<?> startServers() {
    settings = givenSettings.orElseGet(() -> Settings.ofVerticle(Json.flatten(config())));
    requireSafeWrites(settings);
    cluster = connect();
    String keyFile = settings.get(AdminSettings.KEYS);
    return Blocking.run(vertx, () -> keyFile.isEmpty() ? null : KeyFile.read(Path.of(keyFile)))
        .map(read -> keys = Optional.ofNullable(read))
        .compose(read -> Blocking.run(vertx, () -> new AccessCheck(settings)))
        .map(check -> access = check)
        .compose(read -> servedHost.map(Future::succeededFuture).orElseGet(cluster::ownHost))
        .onSuccess(this::prepare)
        .compose(host -> servedHost.isPresent() ? serveHost(host) : listen(port()));
  }

  private void prepare(String host) {
    Duration timeout = settings.get(AdminSettings.TIMEOUT);
    connections = new ClientConnections(MAX_CONNECTIONS, timeout);
    vertx.setPeriodic(
        timeout.toMillis(),
        due -> {
          connections.check(System.nanoTime());
          local.ifPresent(current -> restoreSocket(current, host));
        });
    JsonResponses responses =
        new JsonResponses(settings.get(AdminSettings.CONCURRENCY), "questions", timeout);
    TrafficRecorder traffic = new TrafficRecorder(cluster);
    Journal.of(vertx).onPage();
    reads =
        new ReadRoutes(cluster, new MeshDetails(vertx, cluster), traffic, host, responses, streams);
    writes = new WriteRoutes(cluster, access::requireWriter, JsonResponses.ofChanges(), jars);
    events = new EventStream(vertx, cluster, host, streams);
  }

  /**
   * Serves a host's API on its socket and, if enabled, over TCP. Failures are only logged, because
   * a host also works without its API.
   */
  private Future<Void> serveHost(String host) {
    Future<Void> local =
        bind(host)
            .recover(firstFailure -> bind(host))
            .onFailure(
                failure ->
                    LOG.warn("The mesh command cannot find this host: {}", failure.getMessage()))
            .otherwiseEmpty();
    return settings.get(AdminSettings.ENABLED)
        ? local
            .compose(done -> listen(port()))
            .onFailure(
                failure -> LOG.warn("This host has no HTTP API over TCP: {}", failure.getMessage()))
            .otherwiseEmpty()
        : local;
  }

  /**
   * Listens on the host's Unix-domain socket. May fail once if another host has just removed the
   * empty directory.
   */
  private Future<Void> bind(String host) {
    return Blocking.run(vertx, () -> ApiSocket.prepare(cluster.name(), host))
        .compose(
            path ->
                vertx
                    .createHttpServer(options())
                    .requestHandler(router(true))
                    .listen(SocketAddress.domainSocketAddress(path.toString()))
                    .onSuccess(servers::add)
                    .onSuccess(server -> local = Optional.of(new LocalServer(path, server))))
        .mapEmpty();
  }

  /** Recreates the socket with a new server if a tmp cleaner has removed it. */
  private void restoreSocket(LocalServer current, String host) {
    Blocking.run(vertx, () -> Files.exists(current.socket()))
        .compose(
            socketExists ->
                socketExists || servers.isEmpty()
                    ? Future.succeededFuture()
                    : current.server().close().transform(closed -> bind(host)))
        .onFailure(failure -> LOG.warn("The mesh command cannot find this host", failure));
  }

  private int port() {
    return settings.get(AdminSettings.PORT);
  }

  /** Listens at the first free port from {@code port} on. */
  private Future<Void> listen(int port) {
    String address = settings.get(AdminSettings.INTERFACE);
    int last = Math.min(MAX_PORT, port() + PORT_ATTEMPTS - 1);
    String where = "it cannot listen on %s, ports %s to %s: ".formatted(address, port(), last);
    String advice =
        ". Set %s, %s, or %s = false"
            .formatted(AdminSettings.PORT, AdminSettings.INTERFACE, AdminSettings.ENABLED);
    Router router = router(false);
    HttpServerOptions options = options();
    keys.ifPresent(own -> options.setSsl(true).setKeyCertOptions(own.options()));
    return vertx
        .createHttpServer(options)
        .connectionHandler(connection -> connections.opened(connection, System.nanoTime()))
        .requestHandler(
            request -> {
              connections.onRequest(request, System.nanoTime());
              router.handle(request);
            })
        .listen(port, address)
        .onSuccess(servers::add)
        .onSuccess(listening -> onListening(address, listening))
        .<Void>mapEmpty()
        .recover(
            failure ->
                port() > 0 && port < last && failure instanceof BindException
                    ? listen(port + 1)
                    : Future.failedFuture(
                        new IllegalStateException(where + failure.getMessage() + advice, failure)));
  }

  /** Disables HTTP/2, whose connections are reported only after their first bytes. */
  private static HttpServerOptions options() {
    return new HttpServerOptions()
        .setMaxHeaderSize(MAX_HEADER_BYTES)
        .setMaxChunkSize(MAX_CHUNK_BYTES)
        .setMaxInitialLineLength(MAX_LINE_BYTES)
        .setHttp2ClearTextEnabled(false);
  }

  private void onListening(String address, HttpServer server) {
    String host = address.equals("0.0.0.0") || address.equals("::") ? "127.0.0.1" : address;
    String authority = (host.contains(":") ? "[" + host + "]" : host) + ":" + server.actualPort();
    url = Optional.of((keys.isPresent() ? "https://" : "http://") + authority + "/");
    LOG.info("HTTP API of cluster {} at {}", cluster.name(), url.get());
  }

  Router router(boolean trusted) {
    Router router = Router.router(vertx);
    ERROR_STATUSES.forEach(status -> router.errorHandler(status, JsonResponses::refuse));
    router.errorHandler(
        METHOD_NOT_ALLOWED,
        request -> {
          request.response().putHeader("Allow", methods(router, request.normalizedPath()));
          JsonResponses.refuse(request);
        });
    router.head().handler(ApiServer::answerWithoutBody);
    String base = settings.get(AdminSettings.URL).getRawPath().replaceFirst("/+$", "");
    if (!base.isEmpty()) {
      router.route(base + "/*").handler(request -> stripPathPrefix(request, base));
    }
    router.route().handler(StaticFiles::addHeaders);
    router.route("/api/*").handler(StaticFiles::addApiHeaders);
    if (!trusted) {
      router.route().handler(this::requireKnownHost);
      router.routeWithRegex(NOT_FOR_MONITORING).handler(access::requireReader);
    }
    reads.mount(router, trusted || settings.get(AdminSettings.WRITES), false);
    reads.mountConfig(router, settings);
    writes.mount(router, trusted);
    events.mount(router);
    extraRoutes.forEach(each -> each.accept(router));
    router.getWithRegex(NON_API_PATHS).handler(this::sendFile);
    return router;
  }

  private void sendFile(RoutingContext request) {
    String name = request.normalizedPath().substring(1);
    if (!name.isEmpty()) {
      StaticFiles.send(request, name);
      return;
    }
    (servedHost.isPresent() ? Future.succeededFuture(false) : cluster.isApplicationAlone())
        .timeout(Cluster.PAGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .otherwise(false)
        .onSuccess(
            isApplication ->
                StaticFiles.send(
                    request,
                    isApplication ? StaticFiles.APPLICATION_PAGE : StaticFiles.HOSTS_PAGE));
  }

  /** Answers a HEAD request like a GET, but without the body. */
  private static void answerWithoutBody(RoutingContext request) {
    request.put(SseResponse.WITHOUT_BODY, true);
    reroute(request, request.request().path());
  }

  /** Strips the path prefix that a reverse proxy may have left. */
  private static void stripPathPrefix(RoutingContext request, String base) {
    String path = request.normalizedPath();
    if (path.equals(base)) {
      request.redirect(base + "/").onFailure(gone -> LOG.debug("cannot send a redirect", gone));
    } else {
      reroute(request, path.substring(base.length()));
    }
  }

  private static void reroute(RoutingContext request, String path) {
    HttpServerRequest original = request.request();
    HttpMethod method =
        original.method().equals(HttpMethod.HEAD) ? HttpMethod.GET : original.method();
    request.reroute(method, original.query() == null ? path : path + "?" + original.query());
  }

  /** Lists the methods that a path allows. Routes without a path serve files. */
  private static String methods(Router router, String path) {
    return router.getRoutes().stream()
        .filter(route -> route.methods() != null)
        .filter(
            route ->
                route.getPath() == null
                    ? path.matches(NON_API_PATHS)
                    : path.matches(route.getPath().replaceAll(":[a-z]+", "[^/]+")))
        .flatMap(route -> route.methods().stream())
        .map(HttpMethod::name)
        .flatMap(method -> method.equals("GET") ? Stream.of("GET", "HEAD") : Stream.of(method))
        .distinct()
        .collect(Collectors.joining(", "));
  }

  /** Checks the Host header to prevent DNS rebinding. */
  private void requireKnownHost(RoutingContext request) {
    HostAndPort authority = request.request().authority();
    if (authority == null) {
      throw Kind.BAD_REQUEST.because("the request has no valid Host header");
    }
    String host = authority.host();
    // Over a network a certificate proves the name, and without one nothing private is sent.
    boolean isKnown =
        request.request().isSSL()
            || !AccessCheck.address(request.request().localAddress())
                .getAddress()
                .isLoopbackAddress()
            || host.equalsIgnoreCase("localhost")
            || host.equalsIgnoreCase(settings.get(AdminSettings.INTERFACE))
            || host.equalsIgnoreCase(settings.get(AdminSettings.URL).getHost())
            || NetUtil.isValidIpV4Address(host)
            || NetUtil.isValidIpV6Address(host);
    if (!isKnown) {
      throw Kind.FORBIDDEN.because(
          "the Host header names neither localhost nor an address: use one of these, or set %s"
              .formatted(AdminSettings.URL));
    }
    request.next();
  }

  @Override
  public Future<?> stop() {
    return Contexts.on(context, this::stopServers);
  }

  /** Gives responses in flight one second, so that idle connections do not delay the shutdown. */
  private Future<?> stopServers() {
    streams.close();
    return Future.join(
            servers.stream()
                .map(server -> server.shutdown(SHUTDOWN_GRACE.toMillis(), TimeUnit.MILLISECONDS))
                .toList())
        .transform(
            closed ->
                local.isPresent()
                    ? Blocking.run(vertx, () -> ApiSocket.remove(local.get().socket()))
                    : Future.succeededFuture());
  }
}
