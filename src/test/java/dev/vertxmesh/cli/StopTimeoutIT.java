package dev.vertxmesh.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a host stops, open requests of both runtimes get their service's stop timeout to finish. */
final class StopTimeoutIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String SOURCE =
      """
      package com.acme;

      import io.vertx.core.*;
      import java.io.File;

      public class Slow extends VerticleBase {
        public static void main(String[] arguments) {
          Vertx.vertx().deployVerticle(new Slow());
        }

        @Override
        public Future<?> start() {
          return vertx.createHttpServer()
              .requestHandler(request -> {
                new File(request.getParam("received")).mkdir();
                vertx.setTimer(
                    Long.parseLong(request.getParam("millis")), due -> request.response().end("done"));
              })
              .listen(Integer.parseInt(System.getenv("PORT")), "127.0.0.1");
        }
      }
      """;

  @AutoClose private final LocalCluster cluster = new LocalCluster();
  private final Path folder = cluster.folder();
  private final List<Integer> ports = new ArrayList<>();

  private MeshProcess alpha;

  @BeforeEach
  void deployBothRuntimes() throws IOException {
    alpha = up("alpha");
    Path classes = UserJar.compile(folder.resolve("Slow.java"), SOURCE, folder.resolve("classes"));
    List<String> libraries =
        Stream.of(System.getProperty("java.class.path").split(":", -1))
            .filter(path -> path.matches(".*/(vertx-core|netty-)[^/]*\\.jar"))
            .toList();
    Path lib = Files.createDirectories(folder.resolve("slow/lib"));
    for (String library : libraries) {
      Files.copy(Path.of(library), lib.resolve(Path.of(library).getFileName()));
    }
    Path jar = UserJar.pack(classes, lib.resolve("slow.jar"));
    alpha.awaitUp();

    deploy("standalone", lib.getParent().toString(), "--standalone", "--main=com.acme.Slow");
    deploy("clustered", jar.toString(), "--clustered", "--verticle=com.acme.Slow");
  }

  @Test
  void requestsFinishAfterSigtermToTheOnlyHost() {
    List<CompletableFuture<String>> requests = sendRequests(Duration.ofSeconds(15));

    assertThat(alpha.terminate().exitCode()).isZero();

    assertThat(requests).map(CompletableFuture::join).containsExactly("done", "done");
  }

  @Test
  @Tag("full")
  void requestsFinishAfterSigtermWhileTheReplicasMigrate() {
    up("beta").awaitUp();
    List<CompletableFuture<String>> requests = sendRequests(Duration.ofSeconds(33));

    assertThat(alpha.terminate().exitCode()).isZero();

    assertThat(requests).map(CompletableFuture::join).containsExactly("done", "done");
  }

  @Test
  @Tag("full")
  void requestsFinishDuringADrainWithoutADeadline() {
    up("beta").awaitUp();
    List<CompletableFuture<String>> requests = sendRequests(Duration.ofSeconds(22));

    cluster.mesh(0, "drain", "alpha");

    assertThat(requests).map(CompletableFuture::join).containsExactly("done", "done");
  }

  /** Returns once each service has received a request that takes that long. */
  private List<CompletableFuture<String>> sendRequests(Duration duration) {
    HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    List<CompletableFuture<String>> responses = new ArrayList<>();
    for (int port : ports) {
      Path received = folder.resolve("received-" + port);
      String url =
          "http://127.0.0.1:%s/?millis=%s&received=%s"
              .formatted(port, duration.toMillis(), received);
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url))
              .timeout(TIMEOUT)
              .POST(HttpRequest.BodyPublishers.noBody())
              .build();
      responses.add(
          client
              .sendAsync(request, BodyHandlers.ofString())
              .thenApply(HttpResponse::body)
              .exceptionally(Throwable::toString));
      await().atMost(TIMEOUT).until(() -> Files.exists(received));
    }
    return responses;
  }

  private void deploy(String name, String upload, String runtime, String entryPoint) {
    int port = FreePorts.one();
    ports.add(port);
    cluster.mesh(
        0,
        "deploy",
        upload,
        "--name=" + name,
        runtime,
        entryPoint,
        "--env=PORT=" + port,
        "--stop-timeout=40s");
  }

  private MeshProcess up(String name) {
    return cluster.start(name, "mesh.rebalance=false");
  }
}
