package dev.vertxmesh.simulation;

import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.LeaseRecord;
import dev.vertxmesh.registry.Leases;
import dev.vertxmesh.registry.Majority;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.MeshRegistry;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map.Entry;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The registry as one member calls it. A call takes time and can fail, before or after it takes
 * effect. It waits while a member that it needs is unreachable but not yet removed. A write needs
 * only the owner of its key: it succeeds late if the backup does not answer.
 */
final class RegistryClient implements MeshRegistry {

  private static final long RETRY_MILLIS = 250;

  private static final long BACKUP_TIMEOUT_MILLIS = 5_000;

  private final Timeline timeline;
  private final Cluster cluster;
  private final Member member;

  private final Supplier<ControllerStore> store;

  RegistryClient(
      Timeline timeline, Cluster cluster, Member member, Supplier<ControllerStore> store) {
    this.store = store;
    this.timeline = timeline;
    this.cluster = cluster;
    this.member = member;
  }

  @Override
  public Members membership() {
    return member;
  }

  @Override
  public Future<Set<String>> nodes() {
    return callAll(
        side -> {
          Set<String> nodes = new LinkedHashSet<>(side.nodes());
          side.members.forEach(other -> nodes.addAll(other.attached));
          return nodes;
        });
  }

  @Override
  public Records<HostRecord> hosts() {
    return new RemoteTable<>(HostRecord.class, side -> side.hosts);
  }

  @Override
  public Records<ProcRecord> procs() {
    return new RemoteTable<>(ProcRecord.class, side -> side.procs);
  }

  @Override
  public Records<MeshRecord> meshes() {
    return new RemoteTable<>(MeshRecord.class, side -> side.meshes);
  }

  @Override
  public Leases leases() {
    return new RemoteLeases();
  }

  @Override
  public ControllerStore controllers() {
    return store.get();
  }

  Records<ControllerRecord> controllerMap() {
    return new RemoteTable<>(ControllerRecord.class, side -> side.controllers);
  }

  /** Reads are local. No connection is refused, so only {@code forget} removes a lost host. */
  Majority.Listing voters() {
    return new Majority.Listing() {
      @Override
      public Future<List<Majority.Voter>> list() {
        return Future.succeededFuture(List.copyOf(member.side.voters.values()));
      }

      @Override
      public Future<?> put(Majority.Voter host) {
        return call(() -> true, side -> side.voters.put(host.name(), host));
      }

      @Override
      public Future<?> remove(Majority.Voter host) {
        return call(() -> true, side -> side.voters.remove(host.name(), host));
      }

      @Override
      public Future<Boolean> isRefusing(Majority.Voter host) {
        return Future.succeededFuture(false);
      }
    };
  }

  Future<?> reserveEpoch(long used) {
    if (used >= member.jvm.epochMillis()) {
      member.side.reserveEpoch(used);
    }
    return Future.succeededFuture();
  }

  @Override
  public Future<Long> nextEpoch() {
    return callAll(side -> side.nextEpoch(member.jvm.epochMillis()));
  }

  /** A call that needs every member. */
  private <T> Future<T> callAll(Function<Side, T> operation) {
    return call(() -> cluster.reachesItsSide(member), operation);
  }

  private boolean reachesOwnerOf(String key) {
    return member.isUpToDate() && cluster.areConnected(member, member.side.ownerOf(key));
  }

  private <T> Future<T> call(BooleanSupplier possible, Function<Side, T> operation) {
    Call<T> call = new Call<>(possible, operation);
    timeline.schedule(call.caller, latency(), call::attempt);
    return call.result.future();
  }

  private long latency() {
    return 1L + timeline.random.nextInt(timeline.chance(cluster.failureRate) ? 2_000 : 4);
  }

  private final class Call<T> {
    private final Context caller = member.jvm.context();
    private final long deadline = timeline.now() + Registry.CALL_DEADLINE.toMillis();
    private final Promise<T> result = Promise.promise();
    private final BooleanSupplier possible;
    private final Function<Side, T> operation;

    Call(BooleanSupplier possible, Function<Side, T> operation) {
      this.possible = possible;
      this.operation = operation;
    }

    void attempt() {
      if (timeline.now() > deadline || timeline.chance(cluster.failureRate / 2)) {
        fail();
      } else if (possible.getAsBoolean()) {
        T value = operation.apply(member.side);
        boolean lost = timeline.chance(cluster.failureRate / 2);
        timeline.schedule(caller, latency(), lost ? this::fail : () -> result.complete(value));
      } else {
        timeline.schedule(caller, RETRY_MILLIS, this::attempt);
      }
    }

    private void fail() {
      result.fail("Registry: the call failed");
    }
  }

  private final class RemoteLeases implements Leases {

    /** A renewal overwrites the entry of any epoch. */
    @Override
    public Future<Void> renew(LeaseRecord record) {
      String key = record.mesh();
      return callOwner(
              key,
              side -> {
                side.leases.onWrite(
                    key, cluster.areConnected(side.ownerOf(key), side.backupOf(key)));
                side.leases.get(key).ifPresent(side.leases::remove);
                return side.leases.put(
                    new Side.Lease(record, cluster.wallClock() + record.lease().toMillis()));
              })
          .mapEmpty();
    }

    @Override
    public Future<Void> remove(LeaseRecord record) {
      return callOwner(record.mesh(), side -> side.leases.remove(new Side.Lease(record, 0)))
          .mapEmpty();
    }

    @Override
    public Future<Optional<Entry>> get(String mesh) {
      return callOwner(mesh, side -> side.leases.get(mesh).flatMap(this::unlessExpired));
    }

    private Optional<Entry> unlessExpired(Side.Lease lease) {
      long left = lease.expiresAt() - cluster.wallClock();
      return Optional.of(new Entry(lease.record(), Duration.ofMillis(left)))
          .filter(any -> left > 0);
    }

    @Override
    public Future<Void> onExpiry(Consumer<LeaseRecord> listener) {
      Context context = member.jvm.context();
      Consumer<LeaseRecord> onContext = record -> context.execute(() -> listener.accept(record));
      return callAll(side -> member.expiryListeners.add(onContext)).mapEmpty();
    }

    private <T> Future<T> callOwner(String key, Function<Side, T> operation) {
      return call(() -> !cluster.leasesHang && reachesOwnerOf(key), operation);
    }
  }

  private final class RemoteTable<R> implements Records<R> {
    private final Function<Side, Table<R>> table;

    private final Class<R> type;

    RemoteTable(Class<R> type, Function<Side, Table<R>> table) {
      this.type = type;
      this.table = table;
    }

    @Override
    public List<R> cached() {
      return table.apply(member.side).list();
    }

    @Override
    public Future<Boolean> claim(R record) {
      return write(record, Table::claim, false);
    }

    @Override
    public Future<Boolean> put(R record) {
      return write(record, Table::put, false);
    }

    @Override
    public Future<Boolean> remove(R record) {
      return write(record, Table::remove, true);
    }

    private Future<Boolean> write(R record, BiPredicate<Table<R>, R> change, boolean removes) {
      String key = table.apply(member.side).key.apply(record);
      boolean[] backedUp = {true};
      return call(
              () -> reachesOwnerOf(key),
              side -> {
                Member owner = side.ownerOf(key);
                backedUp[0] = cluster.areConnected(owner, side.backupOf(key));
                table.apply(side).onWrite(key, backedUp[0]);
                boolean changed = change.test(table.apply(side), record);
                side.members.stream()
                    .filter(other -> changed && cluster.areConnected(owner, other))
                    .flatMap(other -> other.entryListeners.stream())
                    .forEach(listener -> listener.accept(record, removes));
                return changed;
              })
          .compose(
              changed ->
                  backedUp[0] ? Future.succeededFuture(changed) : afterBackupTimeout(changed));
    }

    private Future<Boolean> afterBackupTimeout(boolean changed) {
      Promise<Boolean> late = Promise.promise();
      timeline.schedule(member.jvm.context(), BACKUP_TIMEOUT_MILLIS, () -> late.complete(changed));
      return late.future();
    }

    @Override
    public Registration watch(Consumer<R> onWritten, Consumer<R> onRemoved) {
      Context context = member.jvm.context();
      boolean[] open = {true};
      BiConsumer<Object, Boolean> listener =
          (record, removed) -> {
            if (type.isInstance(record)) {
              context.execute(
                  () -> {
                    if (open[0]) {
                      (removed ? onRemoved : onWritten).accept(type.cast(record));
                    }
                  });
            }
          };
      member.entryListeners.add(listener);
      return () -> open[0] = false;
    }

    @Override
    public Future<Optional<R>> get(String key) {
      return call(() -> reachesOwnerOf(key), side -> table.apply(side).get(key));
    }

    @Override
    public Future<List<R>> get(Set<String> keys) {
      return call(
          () -> keys.stream().allMatch(RegistryClient.this::reachesOwnerOf),
          side -> keys.stream().sorted().flatMap(k -> table.apply(side).get(k).stream()).toList());
    }

    @Override
    public Future<List<R>> list() {
      return callAll(side -> table.apply(side).list());
    }
  }
}
