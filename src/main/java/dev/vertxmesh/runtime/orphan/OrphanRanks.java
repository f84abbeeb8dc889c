package dev.vertxmesh.runtime.orphan;

import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.protocol.MeshState.StatusRun;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.Orphans;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.runtime.HeldLeases;
import dev.vertxmesh.runtime.orphan.OrphanPolicy.Agents;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Where the ranks of a suspected orphan may still run, as far as this node knows. */
final class OrphanRanks {

  private final RemnantProbe probe;
  private final MeshRegistry registry;

  /** The remnants that were not seen to stop; empty until they are located. */
  private Optional<Map<Remnant, Agents>> states = Optional.empty();

  /**
   * What is recorded about a mesh.
   *
   * @param listed the remnants in its keepalive; absent if it has none
   * @param isCurrent whether the keepalive was read after the controller had fallen silent
   */
  record Evidence(
      MeshRecord mesh, Duration lease, Optional<List<Remnant>> listed, boolean isCurrent) {

    /** The members of the mesh that the keepalive does not cover. */
    Set<String> unlisted() {
      Set<String> procs = new TreeSet<>(Orphans.canOutliveOwner(mesh) ? mesh.members() : List.of());
      listed.orElse(List.of()).forEach(one -> one.procs().forEach(procs::remove));
      return procs;
    }

    /**
     * The listed remnants, and one for each other member. A member that has no record has exited if
     * a current keepalive omits it too, and is otherwise in an unknown place. Ranks in the owner's
     * own JVM are left out: if they still run, so does their controller.
     */
    List<Remnant> remnants(List<ProcRecord> records) {
      Map<String, ProcRecord> byId = new HashMap<>();
      records.forEach(record -> byId.put(record.id(), record));
      Stream<Remnant> others =
          unlisted().stream()
              .filter(proc -> byId.containsKey(proc) || !isCurrent || listed.isEmpty())
              .map(proc -> remnant(proc, Optional.ofNullable(byId.get(proc))));
      return Stream.concat(listed.orElse(List.of()).stream(), others)
          .filter(one -> !one.host().isEmpty() || !one.node().equals(mesh.node()))
          .toList();
    }

    private Remnant remnant(String proc, Optional<ProcRecord> record) {
      return new Remnant(
          record.map(ProcRecord::host).orElse(""),
          record.map(found -> Members.memberOf(found.node())).orElse(""),
          List.of(proc),
          mesh.kind() == MeshKind.ACTORS,
          false,
          false,
          HeldLeases.waitAfter(lease));
    }
  }

  OrphanRanks(RemnantProbe probe, MeshRegistry registry) {
    this.probe = probe;
    this.registry = registry;
  }

  /** Forgets the places, because the controller may have moved its ranks. */
  void forget() {
    states = Optional.empty();
  }

  /** Looks up the places of the ranks, unless they are known. */
  Future<?> locate(Evidence evidence) {
    if (states.isPresent()) {
      return Future.succeededFuture();
    }
    Set<String> unlisted = evidence.unlisted();
    return (unlisted.isEmpty()
            ? Future.succeededFuture(List.<ProcRecord>of())
            : registry.procs().get(unlisted))
        .onSuccess(records -> states = Optional.of(unprobed(evidence.remnants(records))));
  }

  private static Map<Remnant, Agents> unprobed(List<Remnant> remnants) {
    Map<Remnant, Agents> all = new LinkedHashMap<>();
    remnants.forEach(one -> all.put(one, Agents.UNREACHABLE));
    return all;
  }

  /** Probes the located remnants, and drops those that have stopped or must have. */
  Future<Agents> probe(Duration elapsed) {
    Optional<Map<Remnant, Agents>> before = states;
    return probe
        .probe(before.orElse(Map.of()).keySet())
        .map(
            found -> {
              if (states.isEmpty() || !states.equals(before)) {
                return Agents.UNREACHABLE;
              }
              found
                  .entrySet()
                  .removeIf(one -> one.getValue().haveStopped(one.getKey().left(), elapsed));
              states = Optional.of(found);
              return found.values().stream().max(Comparator.naturalOrder()).orElse(Agents.STOPPED);
            });
  }

  /**
   * The remnants, {@code elapsed} after the last possible renewal. One that has outlasted its time,
   * as without a lease, gets that time again.
   */
  List<Remnant> remnants(Evidence evidence, Duration elapsed) {
    return states.orElseGet(() -> unprobed(evidence.remnants(List.of()))).keySet().stream()
        .map(one -> Remnant.after(elapsed, List.of(one)).stream().findFirst().orElse(one))
        .toList();
  }

  /** How long the unreachable remnants may still run; empty if there are none. */
  Optional<Duration> unreachableFor(Duration elapsed) {
    return states.orElse(Map.of()).entrySet().stream()
        .filter(one -> one.getValue() == Agents.UNREACHABLE)
        .map(one -> one.getKey().left().minus(elapsed))
        .max(Comparator.naturalOrder());
  }

  /** Asks the procs for the states of their ranks, in place of the controller. */
  Future<MeshState> describe(MeshRecord mesh) {
    List<Future<StateReport>> reports = mesh.members().stream().map(probe::states).toList();
    return Future.join(reports).otherwiseEmpty().map(all -> describe(mesh, reports));
  }

  private MeshState describe(MeshRecord mesh, List<Future<StateReport>> reports) {
    Set<String> unconfirmed = new HashSet<>(states.isEmpty() ? mesh.members() : List.of());
    states.orElse(Map.of()).keySet().forEach(one -> unconfirmed.addAll(one.procs()));
    List<Place> places = new ArrayList<>();
    Map<Status, Ranks> byStatus = new EnumMap<>(Status.class);
    for (int index = 0; index < reports.size() && mesh.perMember() > 0; index++) {
      String proc = mesh.members().get(index);
      Ranks ranks = Ranks.range(index * mesh.perMember(), (index + 1) * mesh.perMember());
      places.add(new Place(proc, Addresses.proc(proc), ranks));
      Optional<StateReport> report = Optional.ofNullable(reports.get(index).result());
      for (RankReport one :
          report.filter(own -> own.isOf(mesh.epoch())).map(StateReport::states).orElse(List.of())) {
        byStatus.merge(one.state().status(), one.ranks().intersect(ranks), Ranks::union);
        ranks = ranks.minus(one.ranks());
      }
      boolean unknown = report.isEmpty() && unconfirmed.contains(proc);
      byStatus.merge(unknown ? Status.UNKNOWN : Status.STOPPED, ranks, Ranks::union);
    }
    return new MeshState(
        mesh.name(),
        mesh.kind(),
        mesh.epoch(),
        mesh.extent(),
        places,
        states.filter(Map::isEmpty).isPresent() ? Status.STOPPED : Status.UNKNOWN,
        "orphaned: its owner has left the cluster",
        runs(byStatus),
        byStatus.getOrDefault(Status.UNKNOWN, Ranks.none()),
        Ranks.none(),
        Ranks.none(),
        0,
        0,
        List.of(),
        0L,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static List<StatusRun> runs(Map<Status, Ranks> byStatus) {
    List<StatusRun> runs = new ArrayList<>();
    byStatus.forEach(
        (status, ranks) ->
            ranks
                .runs()
                .forEach(
                    run -> runs.add(new StatusRun(Ranks.range(run.start(), run.end()), status))));
    runs.sort(Comparator.comparing(run -> run.ranks().first()));
    return runs;
  }
}
