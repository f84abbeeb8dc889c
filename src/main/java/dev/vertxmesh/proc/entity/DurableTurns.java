package dev.vertxmesh.proc.entity;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.store.StoreSession;
import dev.vertxmesh.store.StoreSession.Change;
import dev.vertxmesh.store.StoreSession.Result;
import dev.vertxmesh.store.StoreSession.Row;
import dev.vertxmesh.store.StoreSession.Verdict;
import io.vertx.core.AsyncResult;
import io.vertx.core.Deployable;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Makes each turn of one instance of a durable entity a transaction: it loads the state before the
 * start, and holds back each answer until its turn is stored. Thread-safe.
 *
 * @param <T> the value
 */
public final class DurableTurns<T> {

  /** The instance whose turns these are. */
  public interface Owner {
    String name();

    /** Whether it has neither failed nor lost its shard, so that no successor runs. */
    boolean mayStore();

    /** Terminates it. */
    void onFailed(Throwable failure);

    void reportFailedCall(String method, Throwable failure);
  }

  /** The call that a turn serves. */
  public interface Call {

    /** The number of the stored call that it is, or {@code StoreSession.NONE}. */
    long consumed();

    /** Names its method in a log. */
    String describe();

    /**
     * Fails it in place of the verticle.
     *
     * @param toBlame whether a stored call counts as failed, and so lets later ones pass
     */
    void decline(Outcome refusal, boolean toBlame);

    /** Lets the next turn begin. */
    void onEnded();
  }

  /** Ends a turn, once: stores it if it has succeeded, and then runs {@code answer}. */
  public interface Ending {
    void end(boolean succeeded, Runnable answer);
  }

  /** A failed load or write. It shows no stack, because none of the application is involved. */
  static final class StoreFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StoreFailure(String problem) {
      super(problem, null, false, false);
    }
  }

  private final EntityFactory.Durable<T> factory;
  private final StoreSession.Key key;
  private final Owner owner;

  /** Null before the load, and after the start. */
  private volatile AsyncResult<Optional<Row>> loaded;

  private volatile StoredState<T> state;
  private boolean inTurn;
  private boolean writing;
  private boolean sealed;

  public DurableTurns(EntityFactory.Durable<T> factory, StoreSession.Key key, Owner owner) {
    this.factory = factory;
    this.key = key;
    this.owner = owner;
  }

  /** Whether a refused call has failed by its entity, and not by a move, a limit or the store. */
  public static boolean isToBlame(EntityStates.Refusal reason, Cause cause) {
    return cause == null
        ? reason == EntityStates.Refusal.NO_CONSUMER
        : cause.thrown().filter(one -> one.type().equals(StoreFailure.class.getName())).isEmpty();
  }

  // Starting and stopping

  /** Runs {@code then} once the state is loaded, or cannot be. */
  public void load(Runnable then) {
    factory
        .shards()
        .storage()
        .load(key)
        .onComplete(
            result -> {
              loaded = result;
              then.run();
            });
  }

  public Deployable create() {
    AsyncResult<Optional<Row>> row = loaded;
    loaded = null;
    if (row.failed()) {
      throw new StoreFailure("its state cannot be loaded: " + row.cause().getMessage());
    }
    state =
        new StoredState<>(
            key, factory.codec(), row.result(), () -> ThreadLocalRandom.current().nextLong());
    return factory.verticle().apply(state);
  }

  /** The length of its stored JSON, once it has started. */
  int stateLength() {
    return state.length();
  }

  /** The failure of an overdue start or turn, if that waits for the store. */
  synchronized Optional<Throwable> overdueRequest() {
    String problem =
        writing
            ? "the turn may have been stored: the store has not completed its write in time"
            : "its state cannot be loaded: the store has not answered in time";
    return writing || (state == null && loaded == null)
        ? Optional.of(new StoreFailure(problem))
        : Optional.empty();
  }

  /**
   * Ends its writes, so that a successor may load. Returns false while it must wait for one.
   *
   * @param awaitTurn whether an open turn may still be stored
   */
  public synchronized boolean seal(boolean awaitTurn) {
    sealed |= !awaitTurn || !inTurn;
    return sealed && !writing;
  }

  private boolean mayWrite() {
    synchronized (this) {
      if (sealed) {
        return false;
      }
    }
    return owner.mayStore();
  }

  // Turns

  /** Begins the transaction of a turn, whose actions then run on {@code context}. */
  public synchronized Ending begin(Call turn, Executor context) {
    inTurn = true;
    return new Commit(turn, state.begin(turn, turn.consumed()), context);
  }

  private synchronized void setProgress(boolean stillInTurn, boolean nowWriting) {
    inTurn = stillInTurn;
    writing = nowWriting;
  }

  /** The end of one turn. */
  private final class Commit implements Ending {

    private final Call turn;
    private final StoredState<T>.Transaction transaction;
    private final Executor context;
    private Runnable answer;
    private long writingSince;

    Commit(Call turn, StoredState<T>.Transaction transaction, Executor context) {
      this.context = context;
      this.turn = turn;
      this.transaction = transaction;
    }

    @Override
    public void end(boolean succeeded, Runnable reply) {
      answer = reply;
      if (!succeeded) {
        transaction.rollBack();
        finish(List.of());
        return;
      }
      Optional<Change> change;
      try {
        change = transaction.prepare();
      } catch (IllegalArgumentException refused) {
        owner.reportFailedCall(turn.describe(), refused);
        decline(FailureKind.CODEC, Verdict.REFUSED, "nothing is stored: " + refused.getMessage());
        finish(List.of());
        return;
      }
      if (change.isEmpty()) {
        onStored();
      } else {
        setProgress(true, true);
        writingSince = System.nanoTime();
        factory.shards().storage().write(change.get(), DurableTurns.this::mayWrite, this::onResult);
      }
    }

    private void onResult(Result result) {
      // A successor may have loaded before this commit, so its caller must not rely on it.
      Verdict verdict =
          result.verdict() == Verdict.STORED && !owner.mayStore()
              ? Verdict.UNCERTAIN
              : result.verdict();
      factory.shards().writes().record(verdict == Verdict.STORED, writingSince, System.nanoTime());
      if (verdict == Verdict.STORED) {
        onStored();
        return;
      }
      String problem = describe(verdict, result.cause());
      FailureKind kind =
          switch (verdict) {
            case LOCKED -> FailureKind.BUSY;
            case REFUSED -> FailureKind.OTHER;
            case CONFLICT -> FailureKind.RANK_DOWN;
            default -> FailureKind.UNREACHABLE;
          };
      decline(kind, verdict, problem);
      owner.onFailed(new StoreFailure(problem));
      finish(List.of());
    }

    private void decline(FailureKind kind, Verdict verdict, String problem) {
      transaction.rollBack();
      Outcome outcome = Outcome.failed(kind, owner.name() + ": " + problem);
      turn.decline(
          verdict == Verdict.UNCERTAIN ? outcome : outcome.notDelivered(),
          verdict == Verdict.LOCKED || verdict == Verdict.REFUSED);
      answer = () -> {};
    }

    private void onStored() {
      List<Runnable> actions = transaction.commit();
      if (actions.isEmpty()) {
        finish(actions);
        return;
      }
      try {
        context.execute(() -> finish(owner.mayStore() ? actions : List.of()));
      } catch (RejectedExecutionException undeployed) {
        finish(List.of());
      }
    }

    /** An exception of an action terminates the instance, but its turn has happened. */
    private void finish(List<Runnable> actions) {
      try {
        try {
          actions.forEach(Runnable::run);
        } finally {
          answer.run();
        }
      } catch (RuntimeException | Error thrown) {
        owner.onFailed(thrown);
      }
      setProgress(false, false);
      turn.onEnded();
    }
  }

  private static String describe(Verdict verdict, String cause) {
    return switch (verdict) {
      case CONFLICT ->
          "nothing is stored, because somebody else has changed its row or its stored call";
      case LOCKED -> "nothing is stored, because another transaction has locked its row";
      case REFUSED -> "nothing is stored, because the database has refused it: " + cause;
      case UNCERTAIN ->
          "the turn may have been stored: "
              + (cause.isEmpty() ? "its instance was stopped during the write" : cause);
      default -> "nothing is stored: " + cause;
    };
  }
}
