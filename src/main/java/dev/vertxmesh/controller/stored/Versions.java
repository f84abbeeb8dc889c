package dev.vertxmesh.controller.stored;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The specifications of a mesh by version number: the recent ones, the last good ones of a service,
 * and all that are in use.
 */
public record Versions(List<Version> all) {

  private static final int RECENT = 5;

  /**
   * One version.
   *
   * @param failure why its rolling update failed, or empty
   * @param good true if it had reached all ranks when a later update began; otherwise absent
   */
  public record Version(
      int number,
      SpawnMesh spec,
      Instant createdAt,
      String failure,
      Optional<Verdict> verdict,
      Optional<Boolean> good) {

    Version(int number, SpawnMesh spec, Instant createdAt, String failure) {
      this(number, spec, createdAt, failure, Optional.empty(), Optional.empty());
    }

    private Version asGood() {
      return new Version(number, spec, createdAt, failure, verdict, Optional.of(true));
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
    return new Versions(List.of(new Version(1, spec, Instant.now(), "")));
  }

  public Version get(int number) {
    return all.stream().filter(version -> version.number() == number).findFirst().orElseThrow();
  }

  public int latest() {
    return all.get(all.size() - 1).number();
  }

  /** The specification of the desired version and shape. */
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

  /** The numbers of the versions that have reached all ranks and were kept, the newest first. */
  public List<Integer> good(Rollout rollout) {
    return rememberGood(rollout).good().toList();
  }

  private Stream<Integer> good() {
    return all.stream()
        .filter(version -> version.good().orElse(false))
        .map(Version::number)
        .sorted(Comparator.reverseOrder());
  }

  /**
   * Marks the rollout's good versions as good. A rollout names only two, so this is called before
   * the next rollout begins.
   */
  public Versions rememberGood(Rollout rollout) {
    return revised(rollout.lastGood(), Version::asGood)
        .revised(rollout.previous(), Version::asGood);
  }

  /**
   * The version that a rollback returns to by default. It is never a newer one, so that a second
   * rollback goes further back.
   */
  public Optional<Integer> earlier(Rollout rollout) {
    if (rollout.state() != Rollout.State.COMPLETE) {
      return Optional.of(rollout.back() ? rollout.target() : rollout.lastGood());
    }
    return Stream.concat(Stream.of(rollout.previous()), good(rollout).stream())
        .filter(number -> number > 0 && number < rollout.target())
        .findFirst();
  }

  /** Adds the next version, and forgets old ones that are not in {@code used}. */
  public Versions add(SpawnMesh spec, Set<Integer> used) {
    int next = latest() + 1;
    List<Integer> good = good().limit(spec.service().isPresent() ? RECENT : 0).toList();
    Stream<Version> kept =
        all.stream()
            .filter(
                old ->
                    old.number() > next - RECENT
                        || used.contains(old.number())
                        || good.contains(old.number()));
    return new Versions(
        Stream.concat(kept, Stream.of(new Version(next, spec, Instant.now(), ""))).toList());
  }

  public Versions failed(int number, String cause) {
    return revised(
        number, old -> new Version(number, old.spec, old.createdAt, cause, old.verdict, old.good));
  }

  public Versions judged(int number, Verdict verdict) {
    return revised(
        number,
        old ->
            new Version(
                number, old.spec, old.createdAt, old.failure, Optional.of(verdict), old.good));
  }

  private Versions revised(int number, UnaryOperator<Version> change) {
    return new Versions(
        all.stream().map(old -> old.number() == number ? change.apply(old) : old).toList());
  }
}
