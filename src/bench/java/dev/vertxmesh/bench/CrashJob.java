package dev.vertxmesh.bench;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.bench.Application.Program;
import dev.vertxmesh.bench.FailoverJob.Fault;
import io.vertx.pgclient.PgConnectOptions;
import java.io.IOException;
import java.util.Arrays;

/**
 * The oldest of three JVMs on one machine runs a singleton, and is killed while the others ask it.
 * The floor is the high availability of Vert.x. Each sample has a new cluster.
 */
final class CrashJob implements Job {

  static final String VOTE = "by vote (floor: Vert.x -ha)";
  static final String SQL = "with PostgreSQL (floor: Vert.x -ha)";

  /** The system property with the URI of the arbiter's database. */
  static final String DATABASE = "bench.database";

  private static final String QUICK_JOIN = "-Dhazelcast.wait.seconds.before.join=0";

  @Override
  public String id() {
    return "J42";
  }

  @Override
  public String label() {
    return "crash";
  }

  @Override
  public String title() {
    return "SIGKILL of the JVM of a singleton, on one machine → it answers again";
  }

  @Override
  public void run(Run run) throws Exception {
    int samples = run.size(1, 5);
    try (Postgres postgres = Postgres.start()) {
      PgConnectOptions server = postgres.options();
      String database =
          "-D%s=postgresql://postgres:%s@%s:%s/postgres"
              .formatted(DATABASE, server.getPassword(), server.getHost(), server.getPort());
      double floor = median(run, samples, Program.VERTX_HA, QUICK_JOIN);
      double vote = median(run, samples, Program.SINGLETON, QUICK_JOIN);
      run.figure(Goal.J42, VOTE, vote, "s", samples, floor);
      double sql = median(run, samples, Program.SINGLETON, QUICK_JOIN, database);
      run.figure(Goal.J42, SQL, sql, "s", samples, floor);
    }
  }

  private static double median(Run run, int samples, Program program, String... jvmOptions)
      throws IOException, InterruptedException {
    double[] gaps = new double[samples];
    for (int sample = 0; sample < samples; sample++) {
      gaps[sample] = FailoverJob.gap(run, Fault.CRASH, program, jvmOptions);
    }
    Arrays.sort(gaps);
    return gaps[samples / 2];
  }
}
