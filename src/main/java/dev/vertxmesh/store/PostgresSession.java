package dev.vertxmesh.store;

import dev.vertxmesh.store.Transaction.Database;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/**
 * A session in PostgreSQL, where a batch is one statement with an array for each column.
 *
 * <p>Tables are read by subqueries for one key at a time, rather than by joins. The plan of a join
 * would scan a table whose statistics date from when it was empty.
 */
final class PostgresSession extends SqlSession {

  /** What belongs to the change with the given position, counted from 1. */
  private record Owned<T>(int turn, T part) {}

  private static final String SAME_ROW =
      " FROM {state} s WHERE s.application = t.application AND s.name = t.name AND s.id = t.id";

  /** A row that can be seen, and cannot be locked, is held by another transaction. */
  private static final String JUDGE =
      """
      WITH turns AS MATERIALIZED (SELECT t.*, CASE \
      WHEN coalesce(held, (SELECT revision%1$s), 0) <> expected THEN 'CONFLICT' \
      WHEN held IS NULL AND expected <> 0 THEN 'LOCKED' %2$s END AS verdict \
      FROM (SELECT ?::text AS application, * FROM \
      unnest(?::text[], ?::text[], ?::bigint[], ?::bigint[], ?::text[], ?::bigint[]) \
      WITH ORDINALITY given (name, id, expected, next, value, consumed, turn)) t \
      LEFT JOIN LATERAL (SELECT revision AS held%1$s FOR UPDATE SKIP LOCKED) locked ON true)\
      """;

  private static final String JUDGE_ROWS = JUDGE.formatted(SAME_ROW, "");

  private static final String JUDGE_ROWS_AND_CALLS =
      JUDGE.formatted(
          SAME_ROW,
          """
          WHEN consumed = 0 THEN NULL \
          WHEN (SELECT true FROM {calls} WHERE number = consumed FOR UPDATE SKIP LOCKED) THEN NULL \
          WHEN (SELECT true FROM {calls} WHERE number = consumed) THEN 'LOCKED' ELSE 'CONFLICT'\
          """);

  private static final String INSERT_ROWS =
      """
       AS (INSERT INTO {state} (application, name, id, revision, value) \
      SELECT application, name, id, next, value::json FROM turns \
      WHERE verdict IS NULL AND value IS NOT NULL\
      """;

  private static final String ACCEPTED =
      " WHERE turn <> ALL (ARRAY(SELECT turn FROM turns WHERE verdict IS NOT NULL))";

  PostgresSession(Database database, String application, String identity) {
    super(database, application, identity);
  }

  @Override
  Sql selectRows(List<Key> keys) {
    return Sql.of("SELECT t.name, t.id, revision, value::text FROM")
        .add(" unnest(?::text[], ?::text[]) t (name, id),", texts(keys, Key::name), ids(keys))
        .add(" LATERAL (SELECT revision, value FROM {state} s WHERE application = ?", application)
        .add(" AND s.name = t.name AND s.id = t.id LIMIT 1) found")
        .recurring();
  }

  /** The statement has only the parts that this batch needs, because each takes time to plan. */
  @Override
  Future<List<Result>> write(Transaction transaction, List<Change> changes) {
    boolean consumes = changes.stream().anyMatch(change -> change.consumed() != NONE);
    Sql sql =
        Sql.of(
            consumes ? JUDGE_ROWS_AND_CALLS : JUDGE_ROWS,
            application,
            texts(changes, change -> change.key().name()),
            texts(changes, change -> change.key().id()),
            numbers(changes, Change::expected),
            numbers(changes, change -> change.next().map(Row::revision).orElse(null)),
            texts(changes, change -> setsValue(change) ? change.next().get().value() : null),
            numbers(changes, Change::consumed));
    if (changes.stream().anyMatch(change -> setsValue(change) && change.expected() == NONE)) {
      sql.add(", created" + INSERT_ROWS + " AND expected = 0)");
    }
    if (changes.stream().anyMatch(change -> setsValue(change) && change.expected() != NONE)) {
      sql.add(", updated" + INSERT_ROWS + " AND expected <> 0 ON CONFLICT (application, name, id)")
          .add(" DO UPDATE SET revision = excluded.revision, value = excluded.value)");
    }
    if (changes.stream().anyMatch(SqlSession::deletesRow)) {
      sql.add(", deleted AS (DELETE FROM {state} s USING turns t")
          .add(" WHERE (s.application, s.name, s.id) = (t.application, t.name, t.id)")
          .add(" AND verdict IS NULL AND next IS NULL AND expected <> 0)");
    }
    List<Owned<Buffer>> forgotten =
        parts(
            changes,
            change -> change.forgotten().stream().map(one -> reminder(change.key(), one)).toList());
    boolean removes = consumes || !forgotten.isEmpty();
    if (removes) {
      removeCalls(sql, forgotten);
    }
    List<Owned<NewCall>> calls = parts(changes, Change::calls);
    if (!calls.isEmpty()) {
      // The condition makes a reminder's successor wait for its deletion.
      insertCalls(sql, calls).add(removes ? " AND (SELECT count(*) FROM removed) >= 0)" : ")");
    }
    return transaction
        .last(sql.add(" SELECT turn, verdict FROM turns WHERE verdict IS NOT NULL").recurring())
        .map(
            rows -> {
              List<Result> results =
                  new ArrayList<>(Collections.nCopies(changes.size(), Result.STORED));
              rows.forEach(
                  row ->
                      results.set(
                          row.getInteger(0) - 1,
                          new Result(Verdict.valueOf(row.getString(1)), "")));
              return results;
            });
  }

  private void removeCalls(Sql sql, List<Owned<Buffer>> forgotten) {
    sql.add(", removed AS (DELETE FROM {calls} WHERE number = ANY (ARRAY(")
        .add("SELECT consumed FROM turns WHERE verdict IS NULL AND consumed <> 0");
    if (!forgotten.isEmpty()) {
      // With "=", the planner might choose an index that begins with the application.
      sql.add(" UNION ALL SELECT (SELECT number FROM {calls} WHERE reminder = forgotten")
          .add(" AND application IS NOT DISTINCT FROM ?)", application)
          .add(
              " FROM unnest(?::bigint[], ?::bytea[]) f (turn, forgotten)" + ACCEPTED,
              numbers(forgotten, one -> (long) one.turn()),
              forgotten.stream().map(Owned::part).toArray(Buffer[]::new));
    }
    sql.add(")) RETURNING 1)");
  }

  private Sql insertCalls(Sql sql, List<Owned<NewCall>> owned) {
    List<NewCall> calls = owned.stream().map(Owned::part).toList();
    return sql.add(
        ", sent AS (INSERT INTO {calls} ("
            + CALL_COLUMNS
            + ") SELECT ?, name, id, shard, label, reminder,"
            + " CASE WHEN place < 0 THEN {now} ELSE place END, place, method, arguments, size, headers"
            + " FROM unnest(?::bigint[], ?::text[], ?::text[], ?::bigint[], ?::text[], ?::bytea[],"
            + " ?::bigint[], ?::text[], ?::text[], ?::bigint[], ?::text[])"
            + " c (turn, name, id, shard, label, reminder, place, method, arguments, size, headers)"
            + ACCEPTED,
        application,
        numbers(owned, one -> (long) one.turn()),
        texts(calls, call -> call.receiver().name()),
        texts(calls, call -> call.receiver().id()),
        numbers(calls, call -> (long) call.shard()),
        texts(calls, call -> call.label().orElse(null)),
        calls.stream().map(SqlSession::reminder).toArray(Buffer[]::new),
        numbers(calls, SqlSession::place),
        texts(calls, NewCall::method),
        texts(calls, NewCall::arguments),
        numbers(calls, call -> (long) call.arguments().length()),
        texts(calls, NewCall::headers));
  }

  /** Long arguments lie outside of their rows, and are read only for the calls that fit. */
  @Override
  Future<List<DueCall>> readDue(
      Transaction transaction, List<Key> receivers, int perReceiver, int maxLength) {
    Sql sql =
        Sql.of("SELECT " + DUE_COLUMNS + " FROM (SELECT due.*, turn,")
            .add(" sum(size) OVER (ORDER BY turn, place, number) - size AS before")
            .add(" FROM unnest(?::text[], ?::text[])", texts(receivers, Key::name), ids(receivers))
            .add(" WITH ORDINALITY t (name, id, turn), LATERAL (SELECT * FROM {calls} c")
            .add(" WHERE application = ? AND c.name = t.name AND c.id = t.id", application)
            .add(" AND place <= {now} ORDER BY place, number LIMIT " + perReceiver + ") due) found")
            .add(" WHERE before < ? ORDER BY turn, place, number", (long) maxLength);
    return transaction
        .last(sql.recurring())
        .map(rows -> rows.stream().map(SqlSession::dueCall).toList());
  }

  @Override
  void exclude(Sql sql, List<String> ids) {
    sql.add(" AND id NOT IN (SELECT unnest(?::text[]))", (Object) ids.toArray(String[]::new));
  }

  @Override
  Sql selectEarliest() {
    String first = "SELECT name, due FROM {calls} WHERE application = ?";
    return Sql.of("WITH RECURSIVE names AS ((" + first, application)
        .add(" ORDER BY name, due LIMIT 1) UNION ALL SELECT next.* FROM names previous,")
        .add(" LATERAL (" + first + " AND name > previous.name", application)
        .add(" ORDER BY name, due LIMIT 1) next) SELECT * FROM names");
  }

  private static <T> List<Owned<T>> parts(List<Change> changes, Function<Change, List<T>> of) {
    List<Owned<T>> parts = new ArrayList<>();
    for (int i = 0; i < changes.size(); i++) {
      for (T part : of.apply(changes.get(i))) {
        parts.add(new Owned<>(i + 1, part));
      }
    }
    return parts;
  }

  private static String[] ids(List<Key> keys) {
    return texts(keys, Key::id);
  }

  private static <T> String[] texts(List<T> items, Function<T, String> column) {
    return items.stream().map(column).toArray(String[]::new);
  }

  private static <T> Long[] numbers(List<T> items, Function<T, Long> column) {
    return items.stream().map(column).toArray(Long[]::new);
  }
}
