package dev.vertxmesh.proc.lifecycle;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.protocol.LifecycleMessages.MovedCast;
import java.util.Optional;

/** A cast or an ask in the inbox of one instance. */
public abstract class InboxMessage {

  enum State {
    NEW,
    QUEUED,
    /** The instance has begun a later message first, so a successor must not get this one. */
    OVERTAKEN,
    BEGUN,
    ANSWERED,
    /** The message was removed from the inbox before the instance began processing it. */
    RECLAIMED
  }

  /** Guarded by the {@link Lifecycle} of the instance. */
  State state = State.NEW;

  /** Whether it is a cast, whose sender has a confirmation already. */
  protected abstract boolean isCast();

  /** Identifies the node that has sent it. Only the messages of one sender have an order. */
  protected String sender() {
    return "";
  }

  /** Encodes a cast for a successor on another proc; empty if its body cannot leave this JVM. */
  protected abstract Optional<MovedCast> encode(int rank);

  /** Called when the message has entered a queue, and when it has left the last one. */
  protected void setQueued(boolean queued) {}

  /** Takes it from the queue of a handover, and returns whether it is still wanted. */
  public final boolean dequeue() {
    boolean expired = expire();
    setQueued(false);
    return !expired;
  }

  /** Whether Vert.x or an interceptor may have dropped it on its way to the handler. */
  protected boolean mayBeLost() {
    return false;
  }

  /** Called when its turn has come. Returns true if it is not to be begun, and has an outcome. */
  protected boolean decline() {
    return false;
  }

  /** Fails an ask whose timeout has passed, and returns whether its sender has stopped waiting. */
  protected abstract boolean expire();

  /**
   * Notifies the sender of an ask that it was not delivered because of {@code end}.
   *
   * @param epoch of the mesh to which the terminated instance belongs
   * @param mayResend whether the sender can send it again without changing the order
   */
  protected abstract void refuse(MeshEvent end, long epoch, boolean mayResend);
}
