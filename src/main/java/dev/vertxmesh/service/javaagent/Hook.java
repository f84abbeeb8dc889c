package dev.vertxmesh.service.javaagent;

/**
 * The methods that the agent observes. A hook is skipped if the library version lacks its method.
 */
public enum Hook {
  THREAD_EXCEPTION("java/lang/Thread", "dispatchUncaughtException", ""),
  HANDLER_ADDED("io/netty/channel/DefaultChannelPipeline", "callHandlerAdded0", ""),
  HTTP2_HEADERS_READ(
      "io/netty/handler/codec/http2/DefaultHttp2ConnectionDecoder$FrameReadListener",
      "onHeadersRead",
      "ISZIZ)V"),
  HTTP2_HEADERS_WRITTEN(
      "io/netty/handler/codec/http2/DefaultHttp2ConnectionEncoder", "writeHeaders", ""),
  GRPC_RESPONSE("io/grpc/netty/NettyServerHandler", "sendResponseHeaders", ""),

  JAVAX_SERVLET("javax/servlet/http/HttpServlet", "service", "/ServletResponse;)V"),
  JAKARTA_SERVLET("jakarta/servlet/http/HttpServlet", "service", "/ServletResponse;)V"),
  TOMCAT_FILTERS(
      "org/apache/catalina/core/ApplicationFilterChain", "doFilter", "/ServletResponse;)V"),
  JETTY_FILTERS(
      "org/eclipse/jetty/servlet/ServletHandler$Chain", "doFilter", "/ServletResponse;)V"),
  UNDERTOW_FILTERS(
      "io/undertow/servlet/handlers/FilterHandler$FilterChainImpl",
      "doFilter",
      "/ServletResponse;)V"),
  JERSEY_SERVLET("org/glassfish/jersey/servlet/ServletContainer", "service", "/ServletResponse;)V"),
  JERSEY_THREW("org/glassfish/jersey/server/ServerRuntime$Responder", "process", "Throwable;)V"),
  SPRING_ROUTED("org/springframework/web/servlet/HandlerExecutionChain", "applyPreHandle", ""),
  SPRING_THREW("org/springframework/web/servlet/DispatcherServlet", "processHandlerException", ""),

  DEPLOYMENT_REQUESTED("io/vertx/core/impl/VertxImpl", "deployVerticle", ""),
  DEPLOYMENT("io/vertx/core/impl/VertxImpl", "deployVerticle", ")Lio/vertx/core/Future;"),
  TCP_SERVER_CREATED("io/vertx/core/impl/VertxImpl", "createNetServer", ""),
  CONTEXT_EXCEPTION("io/vertx/core/impl/ContextImpl", "reportException", ""),
  CONSUMER_REGISTERED("io/vertx/core/eventbus/impl/HandlerRegistration", "register", ""),
  CONSUMER_UNREGISTERED("io/vertx/core/eventbus/impl/MessageConsumerImpl", "unregister", ""),
  MESSAGE_HANDLED(
      "io/vertx/core/eventbus/impl/MessageConsumerImpl",
      "dispatch",
      "ContextInternal;Lio/vertx/core/Handler;)V"),
  MESSAGE_HANDLED_5_1(
      "io/vertx/core/eventbus/impl/MessageConsumerImpl",
      "dispatchMessage",
      "ContextInternal;Lio/vertx/core/Handler;)V"),
  MESSAGE_PROCESSED(
      "io/vertx/core/eventbus/impl/MessageConsumerImpl",
      "dispatchMessage",
      "ContextInternal;Ljava/util/function/Function;Lio/vertx/core/Completable;)V"),
  MESSAGE_ANSWERED("io/vertx/core/eventbus/impl/MessageImpl", "reply", "DeliveryOptions;)V"),
  MESSAGE_CONTINUED(
      "io/vertx/core/eventbus/impl/MessageImpl",
      "replyAndRequest",
      "DeliveryOptions;)Lio/vertx/core/Future;"),
  ROUTE_MATCHED("io/vertx/ext/web/impl/RouteState", "handleContext", ""),
  ROUTE_THREW("io/vertx/ext/web/impl/RoutingContextImpl", "fail", "(ILjava/lang/Throwable;)V"),
  ROUTE_FAILED("io/vertx/ext/web/impl/RoutingContextImplBase", "unhandledFailure", ""),
  GRPC_FAILED("io/vertx/grpc/server/impl/GrpcServerResponseImpl", "fail", "Throwable;)V"),
  QUARKUS_ROUTE_FAILED("io/quarkus/vertx/http/runtime/QuarkusErrorHandler", "handle", "");

  /** Receives the hooks of one library; its constructor takes the {@link Replica}. */
  public interface Receiver {

    /**
     * Handles one call of a hook. The arguments are those of {@code Hooks.onEntry}; a returned
     * value is {@code first}.
     */
    void on(Hook hook, Object self, Object first, Object second, int number);

    /** Returns the wrapper to call instead of a message handler. */
    default Object wrap(Hook hook, Object handler) {
      return handler;
    }
  }

  final String owner;

  /** The suffix of {@link #owner} that is unaffected by relocation. */
  private final String ownerSuffix;

  private final boolean observesExit;
  private final String method;
  private final String descriptorEnd;

  Hook(String owner, String method, String descriptorEnd) {
    this.owner = owner;
    this.ownerSuffix = withoutRootPackage(owner);
    this.observesExit = descriptorEnd.equals("/ServletResponse;)V");
    this.method = method;
    this.descriptorEnd = descriptorEnd;
  }

  /**
   * Returns a class name without its Netty or Jetty root package. Libraries relocate Netty, and
   * Jetty has a package for each version of the Servlet API.
   */
  private static String withoutRootPackage(String owner) {
    for (String root : new String[] {"io/netty", "org/eclipse/jetty"}) {
      if (owner.startsWith(root)) {
        return owner.substring(root.length());
      }
    }
    return owner;
  }

  boolean isIn(String type) {
    return owner.startsWith("io/vertx/") ? owner.equals(type) : type.endsWith(ownerSuffix);
  }

  /**
   * Returns the root package, possibly relocated, of the Netty that {@code type} belongs to or
   * uses; null if this hook does not concern Netty.
   */
  String nettyRoot(String type) {
    String before = type.substring(0, type.length() - ownerSuffix.length());
    if (this == GRPC_RESPONSE) {
      return before + Relocation.NETTY;
    }
    return owner.startsWith("io/netty/") ? before + '.' : null;
  }

  /** Whether a minimal agent has this hook, to know what has started and where it listens. */
  boolean isEssential() {
    return this == THREAD_EXCEPTION
        || this == HANDLER_ADDED
        || this == DEPLOYMENT_REQUESTED
        || this == DEPLOYMENT
        || this == TCP_SERVER_CREATED
        || this == CONSUMER_REGISTERED
        || this == CONSUMER_UNREGISTERED;
  }

  boolean concernsServlets() {
    return observesExit || this == SPRING_ROUTED || this == SPRING_THREW || this == JERSEY_THREW;
  }

  /** Whether the method handles a servlet request, and its end is reported too. */
  boolean observesExit() {
    return observesExit;
  }

  /** How many object arguments precede the two that the hook gets. */
  int skippedArguments() {
    return this == SPRING_THREW ? 3 : 0;
  }

  /** Whether the hook receives the method's return value instead of its arguments. */
  boolean observesResult() {
    return this == DEPLOYMENT || this == TCP_SERVER_CREATED;
  }

  /** Whether the hook replaces the third argument, a handler. */
  boolean wrapsHandler() {
    return this == MESSAGE_HANDLED || this == MESSAGE_HANDLED_5_1 || this == MESSAGE_PROCESSED;
  }

  boolean matches(String type, String name, String descriptor) {
    return isIn(type) && method.equals(name) && descriptor.endsWith(descriptorEnd);
  }
}
