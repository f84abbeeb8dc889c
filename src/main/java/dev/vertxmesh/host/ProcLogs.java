package dev.vertxmesh.host;

import dev.vertxmesh.host.service.ExitHistory;
import dev.vertxmesh.host.state.LaunchedProc;
import dev.vertxmesh.host.state.ProcPlan;
import dev.vertxmesh.host.state.Procs;
import dev.vertxmesh.model.Exit;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.Exits;
import dev.vertxmesh.protocol.HostMessages.ListExits;
import dev.vertxmesh.protocol.HostMessages.LogPart;
import dev.vertxmesh.protocol.HostMessages.LogStream;
import dev.vertxmesh.protocol.HostMessages.ReadLog;
import dev.vertxmesh.protocol.HostMessages.ReplicaExit;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.runtime.PeriodicTask;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.process.LaunchedProcess;
import dev.vertxmesh.runtime.process.UserDirectory;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the logs of the procs on request, and keeps them within their limits. A log may exceed its
 * limit by what a proc writes between two rounds. Files are touched on worker threads, one call
 * after another.
 */
final class ProcLogs {

  /** The file name suffix of a rotated copy. */
  static final String COPY = ".1";

  private static final Logger LOG = LoggerFactory.getLogger(ProcLogs.class);
  private static final int MAX_CAUSE_LENGTH = 2000;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final Vertx vertx;
  private final Procs procs;
  private final Folder folder;
  private final PeriodicTask rounds;
  private final ExitHistory history;
  private Future<?> lastHistoryTask = Future.succeededFuture();
  private boolean busy;

  /** The logs are in {@code directory}, and the history of exits is in {@code exits}. */
  ProcLogs(Vertx vertx, Procs procs, Path directory, Path exits, Settings settings) {
    this.vertx = vertx;
    this.procs = procs;
    this.folder =
        new Folder(
            directory,
            settings.get(MeshSettings.HOST_LOG_LIMIT),
            settings.get(MeshSettings.HOST_LOG_RETENTION));
    this.history = new ExitHistory(exits, folder);
    this.rounds = new PeriodicTask(Scheduler.of(vertx), () -> INTERVAL, (due, now) -> round());
  }

  void start() {
    Set<String> adopted = procs.live().stream().map(LaunchedProc::id).collect(Collectors.toSet());
    keep(() -> history.open(adopted));
    rounds.start();
  }

  /** Records the start of a proc and later its exit, if it is a replica of a service. */
  void onLaunch(LaunchedProc proc) {
    ProcPlan plan = proc.plan();
    if (plan.request().service().isEmpty()) {
      return;
    }
    Instant start = proc.process().orElseThrow().startedAt().truncatedTo(ChronoUnit.MILLIS);
    String service = ServiceMessages.serviceOf(plan.mesh());
    String jar = String.join(", ", plan.request().classPath());
    ReplicaExit replica =
        new ReplicaExit(
            proc.id(), service, plan.rank(), procs.host(), jar, start, start, false, "");
    keep(() -> history.started(replica));
    proc.gone().onComplete(gone -> onExit(proc, replica));
  }

  private void onExit(LaunchedProc proc, ReplicaExit replica) {
    ResourceState state = proc.state().state();
    // A proc whose verticle has failed is stopped by its controller, and then exits with 1.
    boolean verticleFailed =
        proc.replica().isEmpty()
            && proc.stopReason().isPresent()
            && state.event().flatMap(end -> end.cause().exit()).equals(Optional.of(new Exit(1)));
    String cause = proc.reason();
    ReplicaExit exit =
        replica.ended(
            Instant.now().truncatedTo(ChronoUnit.MILLIS),
            verticleFailed || proc.stopReason().isEmpty() || state.status().isFailure(),
            LogText.truncate(
                (verticleFailed ? "its verticle failed, and " : "") + cause, MAX_CAUSE_LENGTH));
    keep(() -> history.exited(exit));
  }

  Future<Exits> onListExits(ListExits request) {
    return enqueue(() -> new Exits(history.of(request.service())));
  }

  /** Completes once the exits so far are stored. */
  Future<?> stored() {
    return lastHistoryTask.otherwiseEmpty();
  }

  private interface Write {
    void run() throws IOException;
  }

  private void keep(Write write) {
    enqueue(
            () -> {
              write.run();
              return null;
            })
        .onFailure(
            failure -> LOG.warn("cannot store the history of exits: {}", failure.toString()));
  }

  /** Queues a call to the exit history, which has its own queue because it waits for the disk. */
  private <T> Future<T> enqueue(Callable<T> call) {
    Future<T> result = lastHistoryTask.transform(done -> Blocking.run(vertx, call));
    lastHistoryTask = result;
    return result;
  }

  void stop() {
    rounds.stop();
  }

  private void round() {
    if (!busy) {
      busy = true;
      Blocking.inOrder(vertx, folder::procs)
          .compose(this::rotate)
          .onFailure(failure -> LOG.warn("the logs of the procs were not rotated", failure))
          .onComplete(done -> busy = false);
    }
  }

  /** Treats a proc that has a log but is not running as exited. */
  private Future<Void> rotate(Set<String> withLog) {
    List<LaunchedProc> live = procs.live();
    List<LaunchedProcess> running = live.stream().flatMap(proc -> proc.process().stream()).toList();
    Set<String> ended = new TreeSet<>(withLog);
    ended.removeAll(live.stream().map(LaunchedProc::id).collect(Collectors.toSet()));
    return Blocking.inOrder(
        vertx,
        () -> {
          running.forEach(LaunchedProcess::touchFiles);
          folder.rotateLogs(withLog);
          folder.forget(ended);
          return null;
        });
  }

  Future<LogPart> onReadLog(ReadLog request) {
    Optional<LaunchedProc> proc = procs.find(request.proc());
    boolean live = proc.filter(known -> !known.isGone()).isPresent();
    return Blocking.inOrder(vertx, () -> folder.read(request, live))
        .compose(
            found ->
                found.isPresent() || live
                    ? Future.succeededFuture(found)
                    : enqueue(() -> history.tail(request.proc(), request.stream()))
                        .map(kept -> kept.map(text -> part(text, request))))
        .map(
            found -> {
              if (found.isEmpty() && proc.isEmpty()) {
                throw ErrorCode.NOT_FOUND.because(
                    "host " + procs.host() + " has no log of a proc '" + request.proc() + "'");
              }
              return found.orElseGet(() -> new LogPart("", 0, 0, live));
            });
  }

  /** Returns the saved tail of a deleted log as a single part. */
  private static LogPart part(String text, ReadLog request) {
    long end = Math.max(request.from(), text.getBytes(StandardCharsets.UTF_8).length);
    return new LogPart(request.previous() || request.from() > 0 ? "" : text, end, end, false);
  }

  /**
   * The logs of the procs of one host: {@code <proc>.out} and {@code <proc>.err}, the older copy of
   * each with {@code .1}, and the JVM crash report {@code <proc>.hs_err.log}. No other host writes
   * to this folder. Every call blocks.
   */
  static final class Folder implements ExitHistory.Logs {

    /** The suffixes of a proc's files. Rotated copies come before their originals. */
    private static final List<String> SUFFIXES =
        List.of(".out" + COPY, ".err" + COPY, ".out", ".err", ".hs_err.log");

    private final Path folder;
    private final long limit;
    private final int retention;
    private final Map<Path, LogFile> files = new ConcurrentHashMap<>();

    /** Rotates logs at {@code limit} bytes, and keeps those of {@code retention} exited procs. */
    Folder(Path folder, long limit, int retention) {
      this.folder = folder;
      this.limit = limit;
      this.retention = retention;
    }

    Set<String> procs() throws IOException {
      return UserDirectory.list(folder).stream()
          .flatMap(file -> proc(file.getFileName().toString()).stream())
          .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Optional<String> proc(String file) {
      return SUFFIXES.stream()
          .filter(file::endsWith)
          .findFirst()
          .map(suffix -> file.substring(0, file.length() - suffix.length()));
    }

    void rotateLogs(Set<String> procs) {
      for (String proc : procs) {
        for (LogStream stream : LogStream.values()) {
          try {
            file(proc, stream).mark(Ticker.sinceBoot().now());
            if (file(proc, stream).rotate(limit)) {
              LOG.debug("the log {} of {} was rotated at {} bytes", stream, proc, limit);
            }
          } catch (IOException failure) {
            LOG.warn("the log {} of {} could not be rotated", stream, proc, failure);
          }
        }
      }
    }

    /** Deletes the logs of all but the most recent of these exited procs. */
    void forget(Set<String> ended) {
      ended.stream()
          .sorted(Comparator.comparing(this::lastWrite).reversed())
          .skip(retention)
          .forEach(this::delete);
    }

    @Override
    public String tail(String proc, LogStream stream) throws IOException {
      return read(new ReadLog(proc, stream, false, ReadLog.TAIL, ExitHistory.TAIL_BYTES), false)
          .map(LogPart::text)
          .orElse("");
    }

    @Override
    public long lastWrite(String proc) {
      return SUFFIXES.stream()
          .mapToLong(suffix -> folder.resolve(proc + suffix).toFile().lastModified())
          .max()
          .orElse(0);
    }

    private void delete(String proc) {
      for (String suffix : SUFFIXES) {
        Path file = folder.resolve(proc + suffix);
        try {
          Files.deleteIfExists(file);
          files.remove(file);
        } catch (IOException failure) {
          LOG.warn("{} could not be deleted", file, failure);
        }
      }
    }

    /** Reads the requested part of a log; empty if the proc has no log. */
    Optional<LogPart> read(ReadLog request, boolean live) throws IOException {
      LogFile file = file(request.proc(), request.stream());
      if (!file.exists()) {
        files.remove(path(request.proc(), request.stream()));
        return Optional.empty();
      }
      long from =
          request.since().isPresent() && request.from() == ReadLog.TAIL && !request.previous()
              ? file.after(
                  Ticker.sinceBoot().now().minus(request.since().get()), request.mostBytes())
              : request.from();
      return Optional.of(file.read(request.previous(), from, request.mostBytes(), live));
    }

    /** Caches one instance per file, because it tracks the position across rotations. */
    private LogFile file(String proc, LogStream stream) {
      return files.computeIfAbsent(path(proc, stream), LogFile::new);
    }

    private Path path(String proc, LogStream stream) {
      return folder.resolve(proc + "." + stream.name().toLowerCase(Locale.ROOT));
    }
  }
}
