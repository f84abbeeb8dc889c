package ledger;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.http.MeshRouter;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import ledger.Entry.Kind;

/** A singleton, a job and an HTTP server that need no {@link Broker}, and their callers. */
public final class Bystanders {

  public static final String SINGLETON = "billing";
  public static final String JOB = "purge";
  public static final String SERVER = "web";
  public static final String PAGE = "page";
  public static final String LIVENESS = "liveness";
  public static final List<String> ALL = List.of(SINGLETON, JOB, SERVER, PAGE, LIVENESS);
  public static final Duration JOB_INTERVAL = Duration.ofSeconds(2);

  private static final int PORT = 8080;

  private final Mesh mesh;
  private final Vertx vertx;
  private final Ledger ledger;
  private final HttpClient client;
  private final ActorMesh singleton;
  private volatile boolean loaded;

  /** Blocks until they are declared. */
  Bystanders(Mesh mesh, Ledger ledger) {
    this.mesh = mesh;
    this.vertx = mesh.vertx();
    this.ledger = ledger;
    this.client = vertx.createHttpClient();
    this.singleton = mesh.singleton(SINGLETON, Echo::new).await();
    mesh.supervise(SERVER, Server::new).compose(ActorMesh::running).await();
    mesh.schedule(
            JOB,
            JOB_INTERVAL,
            run -> {
              ledger.write(Kind.DONE, JOB, run.plannedTime().toString());
              return Future.succeededFuture();
            })
        .await();
  }

  void load() {
    loaded = true;
    repeat(SINGLETON, 100, () -> singleton.ask(0, "ping", String.class));
    repeat(SERVER, 100, () -> get("/"));
    repeat(LIVENESS, 250, () -> Future.future(mesh.liveness()));
  }

  /** Sends the request that an open page repeats. */
  void openPage() {
    repeat(PAGE, 1_000, () -> get("/mesh/api/v1/application?filter="));
  }

  void unload() {
    loaded = false;
  }

  private void repeat(String subject, long pauseMillis, Supplier<Future<?>> call) {
    if (loaded) {
      call.get()
          .onSuccess(answer -> ledger.write(Kind.ANSWERED, subject, ""))
          .onFailure(failure -> ledger.write(Kind.FAILED, subject, failure.toString()))
          .onComplete(
              done -> vertx.setTimer(pauseMillis, due -> repeat(subject, pauseMillis, call)));
    }
  }

  private Future<?> get(String path) {
    return client
        .request(HttpMethod.GET, PORT, "127.0.0.1", path)
        .compose(
            request ->
                request
                    .send()
                    .expecting(HttpResponseExpectation.SC_OK)
                    .compose(HttpClientResponse::body));
  }

  private final class Echo extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext own = MeshContext.of(context);
      ledger.write(Kind.STARTED, SINGLETON, 0, own.fencingToken(), "");
      return this.vertx
          .eventBus()
          .localConsumer(own.inbox(), message -> message.reply(message.body()))
          .completion();
    }
  }

  private final class Server extends VerticleBase {
    @Override
    public Future<?> start() {
      ledger.write(Kind.HEALTHY, SERVER, "it starts");
      Router router = Router.router(this.vertx);
      router.route("/mesh/*").subRouter(MeshRouter.create(mesh, RoutingContext::next));
      router.get("/").handler(request -> request.end("hello"));
      return this.vertx.createHttpServer().requestHandler(router).listen(PORT, "127.0.0.1");
    }
  }
}
