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

  /** How long a singleton's threads may keep running its code after the stop deadline. */
  public static final Duration GRACE = Duration.ofSeconds(1);

  /** An instance only moves forward, and may skip phases. */
  private enum Phase {
    SERVING,
    /** The instance takes no more inbox messages. Its other consumers and its timers still work. */
    INBOX_CLOSED,
    /** It takes no work at all, and is being undeployed. */
    TERMINATED,
    /** A singleton has missed its stop deadline. */
    OVERDUE,
    /** A stop-first successor may start. */
    RELEASED
  }

  /**
   * The unprocessed messages of a terminated instance.
   *
   * @param messages the messages that its successor may receive, in order
   * @param overtakenCasts how many further casts are lost, because later ones were processed
   */
  public record Unprocessed<M>(List<M> messages, int overtakenCasts) {

    public boolean isEmpty() {
      return messages.isEmpty() && overtakenCasts == 0;
    }
  }

  private final boolean singleton;
  private volatile Phase phase = Phase.SERVING;
  private volatile boolean hasSuccessor;
  private volatile boolean servesInterface;
  private boolean tracksInbox;
  private int overtakenCasts;
  private int unansweredAsks;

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

  /**
   * Marks the instance as failed, killed or stopped. Returns false if it had already terminated.
   */
  public synchronized boolean terminate() {
    return advance(Phase.TERMINATED);
  }

  // The inbox

  /**
   * Enables inbox tracking, for a consumer that calls {@link #begin}. Without tracking, every
   * message counts as begun, so that none is processed twice.
   */
  public synchronized void trackInbox() {
    tracksInbox = true;
  }

  public synchronized boolean tracksInbox() {
    return tracksInbox;
  }

  /** Notes that the consumer of the inbox takes only messages that name a method. */
  public void serveInterface() {
    servesInterface = true;
  }

  public boolean servesInterface() {
    return servesInterface;
  }

  /** Whether the instance still takes messages from its inbox. */
  public boolean admitsMessages() {
    return phase == Phase.SERVING;
  }

  /** How many messages the instance has not begun, including asks that have timed out. */
  public synchronized int queueDepth() {
    return inbox == null ? 0 : inbox.size();
  }

  /** Notes a message that is sent to the instance, which may have begun it already. */
  public synchronized void enqueue(M message) {
    if (tracksInbox && message.state == State.NEW) {
      inbox = inbox == null ? new ArrayDeque<>(2) : inbox;
      message.state = State.QUEUED;
      inbox.add(message);
      message.setQueued(true);
    }
  }

  /** Returns whether the instance may process {@code message}. If so, no successor gets it. */
  public synchronized boolean begin(M message) {
    if (phase != Phase.SERVING) {
      return false;
    }
    while (message.state == State.QUEUED) {
      skipFirst();
    }
    if (message.decline()) {
      return false;
    }
    overtakenCasts -= message.state == State.OVERTAKEN && message.isCast() ? 1 : 0;
    unansweredAsks += message.isCast() ? 0 : 1;
    message.state = State.BEGUN;
    return true;
  }

  /**
   * Removes the oldest message if it may never arrive, and returns whether it did. Such messages
   * would otherwise keep the inbox full for ever.
   */
  public synchronized boolean evictLost() {
    boolean lost = admitsMessages() && queueDepth() > 0 && inbox.element().mayBeLost();
    if (lost) {
      skipFirst();
    }
    return lost;
  }

  private void skipFirst() {
    M first = inbox.remove();
    first.state = State.OVERTAKEN;
    first.setQueued(false);
    overtakenCasts += first.isCast() ? 1 : 0;
  }

  /**
   * Called when the event bus has an outcome for {@code message}. Returns true if the sender should
   * receive that outcome; the message is then not handed over. Returns false if a closed inbox has
   * rejected the message, which is kept for the successor.
   */
  public synchronized boolean settle(M message) {
    if (message.state == State.BEGUN && !message.isCast()) {
      message.state = State.ANSWERED;
      unansweredAsks--;
    }
    if (message.state == State.QUEUED && phase == Phase.SERVING) {
      inbox.remove(message);
      message.state = State.NEW;
      message.setQueued(false);
    }
    return message.state != State.QUEUED && message.state != State.RECLAIMED;
  }

  /** Whether the instance has begun an ask that it has not answered. */
  public synchronized boolean hasUnansweredAsks() {
    return unansweredAsks > 0;
  }

  /** Leaves the rest of the inbox to the successor, so that it does not delay stop(). */
  public synchronized void closeInbox() {
    advance(Phase.INBOX_CLOSED);
  }

  /** Closes the inbox, and removes and returns its unprocessed messages. */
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

  /** Notes that the instance is stopped for a move or a restart. */
  public void expectSuccessor() {
    hasSuccessor = true;
  }

  public boolean hasSuccessor() {
    return hasSuccessor;
  }

  /** Whether a stop-first successor may start. */
  public boolean isReleased() {
    return phase == Phase.RELEASED;
  }

  /**
   * Records that Vert.x has undeployed the instance. This releases it, unless it is still {@code
   * busy} with something that its successor must wait for, as the thread of a singleton may be.
   */
  public synchronized void onUndeployed(boolean busy) {
    advance(busy ? Phase.TERMINATED : Phase.RELEASED);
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
   * Handles the stop deadline, after which Vert.x closes the instance without waiting for it. An
   * ordinary rank is abandoned and released. A singleton must still be undeployed.
   *
   * @return whether the caller must check {@link #isStuck} after {@link #GRACE}
   */
  public synchronized boolean onDeadline() {
    return advance(singleton ? Phase.OVERDUE : Phase.RELEASED) && singleton;
  }

  /**
   * Whether a singleton is still unreleased after its stop deadline. It stays so until its thread
   * returns or its JVM exits.
   */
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
