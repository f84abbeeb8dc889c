package dev.vertxmesh.arbiter;

import io.vertx.sqlclient.SqlConnectOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MariaDbArbiterTest extends MariaDbContract {

  @Override
  Arbiter arbiter(SqlConnectOptions options, Duration deadline) {
    return new SqlArbiter(options, deadline);
  }

  @Test
  void genericOptionsNeedExactlyOneDriver() throws Exception {
    assertGenericOptionsNeedExactlyOneDriver("vertx-pg-client");
  }
}
