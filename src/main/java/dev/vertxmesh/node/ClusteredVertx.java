package dev.vertxmesh.node;

import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleService;
import com.hazelcast.instance.BuildInfoProvider;
import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.attach.AttachedClusterManager;
import dev.vertxmesh.attach.NodeLookups;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.metrics.ProcMetrics;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.proc.delivery.InboxBudget;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.VertxMetricsFactory;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a Vertx that is a member of the cluster. */
public final class ClusteredVertx {

  private static final Logger LOG = LoggerFactory.getLogger(ClusteredVertx.class);

  private static final int LEAVE_SECONDS = 10;

  /** How often idle connections of the event bus are pinged, and how long an answer may take. */
  private static final int PING_MILLISECONDS = 5000;

  /** The key under which a member stores the path of its key file. */
  static final String KEYS = MeshSettings.CLUSTER_KEYS.name();

  private ClusteredVertx() {}

  /**
   * Joins the cluster, or starts it if this is the first host. Takes about a second. The Future
   * completes on a thread of the new Vertx, or fails at the join deadline: with an
   * IllegalArgumentException if the configuration cannot be used, else with a {@link
   * ClusterStartException}.
   */
  public static Future<Vertx> start(ClusterOptions options) {
    return start(options, Optional.empty());
  }

  /** As {@link #start(ClusterOptions)}; the node records its metrics in {@code metrics}. */
  static Future<Vertx> start(ClusterOptions options, Optional<MeshMetrics> metrics) {
    Config config;
    Optional<KeyFile> keys;
    try {
      Platform.requireVertxAndHazelcast();
      config = HazelcastConfigs.load(options);
      keys = keys(options, config);
    } catch (IllegalArgumentException | IllegalStateException e) {
      return Future.failedFuture(e);
    }
    Promise<Vertx> joined = Promise.promise();
    long begun = System.nanoTime();
    failAt(new JoinDeadline(options.joinDeadline, loadedClasses()), joined);
    Runnable join =
        () -> {
          try {
            HazelcastInstance member = startMember(config, keys);
            requireSameKeys(member, config)
                .compose(
                    same -> {
                      ClusterManager manager =
                          new GracefulClusterManager(member, options.handsOver);
                      return build(
                          options,
                          vertx -> metrics.map(counting -> counting.countVertx(vertx)),
                          keys,
                          manager);
                    })
                .compose(vertx -> requireHost(vertx, config))
                .onSuccess(vertx -> handOver(vertx, joined))
                .onFailure(
                    cause -> {
                      // If Vert.x fails to start, Hazelcast would remain a cluster member.
                      Runnable end = member.getLifecycleService()::terminate;
                      inBackground(Executors.callable(end))
                          .onComplete(ended -> joined.tryFail(cause));
                    });
          } catch (IllegalStateException notJoined) {
            // Hazelcast searches for the same time, and gives no reason when that is over.
            boolean late = System.nanoTime() - begun >= options.joinDeadline.toNanos();
            joined.tryFail(
                late && notJoined.getCause() == null ? new TimeoutException() : notJoined);
          } catch (RuntimeException | Error failure) {
            joined.tryFail(failure);
          }
        };
    new Thread(join, "mesh-join").start();
    return joined
        .future()
        .recover(
            cause ->
                inBackground(
                    () -> {
                      throw ClusterStartException.explain(cause, config, options.joinDeadline);
                    }));
  }

  private static void failAt(JoinDeadline deadline, Promise<Vertx> joined) {
    after(
        deadline.step(),
        () -> {
          if (deadline.hasPassed(loadedClasses())) {
            joined.tryFail(new TimeoutException());
          } else if (!joined.future().isComplete()) {
            failAt(deadline, joined);
          }
        });
  }

  private static long loadedClasses() {
    return ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount();
  }

  /** Blocks until the member has joined. */
  static HazelcastInstance startMember(Config config, Optional<KeyFile> keys) {
    SlowNames.ask(config, ClusteredVertx::lookUp, Ticker.system());
    HazelcastInstance member = SecureHazelcast.start(config, keys, Optional.empty());
    keys.ifPresent(used -> member.getUserContext().put(KEYS, used.file().toString()));
    return member;
  }

  private static void lookUp(String name) {
    try {
      InetAddress.getByName(name);
    } catch (UnknownHostException unknown) {
      LOG.debug("cannot resolve the host name {}", name);
    }
  }

  /** Runs blocking work in the background, without needing a Vertx. */
  static <T> Future<T> inBackground(Callable<T> work) {
    Promise<T> done = Promise.promise();
    ForkJoinPool.commonPool()
        .execute(
            () -> {
              try {
                done.complete(work.call());
              } catch (Exception failure) {
                done.fail(failure);
              }
            });
    return done.future();
  }

  /**
   * The keys that a node needs: none on loopback, unless the options name a file.
   *
   * @throws IllegalArgumentException if other machines can reach the node and it has none
   */
  static Optional<KeyFile> keys(ClusterOptions options, Config config) {
    if (options.keys.isPresent() || HazelcastConfigs.isLocal(config)) {
      return options.keys.map(KeyFile::read);
    }
    if (options.insecure) {
      LOG.warn(HazelcastConfigs.OPEN);
      return Optional.empty();
    }
    Path usual = KeyFile.defaultPath();
    if (!Files.exists(usual)) {
      throw new IllegalArgumentException(
          ("Other machines can reach this node, and it has no keys. Create a key file"
                  + " with `mesh keys`, and copy it to each machine, as %s or at the path in %s."
                  + " On an isolated network, %s = true turns this check off.")
              .formatted(usual, MeshSettings.CLUSTER_KEYS, MeshSettings.CLUSTER_INSECURE));
    }
    return Optional.of(KeyFile.read(usual));
  }

  /** Creates a node that is attached to a cluster member. */
  static Future<Vertx> attach(
      ClusterOptions options, ClusterManager manager, Optional<ProcMetrics> metrics) {
    return build(
            options,
            vertx -> metrics.map(counting -> counting.countVertx(vertx)),
            options.keys.map(KeyFile::read),
            manager)
        .map(
            vertx -> {
              InboxBudget inboxes = InboxBudget.of(vertx);
              metrics.ifPresent(
                  counting -> counting.showInboxes(inboxes::waiting, inboxes::refused));
              metrics.ifPresent(counting -> counting.install(vertx));
              return vertx;
            });
  }

  /**
   * Undeploys the verticles of a Vertx, closes it and leaves the cluster. A node that has not left
   * {@value #LEAVE_SECONDS} s after its verticles have stopped is disconnected, and the cluster
   * uses the backups of its data.
   *
   * @param limit how long the verticles may take to stop; 0 does not wait
   * @return completed, on no context, when the node has left
   */
  public static Future<Void> leave(Vertx vertx, Duration limit) {
    return leave(vertx, limit, Duration.ofSeconds(LEAVE_SECONDS));
  }

  static Future<Void> leave(Vertx vertx, Duration limit, Duration timeout) {
    HazelcastInstance instance = Registry.hazelcast(vertx);
    Promise<Void> left = Promise.promise();
    Future<?> undeployed =
        Future.join(EmbeddedHost.stopAgentOf(vertx), ApplicationNode.close(vertx))
            .compose(
                migrated ->
                    Future.join(vertx.deploymentIDs().stream().map(vertx::undeploy).toList()));
    Deadlines.within(vertx, limit, "stopping verticles", undeployed)
        .onFailure(cause -> LOG.warn("Not every verticle has stopped gracefully", cause))
        .onComplete(
            ended -> {
              vertx.close().onSuccess(left::tryComplete).onFailure(left::tryFail);
              after(timeout, () -> forceTerminate(instance, left));
            });
    return left.future();
  }

  /**
   * Terminates a member that has not left in time. Completes {@code left} first, because
   * terminating Hazelcast waits for a shutdown in progress.
   */
  private static void forceTerminate(HazelcastInstance instance, Promise<Void> left) {
    if (left.tryComplete()) {
      LOG.warn(
          "Leaving the cluster gracefully takes too long: disconnecting {}", instance.getName());
      instance.getLifecycleService().terminate();
    }
  }

  private static void after(Duration delay, Runnable task) {
    CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS).execute(task);
  }

  /** Returns the {@code host:port} addresses of the data members, oldest first. */
  public static List<String> memberAddresses(Vertx vertx) {
    return Registry.of(vertx).membership().dataAddresses();
  }

  /** The settings for the procs of this node, which must use the same keys to connect to it. */
  static Settings withKeys(Vertx vertx, Settings settings) {
    String used = (String) Registry.hazelcast(vertx).getUserContext().getOrDefault(KEYS, "");
    if (used.isEmpty() && !settings.get(MeshSettings.CLUSTER_KEYS).isEmpty()) {
      LOG.warn(
          "{} ({}) has no effect, because this Vertx has joined its cluster without keys. Give a"
              + " Vert.x launcher that setting as a system property; see docs/hosts/security.md",
          KEYS,
          settings.source(MeshSettings.CLUSTER_KEYS));
    }
    return used.equals(settings.get(MeshSettings.CLUSTER_KEYS))
        ? settings
        : settings.with(SettingsLayer.commandLine(Map.of(KEYS, used)));
  }

  public static String clusterName(Vertx vertx) {
    return Registry.hazelcast(vertx).getConfig().getClusterName();
  }

  public static String hazelcastVersion() {
    return BuildInfoProvider.getBuildInfo().getVersion();
  }

  private static Future<Vertx> build(
      ClusterOptions options,
      Function<VertxOptions, Optional<VertxMetricsFactory>> metrics,
      Optional<KeyFile> keys,
      ClusterManager manager) {
    VertxOptions vertx = vertxOptions(options);
    VertxBuilder builder = Vertx.builder().withClusterManager(manager);
    keys.ifPresent(known -> known.secure(vertx.getEventBusOptions()));
    builder.withTransport(new EventBusTransport(keys.isEmpty()));
    metrics.apply(vertx).ifPresent(builder::withMetrics);
    if (options.tracing) {
      try {
        Tracing.install(builder, vertx, manager instanceof AttachedClusterManager);
      } catch (NoClassDefFoundError missing) {
        throw new IllegalArgumentException(
            MeshSettings.TRACING + " needs io.vertx:vertx-opentelemetry on the class path",
            missing);
      }
    }
    return builder.with(vertx).buildClustered();
  }

  private static VertxOptions vertxOptions(ClusterOptions options) {
    VertxOptions vertx = new VertxOptions();
    vertx
        .getEventBusOptions()
        .setClusterPingInterval(PING_MILLISECONDS)
        .setClusterPingReplyInterval(PING_MILLISECONDS);
    options
        .networkInterface
        .filter(address -> !address.contains("*") && !address.contains("-"))
        .ifPresent(address -> vertx.getEventBusOptions().setHost(address));
    if (options.eventLoopPoolSize > 0) {
      vertx.setEventLoopPoolSize(options.eventLoopPoolSize);
    }
    return vertx;
  }

  /** Keeps a reachable host from forming its own cluster beside one that has different keys. */
  static Future<Void> requireSameKeys(HazelcastInstance member, Config config) {
    Object others = member.getUserContext().get(SecureHazelcast.OTHER_KEYS);
    boolean isAlone = member.getCluster().getMembers().size() == 1;
    boolean needsThem = config.isLiteMember() || !HazelcastConfigs.isLocal(config);
    return others != null && isAlone && needsThem
        ? Future.failedFuture(ClusterStartException.otherKeys(config, others))
        : Future.succeededFuture();
  }

  private static Future<Vertx> requireHost(Vertx vertx, Config config) {
    return Registry.of(vertx).membership().hasData()
        ? Future.succeededFuture(vertx)
        : leave(vertx, Duration.ZERO)
            .transform(closed -> Future.failedFuture(ClusterStartException.noHost(config, null)));
  }

  private static void handOver(Vertx vertx, Promise<Vertx> joined) {
    if (!joined.tryComplete(vertx)) {
      LOG.warn("Joined the cluster after the deadline: leaving it again");
      leave(vertx, Duration.ZERO).onFailure(cause -> LOG.warn("Cannot leave the cluster", cause));
    }
  }

  /**
   * Leaves the cluster by shutting Hazelcast down first. The cluster manager of Vert.x first
   * removes each listener at every member, which can take minutes if one of them exits at the same
   * moment; members remove the listeners of one that leaves anyway.
   */
  static class GracefulClusterManager extends HazelcastClusterManager {

    private static final Logger LOG = LoggerFactory.getLogger(GracefulClusterManager.class);

    private final boolean handsOver;

    protected Vertx vertx;
    private RegistrationListener addresses;
    private volatile boolean leaving;

    GracefulClusterManager(HazelcastInstance member, boolean handsOver) {
      super(member);
      this.handsOver = handsOver;
    }

    /**
     * The event bus's address. Vert.x does not take it from an externally created member by itself.
     */
    @Override
    public String clusterHost() {
      String given = System.getProperty("hazelcast.local.localAddress");
      return given != null || clusterPublicHost() != null
          ? given
          : getHazelcastInstance().getCluster().getLocalMember().getAddress().getHost();
    }

    @Override
    public String clusterPublicHost() {
      return System.getProperty(
          "hazelcast.local.publicAddress",
          getHazelcastInstance().getConfig().getNetworkConfig().getPublicAddress());
    }

    @Override
    public void init(Vertx own) {
      super.init(own);
      vertx = own;
    }

    @Override
    public void registrationListener(RegistrationListener listener) {
      super.registrationListener(listener);
      addresses = listener;
    }

    @Override
    public void getRegistrations(String address, Completable<List<RegistrationInfo>> promise) {
      super.getRegistrations(address, NodeLookups.consumersOf(address, this, addresses, promise));
    }

    @Override
    public void getNodeInfo(String node, Completable<NodeInfo> promise) {
      Future<NodeInfo> found =
          NodeLookups.awaitNodeInfo(
              vertx,
              () -> Future.future(entry -> super.getNodeInfo(node, entry)),
              () -> getNodes().contains(node));
      NodeLookups.provideNodeInfo(vertx, found, promise);
    }

    /** Skips the clean-up while this node is leaving: the remaining nodes do it. */
    @Override
    public synchronized void memberRemoved(MembershipEvent event) {
      if (!leaving) {
        super.memberRemoved(event);
      }
    }

    @Override
    public void leave(Completable<Void> promise) {
      leaving = true;
      vertx
          .executeBlocking(
              () -> {
                stopMember(getHazelcastInstance().getLifecycleService());
                return null;
              })
          .onFailure(cause -> LOG.warn("Hazelcast did not shut down gracefully", cause))
          .onComplete(shutDown -> super.leave((left, inactive) -> promise.succeed()));
    }

    private void stopMember(LifecycleService hazelcast) {
      if (handsOver) {
        hazelcast.shutdown();
      } else {
        hazelcast.terminate();
      }
    }
  }
}
