package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.Interceptors;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.spi.cluster.ClusterManager;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Sends the mesh's own messages so that the application's interceptors and codecs do not see them.
 * Vert.x does not announce a new interceptor, so each call looks for one.
 */
public final class InternalMessages {

  /**
   * The address to which this thread is sending. It is needed because a reply does not identify its
   * request.
   */
  private static final ThreadLocal<String> SENDING = new ThreadLocal<>();

  private InternalMessages() {}

  /** The event bus for messages to an {@linkplain Addresses#isInternal internal address}. */
  public static EventBus bus(Vertx vertx) {
    // The Vertx of an actor is a proxy, and so is its event bus.
    EventBus bus =
        Proxy.isProxyClass(vertx.eventBus().getClass())
            ? vertx.getOrCreateContext().owner().eventBus()
            : vertx.eventBus();
    filterInterceptors(bus);
    return bus;
  }

  /** Hides the mesh's messages from the interceptors that were added since the last call. */
  public static void filterInterceptors(Vertx vertx) {
    bus(vertx);
  }

  private static void filterInterceptors(EventBus bus) {
    if (Capability.INTERCEPTORS.isAvailable()) {
      Interceptors.filterAll(bus, inbound(bus), InternalMessages::isOutbound);
    }
  }

  /** Registers a codec of this library, unless that has happened before. */
  static void registerCodec(Vertx vertx, MessageCodec<?, ?> codec) {
    vertx
        .sharedData()
        .<String, Boolean>getLocalMap(InternalMessages.class.getName() + ".codecs")
        .computeIfAbsent(codec.name(), absent -> bus(vertx).registerCodec(codec) != null);
  }

  /** Tests whether the mesh receives a message. That includes an actor's reply to an ask. */
  public static Predicate<Message<?>> inbound(EventBus bus) {
    return message ->
        Addresses.isInternal(message.address())
            || Interceptors.requestAddress(bus, message)
                .filter(asked -> Addresses.isInternal(asked) || ActorAddress.isInbox(asked))
                .isPresent();
  }

  /** Whether a message that this thread is sending belongs to the mesh. */
  public static boolean isOutbound(Message<?> message) {
    return Addresses.isInternal(message.address()) || message.address().equals(SENDING.get());
  }

  /** Sends a request to any address, such as that of a subscriber. */
  static Future<Message<Object>> request(
      Vertx vertx, String address, Object body, DeliveryOptions options) {
    return sendTo(
        address, () -> bus(vertx).request(address, body, routed(vertx, address, options)));
  }

  /**
   * Keeps a message within this JVM if its address is known to be here. Returns {@code options}.
   */
  public static DeliveryOptions routed(Vertx vertx, String address, DeliveryOptions options) {
    return options.setLocalOnly(isLocal(vertx, address));
  }

  /**
   * Whether the address belongs to a verticle that this clustered node supervises alone, or to the
   * agent of such verticles, or to any part of a node whose cluster is not Hazelcast. Those must
   * work while the cluster does not answer.
   */
  public static boolean isSupervisedHere(Vertx vertx, String address) {
    return isLocal(vertx, address)
        && (isAlone(vertx)
            || Addresses.meshOf(address).isPresent()
            || address.startsWith(Addresses.proc(OfferKind.SUPERVISOR_PREFIX)));
  }

  /** Whether only a part of this library in this JVM can consume the address. */
  static boolean isServedHere(Vertx vertx, String address) {
    String node = vertx.isClustered() ? null : alone(vertx).get("");
    return node == null
        ? isSupervisedHere(vertx, address)
        : OfferKind.isLocalAddress(address, node) || Addresses.meshOf(address).isPresent();
  }

  private static boolean isLocal(Vertx vertx, String address) {
    ClusterManager cluster = ClusterManagers.of(vertx);
    return cluster != null
        && (isAlone(vertx)
            ? Addresses.isInternal(address)
            : OfferKind.isLocalAddress(address, cluster.getNodeId()));
  }

  /**
   * Keeps all requests of the mesh within a node that shares no registry. Its standbys may be on
   * the same event bus, with controllers at the same addresses.
   */
  public static void keepLocal(Vertx vertx, String node) {
    alone(vertx).put("", node);
  }

  private static boolean isAlone(Vertx vertx) {
    return !alone(vertx).isEmpty();
  }

  private static Map<String, String> alone(Vertx vertx) {
    return vertx.sharedData().getLocalMap(InternalMessages.class.getName());
  }

  public static void reply(Message<?> request, Object body) {
    reply(request, body, new DeliveryOptions());
  }

  public static void reply(Message<?> request, Object body, DeliveryOptions options) {
    answer(
        request,
        () -> {
          request.reply(body, options);
          return null;
        });
  }

  public static Future<Message<Object>> replyAndRequest(
      Message<?> request, Object body, DeliveryOptions options) {
    return answer(request, () -> request.replyAndRequest(body, options));
  }

  public static void fail(Message<?> request, int code, String text) {
    reply(request, new Failure(code, text));
  }

  private static <T> T answer(Message<?> request, Supplier<T> reply) {
    Optional.ofNullable(Vertx.currentContext()).ifPresent(own -> filterInterceptors(own.owner()));
    return sendTo(request.replyAddress(), reply);
  }

  private static <T> T sendTo(String address, Supplier<T> send) {
    String outer = SENDING.get();
    SENDING.set(address);
    try {
      return send.get();
    } finally {
      SENDING.set(outer);
    }
  }

  /**
   * A failed reply of the mesh. It is a subclass, because an application can register a default
   * codec for ReplyException itself.
   */
  private static final class Failure extends ReplyException {

    private static final long serialVersionUID = 1L;

    Failure(int code, String text) {
      super(ReplyFailure.RECIPIENT_FAILURE, code, text);
    }
  }
}
