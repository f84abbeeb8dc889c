package dev.vertxmesh;

import dev.vertxmesh.application.client.MeshClient;
import dev.vertxmesh.application.client.MeshClient.Request;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.HostRecord;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;

/**
 * Reads the stdout and stderr of one proc, from any node. The log is stored on the proc's host,
 * which keeps those of the last {@code mesh.host.log-retention} exited procs. A log is rotated at
 * {@code mesh.host.log-limit} bytes, and one older copy is kept.
 *
 * <pre>{@code
 * scores.logs(2).tail(LogStream.ERR, 20).onSuccess(lines -> lines.forEach(System.out::println));
 * }</pre>
 *
 * <p>Every call fails with a {@link MeshException} if no host has the log: it was deleted, its host
 * has left, or the proc is external. Each message carries at most 256 KiB.
 */
public final class LogReader {

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

  private final MeshClient client;
  private final String proc;
  private final Optional<Duration> since;
  private final boolean masked;
  private volatile Optional<String> host = Optional.empty();

  LogReader(MeshClient client, String proc) {
    this(client, proc, Optional.empty(), false);
  }

  private LogReader(MeshClient client, String proc, Optional<Duration> since, boolean masked) {
    this.client = client;
    this.proc = proc;
    this.since = since;
    this.masked = masked;
  }

  /**
   * Returns a reader that leaves out lines older than {@code age}. Hosts know the age of a line
   * only roughly, so some older ones may remain.
   */
  public LogReader since(Duration age) {
    return new LogReader(client, proc, Optional.of(age), masked);
  }

  /**
   * Returns a reader that masks the secrets of the proc's service. Its calls fail once the host has
   * forgotten the proc.
   */
  public LogReader masked() {
    return new LogReader(client, proc, since, true);
  }

  /** The id of the proc. */
  public String proc() {
    return proc;
  }

  /**
   * Returns the last lines, oldest first, including those from just before a rotation.
   *
   * @param lines the maximum number; only the last 256 KiB are read
   */
  public Future<List<String>> tail(LogStream stream, int lines) {
    return last(stream, false, lines);
  }

  /**
   * The last lines of the older copy, as {@link #tail(LogStream, int)}; none if there is no copy.
   */
  public Future<List<String>> previous(LogStream stream, int lines) {
    return last(stream, true, lines);
  }

  /**
   * Calls {@code handler} with each of the last lines and then with each new line, in order, on the
   * current context. Its exceptions go to that context's exception handler. The host is polled
   * twice a second.
   *
   * @param lines how many existing lines to begin with, as in {@link #tail(LogStream, int)}
   */
  public LogFollowing follow(LogStream stream, int lines, Handler<String> handler) {
    requireLines(0, lines);
    LogFollowing following =
        new LogFollowing(
            client.vertx(), from -> client.call(() -> read(request(stream, false, from))), handler);
    following.read(existing -> LineSplitter.last(lines, existing));
    return following;
  }

  private ReadLog request(LogStream stream, boolean previous, long from) {
    ReadLog request =
        new ReadLog(proc, stream.toProtocol(), previous, from, ReadLog.MOST_BYTES, since);
    return masked ? request.withMasking() : request;
  }

  private Future<List<String>> last(LogStream stream, boolean previous, int lines) {
    return client.call(
        () -> {
          requireLines(1, lines);
          return read(request(stream, previous, ReadLog.TAIL))
              .map(
                  part -> {
                    LineSplitter splitter = new LineSplitter();
                    List<String> all = new ArrayList<>(splitter.add(part.text()));
                    all.addAll(splitter.end());
                    return LineSplitter.last(lines, all);
                  });
        });
  }

  private static void requireLines(int min, int lines) {
    if (lines < min) {
      throw new IllegalArgumentException(
          "asked for " + lines + " lines of a log: ask for at least " + min);
    }
  }

  /** Reads from the proc's host, or asks every host if the registry no longer lists the proc. */
  private Future<LogPart> read(ReadLog request) {
    if (host.isPresent()) {
      return read(host.get(), request);
    }
    return client
        .registry()
        .procs()
        .get(proc)
        .compose(
            found -> {
              if (found.isEmpty()) {
                return client
                    .registry()
                    .hosts()
                    .list()
                    .map(HostRecord::withoutApplications)
                    .compose(all -> readAnywhere(all, request));
              }
              if (found.get().host().isEmpty()) {
                throw new MeshException(
                    "no host has the log of proc '"
                        + proc
                        + "', because no host started it: see the output of its JVM");
              }
              return read(found.get().host(), request);
            });
  }

  private Future<LogPart> read(String name, ReadLog request) {
    String errorPrefix = "the log of proc '" + proc + "', host " + name;
    return client
        .askHost(
            name, new Request<>(errorPrefix, Action.READ_LOG, request, LogPart.class, READ_TIMEOUT))
        .onSuccess(part -> host = Optional.of(name));
  }

  private Future<LogPart> readAnywhere(List<HostRecord> hosts, ReadLog request) {
    List<Future<LogPart>> replies = hosts.stream().map(one -> read(one.name(), request)).toList();
    return Future.join(replies)
        .transform(
            done ->
                replies.stream()
                    .filter(Future::succeeded)
                    .findFirst()
                    .orElseGet(() -> Future.failedFuture(notFound(replies))));
  }

  private MeshException notFound(List<Future<LogPart>> replies) {
    Throwable reason =
        replies.stream()
            .map(Future::cause)
            .filter(cause -> !ErrorCode.NOT_FOUND.matches(cause.getCause()))
            .findFirst()
            .orElseGet(() -> ErrorCode.NOT_FOUND.because("no host of the cluster has it"));
    return new MeshException(
        ("no host has a log of proc '%s': it exited long ago, its host has left, or it never"
                + " existed; asked %s hosts: %s")
            .formatted(proc, replies.size(), reason.getMessage()),
        reason);
  }

  /** Follows a log until its proc exits or {@link #cancel} is called. */
  public static final class LogFollowing {

    private static final long POLL_INTERVAL_MS = 500;

    private final Vertx vertx;
    private final Context context;
    private final LongFunction<Future<LogPart>> source;
    private final Handler<String> handler;
    private final LineSplitter lines = new LineSplitter();
    private final Promise<Void> ended = Promise.promise();
    private long from = ReadLog.TAIL;
    private long timer = -1;

    LogFollowing(Vertx vertx, LongFunction<Future<LogPart>> source, Handler<String> handler) {
      this.vertx = vertx;
      this.context = vertx.getOrCreateContext();
      this.source = source;
      this.handler = handler;
    }

    /**
     * Returns a future that completes once the proc has exited and its whole log was read, or after
     * {@link #cancel}. It fails if the host has left the cluster or deleted the log.
     */
    public Future<Void> ended() {
      return ended.future();
    }

    /** Stops calling the handler. */
    public void cancel() {
      ended.tryComplete();
      context.runOnContext(now -> vertx.cancelTimer(timer));
    }

    /** Reads the next part, and passes the {@code wanted} lines to the handler. */
    void read(UnaryOperator<List<String>> wanted) {
      context.runOnContext(
          now ->
              source
                  .apply(from)
                  .onFailure(failure -> readAgain(failure, wanted))
                  .onSuccess(part -> context.runOnContext(here -> onPart(part, wanted))));
    }

    /** Retries after a timeout: the host may have been frozen, or waiting for a frozen one. */
    private void readAgain(Throwable failure, UnaryOperator<List<String>> wanted) {
      if (!ReplyFailures.isTimeout(failure.getCause())) {
        ended.tryFail(failure);
      } else if (!ended.future().isComplete()) {
        read(wanted);
      }
    }

    private void onPart(LogPart part, UnaryOperator<List<String>> wanted) {
      from = part.next();
      handle(wanted.apply(lines.add(part.text())));
      if (part.isLast()) {
        handle(lines.end());
        ended.tryComplete();
      }
      if (ended.future().isComplete()) {
        return;
      }
      if (part.next() < part.end()) {
        read(UnaryOperator.identity());
      } else {
        timer = vertx.setTimer(POLL_INTERVAL_MS, due -> read(UnaryOperator.identity()));
      }
    }

    private void handle(List<String> batch) {
      for (String line : batch) {
        if (!ended.future().isComplete()) {
          Contexts.dispatch(context, () -> handler.handle(line));
        }
      }
    }
  }

  /** Splits text that arrives in chunks into lines. */
  static final class LineSplitter {

    private final StringBuilder partialLine = new StringBuilder();

    /** The lines that {@code part} completes. */
    List<String> add(String part) {
      List<String> lines = new ArrayList<>();
      int from = 0;
      for (int at = part.indexOf('\n'); at >= 0; at = part.indexOf('\n', from)) {
        lines.add(line(partialLine.append(part, from, at)));
        partialLine.setLength(0);
        from = at + 1;
      }
      partialLine.append(part, from, part.length());
      return lines;
    }

    /** Returns the last line, if it is incomplete. */
    List<String> end() {
      List<String> last = partialLine.isEmpty() ? List.of() : List.of(line(partialLine));
      partialLine.setLength(0);
      return last;
    }

    private static String line(StringBuilder text) {
      int length = text.length();
      return length > 0 && text.charAt(length - 1) == '\r'
          ? text.substring(0, length - 1)
          : text.toString();
    }

    /** At most {@code count} of the last lines. */
    static List<String> last(int count, List<String> lines) {
      return List.copyOf(lines.subList(Math.max(0, lines.size() - count), lines.size()));
    }
  }
}
