package dev.vertxmesh.proc;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.intercept.Gate;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.slf4j.Logger;

/**
 * The gates of the actors of one spawn. Takes each actor from its termination to the release of its
 * rank, as its {@link Lifecycle} decides. Confined to the agent's context, except for {@link #of}.
 */
final class Gates {

  private static final Logger LOG = StderrLogging.logger(Gates.class);

  private final AgentContext agent;
  private final Spawn spawn;
  private final Consumer<Ranks> onReleased;
  private final boolean singleton;
  private final int first;
  private final Gate[] gates;
  private final Set<Long> timers = new HashSet<>();

  /** The ranks that have terminated, and are not undeployed yet. */
  private Ranks undeploying = Ranks.none();

  /** For each terminated rank, how many inboxes or ports it has whose fate is undecided. */
  private final Map<Integer, Integer> holds = new HashMap<>();

  /** The ranks that are undeploying, or have a hold. */
  private Ranks unreleased = Ranks.none();

  /** The waits for cancelled work. */
  private final List<Promise<Void>> cancellations = new ArrayList<>();

  /** The ranks whose code still ran after the grace period. */
  private Ranks stuck = Ranks.none();

  Gates(AgentContext agent, Spawn spawn, Consumer<Ranks> onReleased) {
    this.agent = agent;
    this.spawn = spawn;
    this.onReleased = onReleased;
    this.singleton = spawn.request().runsSingleton();
    this.first = spawn.request().ranks().first();
    this.gates = new Gate[spawn.request().ranks().size()];
    Arrays.setAll(gates, index -> new Gate(singleton, spawn.type().tenure()));
  }

  Gate of(int rank) {
    return gates[rank - first];
  }

  /** The ranks that have terminated, and whose stop-first successors must wait. */
  Ranks unreleased() {
    return unreleased;
  }

  /** Whether a singleton still runs after its deadline, in a JVM that cannot be killed. */
  boolean isStuck() {
    return !stuck.isEmpty();
  }

  /** Names the mesh, or the keys, that {@link #isStuck} refers to. */
  String stuckName() {
    return name(stuck);
  }

  private String name(Ranks stuckRanks) {
    return spawn.hasKeys() ? spawn.name(stuckRanks) : spawn.request().mesh();
  }

  /** Closes the gates of ranks that have terminated. */
  void close(Ranks ranks) {
    ranks.stream().forEach(this::close);
    Ranks deployed = ranks.minus(released(ranks));
    if (!deployed.isEmpty()) {
      undeploying = undeploying.union(deployed);
      unreleased = unreleased.union(deployed);
      after(agent.settings().get(MeshSettings.ACTOR_STOP_TIMEOUT), () -> expire(deployed));
    }
  }

  private void close(int rank) {
    of(rank).close();
    Future<?> cancelled = of(rank).cancelled();
    if (!cancelled.isComplete()) {
      Promise<Void> over = Contexts.promiseOn(agent.context());
      cancellations.add(over);
      cancelled.onComplete(done -> over.tryComplete());
      holdUntil(Ranks.of(rank), over.future().andThen(done -> cancellations.remove(over)));
    }
  }

  /** Waits no longer for the work that closing the gates has cancelled. */
  void abandonCancelledWork() {
    for (Promise<Void> over : List.copyOf(cancellations)) {
      if (over.tryComplete()) {
        LOG.warn(
            "{}: its cancelled work has not finished before this JVM leaves, and may continue beside its successor",
            spawn.request().mesh());
      }
    }
  }

  /** Does not release {@code ranks} before {@code handedOver} completes. */
  void holdUntil(Ranks ranks, Future<?> handedOver) {
    ranks.stream().forEach(rank -> holds.merge(rank, 1, Integer::sum));
    unreleased = unreleased.union(ranks);
    handedOver.onComplete(
        done -> {
          ranks.stream().forEach(rank -> holds.compute(rank, (same, n) -> n == 1 ? null : n - 1));
          onFreed(ranks);
        });
  }

  /** Reports those of {@code ranks} that nothing holds any longer. */
  private void onFreed(Ranks ranks) {
    Ranks free = filter(ranks.minus(undeploying), rank -> !holds.containsKey(rank));
    unreleased = unreleased.minus(free);
    onReleased.accept(free);
  }

  void onUndeployed(Ranks ranks) {
    ranks.stream().forEach(this::onUndeployed);
    release(ranks);
  }

  private void onUndeployed(int rank) {
    Gate gate = of(rank);
    boolean overdue = gate.lifecycle().isStuck();
    Future<?> released =
        gate.release(agent.context(), () -> singleton && gate.hasThreadInItsCode());
    if (!released.isComplete()) {
      released.onComplete(done -> agent.queue().add(() -> release(Ranks.of(rank))));
    } else if (overdue) {
      agent.lateReleases().incrementAndGet();
    }
  }

  /** Handles the stop deadline of {@code ranks}, and reports the ranks that are abandoned. */
  void expire(Ranks ranks) {
    Ranks abandoned = force(ranks);
    if (!abandoned.isEmpty()) {
      agent.controller().reportAbandoned(spawn.request(), abandoned, spawn.subject(abandoned));
    }
  }

  /** Stops waiting for terminated ranks, and returns those that are abandoned. */
  Ranks force(Ranks ranks) {
    Ranks overdue = ranks.intersect(undeploying);
    checkStuckLater(filter(overdue, rank -> of(rank).abandon()));
    return release(overdue);
  }

  private void checkStuckLater(Ranks ranks) {
    if (!ranks.isEmpty()) {
      long before = agent.lateReleases().get();
      after(
          Lifecycle.GRACE,
          () ->
              checkStuck(ranks, agent.lateReleases().get() > before || agent.queue().hasBacklog()));
    }
  }

  /**
   * When thousands miss their deadlines together, closing them all takes longer than the grace
   * period. While that makes progress, only an instance whose code still runs is stuck.
   */
  private void checkStuck(Ranks ranks, boolean progress) {
    Ranks overdue = filter(ranks, rank -> of(rank).lifecycle().isStuck());
    Ranks stuckRanks = progress ? filter(overdue, rank -> of(rank).hasThreadInItsCode()) : overdue;
    checkStuckLater(overdue.minus(stuckRanks));
    if (stuckRanks.isEmpty()) {
      return;
    }
    String problem =
        (spawn.hasKeys() ? "" : "singleton ")
            + name(stuckRanks)
            + " still runs after its stop deadline";
    if (agent.killProc().isPresent()) {
      agent.killProc().get().accept(problem);
    } else {
      LineLimiter.of(agent.vertx())
          .log(
              "stuck",
              LOG.atError(),
              () -> problem + ": it stays down until its thread returns, or this JVM is restarted");
      stuck = stuck.union(stuckRanks);
      onReleased.accept(Ranks.none());
    }
  }

  private Ranks release(Ranks candidates) {
    Ranks released = released(candidates);
    Ranks awaited = released.intersect(undeploying);
    if (!awaited.isEmpty()) {
      undeploying = undeploying.minus(awaited);
      stuck = stuck.minus(awaited);
      if (undeploying.isEmpty()) {
        timers.forEach(agent.vertx()::cancelTimer);
        timers.clear();
      }
      onFreed(awaited);
    }
    return released;
  }

  private Ranks released(Ranks ranks) {
    return filter(ranks, rank -> of(rank).lifecycle().isReleased());
  }

  private static Ranks filter(Ranks ranks, IntPredicate test) {
    Ranks.Builder passed = Ranks.builder();
    ranks.stream().filter(test).forEach(passed::add);
    return passed.build();
  }

  /** The task takes its turn after the undeployments that the agent has yet to hear of. */
  private void after(Duration delay, Runnable task) {
    timers.add(
        agent
            .vertx()
            .setTimer(
                Math.max(1, delay.toMillis()),
                fired -> {
                  timers.remove(fired);
                  agent.queue().add(task);
                }));
  }
}
