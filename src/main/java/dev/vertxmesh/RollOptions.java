package dev.vertxmesh;

import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Describes a rolling update: the class path and JVM options of procs, or the class and
 * configuration of actors. Options that are not set keep their values; class path entries are read
 * again.
 */
public final class RollOptions {

  private Optional<List<String>> classPath = Optional.empty();
  private Optional<String> jvmOptions = Optional.empty();
  private Optional<String> type = Optional.empty();
  private Optional<JsonObject> config = Optional.empty();
  private Optional<Duration> minHealthy = Optional.empty();
  private Optional<List<String>> accept = Optional.empty();
  private Optional<Duration> watch = Optional.empty();
  private boolean back;
  private Optional<Integer> version = Optional.empty();
  private int atMost = 1;
  private String reason = "a new version";

  /** Sets the class path entries, as {@link ProcSpec#classPath}. */
  public RollOptions classPath(String... entries) {
    classPath = Optional.of(List.of(entries));
    return this;
  }

  /** Sets the JVM options entry, as {@link ProcSpec#jvmOptions}. */
  public RollOptions jvmOptions(String entry) {
    jvmOptions = Optional.of(entry);
    return this;
  }

  /** Sets the verticle class, which must be on the procs' class path. */
  public RollOptions type(String className) {
    type = Optional.of(className);
    return this;
  }

  /** Replaces the whole {@code config()} of the verticles. */
  public RollOptions config(JsonObject json) {
    config = Optional.of(json);
    return this;
  }

  /** Requests a rollback to the last good version. It cannot be combined with other changes. */
  public RollOptions back() {
    back = true;
    return this;
  }

  /** Requests a rollback to a good version, by the number that the state of the mesh lists. */
  public RollOptions backTo(int number) {
    version = Optional.of(number);
    return this;
  }

  /** Sets how many ranks are replaced at a time; 1 by default. */
  public RollOptions atMost(int ranks) {
    atMost = ranks;
    return this;
  }

  /** Sets how long each updated rank must stay healthy, as {@link MeshSpec#minHealthy}. */
  public RollOptions minHealthy(Duration time) {
    minHealthy = Optional.of(time);
    return this;
  }

  /** Exempts routes, addresses and ports from the comparison, as {@link ServiceSpec#accept}. */
  public RollOptions accept(String... routes) {
    accept = Optional.of(List.of(routes));
    return this;
  }

  /** Sets how long the new version is watched after this update, as {@link ServiceSpec#watch}. */
  public RollOptions watch(Duration time) {
    watch = Optional.of(time);
    return this;
  }

  /** Sets the reason that events and logs show. */
  public RollOptions reason(String text) {
    reason = text;
    return this;
  }

  RollMesh request(String mesh, Duration deadline) {
    RollMesh.Builder roll = new RollMesh.Builder(mesh);
    roll.classPath = classPath;
    roll.jvmOptions = jvmOptions;
    roll.type = type;
    roll.config = config;
    roll.atMost = atMost;
    roll.back = back;
    roll.reason = reason;
    roll.deadline = deadline;
    roll.minHealthy = minHealthy;
    roll.accept = accept;
    roll.watch = watch;
    roll.version = version;
    return roll.build();
  }
}
