package dev.vertxmesh.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.agent.Scheduler;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.EventBusClient.EncodedMessage;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.quorum.VoterStore.Stored;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Hosts that run only {@link VotingQuorum}, on virtual time. Unlike Hazelcast's, their views of the
 * membership need not agree. Fails as soon as a host with quorum is reported as fenced.
 */
final class SimulatedHosts {

  static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final long MEMBER_TIMEOUT_MILLIS = 20_000;

  final Random random;
  private final Settings settings;
  private final Map<String, Host> hosts = new TreeMap<>();
  private final Map<String, Stored> disks = new HashMap<>();
  private final Map<String, Host> addresses = new HashMap<>();
  private final Map<List<String>, Block> blocks = new HashMap<>();
  private final Set<Long> pending = new HashSet<>();
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::due).thenComparingLong(Task::id));
  private long now;
  private long ids;
  boolean oneMachine;
  int maxDelayMillis = 20;

  /** What a firewall does to the packets in one direction. */
  enum Block {
    DROP,
    REJECT,
    /** Drops heartbeats, but lets Hazelcast through. */
    EVENT_BUS
  }

  private record Task(long due, long id, Host host, Runnable work) {}

  SimulatedHosts(long seed, int initialHosts) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    settings =
        Settings.of(
            SettingsLayer.commandLine(
                Map.of(MeshSettings.QUORUM_INITIAL_HOSTS.name(), String.valueOf(initialHosts))));
  }

  /** Starts or restarts hosts, one after the other. */
  SimulatedHosts start(String... names) {
    for (String name : names) {
      Optional.ofNullable(hosts.get(name)).ifPresent(Host::powerOff);
      Host host = new Host(name);
      hosts.put(name, host);
      running().forEach(Host::updateMembers);
      host.quorum.start();
      run(1);
    }
    return this;
  }

  Host host(String name) {
    return hosts.get(name);
  }

  List<Host> running() {
    return hosts.values().stream().filter(host -> host.alive).toList();
  }

  List<String> withQuorum() {
    return running().stream().filter(host -> host.quorum.holds()).map(host -> host.name).toList();
  }

  Map<String, Stored> disks() {
    return disks;
  }

  void block(String from, String to, Block block) {
    blocks.put(List.of(from, to), block);
  }

  /** Separates {@code side} from all other hosts. */
  void partition(Block block, String... side) {
    for (String inside : side) {
      for (String outside : hosts.keySet()) {
        if (!List.of(side).contains(outside)) {
          block(inside, outside, block);
          block(outside, inside, block);
        }
      }
    }
  }

  void heal() {
    blocks.clear();
  }

  void run(double seconds) {
    long end = now + (long) (seconds * 1000);
    while (!tasks.isEmpty() && tasks.peek().due() <= end) {
      Task task = tasks.remove();
      now = task.due();
      if (task.host().isFrozen()) {
        tasks.add(new Task(task.host().frozenUntil, task.id(), task.host(), task.work()));
      } else if (pending.remove(task.id()) && task.host().alive) {
        task.work().run();
      }
    }
    now = end;
  }

  /** One run of a host, and its ports. */
  final class Host implements Scheduler, Transport, VoterStore {

    final String name;
    final String node;
    final VotingQuorum quorum;
    private final Map<Host, Long> heard = new HashMap<>();
    private List<String> members = List.of();
    private Function<Object, Future<?>> handler;
    private Duration deadline = Duration.ZERO;
    private Duration quorumSince = Duration.ZERO;
    private long frozenUntil;
    private boolean alive = true;
    private boolean leaving;
    boolean diskFull;

    /** How often it has gained quorum; its procs with fast failover were killed in between. */
    int terms;

    Host(String name) {
      this.name = name;
      this.node = name + "-" + ++ids;
      String seat = restored().map(stored -> stored.host().seat()).orElse(node);
      Voter self =
          new Voter(seat, name, node, name, "", TIMEOUT.toMillis(), Instant.ofEpochMilli(now));
      quorum = new VotingQuorum(self, this, this, () -> members, this, settings);
      quorum.onExtended(this::onExtended);
      quorum.watch(this::checkFenced);
      watchMembers();
    }

    void powerOff() {
      alive = false;
    }

    void shutDown() {
      execute(
          () -> {
            leaving = true;
            quorum.leave().onComplete(left -> powerOff());
          });
    }

    void freeze(int seconds) {
      frozenUntil = Math.max(frozenUntil, now + seconds * 1000L);
    }

    private boolean isFrozen() {
      return now < frozenUntil;
    }

    private void onExtended() {
      Duration next = quorum.lease(List::of).deadline();
      if (deadline.compareTo(now()) <= 0 && next.compareTo(now()) > 0) {
        quorumSince = now();
        terms++;
      }
      deadline = next;
    }

    private void checkFenced() {
      for (Host other : running()) {
        boolean hasProcs = !other.leaving && other.deadline.compareTo(now()) > 0;
        if (hasProcs && quorum.fencedFor(other.node).isPresent()) {
          assertThat(other.quorumSince)
              .as("%s reports %s as fenced at %s", node, other.node, now())
              .isGreaterThanOrEqualTo(quorum.lease(List::of).deadline().minus(TIMEOUT));
        }
      }
    }

    private void watchMembers() {
      after(
          Duration.ofSeconds(1),
          () -> {
            updateMembers();
            checkFenced();
            watchMembers();
          });
    }

    private void updateMembers() {
      if (isFrozen()) {
        return;
      }
      heard.replaceAll((other, time) -> Math.max(time, frozenUntil));
      running().stream()
          .filter(other -> !other.isFrozen())
          .filter(other -> other.blockTo(this).filter(block -> block != Block.EVENT_BUS).isEmpty())
          .forEach(other -> heard.put(other, now));
      heard.values().removeIf(time -> now - time > MEMBER_TIMEOUT_MILLIS);
      heard.keySet().removeIf(this::isRefusedBy);
      List<String> current = heard.keySet().stream().map(other -> other.node).sorted().toList();
      if (!current.equals(members)) {
        members = current;
        execute(() -> quorum.onMembership(false));
      }
    }

    private boolean isRefusedBy(Host other) {
      boolean isPortClosed = oneMachine || other.leaving || host(other.name) != other;
      return blockTo(other).map(Block.REJECT::equals).orElse(!other.alive && isPortClosed);
    }

    private Optional<Block> blockTo(Host other) {
      return Optional.ofNullable(blocks.get(List.of(name, other.name)));
    }

    private Duration delay() {
      return Duration.ofMillis(1 + random.nextInt(maxDelayMillis));
    }

    private void deliver(Host receiver, Runnable receipt) {
      if (receiver != null && blockTo(receiver).isEmpty()) {
        receiver.after(delay(), receipt);
      }
    }

    @Override
    public Duration now() {
      return Duration.ofMillis(now);
    }

    @Override
    public long after(Duration delay, Runnable task) {
      pending.add(++ids);
      tasks.add(new Task(now + delay.toMillis(), ids, this, task));
      return ids;
    }

    @Override
    public void cancel(long timer) {
      pending.remove(timer);
    }

    @Override
    public void execute(Runnable task) {
      after(Duration.ZERO, task);
    }

    @Override
    public Optional<Stored> restored() {
      return Optional.ofNullable(disks.get(name));
    }

    @Override
    public Future<Void> save(Stored stored) {
      if (diskFull) {
        return Future.failedFuture("No space left on device");
      }
      Promise<Void> written = Promise.promise();
      after(
          delay(),
          () -> {
            disks.put(name, stored);
            written.complete();
          });
      return written.future();
    }

    @Override
    public Future<Boolean> hasReleasedLock(Voter other) {
      return Future.succeededFuture(
          oneMachine && running().stream().noneMatch(host -> host.node.equals(other.node())));
    }

    @Override
    public <R> Future<R> ask(
        String address, Action action, Object message, Class<R> reply, Duration timeout) {
      Promise<R> answer = Promise.promise();
      Host receiver = addresses.get(address);
      long due = now + timeout.toMillis();
      deliver(
          receiver,
          () ->
              Future.succeededFuture(message)
                  .compose(request -> receiver.handler.apply(request).map(reply::cast))
                  .onSuccess(
                      body -> {
                        if (now < due) {
                          receiver.deliver(this, () -> answer.complete(body));
                        }
                      }));
      return answer.future();
    }

    @Override
    public Endpoint endpoint(String address, long maxBytes) {
      return new Endpoint() {
        @Override
        public String address() {
          return address;
        }

        @Override
        public <T> Endpoint on(Action action, Class<T> type, Function<T, Future<?>> onRequest) {
          handler = onRequest.compose(type::cast);
          return this;
        }

        @Override
        public Future<Void> open() {
          addresses.put(address, Host.this);
          return Future.succeededFuture();
        }

        @Override
        public Future<Void> reopen() {
          return open();
        }

        @Override
        public Future<Void> close() {
          addresses.remove(address);
          return Future.succeededFuture();
        }
      };
    }

    @Override
    public Executor here() {
      return this::execute;
    }

    @Override
    public Runnable every(Duration interval, Runnable task) {
      throw new UnsupportedOperationException();
    }

    @Override
    public double jitter() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<Void> tell(String address, Action action, Object message, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<?> send(String address, Action action, Object body, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Consumer<EncodedMessage> topic(String address, Action action) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<Boolean> isListed(String address) {
      throw new UnsupportedOperationException();
    }
  }
}
