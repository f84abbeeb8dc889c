package dev.vertxmesh.simulation;

import dev.vertxmesh.controller.SimulatedControllers;
import dev.vertxmesh.controller.SimulatedControllers.Saved;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The registry as one member calls it. A call takes time and can fail, before or after it takes
 * effect. It waits while a member that it needs is unreachable but not yet removed.
 */
final class RegistryClient implements SimulatedControllers.Storage {

  private static final long RETRY_MILLIS = 250;

  private final Timeline timeline;
  private final Cluster cluster;
  private final Member member;

  RegistryClient(Timeline timeline, Cluster cluster, Member member) {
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
    return new RemoteTable<>(side -> side.hosts, (side, removed) -> {});
  }

  @Override
  public Records<ProcRecord> procs() {
    return new RemoteTable<>(side -> side.procs, (side, removed) -> {});
  }

  @Override
  public Records<MeshRecord> meshes() {
    return new RemoteTable<>(side -> side.meshes, (side, removed) -> {});
  }

  @Override
  public Records<Saved> saved() {
    return new RemoteTable<>(side -> side.saved, Side::bury) {
      @Override
      public Future<Boolean> put(Saved record) {
        return callAll(side -> !side.isBuried(record) && side.saved.put(record));
      }
    };
  }

  @Override
  public Future<Long> nextEpoch() {
    return callAll(side -> side.nextEpoch(timeline.now()));
  }

  @Override
  public <T> Future<T> askController(String mesh, Duration patience, Supplier<Future<T>> ask) {
    long end = timeline.now() + patience.toMillis();
    return meshes()
        .get(mesh)
        .map(found -> found.orElseThrow(() -> ErrorCode.NOT_FOUND.because("no mesh " + mesh)))
        .compose(
            record ->
                member.isPresent(record.node())
                    ? whilePresent(record.node(), ask.get())
                        .recover(
                            failure ->
                                hasMoved(failure)
                                    ? askAgain(mesh, end, ask, failure)
                                    : Future.failedFuture(failure))
                    : askAgain(mesh, end, ask, ErrorCode.UNAVAILABLE.because("no failover yet")));
  }

  private static boolean hasMoved(Throwable failure) {
    return EventBusClient.isNobodyThere(failure)
        || ErrorCode.of(failure).equals(Optional.of(ErrorCode.STALE_EPOCH));
  }

  private <T> Future<T> askAgain(String mesh, long end, Supplier<Future<T>> ask, Throwable last) {
    if (timeline.now() + RETRY_MILLIS > end) {
      return Future.failedFuture(last);
    }
    Promise<Void> later = Promise.promise();
    member.jvm.after(Duration.ofMillis(RETRY_MILLIS), later::complete);
    return later
        .future()
        .compose(due -> askController(mesh, Duration.ofMillis(end - timeline.now()), ask));
  }

  private <T> Future<T> whilePresent(String node, Future<T> answer) {
    Promise<T> result = Promise.promise();
    Registration watch =
        member.watch(
            change -> {
              if (!member.isPresent(node)) {
                result.tryFail(ErrorCode.UNAVAILABLE.because("the controller's node has left"));
              }
            });
    answer.onComplete(result::tryComplete, result::tryFail);
    return result.future().onComplete(done -> watch.close());
  }

  /** A call that needs every member: a listing, or a write with its backups. */
  private <T> Future<T> callAll(Function<Side, T> operation) {
    return call(() -> cluster.reachesItsSide(member), operation);
  }

  private boolean reachesOwnerOf(String key) {
    List<Member> members = member.side.members;
    Member owner = members.get(Math.floorMod(key.hashCode(), members.size()));
    return member.isUpToDate() && cluster.areConnected(member, owner);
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

  private class RemoteTable<R> implements Records<R> {
    private final Function<Side, Table<R>> table;
    private final BiConsumer<Side, R> onRemoved;

    RemoteTable(Function<Side, Table<R>> table, BiConsumer<Side, R> onRemoved) {
      this.table = table;
      this.onRemoved = onRemoved;
    }

    @Override
    public Future<Boolean> claim(R record) {
      return callAll(side -> table.apply(side).claim(record));
    }

    @Override
    public Future<Boolean> put(R record) {
      return callAll(side -> table.apply(side).put(record));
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

    @Override
    public Future<Boolean> remove(R record) {
      return callAll(
          side -> {
            boolean removed = table.apply(side).remove(record);
            if (removed) {
              onRemoved.accept(side, record);
            }
            return removed;
          });
    }
  }
}
