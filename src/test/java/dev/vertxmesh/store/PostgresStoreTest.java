package dev.vertxmesh.store;

import static dev.vertxmesh.store.StoreSession.NONE;
import static dev.vertxmesh.store.StoreSession.Verdict.REFUSED;
import static dev.vertxmesh.store.StoreSession.Verdict.UNAVAILABLE;
import static dev.vertxmesh.store.StoreSession.Verdict.UNCERTAIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Future;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.sqlclient.Pool;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PostgresStoreTest extends PostgresStoreContract {

  /** The store depends neither on the isolation level nor on the cache of statements. */
  @Override
  PgConnectOptions options() {
    return server.options().addProperty("default_transaction_isolation", "serializable");
  }

  private PgConnectOptions inNewDatabase(String name, String clauses) {
    sql("CREATE DATABASE " + name + " TEMPLATE template0 " + clauses);
    return options().setDatabase(name);
  }

  /** Here it is not tagged, because it uses private parts of the driver. */
  @Test
  @Override
  void aCommitWithoutAnAnswerIsUncertain() {
    super.aCommitWithoutAnAnswerIsUncertain();
  }

  @Test
  void statementsStayPreparedUntilTheApplicationDiscardsThem() {
    Pool pool = pool(options(), 1);
    session = open(storeOn(pool));
    for (int round = 0; round < 8; round++) {
      store(set(ANN, round, round + 1, "1"));
      assertThat(load(ANN).get(ANN).revision()).isEqualTo(round + 1);
    }
    assertThat(pool.query("SELECT 1 FROM pg_prepared_statements").execute().await()).hasSize(3);

    pool.query("DISCARD ALL").execute().await();
    assertThat(load(ANN)).containsKey(ANN);
    store(set(ANN, 8, 9, "1"));
    pool.query("DISCARD ALL").execute().await();
    store(set(ANN, 9, 10, "1"));
  }

  /** The connection has just been used, so the begin, the write and the commit travel together. */
  @Test
  @Tag("full")
  void aWholeTransactionThatArrivesLateIsNotCommitted() {
    try (CommitTrap trap = new CommitTrap(options().getPort())) {
      session = open(storeOn(pool(options().setPort(trap.port()), 1)));
      store(set(ANN, NONE, 1, "1"));
      store(set(ANN, 1, 2, "2"));
      Future<Runnable> sprung = trap.arm(CommitTrap.Cut.BEFORE_BEGIN);
      assertThat(write(set(ANN, 2, 3, "3"))).containsExactly(UNCERTAIN);

      sprung.await().run();
      await().atMost(Duration.ofMinutes(1)).until(() -> server.log().contains("division by zero"));
      assertThat(load(ANN).get(ANN).revision()).isEqualTo(2);
    }
  }

  @Test
  void sqlCanQueryTheValue() {
    store(set(ANN, NONE, 1, "{\"cents\":5}"));
    assertThat(
            sql(
                "SELECT id, value ->> 'cents' FROM vertx_mesh_state WHERE application = '%s'"
                    .formatted(application)))
        .isEqualTo("ann|5");
  }

  @Test
  void usersWithOtherSearchPathsShareTheTables() {
    PgConnectOptions first = inNewDatabase("paths", "");
    pool(first, 1).query("CREATE SCHEMA a; CREATE SCHEMA b").execute().await();
    SqlStore inA =
        new SqlStore(pool(new PgConnectOptions(first).addProperty("search_path", "a"), 1));
    SqlStore inB =
        new SqlStore(pool(new PgConnectOptions(first).addProperty("search_path", "b"), 1));
    var opening = begin(() -> inA.open(vertx, application));
    String identity = open(inB).identity();
    assertThat(opening.await().identity()).isEqualTo(identity);

    call(() -> inA.schema("public").open(vertx, "another"));
    assertThat(open(inB).identity()).isEqualTo(identity);
    assertThatThrownBy(() -> call(() -> inA.open(vertx, "a third")))
        .hasMessageContainingAll("each have its tables", "schema(..)");
  }

  @Test
  void aDatabaseThatLacksCharactersIsRefused() {
    PgConnectOptions latin = inNewDatabase("latin", "ENCODING 'LATIN1' LOCALE 'C'");
    assertThatThrownBy(() -> open(new SqlStore(pool(latin, 1)))).hasMessageContaining("LATIN1");
  }

  @Test
  void aCommitThatTheServerRefusesIsNotUncertain() {
    String schema = newSchema();
    session = open(new SqlStore(pool(options(), 1)).schema(schema));
    sql("ALTER TABLE " + schema + ".vertx_mesh_state ADD UNIQUE (revision) INITIALLY DEFERRED");
    assertThat(write(set(ANN, NONE, 1, "1"), set(BOB, NONE, 1, "1"))).containsOnly(REFUSED);
  }

  @Test
  @Tag("full")
  void aReplicaIsRefused() throws IOException {
    try (Postgres replica = server.startReplica()) {
      assertThatThrownBy(() -> open(new SqlStore(pool(replica.options(), 1))))
          .hasMessageContaining("Connect the pool to the primary");
    }
  }

  @Test
  @Tag("full")
  void aSessionOutlastsARestartOfTheServer() {
    store(set(ANN, NONE, 1, "1", deposit(BOB, "[]")));
    server.crash();
    assertThat(write(set(ANN, 1, 2, "2"))).containsExactly(UNAVAILABLE);
    assertThatThrownBy(() -> load(ANN)).hasMessageContaining("refused");

    server.launch();
    store(set(ANN, 1, 2, "2"));
    assertThat(due(BOB)).hasSize(1);
  }
}
