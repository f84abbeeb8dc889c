package dev.vertxmesh;

import io.vertx.core.spi.JsonFactory;
import io.vertx.core.spi.json.JsonCodec;

/**
 * Keeps an application's JSON on Jackson 3. Vert.x prefers Jackson 2, which this library brings. To
 * use it, put the name of this class into the resource {@code
 * META-INF/services/io.vertx.core.spi.JsonFactory}.
 */
public final class Jackson3Factory implements JsonFactory {

  static final String CODEC = "io.vertx.core.json.jackson.v3.DatabindCodec";

  /** Called by the service loader. */
  public Jackson3Factory() {}

  /**
   * Creates Vert.x's own codec for Jackson 3.
   *
   * @throws IllegalStateException if this JVM cannot load it
   */
  @Override
  public JsonCodec codec() {
    try {
      return Class.forName(CODEC).asSubclass(JsonCodec.class).getConstructor().newInstance();
    } catch (ReflectiveOperationException | LinkageError missing) {
      throw new IllegalStateException(
          "Jackson3Factory needs Java 21, a Vert.x that supports Jackson 3, and"
              + " tools.jackson.core:jackson-databind. A fat jar also needs Multi-Release: true in its manifest.",
          missing);
    }
  }
}
