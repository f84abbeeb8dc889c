package dev.vertxmesh.protocol;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which calls of other verticles a draining instance still takes. Any other call waits for
 * its successor. That starts after the drain, so no drain may wait for such a call. Thread-safe.
 *
 * <ol>
 *   <li>It takes the calls for which some drain is known to wait: those that a draining instance
 *       makes for its input, and all that follow from a marked call. Their number is finite.
 *   <li>It takes what the verticles of a name offer to it, while one of its calls to that name has
 *       been open for as long as the offer states. That call may have left before the drain, or may
 *       be queued behind one of theirs.
 * </ol>
 */
public final class AwaitedCalls implements Shareable {

  /** The mark: {@link #KNOWN} for the first rule, or an {@link #offer} for the second. */
  public static final String HEADER = "mesh-awaited";

  public static final String KNOWN = "*";

  private static final Pattern OFFER = Pattern.compile("(\\S+) (\\d{1,12})");

  private record Edge(String mesh, int rank, String callee) {}

  private static final class OpenCall {
    private final long madeAt = System.nanoTime();
  }

  /** The open calls that the ranks in this JVM have made to each mesh, the oldest first. */
  private final Map<Edge, Set<OpenCall>> open = new ConcurrentHashMap<>();

  private AwaitedCalls() {}

  public static AwaitedCalls of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, AwaitedCalls>getLocalMap(AwaitedCalls.class.getName())
        .computeIfAbsent("", absent -> new AwaitedCalls());
  }

  /** Whether the first rule applies to what {@code sender} sends from {@code context}. */
  public static boolean isKnown(LocalActor sender, Context context) {
    return sender.drainWaitsFor(context)
        || ServedCall.of(context).filter(call -> call.headers().contains(HEADER)).isPresent();
  }

  /** The mark of a call by a verticle of {@code mesh}, for a drain that has waited that long. */
  public static String offer(String mesh, long pauseNanos) {
    return mesh + " " + TimeUnit.NANOSECONDS.toMillis(pauseNanos);
  }

  /** Counts a call as open until it is {@code done}. */
  public void onCall(LocalActor sender, String callee, Future<?> done) {
    Edge edge = new Edge(sender.mesh(), sender.rank(), callee);
    OpenCall call = new OpenCall();
    open.compute(
        edge,
        (same, known) -> {
          Set<OpenCall> calls = known == null ? new LinkedHashSet<>(2) : known;
          calls.add(call);
          return calls;
        });
    done.onComplete(
        (result, failure) ->
            open.computeIfPresent(
                edge, (same, calls) -> calls.remove(call) && calls.isEmpty() ? null : calls));
  }

  /** Whether a draining rank takes a call with that mark. */
  public boolean admits(String mesh, int rank, String mark) {
    Matcher offer = OFFER.matcher(mark);
    if (!offer.matches()) {
      return mark.equals(KNOWN);
    }
    AtomicLong longest = new AtomicLong(-1);
    open.computeIfPresent(
        new Edge(mesh, rank, offer.group(1)),
        (same, calls) -> {
          longest.set(System.nanoTime() - calls.iterator().next().madeAt);
          return calls;
        });
    return longest.get() >= TimeUnit.MILLISECONDS.toNanos(Long.parseLong(offer.group(2)));
  }
}
