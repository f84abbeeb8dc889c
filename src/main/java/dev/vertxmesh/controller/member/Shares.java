package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Group;
import dev.vertxmesh.model.reconciler.Mixture;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Share;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Judges, for the local readiness of each JVM, whether it runs its share of an offered mesh. It
 * distinguishes a JVM that cannot run the verticle from a rank that fails wherever it starts.
 */
final class Shares {

  /** How long a rank that has moved must run before it counts. */
  private static final long TRIAL = 1_000;

  /** The same for a rank that has failed before. */
  private static final long TRIAL_AFTER_FAILURE = 5_000;

  /** The same for a key, which often fails only when a connection has timed out. */
  private static final long TRIAL_OF_KEY = 30_000;

  /** How long a JVM counts as failing. One that is avoided for longer still serves its clients. */
  private static final long BLAME = 120_000;

  private final MeshView mesh;
  private final Supplier<Hosts> hosts;

  /** The ranks that have failed in a JVM, and may run well in others, by node. */
  private final Map<String, Ranks> failed = new HashMap<>();

  /** The ranks that run again after a failure, by the end of their trial. */
  private final NavigableMap<Long, Ranks> trials = new TreeMap<>();

  private Ranks down = Ranks.none();

  /** The ranks whose failures say nothing about a JVM, until they run well again. */
  private Ranks broken = Ranks.none();

  Shares(MeshView mesh, Supplier<Hosts> hosts) {
    this.mesh = mesh;
    this.hosts = hosts;
  }

  void onPlan() {
    noteRecoveries();
    failed.keySet().removeIf(node -> exclusion(node).isEmpty());
    for (Group<SlotState> one : mesh.slots().states()) {
      if (one.state().is(Reason.FAILURE)) {
        failed.merge(nodeOf(one.state()), one.ranks(), Ranks::union);
      }
    }
    if (!failed.isEmpty() || !broken.isEmpty()) {
      broken = unproven(broken).union(failingAnywhere());
      failed.replaceAll((node, ranks) -> ranks.minus(broken));
    }
  }

  private void noteRecoveries() {
    Ranks before = down;
    down = mesh.ranks(SlotState::isRecovering);
    trials.headMap(mesh.now(), true).clear();
    if (!down.containsAll(before)) {
      long end = mesh.now() + (isKeyed() ? TRIAL_OF_KEY : TRIAL_AFTER_FAILURE);
      // Rounding bounds the number of entries.
      trials.merge(end - end % TRIAL, before.minus(down), Ranks::union);
    }
  }

  /** Those of the ranks that have failed, and have not run for long enough since. */
  private Ranks unproven(Ranks ranks) {
    return trials.tailMap(mesh.now(), false).values().stream()
        .map(ranks::intersect)
        .reduce(down.intersect(ranks), Ranks::union);
  }

  /** The ranks that fail in every JVM, or again and again in one that runs other ranks. */
  private Ranks failingAnywhere() {
    if (hosts.get().all().stream().allMatch(host -> blame(host.member().node()).isPresent())) {
      return unproven(mesh.assignments().ranks());
    }
    Ranks repeated = Ranks.none();
    for (String node : failed.keySet()) {
      Ranks own =
          ranksOn(
              node,
              slot ->
                  slot.is(Reason.FAILURE)
                      && slot.failures() == SlotState.MANY_FAILURES
                      && !slot.current().isAlive());
      if (!broken.containsAll(own) && isProven(node)) {
        repeated = repeated.union(own);
      }
    }
    return repeated;
  }

  Share of(String node) {
    if (mesh.phase() != Phase.RUNNING || mesh.isExhausted()) {
      return mesh.phase() == Phase.STARTING ? Share.PENDING : Share.STARTED;
    }
    Optional<String> cause = blame(node);
    if (cause.isEmpty()) {
      return hosts.get().all().stream()
              .anyMatch(host -> host.member().node().equals(node) && hasStarted(host))
          ? Share.STARTED
          : Share.PENDING;
    }
    // After a failover of the controller, it is unknown which ranks have failed.
    Optional<Ranks> ranks = Optional.ofNullable(failed.get(node));
    boolean hasNothingToProve = isKeyed() || ranksOn(node, SlotState::staysOnMember).isEmpty();
    return new Share(
        ranks.filter(Ranks::isEmpty).isPresent() && hasNothingToProve,
        ranks.filter(this::anyRunsWell).isPresent(),
        cause.get());
  }

  private boolean hasStarted(Host host) {
    String node = host.member().node();
    int own = ranksOn(node, SlotState::staysOnMember).size();
    boolean isComplete =
        host.accepting()
            && !isOwedRanks(host, own)
            && hosts.get().moves().busy().containsAll(mesh.ranks(slot -> mayArrive(slot, node)));
    if (own == 0) {
      return isComplete;
    }
    if (isKeyed()) {
      // Keys start a few at a time, and one of them may hang.
      return isProven(node)
          || (mesh.now() - host.readySince().orElseThrow() > 2 * TRIAL_OF_KEY
              && ranksOn(node, slot -> slot.failures() > 0).isEmpty());
    }
    // A failing rank suspends the rebalancing.
    return isProven(node) && (isComplete || !failed.isEmpty());
  }

  /** Whether the rank is starting in this JVM, or has none yet. */
  private static boolean mayArrive(SlotState slot, String node) {
    return slot.isChanging()
        && !slot.is(Reason.FAILURE)
        && (slot.candidate().isEmpty() || nodeOf(slot).equals(node));
  }

  private boolean isOwedRanks(Host host, int own) {
    List<Host> jvms = hosts.get().all();
    Ranks busy = hosts.get().moves().busy();
    Optional<Mixture> mixture =
        Mixture.of(jvms, mesh.desired().wanted().size()).filter(one -> mesh.now() < one.until());
    Predicate<Host> owes =
        other -> {
          Ranks steady = ranksOn(other.member().node(), SlotState::isSteady);
          return !busy.containsAll(steady)
              && (mixture.isEmpty()
                  ? steady.size() > own + 1
                  : own < mixture.get().firstShare()
                      && mixture.get().canSpare(other, steady.size()));
        };
    return mesh.policy().rebalances() && !host.drained() && jvms.stream().anyMatch(owes);
  }

  /** Why the reconciler avoids this JVM. */
  private Optional<String> blame(String node) {
    Optional<String> reason = exclusion(node).map(Exclusion::reason);
    return reason.isPresent() && !isProven(node) ? reason : Optional.empty();
  }

  private Optional<Exclusion> exclusion(String node) {
    return mesh.assignments().exclusions().stream()
        .filter(one -> !one.refused() && one.node().equals(node))
        .filter(one -> Math.min(one.until(), one.since() + BLAME) > mesh.now())
        .findFirst();
  }

  private boolean isProven(String node) {
    return anyRunsWell(ranksOn(node, SlotState::isSteady));
  }

  private boolean anyRunsWell(Ranks ranks) {
    long arrivedBy = mesh.now() - TRIAL;
    return mesh.slots()
        .contains(
            ranks.minus(unproven(ranks)), slot -> slot.isSteady() && slot.notBefore() <= arrivedBy);
  }

  private boolean isKeyed() {
    return mesh.scope().spec().isKeyed();
  }

  private Ranks ranksOn(String node, Predicate<SlotState> test) {
    return mesh.ranks(slot -> nodeOf(slot).equals(node) && test.test(slot));
  }

  private static String nodeOf(SlotState slot) {
    return slot.current().member().node();
  }
}
