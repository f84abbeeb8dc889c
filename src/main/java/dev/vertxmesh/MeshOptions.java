package dev.vertxmesh;

import dev.vertxmesh.application.FailoverOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.settings.DurationText;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.store.EntityStore;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Settings for a {@link Mesh}, which override the environment and system properties. {@code
 * docs/reference/settings.md} lists them.
 */
public final class MeshOptions {

  private final Map<String, String> settings = new TreeMap<>();

  private Optional<Supplier<Future<Set<String>>>> nodes = Optional.empty();

  private Optional<Arbiter> arbiter = Optional.empty();

  private Optional<EntityStore> store = Optional.empty();

  /** Creates options that override nothing. */
  public MeshOptions() {}

  /** Creates options from setting names with string, number or boolean values. */
  public MeshOptions(JsonObject json) {
    json.forEach(entry -> set(entry.getKey(), String.valueOf(entry.getValue())));
  }

  /** Overrides one setting: {@code set("mesh.ask.timeout", "5s")}. {@link Mesh} validates it. */
  public MeshOptions set(String name, String value) {
    settings.put(name, value);
    return this;
  }

  /**
   * Names the application, as the setting {@code mesh.application} does. Its JVMs then decide among
   * themselves where its singletons and spread verticles run, whatever happens to other
   * applications in the cluster. The names of those verticles must still be unique in the cluster.
   *
   * @param name one line of up to 128 characters, the same in all JVMs of the application
   * @throws IllegalArgumentException if the name is null or blank
   */
  public MeshOptions application(String name) {
    if (name == null || name.isBlank()) {
      throw new IllegalArgumentException(
          "the name of the application is missing: pass one such as \"shop\"");
    }
    return set(MeshSettings.APPLICATION.name(), name);
  }

  /**
   * Sets the version of the application in this JVM: {@code mesh.application.version}. While the
   * versions of the JVMs differ, one that leaves hands its verticles to the version that has joined
   * last, so a rolling update or a rollback moves each of them about once.
   *
   * @param text one line of up to 256 characters, such as a commit. Versions are only compared for
   *     equality, and "" stands for none
   * @throws IllegalArgumentException if the text is null
   */
  public MeshOptions version(String text) {
    if (text == null) {
      throw new IllegalArgumentException(
          "the version of the application is missing: pass any text, such as a commit");
    }
    return set(MeshSettings.APPLICATION_VERSION.name(), text);
  }

  /**
   * Lets a store decide which JVMs run the singletons and spread verticles, instead of a vote. Any
   * one surviving JVM is then enough, and Hazelcast is optional: JVMs without a common Hazelcast
   * cluster are one active JVM and its standbys.
   *
   * <p>A JVM that cannot reach the arbiter for {@code mesh.quorum.timeout} stops those verticles
   * until it can again. Nothing else stops. {@code ClusterOptions.arbiter} sets this too, and also
   * lets the JVMs find each other.
   *
   * @param arbiter the same store in all JVMs. Except for {@link Arbiter#alone}, it needs the name
   *     of the {@link #application}
   */
  public MeshOptions arbiter(Arbiter arbiter) {
    this.arbiter = Optional.of(Objects.requireNonNull(arbiter, "arbiter"));
    return this;
  }

  /**
   * Sets where {@linkplain Mesh#onDemand(String, Class, java.util.function.Function) durable
   * entities} keep their state. The rows belong to the name of the {@link #application}.
   *
   * @param store the same database in all JVMs, as {@code new SqlStore(pool)}
   */
  public MeshOptions store(EntityStore store) {
    this.store = Optional.of(Objects.requireNonNull(store, "store"));
    return this;
  }

  Optional<EntityStore> store() {
    return store;
  }

  /**
   * Supplies the names of the application's JVMs that exist, in place of the addresses at which
   * Hazelcast looks for members. On several machines, {@link Mesh#singleton(String, Supplier)} and
   * {@link Mesh#spread} need this or an {@link #arbiter} if Hazelcast names no members, as with
   * multicast.
   *
   * <p>A JVM's name is its {@link #nodeName}, or else the name of its machine. List every JVM that
   * makes those calls and may still run, even if it is unreachable, not ready or terminating, and
   * no other. The list may lag by two minutes, but must not date from before the start of this JVM.
   * Fail the future if that is unknown. The supplier is called on a thread of its own every few
   * seconds.
   */
  public MeshOptions nodes(Supplier<Future<Set<String>>> names) {
    nodes = Optional.of(names);
    return this;
  }

  /**
   * Names this JVM in logs and in the {@linkplain #nodes list of nodes}: {@code mesh.host.name}.
   */
  public MeshOptions nodeName(String name) {
    return set(MeshSettings.HOST_NAME.name(), name);
  }

  /**
   * Sets how many JVMs must find each other before any of them runs a singleton: {@code
   * mesh.quorum.initial-hosts}, 1 by default. It applies in addition to the list of {@link #nodes}.
   */
  public MeshOptions initialNodes(int count) {
    return set(MeshSettings.QUORUM_INITIAL_HOSTS.name(), String.valueOf(count));
  }

  /**
   * Sets for how long a JVM keeps its singletons without reaching a majority or its arbiter: {@code
   * mesh.quorum.timeout}, 15 s by default. A failover takes a few seconds longer.
   */
  public MeshOptions quorumTimeout(Duration timeout) {
    return set(MeshSettings.QUORUM_TIMEOUT.name(), DurationText.format(timeout));
  }

  /**
   * Sets how long a verticle may take to stop: {@code mesh.actor.stop-timeout}, 10 s by default. A
   * longer time also extends the handover, and so gives slow starts more time.
   */
  public MeshOptions stopTimeout(Duration timeout) {
    return set(MeshSettings.ACTOR_STOP_TIMEOUT.name(), DurationText.format(timeout));
  }

  /**
   * Sets the timeout of asks that have none of their own: {@code mesh.ask.timeout}, 30 s by
   * default.
   */
  public MeshOptions askTimeout(Duration timeout) {
    return set(MeshSettings.ASK_TIMEOUT.name(), DurationText.format(timeout));
  }

  FailoverOptions failover(Settings resolved, FailoverOptions cluster) {
    return new FailoverOptions(
        resolved.get(MeshSettings.APPLICATION), nodes, arbiter.or(cluster::arbiter));
  }

  /** Returns these settings in the form that {@link #MeshOptions(JsonObject)} reads. */
  public JsonObject toJson() {
    return new JsonObject(new TreeMap<String, Object>(settings));
  }

  /** Applies these options on top of those of the cluster and of the process. */
  Settings resolve(FailoverOptions cluster) {
    Map<String, String> all = new TreeMap<>(settings);
    if (!cluster.application().isEmpty()) {
      all.putIfAbsent(MeshSettings.APPLICATION.name(), cluster.application());
    }
    return Settings.ofVerticle(all);
  }
}
