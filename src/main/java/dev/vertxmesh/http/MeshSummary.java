package dev.vertxmesh.http;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.StatusRun;
import dev.vertxmesh.settings.UserText;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The condition of a mesh, for the dashboard and the commands alike: {@code restarting}, and {@code
 * 3 of 6 actors running, 3 restarting}.
 *
 * @param state the most severe condition among its ranks
 */
record MeshSummary(String state, String sentence) {

  /** The conditions of a rank, most severe first. */
  private enum Condition {
    FAILED,
    TIMED_OUT,
    UNREACHABLE,
    STALLED,
    RESTARTING,
    UNKNOWN,
    STOPPING,
    STARTING,
    RUNNING,
    STOPPED,
    MISSING;

    String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  static MeshSummary of(MeshState mesh) {
    return of(mesh, mesh.kind().text());
  }

  /** The pending ranks, without those that are starting for the first time. */
  static Ranks restarting(MeshState mesh) {
    boolean hasRestarted = mesh.restarts().filter(restarts -> restarts.recent() > 0).isPresent();
    return mesh.statuses().stream()
        .filter(run -> run.status() == Status.INITIALIZING || run.status() == Status.NOT_EXIST)
        .filter(run -> !hasRestarted)
        .map(StatusRun::ranks)
        .reduce(mesh.restarting(), Ranks::minus);
  }

  /** Summarizes a mesh, using the plural noun {@code members} for its ranks. */
  static MeshSummary of(MeshState mesh, String members) {
    if (isScaledToZero(mesh)) {
      return new MeshSummary(UserText.of(Condition.STOPPED), "scaled to 0 " + members);
    }
    return of(mesh, countsOf(mesh), mesh.extent().ranks(), members);
  }

  /** Summarizes a mesh with that many keys. Its other ranks are vacant, and count as stopped. */
  static MeshSummary ofKeys(MeshState mesh, int keys) {
    if (keys == 0) {
      return new MeshSummary(UserText.of(Condition.STOPPED), "no keys");
    }
    Map<Condition, Integer> counts = countsOf(mesh);
    int vacant = mesh.extent().ranks() - keys;
    counts.computeIfPresent(
        Condition.STOPPED, (stopped, count) -> count > vacant ? count - vacant : null);
    return of(mesh, counts, keys, "keys");
  }

  private static Map<Condition, Integer> countsOf(MeshState mesh) {
    Ranks restarting = restarting(mesh);
    Ranks starting = mesh.restarting().minus(restarting);
    Ranks alive = mesh.left().minus(restarting);
    Ranks unreachable = mesh.outOfReach().intersect(alive);
    Ranks stalled = mesh.stalled().intersect(alive).minus(unreachable);
    Ranks marked = restarting.union(unreachable).union(stalled);
    Map<Condition, Integer> counts = new EnumMap<>(Condition.class);
    count(counts, Condition.RESTARTING, restarting);
    count(counts, Condition.UNREACHABLE, unreachable);
    count(counts, Condition.STALLED, stalled);
    count(counts, Condition.STARTING, starting.minus(marked));
    for (StatusRun run : mesh.statuses()) {
      count(counts, conditionOf(run), run.ranks().minus(marked).minus(starting));
    }
    return counts;
  }

  private static MeshSummary of(
      MeshState mesh, Map<Condition, Integer> counts, int all, String members) {
    return new MeshSummary(
        UserText.of(counts.keySet().stream().findFirst().orElse(Condition.MISSING)),
        sentence(counts, all, members) + mesh.roll().map(roll -> "; " + roll.message()).orElse(""));
  }

  /**
   * Whether the mesh is scaled to zero. Its extent cannot show that, because it always has at least
   * one rank.
   */
  static boolean isScaledToZero(MeshState state) {
    return state.status() == Status.STOPPED
        && state.message().isEmpty()
        && state.desired().filter(desired -> desired.ranks() == 0).isPresent();
  }

  private static void count(Map<Condition, Integer> counts, Condition condition, Ranks ranks) {
    if (!ranks.isEmpty()) {
      counts.merge(condition, ranks.size(), Integer::sum);
    }
  }

  private static Condition conditionOf(StatusRun run) {
    return switch (run.status()) {
      case NOT_EXIST -> Condition.MISSING;
      case INITIALIZING -> Condition.STARTING;
      case RUNNING -> Condition.RUNNING;
      case STOPPING -> Condition.STOPPING;
      case STOPPED -> Condition.STOPPED;
      case FAILED -> Condition.FAILED;
      case TIMEOUT -> Condition.TIMED_OUT;
      case UNKNOWN -> Condition.UNKNOWN;
    };
  }

  private static String sentence(Map<Condition, Integer> counts, int all, String members) {
    if (counts.isEmpty()) {
      return "scaled to 0 " + members;
    }
    if (counts.size() == 1) {
      String what = all == 1 ? members.substring(0, members.length() - 1) : members;
      return number(all) + " " + what + " " + counts.keySet().iterator().next().text();
    }
    String others =
        counts.entrySet().stream()
            .filter(each -> each.getKey() != Condition.RUNNING)
            .map(each -> number(each.getValue()) + " " + each.getKey().text())
            .collect(Collectors.joining(", "));
    int running = counts.getOrDefault(Condition.RUNNING, 0);
    return "%s of %s %s running, %s".formatted(number(running), number(all), members, others);
  }

  private static String number(int count) {
    return String.format(Locale.ROOT, "%,d", count);
  }
}
