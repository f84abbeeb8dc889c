package dev.vertxmesh.bench;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * What a mesh costs in which nothing happens: CPU time and bytes written of all its JVMs (a host, 8
 * procs, 2 when quick, a client that owns the meshes, has their controllers and 10 subscribers),
 * with a poll a second and pings as by default, over some seconds. Floor: a bare cluster of as many
 * JVMs with the same flags, which does nothing, in the same seconds. Warm-up, apart: what runs once
 * a second is interpreted for minutes, and the compilers then take it method by method; so a first
 * mesh is polled up to 1,000 times a second for a minute. What the compilers still take is told
 * besides. Bytes are counted by {@link Consumption}, which counts somewhat too many.
 */
final class QuietJob implements Job {

  private static final int SUBSCRIBERS = 10;
  private static final int POLL_MS = 1000;
  private static final int WARMING_POLL_MS = 1;
  private static final double PERCENT = 100;
  private static final String OF_A_CORE = "% of a core";

  /** Less cannot be told from nothing: the clock of processes ticks every 10 ms. */
  private static final double LEAST_PERCENT = 0.1;

  @Override
  public String id() {
    return "J6";
  }

  @Override
  public String label() {
    return "idle";
  }

  @Override
  public String title() {
    return "CPU and traffic of an idle mesh that is polled every second";
  }

  @Override
  public void run(Run run) throws Exception {
    int procs = run.size(2, 8);
    List<Long> bare = bare(run.cluster(), procs);
    BenchCluster cluster = run.cluster();
    Peer host = cluster.start("host", HostRole.class);
    Peer client = cluster.start("client", QuietRole.class);
    List<Long> pids = new ArrayList<>(List.of(host.pid(), client.pid()));
    client
        .order(QuietRole.PROCS, new JsonObject().put("procs", procs).put("poll-ms", POLL_MS))
        .getJsonArray("pids")
        .forEach(pid -> pids.add(((Number) pid).longValue()));
    Quiet quiet = new Quiet(run, procs, bare, pids, client);
    int few = run.size(1_000, 10_000);
    quiet.warmUp(few / 10);
    if (!run.quick()) {
      quiet.measure(few / 10);
    }
    double less = quiet.measure(few);
    double more = quiet.measure(10 * few);
    run.figure(
        Goal.J6_GROWTH,
        "CPU of %d ranks (floor: of %d)".formatted(10 * few, few),
        Math.max(more, LEAST_PERCENT),
        OF_A_CORE,
        1,
        Math.max(less, LEAST_PERCENT));
  }

  private static List<Long> bare(BenchCluster cluster, int procs) throws IOException {
    List<Long> pids = new ArrayList<>();
    pids.add(cluster.start("bare", IdleRole.class).pid());
    String[] clients =
        IntStream.rangeClosed(1, procs + 1).mapToObj(n -> "bare-" + n).toArray(String[]::new);
    cluster.start(IdleClient.class, clients).forEach(client -> pids.add(client.pid()));
    return pids;
  }

  /** A mesh beside the bare cluster. */
  private record Quiet(Run run, int procs, List<Long> bare, List<Long> pids, Peer client) {

    void warmUp(int ranks) {
      spawn("warm", ranks, WARMING_POLL_MS);
      run.progress("polls warm up");
      waitFor(run.size(1, 60));
      client.order(QuietRole.STOP, new JsonObject());
    }

    private void spawn(String mesh, int ranks, int poll) {
      client.order(
          QuietRole.ACTORS,
          new JsonObject()
              .put("mesh", mesh)
              .put("actors", ranks / procs)
              .put("poll-ms", poll)
              .put("subscribers", SUBSCRIBERS));
    }

    /** Percent of one core that {@code ranks} actors cost above the bare cluster. */
    double measure(int ranks) {
      spawn("quiet-" + ranks, ranks, POLL_MS);
      run.progress(ranks + " ranks settle");
      waitFor(run.size(1, 25));
      Consumption idle = Consumption.of(bare);
      Consumption own = Consumption.of(pids);
      List<Long> carriers = pids.subList(pids.size() - procs, pids.size());
      Consumption carrying = Consumption.of(carriers);
      long begin = System.nanoTime();
      run.progress(ranks + " ranks are quiet");
      waitFor(run.size(2, 40));
      Duration passed = Duration.ofNanos(System.nanoTime() - begin);
      run.figure(
          Figure.of(
                  "J6",
                  "%d ranks: CPU of their %d procs".formatted(ranks, procs),
                  percent(own(carriers, carrying).cpu(), passed),
                  OF_A_CORE,
                  1)
              .aimedAt(Goal.J6_PROCS.target()));
      double above = tell(ranks, own(pids, own), own(bare, idle), passed);
      client.order(QuietRole.STOP, new JsonObject());
      return above;
    }

    private static Consumption own(List<Long> pids, Consumption earlier) {
      return Consumption.of(pids).since(earlier);
    }

    private double tell(int ranks, Consumption own, Consumption idle, Duration passed) {
      String what = ranks + " ranks, " + passed.toSeconds() + " s: ";
      double used = percent(own.cpu(), passed);
      double bareUsed = percent(idle.cpu(), passed);
      run.figure(Figure.of("J6", what + "CPU", used, OF_A_CORE, 1).over(bareUsed));
      run.figure(
          Figure.of("J6", what + "CPU above the idle cluster", used - bareUsed, OF_A_CORE, 1)
              .aimedAt(Goal.J6_CPU.target()));
      run.figure(
          Figure.of(
                  "J6",
                  what + "of it the compilers",
                  percent(own.compiling(), passed),
                  OF_A_CORE,
                  1)
              .over(percent(idle.compiling(), passed)));
      double polls = (double) passed.toMillis() / POLL_MS * procs;
      double bytes = own.written() / polls;
      double bareBytes = idle.written() / polls;
      String each = what + "bytes written for each proc and poll";
      run.figure(Figure.of("J6", each, bytes, "B", 1).over(bareBytes));
      run.figure(
          Figure.of("J6", each + ", above the idle cluster", bytes - bareBytes, "B", 1)
              .aimedAt(Goal.J6_WIRE.target()));
      return used - bareUsed;
    }

    private static double percent(Duration time, Duration passed) {
      return PERCENT * time.toNanos() / passed.toNanos();
    }

    private static void waitFor(int seconds) {
      CompletableFuture.runAsync(
              () -> {}, CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS))
          .join();
    }
  }
}
