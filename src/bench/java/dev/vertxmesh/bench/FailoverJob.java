package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * The oldest of three JVMs runs a singleton, and is frozen or killed while the others ask it.
 * Floors: Pekko's cluster singleton, and the high availability of Vert.x. A failover mostly waits
 * for timeouts, so all clusters lose their JVM at the same time.
 */
final class FailoverJob implements Job {

  static final String DEFAULTS = "power loss, default settings (floor: Pekko)";
  static final String TUNED = "power loss, shortest timeouts (floor: Pekko)";
  static final String KILL = "SIGKILL, default settings (floor: Vert.x -ha)";

  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final String[] SHORTEST_TIMEOUTS = {
    "-Dmesh.quorum.timeout=5s",
    "-Dhazelcast.heartbeat.interval.seconds=1",
    "-Dhazelcast.max.no.heartbeat.seconds=5"
  };

  /** A cluster whose singleton is being asked. */
  private record Trial(Application application, Peer holder) {

    static Trial begin(Application application) {
      return new Trial(application, application.probeSingleton(INTERVAL));
    }

    /** Waits for the failover, and returns the longest gap between answers in seconds. */
    double finish() {
      try (application) {
        return application.outage(holder).nanos() / Run.SECOND;
      }
    }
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

    if (run.quick()) {
      Trial trial = Trial.begin(run.application(Program.SINGLETON, SHORTEST_TIMEOUTS).growTo(3));
      trial.holder().freeze();
      run.figure(TUNED, trial.finish(), "s", 1);
      return;
    }
    Application ours = run.application(Program.SINGLETON).growTo(3);
    Application oursTuned = run.application(Program.SINGLETON, SHORTEST_TIMEOUTS).growTo(3);
    Application oursKilled = run.application(Program.SINGLETON).growTo(3);
    Application ha = run.application(Program.VERTX_HA).growTo(3);
    Application pekko = run.application(Program.PEKKO_SINGLETON).growTo(3);
    Application pekkoTuned =
        run.application(Program.PEKKO_SINGLETON, "-D" + PekkoMain.SHORTEST_WAIT).growTo(3);
    Gauge.rest(Duration.ofSeconds(3));

    Trial haTrial = Trial.begin(ha);
    haTrial.holder().kill();
    double haGap = haTrial.finish();
    Trial killed = Trial.begin(oursKilled);
    List<Trial> tuned = List.of(Trial.begin(oursTuned), Trial.begin(pekkoTuned));
    List<Trial> defaults = List.of(Trial.begin(ours), Trial.begin(pekko));
    freeze(defaults);
    freeze(tuned);
    // Otherwise this failover would compete with the one that has the same timeout.
    Gauge.rest(Duration.ofSeconds(8));
    killed.holder().kill();

    run.figure(Figure.of(id(), TUNED, tuned.get(0).finish(), "s", 1).over(tuned.get(1).finish()));
    run.figure(Figure.of(id(), KILL, killed.finish(), "s", 1).over(haGap));
    double gap = defaults.get(0).finish();
    run.figure(Goal.J27_RATIO, DEFAULTS, gap, "s", 1, defaults.get(1).finish());
    run.figure(
        Figure.of(id(), "power loss, default settings", gap, "s", 1)
            .aimedAt(Goal.J27_GAP.target()));
  }

  private static void freeze(List<Trial> trials) throws IOException, InterruptedException {
    for (Trial trial : trials) {
      trial.holder().freeze();
    }
  }
}
