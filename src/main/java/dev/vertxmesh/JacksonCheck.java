package dev.vertxmesh;

import dev.vertxmesh.logging.StderrLogging;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Warns an application that has lost Jackson 3 by adding this library. */
final class JacksonCheck {

  private static final String CHOICE = "META-INF/services/io.vertx.core.spi.JsonFactory";
  private static final String VERTX = "vertx-core/";
  private static final String LIBRARY = "vertxmesh/vertx-mesh/";
  private static final String JACKSON_2 = "jackson-core/2";
  private static final String JACKSON_3 = "jackson-core/3";
  private static final AtomicBoolean DONE = new AtomicBoolean();

  private JacksonCheck() {}

  /** Checks once per JVM, and loads no class of Jackson. */
  static void run() {
    if (!DONE.getAndSet(true)
        && exists(Jackson3Factory.CODEC.replace('.', '/') + ".class")
        && exists("tools/jackson/databind/ObjectMapper.class")
        && !exists(CHOICE)
        && hasExcludedJackson2(System.getProperty("java.class.path", ""))) {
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
   * Whether the class path shows that only this library has brought Jackson 2. From Java 21 on,
   * vertx-core brings both versions and prefers Jackson 2, so Jackson 3 alone says nothing. Maven
   * lists each jar of its repository after the one that has brought it. A fat jar or a folder of
   * jars shows no such order.
   */
  static boolean hasExcludedJackson2(String classPath) {
    List<String> order =
        Pattern.compile(String.join("|", VERTX, LIBRARY, JACKSON_2, JACKSON_3))
            .matcher(classPath.replace('\\', '/'))
            .results()
            .map(MatchResult::group)
            .distinct()
            .toList();
    return order.equals(List.of(VERTX, JACKSON_3, LIBRARY, JACKSON_2))
        || order.equals(List.of(LIBRARY, JACKSON_2, VERTX, JACKSON_3));
  }

  private static boolean exists(String resource) {
    return JacksonCheck.class.getResource("/" + resource) != null;
  }
}
