package dev.vertxmesh.store;

import static dev.vertxmesh.store.StoreSession.NONE;
import static dev.vertxmesh.store.StoreSession.Verdict.REFUSED;
import static dev.vertxmesh.store.StoreSession.Verdict.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.availability.Postgres;
import io.vertx.pgclient.PgConnectOptions;
import java.io.IOException;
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
