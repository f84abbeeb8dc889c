package dev.vertxmesh.platform;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.impl.CodecManager;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.eventbus.impl.clustered.ClusteredMessage;
import java.lang.invoke.VarHandle;

/** The codecs of an event bus, and the private state of its messages. Thread-safe. */
public final class Codecs {

  public static final byte BUFFER = CodecManager.BUFFER_MESSAGE_CODEC.systemCodecID();
  public static final byte JSON_OBJECT = CodecManager.JSON_OBJECT_MESSAGE_CODEC.systemCodecID();
  public static final byte JSON_ARRAY = CodecManager.JSON_ARRAY_MESSAGE_CODEC.systemCodecID();

  private static final VarHandle MANAGER = PrivateMembers.field(EventBusImpl.class, "codecManager");
  private static final VarHandle SENT_BODY = PrivateMembers.field(MessageImpl.class, "sentBody");

  private final CodecManager manager;

  /** A wrapper that is sent in place of a body. Consumers and interceptors see only the body. */
  public interface Wrapper {
    Object body();

    /** What the consumer's message has as its body. */
    default Object delivered() {
      return body();
    }

    /** Notes whether an interceptor has the message, and may never pass it on. */
    default void setIntercepted(boolean intercepted) {}
  }

  /** The body of a local reply, and the codec that its sender chose; null if that is unknown. */
  public record Reply(MessageCodec<?, ?> codec, Object body) {

    public static Reply of(Message<?> reply) {
      return Capability.CODECS.isAvailable() ? replyOf(reply) : new Reply(null, reply.body());
    }
  }

  static Reply replyOf(Message<?> reply) {
    MessageCodec<?, ?> codec = ((MessageImpl<?, ?>) reply).codec();
    Object sent = sentBody(reply);
    Object copy = reply.body();
    // An application's codec may transform into another type, which it cannot encode.
    boolean usable = codec.systemCodecID() >= 0 || sent == null || sent.getClass().isInstance(copy);
    return new Reply(codec, usable ? copy : sent);
  }

  /** Reads the bytes of a message, behind their length, as another node would. */
  static Message<?> read(EventBusImpl bus, Buffer bytes, ClusteredMessage<?, ?> empty) {
    empty.readFromWire(bytes.slice(Integer.BYTES, bytes.length()), (CodecManager) MANAGER.get(bus));
    return empty;
  }

  public Codecs(EventBus bus) {
    manager = (CodecManager) MANAGER.get((EventBusImpl) bus);
  }

  /** Returns null if no codec has that name. */
  public MessageCodec<?, ?> named(String name) {
    return manager.getCodec(name);
  }

  public MessageCodec<?, ?> system(byte id) {
    return manager.systemCodecs()[id];
  }

  /** The codec that sends {@code body} to another node; throws if there is none. */
  public MessageCodec<?, ?> defaultFor(Object body) {
    return manager.lookupCodec(body, null, false);
  }

  /**
   * The codec that copies {@code body} for a local consumer; throws if there is none.
   *
   * @param name null for the default codec of the body
   */
  public MessageCodec<?, ?> localFor(Object body, String name) {
    return manager.lookupCodec(body, name, true);
  }

  /** The body of a local message before its codec has transformed it. */
  public static Object sentBody(Message<?> message) {
    return SENT_BODY.get((MessageImpl<?, ?>) message);
  }

  public static void setReplyAddress(Message<?> message, String address) {
    ((MessageImpl<?, ?>) message).setReplyAddress(address);
  }
}
