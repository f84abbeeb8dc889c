package dev.vertxmesh.bench;

import dev.vertxmesh.bench.Application.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * One of three JVMs makes typed calls to entities, of which it has a third itself. Floor: asks to
 * the entities of Pekko's sharding, with its default passivation. Short rounds alternate, and the
 * CPU time is that of all three JVMs.
 */
final class EntitiesJob implements Job {

  static final String FIRST = "the first call to an id, p50";
  static final String NEW = "new ids";
  static final String ACTIVE = "active ids";
  static final String ACTIVE_LARGE = "the same with 16 kB";
  static final String HEAP = "heap for each, beside Pekko's and a plain verticle";

  static final int JVMS = 3;
  static final int LARGE = 16 * 1024;

  @Override
  public String id() {
    return "J44";
  }

  @Override
  public String label() {
    return "entities";
  }

  @Override
  public String title() {
    return "entities on demand in three JVMs, beside Pekko's sharding with passivation";
  }

  @Override
  public void run(Run run) throws Exception {
    List<Peer> ours = balanced(run, Program.ENTITIES, 1_000_000, "-Xmx2g").jvms();
    List<Peer> pekko = balanced(run, Program.PEKKO_ENTITIES, 0, "-Xmx2g").jvms();
    int count = run.size(2_000, 60_000);
    double theirs = heapOfEach(pekko, count);
    long plain = ours.get(0).order(EntitiesMain.PLAIN_HEAP, count(count / 3)).getLong("bytes");
    run.figure(Goal.J44_HEAP, HEAP, heapOfEach(ours, count), "B", count, theirs + plain);
    run.figure("heap for each of Pekko's", theirs, "B", count);

    JsonObject active = load(run, ShardKeys.COUNT, EntityCaller.IN_FLIGHT);
    compare(run, ours, pekko, ACTIVE, active, run.size(0, 60), Optional.of(Goal.J44_ACTIVE));
    JsonObject large = active.copy().put("characters", LARGE);
    compare(run, ours, pekko, ACTIVE_LARGE, large, run.size(0, 3), Optional.empty());
    JsonObject fresh = load(run, 0, EntityCaller.IN_FLIGHT);
    compare(run, ours, pekko, NEW, fresh, run.size(0, 12), Optional.of(Goal.J44_NEW));

    Throughput first = contender(ours, load(run, 0, 1));
    Throughput floor = contender(pekko, load(run, 0, 1));
    Throughput.alternate(run.size(0, 2), run.size(1, 5), List.of(first, floor));
    run.figure(Goal.J44_FIRST, FIRST, first.p50(), "µs", first.samples(), floor.p50());
  }

  private void compare(
      Run run,
      List<Peer> ours,
      List<Peer> pekko,
      String name,
      JsonObject load,
      int warmUps,
      Optional<Goal> goal) {
    Throughput calls = contender(ours, load);
    Throughput floor = contender(pekko, load);
    Throughput.alternate(warmUps, run.size(1, 7), List.of(calls, floor));
    calls.report(run, id(), name, floor, goal);
  }

  /**
   * Starts three JVMs, and waits until each has a third of the ids, give or take a tenth of all.
   */
  static Application balanced(Run run, Program program, int atMost, String heap)
      throws IOException {
    Application application = run.application(program, heap);
    application.set(EntitiesMain.AT_MOST, atMost);
    return awaitBalance(application.growTo(JVMS));
  }

  static Application awaitBalance(Application application) {
    application.awaitAll(
        Application.LOCAL_KEYS,
        own -> Math.abs(own.getInteger("count") - ShardKeys.COUNT / JVMS) <= ShardKeys.COUNT / 10);
    return application;
  }

  private static double heapOfEach(List<Peer> jvms, int count) {
    long before = sum(jvms, "bytes");
    fill(jvms, count);
    return (double) (sum(jvms, "bytes") - before) / count;
  }

  /** Calls so many ids, in orders that a slow machine also answers in time. */
  static void fill(List<Peer> jvms, long count) {
    long perOrder = 1_000_000;
    for (long first = 0; first < count; first += perOrder) {
      long end = Math.min(count, first + perOrder);
      jvms.get(0).order(EntityCaller.FILL, JsonObject.of("first", first, "ids", end));
    }
  }

  /** Adds up a field of {@link EntityCaller#HEAP}. */
  static long sum(List<Peer> jvms, String field) {
    return jvms.stream()
        .mapToLong(jvm -> jvm.order(EntityCaller.HEAP, Application.NOTHING).getLong(field))
        .sum();
  }

  private static JsonObject count(int count) {
    return JsonObject.of("count", count);
  }

  static JsonObject load(Run run, int ids, int inFlight) {
    return JsonObject.of("ids", ids, "inFlight", inFlight, "millis", run.size(50, 400));
  }

  static Throughput contender(List<Peer> jvms, JsonObject load) {
    return new Throughput(
        () -> jvms.get(0).order(EntityCaller.CALL, load),
        jvms.stream().mapToLong(Peer::pid).toArray());
  }
}
