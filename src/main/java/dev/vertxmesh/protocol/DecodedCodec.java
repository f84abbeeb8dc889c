package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.Codecs.Wrapper;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;

/** Hands a body that is already decoded to a local consumer, without its wrapper. */
final class DecodedCodec implements MessageCodec<Wrapper, Object> {

  @Override
  public void encodeToWire(Buffer buffer, Wrapper message) {
    throw localOnly();
  }

  @Override
  public Object decodeFromWire(int position, Buffer buffer) {
    throw localOnly();
  }

  private RuntimeException localOnly() {
    return new UnsupportedOperationException(name() + " is for local delivery only");
  }

  @Override
  public Object transform(Wrapper message) {
    message.setIntercepted(false);
    return message.delivered();
  }

  @Override
  public String name() {
    return Batches.DECODED_CODEC;
  }

  @Override
  public byte systemCodecID() {
    return Payload.USER_CODEC;
  }
}
