package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.vertxmesh.runtime.process.Relay;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("Read access to the HTTP API over TCP")
final class AccessCheckTest {

  private static final String HOSTS = "/api/v1/hosts";

  private static final String BEARER = "Bearer " + ApiFixture.TOKEN;

  private static RequestOptions get(ApiFixture api, SocketAddress server, String path) {
    return api.options(HttpMethod.GET, path).setServer(server);
  }

  private static int status(ApiFixture api, RequestOptions request, String authorization) {
    return api.send(request.putHeader("Authorization", authorization), "").status();
  }

  private static ApiFixture serve(Map<String, String> settings) {
    return new ApiFixture(
        ApiFixture.settings(false, 8).with(SettingsLayer.commandLine(settings)),
        router -> router.get("/metrics").handler(all -> all.end("metrics")));
  }

  @Test
  @DisplayName("another user of the machine needs the token, except for monitoring")
  void anotherUser(@TempDir Path directory) throws IOException {
    assumeTrue(Relay.canBeStranger(), "only root can start processes of others");
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    String password =
        Base64.getEncoder()
            .encodeToString(("me:" + ApiFixture.TOKEN).getBytes(StandardCharsets.UTF_8));
    try (ApiFixture api = serve(Map.of());
        Relay stranger = Relay.to(api.port(), true, directory)) {
      SocketAddress server = SocketAddress.inetSocketAddress(stranger.port(), "127.0.0.1");
      assertThat(status(api, get(api, server, HOSTS), "")).isEqualTo(401);
      assertThat(status(api, get(api, server, HOSTS + "/x\u0085"), "")).isEqualTo(401);
      assertThat(status(api, get(api, server, "/"), "Basic bm9ib2R5Og==")).isEqualTo(401);
      assertThat(status(api, get(api, server, HOSTS), BEARER)).isEqualTo(200);
      assertThat(status(api, get(api, server, HOSTS), "Basic " + password)).isEqualTo(200);
      assertThat(status(api, get(api, server, "/metrics"), "")).isEqualTo(200);
      assertThat(api.get(HOSTS).status()).isEqualTo(200);
    }
  }

  @Test
  @DisplayName("other machines have no access without both TLS and the token")
  void otherMachines(@TempDir Path directory) throws IOException {
    Optional<String> address =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(one -> one instanceof Inet4Address && !one.isLoopbackAddress())
            .map(one -> one.getHostAddress())
            .findFirst();
    assumeTrue(address.isPresent(), "this machine has no network");
    String own = address.orElseThrow();
    String keys = KeyFile.generate(directory.resolve("keys.p12")).toString();
    // A node that deploys the API serves it always, and a host that has it off does not start it.
    Map<String, String> open =
        Map.of(
            "mesh.admin.interface",
            own,
            "mesh.admin.writes",
            "true",
            "mesh.admin.enabled",
            "false");
    try (ApiFixture plain = serve(open);
        ApiFixture secure = serve(Map.of("mesh.admin.interface", own, "mesh.admin.keys", keys))) {
      SocketAddress server = SocketAddress.inetSocketAddress(plain.port(), own);
      assertThat(status(plain, get(plain, server, HOSTS), BEARER)).isEqualTo(403);
      assertThat(status(plain, get(plain, server, "/metrics").setHost("alpha.example"), ""))
          .as("monitoring may know this machine by its name")
          .isEqualTo(200);
      RequestOptions stop = get(plain, server, "/api/v1/meshes/scores/stop");
      assertThat(status(plain, stop.setMethod(HttpMethod.POST), BEARER)).isEqualTo(403);

      SocketAddress tls = SocketAddress.inetSocketAddress(secure.port(), own);
      ApiFixture.Answer stranger = secure.send(get(secure, tls, "/").setSsl(true), "");
      assertThat(stranger.status()).isEqualTo(401);
      assertThat(stranger.headers().get("WWW-Authenticate"))
          .as("a browser asks for the token")
          .startsWith("Basic ");
      RequestOptions named = get(secure, tls, HOSTS).setSsl(true).setHost("alpha.example");
      assertThat(status(secure, named, BEARER)).isEqualTo(200);
    }
  }
}
