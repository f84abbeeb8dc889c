package dev.vertxmesh.storage;

import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.MeshRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The registry records of one resident mesh, or the tombstone of a deleted one.
 *
 * @param persistent whether it belongs on the disk
 * @param listing absent in a tombstone
 * @param controller absent in a tombstone
 */
record StoredMesh(
    String name,
    long epoch,
    boolean persistent,
    Optional<MeshRecord> listing,
    Optional<ControllerRecord> controller) {

  private static final Pattern WORD = Pattern.compile("[\\w.@-]+");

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

  StoredMesh {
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
        Optional.of(controller));
  }

  static StoredMesh tombstone(String name, long epoch, boolean persistent) {
    return new StoredMesh(name, epoch, persistent, Optional.empty(), Optional.empty());
  }

  static StoredMesh tombstone(ControllerRecord deleted) {
    return tombstone(deleted.mesh(), deleted.epoch(), deleted.isPersistent());
  }

  boolean isTombstone() {
    return controller.isEmpty();
  }

  /** A tombstone is the last revision of its epoch. */
  Revision revision() {
    return controller.map(Revision::of).orElse(new Revision(epoch, Long.MAX_VALUE, Long.MAX_VALUE));
  }

  /** The uploaded jars of the target version. */
  List<String> targetJars() {
    return controller.stream()
        .flatMap(record -> record.order().classPath().stream())
        .filter(InternalNames::isUploadedJar)
        .toList();
  }

  /** Includes the jars for a rollback, wherever the opaque state of the controller names them. */
  Set<String> jars() {
    Stream<String> inState =
        controller.stream()
            .filter(record -> record.order().kind() == MeshKind.PROCS)
            .flatMap(record -> WORD.matcher(record.state().encode()).results())
            .map(MatchResult::group)
            .filter(InternalNames::isUploadedJar);
    return Stream.concat(targetJars().stream(), inState).collect(Collectors.toSet());
  }
}
