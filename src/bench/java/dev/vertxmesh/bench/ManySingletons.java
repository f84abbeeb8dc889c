package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The singletons that one JVM of {@link NamesJob} declares, and its asks to them. */
final class ManySingletons {
  static final int COUNT = 300;

  /** Answers {@code count}: the singletons that run in this JVM. */
  static final String SHARE = "singletons-share";

  /** Begins to ask the singletons in turn. */
  static final String LOAD = "singletons-load";

  /** Stops asking, and answers {@code sent} and {@code failed}. */
  static final String UNLOAD = "singletons-unload";

  private static final long INTERVAL_MS = 10;

  private final Vertx vertx;
  private final List<Future<?>> asks = new ArrayList<>();
  private List<ActorMesh> handles = List.of();
  private long timer;

  ManySingletons(Vertx vertx) {
    this.vertx = vertx;
  }

  /** Declares the singletons, whose verticles must answer with their pid. */
  Future<?> start(Supplier<Deployable> verticle) {
    Mesh mesh = Mesh.create(vertx);
    return Future.all(
            IntStream.range(0, COUNT)
                .mapToObj(index -> mesh.singleton("tenant-" + index, verticle))
                .toList())
        .map(all -> handles = all.list());
  }

  Future<JsonObject> share() {
    Long own = ProcessHandle.current().pid();
    return Future.all(
            handles.stream().map(one -> one.ask(0, null, Long.class, Application.LIMIT)).toList())
        .map(pids -> JsonObject.of("count", pids.list().stream().filter(own::equals).count()));
  }

  Future<JsonObject> load() {
    timer =
        vertx.setPeriodic(
            INTERVAL_MS,
            due ->
                asks.add(
                    handles
                        .get(asks.size() % COUNT)
                        .ask(0, null, Long.class)
                        .onFailure(System.err::println)));
    return Future.succeededFuture(Application.NOTHING);
  }

  Future<JsonObject> unload() {
    vertx.cancelTimer(timer);
    return Future.join(asks)
        .otherwiseEmpty()
        .map(
            done ->
                JsonObject.of(
                    "sent", asks.size(), "failed", asks.stream().filter(Future::failed).count()));
  }
}
