package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Answer;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshHandle;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code -Dfaults.rounds} says how many rounds, {@code -Dfaults.seed} which: the same seed kills
 * the same in the same order.
 */
@Tag("endurance")
@DisplayName("any one process of a running mesh is killed at a random moment, again and again")
class FaultRoundsIT {

  /** What is killed. */
  enum Victim {
    PROC,
    HOST,
    CONTROLLER,
    SUBSCRIBER
  }

  private static final Logger LOG = LoggerFactory.getLogger(FaultRoundsIT.class);
  private static final int DECK = 50;
  private static final int HOSTS = 4;
  private static final int CONTROLLERS = 3;
  private static final int SUBSCRIBERS = 5;

  @TempDir private static Path directory;

  @Test
  @DisplayName(
      "repeated faults leave no orphans, lose or duplicate no event, and keep the registry"
          + " accurate")
  void rounds() {
    int rounds = Integer.getInteger("faults.rounds", DECK);
    long seed = Long.getLong("faults.seed", System.nanoTime());
    LOG.info("faults.seed={} faults.rounds={}", seed, rounds);
    Random random = new Random(seed);
    try (FaultRounds faults = new FaultRounds(directory, random.nextLong())) {
      List<Victim> deck = new ArrayList<>();
      try {
        for (int round = 1; round <= rounds; round++) {
          if (deck.isEmpty()) {
            deck.addAll(shuffled(random));
          }
          Victim victim = deck.remove(0);
          faults.round(victim);
          LOG.info("round {}, {}", round, victim);
        }
      } finally {
        LOG.info(
            "F3 figures: seed {}, rounds {}, kills {}, failures told {}, told twice {}, lost {},"
                + " processes left over {}",
            seed,
            faults.kills().values().stream().mapToInt(Integer::intValue).sum(),
            faults.kills(),
            faults.count(),
            faults.twice().size(),
            faults.lost().size(),
            faults.leftOver().size());
      }
      assertThat(faults.twice()).isEmpty();
      assertThat(faults.lost()).isEmpty();
      assertThat(faults.leftOver()).isEmpty();
    }
  }

  /** Each kind occurs in every deck; what is dear to replace does so seldom. */
  private static List<Victim> shuffled(Random random) {
    List<Victim> deck = new ArrayList<>();
    deck.addAll(Collections.nCopies(HOSTS, Victim.HOST));
    deck.addAll(Collections.nCopies(CONTROLLERS, Victim.CONTROLLER));
    deck.addAll(Collections.nCopies(SUBSCRIBERS, Victim.SUBSCRIBER));
    deck.addAll(Collections.nCopies(DECK - deck.size(), Victim.PROC));
    Collections.shuffle(deck, random);
    return deck;
  }

  /**
   * Rounds on one cluster, in each of which one process is killed. A round ends when everybody was
   * told what they have to be told, what had to end has ended, and the registry says what runs;
   * then what is broken is replaced.
   */
  private static final class FaultRounds implements AutoCloseable {

    private static final int HOST_COUNT = 2;
    private static final int LATEST_KILL_MS = 400;

    private final Random random;
    private final FaultCluster cluster;
    private final ExpectedState state;
    private final Mesh mesh;
    private final ScheduledExecutorService killer = Executors.newSingleThreadScheduledExecutor();
    private final Map<Victim, Integer> kills = new EnumMap<>(Victim.class);
    private final List<ExpectedNotices> audiences = new ArrayList<>();
    private final List<ReceivedFailure> told = new CopyOnWriteArrayList<>();
    private final ExpectedNotices observer = audience("the observer", () -> told);
    private TestJvm ownerJvm;
    private TestJvm subscriberJvm;
    private ExpectedNotices owner;
    private ExpectedNotices subscriber;
    private FaultMeshes meshes = new FaultMeshes(0);
    private List<String> hostRanks = List.of();

    /**
     * Starts the cluster and the first meshes.
     *
     * @param directory for sockets and logs
     */
    FaultRounds(Path directory, long seed) {
      random = new Random(seed);
      cluster = FaultCluster.start(directory);
      state = new ExpectedState(cluster);
      mesh = cluster.mesh();
      TestJvm second = cluster.startHost();
      beginOwner();
      beginSubscriber();
      second.awaitUp();
      spawn();
    }

    private ExpectedNotices audience(String name, Supplier<List<ReceivedFailure>> source) {
      ExpectedNotices audience = new ExpectedNotices(name, source);
      audiences.add(audience);
      return audience;
    }

    private void beginOwner() {
      ownerJvm = cluster.startUser();
      owner = audience("the owner", ownerJvm::told);
    }

    private void beginSubscriber() {
      subscriberJvm = cluster.startUser();
      subscriber = audience("the subscriber", subscriberJvm::told);
    }

    private void spawn() {
      meshes = new FaultMeshes(meshes.generation() + 1);
      ownerJvm.awaitUp();
      Optional<Duration> lease = Optional.of(FaultMeshes.LEASE);
      ownerJvm.spawnProcs(meshes.procs(), FaultMeshes.PROCS_PER_HOST, lease);
      ownerJvm.spawnActors(
          meshes.actors(),
          meshes.procs(),
          FaultMeshes.ACTORS_PER_PROC,
          RealActors.ObedientParent.class,
          lease);
      state.begun(meshes);
      hostRanks = await(cluster.registry().meshes().get(meshes.hosts())).orElseThrow().members();
      meshes
          .handles(mesh)
          .forEach(
              handle -> await(handle.subscribe(failure -> told.add(ReceivedFailure.of(failure)))));
      subscribe();
    }

    private void subscribe() {
      subscriberJvm.awaitUp();
      meshes.names().forEach(subscriberJvm::subscribe);
    }

    /** Kills one process at a random moment, and waits until all is as it should be. */
    void round(Victim victim) {
      kills.merge(victim, 1, Integer::sum);
      switch (victim) {
        case PROC -> killProc();
        case HOST -> killHost();
        case CONTROLLER -> killController();
        case SUBSCRIBER -> killSubscriber();
      }
    }

    private void killProc() {
      ProcRecord proc = pick(state.livingProcs());
      ProcessHandle process = ProcessHandle.of(proc.pid()).orElseThrow();
      soon("proc " + proc.id(), proc.pid(), process::destroyForcibly);
      lose(proc);
      settle();
      renewIfFew();
    }

    private void killHost() {
      cluster.awaitSafe(HOST_COUNT);
      String host = pick(cluster.hosts().keySet().stream().sorted().toList());
      soon(host, cluster.hosts().get(host).pid(), () -> cluster.killHost(host));
      if (hostRanks.contains(host)) {
        expect(meshes.hosts(), Ranks.of(hostRanks.indexOf(host)));
        if (observer.expected(meshes.hosts()).size() == hostRanks.size()) {
          state.hostsEnded(meshes);
        }
      }
      state.livingProcs().stream().filter(proc -> proc.host().equals(host)).forEach(this::lose);
      TestJvm fresh = cluster.startHost();
      settle();
      fresh.awaitUp();
      renewIfFew();
    }

    private void killController() {
      soon("the controllers and their owner", ownerJvm.pid(), () -> cluster.kill(ownerJvm));
      for (String name : state.running()) {
        observer.expectLost(name);
        subscriber.expectLost(name);
      }
      state.allEnded();
      beginOwner();
      settle();
      spawn();
    }

    private void killSubscriber() {
      ExpectedNotices before = subscriber;
      soon("the subscriber", subscriberJvm.pid(), () -> cluster.kill(subscriberJvm));
      beginSubscriber();
      meshes.names().forEach(name -> subscriber.expect(name, before.expected(name)));
      subscribe();
      settle();
    }

    /** A random moment: any point of a poll, of a heartbeat, of an ask. */
    private void soon(String victim, long pid, Runnable kill) {
      int delay = random.nextInt(LATEST_KILL_MS);
      LOG.info("kills {}, process {}, in {} ms", victim, pid, delay);
      try (FaultTraffic traffic = FaultTraffic.start(cluster.vertx(), mesh, meshes.actors())) {
        killer
            .schedule(kill, delay, TimeUnit.MILLISECONDS)
            .get(RealCluster.GENEROUS.toMillis(), TimeUnit.MILLISECONDS);
        LOG.debug("killed while {} was under way", traffic);
      } catch (Exception failure) {
        throw new AssertionError("nothing could be killed", failure);
      }
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private void lose(ProcRecord proc) {
      state.ended(proc, meshes);
      expect(meshes.procs(), Ranks.of(proc.rank()));
      expect(meshes.actors(), FaultMeshes.actorsOn(proc.rank()));
    }

    private void expect(String name, Ranks ranks) {
      owner.expect(name, ranks);
      observer.expect(name, ranks);
      subscriber.expect(name, ranks);
    }

    private void renewIfFew() {
      int left = state.livingProcs().size();
      if (left == 0 || (left == 1 && random.nextBoolean())) {
        meshes.names().forEach(ownerJvm::stop);
        state.allEnded();
        settle();
        spawn();
      }
    }

    /** Until all is as it should be. */
    private void settle() {
      Awaitility.await("everybody knows, and there is what there should be")
          .atMost(RealCluster.GENEROUS)
          .pollInterval(RealCluster.GLANCE)
          .untilAsserted(() -> assertThat(problems()).isEmpty());
      if (state.running().contains(meshes.actors())) {
        meshes.handles(mesh).forEach(this::assertStates);
        ActorMesh actors = await(mesh.findActors(meshes.actors()));
        assertThat(await(actors.ask("who")).ranksOf(Answer::succeeded))
            .as("who answers")
            .isEqualTo(aliveOf(actors));
      }
    }

    private Ranks aliveOf(MeshHandle<?> handle) {
      return Ranks.range(0, handle.ranks()).minus(observer.expected(handle.name()));
    }

    private void assertStates(MeshHandle<?> handle) {
      assertThat(await(handle.states()).ranksOf(status -> status == Status.RUNNING))
          .as("who runs, by the controller of %s", handle.name())
          .isEqualTo(aliveOf(handle));
    }

    private List<String> problems() {
      List<String> problems = new ArrayList<>();
      for (ExpectedNotices audience : List.of(owner, subscriber, observer)) {
        problems.addAll(audience.lost());
        problems.addAll(audience.twice());
        problems.addAll(audience.untrue());
      }
      problems.addAll(state.processes());
      problems.addAll(state.registry());
      return problems;
    }

    Map<Victim, Integer> kills() {
      return kills;
    }

    /** How many ends of ranks all of them together were told. */
    int count() {
      return audiences.stream().mapToInt(ExpectedNotices::count).sum();
    }

    /** What somebody was not told. */
    List<String> lost() {
      return audiences.stream().flatMap(audience -> audience.lost().stream()).toList();
    }

    /** What somebody was told more than once. */
    List<String> twice() {
      return audiences.stream().flatMap(audience -> audience.twice().stream()).toList();
    }

    /** The processes that should not run any more. */
    List<String> leftOver() {
      return state.processes();
    }

    /** Ends all in order; fails if a process is left then, and ends it. */
    @Override
    public void close() {
      killer.shutdownNow();
      try {
        cluster.close();
        Awaitility.await("no process is left")
            .atMost(RealCluster.GENEROUS)
            .untilAsserted(() -> assertThat(cluster.processes()).isEmpty());
      } finally {
        cluster.processes().forEach(ProcessHandle::destroyForcibly);
      }
    }

    /** Asks all actors of a mesh again and again, so that a kill meets a mesh at work. */
    private static final class FaultTraffic implements AutoCloseable {

      private static final long PAUSE_MS = 10;
      private static final Duration PATIENCE = Duration.ofSeconds(20);

      private final Vertx vertx;
      private final ActorMesh actors;
      private final AtomicBoolean closed = new AtomicBoolean();

      private FaultTraffic(Vertx vertx, ActorMesh actors) {
        this.vertx = vertx;
        this.actors = actors;
      }

      static FaultTraffic start(Vertx vertx, Mesh mesh, String name) {
        FaultTraffic traffic = new FaultTraffic(vertx, RealCluster.await(mesh.findActors(name)));
        vertx.runOnContext(begin -> traffic.ask());
        return traffic;
      }

      private void ask() {
        if (!closed.get()) {
          actors.ask("who", PATIENCE).onSuccess(done -> vertx.setTimer(PAUSE_MS, again -> ask()));
        }
      }

      /** Asks no more. */
      @Override
      public void close() {
        closed.set(true);
      }
    }
  }
}
