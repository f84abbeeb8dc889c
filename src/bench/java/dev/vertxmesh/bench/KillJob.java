package dev.vertxmesh.bench;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * From the SIGKILL of a proc until the handler of a subscriber in another JVM runs: a subscriber of
 * the mesh of procs, and one of a mesh of actors on them. Host, controllers and subscribers are in
 * three JVMs; the proc runs with the default flags and carries one actor. Floor: until the host's
 * JDK tells of the same process' end ({@code Process.onExit}). Beside it: until the cluster has
 * removed the member. Before each kill all JVMs are left alone for 1.5 seconds: a kill that falls
 * into the removal of the member before is another matter. Warm-up, apart: throws in actors, which
 * take most of the same way from the proc over the controller to the subscriber; the first kills of
 * all come before it, for a JVM that has never told of a failure is slower.
 */
final class KillJob implements Job {

  private static final Duration REST = Duration.ofMillis(1500);

  @Override
  public String id() {
    return "J2";
  }

  @Override
  public String label() {
    return "kill";
  }

  @Override
  public String title() {
    return "SIGKILL of a proc → a subscriber in another JVM";
  }

  @Override
  public void run(Run run) throws Exception {
    int first = run.size(1, 5);
    int batches = run.size(1, 10);
    int procs = run.size(5, 6);
    BenchCluster cluster = run.cluster();
    Peer host = cluster.start("host", KillHostRole.class);
    List<Peer> nodes = cluster.start(KillRole.class, "owner", "subscriber");
    Kills kills = new Kills(host, nodes.get(0), nodes.get(1), run.quick() ? Duration.ZERO : REST);
    kills.batch("first", first);
    kills.tellFirst(run);
    kills.warmUp(run);
    kills.forget();
    for (int batch = 1; batch <= batches; batch++) {
      run.progress("procs %d to %d".formatted((batch - 1) * procs + 1, batch * procs));
      kills.batch("batch-" + batch, procs);
    }
    kills.tell(run);
  }

  /** The kills, and when who was told. */
  private static final class Kills {
    private final Peer host;
    private final Peer owner;
    private final Peer subscriber;
    private final Duration rest;
    private Samples exits = new Samples();
    private Samples procs = new Samples();
    private Samples actors = new Samples();
    private Samples members = new Samples();

    Kills(Peer host, Peer owner, Peer subscriber, Duration rest) {
      this.host = host;
      this.owner = owner;
      this.subscriber = subscriber;
      this.rest = rest;
    }

    void forget() {
      exits = new Samples();
      procs = new Samples();
      actors = new Samples();
      members = new Samples();
    }

    void warmUp(Run run) {
      int throwers = run.size(50, 20_000);
      run.progress(throwers + " throws to warm up");
      owner.order(KillRole.WARM + ThrowRole.SPAWN_PROC, new JsonObject());
      JsonObject mesh = new JsonObject().put("mesh", "warm");
      owner.order(KillRole.WARM + ThrowRole.SPAWN, mesh.copy().put("actors", throwers));
      subscriber.order(KillRole.WARM + ThrowRole.SUBSCRIBE, mesh);
      subscriber.order(
          KillRole.WARM + ThrowRole.THROW,
          mesh.copy().put("from", 0).put("count", throwers).put("every", 0));
      owner.order(KillRole.STOP, new JsonObject().put("mesh", ThrowRole.PROC));
    }

    /** Spawns procs and kills all but the last, one after the other; that one is stopped. */
    void batch(String mesh, int count) {
      JsonObject named = new JsonObject().put("mesh", mesh);
      JsonObject spawned = owner.order(KillRole.SPAWN, named.copy().put("procs", count + 1));
      subscriber.order(KillRole.SUBSCRIBE, named);
      spawned.getJsonArray("procs").stream()
          .map(JsonObject.class::cast)
          .filter(proc -> proc.getInteger("rank") < count)
          .forEach(proc -> kill(mesh, proc));
      owner.order(KillRole.STOP, named);
    }

    /** The questions are asked before the kill, so that nothing but it is at work then. */
    private void kill(String mesh, JsonObject proc) {
      long pid = proc.getLong("pid");
      JsonObject process = new JsonObject().put("pid", pid);
      host.order(KillHostRole.WATCH, process);
      CompletableFuture<JsonObject> exit = host.begin(KillHostRole.EXIT, process);
      CompletableFuture<JsonObject> told =
          subscriber.begin(KillRole.HEARD, proc.copy().put("mesh", mesh));
      Gauge.rest(rest);
      ProcessHandle victim = ProcessHandle.of(pid).orElseThrow();
      long begin = System.nanoTime();
      victim.destroyForcibly();
      exits.add(host.finish(KillHostRole.EXIT, exit).getLong("nanos") - begin);
      JsonObject heard = subscriber.finish(KillRole.HEARD, told);
      procs.add(heard.getLong("proc") - begin);
      actors.add(heard.getLong("actor") - begin);
      members.add(heard.getLong("member") - begin);
    }

    void tellFirst(Run run) {
      double above = (actors.median() - exits.median()) / Run.MILLISECOND;
      run.figure(
          "first kills, subscriber of actors, p50 above onExit's", above, "ms", exits.size());
    }

    void tell(Run run) {
      tell(run, "procs", procs);
      tell(run, "actors", actors);
      run.figure("onExit p95", exits.percentile(95) / Run.MILLISECOND, "ms", exits.size());
      run.figure(
          Figure.of(
                  "J2",
                  "addresses removed, p50",
                  members.median() / Run.MILLISECOND,
                  "ms",
                  members.size())
              .aimedAt(Goal.J2_ADDRESS.target()));
      run.figure("addresses removed, max", members.max() / Run.MILLISECOND, "ms", members.size());
    }

    private void tell(Run run, String who, Samples times) {
      String what = "subscriber of " + who + ", ";
      int n = times.size();
      double median = times.median() / Run.MILLISECOND;
      double exit = exits.median() / Run.MILLISECOND;
      run.figure(Figure.of("J2", what + "p50 (floor: onExit)", median, "ms", n).over(exit));
      run.figure(
          Figure.of("J2", what + "p50 above onExit's", median - exit, "ms", n)
              .aimedAt(Goal.J2_KILL.target()));
      double tail = times.percentile(95) / Run.MILLISECOND;
      run.figure(Goal.J2_TAIL, what + "p95 (floor: its p50)", tail, "ms", n, median);
      run.figure(what + "max", times.max() / Run.MILLISECOND, "ms", n);
    }
  }
}
