package dev.vertxmesh.node;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.hazelcast.config.Config;
import com.hazelcast.config.TcpIpConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.node.AddressBook.Entry;
import dev.vertxmesh.platform.MemberDirectory;
import dev.vertxmesh.platform.MemberHints;
import dev.vertxmesh.platform.machine.Client;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Membership;
import dev.vertxmesh.runtime.JoinStatus;
import dev.vertxmesh.runtime.NetworkProblems;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Lets the JVMs of an application find each other through its arbiter.
 *
 * <p>Three JVMs start at once, and know only their database. Each adds its address to a record
 * before it joins, by compare-and-set, so of any two the later one finds the earlier. Afterwards
 * each reads the record every 5 s, which lets Hazelcast merge clusters that have formed apart. The
 * session is its own, so that no failure here touches the quorum. The record is the member's {@link
 * MemberDirectory}, by which it tells its own installation from others.
 */
final class Discovery {

  private static final Logger LOG = StderrLogging.logger(Discovery.class);

  /** The name of an application has no control character, so no other record has such a name. */
  private static final String SUFFIX = "\taddresses";

  private static final Duration ROUND = Duration.ofSeconds(5);
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);
  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(1);

  /** Longer than any arbiter of this library takes to fail a call. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  /** Each conflict is the write of another JVM, so that many can start at once. */
  private static final int MAX_CONFLICTS = 100;

  private final Arbiter.Session session;
  private final AddressBook book = new AddressBook();
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, "mesh-discovery"));

  /** The latest entries, which also serve while the arbiter is away. */
  private volatile List<Entry> listed = List.of();

  private volatile Optional<Entry> own = Optional.empty();
  private volatile Future<Void> registration = Future.succeededFuture();

  /** A reading that has been asked for, and has not begun. */
  private final AtomicReference<CompletableFuture<Void>> nextReading = new AtomicReference<>();

  private volatile Seniors seniors = new Seniors(List.of());
  private Optional<Long> warnedAt = Optional.empty();
  private List<Entry> reported = List.of();

  Discovery(Arbiter arbiter, String application) {
    session = arbiter.open(application + SUFFIX);
  }

  /**
   * Waits without a limit until the record has been read, and fails only if a person has to act.
   *
   * @return the names of the arbiter's servers
   */
  Future<List<String>> awaitArbiter() {
    Promise<List<String>> answered = Promise.promise();
    thread.execute(() -> tryArbiter(answered));
    return answered.future();
  }

  private void tryArbiter(Promise<List<String>> answered) {
    try {
      read();
    } catch (ArbiterConfigurationException wrong) {
      answered.fail(wrong);
      return;
    } catch (RuntimeException outage) {
      warn("this JVM waits for its arbiter, through which it finds its cluster: {}", outage);
      var unused = thread.schedule(() -> tryArbiter(answered), RETRY.toMillis(), MILLISECONDS);
      return;
    }
    warnedAt = Optional.empty();
    answered.complete(session instanceof Client client ? client.serverNames() : List.of());
  }

  /** The addresses of the other JVMs. */
  List<String> addresses() {
    return listed.stream().map(Entry::address).toList();
  }

  /** The hints for a member that is about to start. It is added to the record once it listens. */
  MemberHints hints(Config config, boolean secured) {
    String node = config.getMemberAttributeConfig().getAttribute(Membership.NODE_ATTRIBUTE);
    String cluster = config.getClusterName();
    return new MemberHints(List::of, Optional.of(new Directory(node, cluster, secured)));
  }

  /** Fails if the arbiter has refused the entry of this JVM, and a person has to act. */
  Future<Void> registration() {
    return registration;
  }

  /** The record, as the member sees it. */
  private final class Directory implements MemberDirectory {

    private final String node;
    private final String cluster;
    private final boolean secured;

    Directory(String node, String cluster, boolean secured) {
      this.node = node;
      this.cluster = cluster;
      this.secured = secured;
    }

    @Override
    public String id() {
      return node;
    }

    /** A member also joins again for a merge, and is listed by then. */
    @Override
    public void register(String address) {
      if (own.isEmpty()) {
        Entry entry = new Entry(node, address, cluster, secured, 0);
        CompletableFuture.runAsync(() -> publish(entry), thread).join();
      }
    }

    /** Those who ask before a reading begins share it, so an outage builds no queue. */
    @Override
    public CompletableFuture<Void> refresh() {
      CompletableFuture<Void> reading = new CompletableFuture<>();
      CompletableFuture<Void> waiting = nextReading.compareAndExchange(null, reading);
      if (waiting != null) {
        return waiting;
      }
      Runnable begin =
          () -> {
            nextReading.set(null);
            read();
          };
      var unused =
          CompletableFuture.completedFuture(null)
              .thenRunAsync(begin, thread)
              .whenComplete((done, outage) -> reading.complete(null));
      return reading;
    }

    @Override
    public boolean lists(String id) {
      return listed.stream().anyMatch(entry -> entry.node().equals(id));
    }

    @Override
    public List<String> addresses() {
      return Discovery.this.addresses();
    }
  }

  private void publish(Entry entry) {
    own = Optional.of(entry);
    try {
      update(read(), entries -> book.edit(entries, entry, Set.of(entry.node())));
    } catch (ArbiterConfigurationException wrong) {
      registration = Future.failedFuture(wrong);
    } catch (RuntimeException outage) {
      warn("this JVM starts apart, and joins the others once its arbiter answers: {}", outage);
    }
    seniors = new Seniors(listed.stream().filter(one -> !one.node().equals(entry.node())).toList());
  }

  /** Runs the rounds until the member shuts down. */
  void follow(HazelcastInstance member, NetworkProblems problems, JoinStatus status) {
    member
        .getLifecycleService()
        .addLifecycleListener(
            event -> {
              if (event.getState() == LifecycleState.SHUTDOWN) {
                close();
              }
            });
    review(member, status);
    var unused =
        thread.scheduleWithFixedDelay(
            () -> runRound(member, problems, status), 0, ROUND.toMillis(), MILLISECONDS);
  }

  private Set<String> nodesOf(HazelcastInstance member) {
    // During a merge, a member does not even list itself.
    Set<String> nodes = new HashSet<>(Set.of(own.orElseThrow().node()));
    member
        .getCluster()
        .getMembers()
        .forEach(one -> nodes.add(one.getAttribute(Membership.NODE_ATTRIBUTE)));
    return nodes;
  }

  private void review(HazelcastInstance member, JoinStatus status) {
    List<Entry> running = listed.stream().filter(entry -> !book.isAbandoned(entry)).toList();
    List<String> awaited = seniors.awaited(running, nodesOf(member));
    TcpIpConfig tcp = member.getConfig().getNetworkConfig().getJoin().getTcpIpConfig();
    boolean namesOthers = !tcp.isEnabled() || !tcp.getMembers().isEmpty();
    status.set(awaited, namesOthers || !book.unreachable().isEmpty());
  }

  private void runRound(HazelcastInstance member, NetworkProblems problems, JoinStatus status) {
    try {
      Optional<String> version = read();
      Set<String> nodes = nodesOf(member);
      book.observe(listed, nodes);
      review(member, status);
      List<Entry> apart = book.unreachable();
      reported.stream()
          .map(Entry::node)
          .filter(node -> apart.stream().noneMatch(other -> other.node().equals(node)))
          .forEach(node -> problems.clear(node + SUFFIX));
      apart.forEach(other -> problems.report(other.node() + SUFFIX, describe(other)));
      reported = apart;
      update(version, entries -> book.edit(entries, own.orElseThrow(), nodes));
      warnedAt = Optional.empty();
    } catch (RuntimeException outage) {
      if (!thread.isShutdown()) {
        warn("this JVM keeps the addresses that it knows until its arbiter answers: {}", outage);
      }
    }
  }

  private String describe(Entry other) {
    Entry self = own.orElseThrow();
    String remedy;
    if (other.secured() != self.secured()) {
      remedy =
          "%s has no keys: give both the same (%s)"
              .formatted(self.secured() ? "That JVM" : "This JVM", MeshSettings.CLUSTER_KEYS);
    } else if (!other.cluster().equals(self.cluster())) {
      remedy =
          "Its cluster is called '%s', and this one '%s': give both the same name"
              .formatted(other.cluster(), self.cluster());
    } else {
      remedy =
          ("Open both ports in the firewall, and give both JVMs the same keys. If an address is"
                  + " wrong, set %s in its JVM, or behind NAT %s")
              .formatted(MeshSettings.CLUSTER_INTERFACE, MeshSettings.CLUSTER_PUBLIC_ADDRESS);
    }
    return "the JVM at %s shares the arbiter, but not the cluster: this JVM, at %s, cannot reach it. %s"
        .formatted(other.address(), self.address(), remedy);
  }

  /** Returns the version of the record. */
  private Optional<String> read() {
    Optional<Versioned> stored = await(session.read());
    onRecord(stored.map(record -> AddressBook.parse(record.text())).orElse(List.of()));
    return stored.map(Versioned::version);
  }

  private void onRecord(List<Entry> entries) {
    own.ifPresent(self -> book.onRecord(entries, self.node()));
    listed = entries;
  }

  private void update(Optional<String> known, Function<List<Entry>, Optional<List<Entry>>> edit) {
    Optional<String> version = known;
    for (int conflicts = 0; conflicts < MAX_CONFLICTS; conflicts++) {
      Optional<List<Entry>> next = edit.apply(listed);
      if (next.isEmpty()) {
        return;
      }
      if (await(session.compareAndSet(version, AddressBook.format(next.get()))).isPresent()) {
        onRecord(next.get());
        book.onWritten(next.get(), own.orElseThrow().node());
        return;
      }
      version = read();
    }
  }

  private static <T> T await(Future<T> call) {
    try {
      return call.toCompletionStage()
          .toCompletableFuture()
          .orTimeout(CALL_TIMEOUT.toMillis(), MILLISECONDS)
          .join();
    } catch (CompletionException failed) {
      throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
    }
  }

  private void warn(String format, RuntimeException failure) {
    long now = System.nanoTime();
    if (warnedAt.isEmpty() || now - warnedAt.get() >= WARNING_INTERVAL.toNanos()) {
      warnedAt = Optional.of(now);
      LOG.warn(format, ReplyFailures.describe(failure));
    }
  }

  /** Removes the entry of this JVM, which otherwise expires, and closes the session. Blocks. */
  void close() {
    CompletableFuture<Void> left;
    synchronized (thread) {
      if (thread.isShutdown()) {
        return;
      }
      left = CompletableFuture.runAsync(() -> own.ifPresent(this::withdraw), thread);
      thread.shutdown();
    }
    awaitBriefly(left);
    awaitBriefly(session.close().toCompletionStage().toCompletableFuture());
  }

  private static void awaitBriefly(CompletableFuture<Void> step) {
    step.exceptionally(outage -> null)
        .completeOnTimeout(null, LEAVE_TIMEOUT.toMillis(), MILLISECONDS)
        .join();
  }

  private void withdraw(Entry self) {
    update(
        read(),
        entries -> {
          List<Entry> others =
              entries.stream().filter(entry -> !entry.node().equals(self.node())).toList();
          return others.size() < entries.size() ? Optional.of(others) : Optional.empty();
        });
  }
}
