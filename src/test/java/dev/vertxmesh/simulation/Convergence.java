package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Waits, without repairing anything, until invariant 6 holds for all meshes and stays so. */
final class Convergence {

  private static final Duration LIMIT = Duration.ofMinutes(8);
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(2);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(15);

  private final World world;

  private Convergence(World world) {
    this.world = world;
  }

  /** Throws a {@link Violation} if the meshes do not converge. */
  static void await(World world) {
    new Convergence(world).awaitStable();
  }

  private void awaitStable() {
    world.await(
        "the answers to all commands",
        () -> world.operator.commands().stream().allMatch(Command::isAnswered));
    long end = world.timeline.now() + LIMIT.toMillis();
    Duration pause = FIRST_PAUSE;
    while (true) {
      Optional<Violation> problem = problem().or(this::problemAfterLease);
      if (problem.isEmpty()) {
        return;
      }
      if (world.timeline.now() >= end) {
        throw problem.get();
      }
      world.run(pause);
      pause = Collections.min(List.of(pause.multipliedBy(2), LONGEST_PAUSE));
    }
  }

  /** An instance whose lease nobody renews looks healthy until that expires. */
  private Optional<Violation> problemAfterLease() {
    Duration fallback = world.settings.get(MeshSettings.ORPHAN_TIMEOUT);
    Duration lease =
        Collections.max(
            world.intents().stream().map(one -> one.spec.lease().orElse(fallback)).toList());
    List<Instance> healthy =
        world.intents().stream()
            .flatMap(intent -> world.instances.running(intent.mesh).stream())
            .filter(instance -> !instance.isDoomed())
            .toList();
    world.run(lease.plus(lease.dividedBy(4)));
    return healthy.stream()
        .filter(instance -> instance.status().isFailure())
        .findFirst()
        .map(failed -> new Violation(Invariant.CONVERGENCE, "healthy instances fail", failed))
        .or(this::problem);
  }

  private Optional<Violation> problem() {
    for (Intent intent : world.intents()) {
      Optional<Violation> problem = problem(intent);
      if (problem.isPresent()) {
        return problem;
      }
    }
    return Optional.empty();
  }

  private Optional<Violation> problem(Intent intent) {
    List<Member> controllers = world.network.listeners(Addresses.controller(intent.mesh));
    if (controllers.size() > 1) {
      return problem("a mesh has several controllers", intent.mesh + " on " + controllers);
    }
    AsyncResult<MeshState> state = world.await(world.operator.state(intent.mesh));
    boolean gone = world.instances.live(intent.mesh).isEmpty();
    boolean hasEnded = gone && state.failed() && !awaitsFailover(intent);
    if (hasEnded && intent.mayBeTerminated()) {
      return Optional.empty();
    }
    if (gone && mayBeLost(intent)) {
      return Optional.empty();
    }
    if (state.succeeded()) {
      return new MeshCheck(world, intent, state.result()).problem();
    }
    return hasEnded && !intent.hasRestartPolicy()
        ? Optional.empty()
        : problem("a mesh has no controller", intent.mesh);
  }

  private boolean awaitsFailover(Intent intent) {
    return world.hostsUp().stream()
        .map(host -> host.member)
        .anyMatch(
            member ->
                member
                    .side
                    .meshes
                    .get(intent.mesh)
                    .filter(listed -> listed.isRunning() && !member.isPresent(listed.node()))
                    .isPresent());
  }

  private boolean mayBeLost(Intent intent) {
    return world.losses.mayInclude(intent)
        || intent.spec.on().map(world::intent).filter(world.losses::mayInclude).isPresent();
  }

  private static Optional<Violation> problem(String summary, String detail) {
    return Optional.of(new Violation(Invariant.CONVERGENCE, summary, detail));
  }
}
