package dev.vertxmesh.proc.entity;

import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.NewCall;
import dev.vertxmesh.store.StoreSession.Row;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The value of one instance of a durable entity, and what its current turn has done to it. It has
 * no clock and does no I/O. Thread-safe.
 *
 * @param <T> the value
 */
public final class StoredState<T> {

  /** How much one turn may send. A larger statement would exceed the packets of MariaDB. */
  private static final long MAX_SENT = 6 << 20;

  /** What a row of a stored call takes beside its texts. */
  private static final int CALL_OVERHEAD = 100;

  /** Converts values. Each method throws an IllegalArgumentException that shows no value. */
  public interface Codec<T> {

    T read(String json);

    String write(T value);

    /**
     * Returns the text to store, which can be read again.
     *
     * @param stored the present text; null if there is none
     * @param before what {@link #write} gave for the value of that text
     * @param after what it gives for {@code value}
     */
    String toStore(T value, String stored, String before, String after);

    /** Whether nobody can change a value, so that a turn need not be checked for that. */
    boolean isImmutable();
  }

  private final StoreSession.Key key;
  private final Codec<T> codec;
  private final LongSupplier revisions;

  /** Null if there is no row. */
  private Row row;

  /** Null if there is no row, or a failed turn may have changed the object. */
  private T value;

  /** How this version writes the value. The row may also have fields of other versions. */
  private String written;

  private volatile int length;

  /** Null between turns. */
  private Transaction current;

  /**
   * Reads the loaded row.
   *
   * @param revisions gives random numbers, so that a deleted row's revision does not come back
   */
  public StoredState(
      StoreSession.Key key, Codec<T> codec, Optional<Row> loaded, LongSupplier revisions) {
    this.key = key;
    this.codec = codec;
    this.revisions = revisions;
    if (loaded.isPresent()) {
      value = codec.read(loaded.get().value());
      setRow(loaded.get(), codec.write(value));
    }
  }

  private void setRow(Row next, String json) {
    row = next;
    length = next == null ? 0 : next.value().length();
    written = next != null && next.value().equals(json) ? next.value() : json;
  }

  /** About the memory that a call takes. */
  static long lengthOf(NewCall call) {
    return (long) CALL_OVERHEAD
        + call.receiver().id().length()
        + call.arguments().length()
        + call.headers().length();
  }

  public StoreSession.Key key() {
    return key;
  }

  /** The length of the stored JSON. It takes no lock. */
  int length() {
    return length;
  }

  /** The stored value. */
  public synchronized Optional<T> get() {
    if (value == null && row != null) {
      value = codec.read(row.value());
    }
    return Optional.ofNullable(value);
  }

  /** Begins the transaction of a turn, which consumes the stored call of that number, if any. */
  public synchronized Transaction begin(Object turn, long consumed) {
    current = new Transaction(turn, consumed);
    return current;
  }

  /** The transaction of {@code turn}, until it has ended. */
  public synchronized Optional<Transaction> transactionOf(Object turn) {
    return Optional.ofNullable(current).filter(open -> open.turn == turn && !open.ended);
  }

  /** What one turn has done. Either {@link #commit} or {@link #rollBack} completes it. */
  public final class Transaction {

    private final Object turn;
    private final long consumed;
    private final List<NewCall> calls = new ArrayList<>(0);
    private final Set<String> forgotten = new LinkedHashSet<>(0);
    private final List<Runnable> actions = new ArrayList<>(0);
    private long sent;
    private boolean ended;

    /** Whether the value is {@link #next}, which is null after a deletion. */
    private boolean replaced;

    /** Whether the fields of other versions go with the former value. */
    private boolean deleted;

    private T next;
    private Row nextRow;
    private String nextWritten;

    /** Null unless a call could not be sent. */
    private IllegalArgumentException refusal;

    private Transaction(Object turn, long consumed) {
      this.turn = turn;
      this.consumed = consumed;
    }

    public Optional<T> get() {
      synchronized (StoredState.this) {
        return replaced ? Optional.ofNullable(next) : StoredState.this.get();
      }
    }

    /** Replaces the value, or deletes it for null. */
    public void set(T given) {
      change(
          () -> {
            replaced = true;
            deleted |= given == null;
            next = given;
          });
    }

    /** Adds a call, or throws an IllegalArgumentException if the turn has sent too much. */
    public void send(NewCall call) {
      change(
          () -> {
            sent += lengthOf(call);
            if (sent > MAX_SENT) {
              throw new IllegalArgumentException(
                  "the calls of one turn may take 6 MB: send the others from a further turn");
            }
            call.label().ifPresent(this::forget);
            calls.add(call);
          });
    }

    public void forget(String label) {
      change(
          () -> {
            if (!forgotten.add(label)) {
              calls.removeIf(call -> call.label().equals(Optional.of(label)));
            }
          });
    }

    public void afterCommit(Runnable action) {
      change(() -> actions.add(action));
    }

    /** Makes the turn fail, because its change would be stored without a call. */
    public void refuse(IllegalArgumentException problem) {
      change(() -> refusal = refusal == null ? problem : refusal);
    }

    private void change(Runnable step) {
      synchronized (StoredState.this) {
        if (ended) {
          throw new IllegalStateException("the turn has already ended");
        }
        step.run();
      }
    }

    /**
     * Ends the turn, and returns what it must write, if anything.
     *
     * @throws IllegalArgumentException if that cannot be stored
     */
    public Optional<Change> prepare() {
      synchronized (StoredState.this) {
        ended = true;
        if (refusal != null) {
          throw refusal;
        }
        prepareRow();
        long expected = row == null ? StoreSession.NONE : row.revision();
        long revision = nextRow == null ? StoreSession.NONE : nextRow.revision();
        return revision == expected
                && consumed == StoreSession.NONE
                && forgotten.isEmpty()
                && calls.isEmpty()
            ? Optional.empty()
            : Optional.of(
                new Change(
                    key,
                    expected,
                    Optional.ofNullable(nextRow),
                    consumed,
                    List.copyOf(forgotten),
                    calls));
      }
    }

    private void prepareRow() {
      next = replaced ? next : value;
      if (!replaced && (value == null || codec.isImmutable())) {
        nextRow = row;
        nextWritten = written;
      } else if (next != null) {
        nextWritten = codec.write(next);
        String stored = row == null || deleted ? null : row.value();
        nextRow =
            stored != null && nextWritten.equals(written)
                ? row
                : new Row(newRevision(), codec.toStore(next, stored, written, nextWritten));
      }
    }

    private long newRevision() {
      long revision = revisions.getAsLong();
      return revision == StoreSession.NONE ? newRevision() : revision;
    }

    /** Takes over what {@link #prepare} has returned, and returns the actions to run. */
    public List<Runnable> commit() {
      synchronized (StoredState.this) {
        current = null;
        value = next;
        setRow(nextRow, nextWritten);
        return actions;
      }
    }

    public void rollBack() {
      synchronized (StoredState.this) {
        ended = true;
        current = null;
        value = codec.isImmutable() ? value : null;
      }
    }
  }
}
