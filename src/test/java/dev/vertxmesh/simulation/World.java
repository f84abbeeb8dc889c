package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** A simulated cluster with its operator. The invariants are checked as long as it runs. */
final class World {

  /** The first run of host a, which founds the cluster. */
  static final String FIRST_NODE = "a1";

  static final Settings DEFAULTS = Settings.of(SettingsLayer.commandLine(Map.of()));
  private static final Map<Map<String, String>, Settings> PROC_SETTINGS = new ConcurrentHashMap<>();
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  final Coverage coverage = new Coverage();
  final Migrations migrations = new Migrations(this);
  final Snapshots snapshots = new Snapshots(this);
  final Rollbacks rollbacks = new Rollbacks(this);
  final WorkCheck work = new WorkCheck(this);
  final CastLedger casts = new CastLedger(this);
  final Timeline timeline;
  final History history;
  final Network network;
  final Cluster cluster;
  final Instances instances;
  final Faults faults;
  final Losses losses;
  final Operator operator;
  final OutcomeCheck outcomes;

  private final Map<String, Machine> machines = new TreeMap<>();
  private final Map<String, Host> hosts = new TreeMap<>();
  private final Map<String, Intent> intents = new LinkedHashMap<>();

  /** Of the hosts that start from now on. */
  Settings settings = DEFAULTS;

  /** Whether the hosts share a machine, where they see each other's locks and files. */
  boolean oneMachine;

  /**
   * Whether Hazelcast gives applications no list of nodes. Their JVMs then stand for those of one
   * machine, or for installations that meet after their start.
   */
  boolean usesMulticast = Boolean.getBoolean("simulation.multicast");

  private boolean reliable;
  private int runs;

  /** Creates a world without hosts; if {@code traced}, it prints all that happens. */
  World(long seed, boolean traced) {
    this.timeline = new Timeline(seed);
    this.history = new History(timeline, traced);
    this.network = new Network(timeline, history);
    this.cluster = new Cluster(network);
    this.instances = new Instances(history);
    this.faults = new Faults(this);
    this.losses = new Losses(this);
    this.operator = new Operator(this);
    this.outcomes = new OutcomeCheck(this);
    InstanceCheck starts = new InstanceCheck(this);
    BudgetCheck budgets = new BudgetCheck(this);
    network.onSent = starts::onSent;
    network.onSent =
        network.onSent.andThen(budgets::onSent).andThen(rollbacks::onSent).andThen(casts::onSent);
    instances.watch(rollbacks::onChange);
    check(starts::onChange);
    check(budgets::onChange);
  }

  /** Applies {@code check} to the instances of the meshes that the operator has spawned. */
  private void check(BiConsumer<Instance, Status> check) {
    instances.watch(
        (instance, before) -> {
          if (intents.containsKey(instance.mesh) && !losses.hadOutdatedDisk()) {
            check.accept(instance, before);
          }
        });
  }

  /** The settings of a proc that was started with {@code given}. */
  Settings settingsWith(Map<String, String> given) {
    return PROC_SETTINGS.computeIfAbsent(
        given, any -> DEFAULTS.with(SettingsLayer.commandLine(given)));
  }

  // Hosts

  Machine machine(String name) {
    return machines.computeIfAbsent(name, absent -> new Machine(timeline, name));
  }

  List<Machine> machines() {
    return List.copyOf(machines.values());
  }

  /** The latest run of the host with this name. */
  Host host(String name) {
    return hosts.get(name);
  }

  List<Host> hosts() {
    return List.copyOf(hosts.values());
  }

  List<Host> hostsUp() {
    return hosts.values().stream().filter(Host::isUp).toList();
  }

  /** Starts a host, or starts it again after it has exited, without waiting for it. */
  Host launch(String name) {
    Machine machine = machine(name);
    history.step(
        "start host " + name + (machine.disk.voters().isEmpty() ? " with an empty disk" : ""));
    Optional<Host> earlier = Optional.ofNullable(hosts.get(name));
    earlier.filter(running -> running.jvm.isAlive()).ifPresent(Host::powerOff);
    earlier.ifPresent(exited -> machine.disk.losePower());
    Host host = new Host(this, machine, name + ++runs);
    earlier.ifPresent(host::succeed);
    hosts.put(name, host);
    host.start();
    return host;
  }

  /** Starts hosts, one after the other. */
  void start(String... names) {
    for (String name : names) {
      await("the start of " + name, launch(name)::isUp);
    }
  }

  /** Starts an application that holds a copy of the registry, and has no vote. */
  Machine startApplication() {
    Machine machine = machine("application");
    history.step("start an application");
    cluster.join(new Member(machine.name, machine, new Jvm(timeline, machine.name)));
    return machine;
  }

  /** Promises that from now on no host crashes, freezes or loses messages. */
  void becomeReliable() {
    reliable = true;
  }

  void expectFaults() {
    reliable = false;
  }

  boolean isReliable() {
    return reliable;
  }

  // Meshes

  Intent intent(String mesh) {
    return intents.get(mesh);
  }

  Collection<Intent> intents() {
    return intents.values();
  }

  /** Spawns a mesh whose controller runs on {@code host}, and waits until it runs. */
  MeshState spawn(String host, Spec spec) {
    SpawnMesh built = spec.build();
    Intent intent = new Intent(built, built.on().map(intents::get));
    intents.put(intent.mesh, intent);
    history.step("spawn on " + host + ": " + spec);
    AsyncResult<MeshState> spawned = await(host(host).spawn(intent.spec));
    if (spawned.failed()) {
      throw new Violation(Invariant.CONVERGENCE, "a spawn failed", spawned.cause().getMessage());
    }
    intent.onSpawned(spawned.result().extent());
    return spawned.result();
  }

  List<FakeActor> actors() {
    return hosts.values().stream()
        .flatMap(host -> host.procs().stream())
        .flatMap(proc -> proc.agent.liveActors().stream())
        .toList();
  }

  /** The host on which the controller of {@code mesh} listens. */
  Host controllerOf(String mesh) {
    return host(network.listeners(Addresses.controller(mesh)).get(0).machine.name);
  }

  // Time

  void run(Duration time) {
    timeline.run(time);
  }

  <T> AsyncResult<T> await(Future<T> future) {
    await("an answer", future::isComplete);
    return future;
  }

  Command await(Command command) {
    await("an answer", command::isAnswered);
    return command;
  }

  void await(String what, BooleanSupplier condition) {
    if (!timeline.runUntil(condition, PATIENCE)) {
      throw new Violation(Invariant.CONVERGENCE, "waited in vain", what);
    }
  }

  void fail(Invariant invariant, String summary, Object detail) {
    timeline.fail(new Violation(invariant, summary, detail));
  }
}
