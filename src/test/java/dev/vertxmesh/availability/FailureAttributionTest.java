package dev.vertxmesh.availability;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.MeshEvent;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.net.NetClient;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which failures are attributed to a message or a request, and therefore have no back-off. */
@Tag("slow")
class FailureAttributionTest {

  private static final String LOOPBACK = "127.0.0.1";

  private static Vertx vertx;
  private static HttpClient http;
  private static WebSocketClient webSockets;
  private static NetClient tcp;

  private final int httpPort = FreePorts.firstOf(2);
  private final int tcpPort = httpPort + 1;
  private final Promise<Void> background = Promise.promise();

  /** Fails at the place that its input names. */
  private final class Fragile extends VerticleBase {
    private Future<?> connected;
    private boolean broken;

    @Override
    public Future<?> start() {
      connected = vertx.timer(1);
      vertx.setPeriodic(
          10,
          tick -> {
            if (broken) {
              crash();
            }
          });
      vertx.eventBus().localConsumer(MeshContext.of(context).inbox(), this::onMessage);
      vertx.eventBus().localConsumer("fragile" + httpPort, this::onMessage);
      if (!background.future().isComplete()) {
        background.future().onSuccess(done -> context.runOnContext(turn -> crash()));
      }
      return Future.all(
          connected,
          vertx
              .createHttpServer()
              .requestHandler(request -> request.body().onSuccess(body -> failIn(body.toString())))
              .webSocketHandler(socket -> socket.textMessageHandler(text -> failIn(text)))
              .listen(httpPort, LOOPBACK),
          vertx
              .createNetServer()
              .connectHandler(socket -> socket.handler(bytes -> failIn(bytes.toString())))
              .listen(tcpPort, LOOPBACK));
    }

    private void onMessage(Message<String> message) {
      if (message.body().equals("nowhere")) {
        message.reply("");
      } else {
        failIn(message.body());
      }
    }

    private void failIn(String place) {
      switch (place) {
        case "handler" -> crash();
        case "setTimer" -> vertx.setTimer(1, fired -> crash());
        case "timer" -> vertx.timer(1).onSuccess(fired -> crash());
        case "blocking" -> vertx.executeBlocking(() -> 1).onSuccess(done -> crash());
        case "reply" -> vertx.eventBus().request("echo", "").onSuccess(reply -> crash());
        case "shared" -> connected.onSuccess(connection -> crash());
        case "context" -> context.runOnContext(turn -> crash());
        case "report" ->
            vertx.setTimer(
                1, fired -> MeshContext.of(context).fail(new IllegalStateException("bad")));
        case "own timer" ->
            context.runOnContext(turn -> vertx.timer(1).onSuccess(fired -> crash()));
        case "own setTimer" -> context.runOnContext(turn -> vertx.setTimer(1, fired -> crash()));
        case "periodic" -> broken = true;
        default -> throw new AssertionError(place);
      }
    }

    private void crash() {
      throw new IllegalStateException("bad");
    }
  }

  @BeforeAll
  static void start() {
    vertx = Vertx.vertx();
    http = vertx.createHttpClient();
    webSockets = vertx.createWebSocketClient();
    tcp = vertx.createNetClient();
    vertx.eventBus().consumer("echo", message -> message.reply("")).completion().await();
  }

  @AfterAll
  static void close() {
    vertx.close().await();
  }

  @ParameterizedTest
  @CsvSource({
    "message, handler, EVENT_LOOP, true",
    "message, handler, WORKER, true",
    "message, setTimer, EVENT_LOOP, true",
    "message, timer, EVENT_LOOP, true",
    "message, blocking, EVENT_LOOP, true",
    "message, reply, EVENT_LOOP, true",
    "message, shared, EVENT_LOOP, true",
    "message, context, EVENT_LOOP, true",
    "message, report, EVENT_LOOP, true",
    "message, periodic, EVENT_LOOP, false",
    "message, own timer, EVENT_LOOP, false",
    "message, own setTimer, WORKER, false",
    "none, context, EVENT_LOOP, false",
    "cast, setTimer, EVENT_LOOP, true",
    "request, context, EVENT_LOOP, true",
    "http, context, EVENT_LOOP, true",
    "http, handler, EVENT_LOOP, true",
    "http, setTimer, WORKER, true",
    "http, reply, EVENT_LOOP, true",
    "websocket, handler, EVENT_LOOP, true",
    "websocket, setTimer, EVENT_LOOP, true",
    "tcp, handler, EVENT_LOOP, true"
  })
  void causeSaysWhetherInputHasCausedIt(
      String input, String place, Threading threading, boolean byInput) throws TimeoutException {
    ActorSpec spec = ActorSpec.of("fragile" + httpPort, Fragile::new).threading(threading);
    ActorMesh actor = Mesh.create(vertx).supervise(spec).await();
    Promise<MeshEvent> failure = Promise.promise();
    actor.onFailure(failure::tryComplete).await();

    switch (input) {
      case "message" -> actor.ask(0, place);
      case "cast" -> actor.cast(0, place);
      case "request" -> vertx.eventBus().request("fragile" + httpPort, place);
      case "none" -> {
        actor.ask(0, "nowhere").await();
        background.complete();
      }
      case "http" -> http.request(HttpMethod.POST, httpPort, LOOPBACK, "/").await().send(place);
      case "websocket" ->
          webSockets.connect(httpPort, LOOPBACK, "/").await().writeTextMessage(place);
      default -> tcp.connect(tcpPort, LOOPBACK).await().write(place);
    }

    MeshEvent event = failure.future().await(30, SECONDS);
    actor.stop("the test is over").await();
    assertThat(event.cause().message()).endsWith("bad");
    assertThat(event.cause().isByInput()).isEqualTo(byInput);
  }
}
