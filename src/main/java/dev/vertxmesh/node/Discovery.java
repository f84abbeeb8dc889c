package dev.vertxmesh.node;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.machine.Client;
import dev.vertxmesh.node.AddressBook.Entry;
import dev.vertxmesh.platform.MemberHints;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.registry.Membership;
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
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Lets the JVMs of an application find each other through its arbiter.
 *
 * <p>Three JVMs start at once, and know only their database. Each adds its address to a record
 * before it joins, by compare-and-set, so of any two the later one finds the earlier. Afterwards
 * each reads the record every 5 s, which lets Hazelcast merge clusters that have formed apart. The
 * session is its own, so that no failure here touches the quorum.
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
  private Optional<Long> warnedAt = Optional.empty();
  private List<Entry> reported = List.of();

  Discovery(Arbiter arbiter, String application) {
    session = arbiter.open(application + SUFFIX);
  }

  /**
   * Waits without a limit until the record has been read, and fails only if a person has to act.
   *
   * @return the name of the arbiter's server, if it has one
   */
  Future<Optional<String>> awaitArbiter() {
    Promise<Optional<String>> answered = Promise.promise();
    thread.execute(() -> tryArbiter(answered));
    return answered.future();
  }

  private void tryArbiter(Promise<Optional<String>> answered) {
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
    answered.complete(session instanceof Client client ? client.serverName() : Optional.empty());
  }

  /** The addresses of the other JVMs. */
  List<String> addresses() {
    return listed.stream().map(Entry::address).toList();
  }

  /** The hints for a member that is about to start. It is added to the record once it listens. */
  MemberHints hints(Config config, boolean secured) {
    String node = config.getMemberAttributeConfig().getAttribute(Membership.NODE_ATTRIBUTE);
    String cluster = config.getClusterName();
    return new MemberHints(
        address -> register(new Entry(node, address, cluster, secured, 0)), this::addresses);
  }

  /** Blocks. A member also joins again for a merge, and is listed by then. */
  private void register(Entry entry) {
    if (own.isEmpty()) {
      own = Optional.of(entry);
      try {
        update(read(), entries -> book.edit(entries, entry, Set.of(entry.node())));
      } catch (RuntimeException outage) {
        warn("this JVM has not published its address yet, and may start apart: {}", outage);
      }
    }
  }

  /** Runs the rounds until the member shuts down. */
  void follow(HazelcastInstance member, NetworkProblems problems) {
    member
        .getLifecycleService()
        .addLifecycleListener(
            event -> {
              if (event.getState() == LifecycleState.SHUTDOWN) {
                close();
              }
            });
    var unused =
        thread.scheduleWithFixedDelay(
            () -> runRound(member, problems), 0, ROUND.toMillis(), MILLISECONDS);
  }

  private void runRound(HazelcastInstance member, NetworkProblems problems) {
    try {
      Optional<String> version = read();
      // During a merge, a member does not even list itself.
      Set<String> nodes = new HashSet<>(Set.of(own.orElseThrow().node()));
      member
          .getCluster()
          .getMembers()
          .forEach(one -> nodes.add(one.getAttribute(Membership.NODE_ATTRIBUTE)));
      book.observe(listed, nodes);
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
    listed = stored.map(record -> AddressBook.parse(record.text())).orElse(List.of());
    return stored.map(Versioned::version);
  }

  private void update(Optional<String> known, Function<List<Entry>, Optional<List<Entry>>> edit) {
    Optional<String> version = known;
    for (int conflicts = 0; conflicts < MAX_CONFLICTS; conflicts++) {
      Optional<List<Entry>> next = edit.apply(listed);
      if (next.isEmpty()) {
        return;
      }
      if (await(session.compareAndSet(version, AddressBook.format(next.get()))).isPresent()) {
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
