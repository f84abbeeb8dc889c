package dev.vertxmesh.controller.follow;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.ControllerQuorum;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Finds the members that a specification names in the registry, or reports the missing ones. */
public final class MemberLookup {

  private static final String START_ONE =
      "start one with `mesh up`, or deploy the verticle mesh:host";
  private static final int MAX_NAMED = 10;
  private static final int MAX_RETRIES = 30;
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final ControllerContext scope;

  public MemberLookup(ControllerContext scope) {
    this.scope = scope;
  }

  public Future<List<HostRecord>> hosts(List<String> names) {
    return scope
        .registry()
        .hosts()
        .get(Set.copyOf(names))
        .map(HostRecord::withoutApplications)
        .map(found -> pick(names, found, HostRecord::name, "host", "check the name"));
  }

  public Future<List<HostRecord>> hosts(int count) {
    return listHosts(Math.max(1, count), MAX_RETRIES)
        .map(
            found -> {
              List<HostRecord> all =
                  found.stream()
                      .filter(host -> scope.spec().kind() == MeshKind.HOSTS || host.maxProcs() > 0)
                      .toList();
              if (all.isEmpty()) {
                throw ErrorCode.UNAVAILABLE.because("no host in the cluster; " + START_ONE);
              }
              if (all.size() < count) {
                String names = all.stream().map(HostRecord::name).collect(Collectors.joining(", "));
                throw ErrorCode.UNAVAILABLE.because(
                    "asked for %s hosts, the cluster has %s (%s); start more hosts with `mesh up`"
                        .formatted(count, all.size(), names));
              }
              return count == 0 ? all : all.subList(0, count);
            });
  }

  /**
   * Lists the hosts. If too few are registered although enough vote, it waits for them to register
   * again: the registry loses records when several members crash together.
   */
  private Future<List<HostRecord>> listHosts(int needed, int retries) {
    return scope
        .registry()
        .hosts()
        .list()
        .map(HostRecord::withoutApplications)
        .compose(
            found ->
                found.size() < needed && retries > 0 && votingHosts() >= needed
                    ? scope
                        .scheduler()
                        .delay(RETRY_DELAY)
                        .compose(due -> listHosts(needed, retries - 1))
                    : Future.succeededFuture(found));
  }

  private int votingHosts() {
    ControllerQuorum quorum = scope.memberQuorum();
    return quorum.roster().isPresent() ? quorum.voters().size() : 0;
  }

  public Future<List<ProcRecord>> procs(List<String> ids, String hint) {
    return scope
        .registry()
        .procs()
        .get(Set.copyOf(ids))
        .map(found -> pick(ids, found, ProcRecord::id, "proc", hint));
  }

  private static <R> List<R> pick(
      List<String> names, List<R> all, Function<R, String> nameOf, String what, String hint) {
    Map<String, R> byName = all.stream().collect(Collectors.toMap(nameOf, Function.identity()));
    List<String> missing = names.stream().filter(name -> !byName.containsKey(name)).toList();
    if (!missing.isEmpty()) {
      throw ErrorCode.NOT_FOUND.because(
          "the cluster has no " + what + " " + String.join(", ", missing) + "; " + hint);
    }
    if (names.stream().distinct().count() < names.size()) {
      throw ErrorCode.BAD_REQUEST.because("a " + what + " is named twice: " + names);
    }
    return names.stream().map(byName::get).toList();
  }

  private Future<MeshRecord> noMesh(String name, MeshKind kind) {
    return scope
        .registry()
        .meshes()
        .list()
        .map(
            all -> {
              String others =
                  all.stream()
                      .filter(mesh -> mesh.kind() == kind)
                      .map(MeshRecord::name)
                      .sorted()
                      .limit(MAX_NAMED)
                      .collect(Collectors.joining(", "));
              throw ErrorCode.NOT_FOUND.because(
                  "there is no mesh '%s' in the cluster; meshes of %s: %s"
                      .formatted(name, kind.text(), others.isEmpty() ? "none" : others));
            });
  }

  public Future<MeshRecord> underlyingMesh(String name, MeshKind kind) {
    return scope
        .registry()
        .meshes()
        .get(name)
        .compose(found -> found.map(Future::succeededFuture).orElseGet(() -> noMesh(name, kind)))
        .map(
            mesh -> {
              if (mesh.kind() != kind) {
                throw ErrorCode.BAD_REQUEST.because(
                    "mesh '%s' is a mesh of %s, not of %s"
                        .formatted(name, mesh.kind().text(), kind.text()));
              }
              if (!mesh.isRunning()) {
                throw ErrorCode.CONFLICT.because("mesh '" + name + "' is " + mesh.status());
              }
              return mesh;
            });
  }

  /** The slice of {@code mesh} that the specification names, or the whole mesh if it names none. */
  public Region slice(MeshRecord mesh) {
    Region whole = Region.of(mesh.extent());
    Region slice = scope.spec().slice().orElse(whole);
    if (!slice.isWithin(whole)) {
      throw ErrorCode.BAD_REQUEST.because(
          "slice " + slice + " is not within mesh '" + mesh.name() + "' " + whole);
    }
    return slice;
  }

  /** The members of {@code mesh} in {@code slice}, in the order of the slice. */
  public static List<String> membersIn(Region slice, MeshRecord mesh) {
    return slice.baseRanks().stream().mapToObj(mesh.members()::get).toList();
  }

  public void requireAllowed(Extent extent) {
    int maxRanks = scope.settings().get(MeshSettings.SPAWN_MAX_RANKS);
    if (extent.ranks() > maxRanks) {
      throw ErrorCode.BAD_REQUEST.because(
          "a mesh of %s has %s ranks; the maximum is %s (%s)"
              .formatted(extent, extent.ranks(), maxRanks, MeshSettings.SPAWN_MAX_RANKS));
    }
  }

  /** Converts procs to members. A proc that a host has started gets the node of that host. */
  public Future<List<Member>> members(List<ProcRecord> procs, IntUnaryOperator rankOf) {
    Set<String> names =
        procs.stream()
            .map(ProcRecord::host)
            .filter(name -> !name.isEmpty())
            .collect(Collectors.toSet());
    return (names.isEmpty()
            ? Future.succeededFuture(List.<HostRecord>of())
            : scope.registry().hosts().get(names))
        .map(hosts -> hosts.stream().collect(Collectors.toMap(HostRecord::name, HostRecord::node)))
        .map(
            nodes ->
                IntStream.range(0, procs.size())
                    .mapToObj(index -> member(procs.get(index), nodes, rankOf.applyAsInt(index)))
                    .toList());
  }

  private static Member member(ProcRecord proc, Map<String, String> nodes, int rank) {
    boolean hosted = nodes.containsKey(proc.host());
    return new Member(
        proc.id(),
        hosted ? proc.host() : "",
        hosted ? nodes.get(proc.host()) : proc.node(),
        rank,
        proc.incarnation());
  }
}
