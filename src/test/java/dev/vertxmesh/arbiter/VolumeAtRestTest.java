package dev.vertxmesh.arbiter;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.node.TestCluster;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures how much the log of each store grows for an application at rest, and prints the figures
 * of the manual. Each store has an application of its own, whose members share this JVM.
 */
@Tag("slow")
@Tag("full")
@Timeout(900)
class VolumeAtRestTest {

  private static final int BATCH = 10;
  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final double MONTH_SECONDS = Duration.ofDays(30).toSeconds();

  @AutoClose private static Postgres postgres;
  @AutoClose private static MySql mysql;
  @AutoClose private static ControlPlane kubernetes;

  private final List<Application> applications = new ArrayList<>();

  /** A server, its arbiter for a pod and a port, and the size of all that it has logged. */
  private record Store(
      String name, int port, BiFunction<String, Integer, Arbiter> arbiter, LongSupplier logged) {}

  private record Sample(long nanos, long bytes, long writes) {}

  @BeforeAll
  static void startServers(@TempDir Path directory) throws Exception {
    postgres = Postgres.start();
    // These write in bursts, which would distort a short window.
    postgres.sql("ALTER SYSTEM SET autovacuum = off");
    postgres.sql("ALTER SYSTEM SET checkpoint_timeout = '1d'");
    postgres.sql("SELECT pg_reload_conf()");
    mysql = MySql.start(directory);
    kubernetes = ControlPlane.start(directory, FreePorts::one);
    kubernetes.createAccount("shop", List.of("get", "create", "update"), List.of("get"));
  }

  private static List<Store> stores() {
    return List.of(
        new Store(
            "PostgreSQL",
            postgres.options().getPort(),
            (pod, port) -> new SqlArbiter(postgres.options().setPort(port)),
            () -> Long.parseLong(postgres.sql("SELECT pg_current_wal_insert_lsn() - '0/0'"))),
        new Store(
            "MySQL",
            mysql.options().getPort(),
            (pod, port) -> new SqlArbiter(mysql.options().setPort(port)),
            () ->
                mysql
                    .sql("SHOW BINARY LOGS")
                    .lines()
                    .mapToLong(line -> Long.parseLong(line.split("\t", -1)[1]))
                    .sum()),
        new Store(
            "etcd", kubernetes.port(), VolumeAtRestTest::inNewPod, kubernetes::bytesLoggedByEtcd));
  }

  private static Arbiter inNewPod(String pod, int port) {
    Instant now = Instant.now();
    kubernetes.createPod(pod, "shop", "app");
    kubernetes.report(pod, ControlPlane.running("app", now));
    Map<String, String> environment = new HashMap<>(kubernetes.environmentOfPod(pod));
    environment.put("KUBERNETES_SERVICE_PORT", String.valueOf(port));
    return new KubernetesArbiter(
        environment, () -> new OwnProcess(now, now, now, ""), SessionThread.DEADLINE);
  }

  @AfterEach
  void closeApplications() {
    applications.forEach(Application::close);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void jobsAtRestAddLittleAndAShortOutageStopsNothing(int jvms) {
    stores().forEach(store -> applications.add(new Application(store)));
    applications.forEach(application -> application.start(jvms));
    Map<Application, Double> withoutJobs = new HashMap<>();

    for (int jobs : new int[] {0, 20, 150}) {
      applications.forEach(application -> application.growTo(jobs));
      applications.forEach(application -> application.awaitRest(jvms));
      List<Sample> before = applications.stream().map(Application::sample).toList();
      assertNothingStartsFor(WINDOW);
      for (Application application : applications) {
        Sample begin = before.get(applications.indexOf(application));
        Sample end = application.sample();
        double seconds = (end.nanos - begin.nanos) / 1e9;
        double writes = (end.writes - begin.writes) / seconds;
        double gigabytes = (end.bytes - begin.bytes) / seconds * MONTH_SECONDS / 1e9;
        System.out.printf(
            "%s, %s JVMs, %s jobs: %.2f writes a second, %.2f GB in 30 days%n",
            application.store.name, jvms, jobs, writes, gigabytes);
        withoutJobs.putIfAbsent(application, gigabytes);
        assertThat(writes).isBetween(0.25, 2.0);
        assertThat(gigabytes).isBetween(0.1, Math.min(10, 1.2 * withoutJobs.get(application)));
      }
    }

    applications.forEach(application -> application.link.setDown(true));
    applications.forEach(application -> application.link.closeConnections());
    assertNothingStartsFor(Duration.ofSeconds(5));
    applications.forEach(application -> application.link.setDown(false));
    assertNothingStartsFor(Duration.ofSeconds(20));
  }

  private void assertNothingStartsFor(Duration time) {
    List<Integer> changes = changes();
    Awaitility.await().pollDelay(time).atMost(time.plus(PATIENCE)).until(() -> true);
    assertThat(changes()).as("the starts and stops of the singletons").isEqualTo(changes);
  }

  private List<Integer> changes() {
    return applications.stream().map(application -> application.changes.get()).toList();
  }

  private static final class Application {
    final Store store;
    final FaultyLink link;
    final AtomicInteger changes = new AtomicInteger();
    private final String name = "shop-" + UUID.randomUUID().toString().substring(0, 8);
    private final TestCluster cluster = TestCluster.of(0);
    private final List<Mesh> meshes = new ArrayList<>();
    private final Arbiter.Session record;
    private int jobs;

    Application(Store store) {
      this.store = store;
      this.link = new FaultyLink("127.0.0.1", store.port);
      this.record = store.arbiter.apply(name + "-reader", store.port).open(name);
    }

    /** The names are as long as those of the pods of a Deployment. */
    void start(int jvms) {
      for (int index = 0; index < jvms; index++) {
        Vertx vertx = cluster.addData();
        String pod = name + "7c-x2k9" + index;
        MeshOptions options =
            new MeshOptions()
                .application(name)
                .set("mesh.host.name", pod)
                .arbiter(store.arbiter.apply(pod, link.port()));
        meshes.add(Mesh.create(vertx, options));
        await(meshes.get(index).singleton("billing", Billing::new));
      }
    }

    /** Adds yearly jobs, each of which runs once. */
    void growTo(int count) {
      while (jobs < count) {
        IntStream batch = IntStream.range(jobs, jobs + BATCH);
        await(Future.all(batch.mapToObj(index -> runOnce("report-" + index)).toList()));
        jobs += BATCH;
      }
    }

    private Future<?> runOnce(String job) {
      List<Future<ScheduledJob>> calls =
          meshes.stream().map(mesh -> mesh.schedule(job, "0 3 29 2 *", Application::work)).toList();
      return Future.all(calls)
          .compose(declared -> calls.get(0).result().running())
          .compose(running -> calls.get(0).result().trigger());
    }

    private static Future<?> work(Object run) {
      return Future.succeededFuture();
    }

    void awaitRest(int jvms) {
      Awaitility.await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofSeconds(1))
          .during(Duration.ofSeconds(5))
          .until(
              this::read,
              text ->
                  changes.get() > 0
                      && text.split("\"ACTIVE\"", -1).length == jvms + 1
                      && !text.contains("report-"));
    }

    private String read() {
      return await(record.read()).map(Arbiter.Versioned::text).orElse("");
    }

    Sample sample() {
      long writes = new JsonObject(read()).getJsonObject("stamp").getLong("serial");
      return new Sample(System.nanoTime(), store.logged.getAsLong(), writes);
    }

    void close() {
      await(Future.join(cluster.nodes().stream().map(Vertx::close).toList()));
      await(record.close());
      link.close();
    }

    private final class Billing extends VerticleBase {
      @Override
      public Future<?> start() {
        return Future.succeededFuture(changes.incrementAndGet());
      }

      @Override
      public Future<?> stop() {
        return start();
      }
    }
  }
}
