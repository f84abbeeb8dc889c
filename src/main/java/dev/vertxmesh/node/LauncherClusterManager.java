package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastException;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.node.ClusteredVertx.GracefulClusterManager;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.HazelcastMembers;
import dev.vertxmesh.platform.MemberHints;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.runtime.ClusterSettings;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * The cluster manager of a Vert.x launcher, whose member admits no strangers. It starts that
 * member, and reports invalid settings, only when it joins: a Vertx that is not clustered never
 * does.
 */
final class LauncherClusterManager extends GracefulClusterManager {

  private static final String FILE_PROPERTY = "vertx.hazelcast.config";
  private static final String CLASS_PATH = "classpath:";

  private final Future<Setup> setup;
  private final AtomicReference<HazelcastInstance> member;

  /** The manager that this one replaces. The application may have kept it. */
  private final Optional<HazelcastClusterManager> replaced;

  private record Setup(ClusterOptions options, Optional<KeyFile> keys) {

    static Setup ofProcess() {
      Settings settings = Settings.fromProcess(Optional.empty(), Map.of());
      return new Setup(ClusterOptions.host(settings), KeyFile.of(settings));
    }
  }

  private LauncherClusterManager(
      Future<Setup> setup,
      AtomicReference<HazelcastInstance> member,
      Optional<HazelcastClusterManager> replaced) {
    super(forwardingTo(member), true);
    this.setup = setup;
    this.member = member;
    this.replaced = replaced;
  }

  /** Whether the process has settings for the cluster, or names a file that stays on loopback. */
  static boolean isNeeded() {
    try {
      return !ClusterSettings.in(Settings.fromProcess(Optional.empty(), Map.of())).isEmpty()
          || (System.getProperty(FILE_PROPERTY) != null
              && HazelcastConfigs.isLocal(ConfigUtil.loadConfig()));
    } catch (IllegalArgumentException | HazelcastException invalid) {
      // The join reports it.
      return true;
    }
  }

  /** Configures {@code bus} as the settings say, and returns a cluster manager with the same. */
  static ClusterManager create(EventBusOptions bus, Optional<ClusterManager> replaced) {
    Future<Setup> setup = Future.future(read -> read.complete(Setup.ofProcess()));
    if (setup.succeeded()) {
      setup.result().keys().ifPresent(keys -> keys.secure(bus));
      if (bus.getPort() == 0) {
        bus.setPort(setup.result().options().eventBusPort);
      }
    }
    return new LauncherClusterManager(
        setup, new AtomicReference<>(), replaced.map(HazelcastClusterManager.class::cast));
  }

  BusAccess access() {
    return setup.succeeded()
        ? BusAccess.of(setup.result().keys().isPresent(), setup.result().options().insecure)
        : BusAccess.OWN_USER;
  }

  /**
   * Returns a proxy for a member that starts later. vertx-hazelcast takes its member in the
   * constructor, but first uses it when it joins.
   */
  private static HazelcastInstance forwardingTo(AtomicReference<HazelcastInstance> member) {
    return (HazelcastInstance)
        Proxy.newProxyInstance(
            HazelcastInstance.class.getClassLoader(),
            new Class<?>[] {HazelcastInstance.class},
            (proxy, method, arguments) -> {
              try {
                return method.invoke(member.get(), arguments);
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            });
  }

  @Override
  public HazelcastInstance getHazelcastInstance() {
    return member.get();
  }

  @Override
  public void join(Completable<Void> promise) {
    setup
        .compose(valid -> Blocking.inOrder(vertx, () -> startMember(valid)))
        .compose(config -> ClusteredVertx.requireSameKeys(member.get(), config))
        .onComplete(started -> super.join(promise), promise::fail);
  }

  private Config startMember(Setup valid) {
    Platform.requireVertxAndHazelcast();
    ClusterOptions options = valid.options();
    Config config = load(options, valid.keys().isPresent());
    MemberNames.requireReachable(options, config);
    if (valid.keys().isEmpty() && !options.insecure && !HazelcastConfigs.isLocal(config)) {
      throw new IllegalArgumentException(
          ("Other machines can reach this node, which has settings of vertx-mesh for its cluster,"
                  + " but no keys. Create them with `mesh keys`, and name the file in %s. On an"
                  + " isolated network, %s = true turns this check off.")
              .formatted(MeshSettings.CLUSTER_KEYS, MeshSettings.CLUSTER_INSECURE));
    }
    setConfig(config);
    try {
      member.set(ClusteredVertx.startMember(config, valid.keys(), MemberHints.NONE));
    } catch (RuntimeException failure) {
      throw ClusterStartException.explain(failure, config, options.joinDeadline);
    }
    ProcessOptions.onJoin(vertx, options);
    replaced.ifPresent(kept -> HazelcastMembers.showMember(kept, member.get()));
    return config;
  }

  /**
   * The settings apply to the launcher's own configuration, whose timeouts stay as they are.
   * Without a file, that is the multicast of Vert.x, which keys, members or an interface replace
   * with the default of a host.
   */
  private static Config load(ClusterOptions options, boolean hasKeys) {
    boolean replacesMulticast =
        hasKeys || options.members.isPresent() || options.networkInterface.isPresent();
    if (options.configFile.isPresent() || (!launcherHasConfig() && replacesMulticast)) {
      return HazelcastConfigs.load(options);
    }
    ClusterOptions own = options.copy();
    own.shortQuorumTimeout = Optional.empty();
    return HazelcastConfigs.apply(own, ConfigUtil.loadConfig());
  }

  /** Whether the launcher has a Hazelcast configuration file. */
  private static boolean launcherHasConfig() {
    String named = System.getProperty(FILE_PROPERTY);
    if (named == null) {
      return isResource("cluster.xml");
    }
    if (named.startsWith(CLASS_PATH)
        ? isResource(named.substring(CLASS_PATH.length()))
        : Files.isReadable(Path.of(named))) {
      return true;
    }
    throw new IllegalArgumentException(
        "vertx.hazelcast.config = %s: the file cannot be read. Name the cluster file of the hosts."
            .formatted(named));
  }

  private static boolean isResource(String name) {
    return Stream.of(
            Thread.currentThread().getContextClassLoader(), ConfigUtil.class.getClassLoader())
        .anyMatch(loader -> loader != null && loader.getResource(name) != null);
  }

  @Override
  public void leave(Completable<Void> promise) {
    if (member.get() == null) {
      promise.succeed();
    } else {
      super.leave(promise);
    }
  }
}
