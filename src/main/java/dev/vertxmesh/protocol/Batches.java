package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Ranks;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The messages of a link, over which one sender casts to and asks the actors of one mesh on one
 * proc.
 *
 * <p>Requests are numbered from 1, and a proc accepts them without gaps. It closes the link when
 * one is missing or was held up on its way, when it returns one, and before it exits. The sender
 * then knows that no later request reached an actor, and can send those again: once, and in order.
 */
public final class Batches {

  /** A batch is sent at the end of an event loop turn, or as soon as it has this many entries. */
  public static final int MAX_ENTRIES = 64;

  /** A batch is also sent as soon as its bodies have this many bytes. */
  public static final int MAX_BYTES = 32 * 1024;

  /** A sender does not use a link that was idle for this long; a proc remembers it for longer. */
  public static final Duration MAX_IDLE = Duration.ofSeconds(10);

  public static final String REQUESTS_CODEC = "mesh.requests.1";
  public static final String RESULTS_CODEC = "mesh.results.1";

  /** Hands a freshly decoded body to a local consumer without copying it. */
  public static final String DECODED_CODEC = "mesh.decoded";

  private Batches() {}

  /**
   * A cast or an ask.
   *
   * @param timeoutMillis how long an actor may take to reply; 0 for a cast
   */
  public record Request(
      Ranks ranks, long timeoutMillis, List<Map.Entry<String, String>> headers, Payload body) {}

  /**
   * Sender → proc.
   *
   * @param first the number of the first request; of the next one if there are none
   * @param confirm whether the proc must answer even if it has no result yet
   * @param sentAt by the sender's {@link System#nanoTime}, so only the difference between two
   *     batches has a meaning
   */
  public record Requests(
      long link, long first, boolean confirm, List<Request> requests, long sentAt) {

    /** A batch that is sent now. */
    public Requests(long link, long first, boolean confirm, List<Request> requests) {
      this(link, first, confirm, requests, System.nanoTime());
    }
  }

  /** The outcome of the request with that number, for some of its ranks. */
  public record Result(long request, Outcome outcome) {}

  /**
   * Proc → sender.
   *
   * @param received the number of the last request that the proc has accepted
   * @param closed whether it delivers no later request; it may return some of those, and results of
   *     earlier ones may still follow
   */
  public record Results(long link, long received, boolean closed, List<Result> results) {}
}
