package dev.vertxmesh.runtime;

import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Refuses a Vert.x that lacks methods which this library calls. */
public final class VertxVersion {

  private static final String RESOURCE = "/META-INF/vertx/vertx-version.txt";
  private static final String TOO_OLD = "([1-4]|5\\.[01])\\..*";

  /** Empty if a fat jar has dropped the resource. */
  private static final String LOADED = read();

  private VertxVersion() {}

  /** Throws an IllegalStateException if the Vert.x of this JVM is older than 5.2. */
  public static void requireSupported() {
    if (LOADED.matches(TOO_OLD)) {
      throw new IllegalStateException(
          ("vertx-mesh needs Vert.x 5.2, but the class path has Vert.x %s. Import the BOM of"
                  + " vertx-mesh before any other; or leave the library out, and run the"
                  + " application with `mesh deploy --standalone`.")
              .formatted(LOADED));
    }
  }

  private static String read() {
    try (InputStream version = Vertx.class.getResourceAsStream(RESOURCE)) {
      return version == null
          ? ""
          : new String(version.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
