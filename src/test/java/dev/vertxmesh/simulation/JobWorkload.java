package dev.vertxmesh.simulation;

import dev.vertxmesh.application.schedule.Job;
import dev.vertxmesh.application.schedule.JobRunner;
import dev.vertxmesh.application.schedule.Timetable;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.JobStatus;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A job, whose shipped runner works in each instance of a singleton, and the ledger of its runs.
 */
final class JobWorkload implements Workload {

  static final String NAME = "purge";

  record Run(OfferedActor actor, RunReport claim, long startedAt, Future<?> result) {}

  final List<Run> runs = new ArrayList<>();
  final List<RunReport> reports = new ArrayList<>();
  final List<RunReport> lateStarts = new ArrayList<>();

  // What the JVMs that start from now on declare
  Timetable timetable = new Timetable.Every(Duration.ofSeconds(5));
  Duration timeout = Duration.ofSeconds(20);
  int retries;
  boolean catchUp;

  Function<Jvm, Future<?>> work = jvm -> jvm.delay(Duration.ofMillis(1_500));

  /**
   * The time of the declaration with which the job first began, and then each time at which it
   * began afresh.
   */
  private final List<Instant> beginnings = new ArrayList<>();

  /** For each instance, the planned times that its unconfirmed or uncalled claims have settled. */
  private final Map<OfferedActor, Span> unconfirmed = new HashMap<>();

  /** The times of such claims whose JVM the successor could not ask. */
  private final List<Span> lost = new ArrayList<>();

  private final Set<Timetable> timetables = new HashSet<>();
  private final Application application;
  private final World world;
  private final Map<ApplicationJvm, Function<OfferedActor, Job>> declarations = new HashMap<>();
  private final Map<OfferedActor, JobRunner> runners = new HashMap<>();

  private final Map<OfferedActor, Context> contexts = new HashMap<>();
  private final JobOperator operator;
  private Optional<Dice> operatorDice = Optional.empty();

  /** The times that have passed during a pause. */
  private final List<Span> paused = new ArrayList<>();

  /** The time that each instance of a job with {@code catchUp} must call next. */
  private final Map<OfferedActor, Instant> backlogs = new HashMap<>();

  JobWorkload(Application application) {
    this.application = application;
    this.world = application.world;
    this.operator = new JobOperator(application, this);
  }

  /** The job of a random run. Most are also paused and withdrawn, and some of those catch up. */
  static JobWorkload random(Application application) {
    JobWorkload job = new JobWorkload(application);
    Dice own = new Dice(application.variantDice.random.nextLong());
    if (own.chance(0.7)) {
      job.operatorDice = Optional.of(own);
      job.catchUp = own.chance(0.4);
      job.world.history.step("the job is operated, and catchUp is " + job.catchUp);
    }
    return job;
  }

  @Override
  public boolean owns(String mesh) {
    return mesh.equals(NAME);
  }

  @Override
  public Future<?> call(ApplicationJvm jvm) {
    return declare(jvm).compose(offered -> serveStatus(jvm));
  }

  Future<?> declare(ApplicationJvm jvm) {
    declarations.put(jvm, declaration(timetable, jvm.jvm.instant()));
    timetables.add(timetable);
    jvm.agent.offered.add(NAME);
    Future<?> offered = offer(jvm);
    operator.onDeclared(jvm, offered);
    return offered;
  }

  private static Future<Void> offer(ApplicationJvm jvm) {
    return jvm.offer(NAME, 1)
        .recover(failure -> jvm.jvm.delay(Duration.ofSeconds(1)).compose(due -> offer(jvm)));
  }

  private Future<?> serveStatus(ApplicationJvm jvm) {
    return jvm.transport(0)
        .endpoint(Addresses.job(NAME), Long.MAX_VALUE)
        .on(
            Action.GET_JOB,
            MeshQuery.class,
            query ->
                application.check.serving(NAME).isEmpty()
                    ? Future.<JobStatus>failedFuture(ErrorCode.UNAVAILABLE.because("it is down"))
                    : Future.<JobStatus>future(
                        status ->
                            runners
                                .get(holder())
                                .status()
                                .onSuccess(
                                    found -> jvm.jvm.main.execute(() -> status.complete(found)))))
        .open()
        .otherwiseEmpty();
  }

  private Function<OfferedActor, Job> declaration(Timetable times, Instant declaredAt) {
    return actor ->
        new Job(
            NAME,
            times,
            timeout,
            retries,
            Duration.ofSeconds(1),
            catchUp,
            actor.owner.jvm::instant,
            declaredAt,
            (claim, cancelled) -> run(actor, claim, times));
  }

  @Override
  public void onChange(OfferedActor actor) {
    if (runners.containsKey(actor) && !(actor.isLive() && actor.mayWork())) {
      terminate(actor);
    }
    if (!owns(actor.spawn.mesh()) || !actor.isServing() || runners.containsKey(actor)) {
      return;
    }
    Job job = declarations.get(actor.owner).apply(actor);
    FencedEntries store =
        new WatchedStore(actor, actor.owner.storage().controllers().entries().orElseThrow());
    JobRunner runner =
        new JobRunner(() -> job, new Verticle(actor, reports, lateStarts), store, actor.owner.jvm);
    runners.put(actor, runner);
    Context context = actor.owner.newDeployment();
    context.execute(runner::start);
    contexts.put(actor, context);
    actor.stopMethod =
        Optional.of(() -> context.call(runner::stop).transform(stopped -> runner.cancel()));
    actor.released().onSuccess(released -> context.close());
  }

  /** Does what the gate of a real instance does when it closes. */
  private void terminate(OfferedActor actor) {
    Optional.ofNullable(contexts.remove(actor))
        .ifPresent(
            context -> {
              runners.get(actor).cancel();
              context.jvm.cancelTimers(context);
            });
  }

  private record Verticle(OfferedActor actor, List<RunReport> reports, List<RunReport> lateStarts)
      implements JobRunner.Instance {

    @Override
    public long fencingToken() {
      return actor.spawn.fencingToken();
    }

    @Override
    public boolean isActive() {
      return actor.isLive() && actor.mayWork();
    }

    @Override
    public Duration timeWithQuorum() {
      return actor.tenure.map(QuorumFence.Tenure::age).orElse(Duration.ZERO);
    }

    @Override
    public void reportLateStart(RunReport skipped) {
      lateStarts.add(skipped);
    }

    @Override
    public void begin(Runnable run) {
      run.run();
    }

    @Override
    public void fail(Throwable cause) {
      actor.owner.jvm.main.execute(
          () -> actor.fail(Cause.thrown(DetectedBy.SELF, cause).byInput(true)));
    }

    @Override
    public void report(RunReport run, Optional<Throwable> cause) {
      actor.owner.world.history.detail(() -> actor + ": " + run);
      reports.add(run);
    }
  }

  private record Span(Instant after, Instant upTo) {
    boolean contains(Instant time) {
      return time.isAfter(after) && !time.isAfter(upTo);
    }
  }

  /** Notes which planned times were lost with a JVM, between their claim and their call. */
  private final class WatchedStore implements FencedEntries {

    private final OfferedActor actor;
    private final FencedEntries store;
    private Instant confirmed = Instant.MIN;
    private boolean wasPaused;

    WatchedStore(OfferedActor actor, FencedEntries store) {
      this.actor = actor;
      this.store = store;
    }

    @Override
    public Future<Opened> open(String name, long token) {
      return store.open(name, token).onSuccess(this::onOpened);
    }

    private void onOpened(Opened found) {
      backlogs.remove(actor);
      if (found.text().isEmpty()) {
        beginnings.add(
            beginnings.isEmpty()
                ? declarations.get(actor.owner).apply(actor).declaredAt()
                : actor.owner.jvm.instant());
        return;
      }
      confirmed = settled(found.text());
      wasPaused = isPaused(found.text());
      unconfirmed.forEach(
          (earlier, span) -> {
            if (earlier.owner != actor.owner && !(found.handedOver() && !earlier.isLive())) {
              lost.add(span);
            }
          });
    }

    @Override
    public Future<Void> write(String name, long token, String text) {
      Instant settled = settled(text);
      if (settled.isAfter(confirmed)) {
        unconfirmed.put(actor, new Span(confirmed, settled));
      }
      if (wasPaused || operator.isCommanding(actor)) {
        paused.add(new Span(Collections.max(List.of(confirmed, operator.firstPause)), settled));
        backlogs.remove(actor);
      }
      return store
          .write(name, token, text)
          .onSuccess(
              stored -> {
                if (actor.isLive() && actor.mayWork()) {
                  confirmed = settled;
                  wasPaused = isPaused(text);
                  unconfirmed.remove(actor);
                }
              });
    }

    @Override
    public Optional<FencedEntry> known(String name) {
      return store.known(name);
    }

    @Override
    public Future<Void> remove(FencedEntry last) {
      return store.remove(last);
    }

    @Override
    public void retain(Set<String> offered) {
      store.retain(offered);
    }

    @Override
    public Set<String> recorded() {
      return store.recorded();
    }

    private static boolean isPaused(String state) {
      return new JsonObject(state).getBoolean("paused");
    }

    private static Instant settled(String state) {
      return new JsonObject(state).getInstant("settled");
    }
  }

  /**
   * Checks that each planned time from the declaration to the last run was called, or reported as
   * skipped. Only the times that all declared timetables share are checked.
   */
  void checkNoTimeIsMissing() {
    List<Instant> called =
        runs.stream()
            .map(Run::claim)
            .filter(claim -> !claim.triggered())
            .map(RunReport::plannedTime)
            .collect(Collectors.toCollection(ArrayList::new));
    // A job that has begun afresh by a slower clock may still be catching up with its earlier runs.
    Instant last = called.isEmpty() ? Instant.MAX : called.get(called.size() - 1);
    called.removeIf(time -> catchUp && time.isAfter(last));
    called.sort(Comparator.naturalOrder());
    // By a clock that is ahead, the declaration may lie within a gap that one report covers.
    if (!called.isEmpty() && !beginnings.isEmpty() && beginnings.get(0).isBefore(called.get(0))) {
      called.add(0, beginnings.get(0));
    }
    for (int index = 1; index < called.size(); index++) {
      Span gap = new Span(called.get(index - 1), called.get(index));
      for (Instant time = timetable.next(gap.after());
          time.isBefore(gap.upTo());
          time = timetable.next(time)) {
        if (isAlwaysPlanned(time) && !isAccountedFor(time, gap)) {
          world.fail(Invariant.JOBS, "a planned time is neither called nor skipped", "" + time);
          return;
        }
      }
    }
  }

  private boolean isAlwaysPlanned(Instant time) {
    return timetables.stream().allMatch(times -> times.next(time.minusMillis(1)).equals(time));
  }

  /** A report of a skip names the first of the times up to the next run. */
  private boolean isAccountedFor(Instant time, Span gap) {
    return Stream.concat(lateStarts.stream(), reports(Outcome.SKIPPED).stream())
            .map(RunReport::plannedTime)
            .anyMatch(first -> !first.isBefore(gap.after()) && !first.isAfter(time))
        || isSkippedBeforeALaterRun(time)
        || Stream.concat(lost.stream(), paused.stream()).anyMatch(span -> span.contains(time))
        || beginnings.stream().anyMatch(begun -> !begun.isBefore(time));
  }

  /** After a lost state, the runs of a JVM whose clock was ahead may lie within a reported skip. */
  private boolean isSkippedBeforeALaterRun(Instant time) {
    return IntStream.range(1, reports.size())
        .anyMatch(
            next ->
                reports.get(next - 1).outcome() == Outcome.SKIPPED
                    && !reports.get(next - 1).plannedTime().isAfter(time)
                    && reports.get(next).outcome() == Outcome.RUNNING
                    && reports.get(next).plannedTime().isAfter(time));
  }

  private Future<?> run(OfferedActor actor, RunReport claim, Timetable times) {
    if (!actor.mayWork()) {
      world.fail(Invariant.JOBS, "a fenced instance starts a run", claim + " in " + actor);
    }
    if (!claim.triggered() && claim.attempt() == 1) {
      checkPlanned(actor, claim, times);
    }
    for (Run earlier : runs) {
      boolean overlaps = !earlier.result().isComplete() && earlier.actor().mayWork();
      boolean repeats =
          !claim.triggered()
              && !earlier.claim().triggered()
              && claim.plannedTime().equals(earlier.claim().plannedTime())
              && claim.attempt() <= earlier.claim().attempt()
              && !operator.wasLastWithdrawnSince(earlier.startedAt());
      if ((overlaps || repeats)
          && !application.check.mayBeApart(earlier.actor(), actor)
          && (overlaps
              || !world.coverage.reachIf(Danger.CLAIM_LOST, mayBeForgotten(earlier, actor)))) {
        world.fail(
            Invariant.JOBS,
            overlaps ? "two runs overlap" : "a planned time runs twice",
            claim + " in " + actor + " after " + earlier);
      }
    }
    Future<?> result = work.apply(actor.owner.jvm);
    runs.add(
        new Run(
            actor,
            claim,
            world.timeline.now(),
            result == null ? Future.succeededFuture() : result));
    return result;
  }

  private void checkPlanned(OfferedActor actor, RunReport claim, Timetable times) {
    if (operator.pause.filter(pause -> !mayHaveEnded(pause, actor)).isPresent()) {
      world.fail(Invariant.JOBS, "a paused job runs", claim + " in " + actor);
    }
    if (catchUp) {
      Instant due = backlogs.put(actor, times.next(claim.plannedTime()));
      if (due != null && !due.equals(claim.plannedTime())) {
        world.fail(Invariant.JOBS, "a job does not catch up on " + due, claim + " in " + actor);
      }
    }
  }

  /** A pause is part of the state that has the claims, and is lost only where they are. */
  private boolean mayHaveEnded(JobOperator.Pause pause, OfferedActor later) {
    return operator.wasLastWithdrawnSince(pause.requestedAt())
        || application.check.mayBeApart(pause.actor(), later)
        || application.check.instances(NAME).stream()
            .anyMatch(other -> application.check.haveFormedApart(other, pause.actor()))
        || mayBeLost(pause.actor(), pause.requestedAt(), later, true);
  }

  /**
   * Whether the arbiter or a merge has lost the claim, or the voters may have while their clocks
   * differ.
   */
  private boolean mayBeForgotten(Run earlier, OfferedActor later) {
    boolean hasSkew = !application.clockSkew.orElse(Duration.ZERO).isZero();
    return earlier.actor().owner != later.owner
        && mayBeLost(earlier.actor(), earlier.startedAt(), later, hasSkew);
  }

  /** {@code countsVoters} includes that all voters have lost their quorum since the write. */
  private boolean mayBeLost(
      OfferedActor writer, long time, OfferedActor later, boolean countsVoters) {
    return (writer.owner.hasArbiter() && later.owner.hasArbiter())
        ? application.arbiter.mayHaveLostWritesOf(writer.owner)
            || application.arbiter.second.mayHaveLostClaimOf(time)
        : application.check.haveFormedApart(writer, later)
            || (countsVoters && time < application.check.quorumRegainedAt);
  }

  @Override
  public void step(Dice dice) {
    timetable = new Timetable.Every(Duration.ofSeconds(dice.pick(List.of(5, 5, 10))));
    Duration time = dice.between(0, dice.pick(List.of(10, 2_000, 7_000)));
    work = jvm -> jvm.delay(time);
    if (dice.chance(0.2) && !application.check.serving(NAME).isEmpty()) {
      command(JobRunner::trigger);
    }
    operatorDice.ifPresent(operator::step);
  }

  OfferedActor holder() {
    return application.check.serving(NAME).get(0);
  }

  Future<?> command(Function<JobRunner, Future<?>> command) {
    JobRunner runner = runners.get(holder());
    return holder().owner.jvm.main.call(() -> command.apply(runner));
  }

  List<RunReport> reports(Outcome outcome) {
    return reports.stream().filter(report -> report.outcome() == outcome).toList();
  }

  @Override
  public void awaitSteps() {
    operator.awaitDeclarations();
  }

  /** A job waits for the times that the fastest clock has claimed, so all clocks are set ahead. */
  @Override
  public void awaitConvergence() {
    operator.finish();
    long skew = application.clockSkew.orElse(Duration.ZERO).toMillis();
    application.up().forEach(jvm -> jvm.jvm.wallOrigin += skew);
    int before = reports(Outcome.SUCCEEDED).size();
    application.check.await(
        Invariant.JOBS,
        "the job does not run",
        () -> reports(Outcome.SUCCEEDED).size() > before + 1);
    checkNoTimeIsMissing();
  }
}
