package dev.vertxmesh.registry;

import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.registry.Membership.Registration;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** The registry of a Vert.x instance without Hazelcast, which is the only node of its mesh. */
final class MemoryBackend implements Backend {

  private static final AtomicLong LAST_EPOCH = new AtomicLong();

  private final Vertx vertx;
  private final Alone members;

  MemoryBackend(Vertx vertx) {
    this.vertx = vertx;
    // The node ids of other cluster managers need not be legal names, or differ in their prefix.
    ThreadLocalRandom random = ThreadLocalRandom.current();
    this.members = new Alone(new UUID(random.nextLong(), random.nextLong()).toString());
    InternalMessages.keepLocal(vertx, members.node());
  }

  @Override
  public Membership.Source members() {
    return members;
  }

  @Override
  public <R> RecordMap<R> map(RecordMap.Kind<R> kind) {
    return new MemoryMap<>(kind, vertx, key -> {});
  }

  @Override
  public Leases leases() {
    return new NoLeases();
  }

  @Override
  public Future<Long> nextEpoch(long least) {
    return nextLocalEpoch(least);
  }

  /** Allocates an epoch for a mesh whose name no other JVM uses. */
  static Future<Long> nextLocalEpoch(long least) {
    return Future.succeededFuture(LAST_EPOCH.updateAndGet(last -> Math.max(least, last + 1)));
  }

  @Override
  public boolean isShared() {
    return false;
  }

  private record Alone(String node) implements Membership.Source {

    private static final String HOST = "127.0.0.1";
    private static final String ADDRESS = HOST + ":0";

    @Override
    public String getNodeId() {
      return node;
    }

    @Override
    public Membership.View view() {
      return new Membership.View(
          "", HOST, ADDRESS, true, List.of(new Membership.Member(node, ADDRESS, true)));
    }

    @Override
    public Registration listen(Consumer<Membership.MembershipChange> listener) {
      return () -> {};
    }
  }

  /** Keeps nothing, because a mesh cannot outlive its owner where both share one JVM. */
  private static final class NoLeases implements Leases {

    @Override
    public Future<Void> renew(LeaseRecord record) {
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> remove(LeaseRecord record) {
      return Future.succeededFuture();
    }

    @Override
    public Future<Optional<Entry>> get(String mesh) {
      return Future.succeededFuture(Optional.empty());
    }

    @Override
    public Future<Void> onExpiry(Consumer<LeaseRecord> listener) {
      return Future.succeededFuture();
    }
  }
}
