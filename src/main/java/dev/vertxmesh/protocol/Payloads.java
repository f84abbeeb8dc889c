package dev.vertxmesh.protocol;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.impl.CodecManager;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.MessageImpl;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.util.Optional;

/**
 * Encodes and decodes bodies with the codecs that are registered on an event bus, so that many
 * bodies can share one message. Vert.x has no public API for this. Safe from any thread.
 */
public final class Payloads {

  private static final VarHandle CODECS;
  private static final VarHandle SENT_BODY;
  private static final MethodHandle ENCODE;
  private static final MethodHandle TRANSFORM;
  private static final byte BUFFER = CodecManager.BUFFER_MESSAGE_CODEC.systemCodecID();
  private static final byte JSON_OBJECT = CodecManager.JSON_OBJECT_MESSAGE_CODEC.systemCodecID();

  static {
    try {
      MethodHandles.Lookup lookup =
          MethodHandles.privateLookupIn(EventBusImpl.class, MethodHandles.lookup());
      CODECS = lookup.findVarHandle(EventBusImpl.class, "codecManager", CodecManager.class);
      SENT_BODY = lookup.findVarHandle(MessageImpl.class, "sentBody", Object.class);
      ENCODE =
          lookup.findVirtual(
              MessageCodec.class,
              "encodeToWire",
              MethodType.methodType(void.class, Buffer.class, Object.class));
      TRANSFORM =
          lookup.findVirtual(MessageCodec.class, "transform", MethodType.genericMethodType(1));
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException(
          "vertx-mesh does not support this version of Vert.x", changed);
    }
  }

  private final CodecManager codecs;

  /** Uses the codecs of {@code vertx}, and registers those of {@link Batches} there. */
  public Payloads(Vertx vertx) {
    codecs = (CodecManager) CODECS.get((EventBusImpl) vertx.eventBus());
    synchronized (codecs) {
      Batches.CODECS.stream()
          .filter(codec -> codecs.getCodec(codec.name()) == null)
          .forEach(codecs::registerCodec);
    }
  }

  /** Makes further replies to {@code message} go to {@code address} on the node that sent it. */
  public static void redirectReplies(Message<?> message, String address) {
    ((MessageImpl<?, ?>) message).setReplyAddress(address);
  }

  /**
   * A snapshot of {@code body}.
   *
   * @param codecName null for the default codec of the body
   * @return empty if a user's codec only works within one Vert.x instance
   * @throws IllegalArgumentException if there is no such codec, or a built-in one fails
   */
  public Optional<Payload> encode(Object body, String codecName) {
    MessageCodec<?, ?> codec =
        codecName == null ? codecs.lookupCodec(body, null, false) : named(codecName);
    try {
      return Optional.of(encodeWith(codec, body instanceof Buffer bytes ? bytes.copy() : body));
    } catch (IllegalArgumentException failed) {
      if (failed.getCause() instanceof UnsupportedOperationException) {
        return Optional.empty();
      }
      throw failed;
    }
  }

  /** The body of a local reply, encoded by the codec that its sender chose. */
  public Payload encodeReply(Message<?> reply) {
    MessageImpl<?, ?> message = (MessageImpl<?, ?>) reply;
    Object copy = message.body();
    if (message.codec().systemCodecID() != Payload.USER_CODEC) {
      Object body = portable(copy);
      return encodeWith(codecs.lookupCodec(body, null, false), body);
    }
    // A codec may transform into another type, which it cannot encode.
    Object sent = SENT_BODY.get(message);
    return encodeWith(
        message.codec(), sent != null && sent.getClass().isInstance(copy) ? copy : sent);
  }

  /** Replies may be any text or number, even of a type that the cluster has no codec for. */
  private static Object portable(Object body) {
    if (body instanceof Number number && !(body instanceof Comparable<?>)) {
      return new JsonArray("[" + number + "]").getValue(0);
    }
    return body instanceof CharSequence text ? text.toString() : body;
  }

  private static Payload encodeWith(MessageCodec<?, ?> codec, Object body) {
    byte id = codec.systemCodecID();
    Buffer bytes = bytesOf(codec, body);
    return id == Payload.USER_CODEC
        ? new Payload(id, codec.name(), bytes, Optional.ofNullable(body))
        : new Payload(id, "", bytes, Optional.empty());
  }

  /** The two most common bodies have cheaper forms than their codecs give them. */
  private static Buffer bytesOf(MessageCodec<?, ?> codec, Object body) {
    if (codec.systemCodecID() == BUFFER) {
      return (Buffer) body;
    }
    if (codec.systemCodecID() == JSON_OBJECT) {
      return PackedJson.pack((JsonObject) body);
    }
    try {
      Buffer bytes = Buffer.buffer();
      ENCODE.invokeExact(codec, bytes, body);
      return bytes;
    } catch (Throwable failure) {
      throw codecFailed(codec, failure);
    }
  }

  /**
   * A body for one receiver.
   *
   * @throws IllegalArgumentException if its codec is not registered here, or fails
   */
  public Object decode(Payload payload) {
    byte id = payload.codecId();
    if (id == BUFFER) {
      return Buffer.buffer(payload.bytes().length()).appendBuffer(payload.bytes());
    }
    MessageCodec<?, ?> codec =
        id == Payload.USER_CODEC ? named(payload.codecName()) : codecs.systemCodecs()[id];
    try {
      if (payload.original().isPresent()) {
        return TRANSFORM.invoke(codec, payload.original().get());
      }
      return id == JSON_OBJECT
          ? PackedJson.unpack(payload.bytes())
          : codec.decodeFromWire(0, payload.bytes());
    } catch (Throwable failure) {
      throw codecFailed(codec, failure);
    }
  }

  private MessageCodec<?, ?> named(String name) {
    MessageCodec<?, ?> codec = codecs.getCodec(name);
    if (codec == null) {
      throw new IllegalArgumentException(
          "no codec '" + name + "' is registered: register it in the sender and in the actor");
    }
    return codec;
  }

  private static IllegalArgumentException codecFailed(MessageCodec<?, ?> codec, Throwable cause) {
    return new IllegalArgumentException("codec '" + codec.name() + "' failed: " + cause, cause);
  }
}
