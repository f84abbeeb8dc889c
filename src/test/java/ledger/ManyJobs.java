package ledger;

import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshOptions;
import dev.vertxmesh.ScheduledJob;
import dev.vertxmesh.arbiter.SqlArbiter;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgConnectOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import ledger.Entry.Kind;

/** Has 300 daily jobs and five frequent ones, and closes Vert.x when it is terminated. */
public final class ManyJobs {

  private static final int DAILY = 300;
  private static final int FREQUENT = 5;

  private ManyJobs() {}

  /** Awaits all jobs for each line of its input, and halts the JVM when that is closed. */
  public static void main(String[] arguments) throws IOException {
    Ledger ledger = new Ledger();
    Vertx vertx = PlainVertx.join();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    MeshOptions options =
        new MeshOptions()
            .application("shop")
            .set("mesh.host.name", ledger.node())
            // The addresses are checked more often, so that some checks meet the exit.
            .set("mesh.registry.reconcile-interval", "10s");
    Optional.ofNullable(System.getProperty("ledger.arbiter"))
        .ifPresent(uri -> options.arbiter(new SqlArbiter(PgConnectOptions.fromUri(uri))));
    Optional.ofNullable(System.getProperty("ledger.nodes"))
        .ifPresent(file -> options.nodes(() -> BackEnd.readNodes(vertx, file)));
    Mesh mesh = Mesh.create(vertx, options);
    List<Future<ScheduledJob>> jobs =
        IntStream.range(0, DAILY + FREQUENT)
            .mapToObj(
                number ->
                    mesh.schedule(
                        "job-" + number,
                        number < DAILY ? Duration.ofDays(1) : Duration.ofSeconds(10),
                        run -> Future.succeededFuture()))
            .toList();
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .forEach(
            line ->
                Future.all(jobs.stream().map(job -> job.compose(ManyJobs::await)).toList())
                    .map("")
                    .otherwise(Throwable::toString)
                    .onSuccess(failure -> ledger.write(Kind.DONE, line, failure)));
    Runtime.getRuntime().halt(0);
  }

  private static Future<?> await(ScheduledJob job) {
    return job.running().compose(running -> job.status());
  }
}
