package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.protocol.ActorAddress;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;

/**
 * The verticle of {@link BadInputJob}. It consumes a clustered address if {@code plain} is true,
 * and otherwise its inbox. Both commands answer their {@code nanos}.
 */
final class BadMessages {

  /** Deploys and undeploys it {@code count} times on plain Vert.x. */
  static final String REDEPLOY = "redeploy";

  /** Runs it as a singleton, and sends it {@code count} bad messages and a good one. */
  static final String SEND = "send-bad";

  private static final String ADDRESS = "billing";

  private final Vertx vertx;
  private final int count;
  private final boolean plain;

  BadMessages(Vertx vertx, JsonObject args) {
    this.vertx = vertx;
    this.count = args.getInteger("count");
    this.plain = args.getBoolean("plain");
  }

  Future<JsonObject> redeploy() {
    long begin = System.nanoTime();
    return Future.<Void>future(done -> redeploy(count, done)).map(done -> since(begin));
  }

  private void redeploy(int left, Promise<Void> done) {
    if (left == 0) {
      done.complete();
      return;
    }
    vertx
        .deployVerticle(new Billing())
        .compose(vertx::undeploy)
        .onComplete(gone -> redeploy(left - 1, done), done::fail);
  }

  Future<JsonObject> send() {
    return Mesh.create(vertx)
        .singleton("billing", Billing::new)
        .compose(billing -> billing.running().compose(running -> send(billing)));
  }

  private Future<JsonObject> send(ActorMesh billing) {
    long begin = System.nanoTime();
    for (int amount = -1; amount >= -count; amount--) {
      if (plain) {
        vertx.eventBus().send(ADDRESS, amount);
      } else {
        billing.cast(0, amount);
      }
    }
    DeliveryOptions patient = new DeliveryOptions().setSendTimeout(Application.LIMIT.toMillis());
    Future<?> answered =
        plain
            ? vertx.eventBus().request(ADDRESS, 1, patient)
            : billing.ask(0, 1, Integer.class, patient);
    return answered.map(answer -> since(begin));
  }

  private static JsonObject since(long begin) {
    return JsonObject.of("nanos", System.nanoTime() - begin);
  }

  private final class Billing extends VerticleBase {
    @Override
    public Future<?> start() {
      String inbox = config().getString(ActorAddress.CONFIG_KEY, "plain-inbox");
      return plain
          ? vertx.eventBus().consumer(ADDRESS, this::pay).completion()
          : vertx.eventBus().localConsumer(inbox, this::pay).completion();
    }

    private void pay(Message<Integer> payment) {
      if (payment.body() < 0) {
        throw new IllegalArgumentException("negative amount " + payment.body());
      }
      payment.reply(payment.body());
    }
  }
}
