package dev.vertxmesh.bench;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.KeyedMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.SqlArbiter;
import dev.vertxmesh.bench.Application.Program;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A JVM of an {@link Application} on Vert.x. It builds its own {@code Vertx}, on the default
 * configuration of Hazelcast, except that it stays on loopback.
 */
public final class VertxApplicationMain {

  /** Runs a full garbage collection. */
  static final String COLLECT = "collect";

  /** Answers {@code ready}: whether the local readiness check passes. */
  static final String READY = "ready";

  private static final String LOOPBACK = "127.0.0.1";
  private static final String ADDRESS = "echo";
  private static final int FEEDS = 12;

  /**
   * The verticles in one of three JVMs: one of its own, the singleton, and a third of the feeds.
   */
  private static final int PLAIN_VERTICLES = 2 + FEEDS / 3;

  private final Program program;
  private final HazelcastClusterManager manager;
  private final Vertx vertx;
  private final Context context;
  private final LocalVerticles local;
  private final ManySingletons singletons;
  private final TypedCalls typedCalls = new TypedCalls();
  private final ManyKeys manyKeys = new ManyKeys();
  private KeyedMesh devices;
  private ActorMesh actors;
  private GapProbe probe;

  private VertxApplicationMain(Program program, Config config) {
    this.program = program;
    manager = new HazelcastClusterManager(config);
    VertxOptions options = new VertxOptions().setHAEnabled(program == Program.VERTX_HA);
    options.getEventBusOptions().setHost(LOOPBACK);
    vertx = Vertx.builder().with(options).withClusterManager(manager).buildClustered().await();
    context = vertx.getOrCreateContext();
    local = new LocalVerticles(vertx);
    singletons = new ManySingletons(vertx);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
  }

  /** The arguments are the program, the name of the cluster, and the addresses of its members. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    List<String> members = List.of(arguments).subList(2, arguments.length);
    VertxApplicationMain jvm =
        new VertxApplicationMain(Program.valueOf(arguments[0]), config(arguments[1], members));
    jvm.start(members.isEmpty()).await();
    int port =
        jvm.manager.getHazelcastInstance().getCluster().getLocalMember().getAddress().getPort();
    orders.isUp(List.of(LOOPBACK + ":" + port));
    orders.obey((name, args) -> Contexts.on(jvm.context, () -> jvm.execute(name, args)));
    Runtime.getRuntime().halt(0);
  }

  static Config config(String cluster, List<String> members) {
    Config config =
        ConfigUtil.loadConfig()
            .setClusterName(cluster)
            .setProperty("hazelcast.phone.home.enabled", "false")
            .setProperty("hazelcast.socket.bind.any", "false");
    // Those of ClusteredVertx, unless a benchmark sets others.
    Map.of("hazelcast.heartbeat.interval.seconds", "1", "hazelcast.max.no.heartbeat.seconds", "15")
        .forEach((name, value) -> config.setProperty(name, System.getProperty(name, value)));
    config.getNetworkConfig().setPort(0).getInterfaces().setEnabled(true).addInterface(LOOPBACK);
    JoinConfig join = config.getNetworkConfig().getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getTcpIpConfig().setEnabled(true).setMembers(members);
    return config;
  }

  private Future<?> start(boolean first) {
    return switch (program) {
      case SUPERVISE -> local.start();
      case SINGLETON ->
          Mesh.create(vertx, failover())
              .singleton("billing", Actor::new)
              .map(mesh -> actors = mesh);
      case PLAIN_SINGLETON ->
          Mesh.create(vertx).singleton("billing", Plain::new).compose(ActorMesh::running);
      case BAD_INPUT -> Future.succeededFuture();
      case MANY_SINGLETONS -> singletons.start(Actor::new);
      case SPREAD ->
          Mesh.create(vertx)
              .spread("feeds", ShardKeys.SHARDS, Actor::new)
              .map(mesh -> actors = mesh)
              .compose(spread -> typedCalls.start(Mesh.create(vertx)));
      case PER_KEY ->
          Mesh.create(vertx)
              .perKey("devices", manyKeys::read, Device::new)
              .map(mesh -> devices = mesh);
      case THREE_CALLS -> {
        Mesh mesh = Mesh.create(vertx);
        yield Future.all(
            mesh.supervise("orders", Actor::new),
            mesh.singleton("billing", Actor::new),
            mesh.spread("feeds", FEEDS, Actor::new));
      }
      case PLAIN ->
          vertx.deployVerticle(Plain::new, new DeploymentOptions().setInstances(PLAIN_VERTICLES));
      case VERTX_HA ->
          first
              ? vertx.deployVerticle(Plain.class.getName(), new DeploymentOptions().setHa(true))
              : Future.succeededFuture();
      default -> Future.failedFuture(program + " has another main class");
    };
  }

  private static MeshOptions failover() {
    String database = System.getProperty(CrashJob.DATABASE);
    return database == null
        ? new MeshOptions()
        : new MeshOptions()
            .application("shop")
            .arbiter(new SqlArbiter(SqlConnectOptions.fromUri(database)));
  }

  private Future<JsonObject> execute(String name, JsonObject args) {
    return switch (name) {
      case Application.MEMBERS -> Future.succeededFuture(JsonObject.of("count", members().size()));
      case Application.HOLDER ->
          askSingleton(Application.LIMIT).map(pid -> JsonObject.of("pid", pid));
      case Application.LOCAL_KEYS ->
          ShardKeys.countLocal(key -> actors.askKey(key, null, Long.class));
      case Application.ASK_KEYS -> {
        ShardKeys keys = new ShardKeys();
        JsonObject body = AskRole.body();
        yield new ClosedLoop(args).run(() -> actors.askKey(keys.next(), body, JsonObject.class));
      }
      case Application.CALL_TYPED -> typedCalls.call(args);
      case Application.CALL_WITH_BEAN -> typedCalls.callWithBean(args);
      case Application.ASK_AS_TYPED -> typedCalls.ask(args);
      case GapProbe.START -> {
        probe = new GapProbe(() -> Contexts.on(context, () -> askSingleton(GapProbe.TIMEOUT)));
        yield probe.start(args);
      }
      case GapProbe.FINISH -> probe.finish();
      case LocalVerticles.REQUEST -> local.request(args);
      case LocalVerticles.RESTART -> local.restart(args);
      case BadMessages.REDEPLOY -> new BadMessages(vertx, args).redeploy();
      case BadMessages.SEND -> new BadMessages(vertx, args).send();
      case ManySingletons.SHARE -> singletons.share();
      case ManySingletons.LOAD -> singletons.load();
      case ManySingletons.UNLOAD -> singletons.unload();
      case ManyKeys.DEFINE -> manyKeys.define(args);
      case ManyKeys.START -> devices.refresh().map(Application.NOTHING);
      case ManyKeys.LEDGER -> manyKeys.ledger();
      case ManyKeys.STARTS -> manyKeys.starts();
      case READY ->
          Future.future(Mesh.create(vertx).localReadiness())
              .transform(
                  check -> Future.succeededFuture(JsonObject.of("ready", check.succeeded())));
      case COLLECT -> {
        System.gc();
        yield Future.succeededFuture(Application.NOTHING);
      }
      default -> Future.failedFuture("unknown command " + name);
    };
  }

  private List<String> members() {
    return program == Program.PLAIN || program == Program.VERTX_HA
        ? manager.getNodes()
        : NodeQuorum.of(vertx).voters();
  }

  private Future<Long> askSingleton(Duration timeout) {
    DeliveryOptions options = new DeliveryOptions().setSendTimeout(timeout.toMillis());
    return program == Program.VERTX_HA || program == Program.PLAIN_SINGLETON
        ? vertx.eventBus().<Long>request(ADDRESS, null, options).map(Message::body)
        : actors.ask(0, null, Long.class, options);
  }

  /** Echoes a body, and answers a message without one with the pid. */
  private static void reply(Message<Object> message) {
    message.reply(message.body() == null ? ProcessHandle.current().pid() : message.body());
  }

  private static class Actor extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .eventBus()
          .localConsumer(MeshContext.of(context).inbox(), VertxApplicationMain::reply)
          .completion();
    }
  }

  private final class Device extends Actor {
    private final String key;

    Device(String key) {
      this.key = key;
    }

    @Override
    public Future<?> start() {
      return super.start().onSuccess(started -> manyKeys.onStart(key));
    }

    @Override
    public Future<?> stop() {
      manyKeys.onStop();
      return Future.succeededFuture();
    }
  }

  /** The verticle without vertx-mesh. After a failover, Vert.x creates it by its name. */
  public static final class Plain extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx.eventBus().consumer(ADDRESS, VertxApplicationMain::reply).completion();
    }
  }
}
