package dev.vertxmesh.bench;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.bench.Participants.Rates;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/** Counts what an application at rest asks of its arbiter, which keeps the state of its jobs. */
final class ArbiterLoadJob implements Job {

  private static final String APPLICATION = "bench";
  private static final int BATCH = 50;
  private static final Duration TEN_MINUTES = Duration.ofMinutes(10);

  @Override
  public String id() {
    return "J36";
  }

  @Override
  public String label() {
    return "arbiter-load";
  }

  @Override
  public String title() {
    return "the calls to an arbiter at rest, with up to 100 members and 1,000 jobs";
  }

  @Override
  public void run(Run run) throws Exception {
    Arbiter arbiter = Arbiter.alone();
    runJobs(arbiter, run.size(10, 1_000));
    try (Participants jvms =
        new Participants(arbiter.open(APPLICATION), arbiter.open(APPLICATION + "\tjobs"))) {
      for (int size : run.quick() ? List.of(3) : List.of(3, 50, 100)) {
        Rates rates = measure(run, jvms.growTo(size));
        String members = size + " members: ";
        double megabytes = rates.bytesWritten() * TEN_MINUTES.toSeconds() / 1e6;
        run.figure(members + "reads", rates.reads(), "a second", 1);
        report(run, Goal.J36_WRITES, members + "writes", rates.writes(), "a second");
        report(run, Goal.J36_VOLUME, members + "written, scaled to ten minutes", megabytes, "MB");
      }
      Rates standby = measure(run, List.of(jvms.addStandby()));
      report(run, Goal.J36_STANDBY, "A standby: reads", standby.reads(), "a second");
      run.figure("A standby: writes", standby.writes(), "a second", 1);
    }
  }

  /**
   * Runs each job once in an application that then exits, which leaves their states in the record.
   */
  private static void runJobs(Arbiter arbiter, int count) throws TimeoutException {
    Vertx vertx = Vertx.vertx();
    try {
      Mesh mesh = Mesh.create(vertx, new MeshOptions().application(APPLICATION).arbiter(arbiter));
      for (int first = 0; first < count; first += BATCH) {
        IntStream batch = IntStream.range(first, Math.min(first + BATCH, count));
        Future.all(batch.mapToObj(index -> runOnce(mesh, "report-" + index)).toList())
            .await(Application.LIMIT.toSeconds(), TimeUnit.SECONDS);
      }
    } finally {
      vertx.close().await();
    }
  }

  private static Future<?> runOnce(Mesh mesh, String name) {
    return mesh.schedule(name, Duration.ofDays(1), run -> Future.succeededFuture())
        .compose(job -> job.running().map(job))
        .compose(ScheduledJob::trigger);
  }

  private static Rates measure(Run run, List<Participants.Jvm> jvms) {
    // The jobs move to the second record meanwhile.
    Gauge.rest(Duration.ofSeconds(run.size(10, 15)));
    return Participants.measure(jvms, Duration.ofSeconds(run.size(3, 60)));
  }

  private void report(Run run, Goal goal, String metric, double value, String unit) {
    run.figure(Figure.of(id(), metric, value, unit, 1).aimedAt(goal.target()));
  }
}
