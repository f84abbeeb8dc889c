package dev.vertxmesh.simulation;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.simulation.Violation.Invariant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares the state that a controller reports with the ground truth, for invariants 6 and 7. */
final class MeshCheck {

  private final World world;
  private final Intent intent;
  private final MeshState state;
  private final String mesh;

  MeshCheck(World world, Intent intent, MeshState state) {
    this.world = world;
    this.intent = intent;
    this.state = state;
    this.mesh = intent.mesh;
  }

  /** The first difference that the state does not explain. */
  Optional<Violation> problem() {
    int size = state.extent().ranks();
    if (intent.possibleSizes().noneMatch(possible -> possible == size)) {
      return lost("nobody has asked for this extent", mesh + " has " + state.extent());
    }
    return world.instances.live(mesh).stream()
        .filter(live -> live.rank >= size || intent.isStopped(live.rank))
        .findFirst()
        .flatMap(stray -> problem("a stray instance is left", stray))
        .or(
            () ->
                IntStream.range(0, size)
                    .mapToObj(this::checkRank)
                    .flatMap(Optional::stream)
                    .findFirst())
        .or(this::checkVersions);
  }

  private Optional<Violation> checkRank(int rank) {
    List<Instance> live = world.instances.live(mesh, rank);
    if (live.size() > 1) {
      return problem("a rank has several instances", live);
    }
    if (isCrashLooping(rank)) {
      return Optional.empty();
    }
    if (live.size() == 1) {
      return checkReported(live.get(0));
    }
    Status reported = state.byRank().get(rank);
    String detail = mesh + "/" + rank + " is reported as " + reported.text() + waitingFor(rank);
    if (reported == Status.RUNNING) {
      return problem("a rank is reported as running, but is down", detail);
    }
    return isExplained(rank, reported)
        ? Optional.empty()
        : problem((intent.isActors() ? "an actor" : "a proc") + " stays down", detail);
  }

  private Optional<Violation> checkReported(Instance live) {
    boolean placed =
        state.agents().stream()
            .anyMatch(
                place -> place.agent().equals(live.proc.id) && place.ranks().contains(live.rank));
    return live.isRunning() && placed && state.running().contains(live.rank)
        ? Optional.empty()
        : problem("an instance is not as reported", live + " is " + live.status().text());
  }

  /** Such a rank never settles: it is running or waiting for its restart by turns. */
  private boolean isCrashLooping(int rank) {
    boolean doomed = world.instances.latest(mesh, rank).filter(Instance::isDoomed).isPresent();
    return doomed
        && (state.restarting().contains(rank) || !state.byRank().get(rank).isTerminated());
  }

  private boolean isExplained(int rank, Status reported) {
    return intent.mayBeStopped(rank)
        || (intent.isActors() && hasNoProc(rank))
        || (!intent.hasRestartPolicy() && reported.isTerminated())
        || (reported.isFailure() && isGivenUp(rank))
        || (isHalted() && world.instances.of(mesh).anyMatch(Instance::isDoomed))
        || (!waitingFor(rank).isEmpty() && mayBeBlocked());
  }

  /** The proc mesh has to explain that. */
  private boolean hasNoProc(int rank) {
    return world.instances.live(intent.spec.on().orElseThrow(), intent.procRank(rank)).stream()
        .allMatch(Instance::isDoomed);
  }

  private boolean isGivenUp(int rank) {
    return !state.restarting().contains(rank)
        && world.network.events(mesh).stream()
            .anyMatch(
                event -> event.kind() == MeshEvent.Kind.GAVE_UP && event.concerns(Ranks.of(rank)));
  }

  private boolean isHalted() {
    return state.roll().filter(roll -> !roll.underWay()).isPresent();
  }

  private List<MeshState.Waiting> waiting() {
    return state.desired().map(MeshState.DesiredState::waiting).orElse(List.of());
  }

  private String waitingFor(int rank) {
    return waiting().stream()
        .filter(waiting -> waiting.ranks().contains(rank))
        .map(waiting -> ", waiting: " + waiting.reason())
        .collect(Collectors.joining());
  }

  /** A reason to wait is only believed if there is something that could block a rank. */
  private boolean mayBeBlocked() {
    return world.machines().stream().anyMatch(Machine::isLimited)
        || world.hostsUp().stream().allMatch(Host::isDrained)
        || world.intents().stream()
            .anyMatch(
                one ->
                    world.instances.of(one.mesh).anyMatch(Instance::isDoomed)
                        || (!one.isActors()
                            && one.possibleSizes().anyMatch(size -> size > world.hosts().size())));
  }

  private Optional<Violation> checkVersions() {
    List<Instance> running = world.instances.running(mesh);
    if (state.roll().isPresent() && !isHalted() && (waiting().isEmpty() || !mayBeBlocked())) {
      return problem("a roll neither completes nor halts", state.roll().get().message());
    }
    if (state.roll().isEmpty() && versions(running.stream()).size() > 1) {
      return problem("ranks have different versions, without a roll", running);
    }
    if (running.stream().anyMatch(one -> !intent.mayHave(one.version))) {
      return lost("a rank lacks the version of the last roll", running);
    }
    return state.desired().stream()
        .flatMap(desired -> desired.versions().stream())
        .filter(summary -> !isTrue(summary, running))
        .findFirst()
        .flatMap(summary -> problem("a rank has another version than reported", summary));
  }

  /** The description names the class path or the type, but no value of the config. */
  private static boolean isTrue(MeshState.VersionSummary summary, List<Instance> running) {
    List<Instance> named =
        running.stream().filter(one -> summary.ranks().contains(one.rank)).toList();
    List<String> words = List.of(summary.description().split("\\W+", -1));
    return versions(named.stream()).size() <= 1
        && named.stream().allMatch(one -> words.contains(one.type));
  }

  private static Set<Version> versions(Stream<Instance> instances) {
    return instances.map(instance -> instance.version).collect(Collectors.toSet());
  }

  private Optional<Violation> lost(String summary, Object detail) {
    return Optional.of(
        new Violation(
            intent.isPersistent() ? Invariant.DURABLE : Invariant.CONVERGENCE, summary, detail));
  }

  private static Optional<Violation> problem(String summary, Object detail) {
    return Optional.of(new Violation(Invariant.CONVERGENCE, summary, detail));
  }
}
