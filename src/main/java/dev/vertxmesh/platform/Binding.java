package dev.vertxmesh.platform;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.vertx.core.Closeable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The tie between one HTTP or TCP server and the listening socket that Vert.x shares among the
 * servers of an address. Since Vert.x 5.2 that socket is a counted resource. Before, it belonged to
 * the first server, and was closed with the last worker of its load balancer.
 */
public final class Binding {

  private static final Class<?> SERVER =
      PrivateMembers.type(
          "io.vertx.core.net.impl.tcp.NetServerImpl", "io.vertx.core.net.impl.NetServerImpl");
  private static final Class<?> SOCKET =
      PrivateMembers.type(SERVER.getName() + "$TcpServer", SERVER.getName());
  private static final Class<?> MEMBER =
      PrivateMembers.type(SERVER.getName() + "$ChannelHandler", SERVER.getName());
  private static final boolean COUNTED = SOCKET != SERVER;

  /** Vert.x 5.0 keeps options where later versions keep a configuration. */
  private static final boolean HAS_OPTIONS = !SERVER.getPackageName().endsWith(".tcp");

  private static final VarHandle WORKER =
      PrivateMembers.handle(SERVER, COUNTED ? "channelHandler" : "worker");
  private static final Field SOCKET_OF =
      PrivateMembers.field(MEMBER, COUNTED ? "server" : "actualServer");
  private static final Field GROUP =
      PrivateMembers.field(MEMBER, COUNTED ? "group" : "channelGroup");
  private static final Field LOOP = PrivateMembers.field(MEMBER, "eventLoop");
  private static final Field OWNER = PrivateMembers.field(SERVER, COUNTED ? "resource" : "vertx");
  private static final Field BOUND = PrivateMembers.field(SOCKET, "bindFuture");
  private static final Field BALANCER = PrivateMembers.field(SOCKET, "channelBalancer");
  private static final Field CONFIG = setting("config");
  private static final Field PROTOCOL = setting("protocol");
  private static final Field KEYS = setting("sslOptions");
  private static final Method ADD_WORKER =
      PrivateMembers.method(BALANCER.getType(), "addWorker", EventLoop.class, Handler.class);
  private static final Method REMOVE_WORKER =
      PrivateMembers.method(BALANCER.getType(), "removeWorker", EventLoop.class, Handler.class);

  private final NetServer server;
  private final Handler<Channel> worker;
  private final Object member;
  private final Object socket;

  private Binding(NetServer server, Handler<Channel> worker) {
    this.server = server;
    this.worker = worker;
    this.member = COUNTED ? worker : server;
    this.socket = PrivateMembers.read(SOCKET_OF, member);
  }

  private static Field setting(String name) {
    return PrivateMembers.field(SERVER, HAS_OPTIONS ? "options" : name);
  }

  /**
   * Finds the binding of the server that {@code hook} {@linkplain Servers#closesServer closes}.
   * Empty if no other server can share its socket, as with port 0.
   */
  public static Optional<Binding> of(Closeable hook) {
    List<Object> found = new ArrayList<>(List.of(COUNTED ? call(hook, "get") : hook));
    for (int index = 0; index < found.size(); index++) {
      Object next = found.get(index);
      if (SERVER.isInstance(next)) {
        return Optional.ofNullable((Handler<Channel>) WORKER.get(next))
            .map(worker -> new Binding((NetServer) next, worker))
            .filter(Binding::isShared);
      }
      Arrays.stream(next.getClass().getDeclaredFields())
          .filter(field -> leadsToServer(field) && field.trySetAccessible())
          .map(field -> PrivateMembers.read(field, next))
          .filter(value -> value != null && !found.contains(value))
          .forEach(found::add);
    }
    return Optional.empty();
  }

  private static boolean leadsToServer(Field field) {
    Class<?> type = field.getType();
    return NetServer.class.isAssignableFrom(type)
        || HttpServer.class.isAssignableFrom(type)
        || type.getNestHost().getName().equals("io.vertx.core.internal.ServiceResource");
  }

  private boolean isShared() {
    if (COUNTED) {
      return PrivateMembers.read(OWNER, server).getClass().getNestHost() != SERVER;
    }
    Map<?, ?> shared = sharedServers();
    synchronized (shared) {
      return shared.containsValue(socket);
    }
  }

  private Map<?, ?> sharedServers() {
    return (Map<?, ?>) call(PrivateMembers.read(OWNER, server), "sharedTcpServers");
  }

  /**
   * Completes with the listening socket. It also frees the socket from the context of its first
   * server, on which Vert.x would notify later ones, even if it is blocked or closed.
   */
  public Future<Channel> listener() {
    return ((Future<?>) PrivateMembers.read(BOUND, socket))
        .map(Channel.class::cast)
        .onSuccess(channel -> PrivateMembers.write(BOUND, socket, Future.succeededFuture(channel)));
  }

  /** The TCP server, which for HTTP lies beneath the application's server. */
  public NetServer server() {
    return server;
  }

  public EventLoop loop() {
    return (EventLoop) PrivateMembers.read(LOOP, member);
  }

  /** The connections that close with the server. */
  public ChannelGroup connections() {
    return (ChannelGroup) PrivateMembers.read(GROUP, member);
  }

  /** Gives the server a connection that is registered with its {@link #loop}, on that loop. */
  public void accept(Channel connection) {
    worker.handle(connection);
  }

  /** Whether its connections carry HTTP from their first byte. */
  public boolean isPlainHttp() {
    Object protocol = PrivateMembers.read(PROTOCOL, server);
    return (protocol instanceof HttpServerOptions || "http".equals(protocol))
        && !isSet("isSsl")
        && !isSet("isUseProxyProtocol");
  }

  /** Loads the TLS keys of this server, if any. The socket would keep those of its first server. */
  public Future<?> loadKeys() {
    Object keys = PrivateMembers.read(KEYS, server);
    return isSet("isSsl")
        ? server.updateSSLOptions(
            keys instanceof NetServerOptions all ? all.getSslOptions() : (ServerSSLOptions) keys,
            true)
        : Future.succeededFuture();
  }

  private boolean isSet(String getter) {
    return (boolean) call(PrivateMembers.read(CONFIG, server), getter);
  }

  /**
   * Keeps the socket open when this server closes. The caller must take new connections out of the
   * load balancer's hands meanwhile.
   *
   * @param loop where connections may be registered in the absence of a server
   * @return a call that gives the socket up, and closes it unless it has a server
   */
  public Supplier<Future<?>> retainSocket(EventLoop loop) {
    Object balancer = PrivateMembers.read(BALANCER, socket);
    Handler<Channel> placeholder = connection -> connection.unsafe().closeForcibly();
    PrivateMembers.call(ADD_WORKER, balancer, loop, placeholder);
    Supplier<Future<?>> release = COUNTED ? takeReference() : () -> closeIfUnused(balancer);
    return () -> {
      PrivateMembers.call(REMOVE_WORKER, balancer, loop, placeholder);
      return release.get();
    };
  }

  private Supplier<Future<?>> takeReference() {
    Object reference = PrivateMembers.read(OWNER, server);
    Object uncounted =
        Proxy.newProxyInstance(
            SERVER.getClassLoader(),
            new Class<?>[] {OWNER.getType()},
            (proxy, method, arguments) ->
                method.getReturnType() == Future.class
                    ? Future.succeededFuture()
                    : PrivateMembers.call(method, reference, arguments));
    PrivateMembers.write(OWNER, server, uncounted);
    Method close = PrivateMembers.optionalMethod(OWNER.getType(), "close").orElseThrow();
    return () -> (Future<?>) PrivateMembers.call(close, reference);
  }

  private Future<?> closeIfUnused(Object balancer) {
    Method hasWorkers = PrivateMembers.method(BALANCER.getType(), "hasHandlers");
    Method close = PrivateMembers.method(SERVER, "actualClose", Promise.class);
    synchronized (sharedServers()) {
      return (boolean) PrivateMembers.call(hasWorkers, balancer)
          ? Future.succeededFuture()
          : Future.future(closed -> PrivateMembers.call(close, socket, closed));
    }
  }

  private static Object call(Object owner, String method) {
    return PrivateMembers.call(
        PrivateMembers.optionalMethod(owner.getClass(), method).orElseThrow(), owner);
  }
}
