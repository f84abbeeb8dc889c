package dev.vertxmesh.platform;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.spi.merge.MergingValue;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import io.vertx.spi.cluster.hazelcast.impl.ConversionUtils;
import io.vertx.spi.cluster.hazelcast.impl.HazelcastObjectProviderImpl;
import io.vertx.spi.cluster.hazelcast.spi.HazelcastObjectProvider;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;

/** Operations on a Hazelcast member that its public API lacks, in some or all versions. */
public final class HazelcastMembers {

  /**
   * The getter of a merging value. Hazelcast 5.3 has only {@code getValue}, which later versions
   * deprecate.
   */
  private static final Method MERGING_VALUE =
      PrivateMembers.method(MergingValue.class, "getDeserializedValue|getValue", 0);

  private HazelcastMembers() {}

  /**
   * Returns the join mechanism of {@code member}, which all members must share; "" if it has none.
   */
  public static String joinerType(HazelcastInstance member) {
    Joiner joiner = nodeOf(member).getJoiner();
    return joiner == null ? "" : joiner.getType();
  }

  /** The maps, locks and counters of vertx-hazelcast, on a member that has no cluster manager. */
  public static HazelcastObjectProvider sharedData(Vertx vertx, HazelcastInstance member) {
    HazelcastObjectProviderImpl provider = new HazelcastObjectProviderImpl();
    provider.onJoin(
        (VertxInternal) vertx, new ConversionUtils(), member, Executors.newCachedThreadPool());
    return provider;
  }

  /** The deserialized value of an entry that is merged after a network partition. */
  public static Object valueOf(MergingValue<?> entry) {
    return PrivateMembers.call(MERGING_VALUE, entry);
  }

  /**
   * Lets a cluster manager that never joins answer for {@code member}: with its node id, its nodes
   * and its instance. Does nothing if the module of vertx-hazelcast is closed.
   */
  public static void showMember(HazelcastClusterManager manager, HazelcastInstance member) {
    manager.setConfig(member.getConfig());
    if (isManagerOpen()) {
      ManagerFields.MEMBER.set(manager, member);
      ManagerFields.NODE.set(
          manager, member.getCluster().getLocalMember().getAttribute("__vertx.nodeId"));
    }
  }

  /**
   * Lets the event bus of {@code vertx} work while the application's worker threads are taken. Does
   * nothing if the module of vertx-hazelcast is closed.
   */
  public static void spareWorkerThreads(Vertx vertx) {
    if (isManagerOpen()) {
      ManagerFields.VERTX.setVolatile(
          (HazelcastClusterManager) ClusterManagers.of(vertx),
          ManagerThreads.standIn((VertxInternal) vertx));
    }
  }

  private static boolean isManagerOpen() {
    Class<?> type = HazelcastClusterManager.class;
    return type.getModule().isOpen(type.getPackageName(), HazelcastMembers.class.getModule());
  }

  private static final class ManagerFields {
    static final VarHandle VERTX = PrivateMembers.field(HazelcastClusterManager.class, "vertx");
    static final VarHandle MEMBER =
        PrivateMembers.field(HazelcastClusterManager.class, "hazelcast");
    static final VarHandle NODE = PrivateMembers.field(HazelcastClusterManager.class, "nodeId");
  }

  static Node nodeOf(HazelcastInstance member) {
    return ((HazelcastInstanceProxy) member).getOriginal().node;
  }

  /**
   * Completes on the given context. Bypasses Hazelcast's default executor, which on two cores
   * starts a thread for each result.
   */
  static <T> Future<T> onContext(CompletionStage<T> invocation, Context context) {
    Promise<T> result = ((ContextInternal) context).promise();
    invocation.whenCompleteAsync(result::complete, Runnable::run);
    return result.future();
  }
}
