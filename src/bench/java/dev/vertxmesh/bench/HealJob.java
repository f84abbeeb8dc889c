package dev.vertxmesh.bench;

import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;

/**
 * How long ranks are away that a mesh restarts. From the SIGKILL of a proc until its actor answers
 * again, beside the start of a proc that takes actors, and beside a host that keeps no archive of
 * classes. And from the throw of an actor until it answers again, first in fresh JVMs, and then in
 * warm ones. The first restart is at once, and each round waits until the one before is forgotten.
 * The questions come from another JVM than the host's.
 */
final class HealJob implements Job {

  private static final Duration FORGOTTEN = Duration.ofMillis(2 * HealRole.WINDOW_MS);
  private static final JsonObject NOTHING = new JsonObject();

  @Override
  public String id() {
    return "J11";
  }

  @Override
  public String label() {
    return "restart";
  }

  @Override
  public String title() {
    return "SIGKILL of a proc, or an exception → the actor answers again";
  }

  @Override
  public void run(Run run) throws Exception {
    Healing archiving = Healing.begin(run, "1s");
    kills(run, archiving);
    throwing(run, archiving.owner());
  }

  /** A cluster of its own whose only actor was killed once. */
  private record Healing(BenchCluster cluster, Peer host, Peer owner) {

    static Healing begin(Run run, String archiveIdle) throws IOException {
      BenchCluster cluster = run.cluster(MeshSettings.HOST_ARCHIVE_IDLE.name(), archiveIdle);
      Peer host = cluster.start("host", StartRole.class);
      Peer owner = cluster.start("owner", HealRole.class);
      owner.order(HealRole.SPAWN, NOTHING);
      host.order(StartRole.PROC, NOTHING);
      owner.order(HealRole.KILL, NOTHING);
      return new Healing(cluster, host, owner);
    }
  }

  private static void kills(Run run, Healing archiving) throws IOException {
    Healing plain = Healing.begin(run, "off");
    if (!run.quick()) {
      archiving.cluster().awaitArchive(archiving.host());
    }
    Samples starts = new Samples();
    Samples kills = new Samples();
    Samples plainKills = new Samples();
    int rounds = run.size(2, 30);
    for (int round = 1; round <= rounds; round++) {
      run.progress("kill %d of %d".formatted(round, rounds));
      starts.add(nanos(archiving.host(), StartRole.PROC));
      kills.add(nanos(archiving.owner(), HealRole.KILL));
      plainKills.add(nanos(plain.owner(), HealRole.KILL));
    }
    plain.cluster().close();
    double median = kills.median() / Run.SECOND;
    double floor = starts.median() / Run.SECOND;
    double without = plainKills.median() / Run.SECOND;
    run.figure(Goal.J11_KILL, "kill, p50", median, "s", kills.size(), floor);
    run.figure("kill, max", kills.max() / Run.SECOND, "s", kills.size());
    run.figure(
        Goal.J11_ARCHIVE,
        "kill, p50 (floor: without an archive of classes)",
        median,
        "s",
        kills.size(),
        without);
  }

  private static void throwing(Run run, Peer owner) {
    Samples fresh = new Samples();
    Samples warm = new Samples();
    int rounds = run.size(10, 2000);
    for (int round = 0; round < rounds; round++) {
      Gauge.rest(FORGOTTEN);
      long nanos = nanos(owner, HealRole.THROW);
      if (round < rounds / 10) {
        fresh.add(nanos);
      } else if (round >= rounds / 2) {
        warm.add(nanos);
      }
    }
    run.figure("throw, the first, p50", fresh.median() / Run.MILLISECOND, "ms", fresh.size());
    run.figure(
        Figure.of("J11", "throw, p50", warm.median() / Run.MILLISECOND, "ms", warm.size())
            .aimedAt(Goal.J11_THROW.target()));
  }

  private static long nanos(Peer peer, String order) {
    return peer.order(order, NOTHING).getLong("nanos");
  }
}
