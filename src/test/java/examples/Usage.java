package examples;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshException;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.settings.EscapeAction;
import examples.Devices.Device;
import examples.Devices.Poller;
import examples.Payments.Billing;
import examples.Payments.Payment;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.sqlclient.Pool;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** The short examples of the manual for applications. */
final class Usage {

  private Usage() {}

  static Future<?> restartByName(Mesh mesh) {
    // tag::find-deployment[]
    return mesh.findActors("Greeter").compose(ActorMesh::restart);
    // end::find-deployment[]
  }

  static Future<ActorMesh> onWorker(Mesh mesh) {
    // tag::actor-spec[]
    DeploymentOptions worker = new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER);
    return mesh.supervise(ActorSpec.of("average", Average::new).deployment(worker));
    // end::actor-spec[]
  }

  static Future<ActorMesh> withLimit(Mesh mesh) {
    // tag::restart-policy[]
    Restart policy = Restart.onFailure().atMost(10, Duration.ofMinutes(5));
    return mesh.supervise(ActorSpec.of("average", Average::new).restart(policy));
    // end::restart-policy[]
  }

  static Future<ActorMesh> isolated(Mesh mesh) {
    // tag::isolate[]
    return mesh.singleton(ActorSpec.of("throttle", Throttle::new).onEscape(EscapeAction.ISOLATE));
    // end::isolate[]
  }

  static void failWith(MeshContext meshContext, Future<?> subscribed) {
    // tag::fail[]
    subscribed.onFailure(meshContext::fail);
    // end::fail[]
  }

  static Future<?> printFailures(ActorMesh average) {
    // tag::print-failures[]
    return average.onFailure(event -> System.err.println(event.cause().message()));
    // end::print-failures[]
  }

  static Future<ActorMesh> spread(Mesh mesh) {
    // tag::spread[]
    return mesh.spread("quotas", 12, Quotas::new);
    // end::spread[]
  }

  // tag::quotas[]
  interface Quota {
    Future<Boolean> tryAcquire(String customer);
  }

  static final class Quotas extends VerticleBase implements Quota {
    private final Map<String, Long> used = new HashMap<>();

    @Override
    public Future<?> start() {
      vertx.setPeriodic(60_000, tick -> used.clear());
      return MeshContext.of(context).serve(Quota.class, this);
    }

    @Override
    public Future<Boolean> tryAcquire(String customer) {
      return Future.succeededFuture(used.merge(customer, 1L, Long::sum) <= 100);
    }
  }

  // end::quotas[]

  static Future<Boolean> acquire(ActorMesh quotas, String customer) {
    // tag::spread-call[]
    return quotas.proxy(Quota.class, customer).tryAcquire(customer);
    // end::spread-call[]
  }

  static Future<ActorMesh> consistent(Mesh mesh) {
    // tag::consistent-keys[]
    return mesh.spread(12, ActorSpec.of("quotas", Quotas::new).keyMapping(KeyMapping.CONSISTENT));
    // end::consistent-keys[]
  }

  static Future<?> pauseFor(ActorMesh throttle, Supplier<Future<Void>> migration) {
    // tag::pause-singleton[]
    return throttle
        .stop("migration")
        .compose(stopped -> migration.get())
        .compose(migrated -> throttle.restart());
    // end::pause-singleton[]
  }

  static Future<?> shutDown(Mesh mesh, Pool pool) {
    // tag::leave[]
    return mesh.leave().eventually(pool::close);
    // end::leave[]
  }

  static MeshOptions withNodes(String name) {
    // tag::node-list[]
    Set<String> all = Set.of("shop-1", "shop-2", "shop-3");
    return new MeshOptions().nodeName(name).nodes(() -> Future.succeededFuture(all));
    // end::node-list[]
  }

  static final class Echo extends VerticleBase {
    // tag::inbox-consumer[]
    @Override
    public Future<?> start() {
      String inbox = MeshContext.of(context).inbox();
      return vertx.eventBus().localConsumer(inbox, ask -> ask.reply(ask.body())).completion();
    }
    // end::inbox-consumer[]
  }

  static Future<String> ask(ActorMesh echo) {
    // tag::ask-with-options[]
    return echo.ask(0, "hello", String.class, new DeliveryOptions().setSendTimeout(2_000));
    // end::ask-with-options[]
  }

  static Future<Long> book(Vertx vertx, Billing billing, Payment payment) {
    // tag::safe-retry[]
    return billing
        .book(payment)
        .recover(
            failure ->
                failure instanceof MeshException failed && !failed.mayHaveBeenProcessed()
                    ? vertx.timer(1_000).compose(later -> billing.book(payment))
                    : Future.failedFuture(failure));
    // end::safe-retry[]
  }

  static Future<Long> typedCall(Billing billing) {
    // tag::readme-typed[]
    Future<Long> revenue = billing.book(new Payment("ada", 1200));
    // end::readme-typed[]
    return revenue;
  }

  static Future<String> addDevice(Pool pool, KeyedMesh devices) {
    // tag::per-key-refresh[]
    return pool.query("INSERT INTO devices (id, address) VALUES ('pump-7', '192.0.2.7')")
        .execute()
        .compose(inserted -> devices.refresh())
        .compose(started -> devices.proxy(Device.class, "pump-7").address());
    // end::per-key-refresh[]
  }

  static Future<?> devicesOnWorkers(Mesh mesh, Supplier<Future<Map<String, JsonObject>>> keys) {
    // tag::per-key-options[]
    DeploymentOptions worker = new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER);
    KeyOptions options = new KeyOptions().deployment(worker).interval(Duration.ofMinutes(1));
    return mesh.perKey("devices", keys, options, id -> new Poller());
    // end::per-key-options[]
  }

  // tag::per-key-settings[]
  record Settings(String id, String address, String password) {
    static Settings of(JsonObject config) {
      JsonObject value = config.copy();
      value.remove("mesh");
      return value.mapTo(Settings.class);
    }
  }

  // end::per-key-settings[]

  static Future<RunReport> runNow(ScheduledJob purge) {
    // tag::trigger[]
    return purge.trigger().onFailure(Throwable::printStackTrace);
    // end::trigger[]
  }
}
