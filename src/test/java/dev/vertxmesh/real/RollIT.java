package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.awaitFailure;
import static dev.vertxmesh.real.SharedCluster.CLUSTER;
import static dev.vertxmesh.real.SharedCluster.MESH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Answer;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.RollOptions;
import dev.vertxmesh.http.ApiSocket;
import dev.vertxmesh.model.Extent;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("rolling updates and scaling under continuous requests")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RollIT {

  private static final Duration LONG = RealCluster.GENEROUS;

  @TempDir private static Path directory;
  private TestJvm host;
  private ProcMesh procs;
  private ActorMesh actors;
  private final List<String> problems = new CopyOnWriteArrayList<>();

  /** The longest ask so far. */
  volatile Duration slowest = Duration.ZERO;

  /** Twice what the first start of the actors takes. */
  Duration slow;

  private volatile boolean asking = true;

  @BeforeAll
  void spawn() throws IOException {
    Map<String, String> settings = new HashMap<>(CLUSTER.settings());
    settings.remove("mesh.cluster.members");
    settings.put("mesh.host.name", "roller");
    settings.put("mesh.host.directory", directory.resolve("roller").toString());
    for (String version : List.of("v1", "v2", VersionedClass.BROKEN)) {
      Path classes = VersionedClass.compile(directory, version);
      settings.put("mesh.host.classpath." + version, classes.toString());
    }
    host = TestJvm.host(directory, settings, Map.of(), CLUSTER.hosts().members()).awaitUp();
    Extent two = Extent.of("procs", 2);
    ProcSpec spec = ProcSpec.named("editions").perHost(two).classPath("v1");
    procs = await(MESH.hosts("roller").compose(hosts -> hosts.spawn(spec)));
    long begun = System.nanoTime();
    actors =
        await(
            procs.spawn(
                ActorSpec.of("readers", VersionedClass.TYPE).perProc(Extent.of("actors", 6))));
    slow = Duration.ofNanos(System.nanoTime() - begun).multipliedBy(2);
    ask(actors);
  }

  /** One ask after another, each of all ranks. */
  private void ask(ActorMesh mesh) {
    long asked = System.nanoTime();
    mesh.ask("which?", LONG)
        .onComplete(
            done -> {
              Duration took = Duration.ofNanos(System.nanoTime() - asked);
              slowest = took.compareTo(slowest) > 0 ? took : slowest;
              if (done.failed()) {
                problems.add(done.cause().toString());
              } else {
                done.result().values().stream()
                    .filter(answer -> !answer.succeeded())
                    .map(Answer::problem)
                    .forEach(problems::add);
              }
              if (asking) {
                // Without a pause, the asks would take the CPU from other tests.
                SharedCluster.VERTX.setTimer(5, next -> ask(mesh));
              }
            });
  }

  @AfterAll
  void stop() {
    asking = false;
    await(procs.stop("the test is over"));
    host.end();
    host.awaitEnd();
  }

  private void assertAllAnswer(String version) {
    assertAllAnswer(actors, 12, version);
  }

  private void assertAllAnswer(ActorMesh mesh, int ranks, String version) {
    assertThat(await(mesh.ask("which?", LONG)).values())
        .hasSize(ranks)
        .allSatisfy(answer -> assertThat(answer.as(String.class)).isEqualTo(version));
    assertThat(problems).isEmpty();
  }

  @Test
  @DisplayName("12 ranks get a new class, refuse a broken one, and roll back; no ask fails")
  void roll() {
    assertThat(await(procs.roll(new RollOptions().classPath("v2").atMost(2))).roll()).isEmpty();
    assertAllAnswer("v2");

    assertThat(awaitFailure(procs.roll(new RollOptions().classPath(VersionedClass.BROKEN))))
        .hasMessageContainingAll("no rank has moved", "no model");
    assertAllAnswer("v2");

    await(actors.roll(new RollOptions().config(new JsonObject().put("suffix", "+")).atMost(5)));
    assertAllAnswer("v2+");
    assertThat(awaitFailure(actors.roll(new RollOptions().type("com.acme.Missing"))))
        .hasMessageContainingAll("no rank has moved", "com.acme.Missing");

    RollOptions back = new RollOptions().back().atMost(2);
    await(procs.roll(back).compose(done -> actors.roll(back)));
    assertAllAnswer("v2+");
    await(procs.roll(back).compose(done -> actors.roll(back)));
    assertAllAnswer("v1");

    assertThat(awaitFailure(procs.resize(1, "at night"))).hasMessageContaining("'readers' runs on");
    await(procs.resize(3, "in the morning").compose(more -> actors.resize(3, "in the morning")));
    assertAllAnswer(actors, 18, "v1");
  }

  @Test
  @DisplayName(
      "an update uses the classes of a jar uploaded to another host, and can be rolled back")
  @Tag("full")
  void jar() throws IOException {
    Path classes = VersionedClass.compile(directory, "v3");
    Path jar = directory.resolve("versioned.jar");
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      String file = VersionedClass.TYPE.replace('.', '/') + ".class";
      out.putNextEntry(new ZipEntry(file));
      Files.copy(classes.resolve(file), out);
    }
    JsonObject sent = post("jars/versioned.jar", Buffer.buffer(Files.readAllBytes(jar)));
    JsonObject order = new JsonObject().put("jar", sent.getString("jar")).put("at-most", 3);
    assertThat(post("meshes/editions/roll", order.toBuffer()).getString("message"))
        .isEqualTo("all ranks have the new version");
    assertAllAnswer(actors, actors.ranks(), "v3");
    await(procs.roll(new RollOptions().back().atMost(3)));
    assertAllAnswer(actors, actors.ranks(), "v1");
  }

  /** As the command asks a host that runs none of these procs. */
  private static JsonObject post(String path, Buffer body) {
    Path socket = ApiSocket.of(MESH.clusterName(), "host-1");
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(socket.toString()))
            .setHost("host")
            .setMethod(HttpMethod.POST)
            .setURI("/api/v1/" + path);
    HttpClientAgent client = SharedCluster.VERTX.createHttpClient();
    Buffer answer =
        await(
            client
                .request(options)
                .compose(request -> request.send(body))
                .compose(HttpClientResponse::body));
    await(client.close());
    return answer.toJsonObject();
  }

  @Test
  @DisplayName("3 ranks become 12, and 3 again; no ask fails")
  void scale() {
    ActorSpec three = ActorSpec.of("shelves", VersionedClass.TYPE).perProc(Extent.of("actors", 3));
    ActorMesh shelves = await(procs.at("procs", 0).spawn(three));
    ask(shelves);
    await(shelves.resize(12, "in the morning"));
    assertAllAnswer(shelves, 12, "v1");
    await(shelves.resize(3, "at night"));
    assertAllAnswer(shelves, 3, "v1");
  }
}
