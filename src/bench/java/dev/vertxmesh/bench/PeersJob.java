package dev.vertxmesh.bench;

import dev.vertxmesh.bench.PekkoCluster.Member;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/**
 * What J1 to J5 measure, and beside it the same by typed actors in a cluster of Apache Pekko, in
 * turn. Where Pekko leaves a thing to its users, they have written the shortest way: a parent tells
 * other JVMs why a child has failed. Of the rounds the later half counts. Runs only when it is
 * named.
 */
final class PeersJob implements Job {

  /** What its metrics end in. */
  static final String BESIDE = ", p50 (floor: Pekko)";

  /** Marks a comparison that follows the plain one, in which Pekko does our work too. */
  private static final String TRACED = "; warm, both with stack trace and log";

  /** Before a kill: what the start before it has left to do is another matter. */
  private static final Duration REST = Duration.ofSeconds(2);

  private static final JsonObject NOTHING = new JsonObject();

  @Override
  public String id() {
    return "PEERS";
  }

  @Override
  public String label() {
    return "pekko";
  }

  @Override
  public String title() {
    return "exceptions, spawns, starts and kills, beside Apache Pekko";
  }

  @Override
  public void run(Run run) throws Exception {
    try (PekkoCluster pekko =
        new PekkoCluster(run.directory().resolve("pekko"), run.environment())) {
      Member first = pekko.start("first");
      Member second = pekko.start("second");
      Member third = pekko.start("third");
      failures(run, first, second);
      subscribers(run, first, second);
      spawns(run, third, first, second);
      starts(run, pekko, first);
      kills(run, pekko, first);
    }
  }

  /** Does both in turn, and compares the medians. */
  private static void compare(
      Run run,
      String what,
      String unit,
      int rounds,
      Callable<Samples> ours,
      Callable<Samples> theirs)
      throws Exception {
    Samples here = new Samples();
    Samples there = new Samples();
    for (int round = 0; round < rounds; round++) {
      Samples one = ours.call();
      Samples other = theirs.call();
      if (round >= rounds / 2) {
        here.addAll(one);
        there.addAll(other);
      }
    }
    double scale =
        switch (unit) {
          case "µs" -> Run.MICROSECOND;
          case "ms" -> Run.MILLISECOND;
          default -> Run.SECOND;
        };
    run.figure(
        Figure.of("PEERS", what + BESIDE, here.median() / scale, unit, here.size())
            .over(there.median() / scale));
  }

  private static Samples one(JsonObject answer) {
    Samples samples = new Samples();
    samples.add(answer.getLong("nanos"));
    return samples;
  }

  private static void failures(Run run, Member throwing, Member hearing) throws Exception {
    int rounds = run.size(2, 100);
    int block = run.size(20, 300);
    JsonObject actors = new JsonObject().put("mesh", "throwers").put("actors", 2 * rounds * block);
    BenchCluster cluster = run.cluster();
    cluster.start("host", HostRole.class);
    Peer subscriber = cluster.start("subscriber", ThrowRole.class);
    subscriber.order(ThrowRole.SPAWN_PROC, NOTHING);
    subscriber.order(ThrowRole.SPAWN, actors);
    subscriber.order(ThrowRole.SUBSCRIBE, actors);
    throwing.order(PekkoNode.THROWERS, actors);
    JsonObject order =
        new JsonObject()
            .put("mesh", "throwers")
            .put("node", throwing.address())
            .put("from", 0)
            .put("count", block)
            .put("every", 0);
    Callable<Samples> ours =
        () -> Samples.of(subscriber.order(ThrowRole.THROW, order).getJsonArray("nanos"));
    Callable<Samples> theirs =
        () -> {
          JsonArray nanos = hearing.order(PekkoNode.HEAR, order).getJsonArray("nanos");
          order.put("from", order.getInteger("from") + block);
          return Samples.of(nanos);
        };
    String what = "a throw → a handler in another JVM";
    compare(run, what, "µs", rounds, ours, theirs);
    throwing.order(PekkoNode.TRACE, NOTHING);
    compare(run, what + TRACED, "µs", rounds, ours, theirs);
    cluster.close();
  }

  private static void subscribers(Run run, Member throwing, Member hearing) throws Exception {
    int rounds = run.size(4, 1500);
    int tracedRounds = run.size(4, 6_000);
    JsonObject size = new JsonObject().put("size", 1000);
    JsonObject actors = new JsonObject().put("actors", rounds + tracedRounds);
    BenchCluster cluster = run.cluster();
    cluster.start("data", IdleRole.class);
    Peer teller = cluster.start("teller", FanPublisher.class);
    Peer hearer = cluster.start("hearer", FanSubscriber.class);
    teller.order(FanPublisher.SPAWN, actors);
    hearer.order(FanSubscriber.GROW, size);
    throwing.order(PekkoNode.THROWERS, actors);
    hearing.order(PekkoNode.SUBSCRIBE, size);
    throwing.order(PekkoNode.MEET, NOTHING);
    JsonObject next = new JsonObject().put("rank", 0);
    Callable<Samples> ours =
        () -> {
          hearer.order(FanSubscriber.EXPECT, size);
          teller.order(FanPublisher.THROW, next);
          return one(hearer.order(FanSubscriber.LAST, NOTHING));
        };
    Callable<Samples> theirs =
        () -> {
          hearing.order(PekkoNode.EXPECT, size);
          throwing.order(PekkoNode.THROW, next);
          next.put("rank", next.getInteger("rank") + 1);
          return one(hearing.order(PekkoNode.LAST, NOTHING));
        };
    String what = "a throw → the last of 1000 handlers in another JVM";
    compare(run, what, "µs", rounds, ours, theirs);
    throwing.order(PekkoNode.TRACE, NOTHING);
    compare(run, what + TRACED, "µs", tracedRounds, ours, theirs);
    cluster.close();
  }

  private static void spawns(Run run, Member owner, Member first, Member second) throws Exception {
    BenchCluster cluster = run.cluster();
    ActorsCluster ground = new ActorsCluster(cluster);
    JsonArray nodes = new JsonArray().add(first.address()).add(second.address());
    for (int actors : run.quick() ? List.of(1000) : List.of(1000, 100_000)) {
      JsonObject order = new JsonObject().put("nodes", nodes).put("actors", actors);
      compare(
          run,
          "spawn of " + actors + " actors in two JVMs, all confirmed",
          "ms",
          run.size(2, actors == 1000 ? 400 : 20),
          () -> {
            Samples samples = new Samples();
            samples.add(ground.spawn(BenchActors.Quiet.class, actors, NOTHING));
            ground.stop();
            return samples;
          },
          () -> one(owner.order(PekkoNode.SPAWN, order)));
    }
    cluster.close();
  }

  private static void starts(Run run, PekkoCluster pekko, Member observer) throws Exception {
    BenchCluster cluster = run.cluster(MeshSettings.HOST_ARCHIVE_IDLE.name(), "1s");
    Peer host = cluster.start("host", StartRole.class);
    if (!run.quick()) {
      host.order(StartRole.ANSWER, NOTHING);
      cluster.awaitArchive(host);
    }
    int[] round = {0};
    compare(
        run,
        "start of a JVM → its actor answers another",
        "s",
        run.size(1, 12),
        () -> one(host.order(StartRole.ANSWER, NOTHING)),
        () -> {
          String name = "started-" + round[0]++;
          CompletableFuture<JsonObject> answer =
              observer.jvm().begin(PekkoNode.FIND, new JsonObject().put("name", name));
          long begin = System.nanoTime();
          Member started = pekko.start(name);
          Samples samples = new Samples();
          samples.add(observer.jvm().finish(PekkoNode.FIND, answer).getLong("nanos") - begin);
          started.jvm().close();
          return samples;
        });
    cluster.close();
  }

  private static void kills(Run run, PekkoCluster pekko, Member observer) throws Exception {
    BenchCluster cluster = run.cluster();
    cluster.start("host", HostRole.class);
    Peer subscriber = cluster.start("subscriber", KillRole.class);
    int[] round = {0};
    compare(
        run,
        "SIGKILL of a JVM → a handler in another",
        "ms",
        run.size(1, 6),
        () -> {
          JsonObject mesh = new JsonObject().put("mesh", "killed-" + round[0]).put("procs", 1);
          JsonObject proc =
              subscriber.order(KillRole.SPAWN, mesh).getJsonArray("procs").getJsonObject(0);
          subscriber.order(KillRole.SUBSCRIBE, mesh);
          CompletableFuture<JsonObject> heard =
              subscriber.begin(KillRole.HEARD, proc.copy().mergeIn(mesh));
          Samples samples = new Samples();
          Gauge.rest(REST);
          long begin = System.nanoTime();
          ProcessHandle.of(proc.getLong("pid")).orElseThrow().destroyForcibly();
          samples.add(subscriber.finish(KillRole.HEARD, heard).getLong("actor") - begin);
          return samples;
        },
        () -> {
          Member victim = pekko.start("killed-" + round[0]++);
          observer.order(PekkoNode.WATCH, new JsonObject().put("node", victim.address()));
          Samples samples = new Samples();
          Gauge.rest(REST);
          long begin = System.nanoTime();
          victim.jvm().kill();
          samples.add(observer.order(PekkoNode.END, NOTHING).getLong("nanos") - begin);
          return samples;
        });
    cluster.close();
  }
}
