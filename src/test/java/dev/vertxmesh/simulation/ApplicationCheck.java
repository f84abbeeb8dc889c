package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the invariants of offered meshes by what their verticles do. */
final class ApplicationCheck {

  static final Duration STEP = Duration.ofMillis(250);
  private static final Duration CONVERGENCE_LIMIT = Duration.ofMinutes(5);

  /** For how long different versions keep the shares uneven. */
  static final Duration MIXTURE = Duration.ofMinutes(10);

  /** Longer than a polling round. */
  private static final Duration REST = Duration.ofSeconds(11);

  /** A third of the default timeout of an ask. */
  private static final long ASK_LIMIT_MILLIS = 10_000;

  /** How far a token may lag behind the clock. */
  private static final long TOKEN_LAG_MILLIS = 1_000;

  /** The imbalance from which ranks of any name move. */
  private static final int CROWDED = 4;

  /** How often the singleton has left a crowded JVM. */
  int singletonsRebalanced;

  /** How often it has moved before its controller's JVM had read the admission of a new JVM. */
  int singletonsMovedEarly;

  /** The meshes whose stop was confirmed, and that must not start again. */
  final Set<String> stopped = new HashSet<>();

  final KeyTokenCheck keys;

  private final World world;
  private final Application application;
  private final Map<String, List<OfferedActor>> actors = new TreeMap<>();

  /** The cluster to which each instance's JVM belonged when it started. */
  private final Map<OfferedActor, Optional<String>> clusters = new HashMap<>();

  private final Set<ApplicationJvm> hadQuorum = new HashSet<>();
  private final Map<ApplicationJvm, Long> tenures = new LinkedHashMap<>();

  /** The instances whose tokens come from the arbiter, which is not so during its rollout. */
  private final Set<OfferedActor> belowCeiling = new HashSet<>();

  /** When a JVM last began a tenure while no other had one. */
  long quorumRegainedAt;

  /** The instances whose cluster has been without quorum since their start. */
  private final Set<OfferedActor> beforeLossOfQuorum = new HashSet<>();

  /** The instances of living JVMs that each JVM has at some time taken for dead. */
  private final Map<ApplicationJvm, Set<OfferedActor>> forgotten = new HashMap<>();

  /** The earlier instances whose tokens the arbiter may have lacked when each one started. */
  private final Map<OfferedActor, List<OfferedActor>> lostAtStart = new HashMap<>();

  /** The first instance of each mesh that two clusters have continued side by side. */
  private final Set<OfferedActor> forked = new HashSet<>();

  private final Map<Token, Sent> sent = new HashMap<>();

  /** The JVMs whose mixture of versions has lasted for long enough to be balanced. */
  private List<ApplicationJvm> lastingMixture = List.of();

  private boolean graceful;
  private int starts;

  /**
   * When a token was first sent, how the wall clock of its controller was set, and whether that
   * still decided by vote.
   */
  private record Sent(long time, long wallOrigin, boolean byVote) {}

  private record Token(String mesh, long value) {
    static Token of(SpawnActors spawn) {
      return new Token(spawn.mesh(), spawn.fencingToken());
    }
  }

  ApplicationCheck(World world, Application application) {
    this.world = world;
    this.application = application;
    this.keys = new KeyTokenCheck(world, application);
    world.network.onSent = world.network.onSent.andThen(this::onSent);
  }

  /** All instances that the mesh has had, in the order of their start. */
  List<OfferedActor> instances(String mesh) {
    return actors.getOrDefault(mesh, List.of());
  }

  List<OfferedActor> serving(String mesh) {
    return instances(mesh).stream().filter(OfferedActor::isServing).toList();
  }

  long servedBy(ApplicationJvm jvm, String mesh) {
    return serving(mesh).stream().filter(actor -> actor.owner == jvm).count();
  }

  void onQuorum() {
    tenures
        .entrySet()
        .removeIf(
            held -> !held.getKey().jvm.isAlive() || held.getKey().tenure() != held.getValue());
    if (tenures.isEmpty()) {
      quorumRegainedAt = world.timeline.now();
      beforeLossOfQuorum.addAll(clusters.keySet());
    } else if (application.mayStartApart() && !application.hasArbiter) {
      noteClustersWithoutQuorum();
    }
    application.up().stream()
        .filter(jvm -> jvm.tenure() > 0)
        .forEach(jvm -> tenures.put(jvm, jvm.tenure()));
    application.up().forEach(this::noteForgotten);
    world.coverage.reachIf(
        Danger.VOTER_DROPPED_IN_MERGE,
        tenures.keySet().stream().anyMatch(this::overlooksSingleton));
  }

  private boolean overlooksSingleton(ApplicationJvm jvm) {
    return !jvm.quorum().hasVote()
        && serving(application.billing).stream()
            .map(actor -> actor.owner.member.localNode())
            .anyMatch(
                node ->
                    jvm.quorum().replicas().contains(node)
                        && !jvm.quorum().voters().contains(node));
  }

  /** The quorum of a cluster that has formed apart keeps no token of another one. */
  private void noteClustersWithoutQuorum() {
    List<String> withQuorum =
        tenures.keySet().stream().flatMap(jvm -> jvm.quorum().clusterIds().stream()).toList();
    clusters.keySet().stream()
        .filter(actor -> clusters.get(actor).filter(withQuorum::contains).isEmpty())
        .forEach(beforeLossOfQuorum::add);
  }

  /** An instance never resumes its work, so comparing at each start covers all times. */
  void onStart(OfferedActor actor) {
    String mesh = actor.spawn.mesh();
    clusters.put(actor, actor.owner.quorum().clusterIds().stream().findFirst());
    if (actor.owner.quorum().tokenCeiling().isPresent()
        && !sent.get(Token.of(actor.spawn)).byVote()) {
      belowCeiling.add(actor);
    }
    lostAtStart.put(
        actor,
        instances(mesh).stream()
            .filter(earlier -> application.arbiter.mayHaveLostWritesOf(earlier.owner))
            .toList());
    boolean isOwn = !isOfAWorkload(mesh);
    starts += isOwn ? 1 : 0;

    instances(mesh).stream()
        .filter(earlier -> earlier.rank == actor.rank)
        .forEach(earlier -> compare(earlier, actor));
    if (stopped.contains(mesh)) {
      world.fail(Invariant.STAYS_STOPPED, "a stopped mesh starts", actor);
    }
    if (mesh.equals(application.billing)
        && !instances(mesh).isEmpty()
        && instances(mesh).get(instances(mesh).size() - 1).owner.isUp()
        && imbalance() >= CROWDED - 1) {
      singletonsRebalanced++;
    }
    if (graceful && isOwn) {
      checkBudget(actor);
    }
    actors.computeIfAbsent(mesh, first -> new ArrayList<>()).add(actor);
    application.workloads.forEach(workload -> workload.onChange(actor));
  }

  private void onSent(Object request, Future<?> answer) {
    if (request instanceof GetStates poll && poll.renewal().isPresent()) {
      long epoch = poll.renewal().get().epoch();
      answer.onFailure(
          refusal ->
              world.coverage.reachIf(
                  Danger.SPAWN_SUPERSEDED,
                  ErrorCode.STALE_EPOCH.matches(refusal)
                      && instances(poll.mesh()).stream()
                          .noneMatch(one -> one.spawn.epoch() == epoch)));
    }
    if (request instanceof SpawnActors spawn) {
      Jvm sender = world.timeline.current().jvm;
      boolean byVote =
          application.up().stream()
              .anyMatch(jvm -> jvm.jvm == sender && jvm.quorum().tokenCeiling().isEmpty());
      sent.putIfAbsent(Token.of(spawn), new Sent(world.timeline.now(), sender.wallOrigin, byVote));
    }
  }

  /** The controller chooses the destination of a move now. */
  void onReleased(OfferedActor actor) {
    if (graceful && actor.spawn.mesh().equals(application.billing) && actor.owner.hasArbiter()) {
      List<Member> controllers = world.network.listeners(Addresses.controller(application.billing));
      List<String> ready =
          application.up().stream()
              .filter(ApplicationJvm::isReady)
              .map(jvm -> jvm.member.localNode())
              .toList();
      boolean lags =
          application.up().stream()
              .filter(jvm -> controllers.contains(jvm.member))
              .anyMatch(jvm -> !jvm.quorum().voters().containsAll(ready));
      singletonsMovedEarly += lags ? 1 : 0;
    }
  }

  private boolean isOfAWorkload(String mesh) {
    return application.workloads.stream().anyMatch(workload -> workload.owns(mesh));
  }

  /** Applies checks 1 and 2 to an instance that starts, and one of its predecessors. */
  void compare(OfferedActor earlier, OfferedActor later) {
    if (world.coverage.reachIf(
        Danger.LIVING_CLUSTER_ABSORBED, earlier.mayWork() && areStillApart(earlier, later))) {
      forked.add(firstOfItsMesh(earlier));
    }
    if (earlier.mayWork() || earlier.mayFinish()) {
      if (mayBeApart(earlier, later)) {
        world.coverage.reach(Danger.RANK_IN_TWO_CLUSTERS);
        world.coverage.reachIf(
            Danger.EPOCH_IN_TWO_CLUSTERS,
            application.mayStartApart() && earlier.spawn.epoch() == later.spawn.epoch());
      } else if (!world.coverage.reachIf(
              Danger.STOP_OUTLASTS_MERGE, stopsOutsideTheVote(earlier, later))
          && !application.arbiter.hides(earlier.owner, later.owner)) {
        world.fail(
            Invariant.SINGLE_INSTANCE, "two verticles admit work", earlier + " and " + later);
      }
    } else if (earlier.spawn.fencingToken() >= later.spawn.fencingToken()
        && !world.coverage.reachIf(Danger.TOKEN_LOST, mayHaveLowerToken(earlier, later))) {
      world.fail(
          Invariant.RISING_TOKENS, "a verticle has no higher token", later + " after " + earlier);
    }
  }

  /** Whether the two have started in clusters that have formed separately. */
  boolean mayBeApart(OfferedActor earlier, OfferedActor later) {
    return mayBeApart(earlier, later, later.owner.quorum().clusterIds())
        || areStillApart(earlier, later)
        || isForgottenByNeighbour(earlier, later);
  }

  /** Whether a JVM of the other cluster has fenced the instance, and is not admitted yet. */
  private boolean stopsOutsideTheVote(OfferedActor earlier, OfferedActor later) {
    return mayBeApart(earlier, later, List.of())
        && !earlier.mayWork()
        && earlier.owner.tenure() == 0;
  }

  /** Without a list, a cluster also absorbs one that a JVM has left, which is no merge. */
  private boolean areStillApart(OfferedActor earlier, OfferedActor later) {
    return mayBeApart(earlier, later, List.of())
        && earlier.owner.isUp()
        && later.owner.quorum().isForgotten(earlier.owner.member.localNode());
  }

  private boolean mayBeApart(OfferedActor earlier, OfferedActor later, List<String> merged) {
    return application.mayStartApart()
        && !haveArbiter(earlier, later)
        && !clusters.get(earlier).equals(clusters.get(later))
        && !merged.containsAll(clusters.get(earlier).stream().toList());
  }

  /**
   * Whether separate clusters have spawned or continued their meshes, even if they have merged
   * since.
   */
  boolean haveFormedApart(OfferedActor earlier, OfferedActor later) {
    return mayBeApart(firstOfItsMesh(earlier), firstOfItsMesh(later), List.of())
        || (forked.contains(firstOfItsMesh(earlier)) && mayBeApart(earlier, later, List.of()));
  }

  /**
   * The tokens of a mesh follow the clocks of the cluster that has spawned it, even after a merge.
   */
  private OfferedActor firstOfItsMesh(OfferedActor actor) {
    return instances(actor.spawn.mesh()).stream()
        .filter(other -> other.spawn.epoch() == actor.spawn.epoch())
        .findFirst()
        .orElse(actor);
  }

  /**
   * An unnamed neighbour forgets a living JVM if it is cut off, because its list lacks that JVM.
   */
  private boolean isForgottenByNeighbour(OfferedActor earlier, OfferedActor later) {
    noteForgotten(later.owner);
    return forgotten.getOrDefault(later.owner, Set.of()).contains(earlier);
  }

  private void noteForgotten(ApplicationJvm observer) {
    if (application.hasNodeList && application.electorate.size() > 1) {
      clusters.keySet().stream()
          .filter(actor -> actor.owner.jvm.isAlive())
          .filter(actor -> observer.quorum().isForgotten(actor.owner.member.localNode()))
          .forEach(forgotten.computeIfAbsent(observer, first -> new HashSet<>())::add);
    }
  }

  /** Whether the JVMs of a cluster that has formed separately still have quorum. */
  boolean hasSecondCluster() {
    return application.mayStartApart()
        && application.up().stream()
                .filter(jvm -> jvm.tenure() > 0)
                .map(jvm -> jvm.quorum().clusterIds().stream().findFirst())
                .distinct()
                .count()
            > 1;
  }

  private static boolean haveArbiter(OfferedActor one, OfferedActor other) {
    return one.owner.hasArbiter() && other.owner.hasArbiter();
  }

  /** Whether the earlier token may be lost, and the wall clocks differ too much to replace it. */
  boolean mayHaveLowerToken(OfferedActor earlier, OfferedActor later) {
    boolean mayBeLost =
        belowCeiling.containsAll(List.of(earlier, later))
            ? earlier.owner != later.owner && mayBeReservedWithout(earlier, later)
            : mayBeApart(earlier, later)
                || haveFormedApart(earlier, later)
                || beforeLossOfQuorum.contains(earlier);
    return mayBeLost && isAheadOfTheClock(earlier, later);
  }

  /** Whether the arbiter lacked the earlier token when the block of the later one came into use. */
  private boolean mayBeReservedWithout(OfferedActor earlier, OfferedActor later) {
    return blockOf(later).anyMatch(other -> lostAtStart.get(other).contains(earlier));
  }

  /** The instances up to this one that may have tokens of its block, in the order of starts. */
  private Stream<OfferedActor> blockOf(OfferedActor actor) {
    long token = actor.spawn.fencingToken();
    return Stream.concat(instances(actor.spawn.mesh()).stream(), Stream.of(actor))
        .filter(other -> token - other.spawn.fencingToken() < TokenCeiling.BLOCK)
        .filter(other -> other.spawn.fencingToken() <= token);
  }

  /**
   * Whether the earlier token was ahead of the clock of the later instance's controller. With an
   * arbiter, that reads its clock only for a new block, at any time since the earlier token.
   */
  private boolean isAheadOfTheClock(OfferedActor earlier, OfferedActor later) {
    long before = sent.get(Token.of(earlier.spawn)).time();
    Sent after = sent.get(Token.of(later.spawn));
    long mostSkew = application.clockSkew.orElse(Duration.ZERO).toMillis();
    long readAt =
        belowCeiling.contains(later) && after.time() - before <= mostSkew ? before : after.time();
    OfferedActor reader =
        belowCeiling.contains(later) ? blockOf(later).findFirst().orElseThrow() : later;
    long clock = sent.get(Token.of(reader.spawn)).wallOrigin() + readAt;
    return earlier.spawn.fencingToken() >= SpawnActors.fencingToken(clock - TOKEN_LAG_MILLIS, 0);
  }

  /**
   * A rank that was moving when the mesh shrank stays down, so only those that all versions have
   * are counted.
   */
  private void checkBudget(OfferedActor starting) {
    IntSummaryStatistics sizes = application.countsEverOffered(starting.spawn.mesh());
    Map<Integer, OfferedActor> latest = new TreeMap<>();
    instances(starting.spawn.mesh()).forEach(actor -> latest.put(actor.rank, actor));
    List<OfferedActor> moving =
        latest.values().stream()
            .filter(actor -> actor.wasMoved() && actor.rank < sizes.getMin())
            .toList();
    if (moving.size() > (sizes.getMax() + 7) / 8) {
      world.fail(Invariant.BUDGET, "too many verticles move at once", moving);
    }
  }

  // Graceful changes

  /** From now on, no JVM may lose quorum, and every ask must be answered. */
  void expectGraceful() {
    graceful = true;
    probe();
  }

  void expectFaults() {
    graceful = false;
  }

  private void probe() {
    if (!graceful) {
      return;
    }
    for (ApplicationJvm jvm : application.up()) {
      if (jvm.tenure() == 1) {
        hadQuorum.add(jvm);
      } else if (hadQuorum.contains(jvm)) {
        world.fail(Invariant.GRACEFUL, "a JVM loses quorum", jvm);
      }
    }
    String mesh = world.timeline.pick(List.of(application.billing, application.feeds));
    int ranks = application.up().stream().mapToInt(jvm -> jvm.offers.get(mesh)).min().orElseThrow();
    ask(mesh, world.timeline.random.nextInt(ranks), world.timeline.now());
    world.timeline.after(world.timeline.between(1, 1_000), this::probe);
  }

  /**
   * Asks as a sender without a route does: it needs the controller, and waits for a rank that
   * moves.
   */
  private void ask(String mesh, int rank, long since) {
    if (!graceful) {
      return;
    }
    FindRanks query = new FindRanks(mesh, Ranks.of(rank), 0L, "", Duration.ZERO);
    world
        .timeline
        .pick(application.up())
        .transport(0)
        .ask(Addresses.controller(mesh), Action.FIND_RANKS, query, FoundRanks.class, STEP)
        .otherwise(new FoundRanks(List.of(), List.of(), query.ranks()))
        .onSuccess(
            found -> {
              if (!graceful
                  || isAnswered(query, found)
                  || application.up().stream().anyMatch(jvm -> jvm.offers.get(mesh) <= rank)) {
                return;
              }
              boolean isFinal = found.coming().isEmpty() && !found.ended().isEmpty();
              if (isFinal || world.timeline.now() - since > ASK_LIMIT_MILLIS) {
                world.fail(Invariant.GRACEFUL, "an ask fails", query + ": " + found);
              }
              world.timeline.after(STEP, () -> ask(mesh, rank, since));
            });
  }

  boolean isAnswered(FindRanks query, FoundRanks found) {
    return found.running().stream()
        .anyMatch(
            at ->
                instances(query.mesh()).stream()
                    .anyMatch(
                        actor ->
                            at.ranks().contains(actor.rank)
                                && actor.isServing()
                                && actor.owner.member.localNode().equals(at.agent())));
  }

  // Convergence

  /** Waits until the JVMs form one cluster, in which all offered ranks serve, evenly spread. */
  void awaitConvergence() {
    await(Invariant.ONE_CLUSTER, "the JVMs do not form one cluster", this::isOneCluster);
    await(
        Invariant.CONVERGENCE,
        "the ranks do not match the offers",
        () -> meshes().allMatch(this::matchesOffers));
    if (application.hasMixedVersions() && !lastingMixture.containsAll(application.up())) {
      world.coverage.reach(Danger.LASTING_MIXTURE);
      lastingMixture = application.up();
      world.run(MIXTURE);
    }
    await(
        Invariant.AT_REST,
        "the ranks are spread unevenly",
        () -> isOneCluster() && meshes().allMatch(mesh -> matchesOffers(mesh) && isEven(mesh)));
  }

  /** Returns whether a polling round passes in which no verticle starts or stops. */
  boolean staysAtRest() {
    return staysAtRest(REST);
  }

  boolean staysAtRest(Duration time) {
    int before = starts;
    world.run(time);
    return starts == before && meshes().allMatch(this::matchesOffers);
  }

  /** How many more ranks one JVM serves than another. Keys are balanced only among themselves. */
  private long imbalance() {
    List<String> names = actors.keySet().stream().filter(mesh -> !hasKeys(mesh)).toList();
    LongSummaryStatistics loads =
        application.active().stream()
            .mapToLong(jvm -> names.stream().mapToLong(mesh -> servedBy(jvm, mesh)).sum())
            .summaryStatistics();
    return loads.getMax() - loads.getMin();
  }

  private boolean hasKeys(String mesh) {
    SpawnActors spawn = instances(mesh).get(0).spawn;
    return OfferKind.isKeyed(spawn.type(), spawn.extent());
  }

  /** Lets ranks leave a crowded JVM, as far as the offers allow that. */
  void awaitBalance() {
    application.workloads.forEach(Workload::awaitSteps);
    for (int rounds = 0; rounds < 3 && (imbalance() >= CROWDED || hasStoppingRanks()); rounds++) {
      world.run(REST);
      awaitConvergence();
    }
  }

  /** A rank that waits for a long call before it moves still counts for its JVM. */
  private boolean hasStoppingRanks() {
    return actors.values().stream()
        .flatMap(List::stream)
        .anyMatch(actor -> actor.owner.isUp() && actor.isLive() && actor.wasMoved());
  }

  void requireRest() {
    if (!staysAtRest()) {
      throw new Violation(Invariant.AT_REST, "ranks move at rest", describe());
    }
  }

  void await(Invariant invariant, String failure, BooleanSupplier condition) {
    long end = world.timeline.now() + CONVERGENCE_LIMIT.toMillis();
    while (!condition.getAsBoolean()) {
      if (world.timeline.now() > end) {
        throw new Violation(invariant, failure, describe());
      }
      world.run(STEP);
    }
  }

  boolean isOneCluster() {
    if (!application.isClustered) {
      return application.active().size() == 1
          && application.up().stream().allMatch(jvm -> jvm.isReady() != jvm.quorum().isStandby());
    }
    List<ApplicationJvm> up =
        application.electorate.stream().flatMap(one -> one.up().stream()).toList();
    return up.stream()
        .allMatch(
            jvm ->
                jvm.isReady()
                    && jvm.quorum().voters().size() == up.size()
                    && jvm.quorum().unreachableHosts().isEmpty()
                    && jvm.quorum().roster().equals(up.get(0).quorum().roster()));
  }

  private Stream<String> meshes() {
    return Stream.concat(
            actors.keySet().stream(),
            application.up().stream().flatMap(jvm -> jvm.offers.keySet().stream()))
        .distinct()
        .filter(mesh -> !isOfAWorkload(mesh));
  }

  private Stream<ApplicationJvm> offering(String mesh) {
    return application.active().stream().filter(jvm -> jvm.offers.containsKey(mesh));
  }

  /**
   * Whether one controller lists exactly the ranks that serve. While offers differ, any size is
   * right.
   */
  private boolean matchesOffers(String mesh) {
    if (application.active().isEmpty()) {
      return false;
    }
    Side side = application.active().get(0).member.side;
    List<Integer> counts = offering(mesh).map(jvm -> jvm.offers.get(mesh)).distinct().toList();
    List<String> serving =
        serving(mesh).stream()
            .sorted(Comparator.comparingInt(actor -> actor.rank))
            .map(actor -> actor.owner.member.localNode())
            .toList();
    Optional<MeshRecord> listed = side.meshes.get(mesh).filter(record -> !record.hasEnded());
    if (counts.isEmpty()) {
      return serving.isEmpty() && listed.isEmpty();
    }
    return listed.filter(record -> record.members().equals(serving)).isPresent()
        && (counts.size() > 1 || counts.get(0) == serving.size())
        && world.network.listeners(Addresses.controller(mesh)).stream()
                .filter(member -> application.isClustered || member.side == side)
                .count()
            == 1;
  }

  private boolean isEven(String mesh) {
    LongSummaryStatistics shares =
        offering(mesh).mapToLong(jvm -> servedBy(jvm, mesh)).summaryStatistics();
    return shares.getCount() == 0 || shares.getMax() - shares.getMin() <= 1;
  }

  private String describe() {
    return Stream.concat(
            application.up().stream()
                .map(jvm -> jvm + " in tenure " + jvm.tenure() + " " + jvm.quorum().reason()),
            meshes()
                .filter(mesh -> !matchesOffers(mesh) || !isEven(mesh))
                .map(mesh -> mesh + ": " + serving(mesh)))
        .collect(Collectors.joining("; "));
  }
}
