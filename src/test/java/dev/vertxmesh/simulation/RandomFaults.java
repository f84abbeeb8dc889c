package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Network.Block;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Injects random faults, and starts and stops hosts, and lets the cluster recover. */
final class RandomFaults {

  private static final List<String> SPARE_HOSTS = List.of("d", "e");
  private static final List<Integer> GAPS = List.of(1, 2_000, 15_000);
  private static final Duration QUORUM_PATIENCE = Duration.ofSeconds(40);

  private final World world;
  private final Timeline timeline;
  private final Faults faults;
  private final boolean persistent;
  private final Consumer<Host> script;
  private boolean services;

  /**
   * Creates the faults of one run.
   *
   * @param persistent whether disks matter, so that they fail and all hosts restart
   * @param script repeats a request through a host that has just restarted
   */
  RandomFaults(World world, boolean persistent, Consumer<Host> script) {
    this.persistent = persistent;
    this.script = script;
    this.world = world;
    this.timeline = world.timeline;
    this.faults = world.faults;
  }

  /** Adds what matters only to services: reloads, and jars that are missing. */
  void includeServices() {
    services = true;
  }

  /** A failure of a proc or an actor, or a planned change of the hosts. */
  void injectMild() {
    switch (timeline.random.nextInt(services ? 8 : 6)) {
      case 6, 7 -> any(world.hostsUp(), host -> faults.reload(host, timeline.between(500, 8_000)));
      case 0, 1 -> any(procs(), faults::kill);
      case 2 -> any(world.actors(), faults::fail);
      case 3, 4 -> remove(faults::shutDown);
      default -> startHost();
    }
  }

  /** Gives an actor a slow stop, a full inbox or a blocked handler, and may let it throw. */
  void burdenActor() {
    any(
        world.actors().stream().filter(actor -> actor.instance.isRunning()).toList(),
        actor -> {
          Duration stop = timeline.between(0, timeline.pick(List.of(1, 4_000, 15_000)));
          Duration block = timeline.between(0, timeline.pick(List.of(1, 1, 8_000, 40_000)));
          int casts = timeline.pick(List.of(0, 10, 150));
          world.history.step(
              "%s blocks for %s, has %s casts, and takes %s to stop"
                  .formatted(actor.instance, block, casts, stop));
          actor.slowDownStop(stop);
          actor.block(block);
          actor.flood(casts);
          if (timeline.chance(0.4)) {
            faults.fail(actor);
          }
        });
  }

  /** A fault that keeps hosts or procs from reaching each other. */
  void injectSevere() {
    Machine machine = timeline.pick(world.machines());
    Duration time = duration();
    if (timeline.chance(0.1)) {
      faults.delayAgreement(timeline.between(20_000, 50_000));
    }
    switch (timeline.random.nextInt(services ? 25 : persistent ? 22 : 16)) {
      case 0, 1 -> remove(faults::crash);
      case 2, 3 -> remove(faults::powerOff);
      case 4 -> any(world.hostsUp(), host -> faults.freezeMachine(host, time));
      case 5 -> any(jvms(), jvm -> faults.freeze(jvm, time));
      case 6 -> faults.partition(machine, Block.DROP, time);
      case 7 -> faults.partition(machine, Block.REJECT, time);
      case 8 -> faults.partitionOneWay(machine, timeline.chance(0.5), time);
      case 9 -> faults.cutLink(machine, timeline.pick(faults.others(machine)), time);
      case 10, 11 -> faults.addNoise(new Network.Noise(rate(), rate(), rate()), time);
      case 12 -> faults.partition(someMachines(), timeline.pick(List.of(Block.values())), time);
      case 13 -> startHostsInAPartition(time.plusSeconds(30));
      case 14 -> faults.failRegistryCalls(timeline.pick(List.of(0.1, 0.5)), time);
      case 15 -> partitionInSteps(machine, time);
      case 16, 17 -> restartAll();
      case 22, 23 -> faults.refuseJars(machine, time.multipliedBy(2));
      case 24 -> leaveHostWithoutJarsAlone(machine, time.multipliedBy(2));
      default ->
          faults.failDisk(machine, timeline.pick(List.of(SimulatedDisk.Fault.values())), time);
    }
  }

  /** Hazelcast's connections break a little earlier than those of the event bus. */
  private void partitionInSteps(Machine machine, Duration time) {
    faults.partition(machine, Block.DROP_MEMBERS, time);
    timeline.after(timeline.between(0, 900), () -> faults.partition(machine, Block.DROP, time));
  }

  /** The commands that follow cannot bring their jars to a host that is soon the last one. */
  private void leaveHostWithoutJarsAlone(Machine machine, Duration time) {
    faults.refuseJars(machine, time);
    timeline.after(
        timeline.between(0, time.toMillis()),
        () ->
            world.hostsUp().stream()
                .filter(host -> host.machine != machine)
                .forEach(faults::shutDown));
  }

  private void stopAll(int gap) {
    Consumer<Host> method =
        timeline.pick(List.<Consumer<Host>>of(faults::shutDown, faults::crash, faults::powerOff));
    for (Host host : shuffled(world.hostsUp())) {
      if (host.isUp()) {
        method.accept(host);
        timeline.runUntil(() -> !host.jvm.isAlive(), timeline.between(0, 4L * gap));
      }
    }
    awaitStartsAndExits();
  }

  /**
   * Takes the hosts down, resets one disk, and lets its host run for a while before the cluster
   * recovers. Returns that host if there was a disk to reset. No command is on its way meanwhile.
   */
  Optional<Host> startFromOutdatedDisk() {
    if (timeline.chance(0.8)) {
      stopAll(timeline.pick(GAPS));
    } else {
      any(world.hostsUp(), faults::powerOff);
    }
    world.await(
        "the answers to all commands",
        () -> world.operator.commands().stream().allMatch(Command::isAnswered));
    Optional<Host> outdated = world.snapshots.restoreOne().map(one -> world.launch(one.name));
    if (timeline.chance(0.4)) {
      restart(timeline.pick(world.hosts()));
    }
    world.run(timeline.between(0, timeline.pick(List.of(2_000, 30_000, 120_000))));
    if (services && outdated.filter(Host::isUp).isPresent() && timeline.chance(0.3)) {
      faults.reload(outdated.get(), timeline.between(500, 8_000));
      world.run(timeline.between(10_000, 60_000));
      return Optional.of(world.host(outdated.get().machine.name));
    }
    return outdated;
  }

  /** Takes all hosts down and starts them again, in any order. A script spawns meanwhile. */
  private void restartAll() {
    int gap = timeline.pick(GAPS);
    stopAll(gap);
    for (Host host : shuffled(world.hosts())) {
      restart(host, 0.05);
      world.run(timeline.between(0, gap));
      Host again = world.host(host.machine.name);
      if (again.isUp() && timeline.chance(0.5)) {
        script.accept(again);
      }
    }
  }

  /** Lets the faults cease, restarts the hosts, and restores the quorum if that takes a command. */
  void recover(double diskLoss) {
    world.run(faults.remaining());
    awaitStartsAndExits();
    world.hosts().forEach(host -> restart(host, diskLoss));
    world.await("a merge", world.cluster::isWhole);
    if (!timeline.runUntil(this::hasQuorum, QUORUM_PATIENCE)) {
      world.history.step("forget the lost hosts");
      world.hosts().forEach(host -> world.machines().forEach(lost -> host.forget(lost.name)));
      world.await("a quorum", this::hasQuorum);
    }
    if (!timeline.runUntil(this::isOneCluster, QUORUM_PATIENCE)) {
      world.history.step("forget the lost clusters");
      world.hosts().forEach(Host::forgetForeignClusters);
    }
    world.history.step("the faults have ceased");
    world.becomeReliable();
  }

  void cutPower() {
    world.expectFaults();
    world.hostsUp().forEach(faults::powerOff);
    recover(0);
  }

  void crashAndRecover(Host host) {
    world.expectFaults();
    faults.crash(host);
    recover(0);
    world.run(Duration.ofSeconds(5));
  }

  private void awaitStartsAndExits() {
    world.await(
        "hosts to start or exit",
        () -> world.hosts().stream().allMatch(host -> host.isUp() || !host.jvm.isAlive()));
  }

  private boolean isOneCluster() {
    return world.hosts().stream().allMatch(host -> host.foreignClusters().isEmpty());
  }

  private boolean hasQuorum() {
    return world.hosts().stream().allMatch(host -> host.isUp() && host.quorum().holds());
  }

  private List<Host> shuffled(List<Host> hosts) {
    List<Host> order = new ArrayList<>();
    hosts.forEach(host -> order.add(timeline.random.nextInt(order.size() + 1), host));
    return order;
  }

  private List<Machine> someMachines() {
    return world.machines().stream().filter(any -> timeline.chance(0.4)).toList();
  }

  /** Hosts with empty disks form a cluster, which the machines on their side may merge with. */
  private void startHostsInAPartition(Duration time) {
    List<String> spares = spares().limit(timeline.random.nextInt(1, 3)).toList();
    List<Machine> empty = spares.stream().map(world::machine).toList();
    List<Machine> side = Stream.concat(empty.stream(), someMachines().stream()).toList();
    faults.partition(empty, Block.DROP, time);
    spares.forEach(world::launch);
    faults.partition(side, Block.DROP, time);
    timeline.after(timeline.between(1_000, 25_000), () -> faults.connect(side));
  }

  /** Most faults end before a failover, and a few outlast every lease. */
  private Duration duration() {
    if (timeline.chance(0.6)) {
      return timeline.between(1_000, 25_000);
    }
    Duration time = timeline.between(25_000, 70_000);
    return time.toSeconds() < 64 ? time : time.multipliedBy(2);
  }

  private double rate() {
    return timeline.pick(List.of(0.0, 0.05, 0.25));
  }

  private List<Proc> procs() {
    return world.hosts().stream().flatMap(host -> host.procs().stream()).toList();
  }

  private List<Jvm> jvms() {
    return Stream.concat(
            world.hostsUp().stream().map(host -> host.jvm), procs().stream().map(proc -> proc.jvm))
        .toList();
  }

  private <T> void any(List<T> candidates, Consumer<T> fault) {
    if (!candidates.isEmpty()) {
      fault.accept(timeline.pick(candidates));
    }
  }

  /** Takes a host down, which often returns soon. */
  private void remove(Consumer<Host> method) {
    any(
        world.hostsUp(),
        host -> {
          method.accept(host);
          if (timeline.chance(0.6)) {
            timeline.after(timeline.between(1_000, 40_000), () -> restart(host));
          }
        });
  }

  private void startHost() {
    spares().findFirst().ifPresent(world::launch);
  }

  private Stream<String> spares() {
    return SPARE_HOSTS.stream().filter(name -> world.host(name) == null);
  }

  /**
   * Starts {@code host} again if it has exited, perhaps without its disk or with a damaged file.
   */
  private void restart(Host host) {
    restart(host, 0.2);
  }

  private void restart(Host host, double diskLoss) {
    if (!host.jvm.isAlive() && world.host(host.machine.name) == host) {
      if (!world.losses.hadOutdatedDisk()) {
        if (timeline.chance(diskLoss)) {
          faults.loseDisk(host.machine);
        } else if (timeline.chance(diskLoss)) {
          faults.damageFile(host.machine);
        }
      }
      if (host.procs().isEmpty() && timeline.chance(0.3)) {
        faults.loseUploadedJars(host.machine);
      }
      world.launch(host.machine.name);
    }
  }
}
