package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.simulation.Network.Block;
import java.time.Duration;
import java.util.List;

/** Injects faults, and remembers when there were any: some guarantees depend on that. */
final class Faults {

  /** How long the consequences of a fault may last: a lease, a failover and a margin. */
  private static final long AFTERMATH_MILLIS = 150_000;

  private final World world;
  private final Network network;
  private long disturbedUntil = Long.MIN_VALUE;
  private long isolatedUntil = Long.MIN_VALUE;
  private long lastHeal;

  Faults(World world) {
    this.world = world;
    this.network = world.network;
    world.instances.watch(
        (instance, before) -> {
          if (instance.status().isFailure()) {
            disturb(Duration.ZERO);
          }
        });
  }

  /** Whether no fault, failure or change of the hosts can have had an effect since {@code time}. */
  boolean isCalmSince(long time) {
    return disturbedUntil < time - AFTERMATH_MILLIS;
  }

  /** Whether controllers may have been unable to reach a live instance since {@code time}. */
  boolean hasIsolatedSince(long time) {
    return isolatedUntil >= time - AFTERMATH_MILLIS;
  }

  /** The time until the last fault that has a duration is over. */
  Duration remaining() {
    return Duration.ofMillis(Math.max(world.timeline.now(), isolatedUntil) - world.timeline.now());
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
    disturb(Duration.ZERO);
    host.shutDown();
  }

  void crash(Host host) {
    isolate("crash host " + host, Duration.ZERO);
    host.crash();
  }

  void powerOff(Host host) {
    isolate("power off " + host, Duration.ZERO);
    host.powerOff();
  }

  void freezeMachine(Host host, Duration time) {
    isolate("freeze machine " + host, time);
    host.jvm.freeze(time);
    host.procs().forEach(proc -> proc.jvm.freeze(time));
  }

  void freeze(Jvm jvm, Duration time) {
    isolate("freeze JVM " + jvm, time);
    jvm.freeze(time);
  }

  /** Separates {@code machine} from all others, in both directions. */
  void partition(Machine machine, Block block, Duration time) {
    partition(List.of(machine), block, time);
  }

  /** Separates the machines of {@code side} from all others, in both directions. */
  void partition(List<Machine> side, Block block, Duration time) {
    isolate("partition " + side + " (" + block + ")", time);
    for (Machine machine : side) {
      for (Machine other : others(machine)) {
        if (!side.contains(other)) {
          network.block(machine, other, block);
          network.block(other, machine, block);
        }
      }
    }
    healAfter(time);
  }

  /** Lets these machines reach each other again. */
  void connect(List<Machine> machines) {
    world.history.step("connect " + machines);
    machines.forEach(from -> machines.forEach(to -> network.open(from, to)));
  }

  /** Drops what {@code machine} sends, or else what it would receive. */
  void partitionOneWay(Machine machine, boolean outgoing, Duration time) {
    isolate("drop packets " + (outgoing ? "from " : "to ") + machine, time);
    for (Machine other : others(machine)) {
      network.block(outgoing ? machine : other, outgoing ? other : machine, Block.DROP);
    }
    healAfter(time);
  }

  /** Separates two machines, which both still reach the others. */
  void cutLink(Machine one, Machine other, Duration time) {
    isolate("cut the link between " + one + " and " + other, time);
    network.block(one, other, Block.DROP);
    network.block(other, one, Block.DROP);
    healAfter(time);
  }

  void addNoise(Network.Noise noise, Duration time) {
    isolate("messages suffer " + noise, time);
    network.noise = noise;
    world.timeline.after(time, () -> network.noise = Network.Noise.NONE);
  }

  void loseNext(Action action) {
    isolate("lose the next " + action.text(), Duration.ZERO);
    network.loseNext(action);
  }

  void repeat(Action action, Duration delay) {
    isolate("repeat each " + action.text() + " after " + delay.toSeconds() + " s", Duration.ZERO);
    network.repeat(action, delay);
  }

  void failRegistryCalls(double rate, Duration time) {
    isolate("calls of the registry fail at a rate of " + rate, time);
    world.cluster.failureRate = rate;
    world.timeline.after(time, () -> world.cluster.failureRate = 0);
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

  private void isolate(String fault, Duration time) {
    world.history.step(time.isZero() ? fault : fault + " for " + time.toSeconds() + " s");
    isolatedUntil = Math.max(isolatedUntil, world.timeline.now() + time.toMillis());
    disturb(time);
  }

  private void disturb(Duration time) {
    disturbedUntil = Math.max(disturbedUntil, world.timeline.now() + time.toMillis());
  }
}
