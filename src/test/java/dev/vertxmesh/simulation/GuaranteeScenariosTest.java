package dev.vertxmesh.simulation;

import static dev.vertxmesh.simulation.Application.BILLING;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guarantees of the manual at the edge of their conditions. */
@Tag("computing")
class GuaranteeScenariosTest extends Scenario {

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private final Application application = new Application(world);
  private final ApplicationCheck check = application.check;
  private final JobWorkload job = new JobWorkload(application);

  enum Setup {
    MULTICAST,
    LISTED_MEMBERS,
    LIST,
    ARBITER,
    STANDBYS
  }

  private void use(Setup setup) {
    application.name = "shop";
    application.hasNodeList = setup == Setup.LIST;
    world.usesMulticast = setup == Setup.MULTICAST;
    application.hasArbiter = setup == Setup.ARBITER || setup == Setup.STANDBYS;
    application.isClustered = setup != Setup.STANDBYS;
    application.version.put(application.feeds, 2);
  }

  /** Starts a JVM whose clock is ahead, and then further ones whose clocks are not. */
  private void start(int jvms, Duration firstIsAhead) {
    application.launch().jvm.wallOrigin = firstIsAhead.toMillis();
    check.awaitConvergence();
    application.start(jvms - 1);
    check.awaitConvergence();
  }

  private void startJob(int jvms, Duration firstIsAhead) {
    job.work = jvm -> Future.succeededFuture();
    application.workloads.add(job);
    start(jvms, firstIsAhead);
    world.await("two runs", () -> job.runs.size() > 1);
  }

  private OfferedActor singleton() {
    world.await("the singleton", () -> !check.serving(BILLING).isEmpty());
    assertThat(check.serving(BILLING)).hasSize(1);
    return check.serving(BILLING).get(0);
  }

  private void cutOff(ApplicationJvm jvm, Duration time) {
    faults.partition(jvm.member.machine, Network.Block.DROP, time);
  }

  private void launchApart(Duration time, String... pods) {
    faults.partition(Stream.of(pods).map(world::machine).toList(), Network.Block.DROP, time);
    Stream.of(pods).forEach(application::launch);
  }

  private List<Instant> plannedTimes() {
    return job.runs.stream().map(run -> run.claim().plannedTime()).toList();
  }

  /** Hazelcast takes a moment to remove a member, and completes that even if it answers again. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void freezeThatEndsJustAtTheTimeoutDelaysNoFailover(boolean isRemoved) {
    use(Setup.LIST);
    start(3, Duration.ZERO);
    world.run(MINUTE);
    OfferedActor old = singleton();
    Member frozen = old.owner.member;
    faults.freeze(frozen.jvm, Duration.ofSeconds(15));
    world.run(Duration.ofSeconds(10));
    frozen.side.members.forEach(other -> other.heardAt.put(frozen, world.timeline.now()));
    frozen.heardAt.replaceAll((other, time) -> world.timeline.now());
    world.run(Duration.ofMillis(5_500));
    if (isRemoved) {
      faults.partition(frozen.machine, Network.Block.REJECT, MINUTE);
    }
    world.run(Duration.ofMillis(5_500));

    assertThat(check.serving(BILLING))
        .singleElement()
        .matches(next -> next != old && !(isRemoved && next.owner == old.owner));
  }

  private void awaitRun() {
    int before = job.runs.size();
    world.await("a run", () -> job.runs.size() > before);
  }

  // One instance

  @ParameterizedTest
  @EnumSource(names = {"LISTED_MEMBERS", "LIST", "ARBITER"})
  void replacementsForAllJvmsWaitWhileThoseRunBeyondAPartition(Setup setup) {
    use(setup);
    start(3, Duration.ZERO);
    List<ApplicationJvm> old = application.up();
    OfferedActor first = singleton();

    launchApart(MINUTE.multipliedBy(4), "new1", "new2", "new3");
    world.run(MINUTE.multipliedBy(3));
    assertThat(check.instances(BILLING)).containsExactly(first);

    old.forEach(application::delete);
    assertThat(singleton().owner).isNotIn(old);
  }

  @Test
  void emptyListLetsNoJvmStartAlone() {
    use(Setup.LIST);
    List<String> pods = List.of("one", "other");
    pods.forEach(world::machine);
    pods.forEach(pod -> launchApart(MINUTE.multipliedBy(3), pod));
    pods.forEach(application::unlist);
    world.run(MINUTE.multipliedBy(3));
    assertThat(check.instances(BILLING)).isEmpty();

    application.editList(names -> names.addAll(pods));
    check.awaitConvergence();
    assertThat(check.instances(BILLING)).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"LIST", "ARBITER", "STANDBYS"})
  void successorWaitsForASlowStopWhileMostJvmsLeaveAtOnce(Setup setup) {
    use(setup);
    start(4, Duration.ZERO);
    OfferedActor first = singleton();
    first.occupy(Duration.ofSeconds(8));

    application.up().subList(0, 3).forEach(application::shutDown);
    world.run(Duration.ofSeconds(7));
    assertThat(check.instances(BILLING)).containsExactly(first);

    world.run(Duration.ofSeconds(5));
    assertThat(check.serving(BILLING)).map(actor -> actor.owner).isEqualTo(application.up());
  }

  @Test
  void oneOfTheJvmsThatRaceForAnExpiredRecordWins() {
    use(Setup.STANDBYS);
    start(3, Duration.ZERO);
    application.arbiter.latencyMillis = 500;

    application.up().forEach(application::restartAtOnce);
    world.run(MINUTE);

    assertThat(check.instances(BILLING)).hasSize(2).endsWith(singleton());
  }

  // Failover

  @ParameterizedTest
  @EnumSource(names = {"MULTICAST", "LISTED_MEMBERS", "ARBITER"})
  void onlySurvivorThatHasMadeTheCallTakesOver(Setup setup) {
    use(setup);
    start(2, Duration.ZERO);
    application.version.remove(BILLING);
    application.start(1);
    check.awaitConvergence();

    application.powerOff(singleton().owner);
    world.run(Duration.ofSeconds(22));

    assertThat(check.serving(BILLING)).hasSize(1);
  }

  // Tokens

  @ParameterizedTest
  @EnumSource
  void tokensRiseOnJvmsWhoseClocksAreBehind(Setup setup) {
    use(setup);
    start(3, HOUR);

    application.powerOff(singleton().owner);
    singleton();
    application.start(1);
    world.await(application.shutDown(singleton().owner));
    singleton();
    world.await(application.restart(BILLING));

    assertThat(check.instances(BILLING))
        .map(actor -> actor.spawn.fencingToken())
        .hasSizeGreaterThanOrEqualTo(3)
        .isSorted()
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @EnumSource(names = {"ARBITER", "STANDBYS"})
  void tokenRisesIfTheRecordIsLostWithAllJvmsButOne(Setup setup) {
    use(setup);
    start(2, HOUR);
    OfferedActor first = singleton();

    application.powerOff(first.owner);
    application.arbiter.delete();

    assertThat(singleton().spawn.fencingToken()).isGreaterThan(first.spawn.fencingToken());
  }

  // Jobs

  @ParameterizedTest
  @EnumSource(names = {"LIST", "ARBITER", "STANDBYS"})
  void shortJobIsNotRepeatedByJvmsWhoseClocksAreBehind(Setup setup) {
    use(setup);
    startJob(4, MINUTE.multipliedBy(3));

    world.await(application.shutDown(job.holder().owner));
    awaitRun();
    job.holder().owner.jvm.wallOrigin = MINUTE.toMillis();
    awaitRun();
    application.powerOff(job.holder().owner);
    awaitRun();

    assertThat(plannedTimes()).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void claimsOutlastAPartitionInWhichNoJvmHasQuorum() {
    use(Setup.LIST);
    startJob(3, MINUTE.multipliedBy(3));
    ApplicationJvm holder = job.holder().owner;

    application.up().forEach(jvm -> cutOff(jvm, MINUTE));
    world.await(
        "the loss of quorum", () -> application.up().stream().allMatch(jvm -> jvm.tenure() == 0));
    application.powerOff(holder);
    awaitRun();

    assertThat(plannedTimes()).isSorted().doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @EnumSource(names = {"MULTICAST", "LISTED_MEMBERS", "LIST", "ARBITER"})
  void onlyAListOrAnArbiterKeepsAJvmThatStartsApartFromRepeatingATime(Setup setup) {
    use(setup);
    startJob(3, Duration.ZERO);

    launchApart(MINUTE, "apart");
    world.run(MINUTE);
    check.awaitConvergence();
    awaitRun();

    assertThat(plannedTimes().stream().distinct().count() < job.runs.size())
        .as("a repeated time among %s", plannedTimes())
        .isEqualTo(setup == Setup.MULTICAST);
  }

  /** This is a documented limit. */
  @Test
  void mergeOfClustersThatHaveFormedApartForgetsTheClaimsOfOne() {
    use(Setup.MULTICAST);
    startJob(1, Duration.ZERO);
    ApplicationJvm first = job.holder().owner;
    launchApart(MINUTE, "apart");
    world.run(Duration.ofSeconds(30));
    application.clockSkew = Optional.of(MINUTE.multipliedBy(3));
    first.jvm.wallOrigin = MINUTE.multipliedBy(3).toMillis();
    world.run(Duration.ofSeconds(20));
    first.jvm.wallOrigin = 0;
    List<Instant> beforeMerge = plannedTimes();

    check.awaitConvergence();
    world.await(application.shutDown(first));
    int runs = job.runs.size();
    world.run(MINUTE.multipliedBy(3));

    assertThat(plannedTimes().stream().skip(runs)).containsAnyElementsOf(beforeMerge);
  }

  @ParameterizedTest
  @EnumSource(names = {"LISTED_MEMBERS", "LIST", "ARBITER"})
  void mergeDoesNotUndoAPauseThatTheEarlierHolderHasMissed(Setup setup) {
    use(setup);
    startJob(3, MINUTE);
    ApplicationJvm first = job.holder().owner;
    cutOff(first, MINUTE);
    world.run(Duration.ofSeconds(45));
    assertThat(job.holder().owner).isNotSameAs(first);
    assertThat(world.await(job.command(runner -> runner.setPaused(true))).cause()).isNull();
    List<Instant> beforePause = plannedTimes();

    check.awaitConvergence();
    application.up().stream().filter(jvm -> jvm != first).forEach(application::shutDown);
    world.run(MINUTE);

    assertThat(job.holder().owner).isSameAs(first);
    assertThat(plannedTimes()).isEqualTo(beforePause);
  }
}
