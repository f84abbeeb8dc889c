package dev.vertxmesh.proc;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors.Threading;
import examples.MutinyErrors;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageConsumerOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.internal.eventbus.EventBusInternal;
import io.vertx.core.net.NetClient;
import io.vertx.ext.web.Router;
import io.vertx.kotlin.coroutines.VertxCoroutineKt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.CoroutineStart;
import kotlinx.coroutines.GlobalScope;
import org.awaitility.Awaitility;

/** Each place where the code of a verticle can throw or hang, by the rows of the manual. */
final class PlantedFaults {

  private static final String ADDRESS = "orders";
  private static final String LOOPBACK = "127.0.0.1";
  private static final String UNNOTICED = "still running after the fault";

  enum Outcome {
    FAILS("the verticle fails"),
    TIMES_OUT("the verticle times out"),
    WARNING("a `STALLED` event with the stack"),
    UNDETECTED("not detected");

    final String text;

    Outcome(String text) {
      this.text = text;
    }
  }

  record Row(String text, Outcome outcome, Set<Threading> threadings, List<Fault> faults) {

    Row only(Threading threading) {
      return new Row(text, outcome, Set.of(threading), faults);
    }
  }

  record Fault(String name, Consumer<Site> plant) {}

  static final List<Row> TABLE =
      List.of(
          row(
              "an exception in `start()` or `stop()`",
              Outcome.FAILS,
              new Fault("start", at -> at.fail()),
              new Fault("stop", Site::failInStop)),
          row(
              "an exception in a consumer, a timer, a server's handler or a future's callback",
              Outcome.FAILS,
              new Fault("consumer", at -> at.consume(at.vertx())),
              new Fault(
                  "replaced handler", at -> at.consumer().handler(first -> {}).handler(at::fail)),
              new Fault("body stream", at -> at.consumer().bodyStream().handler(at::fail)),
              new Fault("processor", at -> at.consumer().processor(at::fail)),
              new Fault(
                  "consumer with a context",
                  at ->
                      ((EventBusInternal) at.vertx().eventBus())
                          .consumer(at.context(), new MessageConsumerOptions().setAddress(ADDRESS))
                          .handler(at::fail)),
              new Fault("timer", at -> at.vertx().setTimer(1, at::fail)),
              new Fault("periodic timer", at -> at.vertx().setPeriodic(10, at::fail)),
              new Fault("runOnContext", at -> at.context().runOnContext(at::fail)),
              new Fault(
                  "HTTP request",
                  at -> at.request(at.vertx().createHttpServer().requestHandler(at::fail))),
              new Fault(
                  "TCP connection",
                  at ->
                      at.vertx()
                          .createNetServer()
                          .connectHandler(at::fail)
                          .listen(0, LOOPBACK)
                          .onSuccess(server -> at.connect(server.actualPort()))),
              new Fault(
                  "after a request",
                  at -> at.vertx().eventBus().request("nobody", 1).onComplete(reply -> at.fail())),
              new Fault(
                  "after executeBlocking",
                  at -> at.vertx().executeBlocking(() -> 1).onSuccess(at::fail)),
              new Fault(
                  "after deploying by name",
                  at -> at.vertx().deployVerticle(Idle.class.getName()).onSuccess(at::fail)),
              new Fault(
                  "after deploying with a timeout",
                  at ->
                      at.vertx()
                          .deployVerticle(Idle.class, new DeploymentOptions())
                          .timeout(1, TimeUnit.MINUTES)
                          .onSuccess(at::fail))),
          row(
              "the same in a child verticle, or through an injected `Vertx`, `EventBus` or `context.owner()`",
              Outcome.FAILS,
              new Fault("child", at -> deploy(at.vertx(), new DeploymentOptions(), at::consume)),
              new Fault(
                  "grandchild",
                  at ->
                      deploy(
                          at.vertx(),
                          new DeploymentOptions(),
                          child -> deploy(child, worker(), at::consume))),
              new Fault("injected consumer", at -> at.consume(at.injected())),
              new Fault("consumer on the owner", at -> at.consume(at.context().owner())),
              new Fault("injected timer", at -> at.injected().setTimer(1, at::fail)),
              new Fault(
                  "injected server",
                  at -> at.request(at.injected().createHttpServer().requestHandler(at::fail))),
              new Fault(
                  "injected child",
                  at ->
                      deploy(
                          at.injected(),
                          new DeploymentOptions(),
                          child -> at.consume(at.injected())))),
          row(
              "an exception in the only callback of a future without a context, such as `Future.all(…)` or `Promise.promise()`",
              Outcome.FAILS,
              new Fault("Future.all", at -> Future.all(at.later(), at.later()).onSuccess(at::fail)),
              new Fault("promise", at -> at.later().onSuccess(at::fail))),
          row(
              "the same if that future has several callbacks, such as `onSuccess` and `onFailure`: Vert.x discards it",
              Outcome.UNDETECTED,
              new Fault(
                  "two callbacks", at -> at.later().onSuccess(at::fail).onFailure(never -> {}))),
          row(
              "an unhandled error of RxJava or of a Kotlin coroutine, on the verticle's context",
              Outcome.FAILS,
              new Fault("RxJava consumer", Site::subscribeWithRx),
              new Fault(
                  "RxJava operator",
                  at -> at.rx().rxExecuteBlocking(() -> 1).map(at::fail).subscribe()),
              new Fault(
                  "Kotlin launch",
                  at ->
                      BuildersKt.launch(
                          GlobalScope.INSTANCE,
                          VertxCoroutineKt.dispatcher(at.context()),
                          CoroutineStart.DEFAULT,
                          (scope, continuation) -> at.fail()))),
          row(
              "an exception in a Mutiny subscriber, if you forward dropped exceptions",
              Outcome.FAILS,
              new Fault(
                  "forwarded Mutiny subscriber",
                  at -> {
                    MutinyErrors.forward();
                    at.subscribeWithMutiny();
                  })),
          row(
                  "a handler blocks an event loop for `mesh.hang-timeout`, also in a child verticle",
                  Outcome.TIMES_OUT,
                  new Fault("blocked event loop", at -> at.consumer().handler(at::hang)),
                  new Fault(
                      "blocked child",
                      at ->
                          deploy(
                              at.injected(),
                              new DeploymentOptions(),
                              child -> child.setTimer(1, at::hang))))
              .only(Threading.EVENT_LOOP),
          row(
                  "a handler of a worker verticle exceeds its time limit",
                  Outcome.TIMES_OUT,
                  new Fault("blocked worker", at -> at.consumer().handler(at::hang)))
              .only(Threading.WORKER),
          row(
                  "a handler blocks its virtual thread, other than in `await()`, and the verticle has no time limit",
                  Outcome.WARNING,
                  new Fault("blocked virtual thread", at -> at.consumer().handler(at::hang)))
              .only(Threading.VIRTUAL_THREAD),
          row(
              "a child worker or `executeBlocking` exceeds the maximum execute time of its worker pool",
              Outcome.WARNING,
              new Fault(
                  "blocked child worker",
                  at ->
                      deploy(
                          at.vertx(),
                          withSmallPool(worker()),
                          child -> child.setTimer(1, at::hang))),
              new Fault(
                  "executeBlocking",
                  at ->
                      deploy(
                          at.vertx(),
                          withSmallPool(new DeploymentOptions()),
                          child -> child.executeBlocking(() -> at.hang(child)))),
              new Fault(
                  "worker executor",
                  at ->
                      at.vertx()
                          .createSharedWorkerExecutor("jobs", 1, 100, TimeUnit.MILLISECONDS)
                          .executeBlocking(() -> at.hang(at)))),
          row(
              "a failed future that nobody handles, as after an exception in `map` or `executeBlocking`",
              Outcome.UNDETECTED,
              new Fault("map", at -> at.vertx().timer(1).map(fired -> at.fail())),
              new Fault(
                  "exception in executeBlocking",
                  at ->
                      at.vertx()
                          .executeBlocking(Site::planted)
                          .onComplete(done -> at.confirmLater()))),
          row(
              "an exception that a `Router`, Mutiny or your own `context.exceptionHandler` handles",
              Outcome.UNDETECTED,
              new Fault("route", Site::failInRoute),
              new Fault("Mutiny subscriber", Site::subscribeWithMutiny),
              new Fault(
                  "own exception handler",
                  at -> at.context().exceptionHandler(handled -> {}).runOnContext(at::fail))),
          row(
              "an exception on a thread of your own",
              Outcome.UNDETECTED,
              new Fault("own thread", Site::failOnOwnThread)));

  private PlantedFaults() {}

  private static Row row(String text, Outcome outcome, Fault... faults) {
    return new Row(text, outcome, EnumSet.allOf(Threading.class), List.of(faults));
  }

  /** Plants the faults on virtual threads, and writes their outcomes to the given file. */
  public static void main(String[] arguments) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Row row : TABLE) {
      if (row.threadings().contains(Threading.VIRTUAL_THREAD)) {
        row.faults()
            .forEach(
                fault ->
                    lines.add(fault.name() + ": " + observe(row, fault, Threading.VIRTUAL_THREAD)));
      }
    }
    Files.write(Path.of(arguments[0]), lines);
  }

  /** Runs the fault in a new proc, and returns what the controller learns. */
  static Outcome observe(Row row, Fault fault, Threading threading) {
    boolean hangs = row.outcome() == Outcome.TIMES_OUT || row.outcome() == Outcome.WARNING;
    ProcBench bench = ProcBench.foreign(Map.of("mesh.hang-timeout", hangs ? "3s" : "5m"));
    Blocking.hold();
    try {
      boolean confirm = row.outcome() == Outcome.UNDETECTED;
      bench.spawned(
          ScriptedActor.spawn(
              threading, actor -> fault.plant().accept(new Site(actor, bench.vertx, confirm))));
      bench.vertx.setPeriodic(20, tick -> bench.vertx.eventBus().send(ADDRESS, "order"));
      return Awaitility.await(fault.name())
          .dontCatchUncaughtExceptions()
          .atMost(ProcBench.PATIENCE)
          .until(() -> firstOutcome(bench), Optional::isPresent)
          .orElseThrow();
    } finally {
      Blocking.letGo();
      bench.close();
      Infrastructure.resetDroppedExceptionHandler();
    }
  }

  private static Optional<Outcome> firstOutcome(ProcBench bench) {
    return bench.reports.stream()
        .flatMap(report -> report.states().stream())
        .flatMap(rank -> rank.state().event().stream())
        .flatMap(event -> outcomeOf(event).stream())
        .findFirst();
  }

  /** An event counts only if it shows the planted exception, or the place of the hang. */
  private static Optional<Outcome> outcomeOf(MeshEvent event) {
    if (event.status() == Status.FAILED) {
      String message = event.cause().message();
      return message.contains(UNNOTICED)
          ? Optional.of(Outcome.UNDETECTED)
          : Optional.of(Outcome.FAILS).filter(any -> message.contains("planted"));
    }
    return event
        .cause()
        .thrown()
        .filter(thrown -> thrown.stack().toString().contains("Site.hang"))
        .map(any -> event.kind() == MeshEvent.Kind.STALLED ? Outcome.WARNING : Outcome.TIMES_OUT);
  }

  private static DeploymentOptions worker() {
    return new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER);
  }

  private static DeploymentOptions withSmallPool(DeploymentOptions options) {
    return options
        .setWorkerPoolName("jobs")
        .setMaxWorkerExecuteTime(1)
        .setMaxWorkerExecuteTimeUnit(TimeUnit.SECONDS);
  }

  private static void deploy(Vertx parent, DeploymentOptions options, Consumer<Vertx> script) {
    parent.deployVerticle(
        new VerticleBase() {
          @Override
          public Future<?> start() {
            script.accept(vertx);
            return Future.succeededFuture();
          }
        },
        options);
  }

  public static final class Idle extends VerticleBase {}

  /**
   * The starting actor in which a fault is planted.
   *
   * @param confirm whether it reports a second failure after the fault. If the controller receives
   *     that one, the fault has gone unnoticed
   */
  record Site(ScriptedActor actor, Vertx injected, boolean confirm) {

    Vertx vertx() {
      return actor.vertx();
    }

    Context context() {
      return actor.context();
    }

    io.vertx.rxjava3.core.Vertx rx() {
      return io.vertx.rxjava3.core.Vertx.newInstance(vertx());
    }

    Future<?> fail(Object event) {
      return fail();
    }

    Future<?> fail() {
      confirmLater();
      return planted();
    }

    private static Future<?> planted() {
      throw new IllegalStateException("planted");
    }

    Future<Long> later() {
      return Future.future(due -> vertx().setTimer(1, due::complete));
    }

    void confirmLater() {
      if (confirm) {
        context().runOnContext(later -> MeshContext.of(context()).fail(new Exception(UNNOTICED)));
      }
    }

    void failOnOwnThread() {
      Thread thread = new Thread(Site::planted);
      thread.start();
      vertx()
          .setPeriodic(
              10,
              tick -> {
                if (!thread.isAlive()) {
                  confirmLater();
                }
              });
    }

    Object hang(Object event) {
      Blocking.await();
      return event;
    }

    MessageConsumer<Object> consumer() {
      return vertx().eventBus().consumer(ADDRESS);
    }

    void consume(Vertx through) {
      through.eventBus().consumer(ADDRESS, this::fail);
    }

    void subscribeWithRx() {
      actor.onStop(rx().eventBus().consumer(ADDRESS).toFlowable().subscribe(this::fail)::dispose);
    }

    void subscribeWithMutiny() {
      Multi.createFrom()
          .emitter(messages -> consumer().handler(messages::emit))
          .subscribe()
          .with(message -> fail());
    }

    void failInStop() {
      actor.onStop(this::fail);
      consumer().handler(message -> vertx().undeploy(actor.deploymentID()));
    }

    void failInRoute() {
      Router router = Router.router(vertx());
      router.route().handler(this::fail);
      request(vertx().createHttpServer().requestHandler(router));
    }

    void request(HttpServer server) {
      server.listen(0, LOOPBACK).onSuccess(bound -> connect(bound.actualPort()));
    }

    void connect(int port) {
      NetClient client = vertx().createNetClient();
      // Vert.x closes a client that is no longer referenced.
      actor.onStop(client::close);
      client
          .connect(port, LOOPBACK)
          .onSuccess(socket -> socket.write("GET / HTTP/1.1\r\nHost: test\r\n\r\n"));
    }
  }
}
