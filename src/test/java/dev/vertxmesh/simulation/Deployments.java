package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import dev.vertxmesh.simulation.Coverage.Check;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Deploys one service through the shipped code, and checks invariants 6 to 9 for it. Only the first
 * deployment sets the environment, so a replica without it shows that the service was erased. A
 * deployment through a cluster that was formed separately may replace it; then disks must keep it.
 */
final class Deployments {

  static final String SERVICE = "web";
  static final String PROCS = ServiceMessages.procMesh(SERVICE);

  private static final Duration CONVERGENCE = Duration.ofMinutes(10);
  static final String SECRET = "SECRET";

  /** The timeout of a spawn. Unlike the event bus, the network loses messages within a JVM too. */
  private static final Duration LOST_SPAWN = Duration.ofMinutes(45);

  final ServingCheck serving;

  private final World world;
  private final List<Deployment> all = new ArrayList<>();
  private final List<SimulatedDisk> founders = new ArrayList<>();
  private final List<Future<?>> spawnsUnderLoss = new ArrayList<>();

  /** The versions of which one was in force when a host with an outdated disk got a deployment. */
  private final List<Version> beforeDivergence = new ArrayList<>();

  /** The version that was deployed through a host whose outdated disk predates the service. */
  private Optional<Version> createdAnew = Optional.empty();

  /** A request, and what is known of its outcome. */
  final class Deployment {
    private final Optional<Version> version;
    private final Optional<Integer> replicas;
    private final Host host;
    private final boolean isInOtherCluster;
    private final long issuedAt = world.timeline.now();
    private long answeredAt = Long.MAX_VALUE;
    private Optional<AsyncResult<Deployed>> outcome = Optional.empty();

    private Deployment(Host host, Optional<Version> version, Optional<Integer> replicas) {
      this.host = host;
      this.isInOtherCluster = !host.isInFirstCluster();
      this.version = version;
      this.replicas = replicas;
    }

    /** Whether it was answered, or its host has exited. */
    boolean isOver() {
      return outcome.isPresent() || !host.jvm.isAlive();
    }

    /** "created", "updated", "scaled" or "unchanged"; otherwise why it has failed. */
    String result() {
      return outcome
          .map(done -> done.succeeded() ? done.result().outcome() : done.cause().getMessage())
          .orElse("unanswered");
    }

    List<String> warnings() {
      return outcome.orElseThrow().result().warnings();
    }

    private boolean isConfirmed() {
      return outcome.filter(AsyncResult::succeeded).isPresent();
    }

    private boolean isRefused() {
      return result().contains("Nothing has changed") || result().contains("were not read");
    }

    private boolean isRolledBack() {
      return Rollbacks.isReportedBy(result());
    }

    /** One that has created a service has started it, and may then find it unchanged. */
    private boolean mayHaveReplaced() {
      return isInOtherCluster
          && version.isPresent()
          && !isRefused()
          && (!isConfirmed() || hadSecondEpochAt(answeredAt));
    }

    /** A request without an answer may still be on its way. */
    private boolean mayFollow(Deployment other) {
      return !isConfirmed() || answeredAt >= other.issuedAt;
    }
  }

  Deployments(World world) {
    this.world = world;
    this.serving = new ServingCheck(world, this::isJudged);
    world.instances.watch(this::onChange);
    world.network.onSent = world.network.onSent.andThen(this::onSent);
  }

  private void onSent(Object request, Future<?> answer) {
    if (request instanceof SpawnMesh && world.network.noise.loss() > 0) {
      spawnsUnderLoss.add(answer);
    }
  }

  Deployment deploy(Host host, Optional<Version> version, Optional<Integer> replicas) {
    return deploy(host, version, replicas, new JsonObject());
  }

  Deployment deploy(
      Host host, Optional<Version> version, Optional<Integer> replicas, JsonObject options) {
    JsonObject request =
        JsonObject.of("service", SERVICE, "min-healthy-ms", 3_000).mergeIn(options);
    // An option that is null has its default.
    request.getMap().values().removeIf(Objects::isNull);
    version.ifPresent(one -> request.put("jar", one.jar()));
    replicas.ifPresent(count -> request.put("replicas", count));
    replicas.ifPresent(serving::onScale);
    if ("stop-first".equals(options.getString("update-order"))) {
      version.ifPresent(serving::onStopFirst);
    }
    if (all.isEmpty()) {
      request.put("env", JsonObject.of(SECRET, "kept"));
      world.machines().forEach(machine -> founders.add(machine.disk));
    }
    Deployment deployment = new Deployment(host, version, replicas);
    all.add(deployment);

    String text = "deployment " + all.size();
    world.history.step(text + " through " + host + ": " + version + ", replicas " + replicas);
    host.deploy(Json.read(DeployService.class, request))
        .onComplete(
            done -> {
              deployment.outcome = Optional.of(done);
              deployment.answeredAt = world.timeline.now();
              world.history.step(text + ": " + deployment.result());
              version
                  .filter(any -> deployment.isRolledBack() && isJudged())
                  .filter(this::isRequestedOnce)
                  .ifPresent(refused -> world.rollbacks.onReported(PROCS, refused));
            });
    return deployment;
  }

  /** Only the first version is repeated. */
  private boolean isRequestedOnce(Version version) {
    return !all.get(0).version.equals(Optional.of(version));
  }

  private void onChange(Instance instance, Status before) {
    if (before != Status.NOT_EXIST || !instance.mesh.equals(PROCS) || !isJudged()) {
      return;
    }
    if (!instance.proc.request.service().orElseThrow().env().containsKey(SECRET)
        && !createdAnew.equals(Optional.of(instance.version))) {
      world.fail(Invariant.DURABLE, "a replica lacks the stored environment", instance);
    }
    if (!world.losses.hadOutdatedDisk()
        && all.stream()
            .filter(one -> one.version.equals(Optional.of(instance.version)))
            .allMatch(Deployment::isRefused)) {
      world.fail(Invariant.SETTLED, "a refused deployment runs", instance);
    }
  }

  /** Waits until the service runs as a deployment has asked, and returns its state. */
  Optional<MeshState> awaitConvergence() {
    world.timeline.runUntil(
        () -> spawnsUnderLoss.stream().allMatch(Future::isComplete), LOST_SPAWN);
    long end = world.timeline.now() + CONVERGENCE.toMillis();
    if (!world.timeline.runUntil(() -> all.stream().allMatch(Deployment::isOver), CONVERGENCE)) {
      throw new Violation(Invariant.CONVERGENCE, "a deployment is never answered", SERVICE);
    }
    if (!isJudged()) {
      requireKept();
      return Optional.empty();
    }
    int calm = 0;
    while (true) {
      world.run(Duration.ofSeconds(10));
      AsyncResult<MeshState> state = world.await(world.operator.state(PROCS));
      Optional<Violation> problem = problem(state);
      calm = problem.isEmpty() ? calm + 1 : 0;
      if (calm == 2) {
        requireBothStatesKept();
        return Optional.of(state.result());
      }
      if (problem.isPresent() && world.timeline.now() > end) {
        throw problem.get();
      }
    }
  }

  /**
   * Deploys through a host that has started from an outdated disk. Either this deployment or the
   * last confirmed one may then lose, but a disk must keep it.
   */
  void diverge(Host outdated, Version version) {
    inForce(one -> one.version).forEach(beforeDivergence::add);
    createdAnew = Optional.of(version).filter(any -> !outdated.machine.disk.has(SECRET));
    Deployment deployment = deploy(outdated, Optional.of(version), Optional.empty());
    world.timeline.runUntil(deployment::isOver, Duration.ofMinutes(1));
  }

  private boolean hadSecondEpochAt(long time) {
    return world
            .instances
            .of(PROCS)
            .filter(proc -> proc.startedAt <= time)
            .mapToLong(proc -> proc.epoch)
            .distinct()
            .count()
        > 1;
  }

  private boolean isJudged() {
    return all.stream().noneMatch(Deployment::mayHaveReplaced) && !world.losses.includeMostDisks();
  }

  /** Only the hosts of the first deployment are certain to have had it. */
  private void requireKept() {
    world.run(Duration.ofMinutes(1));
    List<SimulatedDisk> disks = world.machines().stream().map(machine -> machine.disk).toList();
    boolean lostAllFounders =
        world.losses.includeMostDisks() && founders.stream().allMatch(SimulatedDisk::wasErased);
    if (disks.stream().filter(SimulatedDisk::wasErased).count() < 2
        && !lostAllFounders
        && disks.stream().noneMatch(disk -> disk.has(SECRET))) {
      throw new Violation(Invariant.DURABLE, "a service that was replaced is not kept", SERVICE);
    }
  }

  private void requireBothStatesKept() {
    if (beforeDivergence.isEmpty()) {
      return;
    }
    Deployment last = all.get(all.size() - 1);
    if (beforeDivergence.stream().noneMatch(this::isOnADisk)
        || (last.isConfirmed() && !isOnADisk(last.version.orElseThrow()))) {
      throw new Violation(Invariant.DURABLE, "a diverged state is not kept", beforeDivergence);
    }
  }

  private boolean isOnADisk(Version version) {
    return world.machines().stream().anyMatch(machine -> machine.disk.has(version.jar()));
  }

  private Optional<Violation> problem(AsyncResult<MeshState> state) {
    if (state.failed()) {
      return Optional.of(new Violation(Invariant.DURABLE, "a service is gone", SERVICE));
    }
    List<Instance> procs = world.instances.live(PROCS);
    List<Instance> actors =
        Stream.concat(procs.stream(), world.instances.live(SERVICE).stream())
            .filter(ServingCheck::isReplica)
            .toList();
    boolean halted = state.result().roll().filter(roll -> !roll.underWay()).isPresent();
    if (halted && world.instances.of(PROCS).anyMatch(Instance::isDoomed)) {
      return Optional.empty();
    }
    if (beforeDivergence.isEmpty()
        && inForce(one -> one.replicas).noneMatch(count -> count == procs.size())) {
      return Optional.of(new Violation(Invariant.DURABLE, "a service has other replicas", procs));
    }
    if (procs.stream()
        .filter(proc -> !beforeDivergence.contains(proc.version))
        .anyMatch(proc -> inForce(one -> one.version).noneMatch(proc.version::equals))) {
      return Optional.of(new Violation(Invariant.DURABLE, "a service has another version", procs));
    }
    boolean serves =
        actors.size() == procs.size()
            && actors.stream().allMatch(Instance::isRunning)
            && (halted || state.result().roll().isEmpty());
    return serves
        ? Optional.empty()
        : Optional.of(new Violation(Invariant.CONVERGENCE, "a service does not settle", actors));
  }

  /** The value of the last confirmed deployment that has one, and of those that may follow it. */
  private <T> Stream<T> inForce(Function<Deployment, Optional<T>> field) {
    List<Deployment> setting =
        all.stream()
            .filter(one -> field.apply(one).isPresent() && !one.isRefused())
            .filter(one -> !one.isRolledBack() || world.losses.hadOutdatedDisk())
            .toList();
    Deployment base =
        setting.stream().filter(Deployment::isConfirmed).reduce((one, last) -> last).orElseThrow();
    return setting.stream()
        .filter(one -> one.mayFollow(base))
        .map(one -> field.apply(one).orElseThrow());
  }

  void count() {
    for (Deployment one : all) {
      world.coverage.count(one.isConfirmed() ? Check.SURVIVAL : Check.REFUSAL, isJudged());
    }
  }
}
