package dev.vertxmesh.simulation;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.RunReport;
import dev.vertxmesh.model.RunReport.Outcome;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.schedule.Job;
import dev.vertxmesh.schedule.JobRunner;
import dev.vertxmesh.schedule.Timetable;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * A job, whose shipped runner works in each instance of a singleton, and the ledger of its runs.
 */
final class JobWorkload implements Workload {

  static final String NAME = "purge";

  record Run(OfferedActor actor, RunReport claim, long startedAt, Future<?> result) {}

  final List<Run> runs = new ArrayList<>();
  final List<RunReport> reports = new ArrayList<>();

  // What the JVMs that start from now on declare
  Timetable timetable = new Timetable.Every(Duration.ofSeconds(5));
  Duration timeout = Duration.ofSeconds(20);
  int retries;
  boolean catchUp;

  Function<Jvm, Future<?>> work = jvm -> jvm.delay(Duration.ofMillis(1_500));

  private final Application application;
  private final World world;
  private final Map<ApplicationJvm, Function<OfferedActor, Job>> declarations = new HashMap<>();
  private final Map<OfferedActor, JobRunner> runners = new HashMap<>();

  JobWorkload(Application application) {
    this.application = application;
    this.world = application.world;
  }

  @Override
  public boolean owns(String mesh) {
    return mesh.equals(NAME);
  }

  @Override
  public Future<?> call(ApplicationJvm jvm) {
    declarations.put(jvm, declaration(timetable));
    jvm.agent.offered.add(NAME);
    return jvm.offer(NAME, 1)
        .recover(
            failure -> jvm.jvm.delay(Duration.ofSeconds(1)).compose(due -> call(jvm).mapEmpty()));
  }

  private Function<OfferedActor, Job> declaration(Timetable times) {
    return actor ->
        new Job(
            NAME,
            times,
            timeout,
            retries,
            Duration.ofSeconds(1),
            catchUp,
            actor.owner.jvm::instant,
            claim -> run(actor, claim));
  }

  @Override
  public void onChange(OfferedActor actor) {
    if (!owns(actor.spawn.mesh()) || !actor.isServing() || runners.containsKey(actor)) {
      return;
    }
    Job job = declarations.get(actor.owner).apply(actor);
    FencedEntries store = actor.owner.storage().controllers().entries().orElseThrow();
    JobRunner runner =
        new JobRunner(() -> job, new Verticle(actor, reports), store, actor.owner.jvm);
    runners.put(actor, runner);
    Context context = actor.owner.newDeployment();
    context.execute(runner::start);
    actor.stopMethod = Optional.of(() -> context.call(runner::stop));
    actor.released().onSuccess(released -> context.close());
  }

  private record Verticle(OfferedActor actor, List<RunReport> reports)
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

  private Future<?> run(OfferedActor actor, RunReport claim) {
    if (!actor.mayWork()) {
      world.fail(Invariant.JOBS, "a fenced instance starts a run", claim + " in " + actor);
    }
    for (Run earlier : runs) {
      boolean overlaps = !earlier.result().isComplete() && earlier.actor().mayWork();
      boolean repeats =
          !claim.triggered()
              && !earlier.claim().triggered()
              && claim.plannedTime().equals(earlier.claim().plannedTime())
              && claim.attempt() <= earlier.claim().attempt()
              && !mayBeForgotten(earlier, actor);
      if ((overlaps || repeats) && !application.check.mayBeApart(earlier.actor(), actor)) {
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

  /** Whether the arbiter has lost the claim, or the voters may have while their clocks differ. */
  private boolean mayBeForgotten(Run earlier, OfferedActor later) {
    if (earlier.actor().owner == later.owner) {
      return false;
    }
    return (earlier.actor().owner.hasArbiter() && later.owner.hasArbiter())
        ? application.arbiter.mayHaveLostWritesOf(earlier.actor().owner)
        : earlier.startedAt() < application.check.quorumRegainedAt
            && !application.clockSkew.orElse(Duration.ZERO).isZero();
  }

  @Override
  public void step(Dice dice) {
    timetable = new Timetable.Every(Duration.ofSeconds(dice.pick(List.of(5, 5, 10))));
    Duration time = dice.between(0, dice.pick(List.of(10, 2_000, 7_000)));
    work = jvm -> jvm.delay(time);
    if (dice.chance(0.2) && !application.check.serving(NAME).isEmpty()) {
      command(JobRunner::trigger);
    }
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

  /** A job waits for the times that the fastest clock has claimed, so all clocks are set ahead. */
  @Override
  public void awaitConvergence() {
    long skew = application.clockSkew.orElse(Duration.ZERO).toMillis();
    application.up().forEach(jvm -> jvm.jvm.wallOrigin += skew);
    int before = reports(Outcome.SUCCEEDED).size();
    application.check.await(
        Invariant.JOBS,
        "the job does not run",
        () -> reports(Outcome.SUCCEEDED).size() > before + 1);
  }
}
