package dev.vertxmesh;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.testing.TestMesh;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The three calls in one JVM, judged by a ledger that the verticles write. */
@Tag("slow")
class OwnVerticlesTest {

  private static final TestMesh SHARED = new TestMesh();

  private final Mesh mesh = SHARED.mesh();
  private final List<String> ledger = new CopyOnWriteArrayList<>();
  private final AtomicBoolean databaseDown = new AtomicBoolean();

  /** Counts its messages, and throws at "boom". */
  private final class Counting extends VerticleBase {
    private int count;

    @Override
    public Future<?> start() {
      if (databaseDown.get()) {
        return Future.failedFuture("the database is down");
      }
      ledger.add("start" + config().getString("label", ""));
      return vertx
          .eventBus()
          .localConsumer(
              MeshContext.of(context).inbox(),
              message -> {
                if (message.body().equals("boom")) {
                  throw new IllegalStateException("boom");
                }
                message.reply(++count);
              })
          .completion();
    }

    @Override
    public Future<?> stop() {
      ledger.add("stop");
      return Future.succeededFuture();
    }
  }

  /** A verticle that a proc could load by its name. */
  public static final class Named extends VerticleBase {}

  @AfterAll
  static void close() {
    SHARED.close();
  }

  private static <T> T await(Future<T> future) {
    return SHARED.await(future);
  }

  private static int count(ActorMesh actors) {
    return await(actors.ask(0, "count", Integer.class));
  }

  private static void refused(Future<?> call, String remedy) {
    assertThatThrownBy(() -> await(call)).hasMessageContaining(remedy);
  }

  @Test
  void asksThatWaitForAControllerDoNotFloodTheCluster() {
    try (TestMesh own = new TestMesh()) {
      AtomicInteger queries = new AtomicInteger();
      own.vertx()
          .eventBus()
          .addOutboundInterceptor(
              Wiretap.of(
                  sent -> {
                    if ("find-ranks".equals(sent.message().headers().get("action"))) {
                      queries.incrementAndGet();
                    }
                    sent.next();
                  }));
      MeshOptions noQuorum = new MeshOptions().set("mesh.quorum.initial-hosts", "2");
      ActorMesh feeds =
          own.await(Mesh.separate(own.vertx(), noQuorum).spread("feeds", 128, Counting::new));

      List<Future<Integer>> asks =
          IntStream.range(0, 128)
              .mapToObj(rank -> feeds.ask(rank, "count", Integer.class, Duration.ofSeconds(3)))
              .toList();
      own.await(Future.join(asks).otherwiseEmpty());

      assertThat(asks).allMatch(Future::failed);
      assertThat(queries).hasValueBetween(1, 128 * 10);
    }
  }

  @Test
  void supervisedVerticleRestartsAndPublishesItsFailureUnderItsPlainName() {
    Promise<String> published = Promise.promise();
    await(
        SHARED
            .vertx()
            .eventBus()
            .consumer(
                "mesh.events.orders",
                notice -> {
                  if (notice.body().toString().contains("boom")) {
                    published.tryComplete(notice.body().toString());
                  }
                })
            .completion());
    ActorMesh orders = await(mesh.supervise("orders", Counting::new));
    assertThat(ledger).containsExactly("start");
    count(orders);

    refused(orders.ask(0, "boom"), "boom");

    assertThat(count(await(mesh.findActors("orders")))).isEqualTo(1);
    assertThat(ledger).containsExactly("start", "stop", "start");
    assertThat(await(published.future())).contains("IllegalStateException");
  }

  @Test
  void failedStartIsRetriedAndFailsOnlyTheReadinessCheck() {
    databaseDown.set(true);
    ActorMesh reports = await(mesh.supervise("reports", Counting::new));

    refused(Future.future(mesh.readiness()), "reports");
    // The first restart is immediate, and shows as a start.
    Awaitility.await()
        .untilAsserted(() -> refused(Future.future(mesh.readiness()), "the database is down"));
    await(Future.future(mesh.liveness()));

    databaseDown.set(false);
    assertThat(count(reports)).isEqualTo(1);
    await(Future.future(mesh.readiness()));
  }

  @Test
  void singletonAcceptsSubscribersAndAsksAtOnceAndGetsItsLocalConfiguration() {
    ActorMesh billing =
        await(
            mesh.singleton(
                ActorSpec.of("billing", Counting::new).config(JsonObject.of("label", " v1"))));
    Promise<MeshEvent> failure = Promise.promise();
    await(billing.onFailure(failure::tryComplete));

    refused(billing.ask(0, "boom"), "boom");

    assertThat(await(failure.future()).cause().message()).contains("boom");
    assertThat(count(billing)).isEqualTo(1);
    assertThat(ledger).containsExactly("start v1", "stop", "start v1");
  }

  @Test
  void keyKeepsItsRankAndTheCountFollowsTheOffer() {
    ActorMesh feeds = await(mesh.spread("feeds", 12, Counting::new));
    await(feeds.askKey("a", "count", Integer.class));
    assertThat(await(feeds.askKey("a", "count", Integer.class))).isEqualTo(2);
    await(feeds.ask("count")).forEach(Answer::orThrow);
    assertThat(ledger).hasSize(12);

    Promise<Void> resized = Promise.promise();
    await(
        feeds.subscribe(
            event -> {
              if (event.kind() == MeshEvent.Kind.RESIZED) {
                resized.tryComplete();
              }
            }));
    await(mesh.spread("feeds", 14, Counting::new));
    await(resized.future());

    assertThat(await(feeds.ask(13, "count", Integer.class))).isEqualTo(1);
  }

  @Test
  void repeatedCallStartsNothingUnlessTheMeshWasStopped() {
    List<Supplier<Future<ActorMesh>>> calls =
        List.of(
            () -> mesh.supervise("local", Counting::new),
            () -> mesh.singleton("global", Counting::new));
    for (Supplier<Future<ActorMesh>> call : calls) {
      ledger.clear();
      Future<ActorMesh> first = call.get();
      count(await(call.get()));
      assertThat(count(await(first))).isEqualTo(2);

      await(await(first).stop("enough"));

      assertThat(count(await(call.get()))).isEqualTo(1);
      assertThat(ledger).containsExactly("start", "stop", "start");
    }
  }

  @Test
  void supplierIsCalledOnlyForAStart() {
    AtomicInteger created = new AtomicInteger();
    Supplier<Counting> counted =
        () -> {
          created.incrementAndGet();
          return new Counting();
        };

    count(await(mesh.singleton("counted", counted)));

    assertThat(created).hasValue(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"returned null", "no pool", "call the constructor in the supplier"})
  void supplierWithoutANewVerticleFailsTheStartWithItsCause(String cause) {
    Counting only = new Counting();
    Supplier<Counting> supplier =
        () ->
            switch (cause) {
              case "returned null" -> null;
              case "no pool" -> throw new IllegalStateException("no pool");
              default -> only;
            };
    Promise<MeshEvent> failure = Promise.promise();
    Vertx own = Vertx.vertx();
    try {
      await(
          Mesh.create(own)
              .supervise(
                  ActorSpec.of("unsupplied", supplier)
                      .deployment(new DeploymentOptions().setInstances(2))
                      .onFailure(failure::tryComplete)));

      assertThat(await(failure.future()).cause().message()).contains(cause);
      await(Mesh.create(own).withdraw("unsupplied"));
      await(Future.future(Mesh.create(own).readiness()));
    } finally {
      await(own.close());
    }
  }

  @Test
  void badInputIsRefusedWithTheRemedyAndChangesNothing() {
    refused(mesh.supervise("bad", null), "needs a supplier");
    refused(mesh.supervise(ActorSpec.of("bad", Named.class)), "needs a supplier");
    refused(mesh.spread("bad", 0, Counting::new), "from 1 to 4096");
    refused(mesh.spread("bad", 4097, Counting::new), "from 1 to 4096");
    refused(mesh.supervise("bad name", Counting::new), "use letters");
    refused(mesh.singleton(ActorSpec.of("bad", Counting::new).persistent()), "remove persistent()");
    refused(
        SHARED.procs("pool").spawn(ActorSpec.of("bad", Counting::new)),
        "cannot be sent to other JVMs");
    refused(mesh.singleton("pool", Counting::new), "taken by a mesh of procs");

    assertThat(await(mesh.list())).noneMatch(record -> record.name().startsWith("bad"));
    assertThat(ledger).isEmpty();
  }

  @Test
  void nameCannotBeReusedForAnotherKindOfMesh() {
    ActorMesh taken = await(mesh.singleton("taken", Counting::new));
    count(taken);

    refused(mesh.spread("taken", 2, Counting::new), "taken by a singleton");
    refused(mesh.supervise("taken", Counting::new), "taken by a singleton");
    refused(mesh.singleton("taken", Named.class), "choose another name");

    assertThat(count(taken)).isEqualTo(2);
    assertThat(await(await(mesh.singleton("by-class", Named.class)).states()))
        .containsExactly(Status.RUNNING);
  }

  @Test
  void agentOfAnApplicationLoadsNoClassByName() {
    String proc = await(mesh.supervise("closed", Counting::new)).agent(0);

    refused(
        await(mesh.procs("borrowed", proc)).spawn(ActorSpec.of("foreign", Named.class)),
        "only the verticles that its application offers");
  }

  private static void awaitLocalReadiness(Mesh own) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(() -> await(Future.future(own.localReadiness())));
  }

  @Test
  void supervisedVerticleFailsTheLocalReadinessOnlyUntilItsFirstStart() {
    Vertx plain = Vertx.vertx();
    try {
      Mesh own = Mesh.create(plain);
      await(Future.future(own.localReadiness()));
      databaseDown.set(true);
      await(own.supervise("reports", Counting::new));
      refused(Future.future(own.localReadiness()), "reports");

      databaseDown.set(false);
      awaitLocalReadiness(own);

      databaseDown.set(true);
      await(own.supervise("later", Counting::new));
      refused(Future.future(own.readiness()), "later");
      await(Future.future(own.localReadiness()));
    } finally {
      await(plain.close());
    }
  }

  @Test
  void leavingStopsTheSingletonsAndKeepsTheSupervisedVerticles() {
    try (TestMesh own = new TestMesh()) {
      ActorMesh orders = await(own.mesh().supervise("orders", Counting::new));
      count(await(own.mesh().singleton("billing", Counting::new)));

      awaitLocalReadiness(own.mesh());

      await(Future.all(own.mesh().leave(), own.mesh().leave()));

      assertThat(ledger).containsExactly("start", "start", "stop");
      assertThat(count(orders)).isEqualTo(1);
      refused(Future.future(own.mesh().readiness()), "leaving");
      refused(Future.future(own.mesh().localReadiness()), "leaving");
      refused(own.mesh().singleton("late", Counting::new), "has left");
    }
    assertThat(ledger).containsExactly("start", "start", "stop", "stop");
  }
}
