package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.model.FailureKind;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code Mesh.proxy} in a back end, and in a front end that runs nothing. */
@Tag("slow")
@Timeout(90)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProxyByNameTest {

  private static final DeliveryOptions BRIEFLY = new DeliveryOptions().setSendTimeout(1_500);

  private final List<Integer> noted = Collections.synchronizedList(new ArrayList<>());
  private final List<Promise<Void>> gates = new CopyOnWriteArrayList<>();
  private volatile List<String> keys;
  private List<Vertx> nodes;
  private Mesh back;
  private Mesh front;
  private String name;
  private int names;

  static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final int number;

    Declined(int number) {
      this.number = number;
    }
  }

  interface Notes {
    /** Answers with the key or the rank of the verticle. */
    Future<String> note(int number);

    Future<String> decline(int number) throws Declined;

    /** Calls {@link #note} on its own proxy, once the test lets it. */
    Future<String> noteLater(int number);
  }

  private final class Notebook extends VerticleBase implements Notes {

    private final String key;
    private final Notes self;

    Notebook() {
      this(null, null);
    }

    Notebook(String key, Notes self) {
      this.key = key;
      this.self = self;
    }

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Notes.class, this);
    }

    @Override
    public Future<String> note(int number) {
      noted.add(number);
      return Future.succeededFuture(key != null ? key : "rank " + MeshContext.of(context).rank());
    }

    @Override
    public Future<String> decline(int number) {
      return Future.failedFuture(new Declined(number));
    }

    @Override
    public Future<String> noteLater(int number) {
      Promise<Void> gate = Promise.promise();
      Promise<String> answer = Promise.promise();
      gate.future()
          .onSuccess(open -> context.runOnContext(turn -> self.note(number).onComplete(answer)));
      gates.add(gate);
      return answer.future();
    }
  }

  @BeforeAll
  void startCluster() {
    nodes = OwnVertx.cluster(2);
    front = Mesh.create(nodes.get(0));
    back = Mesh.create(nodes.get(1));
    back.singleton("bystander", Notebook::new).await().running().await();
  }

  @AfterAll
  void stopCluster() {
    nodes.get(1).close().await();
    nodes.get(0).close().await();
  }

  @BeforeEach
  void reset() {
    name = "notes-" + names++;
    keys = List.of("a", "b", "c");
    noted.clear();
    gates.clear();
  }

  private Future<?> declare(String call, Notes self) {
    return switch (call) {
      case "supervise" -> back.supervise(name, () -> new Notebook(null, self));
      case "singleton" -> back.singleton(name, () -> new Notebook(null, self));
      case "spread" -> back.spread(name, 3, () -> new Notebook(null, self));
      default -> perKey(self);
    };
  }

  private Future<KeyedMesh> perKey(Notes self) {
    return back.perKey(name, this::readKeys, key -> new Notebook(key, self));
  }

  private Future<Map<String, JsonObject>> readKeys() {
    Map<String, JsonObject> rows = new LinkedHashMap<>();
    keys.forEach(key -> rows.put(key, new JsonObject()));
    return Future.succeededFuture(rows);
  }

  private static MeshException failureOf(Future<?> call) {
    return catchThrowableOfType(MeshException.class, call::await);
  }

  private static List<Integer> upTo(int count) {
    return IntStream.range(0, count).boxed().toList();
  }

  @ParameterizedTest(name = "{0}, called from the {1} end")
  @CsvSource({
    "singleton,front",
    "spread,front",
    "perKey,front",
    "singleton,back",
    "perKey,back",
    "supervise,back"
  })
  void callsWaitInOrderWhileTheNameIsMissingOrWithdrawn(String call, String end) {
    Notes notes = (end.equals("front") ? front : back).proxy(name, Notes.class, "a");
    List<Future<String>> answers = Collections.synchronizedList(new ArrayList<>());
    Vertx clock = nodes.get(0);
    long load = clock.setPeriodic(2, tick -> answers.add(notes.note(answers.size())));

    for (int round = 0; round < 3; round++) {
      int earlier = answers.size();
      await().until(() -> answers.size() > earlier + 20);
      // Each new table gives the key another rank.
      keys = List.of(keys.get(1), keys.get(2), keys.get(0));
      declare(call, null).await();
      answers.get(answers.size() - 1).await();
      if (round < 2) {
        back.withdraw(name).await();
      }
    }
    Future.future(done -> clock.runOnContext(turn -> done.complete(clock.cancelTimer(load))))
        .await();

    await().until(() -> List.copyOf(answers).stream().allMatch(Future::isComplete));
    assertThat(upTo(answers.size()))
        .filteredOn(number -> answers.get(number).failed())
        .map(number -> number + ": " + answers.get(number).cause())
        .isEmpty();
    assertThat(noted).isEqualTo(upTo(answers.size()));
  }

  @Test
  void proxyFollowsItsNameToAnotherKindAndCount() {
    Notes notes = front.proxy(name, Notes.class, "b");
    declare("singleton", null).await();
    assertThat(notes.note(0).await()).isEqualTo("rank 0");

    for (int count : List.of(7, 5)) {
      back.withdraw(name).await();
      Future<String> early = notes.note(count);
      ActorMesh spread = back.spread(name, count, Notebook::new).await();
      assertThat(early.await()).isEqualTo("rank " + spread.rankOf("b"));
    }

    back.withdraw(name).await();
    perKey(null).await();
    assertThat(notes.note(1).await()).isEqualTo("b");
    assertThat(noted).containsExactly(0, 7, 5, 1);
  }

  @Test
  void misspeltNameFailsAsNotProcessedAndNamesWhatExists() {
    back.supervise(name, Notebook::new).await();

    MeshException failure = failureOf(front.proxy("bystandr", Notes.class, BRIEFLY).note(1));

    assertThat(failure.mayHaveBeenProcessed()).isFalse();
    assertThat(failure.kind()).isEqualTo(FailureKind.UNREACHABLE);
    assertThat(failure)
        .hasMessageStartingWith("no JVM runs a verticle called 'bystandr'; there are: bystander")
        .hasMessageNotContaining(name);
  }

  @ParameterizedTest
  @ValueSource(strings = {"singleton", "perKey"})
  void callToAWithdrawnNameNamesWhatExists(String call) {
    declare(call, null).await();
    front.proxy(name, Notes.class, "a").note(0).await();
    back.withdraw(name).await();

    MeshException failure = failureOf(front.proxy(name, Notes.class, "a", BRIEFLY).note(1));

    assertThat(failure.mayHaveBeenProcessed()).isFalse();
    assertThat(failure).hasMessageContainingAll(name, "there are: bystander");
  }

  @Test
  @Tag("full")
  void callToAStoppedVerticleStatesTheReasonOrWaitsForItsRestart() {
    ActorMesh singleton = back.singleton(name, Notebook::new).await();
    singleton.running().await();
    singleton.stop("the audit").await();

    DeliveryOptions longer = new DeliveryOptions().setSendTimeout(4_000);
    assertThat(failureOf(front.proxy(name, Notes.class, longer).note(0)))
        .hasMessageContaining("the audit");

    Future<String> waiting = front.proxy(name, Notes.class).note(1);
    singleton.restart().await();
    waiting.await();
    assertThat(noted).containsExactly(1);
  }

  @Test
  void supervisedNameMeansTheVerticleOfThisJvm() {
    back.supervise(name, () -> new Notebook("back", null)).await();
    assertThat(failureOf(front.proxy(name, Notes.class, BRIEFLY).note(0)))
        .hasMessageContaining("no JVM runs a verticle called");

    front.supervise(name, () -> new Notebook("front", null)).await();

    assertThat(front.proxy(name, Notes.class).note(1).await()).isEqualTo("front");
    assertThat(back.proxy(name, Notes.class).note(2).await()).isEqualTo("back");
    front.withdraw(name).await();
  }

  @Test
  void frontEndFollowsKeysThatAreRemovedAndAdded() {
    KeyedMesh owner = perKey(null).await();
    assertThat(front.proxy(name, Notes.class, "a").note(0).await()).isEqualTo("a");
    assertThat(failureOf(front.proxy(name, Notes.class, "x").note(1)).code()).isEqualTo(404);

    for (List<String> next : List.of(List.of("c"), List.of("c", "x"), List.of("c", "x", "a"))) {
      keys = next;
      owner.refresh().await();
    }
    List<Future<String>> moved =
        upTo(50).stream().map(front.proxy(name, Notes.class, "a")::note).toList();
    assertThat(Future.all(moved).await().<String>list()).containsOnly("a");
    assertThat(noted.subList(1, noted.size())).isEqualTo(upTo(50));

    keys = List.of("c");
    owner.refresh().await();
    MeshException removed = failureOf(front.proxy(name, Notes.class, "x").note(2));
    assertThat(removed.code()).isEqualTo(404);
    assertThat(removed.mayHaveBeenProcessed()).isFalse();
  }

  @Test
  void foundHandleOfKeysTakesMessagesByKey() {
    perKey(null).await().running().await();
    ActorMesh found = front.findActors(name).await();
    DeliveryOptions note = new DeliveryOptions().addHeader("action", "note");

    found.castKey("a", JsonArray.of(0), note).await();
    assertThat(found.proxy(Notes.class, "a").note(1).await()).isEqualTo("a");
    assertThat(found.askKey("c", JsonArray.of(2), Object.class, note).await()).isEqualTo("c");

    assertThat(noted).containsExactly(0, 1, 2);
    assertThat(failureOf(found.askKey("x", JsonArray.of(3), Object.class, note)).code())
        .isEqualTo(404);
  }

  @ParameterizedTest
  @CsvSource({"spread,3 ranks", "perKey,a verticle for each key"})
  void proxyWithoutAKeyIsRefusedBySeveralVerticles(String call, String reason) {
    declare(call, null).await();

    MeshException failure = failureOf(front.proxy(name, Notes.class).note(0));

    assertThat(failure.code()).isEqualTo(400);
    assertThat(failure.mayHaveBeenProcessed()).isFalse();
    assertThat(failure).hasMessageContainingAll(reason, "proxy(name, type, key)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"supervise", "singleton", "spread", "perKey"})
  void drainingVerticleCallsItselfThroughTheProxyOfItsConstructor(String call) {
    // A separate instance has never looked the name up.
    Notes self = Mesh.separate(back.vertx(), new MeshOptions()).proxy(name, Notes.class, "a");
    declare(call, self).await();
    Future<String> outer = back.proxy(name, Notes.class, "a").noteLater(7);
    await().until(() -> gates.size() == 1);

    Future<Void> withdrawn = back.withdraw(name);
    Notes probe = back.proxy(name, Notes.class, "a", new DeliveryOptions().setSendTimeout(200));
    await().until(() -> probe.note(0).map(false).otherwise(true).await());
    gates.get(0).complete();

    assertThat(outer.await()).isNotNull();
    assertThat(noted).contains(7);
    withdrawn.await();
  }

  @Test
  void waitingCallKeepsItsCauseAndCompletesOnTheContextOfItsCaller() {
    Context caller = nodes.get(0).getOrCreateContext();
    Future<Context> completedOn =
        Future.future(
            done ->
                caller.runOnContext(
                    turn ->
                        front
                            .proxy(name, Notes.class)
                            .note(0)
                            .map(answer -> Vertx.currentContext())
                            .onComplete(done)));
    Future<String> declined = front.proxy(name, Notes.class).decline(42);

    declare("singleton", null).await();

    assertThat(completedOn.await()).isSameAs(caller);
    assertThat(failureOf(declined).getCause())
        .isInstanceOfSatisfying(Declined.class, cause -> assertThat(cause.number).isEqualTo(42));
  }

  @ParameterizedTest
  @ValueSource(strings = {"spread", "perKey"})
  void hugeKeyIsRefusedWithoutBeingQuoted(String call) {
    declare(call, null).await();
    front.proxy(name, Notes.class, keys.get(0)).note(0).await();
    String key = "k".repeat(65_537);
    String refusal = "the key has 65537 characters; the maximum is 65536";

    assertThat(
            List.of(
                front.proxy(name, Notes.class, key).note(1),
                front.findActors(name).compose(found -> found.askKey(key, "", String.class))))
        .allSatisfy(
            refused ->
                assertThatThrownBy(refused::await)
                    .hasMessageContaining(refusal)
                    .hasMessageNotContaining("kkk"));
    assertThat(noted).containsExactly(0);
  }

  @Test
  void hugeNameIsRefusedWithoutBeingQuoted() {
    assertThatThrownBy(() -> front.findActors("n".repeat(1_000_000)).await())
        .hasMessageContaining("has 1000000 characters")
        .hasMessageNotContaining("nnn");
  }

  @Test
  void malformedArgumentsAreRefusedAtOnce() {
    assertThatThrownBy(() -> front.proxy("no spaces", Notes.class))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("'no spaces' is not allowed");
    assertThatThrownBy(() -> front.proxy(name, Notes.class, (String) null))
        .hasMessageContaining("the key is null");
    assertThatThrownBy(() -> front.proxy(name, Notes.class, (DeliveryOptions) null))
        .hasMessageContaining("options");
    assertThatThrownBy(() -> front.proxy(name, Runnable.class))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
