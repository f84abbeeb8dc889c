package dev.vertxmesh.controller.port;

import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How many singletons and spread verticles each JVM runs, as far as one node knows. Its own
 * controllers report each plan, so that they count each other's decisions at once. The other meshes
 * are counted from the registry, which lags. Thread-safe.
 */
public final class RankCensus {
  /** A mesh with a larger share than this on some JVM can crowd that JVM by itself. */
  private static final int SMALL_SHARE = 2;

  /** How many keys of one mesh count for a JVM. */
  public static final int COUNTED_KEYS = SMALL_SHARE;

  private static final String KEYS = "/keys";

  /** How long after its last move such a mesh is assumed to be still spreading. */
  private static final Duration SPREADING_TIME = Duration.ofSeconds(5);

  /** How many meshes of this node may be moving before the others wait. */
  private static final int MAX_MOVING = 4;

  private final Ticker clock;

  /** The shares of each mesh, by proc. */
  private final Map<String, Map<String, Integer>> listed = new HashMap<>();

  private final Map<String, Map<String, Integer>> planned = new HashMap<>();
  private final Map<String, Integer> totals = new HashMap<>();

  /** The nodes on which the verticle of a mesh has failed, for the meshes that have any. */
  private final Map<String, Set<String>> avoided = new HashMap<>();

  private final Set<String> moving = new HashSet<>();
  private Duration spreadingUntil;

  public RankCensus(Ticker clock) {
    this.clock = clock;
    this.spreadingUntil = clock.now();
  }

  /** Replaces what is known from the registry, whose events may have been lost. */
  public synchronized void onListed(List<MeshRecord> all) {
    Set<String> removed = new HashSet<>(listed.keySet());
    for (MeshRecord mesh : all) {
      removed.remove(mesh.name());
      onListed(mesh);
    }
    removed.forEach(this::onUnlisted);
  }

  public synchronized void onListed(MeshRecord mesh) {
    if (mesh.failsOver() && !mesh.hasEnded()) {
      Map<String, Integer> shares = new HashMap<>();
      mesh.members().forEach(proc -> shares.merge(proc, 1, Integer::sum));
      update(mesh.name(), () -> listed.put(mesh.name(), mesh.isKeyed() ? ofKeys(shares) : shares));
    } else {
      onUnlisted(mesh.name());
    }
  }

  /**
   * The shares of a mesh with keys, as they are counted: apart from other ranks, so that an edit of
   * the keys moves no singleton, and only the first few, because the rest are spread evenly.
   */
  public static Map<String, Integer> ofKeys(Map<String, Integer> shares) {
    Map<String, Integer> counted = new HashMap<>();
    shares.forEach((proc, share) -> counted.put(proc + KEYS, Math.min(share, COUNTED_KEYS)));
    return counted;
  }

  /** The counted keys that meshes other than {@code mesh} have on the proc. */
  public int otherKeysOn(String proc, String mesh) {
    return othersOn(proc + KEYS, mesh);
  }

  public synchronized void onUnlisted(String mesh) {
    update(mesh, () -> listed.remove(mesh));
  }

  /** Records the plan of a controller on this node. */
  public synchronized void onPlanned(
      String mesh, Map<String, Integer> shares, Set<String> avoidedNodes, boolean isMoving) {
    if (isMoving) {
      moving.add(mesh);
    } else {
      moving.remove(mesh);
    }
    update(mesh, () -> planned.put(mesh, shares));
    avoided.compute(mesh, (name, before) -> avoidedNodes.isEmpty() ? null : avoidedNodes);
  }

  public synchronized void onControllerClosed(String mesh) {
    update(mesh, () -> planned.remove(mesh));
    avoided.remove(mesh);
    moving.remove(mesh);
  }

  private void update(String mesh, Runnable change) {
    Map<String, Integer> before = sharesOf(mesh);
    change.run();
    Map<String, Integer> after = sharesOf(mesh);
    if (!after.equals(before)) {
      before.forEach((proc, share) -> totals.merge(proc, -share, Integer::sum));
      after.forEach((proc, share) -> totals.merge(proc, share, Integer::sum));
      totals.values().removeIf(total -> total == 0);
      if (after.values().stream().anyMatch(share -> share > SMALL_SHARE)) {
        spreadingUntil = clock.now().plus(SPREADING_TIME);
      }
    }
  }

  private Map<String, Integer> sharesOf(String mesh) {
    return planned.getOrDefault(mesh, listed.getOrDefault(mesh, Map.of()));
  }

  /** The ranks that meshes other than {@code mesh} have on the proc. */
  public synchronized int othersOn(String proc, String mesh) {
    return totals.getOrDefault(proc, 0) - sharesOf(mesh).getOrDefault(proc, 0);
  }

  /** Whether a controller on this node avoids that node, because its verticle fails there. */
  public synchronized boolean isAvoided(String node) {
    return avoided.values().stream().anyMatch(nodes -> nodes.contains(node));
  }

  /**
   * Whether a further move should wait: several are under way, or a large mesh has just moved ranks
   * and may yet even out the JVMs by itself.
   */
  public synchronized boolean isBusy() {
    return moving.size() >= MAX_MOVING || clock.now().compareTo(spreadingUntil) < 0;
  }

  public synchronized int meshes() {
    return listed.size();
  }
}
