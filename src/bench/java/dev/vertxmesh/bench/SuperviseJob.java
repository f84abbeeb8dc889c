package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/**
 * Plain requests to a supervised verticle in the same JVM, and the time from its exception until it
 * answers again. Floors: the same verticle without supervision, and its undeployment and
 * deployment. Short rounds alternate.
 */
final class SuperviseJob implements Job {

  static final String RESTART = "exception → it answers again, p50 (floor: undeploy and deploy)";

  @Override
  public String id() {
    return "J29";
  }

  @Override
  public String label() {
    return "supervise";
  }

  @Override
  public String title() {
    return "requests to a supervised verticle in this JVM, and its restart";
  }

  @Override
  public void run(Run run) throws Exception {

    Peer jvm = run.application(Program.SUPERVISE).start();
    requests(run, jvm, "256 in flight", 256);
    requests(run, jvm, "one at a time", 1);
    restarts(run, jvm);
  }

  private void requests(Run run, Peer jvm, String load, int inFlight) {
    JsonObject args = JsonObject.of("inFlight", inFlight, "millis", 100);
    Throughput plain = contender(jvm, args.copy().put("address", LocalVerticles.PLAIN));
    Throughput ours = contender(jvm, args.copy().put("address", LocalVerticles.SUPERVISED));
    Throughput.alternate(
        run.size(0, inFlight == 1 ? 5 : 30), run.size(1, 31), List.of(plain, ours));
    ours.report(run, id(), load + ": supervised", plain, Optional.of(Goal.J29_RATE));
  }

  private static Throughput contender(Peer jvm, JsonObject args) {
    return new Throughput(() -> jvm.order(LocalVerticles.REQUEST, args), jvm.pid());
  }

  /** The first half of the rounds is the warm-up. */
  private void restarts(Run run, Peer jvm) {
    Samples ours = new Samples();
    Samples plain = new Samples();
    int rounds = run.size(1, 50);
    for (int round = 0; round < rounds; round++) {
      Samples restarts = restart(jvm, LocalVerticles.SUPERVISED);
      Samples redeployments = restart(jvm, LocalVerticles.PLAIN);
      if (round >= rounds / 2) {
        ours.addAll(restarts);
        plain.addAll(redeployments);
      }
    }
    double median = ours.median() / Run.MILLISECOND;
    double floor = plain.median() / Run.MILLISECOND;
    run.figure(Figure.of(id(), RESTART, median, "ms", ours.size()).over(floor));
    run.figure(
        Figure.of(id(), "restart, above twice the floor", median - 2 * floor, "ms", ours.size())
            .aimedAt(Goal.J29_RESTART.target()));
  }

  private static Samples restart(Peer jvm, String address) {
    JsonObject args = JsonObject.of("address", address, "count", 25);
    return Samples.of(jvm.order(LocalVerticles.RESTART, args).getJsonArray("nanos"));
  }
}
