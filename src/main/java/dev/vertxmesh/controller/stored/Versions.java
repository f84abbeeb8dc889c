package dev.vertxmesh.controller.stored;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.reconciler.Desired;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.verdict.Verdict;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The specifications of a mesh by version number: the recent ones, and all that are in use. */
public record Versions(List<Version> all) {

  private static final int RECENT = 5;

  /** One version; {@code failure} is why its rolling update failed, or empty. */
  public record Version(
      int number, SpawnMesh spec, Instant createdAt, String failure, Optional<Verdict> verdict) {

    Version(int number, SpawnMesh spec, Instant createdAt, String failure) {
      this(number, spec, createdAt, failure, Optional.empty());
    }

    /** Names the class path or the verticle, and never a configuration value. */
    public String describe() {
      if (spec.kind() == MeshKind.ACTORS) {
        return spec.type();
      }
      if (spec.serviceName().isPresent()) {
        return String.join(", ", spec.classPath()) + (spec.isStandalone() ? ", standalone" : "");
      }
      List<String> parts = new ArrayList<>();
      if (!spec.classPath().isEmpty()) {
        parts.add("class path " + String.join(",", spec.classPath()));
      }
      if (!spec.jvmOptions().isEmpty()) {
        parts.add("JVM options " + spec.jvmOptions());
      }
      return String.join(", ", parts);
    }
  }

  public static Versions of(SpawnMesh spec) {
    return of(Map.of(1, spec));
  }

  static Versions of(Map<Integer, SpawnMesh> specs) {
    return new Versions(
        specs.keySet().stream()
            .sorted()
            .map(number -> new Version(number, specs.get(number), Instant.now(), ""))
            .toList());
  }

  public Version get(int number) {
    return all.stream().filter(version -> version.number() == number).findFirst().orElseThrow();
  }

  public int latest() {
    return all.get(all.size() - 1).number();
  }

  /** The specification that would spawn the mesh as it should be now. */
  public SpawnMesh spec(Desired desired) {
    return spec(desired.rollout().target(), desired.shape());
  }

  public SpawnMesh spec(int number, Shape shape) {
    SpawnMesh spec = get(number).spec();
    if (shape.dimension().isEmpty()) {
      return spec;
    }
    if (shape.spread()) {
      return spec.withReplicas(shape.size());
    }
    List<String> labels = shape.extent().labels();
    int outer = labels.size() - spec.extent().labels().size();
    Extent each =
        new Extent(
            labels.subList(outer, labels.size()),
            shape.extent().sizes().subList(outer, labels.size()));
    boolean counted =
        spec.hosts() > 0 || (spec.on().isEmpty() && outer > labels.indexOf(shape.dimension()));
    return spec.resized(each, counted ? shape.blocks() : 0);
  }

  /** Adds the next version, and forgets old ones that are not in {@code used}. */
  public Versions add(SpawnMesh spec, Set<Integer> used) {
    int next = latest() + 1;
    Stream<Version> kept =
        all.stream().filter(old -> old.number() > next - RECENT || used.contains(old.number()));
    return new Versions(
        Stream.concat(kept, Stream.of(new Version(next, spec, Instant.now(), ""))).toList());
  }

  public Versions failed(int number, String cause) {
    return revised(number, old -> new Version(number, old.spec, old.createdAt, cause, old.verdict));
  }

  public Versions judged(int number, Verdict verdict) {
    return revised(
        number,
        old -> new Version(number, old.spec, old.createdAt, old.failure, Optional.of(verdict)));
  }

  private Versions revised(int number, UnaryOperator<Version> change) {
    return new Versions(
        all.stream().map(old -> old.number() == number ? change.apply(old) : old).toList());
  }
}
