package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * One context calls through handles and proxies, while the name, its keys and its ranks come and
 * go. A seed chooses the calls and the changes; {@code -Dorder.seeds} sets how many are tried.
 */
@Tag("slow")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CallOrderTest {

  private static final List<String> KEYS = List.of("a", "b", "c", "d");
  private static final int CHANGES = 6;
  private static final DeliveryOptions NOTE =
      new DeliveryOptions().addHeader("action", "note").setSendTimeout(30_000);

  private List<Vertx> nodes;

  interface Notes {
    Future<Void> note(String key, int number);
  }

  @BeforeAll
  void startCluster() {
    nodes = OwnVertx.cluster(2);
    Mesh.create(nodes.get(1))
        .singleton("bystander", () -> new VerticleBase() {})
        .await()
        .running()
        .await();
  }

  @AfterAll
  void stopCluster() {
    nodes.get(1).close().await();
    nodes.get(0).close().await();
  }

  static Stream<Arguments> runs() {
    return LongStream.range(0, Long.getLong("order.seeds", 2))
        .boxed()
        .flatMap(
            seed ->
                Stream.of("singleton", "spread", "perKey").map(kind -> Arguments.of(kind, seed)));
  }

  /** Even seeds call from another JVM, and odd ones from that of the verticles. */
  @ParameterizedTest(name = "{0}, seed {1}")
  @MethodSource("runs")
  void callsArriveOnceAndInOrder(String kind, long seed) {
    Run run = new Run(kind, seed);
    run.disturb();

    run.received.forEach(
        (key, numbers) -> assertThat(numbers).as("for " + key).isSorted().doesNotHaveDuplicates());
    Set<Integer> all =
        run.received.values().stream().flatMap(List::stream).collect(Collectors.toSet());
    assertThat(run.sent).anyMatch(one -> !one.byName() && one.answer().succeeded());
    for (Sent one : run.sent) {
      if (one.answer().cause() instanceof MeshException failure) {
        assertThat(failure.mayHaveBeenProcessed() || !all.contains(one.number())).isTrue();
        assertThat(!one.byName() || failure.code() == 404).as("%s", one).isTrue();
      } else {
        assertThat(one.answer().cause()).isNull();
        assertThat(one.isCast() || all.contains(one.number())).as("%s", one).isTrue();
      }
    }
  }

  private record Sent(int number, boolean byName, boolean isCast, Future<?> answer) {}

  private final class Run {
    private final Map<String, List<Integer>> received = new ConcurrentHashMap<>();
    private final List<Sent> sent = Collections.synchronizedList(new ArrayList<>());
    private final Mesh back = Mesh.create(nodes.get(1));
    private final Mesh caller;
    private final String kind;
    private final String name;
    private final Random changes;
    private final Random calls;
    private volatile List<String> keys = KEYS;
    private volatile ActorMesh found;
    private volatile KeyedMesh keyed;
    private ActorMesh ranks;

    Run(String kind, long seed) {
      this.kind = kind;
      this.name = kind + "-" + seed;
      this.caller = Mesh.create(nodes.get((int) (seed % 2)));
      this.changes = new Random(name.hashCode());
      this.calls = new Random(changes.nextLong());
    }

    void disturb() {
      Vertx vertx = caller.vertx();
      Context sender = vertx.getOrCreateContext();
      long load = vertx.setPeriodic(2, tick -> send());
      awaitCalls();
      declare();
      for (int change = 0; change < CHANGES; change++) {
        awaitCalls();
        change();
      }
      awaitCalls();
      Future.future(done -> sender.runOnContext(turn -> done.complete(vertx.cancelTimer(load))))
          .await();
      Future.join(sent.stream().map(Sent::answer).toList()).otherwiseEmpty().await();
      back.withdraw(name).await();
    }

    private void awaitCalls() {
      int enough = sent.size() + 10 + changes.nextInt(60);
      await().pollInterval(Duration.ofMillis(2)).until(() -> sent.size() > enough);
    }

    private void send() {
      int number = sent.size();
      String key = KEYS.get(calls.nextInt(KEYS.size()));
      JsonArray body = JsonArray.of(key, number);
      int way = found == null ? 0 : calls.nextInt(6);
      KeyedMesh own = caller.vertx() == back.vertx() ? keyed : null;
      Future<?> answer =
          switch (way) {
            case 0, 1, 2 -> caller.proxy(name, Notes.class, key, NOTE).note(key, number);
            case 3 -> found.proxy(Notes.class, key).note(key, number);
            case 4 -> found.castKey(key, body, NOTE);
            default ->
                own == null
                    ? found.askKey(key, body, Object.class, NOTE)
                    : own.ask(key, body, Object.class, NOTE);
          };
      sent.add(new Sent(number, way < 3, way == 4, answer));
    }

    private void change() {
      int change = changes.nextInt(3);
      if (change == 0) {
        back.withdraw(name).await();
        awaitCalls();
        declare();
      } else if (change == 1) {
        (keyed == null ? ranks.stop("a pause") : keyed.stop("a pause")).await();
        awaitCalls();
        (keyed == null ? ranks.restart() : keyed.resume()).await();
      } else if (keyed == null) {
        ranks.restart().await();
      } else {
        for (int edit = 0; edit < 2; edit++) {
          drawKeys();
          keyed.refresh().await();
        }
      }
    }

    /** Another order gives the keys of a new table other ranks. */
    private void drawKeys() {
      List<String> next = new ArrayList<>(KEYS);
      Collections.shuffle(next, changes);
      keys = next.subList(0, 2 + changes.nextInt(3));
    }

    private void declare() {
      drawKeys();
      switch (kind) {
        case "singleton" -> ranks = back.singleton(name, this::notebook).await();
        case "spread" -> ranks = back.spread(name, 2 + changes.nextInt(3), this::notebook).await();
        default -> keyed = back.perKey(name, this::readKeys, key -> notebook()).await();
      }
      (keyed == null ? ranks.running() : keyed.running()).await();
      found = caller.findActors(name).await();
    }

    private Future<Map<String, JsonObject>> readKeys() {
      Map<String, JsonObject> rows = new LinkedHashMap<>();
      keys.forEach(key -> rows.put(key, new JsonObject()));
      return Future.succeededFuture(rows);
    }

    /** The order holds for each key, and for all keys of one instance. */
    private Deployable notebook() {
      String instance = "instance " + System.nanoTime();
      Notes notes =
          (key, number) -> {
            for (String each : List.of(key, instance)) {
              received
                  .computeIfAbsent(each, first -> Collections.synchronizedList(new ArrayList<>()))
                  .add(number);
            }
            return Future.succeededFuture();
          };
      return context -> MeshContext.of(context).serve(Notes.class, notes);
    }
  }
}
