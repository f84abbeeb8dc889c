package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;

/**
 * Asks of a rank in the same JVM, on another event loop. Floor: local-only requests to the same
 * verticle without supervision. Short rounds alternate.
 */
final class LocalAskJob implements Job {

  @Override
  public String id() {
    return "J32";
  }

  @Override
  public String label() {
    return "local-ask";
  }

  @Override
  public String title() {
    return "asks of a rank in this JVM, beside local event-bus requests";
  }

  @Override
  public void run(Run run) throws Exception {
    Peer jvm = run.application(Program.SUPERVISE).start();
    measure(run, jvm, "256 in flight", 256, Goal.J32_PIPELINED);
    measure(run, jvm, "one at a time", 1, Goal.J32_SERIAL);
  }

  private void measure(Run run, Peer jvm, String load, int inFlight, Goal goal) {
    Throughput plain = contender(jvm, LocalVerticles.LOCAL_ONLY, inFlight);
    Throughput ask = contender(jvm, LocalVerticles.HANDLE, inFlight);
    Throughput.alternate(run.size(0, inFlight == 1 ? 5 : 30), run.size(1, 31), List.of(plain, ask));
    ask.report(run, id(), load + ": ask", plain, Optional.of(goal));
  }

  private static Throughput contender(Peer jvm, String address, int inFlight) {
    JsonObject args = JsonObject.of("address", address, "inFlight", inFlight, "millis", 100);
    return new Throughput(() -> jvm.order(LocalVerticles.REQUEST, args), jvm.pid());
  }
}
