package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;

/** Limits the size of what an actor answers, wherever its caller is. */
record ReplyLimits(Payloads payloads, long maxBytes) {

  /** The characters of a declared exception in JSON. A larger one arrives as a substitute. */
  static final int MAX_EXCEPTION = 1 << 20;

  private static final int MAX_TEXT = 64 * 1024;
  private static final long MAX_BYTES = 256 << 20;

  ReplyLimits {
    maxBytes = Math.min(maxBytes, MAX_BYTES);
  }

  /** The text of a failure, as its caller gets it. */
  static String cut(String text) {
    return LogText.truncate(text, MAX_TEXT);
  }

  /** As {@link Delivery#bodyOf}. What is plainly too large is not even copied. */
  Object bodyOf(Codecs.Reply reply, Delivery ask) {
    long size = HeapSize.of(reply.body());
    boolean json = reply.body() instanceof JsonObject || reply.body() instanceof JsonArray;
    require(json && size > maxBytes ? HeapSize.of(payloads.encode(reply.body(), null)) : size);
    Object body = ask.bodyOf(reply);
    require(body instanceof Payload ? HeapSize.of(body) : 0);
    return body;
  }

  private void require(long size) {
    if (size > maxBytes) {
      throw new IllegalArgumentException(
          "its reply has %s KiB, which exceeds the limit of %s KiB: return the data in parts%s"
              .formatted(
                  (size + 1023) / 1024,
                  maxBytes / 1024,
                  maxBytes < MAX_BYTES ? ", or give its JVM more heap" : ""));
    }
  }
}
