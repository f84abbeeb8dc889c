package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verticles that call each other while they drain. */
@Tag("slow")
@Timeout(120)
class CrossingCallsTest {

  private final Vertx vertx = Vertx.vertx();
  private final Mesh mesh = Mesh.create(vertx, new MeshOptions().arbiter(Arbiter.alone()));
  private final List<Vertx> nodes = new ArrayList<>(List.of(vertx));
  private final AtomicInteger waiting = new AtomicInteger();
  private final CompletableFuture<Void> draining = new CompletableFuture<>();
  private final List<Integer> notes = new CopyOnWriteArrayList<>();

  interface Relay {

    /**
     * Calls the first of the stops, "NAME/KEY", with the others. The stop "wait" lasts until the
     * test continues, and "work" takes a moment.
     *
     * @return whether the instance at the last stop had begun before the test continued
     */
    Future<Boolean> pass(List<String> stops);

    /** Once the test continues, sends that many notes to {@code stop} without waiting between. */
    Future<Void> tell(String stop, int count);

    Future<Void> note(int number);
  }

  private class Station extends VerticleBase implements Relay {

    private final boolean isOld = !draining.isDone();

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Relay.class, this);
    }

    @Override
    public Future<Boolean> pass(List<String> stops) {
      if (stops.isEmpty()) {
        return Future.succeededFuture(isOld);
      }
      List<String> rest = List.copyOf(stops.subList(1, stops.size()));
      return switch (stops.get(0)) {
        case "wait" -> continued().compose(now -> pass(rest));
        case "work" -> vertx.timer(150).compose(due -> pass(rest));
        default -> at(context.owner(), stops.get(0)).pass(rest);
      };
    }

    private Future<Void> continued() {
      waiting.incrementAndGet();
      return Future.fromCompletionStage(draining, Vertx.currentContext());
    }

    @Override
    public Future<Void> tell(String stop, int count) {
      Relay other = at(context.owner(), stop);
      return continued()
          .compose(now -> Future.all(IntStream.range(0, count).mapToObj(other::note).toList()))
          .mapEmpty();
    }

    @Override
    public Future<Void> note(int number) {
      notes.add(number);
      return Future.succeededFuture();
    }
  }

  @AfterEach
  void close() {
    draining.complete(null);
    nodes.forEach(node -> node.close().await());
  }

  private static Relay at(Vertx node, String stop) {
    String[] parts = stop.split("/", -1);
    return Mesh.create(node).proxy(parts[0], Relay.class, parts[1]);
  }

  private Future<Boolean> pass(String first, String... stops) {
    return at(vertx, first).pass(List.of(stops));
  }

  private static String stopAt(ActorMesh ranks, int rank) {
    return IntStream.iterate(0, key -> key + 1)
        .filter(key -> ranks.rankOf("" + key) == rank)
        .mapToObj(key -> ranks.name() + "/" + key)
        .findFirst()
        .orElseThrow();
  }

  private static void awaitDrain(ActorMesh ranks, int rank) {
    await().until(() -> ranks.states().await().get(rank) == Status.STOPPING);
  }

  /** Restarts {@code ranks} once that many calls wait, and lets those continue in the drain. */
  private Future<?> restartDuring(int calls, ActorMesh... ranks) {
    await().until(() -> waiting.get() == calls);
    List<Future<?>> restarts = new ArrayList<>();
    for (ActorMesh one : ranks) {
      restarts.add(one.restart());
      IntStream.range(0, one.extent().ranks()).forEach(rank -> awaitDrain(one, rank));
    }
    draining.complete(null);
    return Future.all(restarts);
  }

  @Test
  void callsOfTwoRanksCrossDuringARestart() {
    ActorMesh rooms = mesh.spread("rooms", 2, Station::new).await();
    Future<Boolean> there = pass(stopAt(rooms, 0), "wait", stopAt(rooms, 1));
    Future<Boolean> back = pass(stopAt(rooms, 1), "wait", stopAt(rooms, 0));

    Future<?> restarted = restartDuring(2, rooms);

    Future.all(there, back, restarted).await();
  }

  @Test
  void callsOfTwoNamesCross() {
    ActorMesh rooms = mesh.singleton("rooms", Station::new).await();
    ActorMesh users = mesh.singleton("users", Station::new).await();
    Future<Boolean> there = pass("rooms/a", "wait", "users/a");
    Future<Boolean> back = pass("users/a", "wait", "rooms/a");

    Future<?> restarted = restartDuring(2, rooms, users);

    Future.all(there, back, restarted).await();
  }

  @Test
  void callsOfTwoKeysCross() {
    Map<String, JsonObject> keys = Map.of("a", JsonObject.of(), "b", JsonObject.of());
    KeyedMesh rooms =
        mesh.perKey("rooms", () -> Future.succeededFuture(keys), key -> new Station()).await();
    Future<Boolean> there = pass("rooms/a", "wait", "rooms/b");
    Future<Boolean> back = pass("rooms/b", "wait", "rooms/a");
    await().until(() -> waiting.get() == 2);

    Future<?> restarted = Future.all(rooms.restart("a"), rooms.restart("b"));
    await()
        .until(
            () ->
                rooms.states().await().values().stream()
                    .allMatch(state -> state.status() == Status.STOPPING));
    draining.complete(null);

    Future.all(there, back, restarted).await();
  }

  @Test
  void chainReturnsThroughAVerticleThatKeepsRunning() {
    ActorMesh rooms = mesh.singleton("rooms", Station::new).await();
    mesh.singleton("users", Station::new).await();
    mesh.singleton("bills", Station::new).await();
    Future<Boolean> chain = pass("rooms/a", "wait", "users/a", "bills/a", "rooms/b");

    Future<?> restarted = restartDuring(1, rooms);

    assertThat(chain.await()).isTrue();
    restarted.await();
  }

  @Test
  void chainReturnsThatHadLeftBeforeTheDrain() {
    ActorMesh rooms = mesh.singleton("rooms", Station::new).await();
    mesh.singleton("users", Station::new).await();
    Future<Boolean> chain = pass("rooms/a", "users/a", "wait", "rooms/b");

    Future<?> restarted = restartDuring(1, rooms);

    assertThat(chain.await()).isTrue();
    restarted.await();
  }

  @Test
  void verticleForWhichTheDrainDoesNotWaitGetsTheSuccessor() {
    ActorMesh rooms = mesh.singleton("rooms", Station::new).await();
    mesh.singleton("users", Station::new).await();
    mesh.singleton("bills", Station::new).await();
    Future<Boolean> open = pass("rooms/a", "bills/a", "wait");
    await().until(() -> waiting.get() == 1);
    Future<?> restarted = rooms.restart();
    awaitDrain(rooms, 0);

    Future<Boolean> unrelated = pass("users/a", "rooms/b");
    vertx.timer(1500).await();
    draining.complete(null);

    assertThat(unrelated.await()).isFalse();
    Future.all(open, restarted).await();
  }

  @Test
  void stopCallsAVerticleWhoseDrainWaitsForItsSuccessor() {
    Promise<Boolean> ofStop = Promise.promise();
    ActorMesh rooms = mesh.singleton("rooms", Station::new).await();
    ActorMesh users =
        mesh.singleton(
                "users",
                () ->
                    new Station() {
                      @Override
                      public Future<?> stop() {
                        return draining.isDone()
                            ? Future.succeededFuture()
                            : pass(List.of("wait", "rooms/a")).onSuccess(ofStop::complete);
                      }
                    })
            .await();
    Future<Boolean> open = pass("rooms/a", "wait", "users/a");
    users.running().await();
    Future<?> stopped = users.restart();

    Future<?> restarted = restartDuring(2, rooms);

    assertThat(open.await()).isFalse();
    assertThat(ofStop.future().result()).isTrue();
    Future.all(stopped, restarted).await();
  }

  @Test
  void overlappingCallsOfTimersDoNotKeepTheDrainOpen() {
    List<Throwable> failures = new CopyOnWriteArrayList<>();
    AtomicInteger answers = new AtomicInteger();
    Promise<ActorMesh> handle = Promise.promise();
    Supplier<Station> polling =
        () ->
            new Station() {
              @Override
              public Future<?> start() {
                int other = 1 - MeshContext.of(context).rank();
                vertx.setPeriodic(
                    30,
                    tick ->
                        handle
                            .future()
                            .compose(
                                rooms ->
                                    at(context.owner(), stopAt(rooms, other)).pass(List.of("work")))
                            .onComplete(answer -> answers.incrementAndGet(), failures::add));
                return super.start();
              }
            };
    ActorMesh rooms = mesh.spread("rooms", 2, polling).await();
    handle.complete(rooms);
    await().until(() -> answers.get() > 20);

    rooms.restart().await();

    assertThat(failures).isEmpty();
  }

  @Test
  void callsIntoADrainKeepTheirOrder() {
    ActorMesh rooms = mesh.spread("rooms", 2, Station::new).await();
    Future<Void> told = at(vertx, stopAt(rooms, 0)).tell(stopAt(rooms, 1), 500);
    Future<Boolean> back = pass(stopAt(rooms, 1), "wait", stopAt(rooms, 0), "work");

    Future<?> restarted = restartDuring(2, rooms);

    Future.all(told, back, restarted).await();
    assertThat(notes).isSorted().hasSize(500).doesNotHaveDuplicates();
  }

  @Test
  void handoverUnderLoadFailsNoCall() {
    handOverRooms(3);
  }

  @Test
  @Tag("full")
  void handoverUnderLoadFailsNoShortChain() {
    handOverRooms(1);
  }

  private void handOverRooms(int furtherCalls) {
    List<Vertx> cluster = OwnVertx.cluster(2);
    nodes.addAll(0, cluster);
    List<ActorMesh> rooms =
        cluster.stream()
            .map(node -> Mesh.create(node, patient()).spread("rooms", 32, Station::new).await())
            .toList();
    await().until(() -> NodeQuorum.of(cluster.get(0)).voters().size() == 2);
    rooms.get(1).running().await();

    assertThat(failuresOfAHandover(cluster, 200, call -> chain(call, furtherCalls))).isEmpty();
  }

  @Test
  void handoverOfEntitiesUnderLoadFailsNoCall() {
    handOverEntities(patient(), 3, 50, 1_000);
  }

  @Test
  @Tag("full")
  void handoverOfEntitiesUnderLoadFailsNoShortChain() {
    handOverEntities(patient(), 1, 200, 1_000);
  }

  /** The first load is up to 2,000 calls a second, each with a further one. */
  @ParameterizedTest
  @Tag("timed")
  @CsvSource({"1, 600, 100000", "3, 400, 100000", "1, 200, 1000", "3, 50, 1000"})
  void handoverOfEntitiesNeedsNoLongerStopTimeout(int furtherCalls, int callers, int ids) {
    handOverEntities(new MeshOptions(), furtherCalls, callers, ids);
  }

  /** Entities call only those with a higher number, and often meet one that is busy. */
  private void handOverEntities(MeshOptions options, int furtherCalls, int callers, int ids) {
    List<Vertx> cluster = OwnVertx.cluster(2);
    nodes.addAll(0, cluster);
    cluster.forEach(
        node -> Mesh.create(node, options).onDemand("rooms", id -> new Station()).await());
    await().until(() -> NodeQuorum.of(cluster.get(0)).voters().size() == 2);
    IntFunction<List<String>> ascending =
        call ->
            new Random(call)
                .ints(0, ids)
                .distinct()
                .limit(furtherCalls + 1)
                .sorted()
                .mapToObj(id -> List.of("rooms/" + id, "work"))
                .flatMap(List::stream)
                .toList();

    assertThat(failuresOfAHandover(cluster, callers, ascending)).isEmpty();
  }

  /** A busy machine must not decide. A deadlock still outlasts the timeout of the calls. */
  private static MeshOptions patient() {
    return new MeshOptions().stopTimeout(Duration.ofSeconds(30));
  }

  private static List<String> chain(int call, int furtherCalls) {
    return IntStream.rangeClosed(0, furtherCalls)
        .mapToObj(hop -> List.of("rooms/" + hop + "-" + call, "work"))
        .flatMap(List::stream)
        .toList();
  }

  /** Keeps many calls open from the second node, while the first one leaves. */
  private static List<Throwable> failuresOfAHandover(
      List<Vertx> cluster, int count, IntFunction<List<String>> stops) {
    AtomicInteger calls = new AtomicInteger();
    AtomicBoolean done = new AtomicBoolean();
    List<Throwable> failures = new CopyOnWriteArrayList<>();
    List<Future<?>> callers = new ArrayList<>();
    for (int caller = 0; caller < count; caller++) {
      callers.add(
          callUntil(done, cluster.get(1), () -> stops.apply(calls.incrementAndGet()))
              .onFailure(failures::add));
    }
    await().until(() -> calls.get() > 2 * callers.size());

    Mesh.create(cluster.get(0)).leave().onFailure(failures::add).otherwiseEmpty().await();

    done.set(true);
    Future.join(callers).otherwiseEmpty().await();
    return failures;
  }

  private static Future<?> callUntil(AtomicBoolean done, Vertx node, Supplier<List<String>> next) {
    List<String> stops = next.get();
    return at(node, stops.get(0))
        .pass(List.copyOf(stops.subList(1, stops.size())))
        .compose(
            answer ->
                done.get() ? Future.succeededFuture() : callUntil(done, node, next).mapEmpty());
  }
}
