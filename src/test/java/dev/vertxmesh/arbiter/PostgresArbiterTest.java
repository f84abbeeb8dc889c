package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.availability.Postgres.Pooler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.pgclient.SslMode;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PostgresArbiterTest extends PostgresContract {

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return new SqlArbiter(options, deadline);
  }

  @Override
  Arbiter arbiter(SqlConnectOptions options, String schema) {
    return new SqlArbiter(options, PATIENT).schema(schema);
  }

  private Session connect(Supplier<Future<SqlConnectOptions>> options) {
    return open(new SqlArbiter(options, PATIENT));
  }

  @Test
  void genericOptionsNeedExactlyOneDriver() throws Exception {
    assertGenericOptionsNeedExactlyOneDriver("vertx-mysql-client");
  }

  @Test
  void aSupplierFollowsARotatedPassword(@TempDir Path directory) throws IOException {
    sql("CREATE USER red SUPERUSER PASSWORD 'first'");
    String version = create(open(), "[1]");
    Path secret = Files.writeString(directory.resolve("password"), "first");
    Vertx vertx = Vertx.vertx();
    try {
      Session fixed = connect(options().setUser("red").setPassword("first"));
      Session supplied =
          connect(
              () ->
                  vertx
                      .fileSystem()
                      .readFile(secret.toString())
                      .map(password -> options().setUser("red").setPassword(password.toString())));
      Future.all(fixed.read(), supplied.read()).await();

      sql("ALTER USER red PASSWORD 'second'");
      Files.writeString(secret, "second");
      server.killConnections();

      assertOutage(fixed.read());
      assertMisconfigured(fixed.read()).hasMessageContaining("supplier of options");
      assertOutage(supplied.read()).hasMessageContaining("127.0.0.1:" + serverPort());
      assertThat(replace(supplied, version, "[2]")).isPresent();
    } finally {
      vertx.close().await();
    }
  }

  @Test
  void aSupplierThatFailsIsAnOutageUnlessItIsWrong() {
    assertOutage(connect(() -> Future.failedFuture("sealed")).read())
        .hasMessageContainingAll("supplier", "sealed");
    assertOutage(connect(() -> Future.failedFuture(new FileNotFoundException("secret"))).read());
    assertOutage(connect(() -> Future.succeededFuture(SqlConnectOptions.fromUri("?"))).read())
        .hasMessageContaining("supplier");
    assertMisconfigured(
            connect(() -> Future.failedFuture(new ArbiterConfigurationException("no key"))).read())
        .hasMessageContaining("no key");
    assertMisconfigured(connect(() -> null).read()).hasMessageContaining("null");
    assertMisconfigured(connect(Future::succeededFuture).read()).hasMessageContaining("null");
  }

  @Test
  void theDefaultsOfPgBouncerAreNamedWithTheRemedy() throws IOException {
    try (Pooler pooler = server.startPooler()) {
      SqlConnectOptions options = options().setPort(pooler.port());
      assertMisconfigured(connect(options).read())
          .hasMessageContainingAll("extra_float_digits", "ignore_startup_parameters");

      options.getProperties().remove("extra_float_digits");
      assertThat(create(connect(options), "{}")).isNotEmpty();
      assertMisconfigured(connect(options.setPassword(PASSWORD)).read())
          .hasMessageContaining("Check the user, password");
    }
  }

  @Test
  void mistakesWithTlsAreNamedWithTheRemedy() {
    try (Postgres secure = Postgres.start()) {
      PgConnectOptions options = secure.options().setSslMode(SslMode.REQUIRE);
      assertMisconfigured(connect(options).read()).hasMessageContaining("Enable TLS on the server");

      Path certificate = secure.enableTls();
      assertMisconfigured(connect(options).read())
          .hasMessageContaining("Check the trusted certificates");
      assertMisconfigured(
              connect(
                      SqlConnectOptions.fromUri(
                          "postgresql://a:b@127.0.0.1:%s/c?sslmode=verify-full"
                              .formatted(options.getPort())))
                  .read())
          .hasMessageContaining("setSslOptions");

      options.setSslMode(SslMode.VERIFY_FULL);
      assertMisconfigured(connect(options.setSslOptions(trusting(certificate + ".typo"))).read())
          .hasMessageContainingAll("server.crt.typo", "Check the files");
      options.setSslOptions(trusting(certificate.toString()));
      assertThat(connect(options).read().await()).isEmpty();
      assertMisconfigured(connect(options.setHost("localhost")).read())
          .hasMessageContainingAll("certificate cannot be verified", "localhost");
    }
  }

  @Test
  void anUnknownPropertyIsNamed() {
    assertMisconfigured(connect(options().addProperty("typo", "1")).read())
        .hasMessageContaining("typo");
  }

  @Test
  void aHandshakeThatAProxyBreaksOffIsAnOutage() {
    try (FaultyLink link = new FaultyLink("127.0.0.1", serverPort())) {
      link.setDown(true);
      assertOutage(
          connect(server.options().setSslMode(SslMode.REQUIRE).setPort(link.port())).read());
    }
  }

  private static ClientSSLOptions trusting(String certificate) {
    return new ClientSSLOptions()
        .setHostnameVerificationAlgorithm("HTTPS")
        .setTrustOptions(new PemTrustOptions().addCertPath(certificate));
  }
}
