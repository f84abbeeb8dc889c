package dev.vertxmesh.javaagent;

/** The methods that the agent observes. A version of a library that lacks one runs without it. */
public enum Hook {
  THREAD_EXCEPTION("java/lang/Thread", "dispatchUncaughtException", ""),
  HANDLER_ADDED("io/netty/channel/DefaultChannelPipeline", "callHandlerAdded0", ""),
  HTTP2_HEADERS_READ(
      "io/netty/handler/codec/http2/DefaultHttp2ConnectionDecoder$FrameReadListener",
      "onHeadersRead",
      "ISZIZ)V"),
  HTTP2_HEADERS_WRITTEN(
      "io/netty/handler/codec/http2/DefaultHttp2ConnectionEncoder", "writeHeaders", ""),

  DEPLOYMENT_REQUESTED("io/vertx/core/impl/VertxImpl", "deployVerticle", ""),
  DEPLOYMENT("io/vertx/core/impl/VertxImpl", "deployVerticle", ")Lio/vertx/core/Future;"),
  TCP_SERVER_CREATED("io/vertx/core/impl/VertxImpl", "createNetServer", ""),
  CONTEXT_EXCEPTION("io/vertx/core/impl/ContextImpl", "reportException", ""),
  CONSUMER_REGISTERED("io/vertx/core/eventbus/impl/HandlerRegistration", "register", ""),
  CONSUMER_UNREGISTERED("io/vertx/core/eventbus/impl/MessageConsumerImpl", "unregister", ""),
  MESSAGE_RECEIVED("io/vertx/core/eventbus/impl/MessageConsumerImpl", "doReceive", ""),
  MESSAGE_ANSWERED("io/vertx/core/eventbus/impl/MessageImpl", "reply", "DeliveryOptions;)V"),
  ROUTE_MATCHED("io/vertx/ext/web/impl/RouteState", "handleContext", ""),
  ROUTE_FAILED("io/vertx/ext/web/impl/RoutingContextImplBase", "unhandledFailure", ""),
  QUARKUS_ROUTE_FAILED("io/quarkus/vertx/http/runtime/QuarkusErrorHandler", "handle", "");

  /** Receives the hooks of one library; its constructor takes the {@link Replica}. */
  public interface Receiver {

    /** The arguments are those of {@code Hooks.onEntry}; a returned value is {@code first}. */
    void on(Hook hook, Object self, Object first, Object second, int number);
  }

  final String owner;
  private final String method;
  private final String descriptorEnd;

  Hook(String owner, String method, String descriptorEnd) {
    this.owner = owner;
    this.method = method;
    this.descriptorEnd = descriptorEnd;
  }

  /** Whether the hook gets what the method returns, and not its arguments. */
  boolean observesResult() {
    return this == DEPLOYMENT || this == TCP_SERVER_CREATED;
  }

  boolean matches(String type, String name, String descriptor) {
    return owner.equals(type) && method.equals(name) && descriptor.endsWith(descriptorEnd);
  }
}
