package dev.vertxmesh.proc;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.GuardedThrowables;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.LocalOutage.Verdict;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.OfferKind;
import io.vertx.core.Context;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs what happens to the actors of one agent, for the author of those verticles. A client can
 * repeat bad input at any rate, so the exceptions of a burst are counted instead of being logged
 * one by one. So are those of an {@link LocalOutage}. Thread-safe.
 */
final class ActorLogger {

  private static final Logger LOG = StderrLogging.logger(ActorLogger.class);
  private static final Duration SUMMARY_INTERVAL = Duration.ofSeconds(10);
  private static final int ENTRIES_PER_LOCATION = 3;
  private static final int MAX_LOCATIONS = 20;
  private static final Cause CLEANUP = Stop.requested(StopMesh.NODE_SHUTDOWN);

  private final Context agent;
  private final Map<String, Burst> burstsByMesh = new HashMap<>();
  private Optional<LocalOutage> outage = Optional.empty();

  private record Location(String type, List<String> stack) {
    static Location of(Cause cause) {
      ExceptionInfo root = cause.thrown().orElseThrow().root();
      return new Location(root.type(), root.stack());
    }
  }

  private record Entry(
      boolean inApplication,
      String headline,
      Cause cause,
      Throwable thrown,
      Supplier<Throwable> masked) {

    void write(String remark) {
      String text = headline + remark + ": " + LogText.escape(cause.message());
      // Plain Vert.x logs an error, on which the alerts of an application may depend.
      Level level = inApplication ? Level.ERROR : Level.WARN;
      if (GuardedThrowables.isPrintable(thrown)) {
        // The log of a proc is read by its last lines, which a whole stack trace would fill.
        LOG.atLevel(level)
            .setCause(inApplication ? masked.get() : new ShortTrace(thrown))
            .log(text);
      } else {
        LOG.atLevel(level).log("{}, at {}", text, Location.of(cause).stack());
      }
    }
  }

  /**
   * The recent exceptions of a mesh. It lasts until an interval passes in which none is omitted.
   */
  private static final class Burst {
    private final Map<Location, Integer> logged = new HashMap<>();
    private int omitted;
    private int omittedStarts;
    private Entry latest;

    boolean admits(Entry entry) {
      Location location = Location.of(entry.cause());
      int before = logged.getOrDefault(location, 0);
      if (before < ENTRIES_PER_LOCATION && logged.size() < MAX_LOCATIONS) {
        logged.put(location, before + 1);
        return true;
      }
      omitted++;
      latest = entry;
      return false;
    }

    void reset() {
      omitted = 0;
      omittedStarts = 0;
    }
  }

  ActorLogger(Context agent) {
    this.agent = agent;
  }

  synchronized void started(Spawn spawn, Ranks ranks) {
    if (ranks.isEmpty() || recovered(spawn, ranks)) {
      return;
    }
    Burst burst = burstsByMesh.get(spawn.request().mesh());
    if (burst != null && burst.omitted > 0) {
      burst.omittedStarts += ranks.size();
    } else if (offerKind(spawn).isPresent()) {
      routine("start", spawn, () -> name(spawn, ranks) + " has started");
    }
  }

  /** Notes that ranks work, and returns whether an outage covers that. */
  synchronized boolean recovered(Spawn spawn, Ranks ranks) {
    return outage.isPresent() && outage.get().onRecovered(spawn.request().mesh(), ranks);
  }

  /** Logs the stop of an application's own verticles. For other actors, their controller does. */
  void stopped(Spawn spawn, Ranks ranks, Cause cause) {
    if (offerKind(spawn).isPresent()) {
      String reason = cause.equals(CLEANUP) ? "it is undeployed" : cause.message();
      routine(
          "stop",
          spawn,
          () -> name(spawn, ranks) + " has stopped (" + LogText.escape(reason) + ")");
    }
  }

  /** Failures give each key a spawn of its own, and move any verticle between JVMs. */
  private void routine(String kind, Spawn spawn, Supplier<String> line) {
    if (spawn.hasKeys() || spawn.hasShards()) {
      LineLimiter.of(agent.owner()).log(kind + " " + spawn.request().mesh(), LOG.atInfo(), line);
    } else if (isInOutage()) {
      LineLimiter.of(agent.owner()).log(kind, LOG.atInfo(), line);
    } else {
      LOG.info("{}", line.get());
    }
  }

  synchronized boolean isInOutage() {
    return outage.filter(LocalOutage::hasBegun).isPresent();
  }

  /** Logs {@code text} after the name of the ranks, unless warnings of that kind are frequent. */
  void warn(String kind, Spawn spawn, Ranks ranks, String text) {
    LineLimiter.of(agent.owner()).log(kind, LOG.atWarn(), () -> name(spawn, ranks) + text);
  }

  void failed(Spawn spawn, int rank, Cause cause, Throwable thrown) {
    boolean starting = cause.learned() == Cause.DetectedBy.START;
    log(spawn, rank, starting ? " has failed to start" : " has failed", true, cause, thrown);
  }

  void threw(Spawn spawn, int rank, Cause cause, Throwable thrown) {
    log(spawn, rank, " continues after an uncaught exception", false, cause, thrown);
  }

  void threwAfterStop(Spawn spawn, int rank, Cause cause, Throwable thrown) {
    log(spawn, rank, " has thrown an uncaught exception after its stop", false, cause, thrown);
  }

  void failedCall(Spawn spawn, int rank, String method, Cause cause, Throwable failure) {
    log(spawn, rank, " has failed a call of " + method, false, cause, failure);
  }

  void entityThrew(
      Spawn spawn, int shard, String id, String outcome, Cause cause, Throwable thrown) {
    String name = spawn.request().mesh() + "[" + LogText.escape(id) + "]";
    Entry entry = new Entry(true, name + outcome, cause, thrown, () -> thrown);
    if (admits(spawn.request().mesh(), entry)) {
      entry.write("");
    }
  }

  /** Notes a failed run of a job, which logs it itself. Returns whether it should. */
  boolean failedRun(Spawn spawn, int rank, Cause cause) {
    return note(spawn, rank, true, cause) != Verdict.COUNTED;
  }

  private void log(
      Spawn spawn, int rank, String outcome, boolean down, Cause cause, Throwable thrown) {
    Verdict verdict = note(spawn, rank, down, cause);
    if (verdict == Verdict.COUNTED) {
      return;
    }
    Supplier<Throwable> masked =
        () ->
            spawn.hasKeys()
                ? MaskedException.of(thrown, spawn.keys().entry(rank).secrets())
                : thrown;
    Entry entry =
        new Entry(
            offerKind(spawn).isPresent(),
            name(spawn, Ranks.of(rank)) + outcome,
            cause,
            thrown,
            masked);
    if (verdict == Verdict.NEW_CAUSE || admits(spawn.request().mesh(), entry)) {
      entry.write("");
    }
  }

  private synchronized Verdict note(Spawn spawn, int rank, boolean down, Cause cause) {
    if (outage.isEmpty()) {
      outage = Optional.of(new LocalOutage(Instant.now(), System::nanoTime));
      agent.runOnContext(turn -> watchOutage());
    }
    String mesh = spawn.request().mesh();
    // Hundreds of singletons may share one cause, but the keys of another name have their own.
    Object origin = List.of(spawn.isSingleton() ? "" : mesh, Location.of(cause));
    boolean hadBegun = isInOutage();
    Verdict verdict = outage.get().onException(mesh, rank, down, origin, cause);
    if (!hadBegun && isInOutage()) {
      LOG.warn(LocalOutage.BEGINNING);
      // The outage has counted what they have omitted.
      burstsByMesh.values().forEach(Burst::reset);
    }
    return verdict;
  }

  private void watchOutage() {
    agent.owner().setTimer(LocalOutage.TICK.toMillis(), timer -> onTick());
  }

  private synchronized void onTick() {
    LocalOutage watched = outage.orElseThrow();
    watched.onTick().ifPresent(summary -> LOG.warn("{}", summary));
    if (!watched.isOver()) {
      watchOutage();
      return;
    }
    if (watched.hasBegun()) {
      LOG.info("{}", watched.end());
    }
    outage = Optional.empty();
  }

  private synchronized boolean admits(String mesh, Entry entry) {
    if (!burstsByMesh.containsKey(mesh)) {
      burstsByMesh.put(mesh, new Burst());
      agent.runOnContext(turn -> summarizeLater(mesh));
    }
    return burstsByMesh.get(mesh).admits(entry);
  }

  private void summarizeLater(String mesh) {
    agent.owner().setTimer(SUMMARY_INTERVAL.toMillis(), timer -> summarize(mesh));
  }

  private synchronized void summarize(String mesh) {
    Burst burst = burstsByMesh.get(mesh);
    if (burst.omitted == 0) {
      burstsByMesh.remove(mesh);
      return;
    }
    burst.latest.write(
        " (further exceptions in %s s: %s, restarts: %s)"
            .formatted(SUMMARY_INTERVAL.toSeconds(), burst.omitted, burst.omittedStarts));
    burst.reset();
    summarizeLater(mesh);
  }

  /** The name by which the author knows these ranks. */
  static String name(Spawn spawn, Ranks ranks) {
    if (spawn.hasKeys()) {
      return spawn.name(ranks);
    }
    if (spawn.hasShards()) {
      return spawn.request().mesh()
          + (ranks.size() == 1 ? "[shard " + ranks + "]" : "[" + ranks.size() + " shards]");
    }
    String which = spawn.request().extent().ranks() == 1 ? "" : "[" + ranks + "]";
    return offerKind(spawn)
        .map(kind -> kind.offeredName(spawn.request().mesh()) + which)
        .orElseGet(() -> spawn.name(ranks));
  }

  private static Optional<OfferKind> offerKind(Spawn spawn) {
    return OfferKind.of(spawn.request().type());
  }
}
