package dev.vertxmesh.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import java.io.IOException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A pooler that gives each transaction the next server, and knows no prepared statements. */
class PgBouncerStoreTest extends PostgresStoreContract {

  private int port;
  private int pools;

  @BeforeAll
  void startPooler() throws IOException {
    port =
        server
            .startPooler(
                "pool_mode = transaction",
                "min_pool_size = 4",
                "server_round_robin = 1",
                "ignore_startup_parameters = extra_float_digits")
            .port();
  }

  @Test
  void noStatementStaysPrepared() {
    Pool pool = pool(options(), 1);
    session = open(storeOn(pool));
    for (int round = 0; round < 8; round++) {
      store(set(ANN, round, round + 1, "1"));
      assertThat(pool.query("SELECT 1 FROM pg_prepared_statements").execute().await()).isEmpty();
    }
  }

  /** The pools take turns with the options of the driver. */
  @Override
  PgConnectOptions options() {
    pools++;
    return server
        .options()
        .setPort(port)
        .setCachePreparedStatements(pools % 3 == 0)
        .setUseLayer7Proxy(pools % 2 == 0)
        .setPipeliningLimit(pools % 5 == 0 ? 1 : 256);
  }
}
