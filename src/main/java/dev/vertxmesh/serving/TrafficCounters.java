package dev.vertxmesh.serving;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts requests and failures by route or address, in bounded memory. Safe from any thread. */
public final class TrafficCounters {

  /** So many names are told apart; the rest is {@link #OTHER}. */
  public static final int MAX_NAMES = 100;

  public static final String OTHER = "(other)";

  /** The requests for unknown paths, which would otherwise use up the names. */
  public static final String NOT_FOUND = "(not found)";

  private static final int MAX_NAME_LENGTH = 100;
  private static final int STATUS_NOT_FOUND = 404;
  private static final int FIRST_SERVER_ERROR = 500;

  /** From this length on, a path segment with a digit is taken for an identifier. */
  private static final int TOKEN_LENGTH = 16;

  private final Map<String, Counter> counters = new ConcurrentHashMap<>();

  /** The traffic of one name since counting began. */
  public record Total(String name, long requests, long failures) {}

  private record Counter(LongAdder requests, LongAdder failures) {}

  public void countRequest(String name) {
    counter(name).requests().increment();
  }

  /** Counts the failure of a request that is counted already. */
  public void countFailure(String name) {
    counter(name).failures().increment();
  }

  /**
   * Counts an HTTP request, and a 5xx as its failure.
   *
   * @param template the route that handled it, such as {@code /orders/:id}; null if unknown
   * @param status 0 if it got no response
   */
  public void countResponse(String method, String uri, String template, int status) {
    String name = template == null ? route(method, uri) : method + ' ' + template;
    boolean unknown = status == STATUS_NOT_FOUND && template == null && !counters.containsKey(name);
    Counter counter = counter(unknown ? NOT_FOUND : name);
    counter.requests().increment();
    if (status >= FIRST_SERVER_ERROR) {
      counter.failures().increment();
    }
  }

  /** The method and the path without its query, with {@code :id} for numbers and long tokens. */
  private static String route(String method, String uri) {
    int query = uri.indexOf('?');
    int end = query < 0 ? uri.length() : query;
    StringBuilder name = new StringBuilder(method.length() + end + 1).append(method).append(' ');
    int start = 0;
    int digits = 0;
    for (int at = 0; at <= end; at++) {
      char next = at < end ? uri.charAt(at) : '/';
      if (next == '/') {
        int length = at - start;
        if (digits > 0 && (digits == length || length >= TOKEN_LENGTH)) {
          name.append(":id");
        } else {
          name.append(uri, start, at);
        }
        if (at < end) {
          name.append('/');
        }
        start = at + 1;
        digits = 0;
      } else if (next >= '0' && next <= '9') {
        digits++;
      }
    }
    return name.toString();
  }

  private Counter counter(String fullName) {
    String name = shortened(fullName);
    Counter known = counters.get(name);
    return known != null
        ? known
        : counters.computeIfAbsent(
            counters.size() < MAX_NAMES ? name : OTHER,
            fresh -> new Counter(new LongAdder(), new LongAdder()));
  }

  /** A name as it is reported. */
  public static String shortened(String name) {
    return name.length() > MAX_NAME_LENGTH ? name.substring(0, MAX_NAME_LENGTH) : name;
  }

  /** The totals, by name. */
  public List<Total> snapshot() {
    return counters.entrySet().stream()
        .map(
            entry -> {
              long failures = entry.getValue().failures().sum();
              return new Total(entry.getKey(), entry.getValue().requests().sum(), failures);
            })
        .sorted(Comparator.comparing(Total::name))
        .toList();
  }
}
