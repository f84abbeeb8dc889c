package dev.vertxmesh.store;

import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * <b>Not API.</b> What the durable entities of one JVM do with the rows of their application.
 *
 * <p>One event loop calls a session, with several requests at once, and its futures complete there.
 * Each completes in a bounded time, and holds no connection or lock afterwards. No failure shows a
 * value or an argument. The clock of the store decides what is due. Names, ids and labels are
 * compared exactly; they have at most 256 characters of valid Unicode, and no NUL.
 */
public interface StoreSession {

  /**
   * A write takes effect within this time of the call of {@link #write}, or not at all, even if its
   * JVM freezes or is cut off. Its locks last no longer. Only a commit that the database itself
   * delays may take more.
   */
  Duration WRITE_LIMIT = Duration.ofSeconds(6);

  /** The revision of an entity without a row, and the number of no stored call. */
  long NONE = 0;

  /** An entity. */
  record Key(String name, String id) {}

  /** The state of an entity. Its value is JSON, and is read as it was written. */
  record Row(long revision, String value) {}

  /**
   * A call that a turn has sent.
   *
   * @param label that of a reminder, which is always for the entity that has set it; else empty
   * @param due the time of a reminder, in whole milliseconds from 1970 to 9999; else empty
   * @param arguments a JSON array
   * @param headers a JSON object with the trace of the sender, or ""
   */
  record NewCall(
      Key receiver,
      int shard,
      Optional<String> label,
      Optional<Instant> due,
      String method,
      String arguments,
      String headers) {}

  /**
   * What one turn stores, either whole or not at all. It conflicts unless the row has the expected
   * revision, and the consumed call still exists.
   *
   * @param next the row afterwards; it stays as it is if this has the expected revision. Empty if
   *     there is to be none
   * @param consumed the number of the stored call that it deletes, or {@link #NONE}
   * @param forgotten the labels whose reminders it deletes, including those that {@code calls}
   *     replace. They need not exist
   * @param calls get rising numbers in this order, which no other call has ever had
   */
  record Change(
      Key key,
      long expected,
      Optional<Row> next,
      long consumed,
      List<String> forgotten,
      List<NewCall> calls) {}

  /** What has become of a change. Only {@code STORED} and {@code UNCERTAIN} may have an effect. */
  enum Verdict {
    STORED,
    /** The row has another revision, or the consumed call is gone. */
    CONFLICT,
    /** Another transaction holds its row or its consumed call. */
    LOCKED,
    /** The database has refused the write or was too slow, because of this or another change. */
    REFUSED,
    /** The write could not begin in time for its {@link #WRITE_LIMIT}, and may be repeated. */
    EXPIRED,
    /** The database cannot be reached or used. */
    UNAVAILABLE,
    /** The commit may have been sent, and has no answer. */
    UNCERTAIN
  }

  /** A verdict with the cause that the database has given, or "". */
  record Result(Verdict verdict, String cause) {
    public static final Result STORED = new Result(Verdict.STORED, "");
    public static final Result CONFLICT = new Result(Verdict.CONFLICT, "");
    public static final Result LOCKED = new Result(Verdict.LOCKED, "");
  }

  /** A call that is due, after so many failed attempts. */
  record DueCall(
      long number,
      Key receiver,
      Optional<String> label,
      String method,
      String arguments,
      String headers,
      int attempts) {}

  /** A failed attempt of a stored call, which is due again after the delay. */
  record Attempt(long number, String cause, Duration delay) {}

  /** A stored call whose latest attempt has failed, and the time of its next one. */
  record FailingCall(
      long number,
      Key receiver,
      Optional<String> label,
      String method,
      int attempts,
      String cause,
      Instant due) {}

  /**
   * The stored calls of one name that are behind.
   *
   * @param oldestDue for how long the oldest due call has been due; zero if there is none
   * @param failing how many calls have failed, whether they are due or not
   */
  record Backlog(Duration oldestDue, long failing) {}

  /** A random text that the store got when it was created. */
  String identity();

  /**
   * Fails if this application has no row of the name, while there are some that it has probably
   * written before it got or lost its own name. Its entities would seem to have lost their state.
   */
  Future<Void> checkOwner(String name);

  /** Reads the rows that exist of these distinct entities. It waits for no lock. */
  Future<Map<Key, Row>> load(List<Key> keys);

  /**
   * Stores the changes of distinct entities, with one commit.
   *
   * @return their results in the same order; never failed
   */
  Future<List<Result>> write(List<Change> changes);

  /**
   * Finds the receivers of the calls that have been due for longest. Its cost does not grow with
   * the calls that are not due.
   *
   * @param shards for each name, the shards to look at
   * @param limit how many calls to look at. A receiver is listed once for each of its calls
   */
  Future<List<Key>> findDue(Map<String, BitSet> shards, Collection<Key> except, int limit);

  /**
   * Reads the first due calls of distinct entities. For each, the calls that were sent and have not
   * failed come first, by their numbers, whatever the clock says. Reminders and failed calls follow
   * by their times. Its cost does not grow with the further calls of those entities.
   *
   * @param maxLength the list ends with the call at which the lengths of the arguments reach this
   */
  Future<List<DueCall>> readDue(List<Key> receivers, int perReceiver, int maxLength);

  /** Counts a failed attempt for each call that still exists and is not locked, and delays it. */
  Future<Void> postpone(List<Attempt> attempts);

  /**
   * Gives a cause and one attempt to up to {@code limit} due calls of a name that have had none.
   * They stay due, and keep their order.
   */
  Future<Void> markUnserved(String name, String cause, int limit);

  /** The backlog of each name that has a due or a failing call. */
  Future<Map<String, Backlog>> survey();

  /** Lists the failing calls to a name with the lowest numbers. */
  Future<List<FailingCall>> failing(String name, int limit);

  /** Makes a failing call due now, and returns whether there is one of that number. */
  Future<Boolean> retry(long number);

  /** Deletes a failing call, and returns whether there was one of that number. */
  Future<Boolean> discard(long number);
}
