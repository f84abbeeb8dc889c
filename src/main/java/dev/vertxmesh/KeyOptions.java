package dev.vertxmesh;

import dev.vertxmesh.model.Restart;
import dev.vertxmesh.runtime.keys.KeySource;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.EscapeAction;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The options of {@code Mesh.perKey}, which copies them, and fails if one is invalid.
 *
 * <pre>{@code
 * mesh.perKey("ports", this::loadMyPorts, new KeyOptions().local(), Port::new);
 * }</pre>
 */
public final class KeyOptions {

  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  /** What each option does to the specification of the verticles, in the order of the calls. */
  private final Map<String, Consumer<ActorSpec>> edits = new LinkedHashMap<>();

  Duration interval = KeySource.INTERVAL;
  boolean local;

  /** Creates the default options. */
  public KeyOptions() {}

  /**
   * Runs in each JVM all the keys that it has read, like {@link Mesh#supervise(ActorSpec)}. That
   * needs no cluster, arbiter or quorum. Nothing fails over, and a key that two JVMs read runs in
   * both.
   */
  public KeyOptions local() {
    local = true;
    return this;
  }

  /** Sets how often the keys are read: every 10 s by default, and at most every 100 ms. */
  public KeyOptions interval(Duration time) {
    interval = time;
    return set("interval", time, (spec, given) -> requireDuration(given, MIN_INTERVAL));
  }

  /** Sets the fields that each verticle's {@code config()} has unless its key's value has them. */
  public KeyOptions config(JsonObject json) {
    return set("config", json == null ? null : json.copy(), ActorSpec::config);
  }

  /** As {@link ActorSpec#deployment}. Each key has one instance. */
  public KeyOptions deployment(DeploymentOptions options) {
    return set(
        "deployment",
        options == null
            ? null
            : new DeploymentOptions(options).setClassLoader(options.getClassLoader()),
        (spec, given) -> {
          require(given.getInstances() == 1, "remove setInstances(): each key has one verticle");
          require(!given.isHa(), "remove setHa(): keys fail over without it");
          spec.deployment(given);
        });
  }

  /** As {@link ActorSpec#threading(Threading)}. */
  public KeyOptions threading(Threading model) {
    return set("threading", model, ActorSpec::threading);
  }

  /** Sets the restart policy. By default a key is restarted without a limit. */
  public KeyOptions restart(Restart policy) {
    return set("restart", policy, ActorSpec::restart);
  }

  /** As {@link ActorSpec#onEscape}. */
  public KeyOptions onEscape(EscapeAction action) {
    return set("onEscape", action, ActorSpec::onEscape);
  }

  /** As {@link ActorSpec#inbox}. */
  public KeyOptions inbox(int messages) {
    return set(
        "inbox",
        messages,
        (spec, given) -> {
          require(given > 0, "it must be 1 or more, not " + given);
          spec.inbox(given);
        });
  }

  /** As {@link ActorSpec#maxWorkerExecuteTime}. */
  public KeyOptions maxWorkerExecuteTime(Duration time) {
    return set(
        "maxWorkerExecuteTime",
        time,
        (spec, given) -> spec.maxWorkerExecuteTime(requireDuration(given, Duration.ofMillis(1))));
  }

  /** As {@link ActorSpec#poll}. */
  public KeyOptions poll(Duration frequency) {
    return set(
        "poll",
        frequency,
        (spec, given) -> spec.poll(requireDuration(given, Duration.ofMillis(1))));
  }

  private <T> KeyOptions set(String option, T value, BiConsumer<ActorSpec, T> edit) {
    edits.remove(option);
    edits.put(
        option,
        spec -> {
          try {
            require(value != null, "it is null");
            edit.accept(spec, value);
          } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(
                "mesh '%s': the option %s is invalid: %s"
                    .formatted(spec.name, option, invalid.getMessage()),
                invalid);
          }
        });
    return this;
  }

  /** Checks these options, and applies them. */
  ActorSpec applyTo(ActorSpec spec) {
    edits.values().forEach(edit -> edit.accept(spec));
    return spec;
  }

  private static Duration requireDuration(Duration time, Duration min) {
    require(
        time.compareTo(min) >= 0 && time.compareTo(DurationText.MAX_DURATION) <= 0,
        "it must be from %s ms to 365 days, not %s".formatted(min.toMillis(), time));
    return time;
  }

  private static void require(boolean valid, String problem) {
    if (!valid) {
      throw new IllegalArgumentException(problem);
    }
  }
}
