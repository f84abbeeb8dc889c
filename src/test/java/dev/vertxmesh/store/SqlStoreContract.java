package dev.vertxmesh.store;

import static dev.vertxmesh.store.StoreSession.NONE;
import static dev.vertxmesh.store.StoreSession.Verdict.CONFLICT;
import static dev.vertxmesh.store.StoreSession.Verdict.EXPIRED;
import static dev.vertxmesh.store.StoreSession.Verdict.LOCKED;
import static dev.vertxmesh.store.StoreSession.Verdict.REFUSED;
import static dev.vertxmesh.store.StoreSession.Verdict.STORED;
import static dev.vertxmesh.store.StoreSession.Verdict.UNCERTAIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.store.CommitTrap.Cut;
import dev.vertxmesh.store.StoreSession.DueCall;
import dev.vertxmesh.store.StoreSession.Key;
import dev.vertxmesh.store.StoreSession.NewCall;
import dev.vertxmesh.store.StoreSession.Result;
import dev.vertxmesh.store.StoreSession.Row;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnectOptions;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a {@link SqlStore} must also do on every database. */
@Tag("slow")
@Tag("clients")
@SuppressWarnings("BadImport")
abstract class SqlStoreContract extends StoreContract {

  private final List<Pool> pools = new ArrayList<>();
  private int schemas;

  /** New options for a user who may create tables. */
  abstract SqlConnectOptions options();

  /** New options for a user with the same password, who has no privileges. */
  abstract SqlConnectOptions guest();

  /** Runs statements as the administrator. */
  abstract String sql(String statements);

  /** Creates a schema in which the user of {@link #options} may create tables. */
  abstract void createSchema(String name);

  /** A query of all settings that the store changes, in one column. */
  abstract String settings();

  @Override
  EntityStore store() {
    return storeOn(pool(options(), 2));
  }

  SqlStore storeOn(Pool pool) {
    return new SqlStore(pool);
  }

  Pool pool(SqlConnectOptions options, int size) {
    pools.add(Pool.pool(vertx, options, new PoolOptions().setMaxSize(size)));
    return pools.get(pools.size() - 1);
  }

  @AfterEach
  void closePools() {
    pools.forEach(pool -> pool.close().await());
    pools.clear();
  }

  String newSchema() {
    String name = "schema" + ++schemas;
    createSchema(name);
    return name;
  }

  /** Begins a transaction with the statement, as an administrator might. */
  SqlConnection hold(String statement) {
    SqlConnection connection = pool(options(), 1).getConnection().await();
    connection.query("BEGIN; " + statement).execute().await();
    return connection;
  }

  @Test
  void storesAreEqualByPoolAndSchema() {
    Pool pool = pool(options(), 1);
    assertThat(new SqlStore(pool).schema("a"))
        .isEqualTo(new SqlStore(pool).schema("a"))
        .hasSameHashCodeAs(new SqlStore(pool).schema("a"))
        .isNotEqualTo(new SqlStore(pool))
        .isNotEqualTo(new SqlStore(pool(options(), 1)).schema("a"));
  }

  @Test
  void aLockedRowOrCallHoldsUpOnlyItsOwnChange() {
    store(set(ANN, NONE, 1, "1"), set(EVE, NONE, 1, "1", deposit(BOB, "[]")));
    DueCall call = due(BOB).get(0);
    SqlConnection administrator =
        hold(
            ("SELECT 1 FROM vertx_mesh_calls WHERE number = %d FOR UPDATE; SELECT 1 FROM"
                    + " vertx_mesh_state WHERE application = '%s' AND name = 'wallets'"
                    + " AND id = 'ann' FOR UPDATE")
                .formatted(call.number(), application));

    assertThat(load(ANN)).containsKey(ANN);
    assertThat(write(set(ANN, 1, 2, "2"), consume(call, send(BOB)), set(EVE, 1, 2, "2")))
        .containsExactly(LOCKED, LOCKED, STORED);
    assertThat(write(send(ANN, deposit(BOB, "[]")))).containsExactly(CONFLICT);
    postpone(call, "broken", Duration.ZERO);
    call(() -> session.markUnserved("wallets", "nobody", 9));
    assertThat(due(BOB)).containsExactly(call);

    administrator.query("ROLLBACK").execute().await();
    store(set(ANN, 1, 2, "2"), consume(call, send(BOB)));
  }

  @Test
  void anyOtherWaitForALockRefusesTheBatch() {
    SqlConnection administrator =
        hold(
            "INSERT INTO vertx_mesh_state VALUES ('"
                + application
                + "', 'wallets', 'ann', 7, '7')");
    assertThat(write(set(BOB, NONE, 1, "1"), set(ANN, NONE, 1, "1"))).containsOnly(REFUSED);
    administrator.query("ROLLBACK").execute().await();
    assertThat(load(ANN, BOB)).isEmpty();
  }

  @Test
  void ofWritersThatRaceExactlyOneWins() {
    StoreSession rival = open(store());
    for (int round = 0; round < 20; round++) {
      Key key = wallet("w" + round / 2);
      long expected = load(key).getOrDefault(key, new Row(NONE, "")).revision();
      Future<List<Result>> first =
          begin(() -> session.write(List.of(set(key, expected, expected + 1, "1"))));
      Future<List<Result>> second =
          begin(() -> rival.write(List.of(set(key, expected, expected + 2, "2"))));
      List<Result> results = List.of(first.await().get(0), second.await().get(0));

      assertThat(results).containsOnlyOnce(Result.STORED);
      assertThat(load(key).get(key).revision())
          .isEqualTo(expected + 1 + results.indexOf(Result.STORED));
    }
  }

  @Test
  void aRefusalShowsNoValueAndLeavesTheConnectionAsItWas() {
    String schema = newSchema();
    Pool pool = pool(options(), 1);
    String before = settingsOf(pool);
    session = open(new SqlStore(pool).schema(schema));
    sql(
        "ALTER TABLE %s.vertx_mesh_state ADD CHECK (id <> 'bob'); %s"
            .formatted(schema, quotingIndex(schema + ".vertx_mesh_state")));

    for (Key second : List.of(BOB, EVE)) {
      assertThat(results(set(ANN, NONE, 1, "\"secret\""), set(second, NONE, 1, "\"secret\"")))
          .allSatisfy(
              result -> {
                assertThat(result.verdict()).isEqualTo(REFUSED);
                assertThat(result.cause()).isNotEmpty().doesNotContain("secret");
              });
    }
    assertThat(load(ANN)).isEmpty();
    store(set(ANN, NONE, 1, "1"));
    assertThat(settingsOf(pool)).isEqualTo(before);
  }

  @Test
  void aDuplicateInAnIndexOfTheApplicationIsNoConflict() {
    String schema = newSchema();
    session = open(new SqlStore(pool(options(), 1)).schema(schema));
    sql("CREATE UNIQUE INDEX once ON " + schema + ".vertx_mesh_state (revision)");
    store(set(ANN, NONE, 1, "1"));
    assertThat(write(set(BOB, NONE, 1, "1"))).containsExactly(REFUSED);
  }

  @Test
  void aDuplicateInOurOwnKeysIsAConflict() {
    NewCall first = reminder(ANN, "a", PAST);
    store(send(ANN, first));
    // A change that forgets no label meets what it would if a rival had just set that one.
    assertThat(write(set(ANN, NONE, 1, "1", first))).containsExactly(CONFLICT);
    assertThat(write(set(ANN, NONE, 1, "1", first), send(BOB))).containsOnly(REFUSED);
  }

  private String settingsOf(Pool pool) {
    return Sql.text(pool.query(settings()).execute().await().iterator().next(), 0);
  }

  /** A table with the column {@code n}, from 1 to the count. */
  abstract String series(int count);

  /** Makes the statistics of a table, and keeps the server from renewing them. */
  abstract String freezeStatistics(String table);

  /** How many rows and entries of indexes the server has read for connections that have ended. */
  abstract long rowsRead();

  /** The statistics date from when the tables had one row. */
  @Test
  @Tag("full")
  void noRequestReadsTheRowsThatDoNotConcernIt() {
    String schema = newSchema();
    session = open(new SqlStore(pool(options(), 1)).schema(schema));
    store(set(EVE, NONE, 1, "1", deposit(EVE, "[]")));
    String calls = schema + ".vertx_mesh_calls";
    String state = schema + ".vertx_mesh_state";
    sql(freezeStatistics(calls) + "; " + freezeStatistics(state));
    String insert =
        "INSERT INTO %s (application, name, id, shard, due, place, method, arguments, size, headers)"
                .formatted(calls)
            + " SELECT '%s', '%s', %s, 1, %s, %s, 'ring', '[]', 2, '' FROM "
            + series(100_000);
    String later = FUTURE.toEpochMilli() + " - n";
    sql(insert.formatted(application, "wallets", "CONCAT('w', n)", later, later));
    sql(insert.formatted(application, "carts", "'hot'", "n", "-1"));
    sql(
        "INSERT INTO %s SELECT '%s', 'wallets', CONCAT('w', n), 1, '1' FROM %s"
            .formatted(state, application, series(100_000)));
    closePools();
    long before = rowsRead();

    session = open(new SqlStore(pool(options(), 1)).schema(schema));
    Key hot = new Key("carts", "hot");
    call(() -> session.checkOwner("wallets"));
    assertThat(call(() -> session.findDue(shards(1), List.of(ANN), 10))).containsExactly(EVE);
    assertThat(call(() -> session.survey())).containsOnlyKeys("wallets", "carts");
    List<DueCall> due = call(() -> session.readDue(List.of(hot, ANN), 10, 1000));
    assertThat(load(wallet("w1"), wallet("w2"), ANN)).hasSize(2);
    store(
        consume(due.get(0), send(hot, reminder(hot, "a", FUTURE))),
        set(wallet("w1"), 1, 2, "2"),
        new StoreSession.Change(wallet("w2"), 1, Optional.empty(), NONE, List.of(), List.of()));
    postpone(due.get(1), "broken", Duration.ZERO);
    call(() -> session.markUnserved("carts", "nobody", 10));
    assertThat(failing()).hasSize(10);
    assertThat(call(() -> session.retry(due.get(1).number()))).isTrue();
    assertThat(call(() -> session.discard(due.get(1).number()))).isTrue();
    closePools();
    assertThat(rowsRead() - before).isBetween(30L, 1000L);
  }

  /** A statement after which the table refuses the text of Ann or Eve, and quotes it. */
  abstract String quotingIndex(String table);

  @Test
  void jvmsThatStartTogetherCreateTheTablesOnce() {
    String schema = newSchema();
    List<Future<StoreSession>> opened =
        Stream.generate(() -> new SqlStore(pool(options(), 1)).schema(schema))
            .limit(4)
            .map(store -> begin(() -> store.open(vertx, application)))
            .toList();
    assertThat(opened.stream().map(one -> one.await().identity()).distinct())
        .hasSize(1)
        .doesNotContain(session.identity());
  }

  @Test
  void anUnknownFormatIsRefused() {
    String schema = newSchema();
    SqlStore store = new SqlStore(pool(options(), 1)).schema(schema);
    open(store);
    sql("UPDATE " + schema + ".vertx_mesh_store SET format = 2");
    assertThatThrownBy(() -> open(store)).hasMessageContaining("the format 2");
  }

  @Test
  void theStatementsOfTheErrorLetAUserWithoutPrivilegesWork() {
    String schema = newSchema();
    SqlStore store = new SqlStore(pool(guest(), 1)).schema(schema);
    String advice = catchThrowable(() -> open(store)).getMessage();
    assertThat(advice).contains("Let an administrator run");

    sql(advice.substring(advice.indexOf("CREATE ", advice.indexOf("Let an"))));
    session = open(store);
    store(set(ANN, NONE, 1, "1", deposit(BOB, "[]")));
    store(consume(due(BOB).get(0), send(BOB)));

    sql("REVOKE DELETE ON " + schema + ".vertx_mesh_calls FROM guest");
    assertThatThrownBy(() -> open(store)).hasMessageContainingAll("vertx_mesh_calls", "GRANT");
  }

  @Test
  void aWrongPasswordIsNamed() {
    assertThatThrownBy(() -> open(new SqlStore(pool(options().setPassword("wrong"), 1))))
        .hasMessageContaining("Check the user, password");
  }

  @Test
  void stateOfAnApplicationThatGotOrLostItsNameIsNotOverlooked() {
    SqlStore store = new SqlStore(pool(options(), 1)).schema(newSchema());
    StoreSession named = open(store);
    StoreSession unnamed = call(() -> store.open(vertx, ""));
    session = named;
    store(set(new Key("carts", "x"), NONE, 1, "1"));
    session = unnamed;
    store(set(ANN, NONE, 1, "1"));

    assertThatThrownBy(() -> call(() -> named.checkOwner("wallets")))
        .hasMessageContaining("is stored for an application without a name");
    assertThatThrownBy(() -> call(() -> unnamed.checkOwner("carts")))
        .hasMessageContaining("is stored for the application '" + application);
    call(() -> named.checkOwner("carts"));
    call(() -> unnamed.checkOwner("wallets"));
    call(() -> unnamed.checkOwner("new"));
  }

  @Test
  @Tag("full")
  void aWriteThatGetsNoConnectionInTimeExpires() {
    Pool pool = pool(options(), 1);
    session = open(storeOn(pool));
    SqlConnection taken = pool.getConnection().await();
    assertThat(call(() -> session.write(List.of(set(ANN, NONE, 1, "1")))).get(0).verdict())
        .isEqualTo(EXPIRED);
    taken.close().await();
    assertThat(load(ANN)).isEmpty();
  }

  /** Statements after which each insertion into the table of the schema takes 4 s. */
  abstract String slowTrigger(String schema, String table);

  @Test
  @Tag("full")
  void aWriteThatIsTooSlowIsNotRepeated() {
    String schema = newSchema();
    session = open(new SqlStore(pool(options(), 1)).schema(schema));
    sql(slowTrigger(schema, "vertx_mesh_state"));
    assertThat(write(set(ANN, NONE, 1, "1"))).containsExactly(REFUSED);
    assertThat(load(ANN)).isEmpty();
  }

  /** The pool has one connection, so the load proves that the dead one is replaced. */
  @Test
  @Tag("full")
  void aCommitWithoutAnAnswerIsUncertain() {
    try (CommitTrap trap = new CommitTrap(options().getPort())) {
      session = open(storeOn(pool(options().setPort(trap.port()), 1)));
      trap.arm(Cut.BEFORE_ANSWER);
      assertThat(write(set(ANN, NONE, 1, "1"))).containsExactly(UNCERTAIN);
      assertThat(load(ANN)).containsKey(ANN);
    }
  }

  @Test
  @Tag("full")
  void aWriterThatIsCutOffLosesItsLocksAndCannotCommitLate() {
    store(set(ANN, NONE, 1, "1"));
    try (CommitTrap trap = new CommitTrap(options().getPort())) {
      StoreSession cutOff = open(storeOn(pool(options().setPort(trap.port()), 1)));
      Future<Runnable> sprung = trap.arm(Cut.BEFORE_COMMIT);
      Future<List<Result>> late =
          begin(() -> cutOff.write(List.of(set(ANN, 1, 2, "2", deposit(BOB, "[]")))));
      Runnable deliver = sprung.await();

      assertThat(late.await().get(0).verdict()).isEqualTo(UNCERTAIN);
      store(set(ANN, 1, 3, "3"));
      deliver.run();
      assertThat(load(ANN)).containsEntry(ANN, new Row(3, "3"));
      assertThat(due(BOB)).isEmpty();
    }
  }

  @Test
  @Tag("full")
  void aWriterThatFreezesStoresNothingAndGoesOn() {
    session = open(storeOn(pool(options(), 1)));
    Future<List<Result>> frozen =
        begin(
            () -> {
              Future<List<Result>> write = session.write(List.of(set(ANN, NONE, 1, "1")));
              await()
                  .pollDelay(StoreSession.WRITE_LIMIT)
                  .atMost(Duration.ofMinutes(1))
                  .until(() -> true);
              return write;
            });
    assertThat(frozen.await().get(0).verdict()).isEqualTo(EXPIRED);
    assertThat(load(ANN)).isEmpty();
    store(set(ANN, NONE, 1, "1"));
  }
}
