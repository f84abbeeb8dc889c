package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyOptions;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.protocol.ActorAddress;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.stream.Collectors;

/** The clients of a {@link Broker} as verticles, with and without vertx-mesh. */
final class VertxClients {

  private static final String BYSTANDER = "bystander";

  private VertxClients() {}

  /** The keys of {@code perKey}, and a singleton. */
  static final class Supervised implements BrokerClients {

    private final Mesh mesh =
        Mesh.create(Vertx.vertx(), new MeshOptions().arbiter(Arbiter.alone()));
    private final KeyOptions options;
    private volatile ActorMesh bystander;
    private volatile KeyedMesh keys;

    Supervised(KeyOptions options) {
      this.options = options;
    }

    @Override
    public Future<?> start(Broker broker, int connectMillis) {
      return mesh.singleton(BYSTANDER, BenchActors.Listening::new)
          .onSuccess(singleton -> bystander = singleton)
          .compose(
              singleton ->
                  mesh.perKey(
                      "devices",
                      () -> Future.succeededFuture(values(broker)),
                      options,
                      key -> new Client(broker, Integer.parseInt(key), connectMillis)))
          .onSuccess(started -> keys = started);
    }

    private static Map<String, JsonObject> values(Broker broker) {
      return broker.keys().boxed().collect(Collectors.toMap(String::valueOf, key -> value()));
    }

    @Override
    public Future<?> callBystander() {
      return bystander.ask(0, "ping", Boolean.class, TIMEOUT);
    }

    @Override
    public void call(int key) {
      keys.ask(String.valueOf(key), "poll", Boolean.class, TIMEOUT);
    }
  }

  /** Plain verticles, each of which is deployed again after its back-off. */
  static final class Plain implements BrokerClients {

    private final Vertx vertx = Vertx.vertx();

    @Override
    public Future<?> start(Broker broker, int connectMillis) {
      broker.keys().forEach(key -> deploy(broker, key, connectMillis, 0));
      return vertx.deployVerticle(
          new BenchActors.Listening(),
          new DeploymentOptions().setConfig(JsonObject.of(ActorAddress.CONFIG_KEY, BYSTANDER)));
    }

    private void deploy(Broker broker, int key, int connectMillis, int failures) {
      Runnable retry = () -> deploy(broker, key, connectMillis, failures + 1);
      Client client =
          new Client(broker, key, connectMillis) {
            @Override
            public Future<?> start() {
              context.exceptionHandler(
                  thrown -> vertx.undeploy(deploymentID()).onSuccess(gone -> retry.run()));
              return super.start();
            }
          };
      vertx
          .deployVerticle(
              client,
              new DeploymentOptions()
                  .setConfig(value().put(ActorAddress.CONFIG_KEY, addressOf(key))))
          .onFailure(
              refused -> vertx.setTimer(Broker.backoffMillis(failures + 1), due -> retry.run()));
    }

    @Override
    public Future<?> callBystander() {
      return vertx.eventBus().request(BYSTANDER, "ping");
    }

    @Override
    public void call(int key) {
      vertx.eventBus().request(addressOf(key), "poll");
    }

    private static String addressOf(int key) {
      return "device-" + key;
    }
  }

  private static JsonObject value() {
    return JsonObject.of("port", 1883);
  }

  private static class Client extends VerticleBase {

    private final Broker broker;
    private final int key;
    private final int connectMillis;

    Client(Broker broker, int key, int connectMillis) {
      this.broker = broker;
      this.key = key;
      this.connectMillis = connectMillis;
    }

    @Override
    public Future<?> start() {
      Future<Void> waited =
          connectMillis == 0 ? Future.succeededFuture() : vertx.timer(connectMillis);
      return waited.map(
          now -> {
            broker.connect(key, this::throwOnContext);
            return vertx
                .eventBus()
                .localConsumer(
                    config().getString(ActorAddress.CONFIG_KEY), call -> call.reply(true));
          });
    }

    private void throwOnContext() {
      context.runOnContext(
          now -> {
            throw Broker.lost(key);
          });
    }
  }
}
