package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.SettingsLayer;
import dev.vertxmesh.simulation.Coverage.Check;
import dev.vertxmesh.simulation.Version.Defect;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One seed: a random setup, random commands and faults, a recovery, convergence, and a last
 * failover. Of twenty seeds, eleven command meshes, six deploy a service, two reuse a stopped name,
 * and one has owned meshes, whose owners are replaced in every second such seed. In four of the
 * eleven the actors are slow, and in two of those the mesh is a singleton. A negative seed is one
 * of the {@link ApplicationRuns}.
 */
final class RandomRun {

  private static final int MOST_STEPS = 10;
  private static final double DISK_LOSS = 0.1;
  private static final double OUTDATED_DISK = 0.25;

  private static final int SLOW_ACTORS = 4;
  private static final int SLOW_SINGLETON = 6;

  final World world;
  private final Timeline timeline;
  private final long seed;
  private final Optional<ApplicationRuns.Kind> application;
  private int latestVersion = 1;

  RandomRun(Seed seed, boolean traced) {
    this.world = new World(seed.number(), traced);
    this.timeline = world.timeline;
    this.seed = seed.number();
    this.application = seed.kind();
  }

  /** Runs until the first violation, if there is any. */
  Optional<Violation> run() {
    try {
      if (application.isPresent()) {
        new ApplicationRuns(world, seed, application.get()).run();
        return Optional.empty();
      }
      switch (Math.floorMod(seed, 10)) {
        case 0, 5, 7 -> deployService();
        case 3 -> reuseName();
        case 9 -> {
          if (Math.floorMod(seed, 40) == 19) {
            ownMeshes();
          } else if (Math.floorMod(seed, 40) == 39) {
            replaceOwners();
          } else {
            commandMeshes();
          }
        }
        default -> commandMeshes();
      }
      return Optional.empty();
    } catch (Violation violation) {
      return Optional.of(violation);
    } catch (RuntimeException thrown) {
      return Optional.of(Violation.escaped(thrown));
    }
  }

  private void commandMeshes() {
    new RandomSetup(world, Math.floorMod(seed, 10) == SLOW_SINGLETON).apply();
    boolean persistent = world.intent(Spec.POOL).isPersistent();
    RandomFaults faults = new RandomFaults(world, persistent, this::spawnAgain);
    RandomCommands commands = new RandomCommands(world);
    mix(faults, () -> commands.issue()::isAnswered);
    if (persistent && timeline.chance(OUTDATED_DISK)) {
      faults.startFromOutdatedDisk();
    }
    faults.recover(DISK_LOSS);
    world.await("idle actors", () -> world.actors().stream().allMatch(FakeActor::isIdle));
    Convergence.await(world);
    world.await("every cast to be processed or counted", world.casts::isSettled);

    boolean anyFailed = false;
    for (Intent intent : world.intents()) {
      for (Command command : intent.commands) {
        if (command.isConfirmed()) {
          world.coverage.count(Check.SURVIVAL, command.hasSucceeded());
        } else if (command.hasFailed()) {
          anyFailed = true;
          world.coverage.count(Check.REFUSAL, !world.losses.mayInclude(intent));
        }
      }
    }
    if (anyFailed || timeline.chance(persistent ? 0.3 : 0.1)) {
      Settlement.check(world, persistent ? faults::cutPower : () -> crashControllers(faults));
    }
  }

  private void ownMeshes() {
    world.start("a", "b", "c");
    if (timeline.chance(0.7)) {
      world.hosts().forEach(Host::stopFailover);
    }
    OwnedMeshes owned = new OwnedMeshes(world);
    owned.requireSurvivalOfMapFaults();
    RandomFaults faults = new RandomFaults(world, false, host -> {});
    mix(
        faults,
        () -> {
          owned.disturbMap();
          return () -> true;
        });
    faults.recover(0);
    owned.requireCleanUpAfterCrash();
  }

  private void replaceOwners() {
    List.of("a", "b", "c").subList(0, timeline.pick(List.of(1, 2, 2, 3, 3))).forEach(world::start);
    ReturningOwners owners = new ReturningOwners(world);
    owners.requireSurvivalOfShortAbsence();
    RandomFaults faults = new RandomFaults(world, false, host -> {});
    mix(faults, owners::replaceOwner);
    faults.recover(0);
    owners.requireCleanUpAfterCrash();
  }

  private void spawnAgain(Host host) {
    Intent pool = world.intent(Spec.POOL);
    if (host.isInFirstCluster() && !world.losses.mayInclude(pool) && !pool.mayBeTerminated()) {
      world.operator.spawnAgain(host, Spec.POOL);
    }
  }

  private void crashControllers(RandomFaults faults) {
    world.intents().stream()
        .flatMap(intent -> world.network.listeners(Addresses.controller(intent.mesh)).stream())
        .map(member -> world.host(member.machine.name))
        .distinct()
        .toList()
        .forEach(faults::crashAndRecover);
  }

  /** Returns whether b and c are still to be started. */
  private boolean startHosts(boolean standalone) {
    if (standalone && timeline.chance(0.7)) {
      world.settings =
          world.settings.with(
              SettingsLayer.commandLine(Map.of(MeshSettings.HOST_DETACHED_TIMEOUT.name(), "1h")));
    }
    boolean grows = timeline.chance(0.4);
    world.start(grows ? new String[] {"a"} : new String[] {"a", "b", "c"});
    return grows;
  }

  private void reuseName() {
    ReusedName.Kind kind = timeline.pick(List.of(ReusedName.Kind.values()));
    boolean isService = kind != ReusedName.Kind.ACTORS;
    boolean persistent = isService || timeline.chance(0.5);
    boolean grows = startHosts(kind == ReusedName.Kind.STANDALONE);
    int replicas = timeline.random.nextInt(1, 4);
    if (!isService) {
      Spec pool = Spec.pool(0).with("replicas", replicas).with("restart", "always");
      world.spawn("a", pool.with("persistent", persistent));
    }
    ReusedName name = new ReusedName(world, kind, replicas);
    world.await("the first start", name.start(world.host("a")));
    if (grows) {
      world.start("b", "c");
    }
    RandomFaults faults = new RandomFaults(world, persistent, host -> {});
    if (isService) {
      faults.includeServices();
    }
    mix(faults, () -> stopOrStart(name));
    faults.recover(DISK_LOSS);
    name.awaitConvergence();
    if (persistent) {
      faults.cutPower();
      name.awaitConvergence();
    }
  }

  /** A start often follows at once, while the stopped instances may still run. */
  private BooleanSupplier stopOrStart(ReusedName name) {
    List<Host> hosts = world.hostsUp().stream().filter(Host::isInFirstCluster).toList();
    if (hosts.isEmpty()) {
      return () -> true;
    }
    Host host = timeline.pick(hosts);
    if (name.isStarted()) {
      BooleanSupplier stopped = name.stop(host);
      if (timeline.chance(0.3) || !timeline.runUntil(stopped, Duration.ofMinutes(1))) {
        return stopped;
      }
    }
    // During the stop, the host may have joined a separately formed cluster.
    return host.isInFirstCluster() ? name.start(host) : () -> true;
  }

  private void deployService() {
    boolean standalone = timeline.chance(0.5);
    boolean grows = startHosts(standalone);
    Deployments service = new Deployments(world);
    JsonObject runtime = JsonObject.of("runtime", standalone ? "standalone" : "clustered");
    Deployments.Deployment first =
        service.deploy(world.host("a"), Optional.of(Version.good(1)), Optional.of(2), runtime);
    world.await("the first deployment", first::isOver);
    world.snapshots.take();
    if (grows) {
      world.start("b", "c");
    }
    Consumer<Host> repeat =
        host -> service.deploy(host, Optional.of(Version.good(1)), Optional.empty());
    RandomFaults faults = new RandomFaults(world, true, repeat);
    faults.includeServices();
    mix(faults, () -> deploy(service));
    if (timeline.chance(OUTDATED_DISK)) {
      faults
          .startFromOutdatedDisk()
          .filter(host -> host.isUp() && timeline.chance(0.3))
          .ifPresent(host -> service.diverge(host, Version.good(++latestVersion)));
    }
    faults.recover(DISK_LOSS);
    Optional<Long> shown = service.awaitConvergence().map(RandomRun::generation);
    service.count();

    faults.cutPower();
    Optional<Long> restored = service.awaitConvergence().map(RandomRun::generation);
    if (!restored.equals(shown)) {
      throw new Violation(
          Invariant.SETTLED, "a restart changes a service", shown + ", " + restored);
    }
  }

  private static long generation(MeshState state) {
    return state.desired().orElseThrow().generation();
  }

  private BooleanSupplier deploy(Deployments service) {
    List<Host> hosts = world.hostsUp();
    if (hosts.isEmpty()) {
      return () -> true;
    }
    Defect defect =
        timeline.chance(0.2)
            ? timeline.pick(List.of(Defect.FAILS_AT_START, Defect.PROC_FAILS_AT_START))
            : Defect.NONE;
    Version version = new Version(++latestVersion, defect);
    int replicas = timeline.random.nextInt(1, 4);
    int fields = timeline.random.nextInt(3);
    return service.deploy(
            timeline.pick(hosts),
            Optional.of(version).filter(any -> fields != 0),
            Optional.of(replicas).filter(any -> fields != 1))
        ::isOver;
  }

  /**
   * Runs differ in their mix, because the checks are strictest where faults are few.
   *
   * @param command issues a command, and returns whether it has been answered
   */
  private void mix(RandomFaults faults, Supplier<BooleanSupplier> command) {
    double faultShare = timeline.pick(List.of(0.0, 0.3, 0.5, 0.7));
    double severeShare = timeline.pick(List.of(0.0, 0.5, 0.8, 0.8));
    double overlap = timeline.pick(List.of(0.0, 0.4, 0.9));
    if (faultShare == 0 || severeShare == 0) {
      world.becomeReliable();
    }
    for (int steps = timeline.random.nextInt(2, MOST_STEPS + 1); steps > 0; steps--) {
      if (List.of(SLOW_ACTORS, SLOW_SINGLETON).contains(Math.floorMod(seed, 10))) {
        faults.burdenActor();
      }
      if (!timeline.chance(faultShare)) {
        BooleanSupplier answered = command.get();
        if (!timeline.chance(overlap)) {
          timeline.runUntil(answered, Duration.ofSeconds(30));
        }
      } else if (timeline.chance(severeShare)) {
        faults.injectSevere();
      } else {
        faults.injectMild();
      }
      if (timeline.chance(0.2)) {
        world.snapshots.take();
      }
      world.run(timeline.between(0, timeline.pick(List.of(50, 1_000, 4_000, 20_000))));
    }
  }
}
