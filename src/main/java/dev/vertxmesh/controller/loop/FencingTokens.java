package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.registry.TokenCeiling.Block;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.AsyncResult;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps the fencing tokens of a mesh above those that its record does not show. JVMs that this one
 * has never met may have run a mesh of that name, and so may a host with an outdated disk.
 *
 * <p>With an arbiter, each token comes from a block that was reserved there in the current tenure.
 * Without one, tokens follow the clock in microseconds, as the first token of any mesh does.
 */
final class FencingTokens {

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);
  private static final String WAITING = "it waits for a fencing token from the arbiter";

  /** How far tokens may lag behind the clock, so that quick restarts need no write: one second. */
  private static final long MAX_LAG = SpawnActors.fencingToken(1_000, 0);

  private final CurrentMesh mesh;
  private final ControllerContext scope;
  private final Runnable onReserved;
  private Optional<Block> block = Optional.empty();
  private String waitReason = WAITING;
  private long retryTimer = Scheduler.NO_TIMER;
  private boolean reserving;
  private boolean closed;

  FencingTokens(CurrentMesh mesh, Runnable onReserved) {
    this.mesh = mesh;
    this.scope = mesh.scope();
    this.onReserved = onReserved;
  }

  private Optional<TokenCeiling> ceiling() {
    return scope.quorum().tokenCeiling();
  }

  private long last() {
    return SpawnActors.fencingToken(scope.epoch(), mesh.assignments.incarnation());
  }

  private long clock() {
    return SpawnActors.fencingToken(scope.scheduler().epochMillis(), 0);
  }

  private void skipTo(long token) {
    mesh.assignments = mesh.assignments.after(token - SpawnActors.fencingToken(scope.epoch(), 0));
  }

  // Without an arbiter

  private boolean followsClock() {
    return ceiling().isEmpty();
  }

  /** Whether {@code planned} starts an instance with a token that is too far behind the clock. */
  boolean lagsBehindClock(Assignments planned) {
    return planned.incarnation() > mesh.assignments.incarnation()
        && followsClock()
        && clock() - last() > MAX_LAG;
  }

  /** Raises the next token to the clock, unless an arbiter supplies it. */
  void skipToClock() {
    if (followsClock() && clock() > last()) {
      skipTo(clock());
      // A later mesh of this name then starts higher, even on a JVM whose clock is behind.
      scope.registry().nextEpoch();
    }
  }

  // With an arbiter

  /** Reserves the next block in good time. Returns why the next plan has no token, if so. */
  Optional<String> prepare() {
    Optional<TokenCeiling> ceiling = ceiling();
    if (ceiling.isEmpty()) {
      return Optional.empty();
    }
    if (remaining() < TokenCeiling.BLOCK / 2 && !reserving && !closed && scope.quorum().holds()) {
      reserving = true;
      // The clock covers the tokens of voters, and those of a ceiling that nobody remembers.
      ceiling.get().reserve(Math.max(last(), clock())).onComplete(this::onAnswer);
    }
    return remaining() > 0 ? Optional.empty() : Optional.of(waitReason);
  }

  private long remaining() {
    return block
        .filter(own -> own.valid().getAsBoolean())
        .map(own -> own.base() + TokenCeiling.BLOCK - last())
        .orElse(0L);
  }

  private void onAnswer(AsyncResult<Block> answer) {
    if (closed) {
      return;
    }
    if (answer.succeeded() && answer.result().valid().getAsBoolean()) {
      block = Optional.of(answer.result());
      waitReason = WAITING;
      skipTo(answer.result().base());
      resume();
    } else {
      waitReason =
          answer.failed() ? WAITING + ": " + ReplyFailures.describe(answer.cause()) : WAITING;
      retryTimer = scope.after(RETRY_DELAY, this::resume);
    }
  }

  private void resume() {
    reserving = false;
    onReserved.run();
  }

  void close() {
    closed = true;
    scope.scheduler().cancel(retryTimer);
  }
}
