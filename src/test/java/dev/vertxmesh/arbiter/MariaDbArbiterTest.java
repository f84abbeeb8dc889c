package dev.vertxmesh.arbiter;

import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class MariaDbArbiterTest extends MySqlContract {

  @RegisterExtension final Pools pools = new Pools("mariadb", Pools.Kind.HIKARI);

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = MySql.startMariaDb(directory);
  }

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return new SqlArbiter(options, deadline);
  }

  @Override
  String scheme() {
    return "mariadb";
  }

  @Test
  void sharesTheTableWithAPoolWhoseConnectionIsInAnotherDatabase() throws SQLException {
    sql("CREATE DATABASE tenant; GRANT ALL ON tenant.* TO shop");
    dropTable();
    new SharedPool(this, pools)
        .assertHarmless(
            connection -> connection.setCatalog("tenant"),
            "SELECT DATABASE()",
            session -> create(open(), "[1]"));
  }

  @Test
  void genericOptionsNeedExactlyOneDriver() throws Exception {
    assertGenericOptionsNeedExactlyOneDriver("vertx-pg-client");
  }
}
