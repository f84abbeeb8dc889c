package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Chooses hosts for procs. Among the hosts that can run a proc, it prefers those with enough
 * memory, then the one with the fewest ranks of the mesh, and then the one with the lowest load.
 * The home of a rank is the host that was chosen when the rank was added.
 */
public final class Placer implements Placement {

  /** How long a host must have accepted procs before ranks migrate back to it. */
  private static final long SETTLE_TIME = 10_000;

  /** How often to look for a host while ranks have none. */
  private static final long RETRY_INTERVAL = 2_000;

  private final Draft draft;

  Placer(Draft draft) {
    this.draft = draft;
  }

  /** Counts, per host, the ranks of one mesh and the procs that are about to start. */
  private static final class Usage {
    private final Map<String, Integer> ranks = new HashMap<>();
    private final Map<String, Integer> added = new HashMap<>();

    int ranks(Host host) {
      return ranks.getOrDefault(host.member().name(), 0);
    }

    int load(Host host) {
      return host.load() + added.getOrDefault(host.member().name(), 0);
    }

    boolean lacksMemory(Host host) {
      return added.getOrDefault(host.member().name(), 0) >= host.heapRoom();
    }

    void add(String host, int count, boolean isNew) {
      ranks.merge(host, count, Integer::sum);
      added.merge(host, isNew ? count : 0, Integer::sum);
    }

    Comparator<Host> preference(String home) {
      return Comparator.comparing((Host host) -> !host.equipped())
          .thenComparing(Host::drained)
          .thenComparing(this::lacksMemory)
          .thenComparingInt(this::ranks)
          .thenComparing(host -> !host.member().name().equals(home))
          .thenComparingInt(this::load);
    }
  }

  /**
   * Chooses the homes of new blocks of procs.
   *
   * @param taken the homes of the blocks that the mesh has
   * @param distinct whether each block needs a host of its own
   * @return fewer than {@code count} if the hosts have no room for more
   */
  public static List<String> homes(
      List<Host> hosts, List<String> taken, int count, int blockSize, boolean distinct) {
    Usage usage = new Usage();
    taken.forEach(home -> usage.add(home, blockSize, false));
    List<String> homes = new ArrayList<>();
    while (homes.size() < count) {
      Optional<Host> best =
          hosts.stream()
              .filter(host -> host.accepting() && usage.load(host) + blockSize <= host.capacity())
              .filter(host -> !distinct || usage.ranks(host) == 0)
              .min(usage.preference(""));
      if (best.isEmpty()) {
        break;
      }
      homes.add(best.get().member().name());
      usage.add(best.get().member().name(), blockSize, true);
    }
    return homes;
  }

  /**
   * Chooses the host for the next instance of a rank. The rank stays on its host unless it has a
   * reason to leave.
   *
   * @param planned whether the rank still serves, and so can wait for a good host
   */
  @Override
  public Optional<Member> place(Ranks ranks, Slot slot, boolean planned) {
    int rank = ranks.first();
    Member currentHost = slot.current().member();

    int version = slot.nextVersion();
    boolean suits =
        version == slot.current().version()
            || draft.observed.hosts().missing(currentHost, version).isEmpty();
    if (!slot.isMoving()
        && suits
        && !slot.is(Reason.SCALE)
        && currentHost.exists()
        && !draft.isLost(currentHost)
        && !draft.isDraining(currentHost)
        && refusal(currentHost, false, 0).isEmpty()) {
      return Optional.of(currentHost);
    }
    draft.needsHosts = true;
    String home = draft.desired.shape().homeOf(rank);
    Usage usage = usage();
    Optional<Host> chosen;
    if (slot.is(Reason.SPAWN)) {
      chosen = hosts().stream().filter(host -> host.member().name().equals(home)).findFirst();
    } else if (slot.is(Reason.REBALANCE) && planned) {
      chosen = betterHost(rank, slot, usage);
    } else {
      chosen = choose(rank, slot, planned, usage);
    }
    return draft.observed.hosts().fresh() || slot.is(Reason.SPAWN)
        ? chosen.map(Host::member)
        : Optional.empty();
  }

  private Optional<Host> choose(int rank, Slot slot, boolean planned, Usage usage) {
    Member currentHost = slot.current().member();
    String home = draft.desired.shape().homeOf(rank);
    long since =
        Optional.ofNullable(draft.observed.drains().get(currentHost.host()))
            .map(Drain::since)
            .orElse(0L);
    List<Host> others =
        hosts().stream()
            .filter(host -> host.accepting() && !draft.isDraining(host.member()))
            .toList();
    Optional<Host> best =
        others.stream()
            .filter(host -> obstacle(host, slot, usage, planned, since).isEmpty())
            .min(
                Comparator.comparing((Host host) -> !(slot.is(Reason.SCALE) && isHome(host, home)))
                    .thenComparing(
                        host -> slot.is(Reason.MIGRATE) && host.member().equals(currentHost))
                    .thenComparing(host -> refusal(host.member(), true, since).isPresent())
                    .thenComparing(usage.preference(home)));
    if (best.isEmpty()) {
      draft.wakeAt(draft.now + RETRY_INTERVAL);
      String reasons =
          others.stream()
              .flatMap(host -> obstacle(host, slot, usage, planned, since).stream())
              .distinct()
              .collect(Collectors.joining("; "));
      Obstacle obstacle = others.isEmpty() ? Obstacle.NO_HOST : Obstacle.UNSUITABLE;
      draft.await(
          Ranks.of(rank),
          others.isEmpty() ? "no host is available" : "no host can run it: " + reasons,
          draft.observed.hosts().fresh() ? obstacle : Obstacle.TEMPORARY);
    }
    return best;
  }

  private static boolean isHome(Host host, String home) {
    return host.member().name().equals(home);
  }

  private List<Host> hosts() {
    return draft.observed.hosts().all().stream()
        .filter(host -> !draft.isLost(host.member()))
        .toList();
  }

  private Optional<String> obstacle(
      Host host, Slot slot, Usage usage, boolean planned, long since) {
    String name = "host " + host.member().name();
    Optional<String> missing = draft.observed.hosts().missing(host.member(), slot.nextVersion());
    if (missing.isPresent()) {
      return Optional.of(name + " has no " + missing.get());
    }
    if (usage.load(host) >= host.capacity()) {
      return Optional.of(name + " has no room (mesh.host.max-procs is " + host.capacity() + ")");
    }
    return refusal(host.member(), planned, since)
        .map(reason -> reason.contains(name) ? reason : name + ": " + reason);
  }

  /**
   * Returns why the host is excluded, if it is. A drain ignores the exclusions from before it
   * began, because the host may have been repaired.
   */
  private Optional<String> refusal(Member host, boolean planned, long since) {
    return draft.exclusions.stream()
        .filter(exclusion -> exclusion.node().equals(host.node()) && exclusion.since() >= since)
        .filter(exclusion -> planned || exclusion.refused())
        .map(Exclusion::reason)
        .findFirst();
  }

  private Usage usage() {
    Usage usage = new Usage();
    for (Group<SlotState> one : draft.slots().states()) {
      InstanceState latest = one.state().latest();
      if (latest.isAlive()) {
        usage.add(latest.member().name(), one.ranks().size(), latest.status() == Status.NOT_EXIST);
      }
    }
    return usage;
  }

  @Override
  public Slot onRefused(Slot slot, Member host, Cause cause) {
    draft.exclude(host, cause.message(), draft.policy.retryDelay(), true);
    return slot;
  }

  @Override
  public Ranks displaced() {
    return draft.policy.relocates() && !draft.observed.drains().isEmpty()
        ? draft.ranks(slot -> draft.isDraining(slot.current().member()))
        : Ranks.none();
  }

  // Rebalancing

  /** Moves one proc at a time, and only while nothing else happens. */
  @Override
  public Ranks misplaced() {
    boolean mayMove =
        draft.policy.relocates()
            && draft.observed.drains().isEmpty()
            && !draft.rollout().isRunning()
            && !draft.leftovers().anyMatch(leftover -> !draft.isLost(leftover.member()))
            && !draft.slots().anyMatch(SlotState::isChanging);
    return mayMove ? awayFromHome().map(Ranks::of).orElse(Ranks.none()) : Ranks.none();
  }

  /** A rank that was displaced from its home, and whose migration improves the balance. */
  private Optional<Integer> awayFromHome() {
    Shape shape = draft.desired.shape();
    Usage usage = usage();
    List<Integer> misplaced = new ArrayList<>();
    for (Assignment one : draft.slots().all()) {
      Member currentHost = one.slot().current().member();
      if (!one.slot().current().isServing()) {
        continue;
      }
      for (int rank : one.ranks().stream().toArray()) {
        if (shape.spread() || !currentHost.name().equals(shape.homeOf(rank))) {
          draft.needsHosts = true;
          betterHost(rank, one.slot(), usage)
              .ifPresent(
                  host ->
                      misplaced.add(isHome(host, shape.homeOf(rank)) ? 0 : misplaced.size(), rank));
        }
      }
    }
    return misplaced.stream().findFirst();
  }

  /**
   * Finds a host to which the rank should be rebalanced. There is none while a host has not said
   * since when it is ready.
   */
  private Optional<Host> betterHost(int rank, Slot slot, Usage usage) {
    Member currentHost = slot.current().member();
    String home = draft.desired.shape().homeOf(rank);
    Optional<Host> from =
        hosts().stream().filter(host -> host.member().equals(currentHost)).findFirst();
    if (from.isEmpty() || hosts().stream().anyMatch(host -> host.readySince().isEmpty())) {
      return Optional.empty();
    }
    boolean unsuitable = draft.observed.hosts().missing(currentHost, slot.version()).isPresent();
    return hosts().stream()
        .filter(host -> host.accepting() && !host.drained() && host.equipped())
        .filter(host -> obstacle(host, slot, usage, true, 0).isEmpty())
        .filter(host -> unsuitable || improves(from.get(), host, isHome(host, home), usage))
        .filter(host -> draft.isDue(host.readySince().orElseThrow() + SETTLE_TIME))
        .min(usage.preference(home));
  }

  /**
   * Whether moving one rank improves the balance. A move to the rank's home may also even out the
   * load of other meshes. The margins keep ranks from moving back and forth. A rank that fits into
   * the memory of its host never moves to a host where it does not.
   */
  private static boolean improves(Host from, Host to, boolean isHome, Usage usage) {
    if (usage.lacksMemory(to) && from.heapRoom() >= 0) {
      return false;
    }
    int surplus = usage.ranks(from) - usage.ranks(to);
    return surplus > 1 || (isHome && surplus == 1 && usage.load(from) - usage.load(to) > 1);
  }
}
