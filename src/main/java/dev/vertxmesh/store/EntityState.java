package dev.vertxmesh.store;

import java.time.Instant;
import java.util.Optional;

/**
 * The stored state of one durable entity, which its constructor gets already loaded.
 *
 * <pre>{@code
 * public Future<Void> pay(String payee, long cents) {
 *   state.set(state.get().orElse(Balance.EMPTY).minus(cents));
 *   return state.send("wallets", Wallet.class, payee).deposit(cents);
 * }
 * }</pre>
 *
 * <p>Each call of the entity is a <i>turn</i>, and a turn is a transaction. What it has set and
 * sent is stored together when its future succeeds. Only then does its caller get the answer, and
 * the next turn begin. If it fails, nothing is stored.
 *
 * <p>Except for {@link #id} and {@link #get}, the methods throw an IllegalStateException outside of
 * the turn's method and the callbacks of its futures. So a timer calls its own entity instead.
 *
 * @param <T> any class that a typed call can carry, of up to 1 MB as JSON
 */
public interface EntityState<T> {

  /** The id of this entity. */
  String id();

  /**
   * Returns the value, which is empty until one is set. Reading creates no row. If a turn changes
   * the returned object, that counts as {@link #set}; after a failed turn, this returns the stored
   * value again.
   */
  Optional<T> get();

  /** Replaces the value. It must not be null. */
  void set(T value);

  /**
   * Removes the value and its row. Reminders stay until they are {@linkplain #forget forgotten}.
   */
  void delete();

  /**
   * Returns an object whose methods make <i>stored calls</i> to a durable entity of the same store.
   * Such a call is stored with this turn, and is repeated until a turn of the receiver has stored
   * its effect, which therefore happens exactly once. The calls of this entity to one id keep their
   * order, unless one fails.
   *
   * <p>Only methods that return {@code Future<Void>} can be called, and their future is already
   * complete. A call that cannot be stored fails that future, and this turn in any case.
   */
  <R> R send(String name, Class<R> type, String id);

  /**
   * As {@link #send}, for a call to this entity at the given time, or as soon as possible after it.
   * The call replaces the reminder with that label, and starts the entity if it has stopped.
   *
   * @param label any text of 1 to 256 characters
   */
  <R> R remind(String label, Instant time, Class<R> type);

  /** Removes the reminder with that label, if there is one. */
  void forget(String label);

  /**
   * Runs {@code action} on the verticle's context once this turn is stored, before its answer and
   * the next turn. It does not run if the turn fails, or if the instance terminates in between.
   */
  void afterCommit(Runnable action);
}
