package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.settings.EscapeAction;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.BodyHandler;
import io.vertx.kotlin.coroutines.VertxCoroutineKt;
import io.vertx.rxjava3.FlowableHelper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.CoroutineStart;
import kotlinx.coroutines.GlobalScope;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Bad input fails its own unit of work, and only a broken verticle restarts. */
@Tag("slow")
class IsolationTest {

  private static final String HOST = "127.0.0.1";
  private static final String ERROR = "500 Internal Server Error";
  private static final int BYSTANDERS = 20;
  private static final List<String> PLACES =
      List.of("handler", "timer", "worker", "reply", "all", "promise", "single");

  private final Vertx own = Vertx.vertx();
  private final Context clients = own.getOrCreateContext();
  private final int port = FreePorts.one();
  private final int tcpPort = FreePorts.one();
  private final HttpClient http = own.createHttpClient(new PoolOptions().setHttp1MaxSize(100));
  private final HttpClient http2 =
      own.createHttpClient(
          new HttpClientOptions()
              .setProtocolVersion(HttpVersion.HTTP_2)
              .setHttp2ClearTextUpgrade(false));
  private final WebSocketClient webSockets = own.createWebSocketClient();
  private final NetClient tcp = own.createNetClient();
  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger stops = new AtomicInteger();
  private final AtomicInteger thrown = new AtomicInteger();
  private final List<HttpServerRequest> held = new CopyOnWriteArrayList<>();
  private final List<WebSocket> openSockets = new ArrayList<>();
  private final List<Future<String>> slowRequests = new ArrayList<>();
  private volatile boolean injected;
  private ActorMesh supervised;

  enum Mode {
    PLAIN,
    FAIL,
    ISOLATE,
    ISOLATE_WORKER,
    DEPLOYED,
    DEPLOYED_WITH_INJECTED_VERTX
  }

  private final class Web extends VerticleBase {

    @Override
    public Future<?> start() {
      if (injected) {
        vertx = own;
      }
      vertx.eventBus().<String>consumer("throw", message -> throwIn(message.body()));
      vertx.eventBus().<String>consumer(inbox(), message -> throwIn(message.body()));
      vertx.eventBus().consumer("echo", message -> message.reply(message.body()));
      var unused =
          FlowableHelper.toFlowable(vertx.eventBus().<String>consumer("stream"))
              .subscribe(message -> message.reply(message.body().equals("bad") ? fail() : "ok"));
      Router router = Router.router(vertx);
      router.post("/ok").handler(BodyHandler.create(false)).handler(routed -> routed.end("ok"));
      return Future.all(
              vertx
                  .createHttpServer()
                  .requestHandler(request -> serve(request, router))
                  .webSocketHandshakeHandler(
                      handshake -> {
                        if (handshake.path().equals("/bad")) {
                          fail();
                        }
                        handshake.accept();
                      })
                  .webSocketHandler(
                      socket -> socket.textMessageHandler(text -> onFrame(socket, text)))
                  .listen(port, HOST),
              vertx
                  .createNetServer()
                  .connectHandler(socket -> socket.handler(data -> throwIn(data.toString())))
                  .listen(tcpPort, HOST))
          .onSuccess(listening -> starts.incrementAndGet());
    }

    @Override
    public Future<?> stop() {
      return Future.succeededFuture(stops.incrementAndGet());
    }

    private String inbox() {
      return config().containsKey("mesh") ? MeshContext.of(context).inbox() : "inbox";
    }

    private void serve(HttpServerRequest request, Router router) {
      switch (request.path()) {
        case "/ok" -> router.handle(request);
        case "/param" -> request.response().end(request.getParam("q"));
        case "/slow" -> held.add(request);
        case "/json" ->
            request.bodyHandler(body -> request.response().end(body.toJsonObject().encode()));
        case "/partial" ->
            request.response().setChunked(true).write("half").onSuccess(sent -> fail());
        default -> {
          request.pause().response().putHeader("content-length", "1000");
          throwIn(request.path().substring(1));
        }
      }
    }

    private void onFrame(WebSocket socket, String text) {
      if (text.equals("ping")) {
        socket.writeTextMessage("pong");
      } else {
        throwIn(text);
      }
    }

    private void throwIn(String place) {
      switch (place) {
        case "timer" -> vertx.setTimer(1, id -> fail());
        case "worker" -> vertx.executeBlocking(() -> 1).onSuccess(result -> fail());
        case "reply" -> vertx.eventBus().request("echo", "").onSuccess(reply -> fail());
        case "all" -> Future.all(vertx.timer(1), vertx.timer(2)).onSuccess(both -> fail());
        case "promise" ->
            Future.future(due -> vertx.setTimer(1, due::complete)).onSuccess(id -> fail());
        case "single" -> {
          var unused = Single.just(1).subscribe(one -> fail());
        }
        case "coroutine" ->
            BuildersKt.launch(
                GlobalScope.INSTANCE,
                VertxCoroutineKt.dispatcher(vertx.getOrCreateContext()),
                CoroutineStart.DEFAULT,
                (scope, continuation) -> fail());
        case "tick" ->
            vertx.setPeriodic(
                1,
                id -> {
                  vertx.cancelTimer(id);
                  throwIn("timer");
                });
        case "feed" ->
            context.runOnContext(
                turn ->
                    webSockets
                        .connect(port, HOST, "/")
                        .onSuccess(
                            feed ->
                                feed.textMessageHandler(text -> fail()).writeTextMessage("ping")));
        case "no unit" -> context.runOnContext(turn -> fail());
        case "reported" -> MeshContext.of(context).fail(new IllegalStateException("broken"));
        default -> fail();
      }
    }

    private String fail() {
      thrown.incrementAndGet();
      throw new IllegalStateException("secret");
    }
  }

  @AfterEach
  void close() {
    own.close().await();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FAIL")
  void badInputCostsOtherClientsNothing(Mode mode) {
    deploy(mode);
    openBystanders();
    NetSocket socket = result(tcp.connect(tcpPort, HOST));
    List<Future<String>> requests = new ArrayList<>();
    List<Future<?>> messages = new ArrayList<>();

    for (String place : PLACES) {
      provoke(() -> requests.add(post(http, "/" + place)));
      provoke(() -> requests.add(post(http2, "/" + place)));
      provoke(() -> messages.add(own.eventBus().request("throw", place)));
      provoke(() -> openSockets.get(0).writeTextMessage(place));
      // The later callbacks of an injected TCP server belong to no unit.
      provoke(() -> socket.write(injected ? "handler" : place));
    }
    provoke(() -> requests.add(post(http, "/coroutine")));
    provoke(() -> own.eventBus().send("throw", "tick"));
    provoke(() -> own.eventBus().send("throw", "feed"));

    if (mode == Mode.PLAIN) {
      assertThat(requests).noneMatch(Future::isComplete);
    } else {
      assertThat(requests).map(IsolationTest::result).containsOnly(ERROR);
      assertThat(messages)
          .map(reply -> ((ReplyException) failure(reply)).failureType())
          .containsOnly(ReplyFailure.RECIPIENT_FAILURE);
      assertThat(failure(webSockets.connect(port, HOST, "/bad"))).hasMessageContaining("500");
      assertThat(failure(post(http, "/partial"))).isNotNull();
      assertThat(failure(post(http2, "/partial"))).isNotNull();
    }
    assertBystandersAreServed();
  }

  @ParameterizedTest
  @EnumSource
  void inputThatVertxCannotDecodeFailsOnlyItsRequest(Mode mode) {
    own.exceptionHandler(failure -> thrown.incrementAndGet());
    deploy(mode);
    openBystanders();
    List<Future<String>> requests = new ArrayList<>();

    for (String uri : List.of("/ok?q=100%", "/ok?%zz", "/param?q=100%")) {
      provoke(() -> requests.add(post(http, uri)));
      provoke(() -> requests.add(post(http2, uri)));
    }

    if (mode == Mode.PLAIN) {
      assertThat(requests).noneMatch(Future::isComplete);
    } else {
      assertThat(requests).map(IsolationTest::result).containsOnly(ERROR);
    }
    assertThat(result(post(http, "/ok?q=100"))).isEqualTo("200 ok");
    assertBystandersAreServed();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/handler", "/json", "/all", "/promise"})
  void exceptionOfTheApplicationStillRestartsUnderFail(String uri) {
    deploy(Mode.FAIL);

    post(http, uri);

    until(() -> starts.get() == 2);
  }

  @Test
  void isolatedExceptionFailsItsAskAndIsReported() {
    deploy(Mode.ISOLATE);
    List<MeshEvent> events = new CopyOnWriteArrayList<>();
    result(supervised.subscribe(events::add));

    for (String place : PLACES) {
      assertThat(failure(supervised.ask(0, place, String.class))).hasMessageContaining("secret");
    }

    until(() -> events.stream().anyMatch(event -> event.kind() == MeshEvent.Kind.THREW));
    assertThat(starts).hasValue(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"ISOLATE", "DEPLOYED"})
  void brokenVerticleRestarts(Mode mode) {
    deploy(mode);

    // A deployed verticle needs evidence, which an exception outside of all units is not.
    for (String fault :
        mode == Mode.DEPLOYED ? List.of("reported") : List.of("no unit", "reported")) {
      int before = starts.get();
      own.eventBus().send("throw", fault);
      awaitReplacementOf(before);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ISOLATE", "ISOLATE_WORKER", "DEPLOYED"})
  void deadStreamHeals(Mode mode) {
    deploy(mode);

    for (int round = 1; round <= 3; round++) {
      int before = starts.get();
      assertThat(failure(own.eventBus().request("stream", "bad"))).hasMessageContaining("secret");
      awaitReplacementOf(before);
      assertThat(result(own.eventBus().request("stream", "good")).body()).isEqualTo("ok");
    }
  }

  @Test
  void deadStreamStaysDeadOnPlainVertx() {
    deploy(Mode.PLAIN);

    provoke(() -> own.eventBus().send("stream", "bad"));
    result(own.eventBus().request("echo", ""));

    assertThat(failure(own.eventBus().request("stream", "good")))
        .hasMessageContaining("No handlers");
  }

  private void deploy(Mode mode) {
    injected = mode == Mode.DEPLOYED_WITH_INJECTED_VERTX;
    ActorSpec spec = ActorSpec.of("web", Web::new);
    Future<?> deployed =
        switch (mode) {
          case PLAIN -> own.deployVerticle(new Web());
          case FAIL -> supervise(spec);
          case ISOLATE -> supervise(spec.onEscape(EscapeAction.ISOLATE));
          case ISOLATE_WORKER ->
              supervise(spec.onEscape(EscapeAction.ISOLATE).threading(Threading.WORKER));
          case DEPLOYED, DEPLOYED_WITH_INJECTED_VERTX -> Mesh.create(own).deployVerticle(Web::new);
        };
    result(deployed);
    until(() -> starts.get() == 1);
  }

  private Future<?> supervise(ActorSpec spec) {
    supervised = result(Mesh.create(own).supervise(spec));
    return supervised.running();
  }

  /** With start-first, the predecessor still gets messages when the successor's start() ends. */
  private void awaitReplacementOf(int instance) {
    until(() -> starts.get() > instance && stops.get() >= instance);
  }

  private void openBystanders() {
    for (int client = 0; client < BYSTANDERS; client++) {
      openSockets.add(result(webSockets.connect(port, HOST, "/")));
      slowRequests.add(post(client % 2 == 0 ? http : http2, "/slow"));
    }
    until(() -> held.size() == BYSTANDERS);
  }

  private void assertBystandersAreServed() {
    AtomicInteger pongs = new AtomicInteger();
    openSockets.forEach(
        socket ->
            socket.textMessageHandler(pong -> pongs.incrementAndGet()).writeTextMessage("ping"));
    held.forEach(request -> request.response().end("slow"));
    assertThat(slowRequests).map(IsolationTest::result).containsOnly("200 slow");
    until(() -> pongs.get() == BYSTANDERS);
    assertThat(starts).hasValue(1);
  }

  private void provoke(Runnable badInput) {
    int before = thrown.get();
    badInput.run();
    until(() -> thrown.get() > before);
  }

  private Future<String> post(HttpClient client, String uri) {
    Promise<String> answer = Promise.promise();
    clients.runOnContext(
        turn ->
            client
                .request(HttpMethod.POST, port, HOST, uri)
                .compose(
                    request ->
                        request
                            .putHeader("content-type", "application/x-www-form-urlencoded")
                            .send("a=b"))
                .compose(
                    response -> response.body().map(body -> response.statusCode() + " " + body))
                .onComplete(answer));
    return answer.future();
  }

  private static <T> T result(Future<T> future) {
    until(future::isComplete);
    return future.await();
  }

  private static Throwable failure(Future<?> future) {
    until(future::isComplete);
    return future.cause();
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .until(condition);
  }
}
