package dev.vertxmesh.registry;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.map.IMap;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.platform.HazelcastMembers;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;

/** The registry in the maps of this node's Hazelcast member. */
final class MemberBackend implements Backend {

  private static final String EPOCH_KEY = "epoch";

  private final HazelcastInstance instance;
  private final HazelcastMember member;
  private final MemberCalls calls;
  private final Leases leases;

  MemberBackend(Vertx vertx, HazelcastInstance instance) {
    HazelcastMembers.spareWorkerThreads(vertx);
    this.instance = instance;
    this.member = new HazelcastMember(vertx, ClusterManagers.of(vertx), instance);
    this.calls = new MemberCalls(vertx);
    this.leases = new LeaseMap(instance, calls);
    member.refreshConsumersAfterMerges();
    member.republishAfterLossOfData();
  }

  @Override
  public Membership.Source members() {
    return member;
  }

  @Override
  public <R> RecordMap<R> map(RecordMap.Kind<R> kind) {
    return new MemberMap<>(kind, instance, calls);
  }

  @Override
  public Leases leases() {
    return leases;
  }

  @Override
  public boolean isRunning() {
    return instance.getLifecycleService().isRunning();
  }

  @Override
  public Future<List<String>> attachedNodes() {
    return calls.blocking(
        "list nodes",
        () ->
            instance.<String, Object>getMap(Membership.PLACES).keySet().stream()
                .filter(Members::isAttached)
                .toList());
  }

  @Override
  public Future<Long> nextEpoch(long least) {
    return calls.blocking("next epoch", () -> raiseEpoch(least));
  }

  @Override
  public void postponeShutdown(Runnable first) {
    instance
        .getLifecycleService()
        .addLifecycleListener(
            event -> {
              if (event.getState() == LifecycleState.SHUTTING_DOWN) {
                first.run();
              }
            });
  }

  private long raiseEpoch(long least) {
    IMap<String, Object> epochs = instance.getMap(EPOCHS);
    return (Long)
        epochs.compute(
            EPOCH_KEY,
            (key, last) -> last instanceof Long epoch ? Math.max(least, epoch + 1) : least);
  }
}
