package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Codecs;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.Shareable;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.Optional;

/**
 * Encodes and decodes bodies with the codecs that are registered on an event bus, so that many
 * bodies can share one message. Vert.x has no public API for this. Thread-safe.
 */
public final class Payloads {

  private static final int MAX_UNTRIMMED = 512;
  private static final MethodHandle ENCODE;
  private static final MethodHandle TRANSFORM;

  static {
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      ENCODE =
          lookup.findVirtual(
              MessageCodec.class,
              "encodeToWire",
              MethodType.methodType(void.class, Buffer.class, Object.class));
      TRANSFORM =
          lookup.findVirtual(MessageCodec.class, "transform", MethodType.genericMethodType(1));
    } catch (ReflectiveOperationException impossible) {
      throw new LinkageError("MessageCodec has changed", impossible);
    }
  }

  /** Null without the capability. Bodies are then copied instead, and stay in this JVM. */
  private final Codecs codecs;

  /** Uses the codecs of {@code vertx}, and registers those of {@link Batches} there. */
  public Payloads(Vertx vertx) {
    codecs = Capability.CODECS.isAvailable() ? new Codecs(vertx.eventBus()) : null;
    BatchCodec.ALL.forEach(codec -> InternalMessages.registerCodec(vertx, codec));
  }

  /**
   * Encodes a snapshot of {@code body}.
   *
   * @param codecName null for the default codec of the body
   * @throws IllegalArgumentException if there is no such codec, or a built-in one fails
   */
  public Payload encode(Object body, String codecName) {
    if (body instanceof JsonText text) {
      return codecs == null ? encode(text.parse(), null) : payloadOf(text);
    } else if (codecs == null) {
      return new Payload(
          Payload.USER_CODEC,
          "",
          Buffer.buffer(0),
          Optional.ofNullable(copy(body)),
          Optional.of(
              new IllegalArgumentException(
                  "without the capability 'codecs', a message cannot leave its JVM")));
    }
    MessageCodec<?, ?> codec = codecName == null ? codecs.defaultFor(body) : named(codecName);
    try {
      return encodeWith(codec, body);
    } catch (IllegalArgumentException failed) {
      if (codec.systemCodecID() != Payload.USER_CODEC || body == null) {
        throw failed;
      }
      return new Payload(
          Payload.USER_CODEC,
          codec.name(),
          Buffer.buffer(0),
          Optional.of(body),
          Optional.of(failed));
    }
  }

  private static Payload payloadOf(JsonText text) {
    byte[] bytes = text.bytes();
    Buffer framed =
        Buffer.buffer(Integer.BYTES + bytes.length).appendInt(bytes.length).appendBytes(bytes);
    return new Payload(Codecs.JSON_ARRAY, "", framed, Optional.empty());
  }

  private static JsonText textOf(Payload payload) {
    return new JsonText(payload.bytes().getBytes(Integer.BYTES, payload.bytes().length()));
  }

  /**
   * As {@link #encode}, for one receiver in this Vert.x instance. A body of a common type is only
   * copied, to the value that decoding would give.
   */
  public Object snapshot(Object body, String codecName) {
    if (codecName != null) {
      return encode(body, codecName);
    } else if (body instanceof JsonObject object) {
      Optional<JsonObject> copy = PackedJson.copy(object);
      return copy.isPresent() ? copy.get() : encode(body, null);
    } else if (body instanceof JsonArray array) {
      Optional<JsonArray> copy = PackedJson.copy(array);
      return copy.isPresent() ? copy.get() : encode(body, null);
    } else if (body == null
        || body instanceof JsonText
        || body instanceof String
        || body instanceof Integer
        || body instanceof Long) {
      return body;
    }
    return body instanceof Buffer bytes ? copyOf(bytes) : encode(body, null);
  }

  /** Encodes a reply for a sender on another node. */
  public Payload encodeReply(Codecs.Reply reply) {
    if (reply.codec() != null && reply.codec().systemCodecID() == Payload.USER_CODEC) {
      return new Payload(
          Payload.USER_CODEC,
          reply.codec().name(),
          bytesOf(reply.codec(), reply.body()),
          Optional.empty());
    }
    return encode(portable(reply.body()), null);
  }

  /** Whether a reply is text, bytes or JSON with its built-in codec, which can always encode it. */
  public static boolean isCommon(Codecs.Reply reply) {
    Object body = reply.body();
    return reply.codec() != null
        && reply.codec().systemCodecID() != Payload.USER_CODEC
        && (body instanceof JsonObject
            || body instanceof String
            || body instanceof JsonArray
            || body instanceof byte[]
            || body instanceof Buffer);
  }

  /** Copies a reply for a sender in this Vert.x instance. Its codec needs no wire format. */
  public Object copyReply(Codecs.Reply reply) {
    Object body = reply.body();
    if (reply.codec() == null) {
      return body;
    } else if (reply.codec().systemCodecID() == Payload.USER_CODEC) {
      return transform(reply.codec(), body);
    } else if (body instanceof JsonObject || body instanceof JsonArray) {
      Object snapshot = snapshot(body, null);
      return snapshot instanceof Payload payload ? decode(payload) : snapshot;
    }
    return copy(portable(body));
  }

  private static Buffer copyOf(Buffer bytes) {
    return Buffer.buffer(bytes.length()).appendBuffer(bytes);
  }

  /**
   * Converts a text or number to a standard type, because a reply may have a type for which the
   * cluster has no codec.
   */
  private static Object portable(Object body) {
    if (body instanceof JsonObject) {
      return body;
    }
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

  /**
   * Encodes a body. Buffers and JSON objects, the most common types, bypass their codecs for a
   * cheaper encoding.
   */
  private static Buffer bytesOf(MessageCodec<?, ?> codec, Object body) {
    if (codec.systemCodecID() == Codecs.BUFFER) {
      return copyOf((Buffer) body);
    }
    if (codec.systemCodecID() == Codecs.JSON_OBJECT) {
      return trimmed(PackedJson.pack((JsonObject) body));
    }
    try {
      Buffer bytes = Buffer.buffer();
      ENCODE.invokeExact(codec, bytes, body);
      return trimmed(bytes);
    } catch (Throwable failure) {
      throw codecFailed(codec, failure);
    }
  }

  /** A buffer that has grown may take twice its length, which is all that the budgets count. */
  private static Buffer trimmed(Buffer grown) {
    return grown.length() > MAX_UNTRIMMED ? copyOf(grown) : grown;
  }

  /**
   * Decodes a body for one receiver.
   *
   * @throws IllegalArgumentException if its codec is not registered here, or fails
   */
  public Object decode(Payload payload) {
    if (codecs == null) {
      return copy(payload.original().orElse(null));
    }
    byte id = payload.codecId();
    if (id == Codecs.BUFFER) {
      return copyOf(payload.bytes());
    }
    MessageCodec<?, ?> codec =
        id == Payload.USER_CODEC ? named(payload.codecName()) : codecs.system(id);
    try {
      if (payload.original().isPresent()) {
        return TRANSFORM.invoke(codec, payload.original().get());
      }
      if (id == Codecs.JSON_ARRAY) {
        return textOf(payload).parse();
      }
      return id == Codecs.JSON_OBJECT
          ? PackedJson.unpack(payload.bytes())
          : codec.decodeFromWire(0, payload.bytes());
    } catch (Throwable failure) {
      throw codecFailed(codec, failure);
    }
  }

  /** As {@link #decode}, for a typed call, which reads a {@link JsonText} without a tree. */
  public Object decodeTyped(Payload payload) {
    return codecs != null && payload.codecId() == Codecs.JSON_ARRAY
        ? textOf(payload)
        : decode(payload);
  }

  /** The copy of {@code body} that a local consumer would get. */
  public Object copy(Object body) {
    if (codecs != null) {
      return transform(codecs.localFor(body, null), body);
    } else if (body instanceof byte[] bytes) {
      return bytes.clone();
    }
    return body instanceof Shareable mutable ? mutable.copy() : body;
  }

  private static Object transform(MessageCodec<?, ?> codec, Object body) {
    try {
      return body == null ? null : TRANSFORM.invoke(codec, body);
    } catch (Throwable failure) {
      throw codecFailed(codec, failure);
    }
  }

  private MessageCodec<?, ?> named(String name) {
    MessageCodec<?, ?> codec = codecs.named(name);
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
