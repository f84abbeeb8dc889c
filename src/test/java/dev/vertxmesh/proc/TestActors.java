package dev.vertxmesh.proc;

import dev.vertxmesh.MeshContext;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Verticles of users. */
public final class TestActors {

  private TestActors() {}

  /** Does what it is told, one word a message. */
  public static class Obedient extends VerticleBase {
    public static final AtomicInteger KEPT = new AtomicInteger();

    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      return vertx.eventBus().localConsumer(mesh.inbox(), this::take).completion();
    }

    private void take(Message<Object> message) {
      switch (String.valueOf(message.body())) {
        case "throw" -> throw new IllegalStateException("thrown by a consumer");
        case "timer" ->
            vertx.setTimer(
                1,
                fired -> {
                  throw new IllegalStateException("thrown by a timer");
                });
        case "task" ->
            context.runOnContext(
                turn -> {
                  throw new IllegalStateException("thrown by a task");
                });
        case "deep" -> throw new StackOverflowError("too deep");
        case "memory" -> throw new OutOfMemoryError("no memory");
        case "linkage" -> throw new NoClassDefFoundError("no class");
        case "say" -> MeshContext.of(context).fail(new IllegalArgumentException("I have failed"));
        case "leave" -> vertx.undeploy(deploymentID());
        case "close" -> vertx.close();
        case "close all" -> context.owner().close();
        case "silent" -> {}
        case "keep" -> KEPT.incrementAndGet();
        case "refuse" -> message.fail(77, "I would rather not");
        case "odd" -> message.reply('c');
        default ->
            message.reply(
                new JsonObject()
                    .put("body", message.body())
                    .put("trace", message.headers().get("trace"))
                    .put("action", message.headers().get("action"))
                    .put("thread", Context.isOnWorkerThread() ? "worker" : "loop"));
      }
    }
  }

  /** Listens, fails, and never says that it has started. */
  public static class HalfStarted extends VerticleBase {
    static final String ADDRESS = "half-started";

    @Override
    public Future<?> start() {
      vertx.eventBus().localConsumer(ADDRESS, message -> message.reply("here"));
      vertx.setTimer(
          1,
          fired -> {
            throw new IllegalStateException("no database");
          });
      return Promise.promise().future();
    }
  }

  /** The least that can be an actor. */
  public static class Bare implements Deployable {
    @Override
    public Future<?> deploy(Context context) {
      return Future.succeededFuture();
    }
  }

  /**
   * Consumes in each way that there is: the word that it is told names one, and that one throws.
   */
  public static class Consumers implements Deployable {
    @Override
    public Future<?> deploy(Context context) {
      EventBus bus = context.owner().eventBus();
      bus.localConsumer(context.config().getString("mesh")).handler(this::take);
      bus.consumer("handler", this::fail);
      bus.consumer("later").handler(this::fail);
      bus.consumer("body").bodyStream().handler(this::fail);
      return bus.consumer("processor").processor(this::fail).completion();
    }

    private void take(Message<Object> message) {
      Vertx.currentContext().owner().eventBus().send(message.body().toString(), "now");
    }

    private <T> Future<T> fail(Object message) {
      throw new IllegalStateException("thrown by a consumer");
    }
  }

  /** Deploys another verticle, in the way that it is told, which then throws. */
  public static class Parent extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), this::take)
          .completion();
    }

    private void take(Message<String> message) {
      Future<String> deployed =
          switch (message.body()) {
            case "instance" -> vertx.deployVerticle(new Child());
            case "supplier" -> vertx.deployVerticle(Child::new, new DeploymentOptions());
            case "class" -> vertx.deployVerticle(Child.class, new DeploymentOptions());
            default -> vertx.deployVerticle("java:" + Child.class.getName());
          };
      deployed.onSuccess(id -> vertx.eventBus().send("child", "now"));
    }
  }

  /** Throws when it is told anything. */
  public static class Child extends AbstractVerticle {
    @Override
    public void start() {
      vertx
          .eventBus()
          .consumer(
              "child",
              message -> {
                throw new IllegalStateException("thrown by a child");
              });
    }
  }

  /** The kind of verticle that Vert.x 3 and 4 had. */
  public static class Traditional extends AbstractVerticle {
    @Override
    public void start(Promise<Void> started) {
      MeshContext mesh = MeshContext.of(context);
      vertx.eventBus().localConsumer(mesh.inbox(), message -> message.reply(describe(mesh)));
      started.complete();
    }

    private JsonObject describe(MeshContext mesh) {
      return new JsonObject()
          .put("mesh", mesh.meshName())
          .put("rank", mesh.rank())
          .put("point", mesh.extent().place(mesh.rank()))
          .put("extent", mesh.extent().toString())
          .put("incarnation", mesh.incarnation())
          .put("color", config().getString("color"));
    }
  }

  /** Fails to start. */
  public static class Stillborn extends VerticleBase {
    @Override
    public Future<?> start() {
      return Future.failedFuture(new IllegalStateException("no database"));
    }
  }

  /** Fails when it is made. */
  public static class Unmade extends VerticleBase {
    public Unmade() {
      throw new UnsupportedOperationException("not on this machine");
    }
  }

  /** Forgets to return a future. */
  public static class Forgetful extends VerticleBase {
    @Override
    public Future<?> start() {
      return null;
    }
  }

  /** Never gets ready. */
  public static class Hesitant extends VerticleBase {
    @Override
    public Future<?> start() {
      return Promise.promise().future();
    }
  }

  /** Takes longer to stop than any deadline that a test gives it. */
  public static class Stubborn extends VerticleBase {
    @Override
    public Future<?> stop() {
      return vertx.timer(8, TimeUnit.SECONDS);
    }
  }

  /** Never stops. */
  public static class Endless extends Obedient {

    private static volatile Runnable onStop = () -> {};

    static void onStop(Runnable task) {
      onStop = task;
    }

    @Override
    public Future<?> stop() {
      onStop.run();
      return Promise.promise().future();
    }
  }

  /** Fails to stop. */
  public static class Clumsy extends VerticleBase {
    @Override
    public Future<?> stop() {
      return Future.failedFuture(new IllegalStateException("could not save"));
    }
  }

  /** Fails to stop, by throwing. */
  public static class Reckless extends VerticleBase {
    @Override
    public Future<?> stop() {
      throw new IllegalStateException("could not even begin to save");
    }
  }

  /** Cannot be initialized. */
  public static class Broken extends VerticleBase {
    private static final int NUMBER = Integer.parseInt("seven");

    @Override
    public Future<?> start() {
      return Future.succeededFuture(NUMBER);
    }
  }

  /** Cannot be made from outside. */
  public static class Demanding extends VerticleBase {
    public Demanding(String wish) {
      throw new IllegalArgumentException(wish);
    }
  }
}
