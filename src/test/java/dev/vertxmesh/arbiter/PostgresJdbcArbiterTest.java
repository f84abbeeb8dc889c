package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.vertxmesh.arbiter.Arbiter.Session;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

class PostgresJdbcArbiterTest extends PostgresJdbcContract {

  PostgresJdbcArbiterTest() {
    super(Pools.Kind.HIKARI);
  }

  /** The other tests wrap the connections, as a tracer does. */
  @Test
  void aRefusedConnectionWithoutAWrapperIsEvicted() throws SQLException {
    String version = create(open(), "[1]");
    DataSource pool = shared.after(SharedPool.running("SET default_transaction_read_only = on"));
    Session session = open(new JdbcArbiter(pool, Optional.empty(), PATIENT));
    assertOutage(session.compareAndSet(Optional.of(version), "[2]"));
    await()
        .atMost(PATIENT)
        .ignoreExceptions()
        .until(() -> replace(session, version, "[2]").isPresent());
  }

  @Test
  void aMissingDriverIsNamedWithoutThePassword() {
    HikariDataSource pool = pools.create(options());
    pool.setJdbcUrl(pool.getJdbcUrl().replace("postgresql", "typo") + "?password=" + PASSWORD);
    assertMisconfigured(shared.open(pool).read())
        .hasMessageContaining("Add the JDBC driver")
        .hasMessageNotContaining(PASSWORD);
  }

  @Test
  void aMissingPasswordIsNamed() {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(pools.url(options(), "user=" + options().getUser()));
    assertMisconfigured(shared.open(source).read()).hasMessageContaining("Set the password");
  }

  @Test
  void aPoolWhoseConnectionsAreAlwaysReadOnlyIsNamed() {
    create(open(), "{}");
    HikariDataSource pool = pools.create(options());
    pool.setJdbcUrl(pools.url(options(), "readOnlyMode=always"));
    pool.setReadOnly(true);
    assertMisconfigured(shared.open(pool).compareAndSet(Optional.empty(), "{}"))
        .hasMessageContaining("a data source that may write");
  }

  @Test
  void aDriverThatFindsNoServerOfTheWantedKindIsAnOutage() {
    assertOutage(shared.open(pools.create(options(), 1, "targetServerType=secondary", "")).read())
        .hasMessageContaining("Could not find a server");
  }

  @Test
  void anExhaustedPoolDelaysOnlyTheFirstCall() throws SQLException {
    HikariDataSource pool = pools.create(options());
    pool.setMaximumPoolSize(1);
    Session session = open(pools.arbiter(pool, Duration.ofSeconds(1)));
    create(open(), "{}");
    try (Connection taken = pool.getConnection()) {
      assertOutage(session.read()).hasMessageContaining("no answer");
      assertThat(taken.isValid(0)).isTrue();
    }
    awaitRecord(session);
    assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isOne();

    session.close().await();
    await().atMost(PATIENT).until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 0);
  }

  @Test
  void aConnectionThatIsCutIsReplacedWhileTheApplicationExhaustsThePool() throws Exception {
    String version = create(open(), "[1]");
    HikariDataSource pool = pools.create(options());
    pool.setMaximumPoolSize(2);
    pool.setMinimumIdle(2);
    pool.setAutoCommit(true);
    pool.setConnectionInitSql("SET application_name = 'shop'");
    String ofThePool = " FROM pg_stat_activity WHERE application_name = 'shop'";
    Session session = open(new JdbcArbiter(pool, Optional.empty(), Duration.ofSeconds(10)));
    session.read().await();
    try (Connection first = pool.getConnection()) {
      FutureTask<Connection> waiting = new FutureTask<>(pool::getConnection);
      new Thread(waiting).start();
      await().until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
      number(
          first,
          "SELECT count(pg_terminate_backend(pid))" + ofThePool + " AND pid <> pg_backend_pid()");
      await().until(() -> number(first, "SELECT count(*)" + ofThePool) == 1);
      assertOutage(session.read());

      try (Connection second = waiting.get()) {
        assertThat(replace(session, version, "[2]")).isPresent();

        assertThat(number(second, "SELECT count(*)" + ofThePool)).isEqualTo(3);
        session.close().await();
        await().atMost(PATIENT).until(() -> number(second, "SELECT count(*)" + ofThePool) == 2);
      }
    }
  }

  @Test
  void anExhaustedPoolIsWaitedForIfTheServerAllowsNoFurtherConnection() throws SQLException {
    create(open(), "[1]");
    sql("CREATE USER limited PASSWORD 'first' CONNECTION LIMIT 1");
    sql("GRANT pg_read_all_data, pg_write_all_data TO limited");
    HikariDataSource pool = pools.create(options().setUser("limited").setPassword("first"));
    pool.setMaximumPoolSize(1);
    Session session = open(new JdbcArbiter(pool, Optional.empty(), PATIENT));
    Future<Optional<Versioned>> read;
    try (Connection taken = pool.getConnection()) {
      read = session.read();
      await().until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
      assertThat(taken.isValid(0)).isTrue();
    }

    assertThat(read.await()).isPresent();
  }

  private static int number(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      rows.next();
      return rows.getInt(1);
    }
  }

  @Test
  void followsAPasswordThatIsRotatedInThePool() {
    sql("CREATE USER red SUPERUSER PASSWORD 'first'");
    String version = create(open(), "[1]");
    HikariDataSource pool = pools.create(options().setUser("red").setPassword("first"));
    Session session = open(pools.arbiter(pool, PATIENT));
    session.read().await();

    sql("ALTER USER red PASSWORD 'second'");
    pool.getHikariConfigMXBean().setPassword("second");
    server.killConnections();

    assertOutage(session.read());
    assertThat(replace(session, version, "[2]")).isPresent();
  }

  @Tag("full")
  @Test
  void mistakesWithTlsAreNamedWithTheRemedy() {
    try (Postgres secure = Postgres.start()) {
      assertMisconfigured(connect(secure, "sslmode=require").read())
          .hasMessageContaining("Enable TLS on the server");
      Path certificate = secure.enableTls();
      String verifying = "sslmode=verify-full&sslrootcert=" + certificate;
      assertMisconfigured(connect(secure, verifying + ".typo").read())
          .hasMessageContainingAll("server.crt.typo", "Check the files");
      assertMisconfigured(
              connect(secure, "ssl=true&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory")
                  .read())
          .hasMessageContaining("Check the trusted certificates");
      assertThat(connect(secure, verifying).read().await()).isEmpty();
    }
  }

  private Session connect(Postgres database, String parameters) {
    HikariDataSource pool = pools.create(database.options());
    pool.setJdbcUrl(pool.getJdbcUrl() + "?" + parameters);
    return open(pools.arbiter(pool, PATIENT));
  }

  @Test
  void needsNoPoolAndNoSqlClientOfVertx() throws Exception {
    HikariDataSource pool = pools.create(options());
    String url =
        "%s?user=%s&password=%s"
            .formatted(pool.getJdbcUrl(), pool.getUsername(), pool.getPassword());
    assertThat(runWithout("vertx-(pg|mysql|sql)-client", JdbcWriter.class, url))
        .isEqualTo(open().read().await().orElseThrow().version());
  }

  /** Creates a record, and prints its version. Its session stays open. */
  static final class JdbcWriter {

    private JdbcWriter() {}

    public static void main(String[] arguments) {
      PGSimpleDataSource source = new PGSimpleDataSource();
      source.setUrl(arguments[0]);
      Session session = new JdbcArbiter(source, Optional.empty(), PATIENT).open(arguments[1]);
      System.out.println(session.compareAndSet(Optional.empty(), "{}").await().orElseThrow());
    }
  }
}
