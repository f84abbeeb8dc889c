package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.time.Duration;

/**
 * From the call that spawns a proc until it takes actors, asked for on its own host, which has made
 * its archive of classes. Floor: a bare clustered lite member of Vert.x with one consumer and the
 * same flags, from the start of its process until the cluster knows the consumer.
 */
final class StartJob implements Job {

  private static final double KIB = 1024;

  @Override
  public String id() {
    return "J5";
  }

  @Override
  public String label() {
    return "proc-start";
  }

  @Override
  public String title() {
    return "start of a proc → it accepts actors";
  }

  @Override
  public void run(Run run) throws Exception {
    BenchCluster cluster = run.cluster(MeshSettings.HOST_ARCHIVE_IDLE.name(), "1s");
    Peer host = cluster.start("host", StartRole.class);
    host.order(StartRole.PROC, new JsonObject());
    if (!run.quick()) {
      cluster.awaitArchive(host);
    }
    Samples bare = new Samples();
    Samples procs = new Samples();
    int rounds = run.size(1, 12);
    for (int round = 1; round <= rounds; round++) {
      run.progress("round %d of %d".formatted(round, rounds));
      long begin = System.nanoTime();
      Peer peer = cluster.start("bare-" + round, BareRole.class);
      bare.add(System.nanoTime() - begin);
      peer.close();
      procs.add(host.order(StartRole.PROC, new JsonObject()).getLong("nanos"));
    }
    double floor = bare.median() / Run.SECOND;
    run.figure(Goal.J5_START, "p50", procs.median() / Run.SECOND, "s", procs.size(), floor);
    run.figure("max", procs.max() / Run.SECOND, "s", procs.size());
    long idle = host.order(StartRole.KEEP, new JsonObject()).getLong("pid");
    long member = cluster.start("idle", BareRole.class).pid();
    Gauge.rest(Duration.ofSeconds(run.size(1, 20)));
    run.figure(
        Goal.J5_MEMORY,
        "memory of its own",
        Gauge.ownKib(idle) / KIB,
        "MiB",
        1,
        Gauge.ownKib(member) / KIB);
    run.figure(
        Goal.J5_THREADS,
        "threads",
        (double) Gauge.threads(idle),
        "",
        1,
        (double) Gauge.threads(member));
  }
}
