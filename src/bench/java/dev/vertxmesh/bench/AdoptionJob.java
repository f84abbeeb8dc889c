package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What {@code mesh.deployVerticle} costs an application without a cluster. Floor: {@code
 * vertx.deployVerticle}, on the same class path. Memory and threads are read once the controller
 * has had time to start.
 */
final class AdoptionJob implements Job {

  static final String THREADS = "threads";
  static final String LOAD = HttpJob.LOAD + "all event loops";

  private static final double KIB = 1024;

  @Override
  public String id() {
    return "J31";
  }

  @Override
  public String label() {
    return "adoption";
  }

  @Override
  public String title() {
    return "mesh.deployVerticle beside vertx.deployVerticle, without a cluster";
  }

  @Override
  public void run(Run run) throws Exception {
    Peer client =
        run.cluster(MeshSettings.HOST_ARCHIVE_IDLE.name(), "1h").start("client", HttpRole.class);
    try (Contender plain = new Contender(run, client, AdoptionMain.PLAIN);
        Contender ours = new Contender(run, client, AdoptionMain.MESH)) {
      for (int round = 0; round < run.size(1, 7); round++) {
        plain.restart();
        ours.restart();
      }
      run.figure(
          Goal.J31_START,
          HttpJob.START,
          ours.nanos.median() / Run.SECOND,
          "s",
          ours.nanos.size(),
          plain.nanos.median() / Run.SECOND);
      compare(run, HttpJob.MEMORY, "MiB", KIB, ours.kib, plain.kib, Goal.J31_MEMORY);
      compare(run, THREADS, "threads", 1, ours.threads, plain.threads, Goal.J31_THREADS);

      Throughput floor = HttpJob.server(run, client, plain.port);
      Throughput rate = HttpJob.server(run, client, ours.port);
      Throughput.alternate(run.size(0, 20), run.size(1, 21), List.of(floor, rate));
      rate.report(run, id(), LOAD, floor, Optional.of(Goal.J31_RATE));
    }
  }

  private void compare(
      Run run, String what, String unit, double scale, Samples ours, Samples plain, Goal goal) {
    double value = ours.median() / scale;
    double floor = plain.median() / scale;
    run.figure(Figure.of(id(), what, value, unit, ours.size()).over(floor));
    run.figure(
        Figure.of(id(), what + ", above the floor", value - floor, unit, ours.size())
            .aimedAt(goal.target()));
  }

  /** One way to deploy, its latest JVM, and the measurements of its starts. */
  private static final class Contender implements AutoCloseable {

    private final Run run;
    private final Peer client;
    private final String way;
    private final Samples nanos = new Samples();
    private final Samples kib = new Samples();
    private final Samples threads = new Samples();

    private Optional<Process> jvm = Optional.empty();
    private int port;

    Contender(Run run, Peer client, String way) {
      this.run = run;
      this.client = client;
      this.way = way;
    }

    void restart() throws IOException {
      close();
      port = HttpJob.freePort();
      ProcessBuilder builder =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  classPath(),
                  AdoptionMain.class.getName(),
                  way,
                  Integer.toString(port))
              .redirectErrorStream(true)
              .redirectOutput(run.directory().resolve(way + ".log").toFile());
      builder.environment().putAll(run.environment());
      jvm = Optional.of(builder.start());
      nanos.add(client.order(HttpRole.PID, JsonObject.of("port", port)).getLong("age"));
      Gauge.rest(Duration.ofSeconds(run.size(0, 4)));
      kib.add(Gauge.ownKib(jvm.get().pid()));
      threads.add(Gauge.threads(jvm.get().pid()));
    }

    /** The library and what it needs without a cluster. */
    private static String classPath() {
      return Pattern.compile(File.pathSeparator)
          .splitAsStream(System.getProperty("java.class.path"))
          .filter(
              entry ->
                  Path.of(entry)
                      .getFileName()
                      .toString()
                      .matches(
                          "(bench-)?classes|(vertx-mesh|vertx-core|vertx-web|vertx-auth|netty|jackson|slf4j-api|asm|HdrHistogram).*"))
          .collect(Collectors.joining(File.pathSeparator));
    }

    @Override
    public void close() {
      jvm.ifPresent(process -> process.destroyForcibly().onExit().join());
    }
  }
}
