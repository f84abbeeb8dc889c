package dev.vertxmesh.proc.intercept;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;

/**
 * A codec of a clustered service. One that only implements {@code transform} was written for a
 * local event bus; its messages fail in the receiving replica, with an error that says why.
 */
record ServiceCodec<S, R>(MessageCodec<S, R> codec) implements MessageCodec<S, R> {

  /** Writes nothing for an unsupported message: Vert.x would lose those queued behind it. */
  @Override
  public void encodeToWire(Buffer buffer, S body) {
    int before = buffer.length();
    try {
      codec.encodeToWire(buffer, body);
    } catch (UnsupportedOperationException local) {
      if (buffer.length() > before) {
        throw local;
      }
    }
  }

  @Override
  public R decodeFromWire(int position, Buffer buffer) {
    if (position < buffer.length()) {
      return codec.decodeFromWire(position, buffer);
    }
    R body;
    try {
      body = codec.decodeFromWire(position, buffer);
    } catch (RuntimeException unsupported) {
      throw localOnly(unsupported);
    }
    if (body == null) {
      throw localOnly(null);
    }
    return body;
  }

  private RuntimeException localOnly(Throwable cause) {
    return new IllegalStateException(
        ("the codec %s cannot send a message to another JVM, and the replicas of a clustered"
                + " service share one event bus: deploy with --standalone, or use localConsumer")
            .formatted(codec.getClass().getName()),
        cause);
  }

  @Override
  public R transform(S body) {
    return codec.transform(body);
  }

  @Override
  public String name() {
    return codec.name();
  }

  @Override
  public byte systemCodecID() {
    return codec.systemCodecID();
  }
}
