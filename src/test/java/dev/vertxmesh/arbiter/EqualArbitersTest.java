package dev.vertxmesh.arbiter;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.pgclient.PgConnectOptions;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** A verticle that creates its arbiter in each start() must get the Mesh of its predecessor. */
class EqualArbitersTest {

  private static PgConnectOptions options() {
    return PgConnectOptions.fromUri("postgresql://shop:secret@db:5432/shop")
        .setSslOptions(new ClientSSLOptions().setTrustAll(true));
  }

  @Test
  @Tag("clients")
  void sqlArbitersAreEqualIfAllTheirOptionsAre() {
    Supplier<Future<PgConnectOptions>> supplier = () -> Future.succeededFuture(options());

    assertThat(new SqlArbiter(options()))
        .isEqualTo(new SqlArbiter(options()))
        .hasSameHashCodeAs(new SqlArbiter(options()))
        .isNotEqualTo(new SqlArbiter(options().setDatabase("other")))
        .isNotEqualTo(new SqlArbiter(options().setPassword("other")))
        .isNotEqualTo(new SqlArbiter(options()).schema("other"));
    assertThat(new SqlArbiter(supplier).schema("one"))
        .isEqualTo(new SqlArbiter(supplier).schema("one"))
        .isNotEqualTo(new SqlArbiter(() -> Future.succeededFuture(options())).schema("one"));
  }

  @Test
  void jdbcArbitersAreEqualOnOneDataSource() {
    PGSimpleDataSource source = new PGSimpleDataSource();

    assertThat(new JdbcArbiter(source))
        .isEqualTo(new JdbcArbiter(source))
        .isNotEqualTo(new JdbcArbiter(source).schema("other"))
        .isNotEqualTo(new JdbcArbiter(new PGSimpleDataSource()));
  }

  @Test
  void kubernetesArbitersOfOnePodAreEqual() {
    assertThat(new KubernetesArbiter()).isEqualTo(new KubernetesArbiter());
  }
}
