package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The members on one side of a network partition, and their copy of the registry. */
final class Side {

  private static final Term NO_TERM = new Term(0, 0);

  final List<Member> members = new ArrayList<>();
  final Table<HostRecord> hosts =
      new Table<>(HostRecord::name, any -> NO_TERM, HostRecord::node, any -> 0);
  final Table<ProcRecord> procs =
      new Table<>(ProcRecord::id, any -> NO_TERM, ProcRecord::node, any -> 0);
  final Table<MeshRecord> meshes =
      new Table<>(MeshRecord::name, MeshRecord::term, MeshRecord::node, any -> 0);
  final Table<ControllerRecord> controllers =
      new Table<>(
          ControllerRecord::mesh, ControllerRecord::term, any -> "", ControllerRecord::generation);

  /** An entry of {@code mesh.leases}, which expires by the wall clock. */
  record Lease(LeaseRecord record, long expiresAt) {}

  final Table<Lease> leases =
      new Table<>(
          one -> one.record().mesh(),
          one -> new Term(one.record().epoch(), 0),
          any -> "",
          any -> 0);

  /** The hosts as nodes without a vote see them. Every member has a copy. */
  final Map<String, Majority.Voter> voters = new TreeMap<>();

  private List<String> nodes = List.of();
  private long epoch;

  List<String> nodes() {
    return nodes;
  }

  void add(Member member) {
    members.add(member);
    member.side = this;
    nodes = List.copyOf(members.stream().map(Member::localNode).toList());
  }

  long nextEpoch(long now) {
    epoch = Math.max(now, epoch + 1);
    return epoch;
  }

  void reserveEpoch(long used) {
    epoch = Math.max(epoch, used);
  }

  Member ownerOf(String key) {
    return members.get(Math.floorMod(key.hashCode(), members.size()));
  }

  Member backupOf(String key) {
    return members.get(Math.floorMod(key.hashCode() + 1, members.size()));
  }

  /**
   * A side with some of the members of this one. It lacks the meshes of which they hold no copy.
   * Hosts and procs would enter themselves again, so it keeps those.
   */
  Side split(List<Member> group) {
    Side part = new Side();
    Predicate<String> hasOwner = key -> group.contains(ownerOf(key));
    Predicate<String> hasBackup = key -> group.contains(backupOf(key));
    part.voters.putAll(voters);
    part.hosts.merge(hosts);
    part.procs.merge(procs);
    part.meshes.inherit(meshes, hasOwner, hasBackup);
    part.controllers.inherit(controllers, hasOwner, hasBackup);
    part.leases.inherit(leases, hasOwner, hasBackup);
    part.epoch = epoch;
    group.forEach(part::add);
    return part;
  }

  void absorb(Side smaller) {
    smaller.clean();
    clean();
    smaller.voters.forEach(voters::putIfAbsent);
    hosts.merge(smaller.hosts);
    procs.merge(smaller.procs);
    meshes.merge(smaller.meshes);
    controllers.merge(smaller.controllers);
    leases.merge(smaller.leases);
    reserveEpoch(smaller.epoch);
    smaller.members.forEach(this::add);
  }

  void repairBackups() {
    meshes.repairBackups();
    controllers.repairBackups();
    leases.repairBackups();
  }

  /** Removes the records of hosts and procs whose members have left. */
  void clean() {
    hosts.removeIf(host -> !nodes.contains(host.node()));
    procs.removeIf(proc -> !nodes.contains(Members.memberOf(proc.node())));
  }
}
