package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * HTTP requests over 32 keep-alive connections to a deployed verticle. Floor: the same jar under
 * {@code java -jar}. Short rounds alternate. CPU time is that of the server.
 */
final class HttpJob implements Job {

  private static final int CONNECTIONS = 32;

  @Override
  public String id() {
    return "J17";
  }

  @Override
  public String title() {
    return "HTTP throughput of a deployed verticle, beside java -jar";
  }

  @Override
  public void run(Run run) throws Exception {
    Path jar = pack(run.directory().resolve("hello.jar"));
    Peer host =
        run.cluster(
                MeshSettings.HOST_JAR_LIMIT.name(),
                "1MB",
                MeshSettings.HOST_ARCHIVE_IDLE.name(),
                "1h")
            .start("host", HttpRole.class);
    int port = freePort();
    host.order(HttpRole.DEPLOY, JsonObject.of("jar", jar.toString(), "port", port));
    int plainPort = freePort();
    Process process = startPlain(run, jar, plainPort);
    try {
      Throughput plain = server(run, host, plainPort);
      Throughput deployed = server(run, host, port);
      Throughput.alternate(run.size(0, 40), run.size(1, 41), List.of(plain, deployed));
      deployed.report(
          run, id(), "HTTP, 32 connections: deployed", plain, Optional.of(Goal.J17_RATE));
    } finally {
      process.destroyForcibly();
    }
  }

  private static Throughput server(Run run, Peer host, int port) {
    JsonObject args =
        JsonObject.of("port", port, "inFlight", CONNECTIONS, "millis", run.size(100, 400));
    return new Throughput(
        () -> host.order(HttpRole.LOAD, args), host.order(HttpRole.PID, args).getLong("pid"));
  }

  private static Process startPlain(Run run, Path jar, int port) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-jar",
            jar.toString(),
            "--conf",
            JsonObject.of("port", port).encode());
    builder.environment().putAll(run.environment());
    return builder
        .redirectErrorStream(true)
        .redirectOutput(run.directory().resolve("plain.log").toFile())
        .start();
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private static Path pack(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes main = manifest.getMainAttributes();
    main.putValue("Manifest-Version", "1.0");
    main.putValue("Main-Class", "io.vertx.launcher.application.VertxApplication");
    main.putValue("Main-Verticle", HelloVerticle.class.getName());
    main.putValue("Class-Path", libraries());
    String entry = HelloVerticle.class.getName().replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream bytes = ClassLoader.getSystemResourceAsStream(entry)) {
      out.putNextEntry(new JarEntry(entry));
      bytes.transferTo(out);
    }
    return jar;
  }

  /** Vert.x and its launcher, without the mesh. */
  private static String libraries() {
    return Pattern.compile(File.pathSeparator)
        .splitAsStream(System.getProperty("java.class.path"))
        .map(Path::of)
        .filter(
            path ->
                path.getFileName()
                    .toString()
                    .matches("(vertx-core|vertx-launcher-application|netty|jackson|picocli)-.*"))
        .map(path -> path.toUri().toString())
        .collect(Collectors.joining(" "));
  }
}
