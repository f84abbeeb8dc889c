package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What recording costs Spring MVC on Tomcat, under the load of {@link HttpJob}. Floor: the same jar
 * under {@code java -jar}.
 */
final class TomcatJob implements Job {

  private static final Path JAR =
      Path.of("target/it-standalone/applications/spring-boot/target/spring-boot.jar");

  @Override
  public String id() {
    return "TOMCAT";
  }

  @Override
  public String label() {
    return "tomcat";
  }

  @Override
  public String title() {
    return "Spring MVC on Tomcat, beside java -jar";
  }

  @Override
  public void run(Run run) throws Exception {
    Path jar = JAR.toAbsolutePath();
    if (!Files.exists(jar)) {
      throw new IllegalStateException(
          JAR + " is missing: build it with mvn -Pfull invoker:run@standalone-applications");
    }
    Peer host =
        run.cluster(
                MeshSettings.HOST_JAR_LIMIT.name(),
                "100MB",
                MeshSettings.HOST_ARCHIVE_IDLE.name(),
                "1h")
            .start("host", HttpRole.class);
    int port = HttpJob.freePort();
    host.order(
        HttpRole.DEPLOY,
        JsonObject.of("jar", jar.toString(), "port", port, "runtime", HttpJob.STANDALONE)
            .put("arguments", new JsonArray(arguments(port))));
    int plainPort = HttpJob.freePort();
    Process process = HttpJob.startPlain(run, jar, arguments(plainPort));
    try {
      Throughput plain = HttpJob.server(run, host, plainPort);
      Throughput recorded = HttpJob.server(run, host, port);
      // The compiler needs much longer for Spring than for Vert.x.
      Throughput.alternate(run.size(0, 150), run.size(1, 101), List.of(plain, recorded));
      recorded.report(run, id(), HttpJob.LOAD + "Tomcat", plain, Optional.of(Goal.TOMCAT_RATE));
    } finally {
      process.destroyForcibly();
    }
  }

  /** The load keeps its connections, and expects the process id as JSON. */
  private static List<String> arguments(int port) {
    return List.of(
        "--server.address=127.0.0.1",
        "--server.port=" + port,
        "--server.tomcat.max-keep-alive-requests=-1",
        "--json=true");
  }
}
