package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.HostMessages.ForgetHost;
import dev.vertxmesh.quorum.NodeQuorum;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * One random run of an application's JVMs. Two of five runs make only graceful changes, and the
 * others mix those with faults.
 */
final class ApplicationRun {

  private static final String EXTRA = "extra";

  private final World world;
  private final Timeline timeline;
  private final Application application;
  private final ApplicationCheck check;
  private final List<ApplicationJvm> leaving = new ArrayList<>();
  private final Set<ApplicationJvm> drained = new LinkedHashSet<>();
  private long faultsUntil;

  ApplicationRun(World world) {
    this.world = world;
    this.timeline = world.timeline;
    this.application = new Application(world);
    this.check = application.check;
  }

  void run() {
    application.hasNodeList = timeline.chance(0.7);
    world.history.step(
        application.hasNodeList ? "with a list of nodes" : "without a list of nodes");
    changeVersion();
    if (timeline.chance(0.15)) {
      world.startApplication();
    } else if (timeline.chance(0.1)) {
      world.start("host");
    }
    if (timeline.chance(0.4)) {
      changeGracefully();
    } else {
      mixFaults();
    }
  }

  /** Lets the next JVMs offer another count, and perhaps another singleton. */
  private void changeVersion() {
    application.version.put(Application.FEEDS, timeline.pick(List.of(2, 5, 9)));
    application.version.compute(EXTRA, (mesh, before) -> timeline.chance(0.3) ? 1 : null);
  }

  private void pause() {
    world.run(timeline.between(0, timeline.pick(List.of(20, 300, 4_000))));
  }

  private List<ApplicationJvm> shuffled() {
    List<ApplicationJvm> all = new ArrayList<>(application.up());
    Collections.shuffle(all, new Random(timeline.random.nextLong()));
    return all;
  }

  // Graceful changes

  private void changeGracefully() {
    application.start(timeline.random.nextInt(1, 4));
    check.awaitConvergence();
    check.expectGraceful();
    for (int steps = timeline.random.nextInt(1, 4); steps > 0; steps--) {
      switch (timeline.random.nextInt(5)) {
        case 0 -> application.start(timeline.random.nextInt(1, 4));
        case 1, 2 -> scaleDown();
        case 3 -> replaceAll();
        default -> drain();
      }
      pause();
    }
    check.awaitConvergence();
    check.requireRest();
    if (timeline.chance(0.2)) {
      stopAndRevive();
    }
  }

  private void scaleDown() {
    application.start(application.up().size() < 3 ? 2 : 0);
    List<ApplicationJvm> all = shuffled();
    List<Future<?>> shutdowns = new ArrayList<>();
    for (ApplicationJvm jvm : all.subList(timeline.random.nextInt(1, all.size()), all.size())) {
      shutdowns.add(timeline.chance(0.2) ? jvm.leave() : application.shutDown(jvm));
      world.run(timeline.between(0, timeline.pick(List.of(0, 100))));
    }
    world.await(Future.join(shutdowns));
  }

  private void replaceAll() {
    changeVersion();
    int before = check.instances(Application.BILLING).size();
    application.replace(shuffled(), application.up().size() == 1 || timeline.chance(0.5));
    int moves = check.instances(Application.BILLING).size() - before;
    if (moves > 2) {
      throw new Violation(Invariant.GRACEFUL, "a singleton moves more than twice", moves);
    }
  }

  private void drain() {
    ApplicationJvm jvm = timeline.pick(application.up());
    if (world.await(application.drain(jvm)).succeeded()
        && check.servedBy(jvm, Application.FEEDS) > 0) {
      throw new Violation(Invariant.TRUE_SUCCESS, "a drained JVM has ranks", jvm);
    }
    world.await(application.rebalance(jvm));
  }

  private void stopAndRevive() {
    String mesh = timeline.pick(List.of(Application.BILLING, Application.FEEDS));
    check.expectFaults();
    if (world.await(application.stop(mesh)).failed() || !check.serving(mesh).isEmpty()) {
      throw new Violation(Invariant.TRUE_SUCCESS, "a stop does not stop", mesh);
    }
    check.stopped.add(mesh);
    if (application.up().size() > 1) {
      world.await(application.shutDown(application.controllerOf(mesh)));
    }
    application.start(timeline.random.nextInt(2));
    world.run(timeline.between(1_000, 40_000));
    if (timeline.chance(0.5)) {
      application.restart(mesh);
    } else {
      ApplicationJvm jvm = timeline.pick(application.up());
      check.stopped.remove(mesh);
      jvm.offer(mesh, jvm.offers.get(mesh));
    }
    check.awaitConvergence();
  }

  // Faults

  private void mixFaults() {
    for (int count = timeline.random.nextInt(2, 5); count > 0; count--) {
      application.launch();
    }
    if (timeline.chance(0.8)) {
      check.awaitConvergence();
    }
    for (int steps = timeline.random.nextInt(1, 7); steps > 0; steps--) {
      ApplicationJvm jvm = timeline.pick(application.up());
      if (timeline.chance(0.4)) {
        change(jvm);
      } else {
        injectFault(jvm);
      }
      if (application.up().isEmpty()) {
        application.launch();
      }
      pause();
      world.run(timeline.between(0, timeline.chance(0.2) ? 25_000 : 0));
    }
    recover();
  }

  private void change(ApplicationJvm jvm) {
    switch (timeline.random.nextInt(6)) {
      case 0 -> application.launch();
      case 1 -> {
        changeVersion();
        application.launch();
      }
      case 2, 3 -> {
        leaving.add(jvm);
        application.shutDown(jvm);
      }
      case 4 -> {
        drained.add(jvm);
        application.drain(jvm);
      }
      default -> application.restart(timeline.pick(List.copyOf(jvm.offers.keySet())));
    }
  }

  private void injectFault(ApplicationJvm jvm) {
    Faults faults = world.faults;
    Machine machine = jvm.member.machine;
    switch (timeline.random.nextInt(17)) {
      case 0 -> application.delete(jvm);
      case 1 -> application.powerOff(jvm);
      case 2 -> {
        jvm.kill();
        application.launch(jvm.name);
      }
      case 3 -> shuffled().stream().skip(timeline.random.nextInt(2)).forEach(application::delete);
      case 4 -> faults.freeze(jvm.jvm, duration());
      case 5 -> {
        Duration time = duration();
        world.history.step("block the event loop of " + jvm + " for " + time);
        jvm.jvm.block(time);
      }
      case 6, 7 ->
          faults.partition(machine, timeline.pick(List.of(Network.Block.values())), duration());
      case 8 -> faults.partitionOneWay(machine, timeline.chance(0.5), duration());
      case 9 -> faults.cutLink(machine, timeline.pick(faults.others(machine)), duration());
      case 10 -> faults.addNoise(new Network.Noise(0.05, 0.05, 0.05), duration());
      case 11 -> {
        if (timeline.chance(0.5)) {
          faults.failRegistryCalls(0.3, duration());
        } else {
          faults.delayAgreement(duration());
        }
      }
      case 12 -> {
        world.history.step("starts fail on " + jvm);
        jvm.failsStarts = true;
        timeline.after(duration(), () -> jvm.failsStarts = false);
        disturbVerticle();
      }
      case 13 -> {
        faults.partition(world.machine(application.nextName()), Network.Block.DROP, duration());
        application.launch();
      }
      case 14 -> {
        faults.freeze(jvm.jvm, duration());
        application.restart(Application.FEEDS);
      }
      case 15 -> {
        change(timeline.pick(application.up()));
        world.run(timeline.between(0, 100));
        if (!application.up().isEmpty()) {
          injectFault(jvm);
        }
      }
      default -> disturbVerticle();
    }
  }

  private void disturbVerticle() {
    List<OfferedActor> serving =
        check.serving(timeline.pick(List.of(Application.BILLING, Application.FEEDS)));
    if (!serving.isEmpty()) {
      OfferedActor actor = timeline.pick(serving);
      world.history.step("disturb " + actor);
      actor.occupy(timeline.chance(0.5) ? duration() : Duration.ZERO);
      actor.owner.jvm.after(timeline.between(0, 2_000), () -> actor.fail(DetectedBy.ESCAPE));
    }
  }

  private Duration duration() {
    Duration time = timeline.between(2_000, timeline.pick(List.of(10_000, 25_000, 60_000)));
    faultsUntil = Math.max(faultsUntil, timeline.now() + time.toMillis());
    return time;
  }

  private void recover() {
    world.run(Duration.ofMillis(Math.max(0, faultsUntil - timeline.now()) + 2_000));
    world.await("the shutdowns", () -> leaving.stream().noneMatch(one -> one.jvm.isAlive()));
    if (!application.hasNodeList) {
      check.await(
          Invariant.CONVERGENCE, "forgetting does not restore quorum", this::forgetDeadHosts);
    }
    rebalance();
    check.awaitConvergence();
    // Late messages and commands may still move ranks.
    for (int rounds = 0; rounds < 3; rounds++) {
      if (check.staysAtRest()) {
        return;
      }
      rebalance();
      check.awaitConvergence();
    }
    check.requireRest();
  }

  private void rebalance() {
    drained.stream()
        .filter(ApplicationJvm::isUp)
        .forEach(jvm -> world.await(application.rebalance(jvm)));
  }

  /**
   * Applies the remedies that the log names, as an operator would, and returns whether none is
   * needed any more.
   */
  private boolean forgetDeadHosts() {
    if (!world.cluster.isWhole()) {
      return false;
    }
    world.run(Duration.ofSeconds(5));
    boolean done = check.isOneCluster();
    for (ApplicationJvm jvm : application.up()) {
      NodeQuorum quorum = jvm.quorum();
      List<String> dead =
          quorum.holds()
              ? jvm.member.side.meshes.list().stream()
                  .filter(mesh -> mesh.isForeignTo(quorum.clusterIds()))
                  .flatMap(mesh -> mesh.clusterId().stream())
                  .toList()
              : quorum.unreachableHosts();
      dead.forEach(
          name ->
              jvm.request(
                  Addresses.host(jvm.name),
                  Action.FORGET_HOST,
                  new ForgetHost(name, "it is down"),
                  Object.class));
      done &= dead.isEmpty();
    }
    return done;
  }
}
