package dev.vertxmesh.arbiter;

import io.vertx.mysqlclient.SslMode;
import io.vertx.sqlclient.SqlConnectOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class MySqlArbiterTest extends MySqlContract {

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server = MySql.start(directory);
  }

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return new SqlArbiter(options, deadline);
  }

  @Test
  void anSslModeWithoutItsOptionsIsNamed() {
    assertMisconfigured(connect(server.options().setSslMode(SslMode.REQUIRED)).read())
        .hasMessageContaining("setSslOptions");
  }
}
