package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Outage;
import dev.vertxmesh.bench.Application.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The JVM of a singleton gets SIGTERM, while the two other JVMs ask it every 10 ms. A new JVM
 * replaces it for the next round. Further rounds send plain requests instead. Floor: Pekko's
 * cluster singleton.
 */
final class HandoverJob implements Job {

  static final String GAP = "longest gap between answers, p50 (floor: Pekko)";
  static final String FAILED = "failed (floor: Pekko)";
  static final String FAILED_PLAIN = "failed plain requests (floor: Pekko's asks)";

  private static final Duration INTERVAL = Duration.ofMillis(10);

  @Override
  public String id() {
    return "J26";
  }

  @Override
  public String label() {
    return "handover";
  }

  @Override
  public String title() {
    return "SIGTERM to the JVM of a singleton → it answers again";
  }

  @Override
  public void run(Run run) throws Exception {
    List<Outage> ours = measure(run, Program.SINGLETON);
    List<Outage> plain = measure(run, Program.PLAIN_SINGLETON);
    List<Outage> pekko = measure(run, Program.PEKKO_SINGLETON);
    run.figure(Goal.J26_GAP, GAP, gap(ours), "ms", ours.size(), gap(pekko));
    run.figure(Goal.J26_FAILED, FAILED, failed(ours), "asks", sent(ours), failed(pekko));
    run.figure(
        Goal.J26_FAILED, FAILED_PLAIN, failed(plain), "requests", sent(plain), failed(pekko));
  }

  private static List<Outage> measure(Run run, Program program) throws IOException {
    List<Outage> outages = new ArrayList<>();
    try (Application application = run.application(program)) {
      while (outages.size() < run.size(1, 3)) {
        application.growTo(3);
        // The compiler of a new JVM is still busy with its start.
        Gauge.rest(Duration.ofSeconds(run.size(0, 2)));
        Peer holder = application.probeSingleton(INTERVAL);
        Gauge.rest(Duration.ofSeconds(run.size(0, 1)));
        application.terminate(holder);
        Outage outage = application.outage(holder);
        run.progress(program + " " + outage);
        outages.add(outage);
      }
    }
    return outages;
  }

  private static double gap(List<Outage> outages) {
    Samples gaps = new Samples();
    outages.forEach(outage -> gaps.add(outage.nanos()));
    return gaps.median() / Run.MILLISECOND;
  }

  private static int sent(List<Outage> outages) {
    return outages.stream().mapToInt(Outage::sent).sum();
  }

  private static int failed(List<Outage> outages) {
    return outages.stream().mapToInt(Outage::failed).sum();
  }
}
