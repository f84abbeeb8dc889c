package dev.vertxmesh.bench;

import dev.vertxmesh.EntityMesh;
import dev.vertxmesh.EntityOptions;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.bench.Purchases.Style;
import dev.vertxmesh.bench.TypedCalls.Trade;
import dev.vertxmesh.http.ApiServer;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** A JVM of an {@link Application} with entities on demand. */
public final class EntitiesMain {

  static final String PROXY = "a proxy by name";
  static final String HANDLE = "a proxy of the handle";
  static final String ASK = "an ask of the handle";
  static final String JSON = "JSON on the event bus";
  static final String HTTP = "HTTP";

  /** The system property with the most entities in one JVM. */
  static final String AT_MOST = "bench.entities.at-most";

  /** Answers {@code bytes}: the heap for each of {@code count} plain verticles. */
  static final String PLAIN_HEAP = "plain-heap";

  /** Starts the HTTP API in this JVM, and answers its {@code url} and {@code token}. */
  static final String SERVE_HTTP = "serve-http";

  static final String NAME = "carts";
  private static final int CONNECTIONS = 16;

  private final Vertx vertx;
  private final Mesh mesh;
  private final EntityMesh entities;
  private final EntityCaller caller = new EntityCaller(this::through);
  private HttpClient http;
  private RequestOptions post;

  interface Cart extends Purchases.Shop {
    Future<Trade> echo(Trade trade);

    Future<Long> pid();
  }

  private EntitiesMain(Vertx vertx) {
    this.vertx = vertx;
    mesh = Mesh.create(vertx);
    EntityOptions options =
        new EntityOptions().idle(Duration.ofHours(1)).atMost(Integer.getInteger(AT_MOST));
    entities = mesh.onDemand(NAME, options, id -> new Entity()).await();
  }

  /** The arguments are the program, the name of the cluster, and the addresses of its members. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    List<String> members = List.of(arguments).subList(2, arguments.length);
    HazelcastClusterManager manager =
        new HazelcastClusterManager(VertxApplicationMain.config(arguments[1], members));
    VertxOptions options = new VertxOptions();
    options.getEventBusOptions().setHost("127.0.0.1");
    Vertx vertx =
        Vertx.builder().with(options).withClusterManager(manager).buildClustered().await();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    EntitiesMain jvm = new EntitiesMain(vertx);
    Context context = vertx.getOrCreateContext();
    int port = manager.getHazelcastInstance().getCluster().getLocalMember().getAddress().getPort();
    orders.isUp(List.of("127.0.0.1:" + port));
    orders.obey((name, args) -> Contexts.on(context, () -> jvm.execute(name, args)));
    Runtime.getRuntime().halt(0);
  }

  private Future<JsonObject> execute(String name, JsonObject args) {
    return switch (name) {
      case Application.MEMBERS ->
          Future.succeededFuture(JsonObject.of("count", NodeQuorum.of(vertx).voters().size()));
      case Application.LOCAL_KEYS ->
          ShardKeys.countLocal(id -> entities.proxy(Cart.class, id).pid());
      case PLAIN_HEAP -> plainHeap(args.getInteger("count"));
      case SERVE_HTTP -> serveHttp();
      default -> caller.execute(name, args);
    };
  }

  private BiFunction<String, String, Future<?>> through(JsonObject args) {
    if (args.containsKey("lines")) {
      Style style = Style.valueOf(args.getString("style"));
      int lines = args.getInteger("lines");
      var call =
          args.containsKey("floor") ? Purchases.floor(style, lines) : Purchases.call(style, lines);
      return (id, text) -> call.apply(mesh.proxy(NAME, Cart.class, id));
    }
    String kind = args.getString("through", PROXY);
    DeliveryOptions echo = new DeliveryOptions().addHeader("action", "echo");
    DeliveryOptions askKey = new DeliveryOptions().addHeader("action", "ask-key");
    return switch (kind) {
      case PROXY -> (id, text) -> mesh.proxy(NAME, Cart.class, id).echo(new Trade(1, "buy", text));
      case HANDLE -> (id, text) -> entities.proxy(Cart.class, id).echo(new Trade(1, "buy", text));
      case ASK -> (id, text) -> entities.ask(id, arguments(text), JsonObject.class, echo);
      case JSON ->
          (id, text) ->
              vertx
                  .eventBus()
                  .<JsonObject>request(
                      "mesh.controller." + NAME, request(id, text).put("mesh", NAME), askKey)
                  .map(Message::body)
                  .expecting(answer -> answer.containsKey("body"));
      case HTTP ->
          (id, text) ->
              http.request(post)
                  .compose(
                      request ->
                          request
                              .send(request(id, text).toBuffer())
                              .expecting(HttpResponseExpectation.SC_OK)
                              .compose(HttpClientResponse::body))
                  .map(body -> body.toJsonObject().getJsonArray("answers").getJsonObject(0))
                  .expecting(answer -> answer.containsKey("body"));
      default -> throw new IllegalArgumentException("unknown interface " + kind);
    };
  }

  private static JsonArray arguments(String text) {
    return JsonArray.of(JsonObject.of("id", 1, "kind", "buy", "text", text));
  }

  private static JsonObject request(String id, String text) {
    return JsonObject.of("key", id, "method", "echo", "body", arguments(text));
  }

  private Future<JsonObject> serveHttp() {
    String token = UUID.randomUUID().toString();
    JsonObject settings =
        JsonObject.of("mesh.admin.port", 0, "mesh.admin.writes", true, "mesh.admin.token", token);
    ApiServer server = new ApiServer();
    http = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(CONNECTIONS));
    return vertx
        .deployVerticle(server, new DeploymentOptions().setConfig(settings))
        .onSuccess(
            started ->
                post =
                    new RequestOptions()
                        .setMethod(HttpMethod.POST)
                        .setAbsoluteURI(
                            server.url().orElseThrow() + "api/v1/meshes/" + NAME + "/ask")
                        .putHeader("Authorization", "Bearer " + token))
        .map(started -> JsonObject.of("url", server.url().orElseThrow(), "token", token));
  }

  private Future<JsonObject> plainHeap(int count) {
    return Future.all(
            Stream.generate(() -> vertx.deployVerticle(new VerticleBase() {}))
                .limit(count)
                .toList())
        .compose(
            deployed -> {
              long with = EntityCaller.heap();
              return Future.all(deployed.<String>list().stream().map(vertx::undeploy).toList())
                  .map(gone -> JsonObject.of("bytes", (with - EntityCaller.heap()) / count));
            });
  }

  private static final class Entity extends VerticleBase implements Cart {
    @Override
    public Future<?> start() {
      EntityCaller.ACTIVE.incrementAndGet();
      return MeshContext.of(context).serve(Cart.class, this);
    }

    @Override
    public Future<?> stop() {
      EntityCaller.ACTIVE.decrementAndGet();
      return Future.succeededFuture();
    }

    @Override
    public Future<Trade> echo(Trade trade) {
      return Future.succeededFuture(trade);
    }

    @Override
    public Future<Long> pid() {
      return Future.succeededFuture(ProcessHandle.current().pid());
    }
  }
}
