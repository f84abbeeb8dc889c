package dev.vertxmesh.runtime.quorum;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.TokenCeiling;
import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.runtime.quorum.Roster.Liveness;
import dev.vertxmesh.runtime.quorum.VoterStore.Stored;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Voters with their heartbeats and disks, and what they answer to controllers and stores. */
class VotingQuorumTest {

  private static final Settings SETTINGS = Settings.defaults();

  private final ManualScheduler time = new ManualScheduler();
  private final Map<String, Host> hosts = new TreeMap<>();

  private final class Host implements Heartbeats, VoterStore {

    final Voter self;
    final VotingQuorum quorum;
    Optional<Stored> disk = Optional.empty();
    Duration diskLatency = Duration.ZERO;
    boolean isCutOff;
    boolean isFrozen;
    boolean hasCrashed;
    boolean isDiskFull;
    Function<Heartbeat, Future<Heartbeat>> handler = VotingQuorumTest::noHandler;

    Host(String node, SeatRules rules) {
      self = new Voters(rules).voter(node);
      quorum =
          rules == SeatRules.ON_DISK
              ? new VotingQuorum(
                  self, time, this, this::members, this, new HostRole(self, this, SETTINGS))
              : VotingQuorum.ofApplication(self, time, this, this::members, SETTINGS);
      hosts.put(node, this);
    }

    private List<String> members() {
      return hosts.keySet().stream().filter(node -> hosts.get(node).isCutOff == isCutOff).toList();
    }

    @Override
    public Future<Void> open(Function<Heartbeat, Future<Heartbeat>> next) {
      handler = next;
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> reopen() {
      return Future.succeededFuture();
    }

    @Override
    public Future<Heartbeat> ask(String node, Heartbeat request, Duration timeout) {
      Host other = hosts.get(node);
      return time.delay(Duration.ofMillis(10))
          .compose(
              arrived ->
                  isFrozen || other.isFrozen
                      ? Future.failedFuture("no answer")
                      : other.handler.apply(request))
          .eventually(() -> time.delay(Duration.ofMillis(10)));
    }

    @Override
    public Future<Void> close() {
      return open(VotingQuorumTest::noHandler);
    }

    @Override
    public Heartbeats within(String application) {
      return this;
    }

    @Override
    public Optional<Stored> restored() {
      return disk;
    }

    @Override
    public Future<Void> save(Stored stored) {
      return isDiskFull
          ? Future.failedFuture("full")
          : time.delay(diskLatency).andThen(written -> disk = Optional.of(stored));
    }

    @Override
    public Future<Optional<Roster>> rosterOf(Voter voter) {
      Host other = hosts.get(voter.node());
      return Future.succeededFuture(
          Optional.ofNullable(other)
              .filter(host -> host.hasCrashed)
              .flatMap(Host::restored)
              .map(Stored::roster));
    }

    @Override
    public Future<Boolean> hasReleasedLock(Voter voter) {
      return Future.succeededFuture(
          hosts.containsKey(voter.node()) && hosts.get(voter.node()).hasCrashed);
    }
  }

  private static Future<Heartbeat> noHandler(Heartbeat request) {
    return Future.failedFuture(new ReplyException(ReplyFailure.NO_HANDLERS));
  }

  private void start(String nodes, SeatRules rules) {
    Voters.nodes(nodes).stream()
        .map(node -> new Host(node, rules))
        .toList()
        .forEach(host -> host.quorum.start());
    time.run(2);
  }

  private VotingQuorum quorum(String node) {
    return hosts.get(node).quorum;
  }

  @Test
  void hostNeitherVotesForARosterNorNamesItUntilItsDiskHasIt() {
    start("ab", SeatRules.ON_DISK);
    hosts.get("a").diskLatency = ofSeconds(3);
    quorum("b").declare("x", Liveness.STOPPED);
    time.run(1);
    Future<Boolean> confirmed = quorum("b").confirm();
    time.run(1);
    assertThat(confirmed.isComplete()).isFalse();
    assertThat(quorum("a").roster()).contains("");

    time.run(2);
    assertThat(confirmed.result()).isTrue();
    assertThat(quorum("a").roster()).contains(hosts.get("b").disk.orElseThrow().roster().digest());
  }

  @Test
  void confirmationNeedsNewVotes() {
    start("ab", SeatRules.ON_DISK);
    hosts.get("a").isFrozen = true;
    Future<Boolean> confirmed = quorum("b").confirm();
    time.run(13);
    assertThat(quorum("b").holds()).isTrue();
    assertThat(confirmed.isComplete()).isFalse();

    time.run(3);
    assertThat(confirmed.result()).isFalse();
    assertThat(quorum("b").reason())
        .contains("1 of 2 hosts are unreachable (a)", "mesh hosts forget a");
  }

  @ParameterizedTest
  @EnumSource(SeatRules.class)
  void lostVoterMayControlItsMeshesUntilItsLeaseHasExpired(SeatRules rules) {
    start("abc", rules);
    VotingQuorum majority = quorum("a");
    hosts.get("c").isCutOff = true;
    time.run(15);
    assertThat(quorum("c").lease(List::of).deadline()).isLessThanOrEqualTo(time.now());
    assertThat(quorum("c").holds()).isFalse();
    assertThat(quorum("c").unsyncedNodes()).containsExactly("a", "b");
    assertThat(majority.unreachableHosts()).containsExactly("c");
    assertThat(majority.mayStillControl("c")).isTrue();
    assertThat(majority.fencedFor("c")).isEmpty();

    time.run(6);
    assertThat(majority.mayStillControl("c")).isFalse();
    assertThat(majority.fencedFor("c")).isPresent();
    assertThat(majority.fencesItself("c")).isTrue();
    assertThat(majority.isDead("c")).isFalse();
    assertThat(majority.hasStopped("c")).isFalse();
  }

  @Test
  void nodeThatWasNeverAVoterIsNotTrustedToFenceItself() {
    start("a", SeatRules.ON_DISK);

    assertThat(quorum("a").fencesItself("x")).isFalse();
  }

  @Test
  void listenersLearnOfALostQuorum() {
    start("ab", SeatRules.IN_MEMORY);
    List<Boolean> notified = new ArrayList<>();
    quorum("b").watch(() -> notified.add(quorum("b").holds()));
    hosts.get("b").isCutOff = true;
    quorum("b").onMembership(false);
    time.run(0);

    assertThat(notified).containsExactly(false);
  }

  @Test
  void observerLearnsOfAnExpiredLeaseBeforeTheNextOneBegins() {
    start("abc", SeatRules.IN_MEMORY);
    List<Boolean> observed = new ArrayList<>();
    quorum("c")
        .observe(
            new VotingQuorum.Observer() {
              @Override
              public void onChange(QuorumState state) {
                observed.add(state.lease().holds());
              }
            });
    hosts.get("c").isCutOff = true;
    quorum("c")
        .update(
            state ->
                Voters.nodes("ab").forEach(node -> state.roster().declare(node, Liveness.CRASHED)));

    assertThat(observed).startsWith(false).endsWith(true);
  }

  @Test
  void restartedHostKeepsTheListOnItsDisk() {
    start("abc", SeatRules.ON_DISK);
    hosts.values().forEach(host -> host.isCutOff = true);
    Host restarted = new Host("A", SeatRules.ON_DISK);
    restarted.disk = hosts.get("a").disk;
    restarted.quorum.start();
    restarted.quorum.onStoredMeshes(List.of("other"));
    time.run(2);

    assertThat(restarted.quorum.holds()).isFalse();
    assertThat(restarted.quorum.clusterIds()).containsExactly("a");
    assertThat(restarted.quorum.unreachableHosts()).containsExactly("b", "c");
  }

  @ParameterizedTest
  @CsvSource({"ab, true", "axy, false"})
  void releasedLockGivesQuorumUnlessItsHostHasPassedTheMajorityOn(String lastList, boolean holds) {
    start("ab", SeatRules.ON_DISK);
    Host crashed = hosts.get("a");
    Roster last =
        crashed
            .disk
            .orElseThrow()
            .roster()
            .propose("a", new Voters(SeatRules.ON_DISK).all(lastList))
            .settle();
    crashed.disk = Optional.of(new Stored(crashed.self, last, Optional.empty()));
    crashed.isCutOff = true;
    crashed.hasCrashed = true;
    time.run(2);
    assertThat(quorum("b").holds()).isEqualTo(holds);
    assertThat(quorum("b").mayStillControl("a")).isFalse();
    assertThat(quorum("b").isDead("a")).as("while its procs exit").isFalse();

    time.run(3);
    assertThat(quorum("b").isDead("a")).isTrue();
  }

  @Test
  void onlyTheNamedHostIsForgottenAndOnlyIfItIsUnreachable() {
    start("abc", SeatRules.ON_DISK);
    assertThat(quorum("c").forget("a").result()).isFalse();

    hosts.get("c").isCutOff = true;
    Future<Boolean> forgotten = quorum("c").forget("a");
    time.run(1);
    assertThat(forgotten.result()).isTrue();
    assertThat(Voters.nodes("abc")).filteredOn(quorum("c")::isForgotten).containsExactly("a");
    assertThat(quorum("c").holds()).isFalse();
  }

  @Test
  void joiningHostIsNeededForWritesBeforeItHasAVote() {
    start("a", SeatRules.ON_DISK);
    quorum("a").useReplica(true);
    start("b", SeatRules.ON_DISK);
    assertThat(quorum("a").awaitsCatchUp()).isTrue();
    assertThat(quorum("a").replicas()).containsExactly("b");
    assertThat(quorum("a").voters()).containsExactly("a", "b");
    assertThat(quorum("b").isMajority(List.of("b"))).isFalse();
    assertThat(quorum("b").isMajority(List.of("a", "b"))).isTrue();
    assertThat(quorum("b").hasVote()).isFalse();

    quorum("a").onCaughtUp(quorum("a").roster().orElseThrow());
    time.run(1);
    assertThat(quorum("a").awaitsCatchUp()).isFalse();
    assertThat(quorum("b").hasVote()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(SeatRules.class)
  void leavingVoterHandsItsMajorityOver(SeatRules rules) {
    start("ab", rules);
    Future<Void> left = quorum("a").leave();
    time.run(2);
    assertThat(left.succeeded()).isTrue();
    assertThat(quorum("b").hasStopped("a")).isTrue();

    hosts.get("a").isCutOff = true;
    time.run(16);
    assertThat(quorum("a").confirm().result()).isFalse();
    assertThat(quorum("b").holds()).isTrue();
  }

  @Test
  void jvmThatHasResignedVotesNoMore() {
    start("a", SeatRules.IN_MEMORY);
    Function<Heartbeat, Future<Heartbeat>> handler = hosts.get("a").handler;
    quorum("a").leave();
    time.run(1);
    start("b", SeatRules.IN_MEMORY);

    Heartbeat late = new Voters(SeatRules.IN_MEMORY).host("b").request("a");
    assertThat(handler.apply(late).result().digest()).isEqualTo("none");
  }

  private static MeshRecord mesh(String name, String node, String cluster) {
    return mesh(name, node, cluster, Optional.of(0L));
  }

  private static MeshRecord mesh(
      String name, String node, String cluster, Optional<Long> takeovers) {
    return new MeshRecord(
        name,
        MeshKind.PROCS,
        1,
        node,
        "",
        Extent.of("hosts", 1),
        "",
        List.of("host"),
        1,
        "",
        "running",
        Instant.EPOCH,
        takeovers,
        Optional.empty(),
        Optional.of(cluster),
        Optional.empty());
  }

  @Test
  void leaseCoversAFailoverOnlyForMeshesOfALostVoterOfThisCluster() {
    start("abc", SeatRules.ON_DISK);
    hosts.get("c").isCutOff = true;
    List<MeshRecord> meshes =
        List.of(mesh("lost", "c", "a"), mesh("healthy", "b", "a"), mesh("foreign", "c", "x"));

    assertThat(quorum("a").lease(() -> meshes).failingOver()).containsExactly("lost");
    assertThat(quorum("c").lease(() -> meshes).failingOver()).isEmpty();
  }

  @Test
  void forgettingAClusterSparesOtherClustersAndRunningMembers() {
    start("ab", SeatRules.ON_DISK);
    List<MeshRecord> meshes =
        List.of(
            mesh("named", "x", "x"),
            mesh("joined", "b", "x"),
            mesh("other", "y", "y"),
            mesh("own", "z", "a"));
    assertThat(quorum("a").forgetCluster("a", meshes).result()).isFalse();

    Future<Boolean> forgotten = quorum("a").forgetCluster("x", meshes);
    time.run(0);
    assertThat(forgotten.result()).isTrue();
    assertThat(Voters.nodes("bxyz")).filteredOn(quorum("a")::isForgotten).containsExactly("x");
    assertThat(quorum("a").clusterIds()).containsExactly("a", "x");
  }

  @Test
  void hostWithoutAVoterFileContinuesTheMeshesOfItsBackup() {
    Host restored = new Host("a", SeatRules.ON_DISK);
    restored.quorum.onStoredMeshes(List.of("x"));
    restored.quorum.start();
    time.run(1);

    assertThat(restored.quorum.clusterIds()).containsExactly("a", "x");
  }

  @Test
  void rosterThatTheDiskHasRefusedIsWrittenLater() {
    Host host = new Host("a", SeatRules.ON_DISK);
    host.isDiskFull = true;
    host.quorum.start();
    time.run(1);
    host.isDiskFull = false;
    time.run(2);

    assertThat(host.disk).isPresent();
  }

  @Test
  void silentMemberPreventsANewClusterButOneWithoutAVoterDoesNot() {
    Host other = new Host("b", SeatRules.IN_MEMORY);
    other.isFrozen = true;
    start("a", SeatRules.IN_MEMORY);
    assertThat(quorum("a").holds()).isFalse();

    other.isFrozen = false;
    time.run(1);
    assertThat(quorum("a").holds()).isTrue();
  }

  @Test
  void hostWithoutQuorumNotesAtOnceWhoseDecisionsItMisses() {
    start("abc", SeatRules.ON_DISK);
    hosts.get("c").isCutOff = true;
    quorum("c").onMembership(false);

    assertThat(quorum("c").unsyncedNodes()).containsExactly("a", "b");
  }

  @Test
  void observerCanGiveUpTheQuorumBeforeARoundOfHeartbeats() {
    start("ab", SeatRules.IN_MEMORY);
    List<Boolean> notified = new ArrayList<>();
    quorum("a").watch(() -> notified.add(quorum("a").holds()));
    quorum("a")
        .observe(
            new VotingQuorum.Observer() {
              @Override
              public void onTick(QuorumState state) {
                state.nodes().expect(NameListing.EMPTY);
              }
            });
    time.run(4);
    assertThat(notified).as("the expected list of nodes is missing").containsExactly(false);
  }

  @Test
  void listenersLearnOfALapseAlthoughTheSameTickRenewsTheQuorum() {
    start("a", SeatRules.ON_DISK);
    List<QuorumState> states = new ArrayList<>();
    quorum("a").update(states::add);
    List<Duration> notified = new ArrayList<>();
    quorum("a").watch(() -> notified.add(time.now()));
    states.get(0).lease().expire();
    time.run(1);
    assertThat(quorum("a").holds()).isTrue();
    assertThat(notified).hasSize(2);
  }

  @Test
  void leaseIsPassedOnOnlyWhenVotesExtendIt() {
    start("ab", SeatRules.ON_DISK);
    List<Duration> deadlines = new ArrayList<>();
    quorum("b").onExtended(() -> deadlines.add(quorum("b").lease(List::of).deadline()));
    time.run(2);
    hosts.get("a").isFrozen = true;
    time.run(5);
    assertThat(deadlines).containsExactly(ofSeconds(17), ofSeconds(18));
  }

  @Test
  void removedHostCanBeForgottenOnce() {
    start("abc", SeatRules.ON_DISK);
    hosts.get("c").isCutOff = true;
    time.run(21);
    Future<Boolean> forgotten = quorum("a").forget("c");
    assertThat(forgotten.isComplete()).as("before it is stored").isFalse();
    time.run(1);
    assertThat(forgotten.result()).isTrue();
    assertThat(quorum("b").isForgotten("c")).isTrue();
    assertThat(quorum("a").forget("c").result()).isFalse();
  }

  @Test
  void leaseCoversNoFailoverOfAMeshThatCannotFailOver() {
    start("abc", SeatRules.ON_DISK);
    hosts.get("c").isCutOff = true;
    MeshRecord owned = mesh("owned", "c", "a", Optional.empty());
    assertThat(quorum("a").lease(() -> List.of(owned)).failingOver()).isEmpty();
  }

  @Test
  void jvmCannotForgetAClusterOfHosts() {
    start("a", SeatRules.IN_MEMORY);
    assertThat(quorum("a").forgetCluster("x", List.of(mesh("procs", "x", "x"))).result()).isFalse();
  }

  @Test
  void lastVoterAdmitsTheWaitingJvmsBeforeItsHandover() {
    start("a", SeatRules.IN_MEMORY);
    start("b", SeatRules.IN_MEMORY);
    hosts.get("b").isCutOff = true;
    start("c", SeatRules.IN_MEMORY);
    assertThat(quorum("a").voters()).containsExactly("a");
    Future<List<String>> voters = quorum("a").prepareHandover().map(done -> quorum("a").voters());
    time.run(7);
    assertThat(voters.result()).containsExactly("a", "c");
  }

  private record Rule(Quorum quorum, String application, Set<String> offered)
      implements ApplicationRule {

    Rule(Quorum quorum, String application) {
      this(quorum, application, new HashSet<>());
    }

    @Override
    public Future<Void> start(Runnable onChange) {
      return Future.succeededFuture();
    }

    @Override
    public Optional<VotingQuorum> voting() {
      return quorum instanceof VotingQuorum voting ? Optional.of(voting) : Optional.empty();
    }

    @Override
    public void onOffered(Set<String> meshes) {
      offered.addAll(meshes);
    }

    @Override
    public <T> Future<T> onLoop(Supplier<Future<T>> task) {
      return task.get();
    }

    @Override
    public Future<Void> leave() {
      return voting().orElseThrow().leave();
    }
  }

  private static List<Object> answersOf(Quorum quorum) {
    return List.of(
        quorum.holds(),
        quorum.hasVote(),
        quorum.reason(),
        quorum.roster(),
        quorum.voters(),
        quorum.replicas(),
        quorum.clusterIds(),
        quorum.unreachableHosts(),
        quorum.unsyncedNodes(),
        quorum.awaitsCatchUp(),
        quorum.isMajority(List.of("b")),
        quorum.isDead("a"),
        quorum.hasStopped("a"),
        quorum.isForgotten("a"),
        quorum.fencedFor("a"),
        quorum.fencesItself("a"),
        quorum.mayStillControl("a"));
  }

  @Test
  void nodeOfAnApplicationVotesOnceAndAnswersAsItsRuleDoes() {
    start("ab", SeatRules.IN_MEMORY);
    quorum("b").useReplica(true);
    NodeQuorum node =
        new NodeQuorum(new NodeQuorum.Ports(time, null, null, null, List::of, List::of));
    assertThat(node.join(new Rule(quorum("b"), ""), () -> {}).succeeded()).isTrue();
    assertThat(node.join(new Rule(quorum("a"), ""), () -> {}).failed()).isTrue();
    assertThat(answersOf(node)).isEqualTo(answersOf(quorum("b")));

    hosts.get("a").isCutOff = true;
    time.run(3);
    assertThat(node.holds()).isFalse();
    assertThat(answersOf(node)).isEqualTo(answersOf(quorum("b")));

    Future<Boolean> forgotten = node.forget("a");
    time.run(3);
    assertThat(forgotten.result()).isTrue();
    assertThat(answersOf(node)).isEqualTo(answersOf(quorum("b")));
  }

  /** An object whose methods return these answers, by name. */
  private static <T> T stub(Class<T> type, Map<String, ?> answers) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> answers.get(method.getName())));
  }

  @Test
  void nodeOfAnApplicationKeepsItsTokensAndEntriesInItsArbiter() {
    TokenCeiling ceiling = stub(TokenCeiling.class, Map.of());
    DurableEntries entries = stub(DurableEntries.class, Map.of());
    Quorum arbiter =
        stub(
            Quorum.class,
            Map.of("tokenCeiling", Optional.of(ceiling), "durableEntries", Optional.of(entries)));
    NodeQuorum node =
        new NodeQuorum(new NodeQuorum.Ports(time, null, null, null, List::of, List::of));
    node.join(new Rule(arbiter, "shop"), () -> {});
    assertThat(node.application()).isEqualTo("shop");
    assertThat(node.tokenCeiling()).containsSame(ceiling);
    assertThat(node.durableEntries()).containsSame(entries);
    assertThat(node.forget("a").result()).isFalse();
  }

  @Test
  void nodeOfAnApplicationGivesUpItsVoteBeforeItReportsThat() {
    start("ab", SeatRules.IN_MEMORY);
    NodeQuorum node =
        new NodeQuorum(new NodeQuorum.Ports(time, null, null, null, List::of, List::of));
    List<Boolean> hasVote = new ArrayList<>();
    node.join(new Rule(quorum("b"), ""), () -> hasVote.add(node.hasVote()));
    node.leave();
    time.run(2);
    assertThat(hasVote).containsExactly(false);
    assertThat(node.hasStopped("b")).isTrue();
  }

  @Test
  void voteOfAnApplicationSaysNothingAboutHosts() {
    start("a", SeatRules.IN_MEMORY);
    Majority ofHosts = new Majority(null, null);
    NodeQuorum node =
        new NodeQuorum(new NodeQuorum.Ports(time, null, null, ofHosts, List::of, List::of));
    assertThat(node.ofHosts()).isSameAs(node);

    node.join(new Rule(quorum("a"), ""), () -> {});
    assertThat(node.ofHosts()).isSameAs(ofHosts);
  }

  @Test
  void ruleOfAnApplicationLearnsTheOffersByWhichItRecognizesItsPeers() {
    start("a", SeatRules.IN_MEMORY);
    NodeQuorum node =
        new NodeQuorum(new NodeQuorum.Ports(time, null, null, null, List::of, List::of));
    Rule rule = new Rule(quorum("a"), "shop");
    node.join(rule, () -> {});
    node.onOffered(Set.of("billing"));

    assertThat(rule.offered()).containsExactly("billing");
  }

  @Test
  void hostCannotForgetTheClusterOfAnApplication() {
    start("a", SeatRules.ON_DISK);
    MeshRecord singleton =
        Json.read(
            MeshRecord.class,
            Json.toJson(mesh("billing", "x", "x")).put("type", OfferKind.SINGLETON.type()));

    assertThat(quorum("a").forgetCluster("x", List.of(singleton)).result()).isFalse();
  }
}
