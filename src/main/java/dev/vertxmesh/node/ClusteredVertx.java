package dev.vertxmesh.node;

import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleService;
import com.hazelcast.instance.BuildInfoProvider;
import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.application.FailoverOptions;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.host.attach.AttachedClusterManager;
import dev.vertxmesh.host.attach.NodeLookups;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.metrics.MeshMetrics;
import dev.vertxmesh.metrics.ProcMetrics;
import dev.vertxmesh.platform.Blocking;
import dev.vertxmesh.platform.MemberHints;
import dev.vertxmesh.platform.Platform;
import dev.vertxmesh.platform.machine.Interfaces;
import dev.vertxmesh.proc.delivery.InboxBudget;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.BusCheck;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.JoinStatus;
import dev.vertxmesh.runtime.NetworkProblems;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.spi.VertxMetricsFactory;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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

  /** The distance from the port of Hazelcast to that of the event bus, as in 5701 and 15701. */
  private static final int BUS_PORT_OFFSET = 10_000;

  private static final int MAX_PORT = 65_535;

  private ClusteredVertx() {}

  /**
   * Joins the cluster, or starts it if this is the first host. Takes about a second. The Future
   * completes on a thread of the new Vertx, or fails at the join deadline: with an
   * IllegalArgumentException if the configuration cannot be used, else with a {@link
   * ClusterStartException}. With an {@linkplain ClusterOptions#arbiter arbiter}, it first waits
   * until that answers, and fails if it is misconfigured.
   */
  public static Future<Vertx> start(ClusterOptions options) {
    return start(options, Optional.empty());
  }

  /** As {@link #start(ClusterOptions)}; the node records its metrics in {@code metrics}. */
  static Future<Vertx> start(ClusterOptions given, Optional<MeshMetrics> metrics) {
    return Future.succeededFuture()
        .compose(
            begun -> {
              Platform.requireVertxAndHazelcast();
              ClusterOptions options =
                  given.settings.isPresent() ? given : ProcessOptions.complete(given);
              return options.arbiter.isPresent()
                  ? discover(options)
                  : join(options, options, metrics, Optional.empty());
            });
  }

  private static Future<Vertx> discover(ClusterOptions options) {
    Arbiter arbiter = options.arbiter.orElseThrow();
    FailoverOptions failover =
        new FailoverOptions(options.application, Optional.empty(), options.arbiter);
    Discovery discovery = new Discovery(arbiter, options.application);
    return discovery
        .awaitArbiter()
        .map(
            servers ->
                failover.isShared()
                    ? Interfaces.facing(
                        servers, options.keys.isPresent() || options.encodedKeys.isPresent())
                    : List.of("localhost"))
        .map(candidates -> HazelcastConfigs.towards(candidates, options))
        .compose(routed -> join(options, routed, Optional.empty(), Optional.of(discovery)))
        .recover(
            failure ->
                inBackground(Executors.callable(discovery::close))
                    .transform(closed -> discovery.registration())
                    .compose(registered -> Future.failedFuture(failure)));
  }

  /** {@code asked} are the options before an interface was chosen for them. */
  private static Future<Vertx> join(
      ClusterOptions asked,
      ClusterOptions routed,
      Optional<MeshMetrics> metrics,
      Optional<Discovery> discovery) {
    ClusterOptions options = HazelcastConfigs.withAddress(routed);
    Config config = HazelcastConfigs.load(options);
    MemberNames.requireReachable(options, config);
    if (!HazelcastConfigs.isLocal(config) && !NodeKeys.allowOtherMachines(options)) {
      // The other JVMs then log that one without keys has tried to join.
      discovery.ifPresent(known -> UnresponsivePorts.among(known.addresses(), ""));
    }
    Optional<KeyFile> keys = NodeKeys.of(options, config);
    warnIfLimited(asked, config);
    MemberHints hints =
        discovery.map(known -> known.hints(config, keys.isPresent())).orElse(MemberHints.NONE);
    Promise<Vertx> joined = Promise.promise();
    long begun = System.nanoTime();
    failAt(new JoinDeadline(options.joinDeadline, loadedClasses()), joined);
    Runnable join =
        () -> {
          try {
            HazelcastInstance member = startMember(config, keys, hints);
            // An address from the arbiter may be stale, and belong to another cluster by now.
            discovery
                .map(Discovery::registration)
                .orElseGet(() -> requireSameKeys(member, config))
                .compose(
                    same -> {
                      ClusterManager manager =
                          new GracefulClusterManager(member, options.handsOver);
                      return build(
                          withBusPort(options, member),
                          vertx -> metrics.map(counting -> counting.countVertx(vertx)),
                          keys,
                          manager);
                    })
                .compose(vertx -> requireHost(vertx, config))
                .map(vertx -> equip(vertx, options, discovery))
                .onSuccess(vertx -> ProcessOptions.onJoin(vertx, asked))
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

  /** Says so if a node stays on loopback although its options do not ask for that. */
  private static void warnIfLimited(ClusterOptions asked, Config config) {
    boolean isChosen =
        asked.networkInterface.isPresent()
            || asked.configFile.isPresent()
            || asked.members.isPresent()
            || asked.isOfHosts;
    if (isChosen || !HazelcastConfigs.isLocal(config)) {
      return;
    }
    String remedy;
    if (asked.arbiter.isPresent()) {
      remedy =
          "Its arbiter is on this machine. To let others join, name the interface for them in "
              + MeshSettings.CLUSTER_INTERFACE;
    } else {
      remedy = "For several machines, add ClusterOptions.arbiter and keys";
    }
    StderrLogging.logger(ClusteredVertx.class)
        .warn(
            "This cluster is limited to this machine. {}: see docs/application/several-machines.md."
                + " The interface 127.0.0.1 turns this warning off",
            remedy);
  }

  /** Beyond loopback, a node with an arbiter has two known ports, for a firewall. */
  private static ClusterOptions withBusPort(ClusterOptions options, HazelcastInstance member) {
    int port = member.getCluster().getLocalMember().getAddress().getPort() + BUS_PORT_OFFSET;
    ClusterOptions next = options.copy();
    if (options.arbiter.isPresent()
        && options.eventBusPort == 0
        && port <= MAX_PORT
        && !HazelcastConfigs.isLocal(member.getConfig())) {
      next.eventBusPort = port;
    }
    return next;
  }

  private static Vertx equip(Vertx vertx, ClusterOptions options, Optional<Discovery> discovery) {
    if (options.insecure) {
      BusCheck.isFirstWarning(vertx);
    }
    if (discovery.isPresent()) {
      new FailoverOptions(options.application, Optional.empty(), options.arbiter).setDefault(vertx);
      discovery
          .get()
          .follow(Registry.hazelcast(vertx), NetworkProblems.of(vertx), JoinStatus.of(vertx));
      BusCheck.start(vertx, Settings.defaults());
    }
    return vertx;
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
  static HazelcastInstance startMember(Config config, Optional<KeyFile> keys, MemberHints hints) {
    SlowNames.ask(config, Interfaces::all, Ticker.system());
    InitialHosts.count(config);
    MemberHints all = hints.and(MemberNames.resolve(config));
    HazelcastInstance member = SecureHazelcast.start(config, keys, Optional.empty(), all);
    keys.ifPresent(
        used ->
            member
                .getUserContext()
                .put(NodeKeys.SETTING, used.file().map(Path::toString).orElse("")));
    return member;
  }

  /** Runs blocking work in the background, without needing a Vertx. */
  static <T> Future<T> inBackground(Callable<T> work) {
    Promise<T> done = Promise.promise();
    ForkJoinPool.commonPool()
        .execute(
            () -> {
              try {
                done.complete(work.call());
              } catch (Exception | Error failure) {
                done.fail(failure);
              }
            });
    return done.future();
  }

  /** Creates a node that is attached to a cluster member. */
  static Future<Vertx> attach(
      ClusterOptions options, ClusterManager manager, Optional<ProcMetrics> metrics) {
    return build(
            HazelcastConfigs.withAddress(options),
            vertx -> metrics.map(counting -> counting.countVertx(vertx)),
            NodeKeys.named(options),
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
    // A proc listens where its host does, whose options it does not know.
    boolean isOpen = options.insecure || manager instanceof AttachedClusterManager;
    builder.withTransport(new EventBusTransport(BusAccess.of(keys.isPresent(), isOpen)));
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
    VertxOptions given = options.vertx.orElseGet(VertxOptions::new);
    // The copy constructor would drop what a subclass of these two adds.
    VertxOptions vertx =
        new VertxOptions(given)
            .setMetricsOptions(given.getMetricsOptions())
            .setTracingOptions(given.getTracingOptions());
    EventBusOptions bus = vertx.getEventBusOptions();
    if (bus.getClusterPingInterval() == EventBusOptions.DEFAULT_CLUSTER_PING_INTERVAL) {
      bus.setClusterPingInterval(PING_MILLISECONDS);
    }
    if (bus.getClusterPingReplyInterval() == EventBusOptions.DEFAULT_CLUSTER_PING_REPLY_INTERVAL) {
      bus.setClusterPingReplyInterval(PING_MILLISECONDS);
    }
    if (bus.getPort() == 0 && options.port != ClusterOptions.EPHEMERAL_PORT) {
      bus.setPort(options.eventBusPort);
    }
    if (bus.getClusterPublicHost() == null) {
      options.publicAddress.map(MemberNames::hostOf).ifPresent(bus::setClusterPublicHost);
    }
    if (bus.getHost() == null) {
      options
          .networkInterface
          .filter(address -> !address.contains("*") && !address.contains("-"))
          .ifPresent(bus::setHost);
    }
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
      if (given != null) {
        return given;
      }
      return clusterPublicHost() == null
          ? getHazelcastInstance().getCluster().getLocalMember().getAddress().getHost()
          : HazelcastConfigs.boundAddress(getHazelcastInstance().getConfig()).orElse(null);
    }

    @Override
    public String clusterPublicHost() {
      String address =
          System.getProperty(
              "hazelcast.local.publicAddress",
              getHazelcastInstance().getConfig().getNetworkConfig().getPublicAddress());
      return address == null ? null : MemberNames.hostOf(address);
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
      Blocking.inOrder(
              vertx,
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
