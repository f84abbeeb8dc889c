package dev.vertxmesh.store;

import static dev.vertxmesh.store.Sql.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.store.Transaction.Database;
import dev.vertxmesh.store.Transaction.Failure;
import dev.vertxmesh.store.Transaction.Limits;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.sqlclient.RowSet;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The rows of one application in a {@link SqlStore}: the statements that all databases share. */
abstract class SqlSession implements StoreSession {

  /** The columns that a new call fills. {@code size} is the length of its arguments in Java. */
  static final String CALL_COLUMNS =
      "application, name, id, shard, label, reminder, due, place, method, arguments, size, headers";

  /** The columns that {@link #dueCall} reads. */
  static final String DUE_COLUMNS = "number, name, id, label, method, arguments, headers, attempts";

  final String application;
  private final Database database;
  private final String identity;

  SqlSession(Database database, String application, String identity) {
    this.database = database;
    this.application = application;
    this.identity = identity;
  }

  /** Selects the name, the id, the revision and the value. */
  abstract Sql selectRows(List<Key> keys);

  abstract Future<List<Result>> write(Transaction transaction, List<Change> changes);

  abstract Future<List<DueCall>> readDue(
      Transaction transaction, List<Key> receivers, int perReceiver, int maxLength);

  /** Adds the condition that the id is none of these. */
  abstract void exclude(Sql sql, List<String> ids);

  /** Selects each name with the time of its earliest call, without reading the other calls. */
  abstract Sql selectEarliest();

  private <T> Future<T> run(Function<Transaction, Future<T>> work) {
    return Transaction.run(database, Limits.OTHER, work)
        .recover(
            failure ->
                failure instanceof Transaction.LostStatement
                    ? Transaction.run(database, Limits.OTHER, work)
                    : Future.failedFuture(failure));
  }

  private Future<RowSet<io.vertx.sqlclient.Row>> select(Sql statement) {
    return run(transaction -> transaction.last(statement));
  }

  @Override
  public String identity() {
    return identity;
  }

  @Override
  public Future<Void> checkOwner(String name) {
    Sql owners =
        Sql.of("SELECT application FROM {store} a WHERE (SELECT 1 FROM {state} s {by PRIMARY}")
            .add(" WHERE s.application = a.application AND name = ? LIMIT 1) = 1", name);
    return select(owners)
        .compose(
            rows -> {
              List<String> all = rows.stream().map(row -> text(row, 0)).toList();
              if (all.contains(application)
                  || (application.isEmpty() ? all.isEmpty() : !all.contains(""))) {
                return Future.succeededFuture();
              }
              return Future.failedFuture(
                  new IllegalStateException(
                      ("the state of '%s' is stored for %s, and none for %s. If this application has"
                              + " been renamed, stop it, and set the column application of its rows"
                              + " in vertx_mesh_state and vertx_mesh_calls to '%s'. Otherwise give"
                              + " it tables of its own with schema(..)")
                          .formatted(
                              name,
                              describe(application.isEmpty() ? all.get(0) : ""),
                              describe(application),
                              application)));
            });
  }

  private static String describe(String application) {
    return application.isEmpty()
        ? "an application without a name"
        : "the application '" + application + "'";
  }

  @Override
  public Future<Map<Key, Row>> load(List<Key> keys) {
    if (keys.isEmpty()) {
      return Future.succeededFuture(Map.of());
    }
    return select(selectRows(keys))
        .map(
            rows -> {
              Map<Key, Row> found = new HashMap<>();
              rows.forEach(row -> found.put(key(row, 0), new Row(row.getLong(2), text(row, 3))));
              return found;
            });
  }

  @Override
  public Future<List<Result>> write(List<Change> changes) {
    if (changes.isEmpty()) {
      return Future.succeededFuture(List.of());
    }
    return Transaction.run(database, Limits.WRITE, transaction -> write(transaction, changes))
        .otherwise(
            cause -> {
              Failure failure = Failure.of(cause);
              // A duplicate key does not tell which change of a batch has caused it.
              boolean ambiguous = failure.verdict == Verdict.CONFLICT && changes.size() > 1;
              Verdict verdict = ambiguous ? Verdict.REFUSED : failure.verdict;
              return Collections.nCopies(changes.size(), new Result(verdict, failure.getMessage()));
            });
  }

  @Override
  public Future<List<Key>> findDue(Map<String, BitSet> shards, Collection<Key> except, int limit) {
    if (shards.isEmpty()) {
      return Future.succeededFuture(List.of());
    }
    Sql sql = new Sql();
    sql.each(
        shards.keySet(),
        " UNION ALL ",
        name -> {
          sql.add("(SELECT name, id, due FROM {calls} {by due}")
              .add(" WHERE application = ? AND name = ? AND due <= {now}", application, name)
              .add(" AND SUBSTR(?, shard + 1, 1) = '1'", digits(shards.get(name)));
          exclude(
              sql, except.stream().filter(key -> key.name().equals(name)).map(Key::id).toList());
          sql.add(" ORDER BY due LIMIT " + limit + ")");
        });
    return select(sql.recurring())
        .map(
            rows ->
                rows.stream()
                    .sorted(Comparator.comparingLong(row -> row.getLong(2)))
                    .limit(limit)
                    .map(row -> key(row, 0))
                    .toList());
  }

  private static String digits(BitSet shards) {
    StringBuilder digits = new StringBuilder("0".repeat(shards.length() + 1));
    shards.stream().forEach(shard -> digits.setCharAt(shard, '1'));
    return digits.toString();
  }

  @Override
  public Future<List<DueCall>> readDue(List<Key> receivers, int perReceiver, int maxLength) {
    return receivers.isEmpty()
        ? Future.succeededFuture(List.of())
        : run(transaction -> readDue(transaction, receivers, perReceiver, maxLength));
  }

  @Override
  public Future<Void> postpone(List<Attempt> attempts) {
    if (attempts.isEmpty()) {
      return Future.succeededFuture();
    }
    Sql update = Sql.of("UPDATE {calls} {by PRIMARY} SET attempts = attempts + 1");
    for (String column : List.of("due", "place")) {
      update.add(", " + column + " = {now} + CASE number");
      attempts.forEach(
          one -> update.add(" WHEN " + one.number() + " THEN " + one.delay().toMillis()));
      update.add(" END");
    }
    update.add(", cause = CASE number");
    attempts.forEach(one -> update.add(" WHEN " + one.number() + " THEN ?", storable(one.cause())));
    Sql lock =
        Sql.of("SELECT number FROM {calls} {by PRIMARY} WHERE number")
            .in(attempts.stream().map(Attempt::number).toList())
            .add(" FOR UPDATE SKIP LOCKED");
    return change(lock, update.add(" END")).mapEmpty();
  }

  @Override
  public Future<Void> markUnserved(String name, String cause, int limit) {
    Sql lock =
        Sql.of("SELECT number FROM {calls} {by due}")
            .add(" WHERE application = ? AND name = ? AND due <= {now}", application, name)
            .add(" AND attempts = 0 ORDER BY due LIMIT " + limit + " FOR UPDATE SKIP LOCKED");
    return change(
            lock,
            Sql.of("UPDATE {calls} {by PRIMARY} SET attempts = 1, cause = ?", storable(cause)))
        .mapEmpty();
  }

  /** A cause is the application's text, and PostgreSQL cannot store a NUL. */
  private static String storable(String cause) {
    return cause.replace('\0', '?');
  }

  /** Applies a statement to the calls whose numbers another has locked, if there are any. */
  private Future<Boolean> change(Sql lock, Sql statement) {
    return run(
        transaction ->
            transaction
                .query(lock)
                .map(rows -> rows.stream().map(row -> row.getLong(0)).toList())
                .compose(
                    numbers ->
                        numbers.isEmpty()
                            ? Future.succeededFuture(false)
                            : transaction
                                .last(statement.add(" WHERE number").in(numbers))
                                .map(true)));
  }

  @Override
  public Future<Map<String, Backlog>> survey() {
    Sql earliest = selectEarliest();
    Sql sql =
        Sql.of("SELECT name, {now} - due, 0 FROM (")
            .add(earliest.template(), earliest.parameters().toArray())
            .add(") earliest WHERE due <= {now}")
            .add(" UNION ALL SELECT name, 0, COUNT(*) FROM {calls} {by failing}")
            .add(" WHERE application = ? AND attempts > 0 GROUP BY name", application);
    return select(sql)
        .map(
            rows -> {
              Map<String, Backlog> names = new HashMap<>();
              rows.forEach(
                  row ->
                      names.merge(
                          text(row, 0),
                          new Backlog(Duration.ofMillis(row.getLong(1)), row.getLong(2)),
                          (one, other) ->
                              new Backlog(
                                  one.oldestDue().plus(other.oldestDue()),
                                  one.failing() + other.failing())));
              return names;
            });
  }

  @Override
  public Future<List<FailingCall>> failing(String name, int limit) {
    Sql sql =
        Sql.of("SELECT number, name, id, label, method, attempts, COALESCE(cause, ''), due")
            .add(" FROM {calls} {by failing} WHERE application = ? AND attempts > 0", application)
            .add(" AND name = ? ORDER BY number LIMIT " + limit, name);
    return select(sql)
        .map(
            rows ->
                rows.stream()
                    .map(
                        row ->
                            new FailingCall(
                                row.getLong(0),
                                key(row, 1),
                                Optional.ofNullable(text(row, 3)),
                                text(row, 4),
                                row.getInteger(5),
                                text(row, 6),
                                Instant.ofEpochMilli(row.getLong(7))))
                    .toList());
  }

  @Override
  public Future<Boolean> retry(long number) {
    return change(
        lockFailing(number),
        Sql.of("UPDATE {calls} SET due = LEAST(due, {now}), place = LEAST(place, {now})"));
  }

  @Override
  public Future<Boolean> discard(long number) {
    return change(lockFailing(number), Sql.of("DELETE FROM {calls}"));
  }

  private Sql lockFailing(long number) {
    return Sql.of("SELECT number FROM {calls} {by PRIMARY} WHERE number = ?", number)
        .add(" AND application = ? AND attempts > 0 FOR UPDATE", application);
  }

  /** Reads a name and an id. */
  static Key key(io.vertx.sqlclient.Row row, int column) {
    return new Key(text(row, column), text(row, column + 1));
  }

  static DueCall dueCall(io.vertx.sqlclient.Row row) {
    return new DueCall(
        row.getLong(0),
        key(row, 1),
        Optional.ofNullable(text(row, 3)),
        text(row, 4),
        text(row, 5),
        text(row, 6),
        row.getInteger(7));
  }

  /** Whether a change gives its row a new revision, or creates it. */
  static boolean setsValue(Change change) {
    return change.next().isPresent() && change.next().get().revision() != change.expected();
  }

  static boolean deletesRow(Change change) {
    return change.next().isEmpty() && change.expected() != NONE;
  }

  /** The key of a reminder. A name, an id and a label together are too long for an index. */
  static Buffer reminder(Key owner, String label) {
    try {
      return Buffer.buffer(
          MessageDigest.getInstance("SHA-256")
              .digest(String.join("\0", owner.name(), owner.id(), label).getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  static Buffer reminder(NewCall call) {
    return call.label().map(label -> reminder(call.receiver(), label)).orElse(null);
  }

  static long place(NewCall call) {
    return call.due().map(Instant::toEpochMilli).orElse(Dialect.FIRST);
  }
}
