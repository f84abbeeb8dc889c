package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.vertxmesh.arbiter.Arbiter.Session;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MySqlJdbcArbiterTest extends MySqlJdbcContract {

  MySqlJdbcArbiterTest() {
    super(new Pools("mysql", Pools.Kind.HIKARI));
  }

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = MySql.start(directory);
  }

  @Test
  void theCatalogOfThePoolCountsBeforeItsUrl() throws SQLException {
    create(open(), "[1]");
    HikariDataSource pool = pools.create(options());
    pool.setCatalog("tenant");
    pool.setMaximumPoolSize(1);
    pool.setMinimumIdle(1);
    SharedPool.use(pool, SharedPool.running("USE information_schema"));
    Session first = shared.open(pool);
    assertMisconfigured(first.read()).hasMessageContaining("names the database 'tenant'");
    first.close().await();
    pools.evictConnections();

    create(shared.open(pool), "[2]");

    assertThat(databasesWithTable()).containsExactly("shop", "tenant");
  }

  @Test
  void aReadOnlyPoolFailsEvenARead() {
    create(open(), "{}");
    HikariDataSource pool = pools.create(options());
    pool.setReadOnly(true);
    assertMisconfigured(shared.open(pool).read())
        .hasMessageContaining("a data source that may write");
  }

  @Test
  void theDriversFailoverToASecondaryIsAnOutage() {
    try (FaultyLink primary = new FaultyLink("127.0.0.1", serverPort())) {
      primary.setDown(true);
      HikariDataSource pool = pools.create(options());
      pool.setJdbcUrl(pool.getJdbcUrl().replace("//", "//127.0.0.1:" + primary.port() + ","));
      Session session = shared.open(pool);
      assertOutage(session.compareAndSet(Optional.empty(), "{}")).hasMessageContaining("read-only");
      primary.setDown(false);
      assertThat(create(session, "{}")).isNotEmpty();
    }
  }

  @Test
  void aLoginThatNeedsThePublicKeyIsNamedWithTheRemedy() {
    createUser("newcomer");
    sql("GRANT ALL ON shop.* TO newcomer");
    SqlConnectOptions options = options().setUser("newcomer").setPassword(PASSWORD);
    String plain = "sslMode=DISABLED";
    String remedy = "allowPublicKeyRetrieval=true";
    assertMisconfigured(shared.open(pools.create(options, 1, plain, "")).read())
        .hasMessageContainingAll("Public Key Retrieval", remedy);
    assertThat(shared.open(pools.create(options, 1, plain + "&" + remedy, "")).read().await())
        .isEmpty();
  }

  @Test
  void aMalformedUrlIsNamedWithoutItsPassword() {
    assertMisconfigured(
            shared.open(pools.create(options(), 1, "a=1&&=;password=" + PASSWORD, "")).read())
        .hasMessageContainingAll("Malformed", "Check the URL")
        .hasMessageNotContaining(PASSWORD);
  }

  @Test
  void aServerWithoutAFreeConnectionIsAnOutage() {
    createUser("limited");
    sql("GRANT ALL ON shop.* TO limited; ALTER USER limited WITH MAX_USER_CONNECTIONS 1");
    SqlConnectOptions options = options().setUser("limited").setPassword(PASSWORD);
    create(open(new SqlArbiter(options, PATIENT)), "{}");
    assertOutage(connect(options).read()).hasMessageContaining("max_user_connections");
  }
}
