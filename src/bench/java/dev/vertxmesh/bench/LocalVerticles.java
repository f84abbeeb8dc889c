package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.platform.Contexts;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The two verticles of {@link SuperviseJob} and {@link LocalAskJob}: one class, supervised and
 * plainly deployed.
 */
final class LocalVerticles {

  /** Runs a {@link ClosedLoop} of plain requests to the verticle at {@code address}. */
  static final String REQUEST = "request";

  /**
   * Restarts the verticle at {@code address} {@code count} times, and answers the {@code nanos}.
   */
  static final String RESTART = "restart";

  static final String SUPERVISED = "supervised";
  static final String PLAIN = "plain";

  /** In place of an address: asks through the handle of the supervised verticle. */
  static final String HANDLE = "handle";

  /** In place of an address: requests to the plain verticle that need no lookup in the cluster. */
  static final String LOCAL_ONLY = "local-only";

  private static final String THROW = "throw";

  /** Restarts are further apart than this window, so none has a back-off. */
  private static final Restart POLICY = Restart.onFailure().atMost(1000, Duration.ofMillis(1));

  private static final int PAUSE_MILLIS = 3;

  private final Vertx vertx;
  private final Map<String, Context> contexts = new ConcurrentHashMap<>();
  private volatile ActorMesh handle;
  private volatile Promise<Void> started = Promise.promise();

  LocalVerticles(Vertx vertx) {
    this.vertx = vertx;
  }

  Future<?> start() {
    return Future.all(
        Mesh.create(vertx)
            .supervise(ActorSpec.of(SUPERVISED, () -> new Echo(SUPERVISED)).restart(POLICY))
            .onSuccess(supervised -> handle = supervised)
            .compose(ActorMesh::running),
        vertx.deployVerticle(new Echo(PLAIN)));
  }

  Future<JsonObject> request(JsonObject args) {
    String address = args.getString("address");
    JsonObject body = AskRole.body();
    DeliveryOptions local = new DeliveryOptions().setLocalOnly(true);
    Supplier<Future<?>> send =
        switch (address) {
          case HANDLE -> () -> handle.ask(0, body, JsonObject.class);
          case LOCAL_ONLY -> () -> vertx.eventBus().request(PLAIN, body, local);
          default -> () -> vertx.eventBus().request(address, body);
        };
    return Contexts.on(sender(), () -> new ClosedLoop(args).run(send));
  }

  /** A verticle on the sender's event loop would have an advantage, so the sender avoids both. */
  private Context sender() {
    Context sender = ((VertxInternal) vertx).createEventLoopContext();
    EventLoop loop = Contexts.eventLoopOf(sender);
    return contexts.values().stream().map(Contexts::eventLoopOf).anyMatch(loop::equals)
        ? sender()
        : sender;
  }

  Future<JsonObject> restart(JsonObject args) {
    Samples samples = new Samples();
    return new Pace(vertx, PAUSE_MILLIS)
        .repeat(args.getInteger("count"), round -> restartOnce(args.getString("address"), samples))
        .map(done -> JsonObject.of("nanos", samples.json()));
  }

  private Future<?> restartOnce(String address, Samples samples) {
    started = Contexts.promiseOn(vertx.getOrCreateContext());
    long begin = System.nanoTime();
    Future<?> running;
    if (address.equals(SUPERVISED)) {
      vertx.eventBus().send(address, THROW);
      running = started.future();
    } else {
      running =
          vertx
              .undeploy(contexts.get(address).deploymentID())
              .compose(gone -> vertx.deployVerticle(new Echo(address)));
    }
    return running
        .compose(again -> vertx.eventBus().request(address, "ping"))
        .onSuccess(answer -> samples.add(System.nanoTime() - begin));
  }

  private final class Echo extends VerticleBase {

    private final String address;

    Echo(String address) {
      this.address = address;
    }

    @Override
    public Future<?> start() {
      contexts.put(address, context);
      String inbox = address.equals(SUPERVISED) ? MeshContext.of(context).inbox() : "plain-inbox";
      vertx.eventBus().localConsumer(inbox, this::reply);
      return vertx
          .eventBus()
          .consumer(address, this::reply)
          .completion()
          .onSuccess(started::tryComplete);
    }

    private void reply(Message<Object> message) {
      if (THROW.equals(message.body())) {
        throw new IllegalStateException("requested by the benchmark");
      }
      message.reply(message.body());
    }
  }
}
