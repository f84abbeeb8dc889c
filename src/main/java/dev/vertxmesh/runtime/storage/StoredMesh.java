package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Remnant;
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
 * @param remnants the instances that deleted meshes of this name may have left running, as of this
 *     revision; absent if there are none
 * @param lineage only in a tombstone: the command history of the last record, if it is known
 * @param deletedIn only in the tombstone of an interrupted spawn: the term, as a number of
 *     takeovers, that has deleted it. An outdated disk may have hidden that the spawn succeeded, so
 *     this tombstone does not outrank later terms.
 */
record StoredMesh(
    String name,
    long epoch,
    boolean persistent,
    Optional<MeshRecord> listing,
    Optional<ControllerRecord> controller,
    Optional<Claim> claim,
    Optional<List<Remnant>> remnants,
    Optional<Lineage> lineage,
    Optional<Long> deletedIn) {

  /**
   * The version of a stored mesh. Revisions of one name are ordered by epoch, then by takeovers,
   * then by generation.
   */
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

  /**
   * The term, as a number of takeovers, that {@code node} has reserved in order to take the mesh
   * over.
   */
  record Claim(long takeovers, String node) {}

  StoredMesh {
    claim = Objects.requireNonNullElse(claim, Optional.empty());
    remnants = Objects.requireNonNullElse(remnants, Optional.empty());
    remnants = remnants.filter(left -> !left.isEmpty()).map(List::copyOf);
    lineage = Objects.requireNonNullElse(lineage, Optional.empty());
    deletedIn = Objects.requireNonNullElse(deletedIn, Optional.empty());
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
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  static StoredMesh tombstone(String name, long epoch, boolean persistent) {
    return tombstone(name, epoch, persistent, Optional.empty(), Optional.empty());
  }

  static StoredMesh tombstone(ControllerRecord deleted) {
    Optional<Lineage> lineage =
        Optional.of(deleted).filter(ControllerRecord::isPersistent).map(ControllerRecord::lineage);
    // The completion of a spawn is the first command of a mesh.
    boolean isInterruptedSpawn =
        deleted.takeovers() > 0 && lineage.equals(Optional.of(Lineage.upTo(0)));
    return tombstone(
        deleted.mesh(),
        deleted.epoch(),
        deleted.isPersistent(),
        lineage,
        isInterruptedSpawn ? Optional.of(deleted.takeovers()) : Optional.empty());
  }

  private static StoredMesh tombstone(
      String name,
      long epoch,
      boolean persistent,
      Optional<Lineage> lineage,
      Optional<Long> deletedIn) {
    return new StoredMesh(
        name,
        epoch,
        persistent,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        lineage,
        deletedIn);
  }

  boolean isTombstone() {
    return controller.isEmpty();
  }

  /** Returns the revision. A tombstone sorts after every other revision of its epoch or term. */
  Revision revision() {
    return isTombstone()
        ? new Revision(epoch, deletedIn.orElse(Long.MAX_VALUE), Long.MAX_VALUE)
        : Revision.of(controller.get());
  }

  /** The highest number of takeovers that was written or claimed. */
  long takeovers() {
    return claim.map(Claim::takeovers).orElseGet(() -> revision().takeovers());
  }

  StoredMesh with(Optional<Claim> other) {
    return new StoredMesh(
        name, epoch, persistent, listing, controller, other, remnants, lineage, deletedIn);
  }

  /**
   * Returns this state as it stands once the name has reached {@code latest}, whose records may be
   * lost: replaced by a later mesh, or claimed by an unknown successor.
   */
  StoredMesh after(Term latest) {
    if (latest.epoch() > epoch) {
      return tombstone(name, epoch, persistent);
    }
    return latest.epoch() == epoch && latest.takeovers() > takeovers()
        ? with(Optional.of(new Claim(latest.takeovers(), "")))
        : this;
  }

  StoredMesh withRemnants(List<Remnant> left) {
    return new StoredMesh(
        name, epoch, persistent, listing, controller, claim, Optional.of(left), lineage, deletedIn);
  }

  /**
   * Whether both have the same revision, but only this one has remnants. The registry passes a
   * revision on without them.
   */
  private boolean addsRemnantsTo(StoredMesh other) {
    return revision().equals(other.revision()) && !remnants.isEmpty() && other.remnants.isEmpty();
  }

  /**
   * Whether this state wins over {@code other} despite the revision order, because it has a
   * confirmed command that {@code other} lacks. Applies if {@code other} is at least as recent, or
   * was written by a rival controller in the same term.
   */
  boolean overrules(StoredMesh other) {
    return persistent
        && epoch == other.epoch
        && !isTombstone()
        && (!revision().isAfter(other.revision()) || isRivalOf(other))
        && isAheadOf(other);
  }

  /** Whether {@code other} is a tombstone of this mesh that does not hold. */
  boolean revives(StoredMesh other) {
    return other.isTombstone() && epoch == other.epoch && !merge(other).isTombstone();
  }

  private boolean isAheadOf(StoredMesh other) {
    ControllerRecord own = controller.orElseThrow();
    return other.isTombstone()
        ? other.deletedIn.isPresent() && own.lineage().confirmed().isPresent()
        : own.isAheadOf(other.controller.get());
  }

  /**
   * Whether controllers on different nodes wrote the two states in the same term. Hosts whose disks
   * are lost or outdated can grant a term twice.
   */
  boolean isRivalOf(StoredMesh other) {
    return !isTombstone()
        && !other.isTombstone()
        && listing.get().term().equals(other.listing.get().term())
        && !listing.get().node().equals(other.listing.get().node());
  }

  /**
   * Returns this state in a term above its own and that of the outdated state, so that the next
   * controller continues from it.
   */
  private StoredMesh reinstatedOver(StoredMesh outdated) {
    long term = Math.max(takeovers(), outdated.takeovers()) + 1;
    return new StoredMesh(
        name,
        epoch,
        persistent,
        listing.map(entry -> entry.withTakeovers(term)),
        controller.map(record -> record.withTakeovers(term)),
        Optional.empty(),
        remnants,
        lineage,
        deletedIn);
  }

  /** Whether this has commands that are lost if {@code successor} takes its place. */
  boolean isDisplacedBy(StoredMesh successor) {
    return !isTombstone()
        && (epoch < successor.epoch
            || successor
                .controller
                .map(ControllerRecord::lineage)
                .or(successor::lineage)
                .filter(theirs -> !theirs.includes(controller.get().lineage()))
                .isPresent());
  }

  /**
   * Combines the later revision ({@code other} on a tie) with the later open claim (ours on a tie).
   * A state that overrules the other is reinstated as the later one.
   */
  StoredMesh merge(StoredMesh other) {
    if (overrules(other)) {
      return reinstatedOver(other);
    }
    if (other.overrules(this)) {
      return other.reinstatedOver(this);
    }
    StoredMesh latest =
        revision().isAfter(other.revision()) || addsRemnantsTo(other) ? this : other;
    if (latest.isTombstone() || (claim.isEmpty() && other.claim.isEmpty())) {
      return latest;
    }
    return latest.with(
        Stream.of(this, other)
            .filter(mesh -> mesh.epoch == latest.epoch)
            .flatMap(mesh -> mesh.claim.stream())
            .filter(open -> open.takeovers() > latest.revision().takeovers())
            .reduce((ours, theirs) -> theirs.takeovers() > ours.takeovers() ? theirs : ours));
  }

  /**
   * Whether this state has a later revision, a later claim, or remnants that {@code other} lacks.
   */
  boolean addsTo(StoredMesh other) {
    return revision().isAfter(other.revision())
        || (epoch == other.epoch && takeovers() > other.takeovers())
        || addsRemnantsTo(other);
  }

  /** The uploaded jars of the target version. */
  List<String> targetJars() {
    return controller.stream()
        .flatMap(record -> record.order().classPath().stream())
        .filter(InternalNames::isUploadedJar)
        .toList();
  }

  /** Returns all uploaded jars of the mesh, including those needed for a rollback. */
  Set<String> jars() {
    Stream<String> listed = controller.stream().flatMap(record -> record.jars().stream());
    return Stream.concat(targetJars().stream(), listed).collect(Collectors.toSet());
  }
}
