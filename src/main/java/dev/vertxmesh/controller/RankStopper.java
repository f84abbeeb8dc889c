package dev.vertxmesh.controller;

import dev.vertxmesh.agent.Deadlines;
import dev.vertxmesh.controller.Placement.Member;
import dev.vertxmesh.controller.RankStates.Update;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.EventBusClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the members of a mesh to stop or kill ranks, and waits for the end of ranks. */
final class RankStopper {

  @FunctionalInterface
  interface Method {
    Future<List<Update>> end(Member member, Ranks ranks);
  }

  private static final Logger LOG = LoggerFactory.getLogger(RankStopper.class);

  private final ControlledMesh mesh;
  private final ControllerContext scope;
  private final MeshStrategy strategy;
  private final List<Waiter> waiters = new ArrayList<>();

  /** None at first: Vert.x counts timers from 0. */
  private long deadlineTimer = -1;

  private record Waiter(BooleanSupplier reached, Promise<Void> over) {}

  RankStopper(ControlledMesh mesh) {
    this.mesh = mesh;
    this.scope = mesh.scope;
    this.strategy = mesh.strategy;
  }

  /** Ranks finish what they were asked before, within the deadline. */
  Method stop(String reason, Duration deadline) {
    Duration below = Deadlines.forThoseBelow(deadline);
    return (member, ranks) -> strategy.stop(member, ranks, reason, below);
  }

  Method kill(String reason) {
    return (member, ranks) -> strategy.kill(member, ranks, reason);
  }

  void end(Ranks ranks, Method method) {
    Ranks alive = mesh.states.alive(ranks);
    for (Member member : strategy.placement().members()) {
      Ranks its = alive.intersect(strategy.placement().ranksOf(member));
      if (!its.isEmpty()) {
        method
            .end(member, its)
            .onSuccess(mesh::takeLater)
            .onFailure(
                failure ->
                    LOG.warn(
                        "mesh {}, {}: cannot ask {} to end them: {}",
                        scope.mesh(),
                        its.named(),
                        member.name(),
                        EventBusClient.describe(failure)));
      }
    }
  }

  /** Completes once all of {@code ranks} have ended, or the deadline has passed. */
  Future<Void> awaitEnd(Ranks ranks, Duration deadline) {
    return await(() -> mesh.states.alive(ranks).isEmpty(), deadline);
  }

  /** Completes once the ranks are as wanted, or the deadline has passed. */
  Future<Void> await(BooleanSupplier reached, Duration deadline) {
    Waiter waiter = new Waiter(reached, Promise.promise());
    waiters.add(waiter);
    long timer = scope.after(deadline, () -> waiter.over().tryComplete());
    onChange();
    return waiter
        .over()
        .future()
        .onComplete(
            done -> {
              scope.scheduler().cancel(timer);
              waiters.remove(waiter);
            });
  }

  void onChange() {
    List.copyOf(waiters).stream()
        .filter(waiter -> waiter.reached().getAsBoolean())
        .forEach(waiter -> waiter.over().tryComplete());
  }

  /** Calls {@code action} after the deadline; later if this node is late itself. */
  void giveUpAfter(Duration deadline, Runnable action) {
    deadlineTimer =
        scope.after(
            deadline,
            () -> {
              if (mesh.health.mayJudge()) {
                action.run();
              } else {
                giveUpAfter(mesh.health.limits().hold(), action);
              }
            });
  }

  /** Whoever waits is to ask another host. */
  void refer(Throwable elsewhere) {
    List.copyOf(waiters).forEach(waiter -> waiter.over().tryFail(elsewhere));
  }

  void close() {
    scope.scheduler().cancel(deadlineTimer);
    List.copyOf(waiters).forEach(waiter -> waiter.over().tryComplete());
  }
}
