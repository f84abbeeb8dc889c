package dev.vertxmesh.real;

import static dev.vertxmesh.real.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.ProcMesh;
import dev.vertxmesh.ProcSpec;
import dev.vertxmesh.ServiceSpec;
import dev.vertxmesh.docs.MarkdownPage;
import dev.vertxmesh.docs.MarkdownPage.Block;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.real.RealActors.Obedient;
import dev.vertxmesh.real.WatchedHost.Answer;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every route of the contract, asked of a real host with real procs. */
final class RoutesIT {

  private static final String DOCUMENTED_ADDRESS = "127.0.0.1:7080";
  private static final String SERVICE = "idle";
  private static final String DOCUMENTED_PROC = "workers.0.e1";
  private static final String DOCUMENTED_CLASS = "com.example.Reader";

  @TempDir static Path folder;
  private static WatchedHost host;
  private static ProcMesh procs;
  private static String proc;

  @BeforeAll
  static void start() {
    host = new WatchedHost(folder, Map.of("mesh.host.drills", "true"));
    procs =
        await(
            await(host.mesh().hosts(1))
                .spawn(ProcSpec.named("workers").perHost(Extent.of("procs", 2))));
    proc = ProcessList.of(host.mesh(), "workers").get(0).id();
  }

  @AfterAll
  static void end() {
    if (host != null) {
      host.close();
    }
  }

  private static void spawn(String name) {
    await(procs.spawn(ActorSpec.of(name, Obedient.class).perProc(Extent.of("actors", 4))));
  }

  @Test
  @DisplayName("every operation of the contract is answered by a real host")
  void everyOperation() throws IOException {
    spawn("routes");
    await(
        host.mesh()
            .deploy(
                ServiceSpec.of(idleJar())
                    .name(SERVICE)
                    .verticle(Idle.class.getName())
                    .metrics("/metrics")));
    JsonObject paths = host.get("/openapi.json").json().getJsonObject("paths");
    for (String path : paths.fieldNames()) {
      for (String method : paths.getJsonObject(path).fieldNames()) {
        if (!method.equals("post")) {
          ask(method, path);
        }
      }
    }
    ask("post", "/api/v1/meshes/{mesh}/stop");
    assertThat(host.get("/").body()).contains("<title>");
    await(host.mesh().undeploy(SERVICE, "its routes were asked"));
  }

  /** A service that only has metrics. */
  public static final class Idle extends VerticleBase {
    @Override
    public Future<?> start() {
      return vertx
          .createHttpServer()
          .requestHandler(request -> request.response().end("idle 1\n"))
          .listen(0, "127.0.0.1");
    }
  }

  /** What the page calls with a key and a method. */
  public interface Cart {
    Future<String> add(String item);
  }

  /** Stands in for an entity, which a host cannot run. */
  public static final class CartVerticle extends VerticleBase {
    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Cart.class, Future::succeededFuture);
    }
  }

  private static Path idleJar() throws IOException {
    String entry = Idle.class.getName().replace('.', '/') + ".class";
    Path jar = folder.resolve("idle.jar");
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
        InputStream in = Idle.class.getResourceAsStream("/" + entry)) {
      out.putNextEntry(new JarEntry(entry));
      in.transferTo(out);
    }
    return jar;
  }

  private static void ask(String method, String path) {
    String concrete =
        path.replace("{mesh}", path.matches(".*/(traffic|before-update)") ? SERVICE : "routes")
            .replace("{service}", SERVICE)
            .replace("{rank}", "0")
            .replace("{host}", "alpha")
            .replace(
                "{proc}",
                path.startsWith("/metrics/")
                    ? ProcessList.of(host.mesh(), SERVICE + "-procs").get(0).id()
                    : proc);
    if (path.endsWith("/v1/events")) {
      assertThat(host.firstLine(concrete)).startsWith("event: hello");
      return;
    }
    Answer answer =
        switch (method) {
          case "get" -> host.get(concrete);
          case "post" -> host.post(concrete, "{\"deadline\": \"20s\"}");
          default -> throw new AssertionError("the contract has a new method: " + method);
        };
    assertThat(answer.status()).as("%s %s: %s", method, concrete, answer.body()).isEqualTo(200);
    assertThat(answer.body()).isNotBlank();
  }

  @Test
  @DisplayName("the commands of docs/reference/http-api.md do what the page says")
  void documented() throws Exception {
    spawn("scores");
    await(procs.spawn(ActorSpec.of("carts", CartVerticle.class)));
    int commands = 0;
    for (Block block : MarkdownPage.of("docs/reference/http-api.md").blocks("shell")) {
      for (String command : block.text().replace("\\\n", " ").lines().toList()) {
        run(command);
        commands++;
      }
    }
    assertThat(commands).isGreaterThan(15);
  }

  /** A command as the page has it, save where the host is and how the proc is called. */
  private static void run(String documented) throws IOException, InterruptedException {
    assertThat(documented).startsWith("curl -s").contains(DOCUMENTED_ADDRESS);
    String command =
        documented
            .replace(DOCUMENTED_ADDRESS, host.url().getAuthority())
            .replace(DOCUMENTED_PROC, proc)
            .replace(DOCUMENTED_CLASS, Obedient.class.getName());
    ProcessBuilder bash = new ProcessBuilder("bash", "-c", "exec " + command);
    bash.environment().put("TOKEN", WatchedHost.token());
    Process curl = bash.redirectErrorStream(true).start();
    try (BufferedReader output = curl.inputReader()) {
      if (documented.startsWith("curl -sN")) {
        assertThat(output.readLine()).as(documented).matches("(id|event|data|:).*");
        return;
      }
      String answer = String.join("\n", output.lines().toList());
      assertThat(curl.waitFor(RealCluster.GENEROUS.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(curl.exitValue()).as(documented).isZero();
      if (!documented.contains("/metrics")) {
        assertThat(new JsonObject(answer).fieldNames()).as(answer).doesNotContain("error");
      }
    } finally {
      curl.destroy();
    }
  }
}
