package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.follow.ActorCheck;
import dev.vertxmesh.controller.follow.ServiceActors;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Placer;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Maps the ranks of a proc mesh to hosts. Each block of ranks has a home host, and each proc is the
 * agent of its own rank.
 */
record ProcShape(
    MeshView mesh, HostSurvey survey, ActorCheck actors, Optional<ServiceActors> service)
    implements MemberShape {

  @Override
  public SavedMesh.Members save() {
    return new SavedMesh.Members(survey.allowed(), List.of(), 0);
  }

  @Override
  public Future<List<String>> homesFor(Shape present, Shape next) {
    if (next.size() <= present.size()) {
      List<String> kept = present.homes().stream().limit(next.size() / next.blockSize()).toList();
      return requireUnused(present.ranks().minus(next.ranks())).map(kept);
    }
    return survey
        .refresh(mesh.spec(), mesh::now)
        .map(
            hosts -> {
              int room =
                  hosts.stream()
                      .filter(Host::accepting)
                      .mapToInt(host -> Math.max(0, host.capacity() - host.load()))
                      .sum();
              int more = next.size() - present.size();
              if (more > room) {
                throw noRoom(
                    more + " more " + mesh.scope().vocabulary().choose("procs", "replicas"), room);
              }
              int blocks = next.blocks() - present.homes().size();
              List<String> added =
                  Placer.homes(hosts, present.homes(), blocks, next.blockSize(), !next.spread());
              require(added, blocks, next.spread() ? "more procs" : "more hosts");
              return Stream.concat(present.homes().stream(), added.stream()).toList();
            });
  }

  static List<String> require(List<String> homes, int count, String what) {
    if (homes.size() < count) {
      throw noRoom(count + " " + what, homes.size());
    }
    return homes;
  }

  private static RuntimeException noRoom(String needed, int available) {
    return ErrorCode.UNAVAILABLE.because(
        "it needs %s, and can use %s: start more hosts, or raise %s"
            .formatted(needed, available, MeshSettings.HOST_MAX_PROCS));
  }

  /** Refuses to remove procs that run actors, because the actors would stop with them. */
  private Future<Void> requireUnused(Ranks surplus) {
    List<String> ids = surplus.stream().mapToObj(rank -> mesh.scope().procId(rank, 1)).toList();
    Predicate<String> isSurplus =
        proc -> ids.stream().anyMatch(id -> proc.equals(id) || proc.startsWith(id + "."));
    return actors
        .meshes()
        .map(
            meshes -> {
              for (MeshRecord other : meshes) {
                if (!other.hasEnded()
                    && other.perMember() > 0
                    && service.filter(own -> own.leads(other)).isEmpty()
                    && other.members().stream().anyMatch(isSurplus)) {
                  throw ErrorCode.CONFLICT.because(
                      "mesh '"
                          + other.name()
                          + "' runs on procs that would stop: scale that first");
                }
              }
              return null;
            });
  }

  @Override
  public String agentOf(int rank, Slot slot) {
    return mesh.scope().procId(rank, slot.listed().incarnation());
  }

  @Override
  public List<String> listing(Shape shape) {
    return IntStream.range(0, shape.extent().ranks())
        .mapToObj(rank -> agentOf(rank, mesh.slots().get(rank).orElseThrow()))
        .toList();
  }

  @Override
  public List<Place> places() {
    return mesh.assignments().ranks().stream()
        .mapToObj(
            rank -> {
              String id = agentOf(rank, mesh.slots().get(rank).orElseThrow());
              return new Place(id, Addresses.proc(id), Ranks.of(rank));
            })
        .toList();
  }
}
