package dev.vertxmesh.simulation;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The random runs of applications, which have the negative seeds. The remainder of a seed chooses
 * its {@link Kind}. Its steps come from dice of their own, so that a change in the product's
 * messages does not turn it into another run.
 */
final class ApplicationRuns {
  /** Each is added to a quarter of the runs. Append new ones. */
  private static final List<Function<Application, Workload>> WORKLOADS =
      List.of(JobWorkload::random, Devices::new);

  enum Kind {
    /** One application on one clock. Its steps share their dice with the network. */
    PLAIN,
    PLATFORM,
    CRASH_LOOP,
    NEIGHBOURS,
    NAMED_NEIGHBOURS,
    ARBITER,
    ARBITER_ROLLOUT,
    APART,
    INITIAL_NODES,
    LAGGING_LIST,
    MANY_NAMES,
    VERSIONS,
    PARTIAL_LIST;

    static Kind of(long seed) {
      return switch (Math.floorMod(-seed, 25)) {
        case 7, 8 -> PLAIN;
        case 12 -> PARTIAL_LIST;
        case 1, 2, 11 -> PLATFORM;
        case 3, 4 -> CRASH_LOOP;
        case 5 -> NEIGHBOURS;
        case 15 -> NAMED_NEIGHBOURS;
        case 0, 10 -> ARBITER_ROLLOUT;
        case 13, 14 -> APART;
        case 20, 21 -> INITIAL_NODES;
        case 22, 23 -> LAGGING_LIST;
        case 24 -> MANY_NAMES;
        case 18, 19 -> VERSIONS;
        default -> ARBITER;
      };
    }

    /** The share of its runs that set {@code MeshOptions.nodes}. */
    double listShare() {
      return switch (this) {
        case ARBITER, INITIAL_NODES -> 0.15;
        case APART -> 0.4;
        case LAGGING_LIST -> 0.5;
        case NEIGHBOURS -> 1;
        case PARTIAL_LIST -> 0;
        default -> 0.7;
      };
    }
  }

  private final World world;
  private final Kind kind;
  private final Dice dice;
  private final Application application;
  private final ApplicationFaults faults;

  ApplicationRuns(World world, long seed, Kind kind) {
    this.world = world;
    this.kind = kind;
    this.dice = kind == Kind.PLAIN ? world.timeline : new Dice(~seed);
    this.application = new Application(world);
    this.faults = new ApplicationFaults(application, dice);
    application.arbiter.secondDice = new Dice(Long.reverse(seed));
    application.variantDice = new Dice(Long.rotateLeft(seed, 30));
  }

  void run() {
    application.hasNodeList = dice.chance(kind.listShare());
    world.history.step(
        kind + (application.hasNodeList ? ", with" : ", without") + " MeshOptions.nodes");
    application.changeVersion(dice);
    if (dice.chance(0.15)) {
      application.frontEnds.add(world.startApplication().name);
    } else if (dice.chance(0.1)) {
      world.start("host");
      application.frontEnds.add("host");
    }
    if (kind == Kind.PLAIN) {
      runAlone(0.4, faults::changeOrFault);
      return;
    }
    application.namesEachRun = dice.chance(0.7) && !application.hasNodeList;
    application.clockSkew = Optional.of(Duration.ofSeconds(dice.pick(List.of(0, 2, 3_600))));
    Dice forWorkloads = new Dice(dice.random.nextLong());
    Dice variants = new Dice(forWorkloads.random.nextLong());
    WORKLOADS.stream()
        .filter(any -> forWorkloads.chance(0.25))
        .forEach(workload -> application.workloads.add(workload.apply(application)));
    AskCheck asks = new AskCheck(application);
    asks.start();
    switch (kind) {
      case CRASH_LOOP -> {
        if (variants.chance(0.25)) {
          world.history.step("with an arbiter");
          application.name = "shop";
          application.hasArbiter = true;
          application.arbiter.provesDeath = variants.chance(0.5);
        }
        CrashLoops loops = new CrashLoops(application, dice);
        either(0.5, loops::crashNewcomer, loops::crashInTurn);
      }
      case NEIGHBOURS -> runBesideNeighbour(false);
      case NAMED_NEIGHBOURS -> runBesideNeighbour(true);
      case ARBITER -> new ArbiterFaults(application, dice).run();
      case ARBITER_ROLLOUT -> new ArbiterFaults(application, dice).rollOut(variants.chance(0.8));
      case APART -> runApart(1);
      case INITIAL_NODES -> runApart(dice.pick(List.of(2, 2, 3)));
      case LAGGING_LIST -> runWithLaggingList();
      case PARTIAL_LIST -> runWithPartialList();
      case MANY_NAMES -> runManyNames();
      case VERSIONS -> runWithVersions();
      default -> runAlone(0.2, this::anyFault);
    }
    asks.askFromAll();
    application.workloads.forEach(Workload::awaitConvergence);
  }

  private void either(double chance, Runnable one, Runnable other) {
    (dice.chance(chance) ? one : other).run();
  }

  private void runAlone(double gracefulShare, Runnable step) {
    either(
        gracefulShare,
        new GracefulChanges(application, dice)::run,
        () -> faults.run(dice.random.nextInt(2, 5), step));
  }

  private void anyFault() {
    either(0.4, faults::faultOfThePlatform, faults::changeOrFault);
  }

  private void runApart(int initialNodes) {
    world.history.step("initialNodes is " + initialNodes);
    application.initialNodes = initialNodes;
    StartsApart apart = new StartsApart(application, faults, dice);
    faults.run(
        initialNodes + dice.random.nextInt(3),
        () -> either(0.4, apart::startGroup, faults::changeOrFault));
  }

  /** Each JVM has a lag of its own, up to the two minutes that the manual allows. */
  private void runWithLaggingList() {
    int mostMillis = dice.pick(List.of(20_000, 120_000, 120_000));
    application.listLag = () -> dice.between(0, mostMillis);
    faults.run(dice.random.nextInt(1, 4), () -> either(0.5, this::growAndCutOff, this::anyFault));
  }

  /** Separates old JVMs from new ones, which their lists may still lack. */
  private void growAndCutOff() {
    List<Machine> old = faults.anyJvms().stream().map(jvm -> jvm.member.machine).toList();
    application.nextNames(dice.random.nextInt(1, 3)).forEach(application::launch);
    world.run(dice.between(0, 15_000));
    world.faults.partition(old, Network.Block.DROP, dice.between(20_000, 150_000));
  }

  /** A DNS name drops the machines that its reader cannot reach, or its answer is cached. */
  private void runWithPartialList() {
    application.memberList =
        dice.chance(0.7) ? ListedMembers.Kind.REACHABLE : ListedMembers.Kind.CACHED;
    application.hasSeparateKernels = true;
    world.history.step("the list is " + application.memberList);
    application.start(dice.random.nextInt(1, 4));
    for (int rounds = dice.random.nextInt(1, 4); rounds > 0; rounds--) {
      application.start(dice.random.nextInt(application.up().size() > 1 ? 0 : 1, 3));
      application.check.awaitConvergence();
      splitList();
      faults.recover();
    }
  }

  /** No JVM starts alone behind the partition, because it could not know of the others. */
  private void splitList() {
    List<ApplicationJvm> all = dice.shuffled(application.up());
    List<ApplicationJvm> side = all.subList(0, dice.random.nextInt(1, all.size()));
    List<String> added = application.nextNames(dice.pick(List.of(0, 0, 1, 2)));
    List<Machine> machines =
        Stream.concat(side.stream().map(jvm -> jvm.pod), added.stream())
            .map(world::machine)
            .toList();
    world.faults.partition(
        machines, dice.pick(List.of(Network.Block.values())), dice.between(20_000, 300_000));
    for (String pod : added) {
      world.run(dice.between(0, 60_000));
      application.launch(pod);
    }
    faults.pause();
  }

  /** The few names recur, as in a rollback, and some JVMs have no version, as in release 0.9. */
  private void runWithVersions() {
    if (dice.chance(0.4)) {
      world.history.step("with an arbiter");
      application.name = "shop";
      application.hasArbiter = true;
    }
    application.versionNames = List.of("", "a", "b", "c");
    application.changeVersion(dice);
    Runnable update =
        () -> {
          application.changeVersion(dice);
          application.launch();
        };
    either(
        0.3,
        new GracefulChanges(application, dice)::updateVersion,
        () -> runAlone(0.3, () -> either(0.3, update, this::anyFault)));
  }

  /** The first JVM has all controllers, and leaves as the faults begin. */
  private void runManyNames() {
    IntStream.range(0, ApplicationJvm.FEW_CONTROLLERS + dice.random.nextInt(8))
        .forEach(index -> application.version.put("name" + index, 1));
    application.start(1);
    application.check.awaitConvergence();
    application.start(dice.random.nextInt(1, 3));
    faults.shutDown(application.up().get(0));
    world.run(dice.between(0, 1_000));
    faults.disturb(this::anyFault);
  }

  /** Two applications share a cluster, and each lists only its own nodes. */
  private void runBesideNeighbour(boolean isNamed) {
    Application other = new Application(world, "other-");
    other.clockSkew = application.clockSkew;
    other.variantDice = application.variantDice;
    other.changeVersion(dice);
    if (isNamed) {
      application.name = "shop";
      other.name = dice.pick(List.of("", "other"));
      application.hasArbiter = dice.chance(0.3);
      application.neighbours.add(other);
      other.neighbours.add(application);
      world.history.step(
          "'shop' %s an arbiter runs beside '%s'"
              .formatted(application.hasArbiter ? "with" : "without", other.name));
    } else {
      application.electorate.add(other);
      other.electorate.add(application);
    }
    ApplicationFaults otherFaults = new ApplicationFaults(other, dice);
    List<Application> both = dice.shuffled(List.of(application, other));
    Application small = both.get(0);
    Application large = both.get(1);
    List<Runnable> starts =
        List.of(
            () -> small.start(dice.pick(List.of(1, 1, 2))),
            () -> large.start(dice.pick(List.of(1, 3, 3, 4))));
    dice.shuffled(starts).forEach(Runnable::run);
    both.forEach(one -> one.check.awaitConvergence());
    for (int steps = dice.random.nextInt(1, 5); steps > 0; steps--) {
      ApplicationFaults hit = dice.pick(List.of(faults, otherFaults));
      if (dice.chance(0.35)) {
        world.faults.partition(
            Stream.concat(small.up().stream(), Stream.of(dice.pick(large.up())))
                .map(jvm -> jvm.member.machine)
                .toList(),
            Network.Block.DROP,
            dice.between(20_000, 180_000));
      } else {
        either(0.2, hit::faultOfThePlatform, hit::changeOrFault);
      }
      hit.pause();
    }

    otherFaults.awaitEnd();
    faults.recover();
    otherFaults.recover();
  }
}
