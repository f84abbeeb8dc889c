package dev.vertxmesh.bench;

import dev.vertxmesh.runtime.security.KeyFile;
import java.io.IOException;
import java.util.List;

/**
 * What the keys of a cluster cost: the start of a lite member until the cluster knows its consumer,
 * and a bare request to another JVM and back. Floor: the same without keys, which take turns.
 */
final class KeysJob implements Job {

  @Override
  public String id() {
    return "KEYS";
  }

  @Override
  public String label() {
    return "tls";
  }

  @Override
  public String title() {
    return "start and round trip, with and without mutual TLS";
  }

  /** The figures of one cluster. */
  private record Measured(BenchCluster cluster, Peer host, Samples starts, Samples trips) {

    static Measured in(BenchCluster cluster) throws IOException {
      return new Measured(
          cluster, cluster.start("host", IdleRole.class), new Samples(), new Samples());
    }

    void measure(int round, int requests) throws IOException {
      String name = "lite-" + round;
      long begin = System.nanoTime();
      Peer lite = cluster.start(name, BareRole.class);
      starts.add(System.nanoTime() - begin);
      BenchCluster.rtt(host, name, requests);
      trips.addAll(BenchCluster.rtt(host, name, requests));
      lite.close();
    }
  }

  @Override
  public void run(Run run) throws Exception {
    String keys = KeyFile.generate(run.directory().resolve("keys-" + System.nanoTime())).toString();
    Measured plain = Measured.in(run.cluster());
    Measured secure = Measured.in(run.cluster("mesh.cluster.keys", keys));
    for (int round = 1; round <= run.size(1, 8); round++) {
      for (Measured each : List.of(plain, secure)) {
        each.measure(round, run.size(100, 5_000));
      }
    }
    double start = plain.starts().median() / Run.SECOND;
    run.figure(
        Figure.of(id(), "start, p50", secure.starts().median() / Run.SECOND, "s", 8).over(start));
    double trip = plain.trips().median() / Run.MICROSECOND;
    double secured = secure.trips().median() / Run.MICROSECOND;
    run.figure(Figure.of(id(), "round trip, p50", secured, "µs", secure.trips().size()).over(trip));
  }
}
