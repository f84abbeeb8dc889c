package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.proc.lifecycle.InboxMessage.State;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Decides, for one instance of a rank, whether it may take work, which messages it leaves to its
 * successor, and when that successor may start. It has no clock and does no I/O. The threads of the
 * actor and of the agent both call it.
 *
 * @param <M> the messages of its inbox
 */
public final class Lifecycle<M extends InboxMessage> {

  /** How long the threads of a singleton have to leave its code after the stop deadline. */
  public static final Duration GRACE = Duration.ofSeconds(1);

  /** An instance only moves forward, and may skip phases. */
  private enum Phase {
    SERVING,
    /** It begins no further message of its inbox. Its other consumers and its timers still work. */
    INBOX_CLOSED,
    /** It takes no work at all, and is being undeployed. */
    TERMINATED,
    /** A singleton has missed its stop deadline. */
    OVERDUE,
    /** A stop-first successor may start. */
    RELEASED
  }

  /**
   * What a terminated instance has not begun.
   *
   * @param messages those that its successor may get, in order
   * @param overtakenCasts how many further casts are lost, because later ones were processed
   */
  public record Unprocessed<M>(List<M> messages, int overtakenCasts) {

    public boolean isEmpty() {
      return messages.isEmpty() && overtakenCasts == 0;
    }
  }

  private final boolean singleton;
  private volatile Phase phase = Phase.SERVING;
  private boolean tracksInbox;
  private int overtakenCasts;

  /** Null until the first message, to keep idle actors small. */
  private Deque<M> inbox;

  public Lifecycle(boolean singleton) {
    this.singleton = singleton;
  }

  // Work

  /** Whether a message, a request or a timer may reach the instance. */
  public boolean admitsWork() {
    return phase.compareTo(Phase.TERMINATED) < 0;
  }

  /** The instance has failed, was killed or has stopped. Returns false if that was known. */
  public synchronized boolean terminate() {
    return advance(Phase.TERMINATED);
  }

  // The inbox

  /**
   * The consumer of the inbox calls {@link #begin}. Without that, every message counts as begun, so
   * that none is processed twice.
   */
  public synchronized void trackInbox() {
    tracksInbox = true;
  }

  /** Notes a message that was just sent to the instance, which may have begun it already. */
  public synchronized void enqueue(M message) {
    if (tracksInbox && message.state == State.NEW) {
      inbox = inbox == null ? new ArrayDeque<>(2) : inbox;
      message.state = State.QUEUED;
      inbox.add(message);
    }
  }

  /** Returns whether the instance may process {@code message}. If so, no successor gets it. */
  public synchronized boolean begin(M message) {
    if (phase != Phase.SERVING) {
      return false;
    }
    while (message.state == State.QUEUED) {
      M first = inbox.remove();
      first.state = State.OVERTAKEN;
      overtakenCasts += first.isCast() ? 1 : 0;
    }
    overtakenCasts -= message.state == State.OVERTAKEN && message.isCast() ? 1 : 0;
    message.state = State.BEGUN;
    return true;
  }

  /**
   * The event bus has an outcome for {@code message}. Returns whether its sender gets that outcome;
   * no successor then gets the message. Otherwise a closed inbox has rejected it, and keeps it for
   * the successor.
   */
  public synchronized boolean settle(M message) {
    if (message.state == State.QUEUED && phase == Phase.SERVING) {
      inbox.remove(message);
      message.state = State.NEW;
    }
    return message.state != State.QUEUED && message.state != State.RECLAIMED;
  }

  /** Leaves the rest of the inbox to the successor, so that it does not delay stop(). */
  public synchronized void closeInbox() {
    advance(Phase.INBOX_CLOSED);
  }

  /** Closes the inbox, and removes what the instance has not begun. */
  public synchronized Unprocessed<M> reclaimInbox() {
    closeInbox();
    Unprocessed<M> rest =
        new Unprocessed<>(inbox == null ? List.of() : List.copyOf(inbox), overtakenCasts);
    rest.messages().forEach(message -> message.state = State.RECLAIMED);
    inbox = null;
    overtakenCasts = 0;
    return rest;
  }

  // The rank

  /** Whether a stop-first successor may start. */
  public boolean isReleased() {
    return phase == Phase.RELEASED;
  }

  /**
   * Vert.x has undeployed the instance. That releases its rank, unless it is a singleton and a
   * thread is still in its code.
   */
  public synchronized void onUndeployed(boolean threadInItsCode) {
    advance(singleton && threadInItsCode ? Phase.TERMINATED : Phase.RELEASED);
  }

  /**
   * Whether a pending start() is waited for. The exception that fails a starting actor often keeps
   * its start from ever completing, so only a singleton waits until its deadline.
   */
  public boolean awaitsStart() {
    return singleton ? awaitsStop() : admitsWork();
  }

  /** Whether a pending stop() is waited for. */
  public boolean awaitsStop() {
    return phase.compareTo(Phase.OVERDUE) < 0;
  }

  /**
   * The stop deadline has passed, so Vert.x closes the instance without waiting for it. An ordinary
   * rank is abandoned and released. A singleton must still be undeployed.
   *
   * @return whether {@link #isStuck} is to be asked after {@link #GRACE}
   */
  public synchronized boolean onDeadline() {
    return advance(singleton ? Phase.OVERDUE : Phase.RELEASED) && singleton;
  }

  /** Whether only the exit of its JVM, or the return of its thread, can release a singleton. */
  public boolean isStuck() {
    return phase == Phase.OVERDUE;
  }

  private boolean advance(Phase next) {
    boolean forward = next.compareTo(phase) > 0;
    if (forward) {
      phase = next;
    }
    return forward;
  }
}
