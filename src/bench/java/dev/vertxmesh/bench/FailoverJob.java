package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import java.io.IOException;
import java.time.Duration;

/**
 * The oldest of three JVMs runs a singleton, and is frozen while the others ask it. The floor is
 * Pekko's cluster singleton. The clusters run one at a time, because together they would starve
 * each other's failover on a small machine.
 */
final class FailoverJob implements Job {

  static final String DEFAULTS = "power loss, default settings (floor: Pekko)";
  static final String TUNED = "power loss, shortest timeouts (floor: Pekko)";

  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final String[] SHORTEST_TIMEOUTS = {
    "-Dmesh.quorum.timeout=5s",
    "-Dhazelcast.heartbeat.interval.seconds=1",
    "-Dhazelcast.max.no.heartbeat.seconds=5"
  };

  enum Fault {
    POWER_LOSS,
    CRASH
  }

  @Override
  public String id() {
    return "J27";
  }

  @Override
  public String label() {
    return "failover";
  }

  @Override
  public String title() {
    return "power loss of the JVM of a singleton → it answers again";
  }

  @Override
  public void run(Run run) throws Exception {

    double tuned = gap(run, Fault.POWER_LOSS, Program.SINGLETON, SHORTEST_TIMEOUTS);
    if (run.quick()) {
      run.figure(TUNED, tuned, "s", 1);
      return;
    }
    double pekkoTuned =
        gap(run, Fault.POWER_LOSS, Program.PEKKO_SINGLETON, "-D" + PekkoMain.SHORTEST_WAIT);
    run.figure(Figure.of(id(), TUNED, tuned, "s", 1).over(pekkoTuned));

    double ours = gap(run, Fault.POWER_LOSS, Program.SINGLETON);
    double pekko = gap(run, Fault.POWER_LOSS, Program.PEKKO_SINGLETON);
    run.figure(Goal.J27_RATIO, DEFAULTS, ours, "s", 1, pekko);
    run.figure(
        Figure.of(id(), "power loss, default settings", ours, "s", 1)
            .aimedAt(Goal.J27_GAP.target()));
  }

  /** Returns the longest gap between answers in a new cluster, in seconds. */
  static double gap(Run run, Fault fault, Program program, String... jvmOptions)
      throws IOException, InterruptedException {
    try (Application application = run.application(program, jvmOptions).growTo(3)) {
      Peer holder = application.probeSingleton(INTERVAL);
      // The failure detectors need some heartbeats, and the latest join has to settle.
      Gauge.rest(Duration.ofSeconds(3));
      if (fault == Fault.POWER_LOSS) {
        holder.freeze();
      } else {
        holder.kill();
      }
      return application.outage(holder).nanos() / Run.SECOND;
    }
  }
}
