package dev.vertxmesh.platform;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.vertx.core.Closeable;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServer;
import io.vertx.core.impl.future.FutureImpl;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TcpServerConfig;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The tie between one HTTP or TCP server and the listening socket that Vert.x shares among the
 * servers of an address. Since Vert.x 5.2 that socket is a counted resource. Before, it belonged to
 * the first server, and was closed with the last worker of its load balancer.
 */
public final class Binding {

  private static final VarHandle WORKER =
      PrivateMembers.field(
          "io.vertx.core.net.impl.tcp.NetServerImpl|io.vertx.core.net.impl.NetServerImpl",
          "channelHandler|worker");
  private static final Class<?> SERVER = PrivateMembers.ownerOf(WORKER);
  private static final boolean COUNTED = WORKER.varType() != Handler.class;
  private static final String SOCKET = SERVER.getName() + (COUNTED ? "$TcpServer" : "");

  /** Leads from a server to its socket. */
  private static final VarHandle REFERENCE = PrivateMembers.field(SERVER, "resource|actualServer");

  private static final VarHandle GROUP =
      PrivateMembers.field(COUNTED ? WORKER.varType() : SERVER, "group|channelGroup");
  private static final VarHandle CONFIG = PrivateMembers.field(SERVER, "config|options");
  private static final VarHandle KEYS = PrivateMembers.field(SERVER, "sslOptions|options");
  private static final VarHandle BOUND = PrivateMembers.field(SOCKET, "bindFuture");
  private static final VarHandle BALANCER = PrivateMembers.field(SOCKET, "channelBalancer");
  private static final Method ADD_WORKER =
      PrivateMembers.method(BALANCER.varType(), "addWorker", 2);
  private static final Method REMOVE_WORKER =
      PrivateMembers.method(BALANCER.varType(), "removeWorker", 2);
  private static final VarHandle RESULT = PrivateMembers.field(FutureImpl.class, "value");
  private static final VarHandle CALLBACK = PrivateMembers.field(FutureImpl.class, "listener");

  // Null if the socket is counted.
  private static final Method HAS_WORKERS =
      COUNTED ? null : PrivateMembers.method(BALANCER.varType(), "hasHandlers", 0);
  private static final Method CLOSE =
      COUNTED ? null : PrivateMembers.method(SERVER, "actualClose", 1);
  private static final Method SHARED_SERVERS =
      COUNTED ? null : PrivateMembers.method(VertxInternal.class, "sharedTcpServers", 0);

  private final Context context;
  private final NetServer server;
  private final Handler<Channel> worker;
  private final Object socket;
  private final boolean http;

  /** Keeps a socket open without a server. */
  public interface Retention {
    /** Whether a server is left that takes connections. */
    boolean hasServer();

    /** Gives the socket up, and closes it unless it has a server. */
    Future<?> release();
  }

  private Binding(Context context, NetServer server, Handler<Channel> worker, boolean http) {
    this.context = context;
    this.server = server;
    this.worker = worker;
    this.http = http;
    this.socket = COUNTED ? Resources.get(REFERENCE.get(server)) : REFERENCE.get(server);
  }

  /**
   * Finds the binding of the server that a hook of {@code context} {@linkplain Servers#closesServer
   * closes}. Empty if no other server can share its socket, as with port 0.
   */
  public static Optional<Binding> of(Context context, Closeable hook) {
    boolean http = Servers.find(hook, HttpServer.class).isPresent();
    return Servers.find(hook, SERVER)
        .flatMap(
            server ->
                Optional.ofNullable((Handler<Channel>) WORKER.get(server))
                    .map(worker -> new Binding(context, (NetServer) server, worker, http)))
        .filter(Binding::isShared);
  }

  private boolean isShared() {
    if (COUNTED) {
      return ((Object) REFERENCE.get(server)).getClass().getNestHost() != SERVER;
    }
    Map<?, ?> shared = (Map<?, ?>) lock();
    synchronized (shared) {
      return shared.containsValue(socket);
    }
  }

  /** What guards the workers against a concurrent close. */
  private Object lock() {
    return COUNTED ? socket : PrivateMembers.call(SHARED_SERVERS, context.owner());
  }

  /** Completes with the listening socket. */
  public Future<Channel> listener() {
    return (bound().succeeded() ? Future.succeededFuture(bound().result()) : bound())
        .map(Channel.class::cast);
  }

  private Future<?> bound() {
    return (Future<?>) BOUND.get(socket);
  }

  /** Whether Vert.x needs the context of this server whenever another one joins or leaves. */
  public boolean ownsSocket() {
    return ((FutureImpl<?>) bound()).context() == context;
  }

  /**
   * Returns a runner for calls that join or close the socket. Vert.x would complete them on the
   * context of its first server, even if that is blocked.
   */
  public Consumer<Runnable> withoutFirstServer() {
    Future<?> bound = bound();
    Object lock = lock();
    return call -> {
      Object result = bound.result();
      Completable<Object> callback;
      synchronized (lock) {
        synchronized (bound) {
          // A future without a result only collects its callbacks.
          RESULT.set(bound, (Object) null);
          try {
            call.run();
          } finally {
            RESULT.set(bound, result);
            callback = (Completable<Object>) CALLBACK.getAndSet(bound, (Completable<?>) null);
          }
        }
      }
      if (callback != null) {
        callback.succeed(result);
      }
    };
  }

  /** The TCP server, which for HTTP lies beneath the application's server. */
  public NetServer server() {
    return server;
  }

  public EventLoop loop() {
    return Contexts.eventLoopOf(context);
  }

  /** The connections that close with the server. */
  public ChannelGroup connections() {
    return (ChannelGroup) GROUP.get(COUNTED ? worker : server);
  }

  /** Gives the server a connection that is registered with its {@link #loop}, on that loop. */
  public void accept(Channel connection) {
    worker.handle(connection);
  }

  /** Whether its connections carry HTTP from their first byte. */
  public boolean isPlainHttp() {
    Object config = CONFIG.get(server);
    return http
        && !usesTls()
        && !(config instanceof NetServerOptions options
            ? options.isUseProxyProtocol()
            : ((TcpServerConfig) config).isUseProxyProtocol());
  }

  private boolean usesTls() {
    Object config = CONFIG.get(server);
    return config instanceof NetServerOptions options
        ? options.isSsl()
        : ((TcpServerConfig) config).isSsl();
  }

  /** Loads the TLS keys of this server, if any. The socket would keep those of its first server. */
  public Future<?> loadKeys() {
    Object keys = KEYS.get(server);
    return usesTls()
        ? server.updateSSLOptions(
            keys instanceof NetServerOptions all ? all.getSslOptions() : (ServerSSLOptions) keys,
            true)
        : Future.succeededFuture();
  }

  /**
   * Keeps the socket open when this server closes. The caller must take new connections out of the
   * load balancer's hands meanwhile.
   *
   * @param loop where connections may be registered in the absence of a server
   */
  public Retention retainSocket(EventLoop loop) {
    Object balancer = BALANCER.get(socket);
    Handler<Channel> placeholder = connection -> connection.unsafe().closeForcibly();
    PrivateMembers.call(ADD_WORKER, balancer, loop, placeholder);
    Object reference = COUNTED ? takeReference() : null;
    return new Retention() {
      @Override
      public boolean hasServer() {
        synchronized (lock()) {
          boolean found = removePlaceholder();
          PrivateMembers.call(ADD_WORKER, balancer, loop, placeholder);
          return found;
        }
      }

      @Override
      public Future<?> release() {
        synchronized (lock()) {
          boolean used = removePlaceholder();
          if (COUNTED) {
            return Resources.close(reference);
          }
          return used
              ? Future.succeededFuture()
              : Future.future(closed -> PrivateMembers.call(CLOSE, socket, closed));
        }
      }

      /** Returns whether another worker is left. */
      private boolean removePlaceholder() {
        Object left = PrivateMembers.call(REMOVE_WORKER, balancer, loop, placeholder);
        return (boolean) (COUNTED ? left : PrivateMembers.call(HAS_WORKERS, balancer));
      }
    };
  }

  /** Takes the server's share in the socket, and leaves it one that closes nothing. */
  private Object takeReference() {
    Object reference = REFERENCE.get(server);
    Object uncounted =
        Proxy.newProxyInstance(
            SERVER.getClassLoader(),
            new Class<?>[] {REFERENCE.varType()},
            (proxy, method, arguments) ->
                method.getReturnType() == Future.class
                    ? Future.succeededFuture()
                    : PrivateMembers.call(method, reference, arguments));
    REFERENCE.setVolatile(server, uncounted);
    return reference;
  }
}
