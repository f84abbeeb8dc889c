package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ApiSocketTest {
  private final Vertx vertx = Vertx.vertx();
  private final HttpClient client =
      vertx.createHttpClient(new HttpClientOptions(), new PoolOptions().setHttp1MaxSize(100));
  private final String cluster = "test-" + UUID.randomUUID();

  @AfterEach
  void end() {
    ApiFixture.await(vertx.close());
  }

  /** Without writes over TCP. */
  private ApiServer serve(String host) {
    SettingsLayer restoredSoon = SettingsLayer.commandLine(Map.of("mesh.admin.timeout", "500ms"));
    Settings settings = ApiFixture.settings(false, 8).with(restoredSoon);
    ApiServer server =
        ApiFixture.serverOf(new FakeCluster(cluster), settings, Optional.of(host), router -> {});
    ApiFixture.await(vertx.deployVerticle(server));
    return server;
  }

  private JsonObject send(Path socket, HttpMethod method, String path) {
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(socket.toString()))
            .setHost("any.name")
            .setMethod(method)
            .setURI("/api/v1/" + path);
    return ApiFixture.await(
            client
                .request(options)
                .compose(request -> request.send().compose(HttpClientResponse::body)))
        .toJsonObject();
  }

  @Test
  @DisplayName("host sockets are found by cluster name, and grant read and write access")
  void twoHosts() {
    serve("alpha");
    ApiServer beta = serve("beta");
    List<Path> found = ApiSocket.find(Optional.of(cluster));
    assertThat(found)
        .containsExactly(ApiSocket.of(cluster, "alpha"), ApiSocket.of(cluster, "beta"));
    assertThat(ApiSocket.find(Optional.empty())).containsAll(found);
    JsonObject summary = send(found.get(1), HttpMethod.GET, "cluster");
    assertThat(summary.getString("host")).isEqualTo("beta");
    assertThat(summary.getBoolean("writes")).isTrue();
    assertThat(send(found.get(0), HttpMethod.POST, "meshes/scores/stop").getString("forced"))
        .isEqualTo("1");
    ApiFixture.await(vertx.undeploy(beta.deploymentID()));
    assertThat(ApiSocket.find(Optional.of(cluster))).containsExactly(found.get(0));
    assertThat(found.get(1)).doesNotExist();
  }

  @Test
  @DisplayName("the per-client stream limit does not treat all socket clients as one client")
  void streams() {
    ApiServer server = serve("alpha");
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(ApiSocket.of(cluster, "alpha").toString()))
            .setHost("any.name")
            .setURI("/api/v1/events");
    for (int count = 1; count <= 65; count++) {
      HttpClientResponse response =
          ApiFixture.await(client.request(options).compose(HttpClientRequest::send));
      assertThat(response.statusCode()).isEqualTo(200);
    }
    assertThat(server.streams.open.size()).isEqualTo(65);
  }

  @Test
  @DisplayName("a socket that a tmp cleaner has removed is recreated")
  void cleaned() throws IOException {
    serve("alpha");
    Path socket = ApiSocket.of(cluster, "alpha");
    Files.delete(socket);
    Files.delete(socket.getParent());

    Awaitility.await().until(() -> !ApiSocket.find(Optional.of(cluster)).isEmpty());

    assertThat(send(socket, HttpMethod.GET, "cluster").getString("host")).isEqualTo("alpha");
  }

  @Test
  @DisplayName("only the user can enter the directory")
  void permissions() throws IOException {
    Path socket = ApiSocket.prepare(cluster, "alpha");
    Path user = ApiSocket.directory().getParent();
    assertThat(Files.getPosixFilePermissions(user))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    assertThat(ApiSocket.remove(socket)).isTrue();
    assertThat(socket.getParent()).doesNotExist();
  }

  @Test
  @DisplayName("a host is found although another user has taken the name of the directory")
  void taken(@TempDir Path temporary) throws IOException {
    String usual = System.setProperty("java.io.tmpdir", temporary.toString());
    try {
      Path others = Files.createDirectory(UserDirectory.in(temporary));
      Files.setPosixFilePermissions(others, PosixFilePermissions.fromString("rwxrwxrwx"));
      serve("alpha");
      assertThat(ApiSocket.find(Optional.of(cluster))).hasSize(1);
      assertThat(others).isEmptyDirectory();
    } finally {
      System.setProperty("java.io.tmpdir", usual);
    }
  }

  @Test
  @DisplayName("a host with another directory for temporary files is found")
  void otherDirectory(@TempDir Path temporary) {
    String usual = System.setProperty("java.io.tmpdir", temporary.toString());
    Path socket;
    try {
      serve("alpha");
      socket = ApiSocket.of(cluster, "alpha");
    } finally {
      System.setProperty("java.io.tmpdir", usual);
    }
    assertThat(ApiSocket.find(Optional.of(cluster))).containsExactly(socket);
    assertThat(ApiSocket.find(Optional.of(cluster + "-other"))).isEmpty();
  }

  @Test
  @Tag("slow")
  @DisplayName("a host that sees another /tmp is found, as with PrivateTmp of systemd")
  void privateDirectory() throws IOException {
    Path hidden = Files.createTempDirectory("m");
    String name = UUID.randomUUID().toString().substring(0, 8);
    String mount = "mount -t tmpfs tmpfs $0 && exec \"$@\"";
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    List<String> command =
        List.of("unshare", "--mount", "sh", "-c", mount, hidden.toString(), java, "-cp", classPath);
    List<String> listener =
        List.of("-Djava.io.tmpdir=" + hidden, ListeningMain.class.getName(), name);
    Process host =
        new ProcessBuilder(Stream.concat(command.stream(), listener.stream()).toList())
            .redirectError(Redirect.INHERIT)
            .start();
    try {
      assumeTrue(host.inputReader().readLine() != null, "only root can mount");
      assertThat(hidden).isEmptyDirectory();
      assertThat(ApiSocket.find(Optional.of(name)))
          .singleElement()
          .satisfies(found -> assertThat(found).startsWithRaw(Path.of("/proc")));
    } finally {
      host.destroyForcibly().onExit().join();
      Files.delete(hidden);
    }
  }

  /** Listens as a host does, until it is killed. */
  static final class ListeningMain {
    public static void main(String[] cluster) throws IOException {
      try (ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
        channel.bind(UnixDomainSocketAddress.of(ApiSocket.prepare(cluster[0], "a")));
        System.out.println("ready");
        System.in.transferTo(OutputStream.nullOutputStream());
      }
    }
  }

  @Test
  @DisplayName("the stale socket of a killed host is removed, and its path can be reused")
  void stale() throws IOException {
    Path left = ApiSocket.prepare(cluster, "alpha");
    leave(left);
    assertThat(ApiSocket.find(Optional.of(cluster))).isEmpty();
    assertThat(left).as("it may be about to listen").exists();
    Files.setLastModifiedTime(left, FileTime.from(Instant.now().minusSeconds(60)));
    assertThat(ApiSocket.find(Optional.of(cluster))).isEmpty();
    assertThat(left).doesNotExist();
    leave(ApiSocket.prepare(cluster, "alpha"));
    serve("alpha");
    assertThat(ApiSocket.find(Optional.of(cluster))).containsExactly(left);
    assertThatThrownBy(() -> ApiSocket.prepare(cluster, "alpha"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("another process serves at " + left);
  }

  /** As a process that is killed does. */
  private static void leave(Path socket) throws IOException {
    try (ServerSocketChannel channel = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.bind(UnixDomainSocketAddress.of(socket));
    }
  }

  @Test
  @DisplayName("long and unusual names get short, distinct socket paths")
  void names() {
    String name = "a/b ü".repeat(30);
    Path path = ApiSocket.of(name, name + "1");
    assertThat(path.toString())
        .hasSizeLessThan(104)
        .isNotEqualTo(ApiSocket.of(name, name + "2").toString());
    assertThat(path.getParent().getParent()).isEqualTo(ApiSocket.directory());
    assertThat(ApiSocket.of("..", "..").normalize()).isEqualTo(ApiSocket.of("..", ".."));
  }
}
