package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.vertxmesh.arbiter.Arbiter.Session;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class MariaDbJdbcArbiterTest extends MySqlContract {

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = MySql.startMariaDb(directory);
  }

  @RegisterExtension final Pools pools = new Pools("mariadb");

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return pools.arbiter(options, deadline);
  }

  @Override
  void emptyPools() {
    pools.evictConnections();
  }

  @Test
  void thePoolGetsItsConnectionBackAsItWas() throws SQLException {
    HikariDataSource pool = pools.create(options());
    pool.setMaximumPoolSize(1);
    pool.setConnectionInitSql("SET innodb_lock_wait_timeout = 77");
    String before = describeConnection(pool);
    Session session = open(pools.arbiter(pool, PATIENT));
    create(session, "{}");

    session.close().await();

    assertThat(describeConnection(pool)).isEqualTo(before).contains(" 77 ");
  }

  private static String describeConnection(HikariDataSource pool) throws SQLException {
    String select =
        "SELECT CONCAT_WS(' ', CONNECTION_ID(), @@innodb_lock_wait_timeout, @@lock_wait_timeout,"
            + " @@autocommit)";
    try (Connection connection = pool.getConnection();
        ResultSet row = connection.createStatement().executeQuery(select)) {
      row.next();
      return row.getString(1);
    }
  }
}
