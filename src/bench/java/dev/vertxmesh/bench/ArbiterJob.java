package dev.vertxmesh.bench;

import dev.vertxmesh.arbiter.ControlPlane;
import dev.vertxmesh.bench.PodMain.Program;
import dev.vertxmesh.bench.PodPair.Fault;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The singleton of two pods fails over, with a real Kubernetes API server as the arbiter. The floor
 * is fabric8's leader election on the same server.
 */
final class ArbiterJob implements Job {

  private static final List<Program> OURS = List.of(Program.CLUSTERED, Program.STANDBY);

  @Override
  public String id() {
    return "J33";
  }

  @Override
  public String label() {
    return "arbiter";
  }

  @Override
  public String title() {
    return "loss of one of two pods with an arbiter → the singleton answers again";
  }

  static Stream<String> metrics() {
    return OURS.stream()
        .flatMap(program -> Stream.of(Fault.values()).map(fault -> metric(program, fault)));
  }

  private static String metric(Program program, Fault fault) {
    return fault.label + (program == Program.STANDBY ? ", without a cluster manager" : "");
  }

  @Override
  public void run(Run run) throws Exception {
    try (ControlPlane kubernetes = ControlPlane.start(run.directory(), ArbiterJob::freePort)) {
      Map<Fault, Double> floors = measure(run, kubernetes, Program.FABRIC8);
      for (Program program : OURS) {
        measure(run, kubernetes, program)
            .forEach(
                (fault, seconds) ->
                    run.figure(
                        fault.goal, metric(program, fault), seconds, "s", 1, floors.get(fault)));
      }
    }
  }

  private static Map<Fault, Double> measure(Run run, ControlPlane kubernetes, Program program)
      throws IOException, InterruptedException {
    Map<Fault, Double> seconds = new EnumMap<>(Fault.class);
    try (PodPair pods = new PodPair(run, kubernetes, program)) {
      for (Fault fault : Fault.values()) {
        seconds.put(fault, pods.failOver(fault) / Run.SECOND);
        run.progress(
            "%s, %s: %s s".formatted(program, fault.label, Numbers.plain(seconds.get(fault))));
      }
      if (program != Program.FABRIC8) {
        pods.checkLedger();
      }
    }
    return seconds;
  }

  private static int freePort() {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
