package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.simulation.Network.Block;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Injects faults, and remembers what they have hit and when: some guarantees depend on that. */
final class Faults {

  /** The wait for a lost host: a heartbeat timeout, the longest lease and its margin. */
  private static final long AFTERMATH_MILLIS = 120_000;

  /** How long a host may take to merge, and to be in the voter list again. */
  private static final long RETURN_MILLIS = 30_000;

  /** The actors whose requests fail now, as in an outage. */
  Predicate<Instance> failsRequests = actor -> false;

  /** The actors whose health path fails now. */
  Predicate<Instance> failsHealth = actor -> false;

  /** The actors that never complete their start. */
  Predicate<Instance> hangsAtStart = actor -> false;

  /** How much longer actors take to start now. */
  Duration startDelay = Duration.ZERO;

  private final World world;
  private final Network network;

  /** Until when controllers may have been unable to reach a machine, or a JVM. */
  private final Map<Object, Long> isolatedUntil = new HashMap<>();

  private long faultsUntil;
  private long lastHeal;

  Faults(World world) {
    this.world = world;
    this.network = world.network;
  }

  /** Whether a controller may have counted {@code instance} as lost at {@code time} or later. */
  boolean hasIsolated(Instance instance, long time) {
    long since = Math.max(instance.proc.instance.startedAt, time - AFTERMATH_MILLIS);
    return Stream.of(instance.machine(), instance.proc.jvm, instance.proc.host.jvm)
        .anyMatch(target -> isolatedUntil.getOrDefault(target, Long.MIN_VALUE) >= since);
  }

  /** Whether a controller may have lacked {@code host} as a place at {@code time} or later. */
  boolean hasIsolated(Host host, long time) {
    return Stream.of(host.machine, host.jvm)
        .anyMatch(
            target -> isolatedUntil.getOrDefault(target, Long.MIN_VALUE) >= time - RETURN_MILLIS);
  }

  boolean hasIsolatedAny() {
    return !isolatedUntil.isEmpty();
  }

  /** The time until the last fault that has a duration is over. */
  Duration remaining() {
    return Duration.ofMillis(Math.max(world.timeline.now(), faultsUntil) - world.timeline.now());
  }

  void kill(Proc proc) {
    world.history.step("kill proc " + proc);
    proc.kill();
  }

  void fail(FakeActor actor) {
    world.history.step("fail actor " + actor.instance);
    actor.instance.proc.jvm.execute(actor::fail);
  }

  void shutDown(Host host) {
    world.history.step("shut down host " + host);
    host.shutDown();
  }

  /** Replaces the JVM of {@code host}; the next one starts {@code pause} after its exit. */
  void reload(Host host, Duration pause) {
    world.history.step("reload host " + host);
    Runnable restart =
        () -> {
          if (world.host(host.machine.name) == host) {
            world.launch(host.machine.name);
          }
        };
    host.reload(() -> world.timeline.after(pause, restart));
  }

  void crash(Host host) {
    isolate("crash host " + host, Duration.ZERO, List.of(host.jvm));
    host.crash();
  }

  void powerOff(Host host) {
    isolate("power off " + host, Duration.ZERO, List.of(host.jvm));
    host.powerOff();
  }

  void freezeMachine(Host host, Duration time) {
    isolate("freeze machine " + host, time, List.of(host.machine));
    host.jvm.freeze(time);
    host.procs().forEach(proc -> proc.jvm.freeze(time));
  }

  void freeze(Jvm jvm, Duration time) {
    isolate("freeze JVM " + jvm, time, List.of(jvm));
    jvm.freeze(time);
  }

  /** Separates {@code machine} from all others, in both directions. */
  void partition(Machine machine, Block block, Duration time) {
    partition(List.of(machine), block, time);
  }

  /** Separates the machines of {@code side} from all others, in both directions. */
  void partition(List<Machine> side, Block block, Duration time) {
    isolate("partition " + side + " (" + block + ")", time, minority(side));
    separate(side, block);
    healAfter(time);
  }

  /** As {@link #partition}, until the network heals. */
  void separate(List<Machine> side, Block block) {
    for (Machine machine : side) {
      for (Machine other : others(machine)) {
        if (!side.contains(other)) {
          network.block(machine, other, block);
          network.block(other, machine, block);
        }
      }
    }
  }

  /** Lets these machines reach each other again. */
  void connect(List<Machine> machines) {
    world.history.step("connect " + machines);
    machines.forEach(from -> machines.forEach(to -> network.open(from, to)));
  }

  /** Drops what {@code machine} sends, or else what it would receive. */
  void partitionOneWay(Machine machine, boolean outgoing, Duration time) {
    isolate(
        "drop packets " + (outgoing ? "from " : "to ") + machine, time, minority(List.of(machine)));
    for (Machine other : others(machine)) {
      network.block(outgoing ? machine : other, outgoing ? other : machine, Block.DROP);
    }
    healAfter(time);
  }

  /** Separates two machines, which both still reach the others. */
  void cutLink(Machine one, Machine other, Duration time) {
    isolate("cut the link between " + one + " and " + other, time, List.of(one, other));
    network.block(one, other, Block.DROP);
    network.block(other, one, Block.DROP);
    healAfter(time);
  }

  void addNoise(Network.Noise noise, Duration time) {
    isolate(
        "messages suffer " + noise,
        time,
        noise.loss() + noise.delay() > 0 ? world.machines() : List.of());
    network.noise = noise;
    world.timeline.after(time, () -> network.noise = Network.Noise.NONE);
  }

  void loseNext(Action action) {
    isolate("lose the next " + action.text(), Duration.ZERO, List.of());
    network.loseNext(action);
  }

  void delayReplies(Action action, Duration delay) {
    isolate("delay the replies to " + action.text(), Duration.ZERO, List.of());
    network.replyDelays.put(action, delay);
  }

  void repeat(Action action, Duration delay) {
    isolate(
        "repeat each " + action.text() + " after " + delay.toSeconds() + " s",
        Duration.ZERO,
        List.of());
    network.repeat(action, delay);
  }

  void failRegistryCalls(double rate, Duration time) {
    isolate("calls of the registry fail at a rate of " + rate, time, List.of());
    world.cluster.failureRate = rate;
    world.timeline.after(time, () -> world.cluster.failureRate = 0);
  }

  void failDisk(Machine machine, SimulatedDisk.Fault fault, Duration time) {
    isolate("the disk of " + machine + " is " + fault, time, List.of());
    machine.disk.fail(fault, time);
  }

  void refuseJars(Machine machine, Duration time) {
    isolate("the disk of " + machine + " has no room for jars", time, List.of());
    machine.disk.refuseJars(time);
  }

  /** Empties the temporary directory of a machine on which nothing runs. */
  void loseUploadedJars(Machine machine) {
    if (!machine.jars.isEmpty()) {
      world.history.step("delete the uploaded jars of " + machine);
      machine.jars.clear();
    }
  }

  /** Lets the members disagree about who is in the cluster. */
  void delayAgreement(Duration time) {
    isolate("the members agree on nothing", time, List.of());
    world.cluster.disagreesUntil =
        Math.max(world.cluster.disagreesUntil, world.timeline.now() + time.toMillis());
  }

  void loseDisk(Machine machine) {
    Optional.ofNullable(world.host(machine.name))
        .filter(host -> !host.jvm.isAlive())
        .ifPresent(Host::reboot);
    world.losses.onDiskLost(machine);
    machine.disk.erase();
    machine.jars.clear();
  }

  /** Damages one mesh file of a machine whose host is down, if it has any. */
  void damageFile(Machine machine) {
    List<Path> files = machine.disk.meshFiles();
    if (!files.isEmpty()) {
      Path file = world.timeline.pick(files);
      world.history.step("damage " + file);
      world.losses.onFileDamaged(machine, file);
      machine.disk.damage(file);
    }
  }

  List<Machine> others(Machine machine) {
    return world.machines().stream().filter(other -> other != machine).toList();
  }

  /** Partitions that overlap heal together, with the last of them. */
  private void healAfter(Duration time) {
    lastHeal = Math.max(lastHeal, world.timeline.now() + time.toMillis());
    world.timeline.after(
        time,
        () -> {
          if (world.timeline.now() >= lastHeal) {
            world.history.step("heal the network");
            network.heal();
          }
        });
  }

  /** Those on the side of a partition that has no quorum; all machines if that is not certain. */
  private List<Machine> minority(List<Machine> side) {
    long outside =
        world.hostsUp().stream()
            .filter(
                host -> !side.contains(host.machine) && !hasIsolated(host, world.timeline.now()))
            .count();
    return 2 * outside > world.hostsUp().size() ? side : world.machines();
  }

  private void isolate(String fault, Duration time, List<?> targets) {
    long until = world.timeline.now() + time.toMillis();
    world.history.step(time.isZero() ? fault : fault + " for " + time.toSeconds() + " s");
    faultsUntil = Math.max(faultsUntil, until);
    targets.forEach(target -> isolatedUntil.merge(target, until, Math::max));
  }
}
