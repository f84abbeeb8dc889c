package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.availability.OwnVertx;
import dev.vertxmesh.real.RealCluster;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Confirmed casts follow their ranks from a JVM that restarts them, shares them, and leaves. */
@Tag("full")
class MovingCastsIT {

  private static final int CASTS = 2_000;
  private static final List<String> KEYS = List.of("left", "right");
  private static final List<String> INBOXES =
      List.of("single-0", "spread-0", "spread-1", "key-left", "key-right");

  @TempDir private Path directory;

  /** Pauses after each cast until the file "hurry" exists, and appends it to its own file. */
  private static final class Tally extends VerticleBase {
    private final Path directory;
    private final String key;

    Tally(Path directory, String key) {
      this.directory = directory;
      this.key = key;
    }

    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      Path file = directory.resolve(key.endsWith("-") ? key + mesh.rank() : key);
      MessageConsumer<Integer> inbox = vertx.eventBus().localConsumer(mesh.inbox());
      return inbox
          .handler(
              cast -> {
                append(file, ProcessHandle.current().pid() + " " + cast.body());
                if (!Files.exists(directory.resolve("hurry"))) {
                  inbox.pause();
                  vertx.setTimer(100, due -> inbox.resume());
                }
              })
          .completion();
    }

    private static void append(Path file, String line) {
      try {
        Files.write(file, List.of(line), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }

  /** The calls that both JVMs make. */
  record Program(ActorMesh single, ActorMesh spread, KeyedMesh keys) {

    static Program on(Vertx vertx, Path directory) {
      Mesh mesh = Mesh.create(vertx, new MeshOptions().stopTimeout(Duration.ofSeconds(3)));
      Map<String, JsonObject> table = Map.of("left", JsonObject.of(), "right", JsonObject.of());
      return new Program(
          mesh.singleton("single", () -> new Tally(directory, "single-")).await(),
          mesh.spread("spread", 2, () -> new Tally(directory, "spread-")).await(),
          mesh.perKey(
                  "keys",
                  () -> Future.succeededFuture(table),
                  key -> new Tally(directory, "key-" + key))
              .await());
    }

    /** Succeeds once each inbox has confirmed the number. */
    Future<?> cast(int number) {
      return Future.all(
          Stream.concat(
                  Stream.of(single, spread)
                      .map(name -> name.cast(number).expecting(result -> result.isComplete())),
                  KEYS.stream().map(key -> keys.cast(key, number)))
              .toList());
    }

    /** Fills the inboxes, and closes Vert.x at the end of its input. */
    public static void main(String[] arguments) throws IOException {
      Path directory = Path.of(arguments[0]);
      int port = Integer.parseInt(arguments[2]);
      Vertx vertx = OwnVertx.join(Vertx.builder(), arguments[1], port, port);
      Program program = on(vertx, directory);
      Future.all(program.single.running(), program.spread.running(), program.keys.running())
          .await();
      Future.all(IntStream.range(0, CASTS).mapToObj(program::cast).toList()).await();
      Files.createFile(directory.resolve("filled"));
      System.in.readAllBytes();
      vertx.close().await();
    }
  }

  @Test
  void castsSurviveARestartARebalancingAndAHandoverWhileMoreArrive() throws IOException {
    String cluster = "casts-" + UUID.randomUUID();
    int port = FreePorts.firstOf(2);
    List<String> command = new ArrayList<>(Fleet.java());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Program.class.getName()));
    command.addAll(List.of(directory.toString(), cluster, String.valueOf(port)));
    Path log = directory.resolve("first.log");
    Process first =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      RealCluster.eventually(() -> assertThat(directory.resolve("filled")).exists());
      Vertx vertx = OwnVertx.join(Vertx.builder(), cluster, port + 1, port);
      try {
        moveAway(first, vertx);
      } finally {
        vertx.close().await();
      }
      assertThat(log).content().doesNotContain("dropped", "Discarding");
    } finally {
      first.destroyForcibly().onExit().join();
    }
  }

  private void moveAway(Process first, Vertx vertx) throws IOException {
    Program program = Program.on(vertx, directory);
    Queue<Future<?>> later = new ConcurrentLinkedQueue<>();
    long sender = vertx.setPeriodic(20, due -> later.add(program.cast(CASTS + later.size())));

    Future.all(program.single.restart(), program.spread.restart(), program.keys.restart("left"))
        .await();
    String here = ProcessHandle.current().pid() + " ";
    RealCluster.eventually(
        () ->
            assertThat(Stream.of("spread-0", "spread-1").flatMap(this::lines))
                .anyMatch(line -> line.startsWith(here)));
    first.getOutputStream().close();
    assertThat(first.onExit()).succeedsWithin(RealCluster.GENEROUS);
    int sentBefore = later.size();
    RealCluster.eventually(() -> assertThat(later).hasSizeGreaterThan(sentBefore + 10));
    vertx.cancelTimer(sender);
    Files.createFile(directory.resolve("hurry"));

    for (String inbox : INBOXES) {
      RealCluster.eventually(
          () ->
              assertThat(lines(inbox).map(line -> Integer.valueOf(line.split(" ", -1)[1])))
                  .as(inbox)
                  .isEqualTo(IntStream.range(0, CASTS + later.size()).boxed().toList()));
      assertThat(lines(inbox)).as("what has moved of %s", inbox).contains(here + (CASTS - 1));
    }
    Future.all(List.copyOf(later)).await();
  }

  private Stream<String> lines(String inbox) {
    try {
      return Files.readAllLines(directory.resolve(inbox)).stream();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
