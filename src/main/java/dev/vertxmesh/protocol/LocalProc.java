package dev.vertxmesh.protocol;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** A proc's answer to a sender in the same Vert.x instance that opens a link. */
public interface LocalProc {

  /** The inbox of a rank that runs on this proc. Call it on the event loop of the event bus. */
  Optional<LocalInbox> inboxOf(int rank);

  /** The inbox of one instance, which any thread may fill. */
  interface LocalInbox {

    /**
     * Delivers a message, unless it has to take the link, as it does once the instance is stopping.
     *
     * @param body a {@link Payload}, or a copy that the actor may keep
     * @param timeoutMillis 0 for a cast
     * @param sender gets one outcome, on any thread; a returned one on the loop of the event bus
     * @return whether {@code sender} gets an outcome
     */
    boolean offer(
        Object body,
        long bytes,
        List<Map.Entry<String, String>> headers,
        long timeoutMillis,
        Consumer<Outcome> sender);
  }
}
