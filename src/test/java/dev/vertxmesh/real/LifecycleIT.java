package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static dev.vertxmesh.real.SharedCluster.HOSTS;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static dev.vertxmesh.real.SharedCluster.VERTX;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.RollOptions;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.protocol.MeshState;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract of an actor on real procs, judged by a ledger that the instances write. */
class LifecycleIT {

  private static final int MESSAGES = 100_000;
  private static final int IN_FLIGHT = 1_000;
  private static final DeliveryOptions PATIENT =
      new DeliveryOptions().setSendTimeout(RealCluster.GENEROUS.toMillis());

  @TempDir private Path directory;
  private final AtomicInteger reportedAsDropped = new AtomicInteger();

  /** What the sender has learned about a message. */
  private enum Result {
    ANSWERED,
    CAST_CONFIRMED,
    NOT_DELIVERED,
    UNCERTAIN
  }

  /** Appends each message, its start and its stop to the file of its rank. */
  public static class Clerk extends VerticleBase {
    private MeshContext mesh;
    private long stopMillis = 1;

    @Override
    public Future<?> start() {
      mesh = MeshContext.of(context);
      note("start");
      return vertx.eventBus().localConsumer(mesh.inbox(), this::handle).completion();
    }

    private void handle(Message<String> message) {
      String[] words = message.body().split(" ", -1);
      note(words[0]);
      switch (words[1]) {
        case "throw" -> throw new IllegalStateException("planted");
        case "slow-stop" -> stopMillis = 200;
        case "slow" -> work();
        case "backlog" -> workUnlessHurried();
        case "endless" -> vertx.executeBlocking(this::workForever, false);
        default -> {}
      }
      message.reply(ProcessHandle.current().pid());
    }

    private void workUnlessHurried() {
      if (!Files.exists(Path.of(config().getString("directory"), "hurry"))) {
        LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
      }
    }

    private static void work() {
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }

    private Void workForever() {
      while (true) {
        note("work");
        work();
      }
    }

    @Override
    public Future<?> stop() {
      return vertx.timer(stopMillis).onSuccess(due -> note("stop"));
    }

    private void note(String what) {
      Path file = Path.of(config().getString("directory"), "rank-" + mesh.rank());
      try {
        Files.writeString(
            file,
            mesh.incarnation() + " " + what + "\n",
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }

  /** {@code -Dlifecycle.seed=N} chooses other messages and faults. */
  @Test
  void numberedMessagesSurviveThrowsSlowStopsRestartsAndRolls() throws Exception {
    Random random = new Random(Long.getLong("lifecycle.seed", 1));
    ProcMesh procs = await(HOSTS.spawn(ProcSpec.named("numbered-procs")));
    try {
      // The short window keeps the back-off from growing.
      Restart restart = Restart.onFailure().atMost(1_000, Duration.ofMillis(100));
      ActorMesh actors =
          spawn(procs, spec("numbered").perProc(Extent.of("actors", 2)).restart(restart));
      Semaphore window = new Semaphore(IN_FLIGHT);
      List<Future<Result>> results = new ArrayList<>();
      Future<?> command = Future.succeededFuture();
      for (int number = 0; number < MESSAGES; number++) {
        if (number % 10_000 == 5_000) {
          await(command);
          command = command(number / 10_000, procs, actors, random);
        }
        window.acquire();
        results.add(send(actors, number, random).onComplete(done -> window.release()));
      }
      await(Future.all(results));
      await(command);
      await(actors.stop("all messages are sent"));

      judge(results.stream().map(Future::result).toList(), processed(actors.ranks()));
    } finally {
      await(procs.stop("the test is over"));
    }
  }

  /** A planted exception may halt an update, so the result of a command does not matter. */
  private static Future<?> command(int round, ProcMesh procs, ActorMesh actors, Random random) {
    Future<MeshState> command =
        switch (round % 4) {
          case 1 -> procs.roll(new RollOptions().atMost(2));
          case 2 -> actors.roll(new RollOptions().atMost(2));
          default ->
              actors.restart(
                  Ranks.of(random.nextInt(actors.ranks())), "a test", RealCluster.GENEROUS);
        };
    return command.otherwiseEmpty();
  }

  private static Future<Result> send(ActorMesh actors, int number, Random random) {
    int rank = random.nextInt(actors.ranks());
    String behaviour =
        switch (random.nextInt(2_500)) {
          case 0 -> "throw";
          case 1 -> "slow-stop";
          case 2, 3, 4, 5, 6, 7 -> "slow";
          default -> "";
        };
    String body = number + " " + behaviour;
    if (random.nextBoolean()) {
      return actors
          .ask(rank, body, Long.class, PATIENT)
          .map(Result.ANSWERED)
          .otherwise(failure -> failed(((MeshException) failure).mayHaveBeenProcessed()));
    }
    return actors
        .cast(Ranks.of(rank), body, PATIENT)
        .map(
            cast ->
                cast.missed().isEmpty()
                    ? Result.CAST_CONFIRMED
                    : failed(cast.missed().get(0).mayHaveBeenProcessed()));
  }

  private static Result failed(boolean mayHaveBeenProcessed) {
    return mayHaveBeenProcessed ? Result.UNCERTAIN : Result.NOT_DELIVERED;
  }

  private void judge(List<Result> results, BitSet processed) {
    Map<String, Integer> counts = new TreeMap<>();
    for (int number = 0; number < MESSAGES; number++) {
      counts.merge(
          results.get(number) + (processed.get(number) ? " processed" : " unprocessed"),
          1,
          Integer::sum);
    }
    System.out.println("What became of the messages: " + counts);
    assertThat(counts).doesNotContainKeys("ANSWERED unprocessed", "NOT_DELIVERED processed");
    assertThat(counts.get("ANSWERED processed"))
        .as("answered asks")
        .isGreaterThan(MESSAGES * 45 / 100);
    assertThat(counts.get("UNCERTAIN processed")).as("asks that threw").isPositive();
    eventually(
        () ->
            assertThat(reportedAsDropped)
                .hasValue(counts.getOrDefault("CAST_CONFIRMED unprocessed", 0)));
  }

  @Test
  void castsFollowAnActorThatMigratesToItsNextProc() throws IOException {
    ProcMesh procs = await(MESH.spawn(1, ProcSpec.named("backlog-procs")));
    try {
      ActorMesh actors = spawn(procs, spec("backlog").threading(Threading.WORKER));
      int casts = 2_000;
      await(
          Future.all(
              IntStream.range(0, casts)
                  .mapToObj(number -> actors.cast(0, number + " backlog", PATIENT))
                  .toList()));

      Future<MeshState> roll = procs.roll(new RollOptions());
      while (!roll.isComplete()) {
        await(actors.cast(0, casts++ + " ", PATIENT).compose(sent -> VERTX.timer(10)));
      }

      assertThat(await(roll).droppedCasts()).isEmpty();
      assertThat(processed(1).cardinality()).as("processed until the move").isLessThan(2_000);
      Files.createFile(directory.resolve("hurry"));
      await(actors.ask(0, casts + " ", Long.class, PATIENT));
      assertThat(processed(1).cardinality()).isEqualTo(casts + 1);
    } finally {
      await(procs.stop("the test is over"));
    }
  }

  @Test
  void procIsReplacedIfItsFailedSingletonKeepsRunning() throws IOException {
    ProcSpec proc = ProcSpec.named("stuck-proc").setting("mesh.actor.stop-timeout", "1s");
    ActorMesh singleton = await(MESH.singleton(spec("stuck"), proc));
    try {
      long first = await(singleton.ask(0, "0 endless", Long.class, PATIENT));
      eventually(() -> assertThat(directory.resolve("rank-0")).content().contains("work"));

      RealCluster.awaitFailure(singleton.ask(0, "1 throw", Long.class, PATIENT));

      assertThat(await(singleton.ask(0, "2 ", Long.class, PATIENT))).isNotEqualTo(first);
      assertThat(processed(1).cardinality()).isEqualTo(3);
    } finally {
      await(singleton.stop("the test is over"));
      await(MESH.findProcs("stuck-proc").compose(procs -> procs.stop("the test is over")));
    }
  }

  private ActorSpec spec(String name) {
    return ActorSpec.of(name, Clerk.class).config(JsonObject.of("directory", directory.toString()));
  }

  private ActorMesh spawn(ProcMesh procs, ActorSpec spec) {
    ActorMesh actors = await(procs.spawn(spec));
    await(
        actors.subscribe(event -> event.cause().dropped().ifPresent(reportedAsDropped::addAndGet)));
    return actors;
  }

  /** Reads the ledgers, in which instances must not overlap, and numbers must rise. */
  private BitSet processed(int ranks) throws IOException {
    BitSet processed = new BitSet();
    for (int rank = 0; rank < ranks; rank++) {
      long instance = 0;
      int last = -1;
      for (String line : Files.readAllLines(directory.resolve("rank-" + rank))) {
        String[] words = line.split(" ", -1);
        assertThat(Long.parseLong(words[0]))
            .as("the instance of %s", line)
            .isGreaterThanOrEqualTo(instance);
        instance = Long.parseLong(words[0]);
        if (Character.isDigit(words[1].charAt(0))) {
          assertThat(Integer.parseInt(words[1])).as("the order at %s", line).isGreaterThan(last);
          last = Integer.parseInt(words[1]);
          processed.set(last);
        }
      }
    }
    return processed;
  }
}
