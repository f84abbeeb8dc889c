package dev.vertxmesh.store;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import dev.vertxmesh.store.Transaction.Database;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A session in MySQL or MariaDB. A write locks the rows of its batch, judges each change here, and
 * then needs one statement for each kind of change.
 */
final class MySqlSession extends SqlSession {

  /** A statement has at most 65,535 parameters. */
  private static final int MAX_ROWS = 5000;

  private static final String SKIP_LOCKED = " FOR UPDATE SKIP LOCKED";

  /** The revisions of the rows, and the consumed calls, that a read has found. */
  private record Found(Map<Key, Long> revisions, Set<Long> calls) {

    boolean allows(Change change) {
      return revisions.getOrDefault(change.key(), NONE) == change.expected()
          && (change.consumed() == NONE || calls.contains(change.consumed()));
    }
  }

  MySqlSession(Database database, String application, String identity) {
    super(database, application, identity);
  }

  @Override
  Sql selectRows(List<Key> keys) {
    return where(
        Sql.of("SELECT name, id, revision, CAST(value AS BINARY) FROM {state} {by PRIMARY}"), keys);
  }

  private Sql where(Sql sql, Collection<Key> keys) {
    return sql.add(" WHERE application = ? AND (", application)
        .each(
            keys.stream().collect(groupingBy(Key::name, mapping(Key::id, toList()))).entrySet(),
            " OR ",
            ids -> sql.add("name = ? AND id", ids.getKey()).in(ids.getValue()))
        .add(")");
  }

  /** What can be seen, and cannot be locked, is held by another transaction. */
  @Override
  Future<List<Result>> write(Transaction transaction, List<Change> changes) {
    return find(transaction, changes, SKIP_LOCKED)
        .compose(
            held -> {
              List<Change> doubtful = changes.stream().filter(one -> !isProven(one, held)).toList();
              return find(transaction, doubtful, "")
                  .map(seen -> changes.stream().map(one -> judge(one, held, seen)).toList());
            })
        .compose(
            results ->
                apply(
                        transaction,
                        IntStream.range(0, changes.size())
                            .filter(turn -> results.get(turn).equals(Result.STORED))
                            .mapToObj(changes::get)
                            .toList())
                    .map(results));
  }

  /** A row that seems to be missing may have been skipped. */
  private static boolean isProven(Change change, Found held) {
    return held.allows(change) && change.expected() != NONE;
  }

  private static Result judge(Change change, Found held, Found seen) {
    if (!isProven(change, held) && !seen.allows(change)) {
      return Result.CONFLICT;
    }
    return held.allows(change) ? Result.STORED : Result.LOCKED;
  }

  private Future<Found> find(Transaction transaction, List<Change> changes, String locking) {
    Found found = new Found(new HashMap<>(), new HashSet<>());
    Steps steps = new Steps(transaction);
    steps.add(
        changes.stream().map(Change::key).toList(),
        keys ->
            where(Sql.of("SELECT name, id, revision FROM {state} {by PRIMARY}"), keys).add(locking),
        row -> found.revisions().put(key(row, 0), row.getLong(2)));
    steps.add(
        consumed(changes),
        numbers ->
            Sql.of("SELECT number FROM {calls} {by PRIMARY} WHERE number").in(numbers).add(locking),
        row -> found.calls().add(row.getLong(0)));
    return steps.done.map(found);
  }

  private static List<Long> consumed(List<Change> changes) {
    return changes.stream().map(Change::consumed).filter(number -> number != NONE).toList();
  }

  private Future<?> apply(Transaction transaction, List<Change> changes) {
    List<Change> setting = changes.stream().filter(SqlSession::setsValue).toList();
    List<Buffer> forgotten = new ArrayList<>();
    for (Change change : changes) {
      change.forgotten().forEach(label -> forgotten.add(reminder(change.key(), label)));
    }
    Steps steps = new Steps(transaction);
    steps.add(setting.stream().filter(one -> one.expected() == NONE).toList(), this::insertRows);
    steps.add(
        setting.stream().filter(one -> one.expected() != NONE).toList(),
        rows ->
            insertRows(rows)
                .add(
                    " ON DUPLICATE KEY UPDATE revision = VALUES(revision), value = VALUES(value)"));
    steps.add(
        changes.stream().filter(SqlSession::deletesRow).map(Change::key).toList(),
        keys -> where(Sql.of("DELETE {state} FROM {state} {by PRIMARY}"), keys));
    steps.add(
        consumed(changes),
        numbers -> Sql.of("DELETE {calls} FROM {calls} {by PRIMARY} WHERE number").in(numbers));
    steps.add(
        forgotten,
        reminders ->
            Sql.of("DELETE {calls} FROM {calls} {by reminder}")
                .add(" WHERE application = ? AND reminder", application)
                .in(reminders));
    steps.add(changes.stream().flatMap(one -> one.calls().stream()).toList(), this::insertCalls);
    return steps.done;
  }

  private Sql insertRows(List<Change> changes) {
    Sql sql = Sql.of("INSERT INTO {state} (application, name, id, revision, value) VALUES ");
    return sql.each(
        changes,
        ", ",
        change ->
            sql.add("(?, ?, ?, ", application, change.key().name(), change.key().id())
                .add("?, ?)", change.next().get().revision(), change.next().get().value()));
  }

  private Sql insertCalls(List<NewCall> calls) {
    Sql sql = Sql.of("INSERT INTO {calls} (" + CALL_COLUMNS + ") VALUES ");
    return sql.each(
        calls,
        ", ",
        call ->
            sql.add("(?, ?, ?, ", application, call.receiver().name(), call.receiver().id())
                .add(call.shard() + ", ?, ?, ", call.label().orElse(null), reminder(call))
                .add((call.due().isEmpty() ? "{now}" : place(call)) + ", " + place(call))
                .add(", ?, ?, " + call.arguments().length(), call.method(), call.arguments())
                .add(", ?)", call.headers()));
  }

  /** The first statement reads no arguments, so that the second reads only those that fit. */
  @Override
  Future<List<DueCall>> readDue(
      Transaction transaction, List<Key> receivers, int perReceiver, int maxLength) {
    Sql heads = new Sql();
    heads.each(
        IntStream.range(0, receivers.size()).boxed().toList(),
        " UNION ALL ",
        turn ->
            heads
                .add("(SELECT " + turn + ", place, number, size FROM {calls} {by receiver}")
                .add(" WHERE application = ? AND name = ?", application, receivers.get(turn).name())
                .add(" AND id = ? AND place <= {now}", receivers.get(turn).id())
                .add(" ORDER BY place, number LIMIT " + perReceiver + ")"));
    return transaction
        .query(heads)
        .map(rows -> fitting(rows.stream().toList(), maxLength))
        .compose(
            numbers -> {
              Map<Long, DueCall> calls = new HashMap<>();
              Steps steps = new Steps(transaction);
              steps.add(
                  numbers,
                  some ->
                      Sql.of("SELECT " + DUE_COLUMNS + " FROM {calls} {by PRIMARY} WHERE number")
                          .in(some),
                  row -> calls.put(row.getLong(0), dueCall(row)));
              return steps.done.map(
                  read -> numbers.stream().filter(calls::containsKey).map(calls::get).toList());
            });
  }

  private static List<Long> fitting(List<io.vertx.sqlclient.Row> heads, int maxLength) {
    Comparator<io.vertx.sqlclient.Row> order =
        Comparator.<io.vertx.sqlclient.Row>comparingLong(row -> row.getLong(0))
            .thenComparingLong(row -> row.getLong(1))
            .thenComparingLong(row -> row.getLong(2));
    List<Long> numbers = new ArrayList<>();
    long length = 0;
    for (var head : heads.stream().sorted(order).toList()) {
      if (length < maxLength) {
        numbers.add(head.getLong(2));
        length += head.getLong(3);
      }
    }
    return numbers;
  }

  @Override
  void exclude(Sql sql, List<String> ids) {
    if (!ids.isEmpty()) {
      sql.add(" AND id NOT").in(ids);
    }
  }

  @Override
  Sql selectEarliest() {
    return Sql.of("SELECT name, MIN(due) AS due FROM {calls} {by due}")
        .add(" WHERE application = ? GROUP BY application, name", application);
  }

  /** Statements that run one after another, until one fails. */
  private static final class Steps {
    private final Transaction transaction;
    private Future<?> done = Future.succeededFuture();

    Steps(Transaction transaction) {
      this.transaction = transaction;
    }

    <T> void add(List<T> items, Function<List<T>, Sql> statement) {
      add(items, statement, row -> {});
    }

    /** Adds as many statements as the items need, so none for no items. */
    <T> void add(
        List<T> items, Function<List<T>, Sql> statement, Consumer<io.vertx.sqlclient.Row> reader) {
      for (int from = 0; from < items.size(); from += MAX_ROWS) {
        List<T> some = items.subList(from, Math.min(items.size(), from + MAX_ROWS));
        done =
            done.compose(previous -> transaction.query(statement.apply(some)))
                .map(
                    rows -> {
                      rows.forEach(reader);
                      return rows;
                    });
      }
    }
  }
}
