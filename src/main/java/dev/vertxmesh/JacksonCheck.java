package dev.vertxmesh;

import dev.vertxmesh.logging.StderrLogging;
import java.util.concurrent.atomic.AtomicBoolean;

/** Warns an application that may have lost Jackson 3 by adding this library. */
final class JacksonCheck {

  private static final String CHOICE = "META-INF/services/io.vertx.core.spi.JsonFactory";
  private static final AtomicBoolean DONE = new AtomicBoolean();

  private JacksonCheck() {}

  /** Checks once per JVM, and loads no class of Jackson. */
  static void run() {
    if (!DONE.getAndSet(true)
        && exists(Jackson3Factory.CODEC.replace('.', '/') + ".class")
        && exists("tools/jackson/databind/ObjectMapper.class")
        && !exists(CHOICE)
        && !hasOwnJackson2(System.getProperty("java.class.path", ""))) {
      StderrLogging.logger(JacksonCheck.class)
          .warn(
              "Vert.x uses Jackson 2, which vertx-mesh brings, although Jackson 3 is on the class path."
                  + " For Jackson 3, add the resource {} with the line {}. To keep Jackson 2 without this"
                  + " warning, put io.vertx.core.json.jackson.JacksonFactory there.",
              CHOICE,
              Jackson3Factory.class.getName());
    }
  }

  /**
   * Whether the application would use Jackson 2 anyway. From Java 21 on, vertx-core brings both
   * versions unless one is excluded, and Maven lists each jar after the one that has brought it.
   */
  static boolean hasOwnJackson2(String classPath) {
    int vertx = classPath.indexOf("vertx-core-");
    int jackson2 = classPath.indexOf("jackson-core-2");
    return 0 <= vertx
        && vertx < jackson2
        && jackson2 < classPath.indexOf("jackson-core-3")
        && jackson2 < classPath.lastIndexOf("vertx-mesh-");
  }

  private static boolean exists(String resource) {
    return JacksonCheck.class.getResource("/" + resource) != null;
  }
}
