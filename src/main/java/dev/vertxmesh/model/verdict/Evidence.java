package dev.vertxmesh.model.verdict;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The traffic statistics of one or more replicas. A replica reports totals since it started; {@link
 * #since} gives the statistics of a period. Every list is bounded, and health probes are left out.
 *
 * @param millis how long the replicas were observed, summed over them
 * @param exceptions grouped by type and frame
 * @param holds the code locations that have blocked an event loop for 100 ms or more
 * @param unread how often client traffic could not be parsed; empty for zero
 * @param firsts the first request of each connection for each route, and under {@link #ALL} the
 *     first request of each connection overall; empty if the replicas do not distinguish
 *     connections
 */
public record Evidence(
    long millis,
    List<Route> routes,
    List<Thrown> exceptions,
    List<Hold> holds,
    Optional<Long> unread,
    Optional<List<Route>> firsts) {

  public static final Evidence NONE = new Evidence(0, List.of(), List.of(), List.of());

  /** The prefix of {@link Route#name} for an event-bus address. */
  public static final String ADDRESS = "address ";

  /** After waiting this long for a response, a request is {@link Route#overdue}. */
  public static final long OVERDUE_MICROS = 1_000_000;

  /** The route name for requests that matched no route. */
  public static final String NOT_FOUND = "(not found)";

  /** The route name for requests for a missing static file. */
  public static final String FILE_NOT_FOUND = "(file not found)";

  /** The route name for the total of all routes and addresses. */
  public static final String ALL = "(all requests)";

  /** After waiting this long for a response, a request is {@link Route#stalled}. */
  public static final long STALLED_MICROS = 10_000_000;

  /** How many requests the first value of {@link Route#warmUp} covers. */
  public static final int FIRST_WARM_UP_STEP = 8;

  /**
   * The requests of one route or address. Each is counted once, when its outcome is known.
   *
   * @param name {@code GET /items/:id}, or {@code address orders.new}
   * @param requests the total count, whatever the outcome
   * @param failed answered with 5xx or a failed reply, or their consumer threw
   * @param rejected answered with 4xx
   * @param dropped their connection or stream was closed before the response began
   * @param unanswered abandoned without a response after 10 seconds or more
   * @param latency the time until the response began or, without a response, until the request was
   *     counted
   * @param overdue requests that were still pending after one second; they are not in {@code
   *     requests} yet
   * @param declared true if the name is a template of the application, rather than a client's path
   * @param denied how many of the rejected ones got 401 or 403; empty for none
   * @param stalled requests that were still pending after 10 seconds; empty for none
   * @param warmUp the mean latency of a replica's first 8, 16, 32 and so on requests, in
   *     microseconds
   */
  public record Route(
      String name,
      long requests,
      long failed,
      long rejected,
      long dropped,
      long unanswered,
      Latencies latency,
      long overdue,
      Optional<Boolean> declared,
      Optional<Long> denied,
      Optional<Long> stalled,
      Optional<List<Long>> warmUp) {

    public Route {
      denied = denied.filter(count -> count > 0);
      stalled = stalled.filter(count -> count > 0);
      warmUp = warmUp.filter(means -> !means.isEmpty()).map(List::copyOf);
    }

    /** Creates a route whose name is not known to be a route template. */
    public Route(
        String name,
        long requests,
        long failed,
        long rejected,
        long dropped,
        long unanswered,
        Latencies latency,
        long overdue) {
      this(
          name,
          requests,
          failed,
          rejected,
          dropped,
          unanswered,
          latency,
          overdue,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }

    /** A route without requests. */
    public static Route idle(String name) {
      return new Route(name, 0, 0, 0, 0, 0, Latencies.NONE, 0);
    }

    public boolean isAddress() {
      return name.startsWith(ADDRESS);
    }

    /** The requests that failed, were dropped or were left unanswered. */
    public long errors() {
      return failed + dropped + unanswered;
    }

    long successes() {
      return requests - errors() - rejected;
    }

    Route plus(Route other, int sign) {
      return new Route(
          name,
          requests + sign * other.requests,
          failed + sign * other.failed,
          rejected + sign * other.rejected,
          dropped + sign * other.dropped,
          unanswered + sign * other.unanswered,
          latency.plus(other.latency, sign),
          overdue + sign * other.overdue,
          declared.or(other::declared),
          sum(denied, other.denied, sign),
          sum(stalled, other.stalled, sign),
          warmUpCost() >= other.warmUpCost() ? warmUp : other.warmUp);
    }

    private long warmUpCost() {
      long sum = 0;
      for (long mean : warmUp.orElse(List.of())) {
        sum += mean;
      }
      return sum;
    }

    /** Whether the route has no completed and no overdue or stalled requests. */
    public boolean isIdle() {
      return requests <= 0 && overdue <= 0 && stalled.isEmpty();
    }

    private Route named(String other) {
      return new Route(
          other,
          requests,
          failed,
          rejected,
          dropped,
          unanswered,
          latency,
          overdue,
          declared,
          denied,
          stalled,
          warmUp);
    }
  }

  /**
   * Exceptions of one type from one place.
   *
   * @param type the name of the class
   * @param frame the application's top frame, as in {@code Cart.total(Cart.java:88)}
   * @param message the shortened message of the latest exception
   * @param route the route or address on which it was last thrown; empty if none is known
   */
  public record Thrown(String type, String frame, String message, String route, long count) {

    /** Returns a summary such as {@code NullPointerException at Cart.total(Cart.java:88)}. */
    public String summary() {
      return type.substring(type.lastIndexOf('.') + 1) + (frame.isEmpty() ? "" : " at " + frame);
    }

    Thrown plus(Thrown other, int sign) {
      return new Thrown(type, frame, message, route, count + sign * other.count);
    }
  }

  /**
   * How often and for how long one code location has blocked an event loop.
   *
   * @param frame the application's top frame
   * @param millis the total duration
   * @param longestMillis the longest since the replica started
   */
  public record Hold(String frame, long count, long millis, long longestMillis) {

    Hold plus(Hold other, int sign) {
      return new Hold(
          frame,
          count + sign * other.count,
          millis + sign * other.millis,
          Math.max(longestMillis, other.longestMillis));
    }
  }

  public Evidence {
    routes = List.copyOf(routes);
    exceptions = List.copyOf(exceptions);
    holds = List.copyOf(holds);
    unread = unread.filter(count -> count > 0);
  }

  /** Creates evidence without unparsed traffic and without per-connection statistics. */
  public Evidence(long millis, List<Route> routes, List<Thrown> exceptions, List<Hold> holds) {
    this(millis, routes, exceptions, holds, Optional.empty(), Optional.empty());
  }

  /** The {@link #firsts}; where connections are not known, each request counts as a connection. */
  List<Route> byConnection() {
    return firsts.orElseGet(() -> Stream.concat(routes.stream(), Stream.of(total())).toList());
  }

  /** How many connections have had their first request. */
  long connections() {
    return byConnection().stream()
        .filter(route -> route.name.equals(ALL))
        .mapToLong(Route::requests)
        .sum();
  }

  private Route total() {
    return routes.stream().reduce(Route.idle(ALL), (sum, route) -> sum.plus(route, 1));
  }

  Evidence withoutConnections() {
    return new Evidence(millis, routes, exceptions, holds);
  }

  /** Whether the name denotes a real route or address, rather than a not-found category. */
  static boolean isRoute(String name) {
    return !name.equals(NOT_FOUND) && !name.equals(FILE_NOT_FOUND);
  }

  long httpRequests() {
    return routes.stream().filter(route -> !route.isAddress()).mapToLong(Route::requests).sum();
  }

  /** Applies one mask to the names of HTTP routes, and another to the messages of exceptions. */
  public Evidence masked(UnaryOperator<String> names, UnaryOperator<String> messages) {
    UnaryOperator<String> rename = name -> name.startsWith(ADDRESS) ? name : names.apply(name);
    UnaryOperator<List<Route>> renamed =
        all ->
            sum(List.of(), all.stream().map(one -> one.named(rename.apply(one.name))).toList(), 1);
    return new Evidence(
        millis,
        renamed.apply(routes),
        exceptions.stream()
            .map(
                one ->
                    new Thrown(
                        one.type,
                        one.frame,
                        messages.apply(one.message),
                        rename.apply(one.route),
                        one.count))
            .toList(),
        holds,
        unread,
        firsts.map(renamed));
  }

  /** Returns the sum of this evidence and {@code other}. */
  public Evidence plus(Evidence other) {
    return combine(other, 1);
  }

  /** Returns the difference from an {@code earlier} sample of the same replica. */
  public Evidence since(Evidence earlier) {
    return combine(earlier, -1);
  }

  private Evidence combine(Evidence other, int sign) {
    return new Evidence(
        millis + sign * other.millis,
        sum(routes, other.routes, sign),
        merge(exceptions, other.exceptions, sign, a -> a.type + a.frame, (a, b) -> a.plus(b, sign))
            .filter(thrown -> thrown.count > 0)
            .toList(),
        merge(holds, other.holds, sign, Hold::frame, (a, b) -> a.plus(b, sign))
            .filter(hold -> hold.count > 0)
            .toList(),
        sum(unread, other.unread, sign),
        firsts.or(other::firsts).map(any -> sum(byConnection(), other.byConnection(), sign)));
  }

  private static Optional<Long> sum(Optional<Long> first, Optional<Long> second, int sign) {
    return second.isEmpty() ? first : Optional.of(first.orElse(0L) + sign * second.get());
  }

  private static List<Route> sum(List<Route> first, List<Route> second, int sign) {
    return merge(first, second, sign, Route::name, (a, b) -> a.plus(b, sign))
        .filter(route -> !route.isIdle())
        .toList();
  }

  private static <T> Stream<T> merge(
      List<T> first, List<T> second, int sign, Function<T, String> key, BiFunction<T, T, T> sum) {
    Map<String, T> all = new LinkedHashMap<>();
    first.forEach(one -> all.put(key.apply(one), one));
    for (T one : second) {
      if (sign > 0 || all.containsKey(key.apply(one))) {
        all.merge(key.apply(one), one, sum);
      }
    }
    return all.values().stream();
  }
}
