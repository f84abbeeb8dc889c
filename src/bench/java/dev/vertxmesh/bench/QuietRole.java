package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.registry.ProcRecord;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** A client that owns procs, and on these one mesh of quiet actors after the other. */
public final class QuietRole implements PeerRole {

  static final String PROCS = "procs";
  static final String ACTORS = "actors";
  static final String STOP = "stop";

  private Vertx vertx;
  private Mesh mesh;
  private ProcMesh procs;
  private ActorMesh actors;

  /** Made by {@link PeerMain}. */
  public QuietRole() {}

  @Override
  public NodeKind node() {
    return NodeKind.LITE;
  }

  @Override
  public Future<Void> start(Vertx joined, Map<String, String> args) {
    vertx = joined;
    mesh = Mesh.create(vertx);
    return Future.succeededFuture();
  }

  @Override
  public Future<JsonObject> order(String name, JsonObject args) {
    return switch (name) {
      case PROCS -> startProcs(args.getInteger("procs"), poll(args));
      case ACTORS -> startActors(args.getInteger("actors"), poll(args), args);
      case STOP -> actors.stop("measured").map(new JsonObject());
      default -> Future.failedFuture("no order " + name);
    };
  }

  private static Duration poll(JsonObject args) {
    return Duration.ofMillis(args.getLong("poll-ms"));
  }

  /** Answers their process ids: {@code {pids: […]}}. */
  private Future<JsonObject> startProcs(int count, Duration poll) {
    return mesh.spawn(1, ProcSpec.named("procs").perHost(Extent.of("procs", count)).poll(poll))
        .compose(
            spawned -> {
              procs = spawned;
              return mesh.procList();
            })
        .map(
            all ->
                new JsonObject()
                    .put("pids", new JsonArray(all.stream().map(ProcRecord::pid).toList())));
  }

  /** So many on each proc, each subscriber on a context of its own. */
  private Future<JsonObject> startActors(int each, Duration poll, JsonObject args) {
    ActorSpec spec =
        ActorSpec.of(args.getString("mesh"), BenchActors.Quiet.class)
            .perProc(Extent.of("actors", each))
            .poll(poll);
    return procs
        .spawn(spec)
        .compose(
            spawned -> {
              actors = spawned;
              return Future.all(subscribed(args.getInteger("subscribers")));
            })
        .map(new JsonObject());
  }

  private List<Future<?>> subscribed(int count) {
    return IntStream.range(0, count)
        .<Future<?>>mapToObj(one -> Contexts.run(vertx, () -> actors.subscribe(never -> {})))
        .toList();
  }
}
