package dev.vertxmesh.arbiter;

import static dev.vertxmesh.arbiter.ControlPlane.LEASES;
import static dev.vertxmesh.arbiter.ControlPlane.PODS;
import static dev.vertxmesh.arbiter.ControlPlane.restarted;
import static dev.vertxmesh.arbiter.ControlPlane.running;
import static dev.vertxmesh.arbiter.ControlPlane.terminated;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.FreePorts;
import dev.vertxmesh.arbiter.Arbiter.Session;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class KubernetesArbiterTest extends ServerContract {

  private static final List<String> VERBS = List.of("get", "create", "update");
  private static final Instant START = Instant.parse("2026-01-01T12:00:00Z");
  private static final Instant LATER = START.plusSeconds(60);
  private static final OwnProcess PROCESS = new OwnProcess(START, START, START.plusSeconds(1), "");

  private static ControlPlane kubernetes;

  private final String pod = "pod-" + UUID.randomUUID();
  private final String lease = LEASES + "/vertx-mesh-" + application;
  private final Map<String, String> environment = new HashMap<>();

  @BeforeAll
  static void startServer(@TempDir Path directory) throws Exception {
    kubernetes = ControlPlane.start(directory, FreePorts::one);
    kubernetes.createAccount("shop", VERBS, List.of("get"));
  }

  @AfterAll
  static void stopServer() {
    if (kubernetes != null) {
      kubernetes.close();
    }
  }

  @BeforeEach
  void createPod() {
    kubernetes.createPod(pod, "shop", "app");
    environment.putAll(kubernetes.environmentOfPod(pod));
  }

  @Override
  int serverPort() {
    return kubernetes.port();
  }

  @Override
  Arbiter arbiter(int port, Duration deadline) {
    environment.put("KUBERNETES_SERVICE_PORT", String.valueOf(port));
    return new KubernetesArbiter(Map.copyOf(environment), () -> PROCESS, deadline);
  }

  @Override
  void deleteRecord() {
    kubernetes.delete(lease);
  }

  @Override
  Runnable backUp() {
    JsonObject saved = kubernetes.get(lease);
    saved.getJsonObject("metadata").remove("resourceVersion");
    return () -> {
      deleteRecord();
      kubernetes.send("POST", LEASES, saved);
    };
  }

  private Path file(String name) {
    return Path.of(environment.get("SERVICE_ACCOUNT"), name);
  }

  private static String identityOf(Session session) {
    return await()
        .atMost(PATIENT)
        .until(() -> session.read().map(read -> session.identity()).await(), Optional::isPresent)
        .orElseThrow();
  }

  @Test
  void aThrottledSessionWaitsAsAskedAndKeepsItsConnection() {
    List<Long> requests = new CopyOnWriteArrayList<>();
    AtomicInteger connections = new AtomicInteger();
    Vertx vertx = Vertx.vertx();
    try {
      HttpServer overloaded =
          vertx
              .createHttpServer(
                  new HttpServerOptions().setSsl(true).setKeyCertOptions(kubernetes.serverKey()))
              .connectionHandler(connection -> connections.incrementAndGet())
              .requestHandler(
                  request -> {
                    requests.add(System.nanoTime());
                    request.response().setStatusCode(429).putHeader("Retry-After", "2").end();
                  })
              .listen(0, "127.0.0.1")
              .await();
      Session session = open(arbiter(overloaded.actualPort(), PATIENT));

      await()
          .atMost(PATIENT)
          .until(
              () -> {
                assertOutage(session.read()).hasMessageContaining("429");
                return requests.size() > 1;
              });

      assertThat(requests).hasSize(2);
      assertThat(Duration.ofNanos(requests.get(1) - requests.get(0)))
          .isGreaterThanOrEqualTo(Duration.ofSeconds(2));
      assertThat(connections).hasValue(1);
    } finally {
      vertx.close().await();
    }
  }

  @Test
  void aResourceVersionThatRecursAfterARestoreOfEtcdIsAConflict() {
    Session session = open();
    String ofAnotherWrite =
        create(session, "[1]").replaceFirst("[^/]+$", UUID.randomUUID().toString());
    assertThat(replace(session, ofAnotherWrite, "[2]")).isEmpty();
  }

  @Test
  void usesALeaseFromAManifestAndKeepsItsLabels() {
    JsonObject labels = JsonObject.of("team", "sales");
    JsonObject empty = ControlPlane.named("vertx-mesh-" + application);
    empty.getJsonObject("metadata").put("labels", labels);
    kubernetes.send("POST", LEASES, empty);
    assertThat(open().read().await()).isEmpty();
    race(List.of(open(), open()), Optional.empty());
    assertThat(kubernetes.get(lease).getJsonObject("metadata").getJsonObject("labels"))
        .isEqualTo(labels);
  }

  @ParameterizedTest
  @ValueSource(strings = {"get", "create", "update"})
  void theFirstCallNamesAMissingVerb(String verb) {
    kubernetes.createAccount(
        "no-" + verb, VERBS.stream().filter(one -> !one.equals(verb)).toList(), List.of("get"));
    environment.putAll(kubernetes.environmentOfAccount("no-" + verb));
    assertMisconfigured(open().read())
        .hasMessageContainingAll("may not " + verb + " the Lease", "verbs: [" + verb + "]");
  }

  @Test
  void aRoleThatNamesOneLeaseRefusesOnlyTheSecond() {
    kubernetes.createAccount("one-lease", List.of("create"), List.of("get"));
    kubernetes.kubectl(
        "patch",
        "role/one-lease",
        "--type=json",
        """
        --patch=[{"op": "add", "path": "/rules/-", "value": {"apiGroups": ["coordination.k8s.io"],
        "resources": ["leases"], "resourceNames": ["vertx-mesh-%s"], "verbs": ["get", "update"]}}]
        """
            .formatted(application));
    environment.putAll(kubernetes.environmentOfAccount("one-lease"));
    Arbiter arbiter = arbiter();
    Session first = open(arbiter);
    await().atMost(PATIENT).ignoreExceptions().until(() -> first.read().await().isEmpty());

    assertMisconfigured(arbiter.openBeside(first, application + "\tjobs").read())
        .hasMessageContaining("may not get or update the Lease vertx-mesh-%s.jobs", application);
    assertThat(replace(first, create(first, "[1]"), "[2]")).isPresent();
  }

  @Test
  void withoutAccessToPodsItWarnsAndWorks() {
    kubernetes.createAccount("no-pods", VERBS, List.of("list"));
    environment.putAll(kubernetes.environmentOfAccount("no-pods"));
    environment.put("POD_NAME", pod);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(KubernetesArbiter.class);
    logger.addAppender(log);
    try {
      Session session = open();
      String version = create(session, "[1]");
      await().atMost(PATIENT).until(() -> !log.list.isEmpty());
      assertThat(replace(session, version, "[2]")).isPresent();
      assertThat(log.list).singleElement().asString().contains("cannot get resource \"pods\"");
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  void followsTheTokenFileAndNeverShowsIt() throws IOException {
    Session session = open();
    String version = create(session, "[1]");
    String valid = Files.readString(file("token"));
    Files.writeString(file("token"), "expired-secret");
    assertMisconfigured(session.read())
        .hasMessageContaining("rejected")
        .hasMessageNotContaining("secret");
    Files.writeString(file("token"), "wrapped\nsecret");
    assertMisconfigured(session.read())
        .hasMessageContaining("one token")
        .hasMessageNotContaining("secret");
    Files.writeString(file("token"), "\uFEFF" + valid + "\r\n");
    assertThat(replace(session, version, "[2]")).isPresent();
  }

  @Test
  void namesWhatIsMissingOutsideOfAPod() throws IOException {
    Files.delete(file("namespace"));
    assertMisconfigured(open().read()).hasMessageContaining("cannot read " + file("namespace"));
    environment.remove("KUBERNETES_SERVICE_HOST");
    assertMisconfigured(open().read()).hasMessageContaining("not in a pod");
  }

  @Test
  void rejectsACertificateForAnotherAddress() {
    try (FaultyLink link = new FaultyLink("127.0.0.2", serverPort())) {
      environment.put("KUBERNETES_SERVICE_HOST", "127.0.0.2");
      assertMisconfigured(open(arbiter(link.port(), PATIENT)).read())
          .hasMessageContaining("certificate cannot be verified");
    }
  }

  /** Not every machine that runs the default build has IPv6. */
  @Test
  @Tag("full")
  void reachesAnIpv6Address() {
    try (FaultyLink link = new FaultyLink("::1", serverPort())) {
      environment.put("KUBERNETES_SERVICE_HOST", "::1");
      assertThat(open(arbiter(link.port(), PATIENT)).read().await()).isEmpty();
    }
  }

  @Test
  void onlyTheTerminationOfTheExactContainerIsProof() {
    JsonObject own = running("app", START);
    kubernetes.report(pod, own);
    Set<String> jvm = Set.of(identityOf(open()));
    environment.putAll(kubernetes.environmentOfAccount("shop"));
    JsonObject another = terminated(running("app", START), "Error", LATER);
    JsonObject unknown = terminated(own, "ContainerStatusUnknown", LATER);
    JsonObject beforeTheJvm = terminated(own, "Error", START);
    Session observer = open();
    for (JsonObject status :
        List.of(
            own,
            another,
            restarted(another, LATER),
            unknown,
            restarted(unknown, LATER),
            beforeTheJvm)) {
      kubernetes.report(pod, status);
      assertThat(observer.terminated(jvm).await()).as(status.encode()).isEmpty();
    }

    JsonObject killed = terminated(own, "OOMKilled", LATER);
    for (JsonObject status : List.of(killed, restarted(killed, LATER))) {
      kubernetes.report(pod, status);
      assertThat(open().terminated(jvm).await()).as(status.encode()).isEqualTo(jvm);
    }

    kubernetes.delete(PODS + "/" + pod);
    assertThat(observer.terminated(jvm).await()).as("a missing pod").isEmpty();
    kubernetes.createPod(pod, "shop", "app");
    assertThat(observer.terminated(jvm).await()).as("a reused name").isEmpty();
  }

  @Test
  void aRestartedContainerWaitsForItsOwnStatus() {
    environment.putAll(kubernetes.environmentOfAccount("shop"));
    environment.put("HOSTNAME", pod);
    JsonObject predecessor = running("app", START.minusSeconds(5));
    kubernetes.report(pod, predecessor);
    Session session = open();
    session.read().await();
    assertThat(OwnContainer.find(kubernetes.get(PODS + "/" + pod), PROCESS, environment)).isEmpty();

    JsonObject own = restarted(terminated(predecessor, "Error", START.minusSeconds(1)), START);
    kubernetes.report(pod, own);

    String identity = identityOf(session);
    assertThat(identity).contains(own.getString("containerID"));
    assertThat(session.terminated(Set.of(identity)).await()).isEmpty();
  }

  @Test
  void aSidecarIsNotTakenForTheJvm() {
    kubernetes.createPod("meshed", "shop", "proxy", "app");
    JsonObject own = running("app", START);
    kubernetes.report("meshed", running("proxy", START), own);
    JsonObject meshed = kubernetes.get(PODS + "/meshed");
    String mounts =
        "912 880 8:1 /var/lib/kubelet/pods/%s/containers/app/5f3a9c1e /dev/termination-log rw"
            .formatted(meshed.getJsonObject("metadata").getString("uid"));
    OwnProcess afterASlowScript = new OwnProcess(LATER, START, LATER, mounts);

    assertThatThrownBy(() -> OwnContainer.find(meshed, PROCESS, Map.of()))
        .hasMessageContaining("Set CONTAINER_NAME");
    assertThat(OwnContainer.find(meshed, PROCESS, Map.of("CONTAINER_NAME", "app")))
        .map(ContainerRun::containerId)
        .contains(own.getString("containerID"));
    assertThat(OwnContainer.find(meshed, afterASlowScript, Map.of()))
        .map(ContainerRun::containerId)
        .contains(own.getString("containerID"));
  }

  @Test
  void manySuspectsAreCheckedInTurns() {
    JsonObject dead = terminated(running("app", START), "Error", LATER);
    kubernetes.report(pod, dead);
    String proved = new ContainerRun(pod, dead.getString("containerID"), START).text();
    Set<String> suspects = new HashSet<>(Set.of(proved));
    IntStream.range(0, 47)
        .forEach(n -> suspects.add(new ContainerRun("gone-" + n, "id", START).text()));
    Session session = open();
    for (int call = 1; call < suspects.size() / 3; call++) {
      assertThat(session.terminated(suspects).await()).isSubsetOf(proved);
    }
    assertThat(session.terminated(suspects).await()).containsExactly(proved);
  }
}
