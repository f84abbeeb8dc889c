package dev.vertxmesh.arbiter;

import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MariaDbArbiterTest extends MySqlContract {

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
  void genericOptionsNeedExactlyOneDriver() throws Exception {
    assertGenericOptionsNeedExactlyOneDriver("vertx-pg-client");
  }
}
