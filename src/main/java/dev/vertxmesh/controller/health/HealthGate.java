package dev.vertxmesh.controller.health;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.SavedMesh.Baseline;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Vocabulary;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Observed.Check;
import dev.vertxmesh.model.reconciler.Observed.Fault;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.service.OptionTable;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Decides from their traffic whether the instances that a rolling update has started are healthy.
 * An instance is unhealthy if its health path fails, or if clearly more of its requests fail than
 * in the old version. A service uses this gate only while no replica of its old version serves.
 */
public final class HealthGate {

  private static final int BASELINE_PROCS = 8;
  private static final int MIN_FAILURES = 3;
  private static final double TOLERANCE = 0.05;

  /** How long each updated rank must stay healthy, and whether a failure rolls all of them back. */
  public record Rules(Duration minHealthy, boolean reverts) {

    /** The rules for a mesh, and for the actor meshes that run on it. */
    public static Rules of(SpawnMesh spec, List<ProcListing.Progress> actors) {
      boolean gated =
          spec.startsFirst()
              || spec.service().isPresent()
              || actors.stream().anyMatch(ProcListing.Progress::startFirst);
      Optional<Duration> longest =
          actors.stream().flatMap(one -> one.minHealthy().stream()).max(Comparator.naturalOrder());
      Duration byDefault =
          gated ? OptionTable.MIN_HEALTHY.byDefault().orElseThrow() : Duration.ZERO;
      return new Rules(spec.minHealthy().or(() -> longest).orElse(byDefault), gated);
    }
  }

  private final MeshView mesh;
  private final Optional<ServiceHealth> service;

  private final ControllerContext scope;
  private List<Baseline> baselines;

  public HealthGate(MeshView mesh, Optional<ServiceHealth> service, List<Baseline> baselines) {
    this.mesh = mesh;
    this.service = service;
    this.baselines = baselines;
    this.scope = mesh.scope();
  }

  public List<Baseline> baselines() {
    return baselines;
  }

  /** Measures the old version, if the rules have a gate. */
  public Future<Rules> prepare(Rules rules) {
    if (rules.minHealthy().isZero()) {
      return Future.succeededFuture(rules);
    }
    List<Future<List<Traffic>>> samples =
        procs(slot -> slot.change().isEmpty() && slot.current().isServing()).stream()
            .map(Sampled::proc)
            .distinct()
            .limit(BASELINE_PROCS)
            .map(proc -> traffic(proc).otherwise(List.of()))
            .toList();
    return Future.all(samples)
        .map(
            done -> {
              baselines =
                  sum(samples.stream().flatMap(sample -> sample.result().stream()).toList());
              return rules;
            });
  }

  private static List<Baseline> sum(List<Traffic> all) {
    Map<String, Baseline> byMesh = new LinkedHashMap<>();
    for (Traffic one : all) {
      Baseline sum = byMesh.getOrDefault(one.mesh(), new Baseline(one.mesh(), 0, 0));
      long requests = sum.requests() + one.requests();
      byMesh.put(one.mesh(), new Baseline(one.mesh(), requests, sum.failures() + one.failures()));
    }
    return List.copyOf(byMesh.values());
  }

  private record Sampled(String proc, Ranks ranks, long incarnation) {}

  private List<Sampled> procs(Predicate<Slot> test) {
    List<Sampled> procs = new ArrayList<>();
    for (Assignment one : mesh.slots().all()) {
      if (!test.test(one.slot())) {
        continue;
      }
      long incarnation = one.slot().candidate().orElse(one.slot().current()).incarnation();
      if (scope.spec().kind() == MeshKind.ACTORS) {
        procs.add(new Sampled(one.slot().current().member().name(), one.ranks(), incarnation));
      } else {
        for (int rank : one.ranks().stream().toArray()) {
          String proc = scope.procId(rank, one.slot().listed().incarnation());
          procs.add(new Sampled(proc, Ranks.of(rank), incarnation));
        }
      }
    }
    return procs;
  }

  /** Checks the ranks that are being verified. One whose proc does not answer is not settled. */
  public Future<Check> check(long at) {
    if (mesh.rollout().hasControl() || service.filter(ServiceHealth::compares).isPresent()) {
      return Future.succeededFuture(new Check(at, mesh.assignments().ranks(), List.of()));
    }
    List<Fault> faults = new ArrayList<>();
    Ranks.Builder silent = Ranks.builder();
    List<Future<?>> answers = new ArrayList<>();
    for (Sampled one : procs(slot -> slot.is(Stage.VERIFYING))) {
      Consumer<String> fault =
          why -> faults.add(new Fault(one.ranks(), one.incarnation(), unhealthy(one, why)));
      answers.add(
          traffic(one.proc())
              .onSuccess(all -> all.forEach(traffic -> evidence(traffic).ifPresent(fault)))
              .onFailure(failure -> silent.addAll(one.ranks())));
    }
    return Future.join(answers)
        .otherwiseEmpty()
        .map(done -> new Check(at, mesh.assignments().ranks().minus(silent.build()), faults));
  }

  private String unhealthy(Sampled one, String why) {
    Vocabulary vocabulary = mesh.scope().vocabulary();
    return vocabulary.named(one.ranks())
        + vocabulary.choose(
            " on proc " + one.proc() + " is unhealthy: " + why,
            " is unhealthy: " + why + Vocabulary.seeLog(one.proc()));
  }

  private Optional<String> evidence(Traffic traffic) {
    double before =
        baselines.stream()
            .filter(baseline -> baseline.mesh().equals(traffic.mesh()))
            .mapToDouble(Baseline::share)
            .findFirst()
            .orElse(0);
    if (traffic.unhealthy().isPresent()
        || !isWorse(traffic.requests(), traffic.failures(), before)) {
      return traffic.unhealthy().map(why -> traffic.mesh() + ": " + why);
    }
    return Optional.of(
        "%s of %s requests to %s failed, against %s %% in the old version"
            .formatted(
                traffic.failures(), traffic.requests(), traffic.mesh(), Math.round(100 * before)));
  }

  /**
   * Whether more requests have failed than the old failure rate explains, allowing for the
   * tolerance and for two standard deviations.
   */
  static boolean isWorse(long requests, long failures, double before) {
    double expected = requests * before;
    return failures >= MIN_FAILURES
        && failures > expected + requests * TOLERANCE + 2 * Math.sqrt(expected * (1 - before));
  }

  private Future<List<Traffic>> traffic(String proc) {
    DescribeProc query = new DescribeProc(false);
    Predicate<Traffic> isOwn =
        one -> scope.spec().kind() == MeshKind.PROCS || one.mesh().equals(scope.mesh());
    return service
        .map(own -> own.describe(proc, query))
        .orElseGet(() -> Sampler.ask(scope.client(), proc, query))
        .map(state -> state.traffic().stream().filter(isOwn).toList())
        .recover(
            failure ->
                ErrorCode.of(failure).isPresent()
                    ? Future.succeededFuture(List.of())
                    : Future.failedFuture(failure));
  }
}
