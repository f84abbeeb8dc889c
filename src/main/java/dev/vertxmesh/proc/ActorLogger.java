package dev.vertxmesh.proc;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.ExceptionInfo;
import dev.vertxmesh.model.GuardedThrowables;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.OfferKind;
import io.vertx.core.Context;
import java.time.Duration;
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
 * one by one. Thread-safe.
 */
final class ActorLogger {

  private static final Logger LOG = StderrLogging.logger(ActorLogger.class);
  private static final Duration SUMMARY_INTERVAL = Duration.ofSeconds(10);
  private static final int ENTRIES_PER_LOCATION = 3;
  private static final int MAX_LOCATIONS = 20;
  private static final Cause CLEANUP = Stop.requested(StopMesh.NODE_SHUTDOWN);

  private final Context agent;
  private final Map<String, Burst> burstsByMesh = new HashMap<>();

  private record Location(String type, List<String> stack) {}

  private record Entry(
      boolean inApplication,
      String headline,
      Cause cause,
      Throwable thrown,
      Supplier<Throwable> masked) {

    Location location() {
      ExceptionInfo root = cause.thrown().orElseThrow().root();
      return new Location(root.type(), root.stack());
    }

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
        LOG.atLevel(level).log("{}, at {}", text, location().stack());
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
      Location location = entry.location();
      int before = logged.getOrDefault(location, 0);
      if (before < ENTRIES_PER_LOCATION && logged.size() < MAX_LOCATIONS) {
        logged.put(location, before + 1);
        return true;
      }
      omitted++;
      latest = entry;
      return false;
    }
  }

  ActorLogger(Context agent) {
    this.agent = agent;
  }

  synchronized void started(Spawn spawn, Ranks ranks) {
    if (ranks.isEmpty()) {
      return;
    }
    Burst burst = burstsByMesh.get(spawn.request().mesh());
    if (burst != null && burst.omitted > 0) {
      burst.omittedStarts += ranks.size();
    } else if (offerKind(spawn).isPresent()) {
      LOG.info("{} has started", name(spawn, ranks));
    }
  }

  /** Logs the stop of an application's own verticles. For other actors, their controller does. */
  void stopped(Spawn spawn, Ranks ranks, Cause cause) {
    if (offerKind(spawn).isPresent()) {
      String reason = cause.equals(CLEANUP) ? "it is undeployed" : cause.message();
      LOG.info("{} has stopped ({})", name(spawn, ranks), LogText.escape(reason));
    }
  }

  void failed(Spawn spawn, int rank, Cause cause, Throwable thrown) {
    boolean starting = cause.learned() == Cause.DetectedBy.START;
    log(spawn, rank, starting ? " has failed to start" : " has failed", cause, thrown);
  }

  void threw(Spawn spawn, int rank, Cause cause, Throwable thrown) {
    log(spawn, rank, " continues after an uncaught exception", cause, thrown);
  }

  void threwAfterStop(Spawn spawn, int rank, Cause cause, Throwable thrown) {
    log(spawn, rank, " has thrown an uncaught exception after its stop", cause, thrown);
  }

  void failedCall(Spawn spawn, int rank, String method, Cause cause, Throwable failure) {
    log(spawn, rank, " has failed a call of " + method, cause, failure);
  }

  private void log(Spawn spawn, int rank, String outcome, Cause cause, Throwable thrown) {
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
    if (admits(spawn.request().mesh(), entry)) {
      entry.write("");
    }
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
    burst.omitted = 0;
    burst.omittedStarts = 0;
    summarizeLater(mesh);
  }

  /** The name by which the author knows these ranks. */
  static String name(Spawn spawn, Ranks ranks) {
    if (spawn.hasKeys()) {
      return spawn.name(ranks);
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
