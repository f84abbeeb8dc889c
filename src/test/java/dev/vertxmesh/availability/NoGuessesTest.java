package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.availability.Scripted.Instance;
import dev.vertxmesh.availability.Scripted.Way;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Timer;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.ContextInternal;
import io.vertx.kotlin.coroutines.VertxCoroutineKt;
import io.vertx.rxjava3.FlowableHelper;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.CoroutineStart;
import kotlinx.coroutines.GlobalScope;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.slf4j.LoggerFactory;

/** {@code Mesh.deployVerticle} touches only what is its own, and restarts only on evidence. */
@Tag("slow")
@Timeout(90)
class NoGuessesTest {

  private static final long HOUR_MS = 3_600_000;

  @AutoClose private final Scripted app = new Scripted();
  private final Vertx vertx = app.vertx;
  private final int port = FreePorts.one();
  private final AtomicInteger thrown = new AtomicInteger();

  @ParameterizedTest
  @EnumSource
  void undeploymentFailsNoFuture(Way way) {
    Promise<Void> config = Promise.promise();
    List<Timer> timers = new CopyOnWriteArrayList<>();
    String id =
        app.deploy(
            way,
            web -> {
              web.own().setTimer(HOUR_MS, due -> config.complete());
              timers.add(web.own().timer(500));
              return Future.succeededFuture();
            });

    vertx.undeploy(id).await();

    timers.get(0).await();
    assertThat(config.future().isComplete()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = "PLAIN", mode = Mode.EXCLUDE)
  void restartFailsOnlyThePromisesOfOneShotTimers(Way way) {
    Future<Void> config = Promise.<Void>promise().future();
    Promise<Void> ofPeriodic = Promise.promise();
    Promise<Void> ofOneShot = Promise.promise();
    app.deploy(
        way,
        web -> {
          web.own().setPeriodic(100, due -> config.isComplete());
          web.own().setTimer(HOUR_MS, due -> config.isComplete());
          web.own().setPeriodic(HOUR_MS, due -> ofPeriodic.tryComplete());
          return Future.succeededFuture(web.own().setTimer(HOUR_MS, due -> ofOneShot.complete()));
        });

    app.restart();

    await().until(ofOneShot.future()::failed);
    assertThat(List.of(config, ofPeriodic.future())).noneMatch(Future::isComplete);
  }

  @ParameterizedTest
  @EnumSource
  void timerKeepsNoAnsweredInput(Way way) throws IOException {
    Queue<WeakReference<Object>> inputs = new ConcurrentLinkedQueue<>();
    Consumer<Object> received = input -> inputs.add(new WeakReference<>(input));
    app.deploy(
        way,
        web -> {
          Runnable timer = () -> web.own().setTimer(HOUR_MS, due -> {});
          web.own()
              .eventBus()
              .localConsumer(
                  "upload",
                  message -> {
                    received.accept(message.body());
                    message.reply("");
                    timer.run();
                  });
          return listen(
              web,
              request ->
                  request
                      .body()
                      .onSuccess(body -> List.of(request, body).forEach(received))
                      .compose(body -> request.response().end(""))
                      .onSuccess(sent -> timer.run()));
        });
    String upload = "x".repeat(100_000);
    try (EchoClient client = new EchoClient(port)) {
      for (int count = 0; count < 300; count++) {
        client.post(upload);
        vertx.eventBus().request("upload", Buffer.buffer(upload)).await();
      }
      assertThat(inputs).hasSize(3 * 300);
      // The connection and the consumer may each keep their latest input.
      await()
          .untilAsserted(
              () -> {
                System.gc();
                assertThat(inputs.stream().filter(input -> !input.refersTo(null)).count())
                    .isLessThanOrEqualTo(3);
              });
    }
  }

  @ParameterizedTest
  @EnumSource
  void exceptionOnASharedFutureSparesTheRequestThatHasCreatedIt(Way way) throws IOException {
    Map<String, Future<Void>> cache = new ConcurrentHashMap<>();
    List<Promise<Void>> loading = new CopyOnWriteArrayList<>();
    AtomicInteger waiting = new AtomicInteger();
    app.deploy(
        way,
        web ->
            listen(
                web,
                request -> {
                  ContextInternal own = (ContextInternal) Vertx.currentContext();
                  Future<Void> shared =
                      cache.computeIfAbsent("", absent -> own.future(loading::add));
                  if (waiting.get() == 0) {
                    shared.onSuccess(
                        loaded -> own.setTimer(20, due -> request.response().end("good")));
                  } else {
                    shared.onSuccess(loaded -> fail());
                  }
                  waiting.incrementAndGet();
                }));
    try (EchoClient good = new EchoClient(port);
        EchoClient bad = new EchoClient(port)) {
      good.write(EchoClient.request(""));
      await().until(() -> waiting.get() == 1);
      bad.write(EchoClient.request(""));
      await().until(() -> waiting.get() == 2);

      loading.get(0).complete();

      assertThat(good.response()).isEqualTo("good");
      assertThat(thrown).hasValue(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"future of start", "timer after it", "context", "coroutine", "rearmed timer"})
  void exceptionThatProvesNothingRestartsNothing(String place) {
    app.deploy(
        Way.MESH,
        web -> {
          Future<?> started = web.own().timer(1);
          Handler<Void> provoke =
              switch (place) {
                case "future of start" -> none -> started.onSuccess(done -> fail());
                case "timer after it" ->
                    none -> started.onSuccess(done -> web.own().setTimer(1, due -> fail()));
                case "context" -> none -> web.context().runOnContext(turn -> fail());
                case "coroutine" -> none -> launchFailingCoroutine(web.context());
                default -> none -> {};
              };
          if (place.equals("rearmed timer")) {
            poll(web, true);
          }
          web.own().eventBus().localConsumer("provoke", message -> provoke.handle(null));
          return started;
        });

    vertx.eventBus().request("provoke", "");

    await().dontCatchUncaughtExceptions().until(() -> thrown.get() > 0);
    app.assertNoRestart();
  }

  private void launchFailingCoroutine(Context context) {
    BuildersKt.launch(
        GlobalScope.INSTANCE,
        VertxCoroutineKt.dispatcher(context),
        CoroutineStart.DEFAULT,
        (scope, continuation) -> fail());
  }

  @ParameterizedTest
  @CsvSource({
    "MESH, false",
    "MESH, true",
    "MESH_WITH_INJECTED_VERTX, false",
    "MESH_WITH_INJECTED_VERTX, true"
  })
  void deadChainOfTimersRestarts(Way way, boolean asFuture) {
    app.deploy(
        way,
        web -> {
          web.own().setTimer(HOUR_MS, due -> {});
          if (web.number == 1 && asFuture) {
            web.own().timer(200).compose(due -> web.own().timer(5)).onSuccess(due -> fail());
          } else if (web.number == 1) {
            web.own().setTimer(200, due -> poll(web, false));
          }
          return Future.succeededFuture();
        });

    await().until(() -> app.stops.get() == 1);
    assertThat(app.starts).hasValue(2);
  }

  private void poll(Instance web, boolean rearmsFirst) {
    web.own()
        .setTimer(
            100,
            due -> {
              if (rearmsFirst) {
                poll(web, true);
              }
              fail();
            });
  }

  @Test
  void streamThatDiesRightAfterTheStartIsHealedWithoutBeingAskedFor() {
    Mesh.create(vertx)
        .deployVerticle(
            () ->
                app
                .new Instance(
                    Way.MESH,
                    web ->
                        Future.succeededFuture(
                            FlowableHelper.toFlowable(web.own().eventBus().<String>consumer("rx"))
                                .subscribe(
                                    message -> message.reply(Integer.parseInt(message.body()))))))
        .await();

    vertx.eventBus().send("rx", "bad");
    await().dontCatchUncaughtExceptions().until(() -> app.stops.get() == 1);
    assertThat(vertx.eventBus().request("rx", "7").await().body()).isEqualTo(7);
  }

  @ParameterizedTest
  @EnumSource
  void handledFailureToListenRestartsNothing(Way way) throws IOException {
    try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      app.deploy(way, web -> listen(web, request -> {}).otherwiseEmpty());

      app.assertNoRestart();
      assertThat(taken.isBound()).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void exceptionAfterTheUndeploymentIsLogged(Way way) {
    List<Promise<Void>> pending = new CopyOnWriteArrayList<>();
    String id =
        app.deploy(
            way,
            web -> {
              ((ContextInternal) web.context())
                  .<Void>future(pending::add)
                  .onSuccess(done -> fail());
              return Future.succeededFuture();
            });
    vertx.undeploy(id).await();
    List<String> logged = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getThrowableProxy() != null) {
              logged.add(event.getLevel() + " " + event.getThrowableProxy().getMessage());
            }
          }
        };
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    appender.start();
    root.addAppender(appender);
    try {
      pending.get(0).complete();
      await().until(() -> logged.contains("ERROR planted"));
    } finally {
      root.detachAppender(appender);
    }
  }

  @ParameterizedTest
  @EnumSource
  void handlerOfASocketSeesTheLocalsOfItsVerticle(Way way) throws IOException {
    app.deploy(
        way,
        web -> {
          ContextInternal.LOCAL_MAP.get(web.context(), ConcurrentHashMap::new).put("tenant", "a");
          return web.own()
              .createNetServer()
              .connectHandler(
                  socket ->
                      socket.handler(
                          data ->
                              socket.write(
                                  ContextInternal.LOCAL_MAP.get(Vertx.currentContext()) + "\n")))
              .listen(port, Echo.HOST);
        });

    try (EchoClient client = new EchoClient(port)) {
      client.write("?");
      assertThat(client.line()).isEqualTo("{tenant=a}");
    }
  }

  @Test
  void lambdaGetsTheCurrentContext() {
    Promise<Boolean> same = Promise.promise();

    Mesh.create(vertx)
        .deployVerticle(
            () ->
                context ->
                    Future.succeededFuture(same.tryComplete(context == Vertx.currentContext())))
        .await();

    assertThat(same.future().result()).isTrue();
  }

  private Future<?> listen(Instance web, Handler<HttpServerRequest> handler) {
    return web.own().createHttpServer().requestHandler(handler).listen(port, Echo.HOST);
  }

  private Object fail() {
    thrown.incrementAndGet();
    throw new IllegalStateException("planted");
  }
}
