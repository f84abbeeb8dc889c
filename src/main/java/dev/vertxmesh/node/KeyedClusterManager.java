package dev.vertxmesh.node;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import dev.vertxmesh.node.ClusteredVertx.GracefulClusterManager;
import dev.vertxmesh.platform.MemberHints;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.spi.cluster.hazelcast.ConfigUtil;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * The cluster manager of a Vert.x launcher that has keys. It starts its member, and reports invalid
 * settings, only when it joins: a Vertx that is not clustered never does.
 */
final class KeyedClusterManager extends GracefulClusterManager {

  private static final String CLASS_PATH = "classpath:";

  private final Future<Setup> setup;
  private final AtomicReference<HazelcastInstance> member;

  private record Setup(Settings settings, KeyFile keys) {

    static Setup ofProcess() {
      Settings settings = Settings.fromProcess(Optional.empty(), Map.of());
      return new Setup(settings, KeyFile.of(settings).orElseThrow());
    }
  }

  private KeyedClusterManager(Future<Setup> setup, AtomicReference<HazelcastInstance> member) {
    super(forwardingTo(member), true);
    this.setup = setup;
    this.member = member;
  }

  /** Configures {@code bus} for mutual TLS, and returns a cluster manager with the same keys. */
  static ClusterManager create(EventBusOptions bus) {
    Future<Setup> setup = Future.future(read -> read.complete(Setup.ofProcess()));
    if (setup.succeeded()) {
      setup.result().keys().secure(bus);
      if (bus.getPort() == 0) {
        bus.setPort(setup.result().settings().get(MeshSettings.CLUSTER_EVENT_BUS_PORT));
      }
    }
    return new KeyedClusterManager(setup, new AtomicReference<>());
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
        .compose(valid -> vertx.executeBlocking(() -> startMember(valid)))
        .compose(config -> ClusteredVertx.requireSameKeys(member.get(), config))
        .onComplete(started -> super.join(promise), promise::fail);
  }

  private Config startMember(Setup valid) {
    Platform.requireVertxAndHazelcast();
    ClusterOptions options = ClusterOptions.host(valid.settings());
    Config config =
        options.configFile.isEmpty() && launcherHasConfig()
            ? HazelcastConfigs.apply(options, ConfigUtil.loadConfig())
            : HazelcastConfigs.load(options);
    setConfig(config);
    try {
      member.set(ClusteredVertx.startMember(config, Optional.of(valid.keys()), MemberHints.NONE));
    } catch (RuntimeException failure) {
      throw ClusterStartException.explain(failure, config, options.joinDeadline);
    }
    return config;
  }

  /**
   * Whether the launcher has a Hazelcast configuration file. Without a file, vertx-hazelcast would
   * use multicast, which no host does by default.
   */
  private static boolean launcherHasConfig() {
    String named = System.getProperty("vertx.hazelcast.config");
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
