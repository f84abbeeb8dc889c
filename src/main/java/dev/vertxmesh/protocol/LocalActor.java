package dev.vertxmesh.protocol;

import dev.vertxmesh.platform.CloseHooks;
import io.vertx.core.Context;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * One instance of a rank in this JVM, as the sender of messages to that rank. Those must not wait
 * for its successor while it drains, because the drain may be waiting for them.
 */
public interface LocalActor {

  /** What observes the context of an instance, or of one of its child verticles. */
  interface Member {
    LocalActor actor();
  }

  /** An entity, which fails without its rank. */
  interface Part {
    String name();

    /** Continues the message of a timeout, if a call has returned to it along its own chain. */
    String describeCycle();

    /** Called when a consumer other than its inbox gets a message. */
    void onMessage();

    /** Called on any thread, while it blocks its event loop. */
    void onHang(TimeoutException evidence);
  }

  /** The inbox of a draining instance, which is closed to all other senders. */
  interface DrainingInbox {

    /** As {@link LocalProc.LocalInbox#offer}, but {@code sender} always gets an outcome. */
    void put(
        Object body,
        long bytes,
        List<Map.Entry<String, String>> headers,
        long timeoutMillis,
        Consumer<Outcome> sender);
  }

  /** The instance that {@code context} belongs to; the context may be null. */
  static Optional<LocalActor> of(Context context) {
    return CloseHooks.observerOf(context) instanceof Member member
        ? Optional.of(member.actor())
        : Optional.empty();
  }

  /** As {@link #of(Context)}, if it is an instance of {@code mesh}. */
  static Optional<LocalActor> of(Context context, String mesh) {
    return of(context).filter(actor -> actor.mesh().equals(mesh));
  }

  String mesh();

  int rank();

  /** Whether a drain is known to wait for what it does on {@code own}. Thread-safe. */
  default boolean drainWaitsFor(Context own) {
    return false;
  }

  /** Whether it is the verticle of the key with this id, and still takes messages. Thread-safe. */
  default boolean servesKey(String id) {
    return false;
  }

  /**
   * Its inbox, if it is draining. The drain then also waits for the asks that are put into it in
   * this turn. Call it on the event loop of the event bus.
   */
  Optional<DrainingInbox> drainingInbox();
}
