package dev.vertxmesh.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.application.schedule.Cron;
import dev.vertxmesh.application.schedule.JobRunner;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.JobState;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scheduled jobs on virtual time, which begins at midnight. */
@Tag("computing")
class JobScenariosTest extends Scenario {

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Application application = new Application(world);
  private final JobWorkload job = new JobWorkload(application);

  private void start(int jvms, String cron) {
    job.timetable = new Cron(cron, ZoneOffset.UTC);
    application.version.clear();
    application.workloads.add(job);
    application.start(jvms);
    application.check.awaitConvergence();
    world.await("the job", () -> !application.check.serving(JobWorkload.NAME).isEmpty());
    world.await(job.command(JobRunner::status));
  }

  private RunReport nextRun() {
    int before = job.runs.size();
    world.await("a run", () -> job.runs.size() > before);
    return job.runs.get(before).claim();
  }

  private List<Long> plannedSeconds() {
    return job.runs.stream().map(run -> run.claim().plannedTime().getEpochSecond()).toList();
  }

  private void setClocks(Duration ahead) {
    application.up().forEach(jvm -> jvm.jvm.wallOrigin = ahead.toMillis());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rolloutWaitsForEachRunAndSkipsNoTime(boolean arbiter) {
    application.hasArbiter = arbiter;
    start(3, "*/2 * * * * *");
    long first = nextRun().plannedTime().getEpochSecond();
    application.up().forEach(jvm -> jvm.startTime = Duration.ofSeconds(5));
    world.await(application.shutDown(job.holder().owner));
    application.up().forEach(jvm -> jvm.startTime = Duration.ZERO);
    application.replace(application.up(), true);
    application.replace(application.up(), false);
    long last = nextRun().plannedTime().getEpochSecond();

    assertThat(plannedSeconds())
        .containsSequence(Stream.iterate(first, time -> time <= last, time -> time + 2).toList());
    assertThat(job.reports)
        .map(RunReport::outcome)
        .containsOnly(Outcome.RUNNING, Outcome.SUCCEEDED);
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "0, true"})
  void interruptedRunIsRepeatedOnlyOnRequest(int retries, boolean arbiter) {
    application.hasArbiter = arbiter;
    job.retries = retries;
    start(3, "* * * * *");
    RunReport lost = nextRun();
    application.powerOff(job.holder().owner);
    RunReport next = nextRun();

    assertThat(job.reports(Outcome.INTERRUPTED))
        .map(RunReport::plannedTime)
        .containsExactly(lost.plannedTime());
    assertThat(next.plannedTime()).isEqualTo(lost.plannedTime().plusSeconds(retries == 0 ? 60 : 0));
    assertThat(next.attempt()).isEqualTo(1 + retries);
    assertThat(next.fencingToken()).isGreaterThan(lost.fencingToken());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void timeBetweenTheCallAndTheFirstStartRunsLate(boolean arbiter) {
    application.hasArbiter = arbiter;
    job.timetable = new Cron("2 0 * * *", ZoneOffset.UTC);
    application.start(3);
    world.run(Duration.ofMillis(119_000 - world.timeline.now()));
    application.workloads.add(job);
    for (ApplicationJvm jvm : application.up()) {
      jvm.startTime = Duration.ofSeconds(5);
      world.await(jvm.jvm.main.call(() -> job.call(jvm)));
    }
    world.run(MINUTE);

    assertThat(plannedSeconds()).containsExactly(120L);
    assertThat(job.lateStarts).isEmpty();
  }

  @Test
  void timeOfANewJobBeforeTheQuorumIsReportedAsSkipped() {
    application.hasArbiter = true;
    application.arbiter.fail(SimulatedArbiter.Fault.REFUSING, Duration.ofSeconds(70));
    start(1, "* * * * *");
    nextRun();

    assertThat(job.lateStarts)
        .map(RunReport::plannedTime)
        .containsExactly(Instant.ofEpochSecond(60));
    assertThat(plannedSeconds()).containsExactly(120L);
  }

  @Test
  void timeDuringAFailoverRunsLate() {
    start(3, "1 0 * * *");
    world.run(Duration.ofMillis(59_000 - world.timeline.now()));
    application.powerOff(job.holder().owner);

    assertThat(nextRun().plannedTime()).isEqualTo("1970-01-01T00:01:00Z");
  }

  @ParameterizedTest
  @CsvSource({
    "1, true, REFUSING",
    "1, true, LOSING_ANSWERS",
    "3, true, REFUSING",
    "3, true, LOSING_ANSWERS",
    "2, false, SILENT",
    "2, false, WRITING_LATE"
  })
  void timeDuringAnOutageOfTheArbiterIsCalledOnce(
      int jvms, boolean clustered, SimulatedArbiter.Fault fault) {
    application.hasArbiter = true;
    application.isClustered = clustered;
    start(jvms, "*/3 * * * *");
    List<Long> times = new ArrayList<>();
    for (int seconds : new int[] {5, 22, 60}) {
      for (int lead : new int[] {6_000, 0, -1_000}) {
        long planned = 180L * (times.size() + 1);
        times.add(planned);
        world.run(Duration.ofMillis(planned * 1_000 - lead - world.timeline.now()));
        application.arbiter.fail(fault, Duration.ofSeconds(seconds));
      }
    }
    world.run(MINUTE.multipliedBy(2));

    job.checkNoTimeIsMissing();
    assertThat(plannedSeconds()).isEqualTo(times);
  }

  @Test
  void rebalancingWaitsForTheRun() {
    job.timeout = Duration.ofHours(1);
    job.work = jvm -> jvm.delay(Duration.ofSeconds(100));
    start(1, "*/2 * * * *");
    ApplicationJvm first = job.holder().owner;
    // These crowd the first JVM, and cannot move themselves.
    for (String other : List.of("a", "b", "c", "d")) {
      first.agent.offered.add(other);
      world.await(first.offer(other, 1));
    }
    nextRun();

    application.start(1);
    world.run(MINUTE.multipliedBy(4));

    assertThat(job.holder().owner).isNotSameAs(first);
    assertThat(plannedSeconds()).containsExactly(120L, 240L, 360L);
    assertThat(job.reports)
        .map(RunReport::outcome)
        .containsOnly(Outcome.RUNNING, Outcome.SUCCEEDED);
  }

  private FencedEntries store(ApplicationJvm jvm) {
    return jvm.storage().controllers().entries().orElseThrow();
  }

  /** Stores the state of a job that no JVM declares. */
  private Future<?> storeUndeclared(ApplicationJvm jvm, String name) {
    String text =
        Json.toText(
            JobState.initial("", Instant.EPOCH, Instant.EPOCH).writtenAt(jvm.jvm.instant()));
    return jvm.jvm.main.call(
        () -> store(jvm).open(name, 1).compose(opened -> store(jvm).write(name, 1, text)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAnEntryThatNoJvmHasDeclaredForAWeekExpires(boolean arbiter) {
    application.hasArbiter = arbiter;
    start(2, "@yearly");
    world.await(job.command(runner -> runner.setPaused(true)));
    assertThat(world.await(storeUndeclared(job.holder().owner, "removed")).cause()).isNull();
    setClocks(Duration.ofDays(6));
    world.run(MINUTE.multipliedBy(24));
    assertThat(application.up()).allMatch(jvm -> store(jvm).known("removed").isPresent());

    setClocks(Duration.ofDays(9));
    world.run(MINUTE.multipliedBy(24));

    assertThat(application.up()).allMatch(jvm -> store(jvm).known("removed").isEmpty());
    assertThat(store(job.holder().owner).known(JobWorkload.NAME).orElseThrow().text())
        .contains("\"paused\":true", "\"written\":\"1970-01-10");
  }

  @Test
  @Tag("full")
  void fullRecordDropsEntriesThatNoJvmDeclares() {
    application.hasArbiter = true;
    start(1, "@yearly");
    ApplicationJvm jvm = job.holder().owner;
    int names = 0;
    while (world.await(storeUndeclared(jvm, "x".repeat(90) + names)).succeeded()) {
      names++;
    }
    world.run(MINUTE.multipliedBy(2));

    assertThat(names).isGreaterThan(1_000);
    assertThat(world.await(storeUndeclared(jvm, "x".repeat(90) + names)).cause()).isNull();
    assertThat(store(jvm).recorded()).contains(JobWorkload.NAME).doesNotContain("x".repeat(90) + 0);
  }

  @Test
  void retriesAreLimited() {
    job.retries = 2;
    job.work = jvm -> Future.failedFuture("no connection");
    start(1, "* * * * *");
    world.run(MINUTE.multipliedBy(2).plusSeconds(10));

    assertThat(plannedSeconds()).containsExactly(60L, 60L, 60L, 120L, 120L, 120L);
  }

  @Test
  void hungRunTimesOutAndTheNextHasAHigherToken() {
    start(1, "*/2 * * * * *");
    job.work = jvm -> Promise.promise().future();
    RunReport hung = nextRun();
    RunReport next = nextRun();

    assertThat(job.reports(Outcome.TIMED_OUT)).hasSize(1);
    assertThat(job.reports(Outcome.INTERRUPTED)).isEmpty();
    assertThat(job.reports(Outcome.SKIPPED)).hasSize(1);
    assertThat(next.plannedTime()).isAfterOrEqualTo(hung.plannedTime().plus(job.timeout));
    assertThat(next.fencingToken()).isGreaterThan(hung.fencingToken());
  }

  @Test
  void handoverInterruptsARunAtTheStopDeadline() {
    job.timeout = Duration.ofHours(1);
    job.work = jvm -> Promise.promise().future();
    start(3, "* * * * *");
    nextRun();
    world.await(application.shutDown(job.holder().owner));
    nextRun();

    assertThat(plannedSeconds()).containsExactly(60L, 120L);
    assertThat(job.reports(Outcome.INTERRUPTED)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stepsOfTheClockRepeatNothing(boolean catchUp) {
    job.catchUp = catchUp;
    start(1, "@hourly");
    for (int hours : new int[] {3, 1, 3, 4}) {
      setClocks(Duration.ofHours(hours));
      world.run(Duration.ofSeconds(10));
    }

    assertThat(plannedSeconds())
        .map(time -> time / 3600)
        .isEqualTo(catchUp ? List.of(1L, 2L, 3L, 4L) : List.of(3L, 4L));
    assertThat(job.reports(Outcome.SKIPPED))
        .hasSize(catchUp ? 1 : 2)
        .filteredOn(run -> run.message().contains("a clock has already shown"))
        .hasSize(1);
  }

  @Test
  void successorWithASlowerClockRepeatsNothing() {
    start(3, "* * * * *");
    job.holder().owner.jvm.wallOrigin = 50_000;
    nextRun();
    application.powerOff(job.holder().owner);
    nextRun();

    assertThat(plannedSeconds()).containsExactly(60L, 120L);
  }

  @Test
  void pauseSurvivesAFailoverAndIsNotMadeUpFor() {
    start(3, "* * * * *");
    assertThat(world.await(job.command(runner -> runner.setPaused(true))).succeeded()).isTrue();
    application.powerOff(job.holder().owner);
    world.run(MINUTE.multipliedBy(2));
    job.command(runner -> runner.setPaused(false));
    nextRun();

    assertThat(plannedSeconds()).containsExactly(180L);
  }

  @Test
  void changedExpressionDoesNotRunItsPastTimes() {
    start(2, "1,4 0 * * *");
    world.run(MINUTE.multipliedBy(2));
    job.timetable = new Cron("1,2,3 0 * * *", ZoneOffset.UTC);
    application.replace(application.up(), true);
    world.run(MINUTE.multipliedBy(3));

    assertThat(plannedSeconds()).containsExactly(60L, 180L);
  }

  @Test
  void claimWhoseWriteTimedOutRunsOnce() {
    start(3, "1 0 * * *");
    world.network.replyDelays.put(Action.STORE_ENTRY, MINUTE);
    world.run(Duration.ofSeconds(80));
    assertThat(job.runs).isEmpty();
    world.network.replyDelays.clear();
    world.run(MINUTE);

    assertThat(plannedSeconds()).containsExactly(60L);
  }

  @Test
  void survivorOfALostMajorityDoesNotRepeatWhatItHasMissed() {
    start(3, "1,5 0 * * *");
    ApplicationJvm survivor =
        application.up().stream()
            .filter(jvm -> jvm != job.holder().owner)
            .findFirst()
            .orElseThrow();
    faults.partition(survivor.member.machine, Network.Block.DROP, MINUTE.plusSeconds(10));
    nextRun();
    application.up().stream().filter(jvm -> jvm != survivor).forEach(application::powerOff);
    world.run(MINUTE.multipliedBy(5));

    assertThat(plannedSeconds()).containsExactly(60L, 300L);
  }

  @Test
  void fenceFromAnotherClusterOnlyDelaysTheJob() {
    start(1, "* * * * *");
    FencedEntries store = job.holder().owner.storage().controllers().entries().orElseThrow();
    world.await(job.command(runner -> store.open(JobWorkload.NAME, Long.MAX_VALUE / 2)));

    assertThat(nextRun().startedAt().orElseThrow()).isAfterOrEqualTo("1970-01-01T00:01:30Z");
    nextRun();
    assertThat(plannedSeconds()).containsExactly(60L, 120L);
  }

  @Test
  void stateOfALaterReleaseIsLeftUnchanged() {
    start(1, "* * * * *");
    FencedEntries store = job.holder().owner.storage().controllers().entries().orElseThrow();
    String later = "{\"format\":2}";
    world.await(
        job.command(
            runner -> store.write(JobWorkload.NAME, job.holder().spawn.fencingToken(), later)));
    application.restart(JobWorkload.NAME);
    world.run(MINUTE.multipliedBy(2));

    assertThat(job.runs).isEmpty();
    assertThat(store.known(JobWorkload.NAME)).map(FencedEntry::text).contains(later);
  }

  @Test
  void writeOfAnEarlierInstanceIsRefused() {
    start(3, "@daily");
    BiFunction<Integer, Function<FencedEntries, Future<?>>, Throwable> failureOf =
        (index, call) -> {
          ApplicationJvm jvm = application.up().get(index);
          return world
              .await(
                  jvm.jvm.main.call(
                      () -> call.apply(jvm.storage().controllers().entries().orElseThrow())))
              .cause();
        };

    assertThat(failureOf.apply(0, store -> store.open("other", 1))).isNull();
    assertThat(failureOf.apply(1, store -> store.open("other", 2))).isNull();
    assertThat(failureOf.apply(0, store -> store.write("other", 1, "late")))
        .matches(ErrorCode.STALE_EPOCH::matches);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allJvmsDownAcrossTheFirstTimesGiveOneLateRunWithAnArbiter(boolean clustered) {
    application.hasArbiter = true;
    application.isClustered = clustered;
    start(2, "1,2 0 * * *");
    for (int restart = 0; restart < 2; restart++) {
      application.up().forEach(application::delete);
      world.run(MINUTE.multipliedBy(2));
      application.start(2);
      world.run(MINUTE);
    }

    assertThat(plannedSeconds()).containsExactly(120L);
  }

  /** Starts JVMs with an arbiter, and waits until only the second record has the job's pause. */
  private void startPaused(int jvms, boolean clustered) {
    application.hasArbiter = true;
    application.isClustered = clustered;
    start(jvms, "* * * * *");
    nextRun();
    assertThat(world.await(job.command(runner -> runner.setPaused(true))).succeeded()).isTrue();
    world.run(Duration.ofSeconds(20));
    assertThat(application.arbiter.isSplit()).isTrue();
  }

  private void assertPausedAndResumes() {
    world.run(MINUTE.multipliedBy(2));
    assertThat(job.runs).hasSize(1);
    world.await(job.command(runner -> runner.setPaused(false)));
    nextRun();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void pauseReachesAJvmThatLacksTheSecondRecord(boolean clustered, boolean crashes) {
    startPaused(2, clustered);
    List<ApplicationJvm> later = application.up();
    application.lacksSecondRecord = true;
    application.start(1);
    world.run(Duration.ofSeconds(3));

    for (ApplicationJvm jvm : later) {
      if (crashes) {
        application.powerOff(jvm);
      } else {
        world.await(application.shutDown(jvm));
      }
    }

    assertPausedAndResumes();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pauseSurvivesTheLossOfTheSecondRecordAndThenOfAllJvms(boolean clustered) {
    startPaused(2, clustered);
    application.arbiter.replaceSecond(Optional.empty());
    world.run(Duration.ofSeconds(17));

    application.up().forEach(application::powerOff);
    application.start(1);

    assertPausedAndResumes();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, true"})
  void catchUpRepeatsNothingAfterARestoreOfTheSecondRecord(boolean clustered, boolean isRestored) {
    application.hasArbiter = true;
    application.isClustered = clustered;
    job.catchUp = true;
    start(2, "* * * * *");
    world.run(MINUTE.plusSeconds(20));
    Optional<Versioned> backup = application.arbiter.second.current;
    world.run(MINUTE.multipliedBy(3));
    assertThat(application.arbiter.isSplit()).isTrue();
    application.up().forEach(application::powerOff);
    if (isRestored) {
      application.arbiter.replaceSecond(backup);
    }
    world.run(Duration.ofMillis(305_000 - world.timeline.now()));
    application.start(1);
    world.run(Duration.ofMillis(370_000 - world.timeline.now()));

    assertThat(plannedSeconds())
        .isEqualTo(
            isRestored
                ? List.of(60L, 120L, 180L, 240L, 360L)
                : List.of(60L, 120L, 180L, 240L, 300L, 360L));
    assertThat(job.reports(Outcome.SKIPPED)).hasSize(isRestored ? 1 : 0);

    // The next outage loses nothing, and is made up for.
    application.up().forEach(application::powerOff);
    world.run(MINUTE.multipliedBy(2));
    application.start(1);
    world.run(Duration.ofSeconds(40));
    assertThat(plannedSeconds()).contains(420L, 480L);
  }

  @Test
  void pauseInARestoredSecondRecordStays() {
    startPaused(1, false);
    Optional<Versioned> backup = application.arbiter.second.current;
    world.await(job.command(JobRunner::trigger));
    world.run(Duration.ofSeconds(20));
    application.up().forEach(application::powerOff);
    application.arbiter.replaceSecond(backup);
    application.start(1);
    world.run(MINUTE.multipliedBy(2));

    assertThat(plannedSeconds()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void onlyTheLastWithdrawalDeletesThePause(boolean arbiter, boolean hasNewcomer) {
    application.hasArbiter = arbiter;
    start(2, "* * * * *");
    List<ApplicationJvm> old = application.up();
    nextRun();
    world.await(job.command(runner -> runner.setPaused(true)));
    if (hasNewcomer) {
      ApplicationJvm newcomer = application.launch();
      world.run(Duration.ofSeconds(2));
      assertThat(old.get(0).quorum().voters()).doesNotContain(newcomer.member.localNode());
    }
    old.forEach(jvm -> world.await(jvm.withdraw(JobWorkload.NAME)));

    if (hasNewcomer) {
      assertPausedAndResumes();
    } else {
      application.start(1);
      nextRun();
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 30", "2, 5"})
  void lastWithdrawalDeletesThePauseAlthoughBusyJvmsAnswerLate(int jvms, int delaySeconds) {
    application.hasArbiter = true;
    start(jvms, "* * * * *");
    nextRun();
    world.await(job.command(runner -> runner.setPaused(true)));
    world.network.replyDelays.put(Action.GET_OFFER, Duration.ofSeconds(delaySeconds));
    application.up().forEach(jvm -> assertThat(withdrawalFailure(jvm)).isEmpty());
    world.network.replyDelays.clear();

    application.start(1);
    assertThat(nextRun().triggered()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"arbiter", "other JVM", "controller"})
  void lastWithdrawalFailsIfThePauseRemainsAndItsAdviceWorks(String faulty) {
    application.hasArbiter = true;
    start(2, "* * * * *");
    nextRun();
    world.await(job.command(runner -> runner.setPaused(true)));
    assertThat(withdrawalFailure(application.up().get(1))).isEmpty();
    ApplicationJvm last = application.up().get(0);
    Requests requests = new Requests(world.network);
    Runnable repair =
        switch (faulty) {
          case "arbiter" ->
              application.arbiter.fail(SimulatedArbiter.Fault.READ_ONLY, any -> true, 1);
          case "other JVM" -> requests.drop(queriesOfTheOffer(application.up().get(1)));
          default -> requests.drop(queriesOfTheOffer(last).or(Requests.withAction(Action.OFFER)));
        };

    assertThat(withdrawalFailure(last).orElseThrow())
        .hasMessageContaining("may keep its pause")
        .hasMessageContaining(faulty.equals("arbiter") ? "the arbiter refuses" : "in time");

    repair.run();
    assertThatTheAdviceWorks(last);
  }

  @Test
  void lastWithdrawalFailsIfASilentArbiterHasEndedTheQuorum() {
    application.hasArbiter = true;
    start(1, "* * * * *");
    nextRun();
    world.await(job.command(runner -> runner.setPaused(true)));
    ApplicationJvm last = application.up().get(0);
    Runnable repair = application.arbiter.fail(SimulatedArbiter.Fault.SILENT, any -> true, 1);
    world.await("the end of the quorum", () -> !last.quorum().holds());

    assertThat(withdrawalFailure(last).orElseThrow())
        .hasMessageContaining("may keep its pause")
        .hasMessageContaining("arbiter");

    repair.run();
    assertThatTheAdviceWorks(last);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withdrawalBeyondAPartitionSucceedsAndKeepsThePause(boolean arbiter) {
    application.hasArbiter = arbiter;
    start(3, "* * * * *");
    nextRun();
    world.await(job.command(runner -> runner.setPaused(true)));
    ApplicationJvm alone = application.up().get(2);
    faults.partition(alone.member.machine, Network.Block.DROP, MINUTE.multipliedBy(3));
    world.run(MINUTE.multipliedBy(2));
    assertThat(alone.quorum().holds()).isFalse();

    assertThat(withdrawalFailure(alone)).isEmpty();
    assertPausedAndResumes();
  }

  @Test
  void withdrawalSucceedsInAStandbyAndKeepsThePause() {
    application.hasArbiter = true;
    application.isClustered = false;
    start(1, "* * * * *");
    nextRun();
    world.await(job.command(runner -> runner.setPaused(true)));
    application.start(1);
    ApplicationJvm standby = application.up().get(1);
    world.run(MINUTE);
    assertThat(standby.quorum().isStandby()).isTrue();

    assertThat(withdrawalFailure(standby)).isEmpty();
    assertPausedAndResumes();
  }

  private void assertThatTheAdviceWorks(ApplicationJvm last) {
    world.run(MINUTE);
    world.await(job.declare(last));
    world.run(Duration.ofSeconds(10));
    assertThat(withdrawalFailure(last)).isEmpty();
    application.start(1);
    assertThat(nextRun().triggered()).isFalse();
  }

  private static Predicate<Network.Request> queriesOfTheOffer(ApplicationJvm jvm) {
    return Requests.to(Addresses.offers(jvm.member.localNode()))
        .and(request -> request.body().equals(new MeshQuery(JobWorkload.NAME)));
  }

  private Optional<Throwable> withdrawalFailure(ApplicationJvm jvm) {
    return Optional.ofNullable(world.await(jvm.withdraw(JobWorkload.NAME)).cause());
  }

  @Test
  void timesThatAreOverdueAtAPauseAreReportedAsSkipped() {
    job.catchUp = true;
    job.work = jvm -> jvm.delay(Duration.ofSeconds(15));
    start(1, "*/2 * * * * *");
    Instant first = nextRun().plannedTime();
    world.run(Duration.ofSeconds(10));
    world.await(job.command(runner -> runner.setPaused(true)));
    world.await(job.command(runner -> runner.setPaused(false)));

    assertThat(nextRun().plannedTime()).isAfter(first.plusSeconds(10));
    assertThat(job.reports(Outcome.SKIPPED))
        .map(RunReport::plannedTime)
        .containsExactly(first.plusSeconds(2));
  }

  @Test
  void lossOfAnotherJvmDelaysNoRunWithAnArbiter() {
    application.hasArbiter = true;
    start(3, "*/2 * * * * *");
    nextRun();
    application.powerOff(
        application.up().stream()
            .filter(jvm -> jvm != job.holder().owner)
            .findFirst()
            .orElseThrow());
    world.run(MINUTE);

    assertThat(job.reports(Outcome.SKIPPED)).isEmpty();
    assertThat(job.runs).hasSizeGreaterThan(29);
  }
}
