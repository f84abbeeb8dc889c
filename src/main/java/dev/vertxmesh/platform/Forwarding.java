package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.clustered.ClusteredEventBus;
import io.vertx.core.eventbus.impl.clustered.ClusteredMessage;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Sends a received message on to another node, as if its sender had sent it there. The reply goes
 * straight to that sender, and no interceptor or tracer of this node sees either. Thread-safe.
 */
public final class Forwarding {

  private static final VarHandle RECEIVED =
      PrivateMembers.field(ClusteredMessage.class, "wireBuffer");
  private static final Method SEND =
      PrivateMembers.method(ClusteredEventBus.class, "sendRemote", 3);

  private Forwarding() {}

  /**
   * Notes whether the sender of a message, which is on this thread, has set {@code localOnly}.
   * Vert.x does not store that option, but only then does it deliver without selecting a node.
   */
  public static Message<?> withOptions(Message<?> sent) {
    return sent instanceof ClusteredMessage<?, ?> message
            && !message.isFromWire()
            && StackWalker.getInstance().walk(Forwarding::skipsSelection)
        ? new Diversion.Copy<>(message, true)
        : sent;
  }

  private static boolean skipsSelection(Stream<StackWalker.StackFrame> frames) {
    return frames
        .filter(frame -> frame.getClassName().equals(ClusteredEventBus.class.getName()))
        .findFirst()
        .filter(caller -> caller.getMethodName().equals("sendOrPub"))
        .isPresent();
  }

  /** Completes once the message is written. After a failure, {@code node} does not have it. */
  public static Future<Void> send(Vertx vertx, Message<?> message, String node) {
    EventBusImpl bus = (EventBusImpl) vertx.eventBus();
    if (Diversion.isLocalOnly(message)) {
      return Future.failedFuture("its sender has set localOnly");
    }
    try {
      return write(vertx, message.address(), encode(bus, message), node);
    } catch (RuntimeException localCodec) {
      return Future.failedFuture(localCodec);
    }
  }

  /** The bytes in which a message travels; empty if it cannot leave this JVM. */
  public static Optional<Buffer> bytesOf(Vertx vertx, Message<?> message) {
    try {
      return Diversion.isLocalOnly(message)
          ? Optional.empty()
          : Optional.of(encode((EventBusImpl) vertx.eventBus(), message));
    } catch (RuntimeException localCodec) {
      return Optional.empty();
    }
  }

  /** A new copy of the published message with these {@link #bytesOf bytes}. */
  public static Message<?> passedOn(Vertx vertx, byte[] bytes) {
    EventBusImpl bus = (EventBusImpl) vertx.eventBus();
    return Codecs.read(bus, Buffer.buffer(bytes), new PassedOn(bus));
  }

  public static boolean isPassedOn(Message<?> message) {
    return message instanceof PassedOn;
  }

  /** As {@link #senderOf}, for a message that may have returned to its node. */
  public static String publisherOf(Vertx vertx, Message<?> message) {
    String node = senderOf(message);
    return node.isEmpty() ? ClusterManagers.of(vertx).getNodeId() : node;
  }

  /** The node from which a message has come; empty for this one. */
  public static String senderOf(Message<?> message) {
    if (!Registrations.isFromAnotherNode(message)) {
      return "";
    }
    // It follows the version, the codec, a flag, the address and the reply address.
    Buffer wire = (Buffer) RECEIVED.get((ClusteredMessage<?, ?>) message);
    int flag = wire.getByte(1) < 0 ? endOfText(wire, 2) : 2;
    int sender = endOfText(wire, endOfText(wire, flag + 1));
    return wire.getString(sender + Integer.BYTES, endOfText(wire, sender));
  }

  private static int endOfText(Buffer wire, int start) {
    return start + Integer.BYTES + wire.getInt(start);
  }

  /** Completes once all earlier messages to another node are written, or are lost. */
  public static Future<Void> flushed(Vertx vertx, String address, String node) {
    return write(vertx, address, Buffer.buffer(0), node);
  }

  private static Future<Void> write(Vertx vertx, String address, Buffer bytes, String node) {
    EventBusImpl bus = (EventBusImpl) vertx.eventBus();
    Promise<Void> written = Promise.promise();
    PrivateMembers.call(SEND, bus, node, new Encoded(bus, address, bytes), written);
    return written.future();
  }

  private static Buffer encode(EventBusImpl bus, Message<?> message) {
    return Registrations.isFromAnotherNode(message) ? received(message) : encodeLocal(bus, message);
  }

  /** The bytes that have arrived, behind their length. */
  private static Buffer received(Message<?> message) {
    Buffer bytes = (Buffer) RECEIVED.get((ClusteredMessage<?, ?>) message);
    return Buffer.buffer(Integer.BYTES + bytes.length())
        .appendInt(bytes.length())
        .appendBuffer(bytes);
  }

  /** Prefers the receiver's copy of the body, because the sender may have changed its own. */
  private static Buffer encodeLocal(EventBusImpl bus, Message<?> local) {
    Codecs.Reply content = Codecs.replyOf(local);
    String codec = content.codec().systemCodecID() < 0 ? content.codec().name() : null;
    ClusteredMessage<?, ?> copy =
        (ClusteredMessage<?, ?>)
            bus.createMessage(
                local.isSend(), false, local.address(), local.headers(), content.body(), codec);
    copy.setReplyAddress(local.replyAddress());
    Buffer bytes = copy.encodeToWire();
    if (codec != null
        && content.body() != null
        && Codecs.read(bus, bytes, new ClusteredMessage<>(bus)).body() == null) {
      throw new IllegalArgumentException("the codec " + codec + " does not encode its body");
    }
    return bytes;
  }

  private static final class PassedOn extends ClusteredMessage<Object, Object> {

    PassedOn(EventBusImpl bus) {
      super(bus);
    }
  }

  private static final class Encoded extends ClusteredMessage<Object, Object> {

    private final String destination;
    private final Buffer bytes;

    Encoded(EventBusImpl bus, String destination, Buffer bytes) {
      super(bus);
      this.destination = destination;
      this.bytes = bytes;
    }

    @Override
    public String address() {
      return destination;
    }

    @Override
    public Buffer encodeToWire() {
      return bytes;
    }
  }
}
