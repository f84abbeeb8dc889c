package dev.vertxmesh.bench;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.ControlPlane;
import dev.vertxmesh.arbiter.KubernetesArbiter;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfig;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfigBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.LeaseLock;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** A JVM of a {@link PodPair}. It keeps asking the singleton, which writes a ledger. */
public final class PodMain {

  /** How the two JVMs agree. */
  enum Program {
    CLUSTERED,
    STANDBY,
    FABRIC8
  }

  private static final String LOOPBACK = "127.0.0.1";
  private static final long INTERVAL_MILLIS = 25;

  private final String application;
  private final Path ledger;
  private Vertx clustered;

  private PodMain(String application, Path ledger) {
    this.application = application;
    this.ledger = ledger;
  }

  /** The arguments are the program, the application, the ledger, and the cluster's members. */
  public static void main(String[] arguments) throws IOException {
    Orders orders = Orders.ofProcess();
    PodMain pod = new PodMain(arguments[1], Path.of(arguments[2]));
    List<String> address = new ArrayList<>();
    switch (Program.valueOf(arguments[0])) {
      case CLUSTERED -> address.add(pod.join(List.of(arguments).subList(3, arguments.length)));
      case STANDBY -> pod.runSingleton(Vertx.vertx());
      case FABRIC8 -> pod.runElection(Vertx.vertx());
    }
    orders.isUp(address);
    orders.obey((name, args) -> pod.execute(name));
    Runtime.getRuntime().halt(0);
  }

  private Future<JsonObject> execute(String name) {
    return name.equals(Application.MEMBERS)
        ? Future.succeededFuture(JsonObject.of("count", NodeQuorum.of(clustered).voters().size()))
        : Future.failedFuture("unknown command " + name);
  }

  /** Runs the singleton in a cluster, and returns the address of this member. */
  private String join(List<String> members) {
    HazelcastClusterManager manager =
        new HazelcastClusterManager(VertxApplicationMain.config(application, members));
    VertxOptions options = new VertxOptions();
    options.getEventBusOptions().setHost(LOOPBACK);
    clustered = Vertx.builder().with(options).withClusterManager(manager).buildClustered().await();
    runSingleton(clustered);
    return LOOPBACK
        + ":"
        + manager.getHazelcastInstance().getCluster().getLocalMember().getAddress().getPort();
  }

  private void runSingleton(Vertx vertx) {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    MeshOptions options =
        new MeshOptions().application(application).arbiter(new KubernetesArbiter());
    ActorMesh billing =
        Mesh.create(vertx, options).singleton("billing", () -> new Billing()).await();
    vertx.setPeriodic(INTERVAL_MILLIS, tick -> billing.ask(0, null, Long.class));
  }

  /** The timeouts are those of Kubernetes' own controllers. The leader resigns at SIGTERM. */
  private void runElection(Vertx vertx) throws IOException {
    Path account = Path.of(System.getenv("SERVICE_ACCOUNT"));
    Config server = Config.empty();
    server.setMasterUrl(
        "https://" + LOOPBACK + ":" + System.getenv("KUBERNETES_SERVICE_PORT") + "/");
    server.setCaCertFile(account.resolve("ca.crt").toString());
    server.setOauthToken(Files.readString(account.resolve("token")));
    AtomicBoolean leads = new AtomicBoolean();
    LeaderElectionConfig rules =
        new LeaderElectionConfigBuilder()
            .withName(application)
            .withLock(
                new LeaseLock(ControlPlane.NAMESPACE, application, UUID.randomUUID().toString()))
            .withLeaseDuration(Duration.ofSeconds(15))
            .withRenewDeadline(Duration.ofSeconds(10))
            .withRetryPeriod(Duration.ofSeconds(2))
            .withReleaseOnCancel(true)
            .withLeaderCallbacks(
                new LeaderCallbacks(() -> leads.set(true), () -> leads.set(false), leader -> {}))
            .build();
    CompletableFuture<?> election =
        new KubernetesClientBuilder()
            .withConfig(server)
            .build()
            .leaderElector()
            .withConfig(rules)
            .build()
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> election.cancel(true)));
    vertx.setPeriodic(
        INTERVAL_MILLIS,
        tick -> {
          if (leads.get()) {
            work(0);
          }
        });
  }

  private long work(long token) {
    JsonArray line = JsonArray.of(System.nanoTime(), ProcessHandle.current().pid(), token);
    try {
      Files.writeString(ledger, line + "\n", StandardOpenOption.APPEND);
      return token;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private final class Billing extends VerticleBase {
    @Override
    public Future<?> start() {
      MeshContext mesh = MeshContext.of(context);
      long token = mesh.fencingToken();
      return vertx
          .eventBus()
          .localConsumer(mesh.inbox(), ask -> ask.reply(work(token)))
          .completion();
    }
  }
}
