package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.stream.Stream;

/** A message that is encoded lazily, and only once for all its receivers. */
public final class EncodedMessage {

  private final Record message;
  private Buffer bytes;

  public EncodedMessage(Record message) {
    this.message = message;
  }

  public Record message() {
    return message;
  }

  public synchronized Buffer bytes() {
    if (bytes == null) {
      bytes = Json.toBuffer(message);
    }
    return bytes;
  }

  /** The message for plain consumers. Each gets a copy, which is parsed only when it is read. */
  public JsonObject json() {
    return new JsonObject(fields()) {
      @Override
      public Buffer toBuffer() {
        return bytes();
      }

      @Override
      public JsonObject copy() {
        return new JsonObject(fields());
      }
    };
  }

  private DeferredFields fields() {
    return new DeferredFields(new JsonObject(), () -> Stream.of(Json.toText(message)));
  }
}
