package dev.vertxmesh.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.Optional;

/**
 * A message body, encoded by its event bus codec.
 *
 * @param codecId the id of a built-in codec, or {@link #USER_CODEC}
 * @param codecName the name of a user's codec, else ""
 * @param original what a user's codec encoded, for receivers in the same Vert.x instance
 * @param unencodable why there are no bytes, so that only such receivers can get it
 */
public record Payload(
    byte codecId,
    String codecName,
    Buffer bytes,
    Optional<Object> original,
    Optional<IllegalArgumentException> unencodable) {

  static final byte USER_CODEC = -1;

  Payload(byte codecId, String codecName, Buffer bytes, Optional<Object> original) {
    this(codecId, codecName, bytes, original, Optional.empty());
  }

  /** Whether a user's codec has encoded it, which may decode it to another type. */
  public boolean hasUserCodec() {
    return codecId == USER_CODEC;
  }
}
