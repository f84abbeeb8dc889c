package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.EventBusClient;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** A host that sends to one verticle in a proc: through the mesh, and over the bare event bus. */
public final class AskRole implements PeerRole {

  static final String SPAWN = "spawn";
  static final String ASK = "ask";
  static final String CAST = "cast";
  static final String BARE = "bare";
  static final String POLL = "poll";

  /** Makes the JSON body 100 bytes long. */
  static final String TEXT = "x".repeat(66);

  private static final String NAME = "echo";

  private Vertx vertx;
  private ActorMesh actors;
  private String agent;

  /** Echoes what comes to its inbox or to a clustered address, and answers null with its pid. */
  public static final class Echo extends VerticleBase {
    @Override
    public Future<?> start() {
      return Future.all(
          vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), Echo::reply).completion(),
          vertx.eventBus().consumer(NAME, Echo::reply).completion());
    }

    private static void reply(Message<Object> message) {
      message.reply(message.body() == null ? ProcessHandle.current().pid() : message.body());
    }
  }

  /** Made by {@link PeerMain}. */
  public AskRole() {}

  @Override
  public NodeKind node() {
    return NodeKind.HOST;
  }

  @Override
  public Future<Void> start(Vertx joined, Map<String, String> args) {
    vertx = joined;
    return Future.succeededFuture();
  }

  @Override
  public Future<JsonObject> order(String name, JsonObject args) {
    int bytes = args.getInteger("bytes", 0);
    Object body = bytes > 0 ? Buffer.buffer(new byte[bytes]) : body();
    return switch (name) {
      case SPAWN -> spawn();
      case ASK -> new ClosedLoop(args).run(() -> actors.ask(0, body));
      case CAST -> new ClosedLoop(args).run(() -> actors.cast(0, body));
      case BARE ->
          new ClosedLoop(args).run(() -> vertx.eventBus().request(NAME, body).map(Message::body));
      case POLL -> pollDuring(order(args.getString("load"), args));
      default -> Future.failedFuture("no order " + name);
    };
  }

  /** A JSON body of 100 bytes. */
  static JsonObject body() {
    return JsonObject.of("id", 4711, "kind", "buy", "text", TEXT);
  }

  private Future<JsonObject> spawn() {
    return Mesh.create(vertx)
        .spawn(1, ProcSpec.named("echoing"))
        .compose(procs -> procs.spawn(ActorSpec.of(NAME, Echo.class)))
        .compose(
            spawned -> {
              actors = spawned;
              return actors.state();
            })
        .compose(
            state -> {
              agent = state.agents().get(0).address();
              return actors.ask(0, null, Long.class);
            })
        .map(pid -> JsonObject.of("pid", pid));
  }

  /** Times the request that renews leases, from the event loop of the controllers. */
  private Future<JsonObject> pollDuring(Future<?> load) {
    return Contexts.on(Contexts.eventBus(vertx), () -> poll(load, new Samples()));
  }

  private Future<JsonObject> poll(Future<?> load, Samples samples) {
    long begin = System.nanoTime();
    return new EventBusClient(vertx)
        .tell(
            agent, Action.GET_STATES, new GetStates(NAME, Optional.empty()), Duration.ofMinutes(1))
        .compose(
            answered -> {
              samples.add(System.nanoTime() - begin);
              return load.isComplete()
                  ? load.map(JsonObject.of("nanos", samples.json()))
                  : vertx.timer(10).compose(later -> poll(load, samples));
            });
  }
}
