package dev.vertxmesh.simulation;

import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Pauses, resumes and withdraws the job of a random run, and knows what must follow from that. */
final class JobOperator {
  /** A pause that an instance has confirmed. */
  record Pause(OfferedActor actor, long requestedAt) {}

  /** The latest pause, until a resumption is requested. */
  Optional<Pause> pause = Optional.empty();

  /** The earliest time that a clock has shown at the request of a pause. */
  Instant firstPause = Instant.MAX;

  private final World world;
  private final Application application;
  private final JobWorkload job;
  private final Map<ApplicationJvm, Future<?>> declarations = new HashMap<>();
  private final List<Withdrawal> withdrawals = new ArrayList<>();
  private final List<OfferedActor> commanded = new ArrayList<>();
  private int commands;
  private boolean wantsPause;

  private final class Withdrawal {
    final ApplicationJvm jvm;

    /** The declarations in the cluster of that JVM that outlast the withdrawal. */
    final Map<ApplicationJvm, Future<?>> others = new HashMap<>(declarations);

    long endedAt = Long.MAX_VALUE;

    Withdrawal(ApplicationJvm jvm) {
      this.jvm = jvm;
      review();
    }

    void review() {
      others.keySet().removeIf(other -> !outlasts(other));
    }

    private boolean outlasts(ApplicationJvm other) {
      return other.isUp()
          && others.get(other).isComplete()
          && others.get(other) == declarations.get(other)
          && other.member.side == jvm.member.side
          && jvm.member.isPresent(other.member.localNode());
    }

    void watch() {
      if (endedAt == Long.MAX_VALUE) {
        review();
        endedAt = jvm.jvm.isAlive() ? endedAt : world.timeline.now();
        world.timeline.after(ApplicationCheck.STEP, this::watch);
      }
    }

    void end() {
      review();
      endedAt = world.timeline.now();
    }
  }

  JobOperator(Application application, JobWorkload job) {
    this.world = application.world;
    this.application = application;
    this.job = job;
  }

  void onDeclared(ApplicationJvm jvm, Future<?> offered) {
    declarations.put(jvm, offered);
  }

  void step(Dice dice) {
    world.run(dice.between(0, dice.pick(List.of(0, 3_000))));
    List<ApplicationJvm> declaring =
        dice.shuffled(application.up()).stream()
            .filter(jvm -> declarations.containsKey(jvm) && declarations.get(jvm).isComplete())
            .toList();
    switch (dice.random.nextInt(6)) {
      case 0, 1, 2 -> setPaused(!wantsPause);
      case 3 -> declaring.stream().limit(1).forEach(jvm -> withdraw(jvm, dice));
      case 4 ->
          declaring.stream().filter(ApplicationJvm::isReady).forEach(jvm -> withdraw(jvm, dice));
      default -> {}
    }
  }

  private Future<?> setPaused(boolean paused) {
    if (application.check.serving(JobWorkload.NAME).isEmpty()) {
      return Future.failedFuture("it is down");
    }
    OfferedActor actor = job.holder();
    world.history.step((paused ? "pause " : "resume ") + actor);
    int number = ++commands;
    Pause requested = new Pause(actor, world.timeline.now());
    wantsPause = paused;
    pause = pause.filter(any -> paused);
    if (paused && actor.owner.jvm.instant().isBefore(firstPause)) {
      firstPause = actor.owner.jvm.instant();
    }
    commanded.add(actor);
    return job.command(
        runner ->
            runner
                .setPaused(paused)
                .onComplete(
                    done -> {
                      commanded.remove(actor);
                      if (done.succeeded() && paused && number == commands) {
                        pause = Optional.of(requested);
                      }
                    }));
  }

  /** Whether the instance has yet to answer a pause or a resumption. */
  boolean isCommanding(OfferedActor actor) {
    return commanded.contains(actor);
  }

  /** Withdraws the job, and declares it again a little later. */
  private void withdraw(ApplicationJvm jvm, Dice dice) {
    world.history.step(jvm + " withdraws the job");
    declarations.remove(jvm);
    withdrawals.stream().filter(open -> open.endedAt == Long.MAX_VALUE).forEach(Withdrawal::review);
    Withdrawal withdrawal = new Withdrawal(jvm);
    withdrawals.add(withdrawal);
    withdrawal.watch();
    Duration absence = dice.between(0, 2_000);
    jvm.withdraw(JobWorkload.NAME)
        .onComplete(
            done -> {
              withdrawal.end();
              if (jvm.isUp() && application.check.servedBy(jvm, JobWorkload.NAME) > 0) {
                world.fail(Invariant.TRUE_SUCCESS, "a JVM serves a job that it has withdrawn", jvm);
              }
              jvm.jvm.after(absence, () -> declareAgain(jvm));
            });
  }

  private void declareAgain(ApplicationJvm jvm) {
    if (jvm.isUp()) {
      world.history.step(jvm + " declares the job again");
      job.declare(jvm);
    }
  }

  /** Whether the last JVM of a cluster has withdrawn the job since then, which ends that job. */
  boolean wasLastWithdrawnSince(long time) {
    return withdrawals.stream().anyMatch(one -> one.endedAt >= time && one.others.isEmpty());
  }

  void awaitDeclarations() {
    application.check.await(
        Invariant.JOBS,
        "a withdrawal does not end",
        () -> declarations.keySet().containsAll(application.up()));
  }

  /** Waits until all JVMs declare the job, and it is not paused. */
  void finish() {
    awaitDeclarations();
    if (commands > 0) {
      application.check.await(
          Invariant.JOBS,
          "the job cannot be resumed",
          () -> {
            Future<?> resumed = setPaused(false);
            world.run(ApplicationCheck.STEP.multipliedBy(8));
            return resumed.succeeded();
          });
    }
  }
}
