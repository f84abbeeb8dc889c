package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageCodec;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The event-bus codecs that {@link Batches} names. */
record BatchCodec<T>(
    String name, BiConsumer<BatchWriter, T> writer, Function<BatchReader, T> reader)
    implements MessageCodec<T, T> {

  static final List<MessageCodec<?, ?>> ALL =
      List.of(
          new BatchCodec<>(Batches.REQUESTS_CODEC, BatchWriter::requests, BatchReader::requests),
          new BatchCodec<>(Batches.RESULTS_CODEC, BatchWriter::results, BatchReader::results),
          new DecodedCodec());

  @Override
  public void encodeToWire(Buffer buffer, T batch) {
    writer.accept(new BatchWriter(buffer), batch);
  }

  @Override
  public T decodeFromWire(int position, Buffer buffer) {
    return reader.apply(new BatchReader(buffer, position));
  }

  @Override
  public T transform(T batch) {
    return batch;
  }

  @Override
  public byte systemCodecID() {
    return Payload.USER_CODEC;
  }
}
