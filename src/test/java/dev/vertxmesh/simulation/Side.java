package dev.vertxmesh.simulation;

import dev.vertxmesh.controller.SimulatedControllers.Saved;
import dev.vertxmesh.protocol.AttachMessages;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The members on one side of a network partition, and their copy of the registry. */
final class Side {

  private static final Term NO_TERM = new Term(0, 0);

  final List<Member> members = new ArrayList<>();
  final Table<HostRecord> hosts = new Table<>(HostRecord::name, any -> NO_TERM, HostRecord::node);
  final Table<ProcRecord> procs = new Table<>(ProcRecord::id, any -> NO_TERM, ProcRecord::node);
  final Table<MeshRecord> meshes =
      new Table<>(MeshRecord::name, MeshRecord::term, MeshRecord::node);
  final Table<Saved> saved = new Table<>(Saved::mesh, Saved::term, any -> "");
  private final Set<Tombstone> tombstones = new HashSet<>();
  private List<String> nodes = List.of();
  private long epoch;

  private record Tombstone(String mesh, long epoch) {}

  List<String> nodes() {
    return nodes;
  }

  void add(Member member) {
    members.add(member);
    member.side = this;
    nodes = members.stream().map(Member::localNode).toList();
  }

  long nextEpoch(long now) {
    epoch = Math.max(now, epoch + 1);
    return epoch;
  }

  void bury(Saved deleted) {
    tombstones.add(new Tombstone(deleted.mesh(), deleted.term().epoch()));
  }

  boolean isBuried(Saved mesh) {
    return tombstones.contains(new Tombstone(mesh.mesh(), mesh.term().epoch()));
  }

  /** A side with some of the members of this one, and a copy of its registry. */
  Side split(List<Member> group) {
    Side part = new Side();
    part.mergeRegistry(this);
    group.forEach(part::add);
    return part;
  }

  void absorb(Side smaller) {
    smaller.clean();
    clean();
    mergeRegistry(smaller);
    smaller.members.forEach(this::add);
  }

  private void mergeRegistry(Side other) {
    hosts.merge(other.hosts);
    procs.merge(other.procs);
    meshes.merge(other.meshes);
    saved.merge(other.saved, Saved::generation);
    epoch = Math.max(epoch, other.epoch);
    tombstones.addAll(other.tombstones);
    meshes.removeIf(mesh -> tombstones.contains(new Tombstone(mesh.name(), mesh.epoch())));
    saved.removeIf(this::isBuried);
  }

  /** Removes the records of hosts and procs whose members have left. */
  void clean() {
    hosts.removeIf(host -> !nodes.contains(host.node()));
    procs.removeIf(proc -> !nodes.contains(AttachMessages.memberOf(proc.node())));
  }
}
