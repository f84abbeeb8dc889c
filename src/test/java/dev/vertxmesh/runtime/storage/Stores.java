package dev.vertxmesh.runtime.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.MembershipChange;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.runtime.ManualScheduler;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The stores of the voters a, b and c, on time that is driven by hand. Each has a registry of its
 * own, so that only the replicas carry records between them.
 */
final class Stores extends ManualScheduler {

  static final Path DIRECTORY = Path.of("state");

  private static final List<String> VOTERS = List.of("a", "b", "c");

  private final Map<String, Node> listening = new HashMap<>();

  Node host(String name, ManualDisk disk) {
    return new Node(
        name, disk, ports -> new MeshStore(ports, Settings.defaults(), name, DIRECTORY));
  }

  Node application(String name) {
    return new Node(
        name, new ManualDisk(), ports -> MeshStore.inMemory(ports, Settings.defaults(), name));
  }

  /** Lets time pass until the future has completed. */
  <T> Future<T> await(Future<T> future) {
    run(0);
    for (int second = 0; second < 60 && !future.isComplete(); second++) {
      run(1);
    }
    assertThat(future.isComplete()).isTrue();
    return future;
  }

  <T> T result(Future<T> future) {
    assertThat(await(future).cause()).isNull();
    return future.result();
  }

  ErrorCode refusal(Future<?> future) {
    assertThat(await(future).failed()).isTrue();
    return ErrorCode.of(future.cause()).orElseThrow();
  }

  final class Node implements Transport, Endpoint, Members, JarCache {

    final FixedVoters quorum = new FixedVoters(VOTERS);
    final Table<MeshRecord> listings = new Table<>(MeshRecord::name);
    final Table<ControllerRecord> controllers = new Table<>(ControllerRecord::mesh);
    final List<Action> commands = new ArrayList<>();
    final ManualDisk disk;
    final MeshStore store;
    long reservedEpoch;
    boolean isCutOff;

    private final String name;
    private final Map<Action, Function<Object, Future<?>>> handlers = new EnumMap<>(Action.class);
    private String address = "";

    private Node(String name, ManualDisk disk, Function<MeshStore.Ports, MeshStore> create) {
      this.name = name;
      this.disk = disk;
      quorum.self = name;
      disk.onSubmitted = () -> execute(disk::work);
      store =
          create.apply(
              new MeshStore.Ports(
                  currentExecutor(),
                  Stores.this,
                  this,
                  quorum,
                  this,
                  listings,
                  controllers,
                  this::reserve,
                  disk,
                  this));
      store.start();
    }

    private Future<?> reserve(long epoch) {
      reservedEpoch = epoch;
      return Future.succeededFuture();
    }

    @Override
    public Future<Path> obtain(String jar, Path backup) {
      return Future.failedFuture(ErrorCode.NOT_FOUND.because("no host has " + jar));
    }

    @Override
    public void retain(Set<String> jars) {}

    /** Cuts the power of this host, and returns its next run. */
    Node restart() {
      isCutOff = true;
      store.stop();
      disk.cutPower();
      return host(name, disk);
    }

    @Override
    public <R> Future<R> ask(
        String target, Action action, Object message, Class<R> reply, Duration timeout) {
      Node other = listening.get(target);
      if (other == null || other.isCutOff || isCutOff) {
        return Future.failedFuture("no answer");
      }
      Object body = message instanceof EncodedMessage encoded ? encoded.message() : message;
      return delay(Duration.ZERO)
          .compose(arrived -> other.handlers.get(action).apply(body).map(reply::cast));
    }

    @Override
    public Future<Void> tell(String target, Action action, Object message, Duration timeout) {
      commands.add(action);
      return Future.succeededFuture();
    }

    @Override
    public Future<?> send(String target, Action action, Object body, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Consumer<EncodedMessage> topic(String target, Action action) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void publish(String target, Action action, EncodedMessage message) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<Boolean> isListed(String target) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Endpoint endpoint(String own, long maxBytes) {
      address = own;
      return this;
    }

    @Override
    public String address() {
      return address;
    }

    @Override
    public <T> Endpoint on(Action action, Class<T> type, Function<T, Future<?>> handler) {
      handlers.put(action, handler.compose(type::cast));
      return this;
    }

    @Override
    public Future<Void> open() {
      listening.put(address, this);
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> reopen() {
      return open();
    }

    @Override
    public Future<Void> close() {
      listening.remove(address, this);
      return Future.succeededFuture();
    }

    @Override
    public String localNode() {
      return name;
    }

    @Override
    public List<String> nodes() {
      return VOTERS;
    }

    @Override
    public boolean isPresent(String node) {
      return VOTERS.contains(node);
    }

    @Override
    public boolean hasData() {
      return true;
    }

    @Override
    public Registration watch(Handler<MembershipChange> handler) {
      return () -> {};
    }
  }

  /** A map of the registry that accepts every write, or none. */
  final class Table<R> implements Records<R> {

    boolean refusesWrites;

    private final Map<String, R> records = new TreeMap<>();
    private final Function<R, String> keyOf;
    private Consumer<R> onWritten = record -> {};
    private Consumer<R> onRemoved = record -> {};

    private Table(Function<R, String> keyOf) {
      this.keyOf = keyOf;
    }

    @Override
    public Future<Boolean> claim(R record) {
      return records.containsKey(keyOf.apply(record)) ? Future.succeededFuture(false) : put(record);
    }

    @Override
    public Future<Boolean> put(R record) {
      if (refusesWrites) {
        return Future.succeededFuture(false);
      }
      records.put(keyOf.apply(record), record);
      execute(() -> onWritten.accept(record));
      return Future.succeededFuture(true);
    }

    @Override
    public Future<Boolean> remove(R record) {
      records.remove(keyOf.apply(record));
      execute(() -> onRemoved.accept(record));
      return Future.succeededFuture(true);
    }

    @Override
    public Future<Optional<R>> get(String key) {
      return Future.succeededFuture(Optional.ofNullable(records.get(key)));
    }

    @Override
    public Future<List<R>> get(Set<String> keys) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<List<R>> list() {
      return Future.succeededFuture(cached());
    }

    @Override
    public List<R> cached() {
      return List.copyOf(records.values());
    }

    @Override
    public Registration watch(Consumer<R> written, Consumer<R> removed) {
      onWritten = written;
      onRemoved = removed;
      return () -> {};
    }
  }
}
