package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.stream.Stream;

/** A message that is encoded once, however many receivers it has, and not without any. */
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

  /** For plain consumers, any number of them. Each gets a copy, which it parses if it reads it. */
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
