package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.arbiter.JdbcArbiter;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.availability.Postgres.Pooler;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import ledger.Application;
import ledger.Counter;
import ledger.Entry.Kind;
import ledger.Ledger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** A singleton keeps running, once, through the routine changes to its arbiter's database. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class ArbiterOperationsIT {

  private static final String TABLES =
      "SELECT schemaname FROM pg_tables WHERE tablename = 'vertx_mesh_arbiter'";

  @Test
  void theSearchPathThePasswordAndTheConnectionLimitChange() throws IOException {
    try (Fleet fleet = new Fleet("arbiter-routine", 2, 2)) {
      Database database = fleet.withArbiter().withoutHazelcast().database();
      Postgres server = database.server;
      server.sql("CREATE USER shop PASSWORD 'first'; CREATE SCHEMA AUTHORIZATION shop");
      Path secret =
          Files.writeString(fleet.directory.resolve("uri"), database.uri("shop", "first"));
      fleet.set("arbiter", secret).start("a");
      Node active = fleet.awaitSettled();
      int mark = fleet.audit.mark();

      server.sql("CREATE SCHEMA other AUTHORIZATION shop; ALTER USER shop SET search_path = other");
      Node standby = fleet.launch("b");
      fleet.load(standby);
      fleet.awaitStandby(standby);

      server.sql("ALTER USER shop PASSWORD 'second'");
      Files.writeString(secret, database.uri("shop", "second"));
      assertThat(server.killConnections()).isEqualTo(2);
      awaitRenewals(fleet, "shop", 2);
      fleet.await(() -> assertThat(server.connections()).hasSize(2));

      server.sql("ALTER USER shop CONNECTION LIMIT 0");
      server.sql("BEGIN; LOCK shop.vertx_mesh_arbiter; SELECT pg_sleep(5); COMMIT");
      awaitRenewals(fleet, "shop", 2);

      assertThat(fleet.audit.since(mark, "billing", Kind.STARTED)).isEmpty();
      assertThat(fleet.audit.since(mark, "billing", Kind.STOPPED)).isEmpty();
      fleet.terminate(List.of(active));
      assertThat(fleet.awaitSettled()).isEqualTo(standby);
      assertThat(server.sql(TABLES)).isEqualTo("shop");
      fleet.assertNeverTwo();
    }
  }

  @Test
  void aPoolerIsAddedAndARollingUpdateChangesToJdbc() throws IOException {
    try (Fleet fleet = new Fleet("arbiter-pooler", 2, 2)) {
      Database database = fleet.withArbiter().withoutHazelcast().database();
      Pooler pooler =
          database.server.startPooler(
              "pool_mode = transaction",
              "default_pool_size = 1",
              "ignore_startup_parameters = extra_float_digits");
      fleet.start("vertx");
      Node old = fleet.awaitSettled();
      int mark = fleet.audit.mark();

      Node next =
          fleet
              .set("arbiter", "")
              .run(
                  "jdbc",
                  fleet.nextMachine(),
                  Fleet.java(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  OnJdbc.class.getName(),
                  database.jdbcUrl());
      fleet.expect(next);
      fleet.nodes().forEach(node -> database.route(node, pooler.port()));
      fleet.load(next);
      fleet.awaitStandby(next);
      awaitRenewals(fleet, "public", 3);
      assertThat(fleet.audit.since(mark, "billing", Kind.STOPPED)).isEmpty();

      fleet.terminate(List.of(old));
      assertThat(fleet.awaitSettled()).isEqualTo(next);
      assertThat(database.server.connections()).hasSize(1);
      fleet.assertNeverTwo();
    }
  }

  /** The application, with a pool of HikariCP for the JDBC URL in its argument. */
  static final class OnJdbc {

    private OnJdbc() {}

    public static void main(String[] arguments) throws IOException {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(arguments[0]);
      Ledger ledger = new Ledger();
      MeshOptions options = new MeshOptions().application("shop").arbiter(new JdbcArbiter(pool));
      new Application(Vertx.vertx(), ledger, options).run(() -> new Counter(ledger));
    }
  }

  private static void awaitRenewals(Fleet fleet, String schema, int count) {
    String select = "SELECT version FROM " + schema + ".vertx_mesh_arbiter";
    for (int renewal = 0; renewal < count; renewal++) {
      String version = fleet.database().server.sql(select);
      fleet.await(() -> assertThat(fleet.database().server.sql(select)).isNotEqualTo(version));
    }
  }
}
