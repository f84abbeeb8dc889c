package dev.vertxmesh.storage;

import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The registry records of one resident mesh, or the tombstone of a deleted one.
 *
 * @param persistent whether it belongs on the disk
 * @param listing absent in a tombstone
 * @param controller absent in a tombstone
 * @param claim the term of a successor that has not written yet; earlier terms are refused
 */
record StoredMesh(
    String name,
    long epoch,
    boolean persistent,
    Optional<MeshRecord> listing,
    Optional<ControllerRecord> controller,
    Optional<Claim> claim) {

  /** Orders everything that is stored under one name. */
  record Revision(long epoch, long takeovers, long generation) {

    private static final Comparator<Revision> ORDER =
        Comparator.comparingLong(Revision::epoch)
            .thenComparingLong(Revision::takeovers)
            .thenComparingLong(Revision::generation);

    static final Revision NONE = new Revision(Long.MIN_VALUE, 0, 0);

    static Revision of(ControllerRecord record) {
      return new Revision(record.epoch(), record.takeovers(), record.generation());
    }

    boolean isAfter(Revision other) {
      return ORDER.compare(this, other) > 0;
    }
  }

  /** The number of takeovers with which {@code node} is about to continue a mesh. */
  record Claim(long takeovers, String node) {}

  StoredMesh {
    claim = Objects.requireNonNullElse(claim, Optional.empty());
    NameRules.require("name", name);
    if (listing.isPresent() != controller.isPresent()) {
      throw new IllegalArgumentException("'listing' and 'controller' must be given together");
    }
  }

  static StoredMesh of(MeshRecord listing, ControllerRecord controller) {
    return new StoredMesh(
        controller.mesh(),
        controller.epoch(),
        controller.isPersistent(),
        Optional.of(listing),
        Optional.of(controller),
        Optional.empty());
  }

  static StoredMesh tombstone(String name, long epoch, boolean persistent) {
    return new StoredMesh(
        name, epoch, persistent, Optional.empty(), Optional.empty(), Optional.empty());
  }

  static StoredMesh tombstone(ControllerRecord deleted) {
    return tombstone(deleted.mesh(), deleted.epoch(), deleted.isPersistent());
  }

  boolean isTombstone() {
    return controller.isEmpty();
  }

  /** A tombstone is the last revision of its epoch. */
  Revision revision() {
    return isTombstone()
        ? new Revision(epoch, Long.MAX_VALUE, Long.MAX_VALUE)
        : Revision.of(controller.get());
  }

  /** The highest number of takeovers that was written or claimed. */
  long takeovers() {
    return claim.map(Claim::takeovers).orElseGet(() -> revision().takeovers());
  }

  StoredMesh with(Optional<Claim> other) {
    return new StoredMesh(name, epoch, persistent, listing, controller, other);
  }

  /** The later revision, else {@code other}, with the later claim that is still open, else ours. */
  StoredMesh merge(StoredMesh other) {
    StoredMesh latest = revision().isAfter(other.revision()) ? this : other;
    if (claim.isEmpty() && other.claim.isEmpty()) {
      return latest;
    }
    return latest.with(
        Stream.of(this, other)
            .filter(mesh -> mesh.epoch == latest.epoch)
            .flatMap(mesh -> mesh.claim.stream())
            .filter(open -> open.takeovers() > latest.revision().takeovers())
            .reduce((ours, theirs) -> theirs.takeovers() > ours.takeovers() ? theirs : ours));
  }

  /** Whether this has a later revision than {@code other}, or a later claim. */
  boolean addsTo(StoredMesh other) {
    return revision().isAfter(other.revision())
        || (epoch == other.epoch && takeovers() > other.takeovers());
  }

  /** The uploaded jars of the target version. */
  List<String> targetJars() {
    return controller.stream()
        .flatMap(record -> record.order().classPath().stream())
        .filter(InternalNames::isUploadedJar)
        .toList();
  }

  /** Includes the jars for a rollback. */
  Set<String> jars() {
    Stream<String> listed = controller.stream().flatMap(record -> record.jars().stream());
    return Stream.concat(targetJars().stream(), listed).collect(Collectors.toSet());
  }
}
