package dev.vertxmesh.proc;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Runs an operation for many ranks, on a separate context of the agent's event loop, which no actor
 * can block. The work is done in chunks, so that the agent stays responsive. Results are delivered
 * in chunks too, so that 100,000 results do not become 100,000 tasks.
 */
final class Batch<T> {

  private static final int RANKS_PER_TURN = 16;
  private static final long FLUSH_DELAY_MS = 10;

  /** The result for one rank: a value or a failure; the other is null. */
  record Outcome<T>(int rank, T value, Throwable failure) {}

  private final AgentContext agent;
  private final Context context;
  private final PrimitiveIterator.OfInt ranks;
  private final IntFunction<Future<T>> work;
  private final Consumer<List<Outcome<T>>> report;
  private List<Outcome<T>> outcomes = new ArrayList<>();

  /** The number of ranks without a result yet. */
  private int unknown;

  /** -1 means no timer, because 0 is a valid Vert.x timer id. */
  private long timer = -1;

  private Batch(
      AgentContext agent,
      Ranks ranks,
      IntFunction<Future<T>> work,
      Consumer<List<Outcome<T>>> report) {
    this.agent = agent;
    this.context = Contexts.eventBus(agent.vertx());
    this.ranks = ranks.stream().iterator();
    this.unknown = ranks.size();
    this.work = work;
    this.report = report;
  }

  /**
   * Runs {@code work} for each rank, and passes the results to {@code report} in chunks, on the
   * agent's context.
   */
  static <T> void run(
      AgentContext agent,
      Ranks ranks,
      IntFunction<Future<T>> work,
      Consumer<List<Outcome<T>>> report) {
    if (!ranks.isEmpty()) {
      Batch<T> batch = new Batch<>(agent, ranks, work, report);
      Contexts.dispatch(batch.context, batch::startChunk);
    }
  }

  private void startChunk() {
    for (int begun = 0; begun < RANKS_PER_TURN && ranks.hasNext(); begun++) {
      int rank = ranks.nextInt();
      begin(rank).onComplete(done -> gather(new Outcome<>(rank, done.result(), done.cause())));
    }
    if (ranks.hasNext()) {
      context.runOnContext(turn -> startChunk());
    }
  }

  private Future<T> begin(int rank) {
    try {
      return work.apply(rank);
    } catch (RuntimeException refused) {
      return Future.failedFuture(refused);
    }
  }

  private void gather(Outcome<T> outcome) {
    outcomes.add(outcome);
    unknown--;
    if (unknown == 0) {
      agent.vertx().cancelTimer(timer);
      flushOutcomes();
    } else if (outcomes.size() == 1) {
      timer = agent.vertx().setTimer(FLUSH_DELAY_MS, fired -> flushOutcomes());
    }
  }

  private void flushOutcomes() {
    List<Outcome<T>> chunk = outcomes;
    outcomes = new ArrayList<>();
    agent.queue().add(() -> report.accept(chunk));
  }
}
