package dev.vertxmesh.service.serving;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Hold;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.service.serving.Shedding.KeptAlive;
import dev.vertxmesh.service.serving.Tally.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Records the {@link Evidence} of a replica in bounded memory. Safe from any thread. */
public final class Recorder {

  /** The name for entries that do not fit into a full table. */
  public static final String OTHER = "(other)";

  private static final long UNANSWERED_NANOS = 1_000 * Evidence.STALLED_MICROS;

  /**
   * The timeout after which an HTTP request counts as unanswered. It is much longer than that of a
   * message, because a long poll may still succeed.
   */
  private static final long HTTP_TIMEOUT_NANOS = Duration.ofMinutes(5).toNanos();

  private static final int STATUS_NOT_FOUND = 404;
  private static final int MAX_LOCATIONS = 50;
  private static final int MAX_MESSAGE_LENGTH = 200;
  private static final int MAX_CAUSES = 10;

  /**
   * The number of lists of open calls, a power of two. Threads use different lists, so that they
   * rarely share a lock.
   */
  private static final int STRIPES = 16;

  private static final String OTHER_METHOD = "OTHER ";

  /**
   * This thread's last handler exception. It is already recorded, and is remembered so that {@link
   * #uncaught(Throwable)} does not count it twice.
   */
  private static final ThreadLocal<Throwable> LAST_RECORDED = new ThreadLocal<>();

  private final LongSupplier clock;
  private final long started;

  /**
   * The open calls: HTTP requests in the first half of the array, messages in the second. A list is
   * created at its first use, because each restarted actor may have a recorder of its own.
   */
  private final AtomicReferenceArray<OpenCalls> open = new AtomicReferenceArray<>(2 * STRIPES);

  private final Tallies overall = new Tallies();
  private final Tallies routes = new Tallies();
  private final Tallies addresses = new Tallies();
  private final Map<String, Thrown> exceptions = new LinkedHashMap<>();
  private final Map<String, Hold> holds = new LinkedHashMap<>();
  private final LongAdder unread = new LongAdder();
  private long uncaught;

  /**
   * Sums over all routes and addresses.
   *
   * @param uncaught the uncaught exceptions that are not among {@code failed}
   */
  public record Totals(long requests, long failed, long uncaught) {}

  public Recorder() {
    this(System::nanoTime);
  }

  /** Reads the time, in nanoseconds, from {@code clock}. */
  public Recorder(LongSupplier clock) {
    this.clock = clock;
    this.started = clock.getAsLong();
  }

  /** Records the arrival of an HTTP request on an unknown connection. */
  public Call request(String method, String target) {
    return request(method, target, null);
  }

  /**
   * Records the arrival of an HTTP request on {@code connection}, which is null if it is not known.
   */
  public Call request(String method, String target, KeptAlive connection) {
    int stripe = (int) Thread.currentThread().getId() & (STRIPES - 1);
    OpenCalls list = openCalls(method == null ? STRIPES + stripe : stripe);
    Call call = new Call(this, list, method, target, connection, clock.getAsLong());
    if (call.start - list.add(call).start >= timeoutNanos(call)) {
      expire(list, call.start);
    }
    return call;
  }

  /** Records client traffic that cannot be parsed as a request, but may expect a response. */
  public void unread() {
    unread.increment();
  }

  /** Records that a consumer begins to handle a message. */
  public Call message(String address) {
    return request(null, address);
  }

  private static void expire(OpenCalls list, long now) {
    for (Call call = list.oldest();
        call != null && now - call.start >= timeoutNanos(call);
        call = list.oldest()) {
      call.end(Outcome.UNANSWERED, 0);
    }
  }

  private static long timeoutNanos(Call call) {
    return call.method == null ? UNANSWERED_NANOS : HTTP_TIMEOUT_NANOS;
  }

  /**
   * Counts the outcome of a call. An outcome after the timeout counts as unanswered, even if the
   * timeout had not been noticed.
   */
  void count(Call call, Outcome outcome, int status) {
    long nanos = clock.getAsLong() - call.start;
    long limit = outcome == Outcome.DROPPED ? UNANSWERED_NANOS : timeoutNanos(call);
    Outcome counted = nanos < limit ? outcome : Outcome.UNANSWERED;
    long latency = Math.min(nanos, UNANSWERED_NANOS);
    Tally tally = tally(call, status == STATUS_NOT_FOUND);
    tally.count(counted, latency);
    for (Tally first : firstCallTallies(call, tally)) {
      first.count(counted, latency);
    }
  }

  private void countWaiting(Call call, Consumer<Tally> count) {
    Tally tally = tally(call, false);
    count.accept(tally);
    List<Tally> firsts = firstCallTallies(call, tally);
    call.firsts = firsts;
    firsts.forEach(count);
  }

  /**
   * Returns the {@link Evidence#firsts} tallies to update: the route's if this is the connection's
   * first call on the route, and also the overall one if it is the connection's first call.
   */
  private List<Tally> firstCallTallies(Call call, Tally route) {
    if (call.firsts != null) {
      return call.firsts;
    }
    if (call.connection == null) {
      return List.of(route.firsts, connections());
    }
    boolean unused = call.connection.isUnused();
    if (!call.connection.isFirstUse(route.index)) {
      return List.of();
    }
    return unused ? List.of(route.firsts, connections()) : List.of(route.firsts);
  }

  private Tally tally(Call call, boolean notFound) {
    if (call.method == null) {
      String address = Names.address(call.target);
      Tally tally = addresses.find(Evidence.ADDRESS, address);
      tally = tally == null ? addresses.admit(Evidence.ADDRESS, address, false) : tally;
      return tally == null ? addresses.fixed(Evidence.ADDRESS, OTHER) : tally;
    }
    String prefix = prefix(call.method);
    String template = call.template;
    boolean matched = template != null && !(notFound && template.endsWith("*"));
    if (notFound && Names.isStaticFile(call.target, matched)) {
      return routes.fixed("", Evidence.FILE_NOT_FOUND);
    }
    String path = matched ? template : Names.path(call.target);
    Tally tally = routes.find(prefix, path);
    if (tally == null && notFound && !matched) {
      return routes.fixed("", Evidence.NOT_FOUND);
    }
    if (tally == null && !prefix.equals(OTHER_METHOD)) {
      tally = routes.admit(prefix, path, matched);
    }
    if (tally != null && matched) {
      tally.declare();
    }
    return tally == null ? routes.fixed("", OTHER) : tally;
  }

  private static String prefix(String method) {
    return switch (method) {
      case "GET" -> "GET ";
      case "POST" -> "POST ";
      case "PUT" -> "PUT ";
      case "DELETE" -> "DELETE ";
      case "PATCH" -> "PATCH ";
      case "HEAD" -> "HEAD ";
      case "OPTIONS" -> "OPTIONS ";
      case "QUERY" -> "QUERY ";
      default -> OTHER_METHOD;
    };
  }

  // Exceptions

  /**
   * Records an exception that the application has not caught, unless it was just recorded with its
   * call.
   */
  public void uncaught(Throwable exception) {
    boolean recorded = exception.equals(LAST_RECORDED.get());
    LAST_RECORDED.remove();
    if (!recorded) {
      countUncaught();
      thrown(exception);
    }
  }

  void escaped(Throwable exception, Call call) {
    LAST_RECORDED.set(exception);
    if (call.method != null) {
      countUncaught();
    }
    thrown(exception, call);
  }

  private synchronized void countUncaught() {
    uncaught++;
  }

  /** Records an exception that belongs to no request. */
  public void thrown(Throwable exception) {
    add(describe(exception, ""));
  }

  /** Records an exception for a route, when the individual request is unknown. */
  public void thrown(Throwable exception, String route) {
    add(describe(exception, Names.sanitize(route)));
  }

  void thrown(Throwable exception, Call call) {
    add(describe(exception, tally(call, false).name));
  }

  /** Describes the deepest cause whose stack trace contains application code. */
  private static Thrown describe(Throwable exception, String route) {
    Throwable chosen = exception;
    String frame = "";
    String message = "";
    try {
      Throwable cause = exception.getCause();
      for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++) {
        chosen = Names.ownFrame(cause.getStackTrace()).isPresent() ? cause : chosen;
        cause = cause.getCause();
      }
      frame = Names.frame(chosen.getStackTrace());
      String rawMessage = chosen.getMessage();
      message = rawMessage == null ? "" : Names.sanitize(rawMessage, MAX_MESSAGE_LENGTH);
    } catch (RuntimeException | StackOverflowError | LinkageError broken) {
      // The application may override these methods, and they may throw. The type is still recorded.
    }
    String type = Names.sanitize(chosen.getClass().getName(), MAX_MESSAGE_LENGTH);
    return new Thrown(type, frame, message, route, 1);
  }

  private synchronized void add(Thrown one) {
    boolean fits =
        exceptions.size() < MAX_LOCATIONS || exceptions.containsKey(one.type() + one.frame());
    Thrown kept = fits ? one : new Thrown(OTHER, "", one.message(), one.route(), 1);
    exceptions.merge(
        kept.type() + kept.frame(),
        kept,
        (before, now) ->
            new Thrown(
                now.type(),
                now.frame(),
                now.message(),
                now.route().isEmpty() ? before.route() : now.route(),
                before.count() + 1));
  }

  /**
   * Records that the duration of an event-loop block has grown from {@code fromMillis} (0 for a new
   * block) to {@code toMillis}.
   */
  synchronized void held(String frame, long fromMillis, long toMillis) {
    String place = holds.size() < MAX_LOCATIONS || holds.containsKey(frame) ? frame : OTHER;
    Hold before = holds.getOrDefault(place, new Hold(place, 0, 0, 0));
    holds.put(
        place,
        new Hold(
            place,
            before.count() + (fromMillis == 0 ? 1 : 0),
            before.millis() + toMillis - fromMillis,
            Math.max(before.longestMillis(), toMillis)));
  }

  // Reading

  private OpenCalls openCalls(int index) {
    OpenCalls list = open.get(index);
    return list != null
        ? list
        : open.updateAndGet(index, raced -> raced == null ? new OpenCalls() : raced);
  }

  /** Like every tally, it gets its histogram only once it is used. */
  private Tally connections() {
    return overall.fixed(Evidence.ALL, "").firsts;
  }

  /** The totals since this recorder was made. Needs no event loop. */
  public Evidence evidence() {
    long now = clock.getAsLong();
    for (OpenCalls list :
        IntStream.range(0, open.length()).mapToObj(open::get).filter(Objects::nonNull).toList()) {
      expire(list, now);
      list.waiting(Evidence.OVERDUE_MICROS, now)
          .forEach(call -> countWaiting(call, Tally::countOverdue));
      list.waiting(Evidence.STALLED_MICROS, now)
          .forEach(call -> countWaiting(call, Tally::countStalled));
    }
    List<Tally> all = tallies();
    List<Route> served = report(all.stream());
    List<Route> firsts =
        report(Stream.concat(all.stream().map(tally -> tally.firsts), Stream.of(connections())));
    synchronized (this) {
      return new Evidence(
          Duration.ofNanos(now - started).toMillis(),
          served,
          List.copyOf(exceptions.values()),
          List.copyOf(holds.values()),
          Optional.of(unread.sum()),
          Optional.of(firsts));
    }
  }

  private static List<Route> report(Stream<Tally> tallies) {
    return tallies
        .map(Tally::route)
        .filter(route -> !route.isIdle())
        .sorted(Comparator.comparing(Route::name))
        .toList();
  }

  public Totals totals() {
    long requests = 0;
    long failed = 0;
    for (Tally tally : tallies()) {
      failed += tally.failed();
      requests += tally.requests();
    }
    synchronized (this) {
      return new Totals(requests, failed, uncaught);
    }
  }

  private List<Tally> tallies() {
    List<Tally> all = new ArrayList<>(routes.all());
    all.addAll(addresses.all());
    return all;
  }
}
