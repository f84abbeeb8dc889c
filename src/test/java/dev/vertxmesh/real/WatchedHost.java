package dev.vertxmesh.real;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.metrics.Exposition;
import dev.vertxmesh.node.HostNode;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** A host in this JVM that serves HTTP, and how operators watch it. */
final class WatchedHost implements AutoCloseable {

  private static final String TOKEN = "a token for tests alone";

  private final HttpClient http = HttpClient.newHttpClient();
  private final HostNode node;
  private final Mesh mesh;

  /** What a request was answered. */
  record Answer(int status, String body) {
    JsonObject json() {
      return new JsonObject(body);
    }
  }

  WatchedHost(Path directory, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(RealCluster.SLOW_STARTS);
    settings.put("mesh.cluster.name", "watched-" + UUID.randomUUID());
    int port = FreePorts.one();
    settings.put("mesh.cluster.port", Integer.toString(port));
    settings.put("mesh.cluster.members", "127.0.0.1:" + port);
    settings.put("mesh.host.name", "alpha");
    settings.put("mesh.host.directory", directory.toString());
    settings.put("mesh.admin.port", "0");
    settings.put("mesh.admin.writes", "true");
    settings.put("mesh.admin.token", TOKEN);
    settings.putAll(more);
    this.node = RealCluster.await(HostNode.start(Settings.of(SettingsLayer.commandLine(settings))));
    JsonObject facade = new JsonObject(new HashMap<>(RealCluster.SLOW_STARTS));
    more.forEach(facade::put);
    this.mesh = Mesh.create(node.vertx(), new MeshOptions(facade));
  }

  HostNode node() {
    return node;
  }

  /** The facade on the host's own node: controllers run there, and are counted there. */
  Mesh mesh() {
    return mesh;
  }

  Answer get(String path) {
    return send(request(path).GET());
  }

  /** A request that shows the token. */
  Answer post(String path, String body) {
    return send(
        request(path)
            .header("Authorization", "Bearer " + TOKEN)
            .POST(HttpRequest.BodyPublishers.ofString(body)));
  }

  /** The first line of an answer that may go on for ever. */
  String firstLine(String path) {
    HttpResponse<Stream<String>> answer =
        http.sendAsync(request(path).GET().build(), HttpResponse.BodyHandlers.ofLines()).join();
    try (Stream<String> lines = answer.body()) {
      return lines.findFirst().orElseThrow();
    }
  }

  /** Where it serves. */
  URI url() {
    return URI.create(node.url().orElseThrow());
  }

  /** What allows changes. */
  static String token() {
    return TOKEN;
  }

  Exposition metrics() {
    return new Exposition(get("/metrics").body());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(node.url().orElseThrow()).resolve(path))
        .timeout(RealCluster.GENEROUS);
  }

  private Answer send(HttpRequest.Builder request) {
    try {
      HttpResponse<String> answer =
          http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return new Answer(answer.statusCode(), answer.body());
    } catch (IOException failure) {
      throw new AssertionError(failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new AssertionError(interrupted);
    }
  }

  @Override
  public void close() {
    RealCluster.await(node.stop("the test is over"));
  }
}
