package dev.vertxmesh.service.javaagent;

import static dev.vertxmesh.service.javaagent.FakeHost.eventually;
import static dev.vertxmesh.service.javaagent.FakeHost.exchange;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.protocol.ReplicaMessages.Interrupted;
import dev.vertxmesh.protocol.ReplicaMessages.State;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.service.artifact.Jars;
import dev.vertxmesh.service.artifact.Program;
import dev.vertxmesh.service.javaagent.FakeHost.Jvm;
import dev.vertxmesh.service.serving.HealthVerdict;
import java.io.IOException;
import java.net.Socket;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the agent records of the servlet containers in {@code src/it/applications}. */
final class ServletsIT {

  private static final Path BUILT = Path.of("target/it-standalone/applications").toAbsolutePath();
  private static final String PASSWORD = "changeit";

  private static Path keys;
  private static SSLContext trusting;

  private boolean proxyProtocol;
  private int clients;

  @BeforeAll
  static void makeKeys(@TempDir Path folder) throws Exception {
    keys = KeyFile.generate(folder.resolve("keys.p12"));
    KeyStore store = KeyStore.getInstance(keys.toFile(), PASSWORD.toCharArray());
    trusting = KeyFile.context(null, store.getCertificate(store.aliases().nextElement()));
  }

  @Test
  void recordsRequestsAndShedsAndDrainsConnectionsOnJettyWithTls(@TempDir Path directory)
      throws Exception {
    recordsShedsAndDrains("jetty/target/jetty-fat.jar", true, "GET /slow/:id", directory);
  }

  @ParameterizedTest(name = "TLS: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("full")
  void recordsShedsAndDrainsJettyBehindTheProxyProtocol(boolean tls, @TempDir Path directory)
      throws Exception {
    proxyProtocol = true;
    recordsShedsAndDrains("jetty/target/jetty-fat.jar", tls, "GET /slow/:id", directory);
  }

  @ParameterizedTest(name = "{0}, TLS: {1}")
  @CsvSource({
    "spring-boot/target/spring-boot.jar, true, GET /slow/{millis}",
    "jetty/target/jetty-fat.jar, false, GET /slow/:id",
    "undertow/target/undertow-fat.jar, false, GET /slow/:id",
    "undertow/target/undertow-fat.jar, true, GET /slow/:id"
  })
  @Tag("full")
  @DisplayName(
      "requests are recorded, and connections are shed and drained, on each servlet container")
  void recordsShedsAndDrains(String jar, boolean tls, String slow, @TempDir Path directory)
      throws Exception {
    int port = FreePorts.one();
    List<String> words = new ArrayList<>(List.of("-Dserver.port=" + port));
    words.add("-Dproxy.protocol=" + proxyProtocol);
    if (tls) {
      words.add("-Djavax.net.ssl.keyStore=" + keys);
      words.add("-Djavax.net.ssl.keyStorePassword=" + PASSWORD);
      words.add("-Dserver.ssl.key-store=" + keys);
      words.add("-Dserver.ssl.key-store-password=" + PASSWORD);
    }
    words.addAll(List.of("-jar", BUILT.resolve(jar).toString()));
    try (FakeHost host = new FakeHost(directory)) {
      host.health = Optional.of("/health");
      Jvm jvm = host.start(".", words).ready();
      // As a health probe that has timed out before a starting server accepted it.
      try (Socket late = connect(port, false)) {
        FakeHost.write(
            late,
            "GET /health HTTP/1.1\r\nHost: test\r\nUser-Agent: "
                + HealthVerdict.USER_AGENT
                + "\r\nConnection: close\r\n\r\n");
        FakeHost.readAll(late);
      }

      for (String path : List.of("/throw", "/slow/100?fail=true")) {
        try (Socket fresh = connect(port, tls)) {
          assertThat(exchange(fresh, path)).startsWith("http/1.1 500");
        }
      }
      try (Socket kept = connect(port, tls)) {
        assertThat(exchange(kept, "/slow/100")).doesNotContain("connection: close");
        eventually(jvm::state, state -> state.requests() >= 3);
        jvm.state(1);
        assertThat(exchange(kept, "/")).contains("connection: close").doesNotContain("keep-alive");
        assertThat(FakeHost.readAll(kept)).isEmpty();
      }

      State state = eventually(jvm::state, all -> all.requests() >= 4);
      Evidence evidence = state.evidence().orElseThrow();
      assertThat(state.warnings()).isEmpty();
      assertThat(evidence.unread()).isEmpty();
      assertThat(evidence.routes())
          .extracting(Route::name, Route::requests, Route::failed)
          .containsExactly(
              tuple("GET /", 1L, 0L), tuple(slow, 2L, 1L), tuple("GET /throw", 1L, 1L));
      assertThat(evidence.routes().get(1).latency().above(90_000)).isPositive();
      assertThat(evidence.exceptions())
          .extracting(Thrown::type, Thrown::count)
          .containsExactly(tuple(IllegalStateException.class.getName(), 2L));

      try (Socket open = connect(port, tls)) {
        exchange(open, "/");
        FakeHost.write(open, "GET /slow/2000 HTTP/1.1\r\nHost: test\r\n\r\n");
        jvm.stop(FakeHost.PATIENCE);
        assertThat(FakeHost.response(open)).startsWith("http/1.1 200");
      }
      jvm.lastWords();
      assertThat(jvm.notes(Interrupted.class)).isEmpty();
    }
  }

  @Test
  void findsARelocatedServletApi(@TempDir Path directory) throws Exception {
    List<String> entries = new ArrayList<>();
    try (ZipFile jar = new ZipFile(BUILT.resolve("jetty/target/jetty-fat.jar").toFile())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().startsWith("jakarta/servlet/")) {
          String code =
              new String(jar.getInputStream(entry).readAllBytes(), StandardCharsets.ISO_8859_1);
          // A name of the same length keeps a class file valid.
          entries.add((entry.getName() + "=" + code).replace("jakarta", "shading"));
        }
      }
    }
    Path api = Jars.write(directory.resolve("api.jar"), entries.toArray(String[]::new));

    try (URLClassLoader loader = Program.loader(List.of(api))) {
      assertThat(
              ServletApi.OF.get(loader.loadClass("shading.servlet.http.HttpServletRequestWrapper")))
          .isPresent();
      assertThat(ServletApi.OF.get(loader.loadClass("shading.servlet.ServletRequestWrapper")))
          .isEmpty();
    }
  }

  /** Behind the PROXY protocol, connections alternate between its two versions. */
  private Socket connect(int port, boolean tls) throws IOException {
    Socket plain = FakeHost.connect(port);
    if (proxyProtocol && ++clients % 2 == 0) {
      FakeHost.write(plain, "PROXY TCP4 127.0.0.2 127.0.0.1 " + clients + " 80\r\n");
    } else if (proxyProtocol) {
      String header = "0d0a0d0a000d0a515549540a2111000c7f0000027f000001%04x0050".formatted(clients);
      plain.getOutputStream().write(HexFormat.of().parseHex(header));
    }
    return tls ? trusting.getSocketFactory().createSocket(plain, null, port, true) : plain;
  }
}
