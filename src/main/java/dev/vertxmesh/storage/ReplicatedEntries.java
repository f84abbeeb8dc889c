package dev.vertxmesh.storage;

import dev.vertxmesh.compat.Releases;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.storage.Round.Answer;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * This JVM's replica of the fenced entries. Opening and writing are the same round: a majority
 * merges the entry, and answers with the result. Two majorities overlap, so either the successor
 * reads a write, or its writer learns of the successor's fence.
 */
final class ReplicatedEntries implements FencedEntries {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** How long an opening waits for all replicas before a majority suffices. */
  private static final Duration GRACE = Duration.ofMillis(500);

  private final Executor loop;
  private final Transport transport;
  private final Round.Hosts hosts;
  private final Quorum quorum;
  private final Map<String, FencedEntry> entries = new ConcurrentHashMap<>();

  /** The JVMs of release 0.6. They keep no entries, and must not keep a job from running. */
  private final Set<String> older = new HashSet<>();

  ReplicatedEntries(Executor loop, Transport transport, Round.Hosts hosts) {
    this.loop = loop;
    this.transport = transport;
    this.hosts = hosts;
    this.quorum = hosts.quorum();
  }

  @Override
  public Future<Opened> open(String name, long token) {
    FencedEntry fence = FencedEntry.fence(name, token);
    return onLoop(
        () ->
            storeHere(fence)
                .compose(stored -> replicate(fence, GRACE))
                .map(
                    holders -> {
                      FencedEntry latest = requireUnfenced(fence);
                      return new Opened(
                          latest.text(),
                          isComplete(latest, holders),
                          isHandedOver(latest, holders));
                    }));
  }

  @Override
  public Future<Void> write(String name, long token, String text) {
    return onLoop(
        () -> {
          List<String> nodes =
              Stream.concat(Stream.of(hosts.localNode()), quorum.voters().stream())
                  .distinct()
                  .toList();
          long sequence = entries.get(name).sequence() + 1;
          FencedEntry entry = new FencedEntry(name, token, token, sequence, text, nodes);
          return storeHere(entry)
              .compose(
                  stored -> {
                    // Beside an arbiter, the replicas are a backup, and would wait for any lost
                    // JVM.
                    Future<Set<String>> copied = replicate(entry, Duration.ZERO);
                    return arbiterDecidesAlone() ? Future.succeededFuture() : copied;
                  })
              .map(confirmed -> requireUnfenced(entry))
              .mapEmpty();
        });
  }

  @Override
  public Optional<FencedEntry> known(String name) {
    return Stream.concat(
            Stream.ofNullable(entries.get(name)),
            arbiter().flatMap(record -> record.known(name)).stream())
        .reduce(FencedEntry::merge);
  }

  List<FencedEntry> all() {
    return List.copyOf(entries.values());
  }

  FencedEntry learn(FencedEntry entry) {
    return entries.merge(entry.name(), entry, FencedEntry::merge);
  }

  Future<Answer> onStore(FencedEntry entry) {
    return Future.succeededFuture(answer(List.of(learn(entry))));
  }

  private Answer answer(List<FencedEntry> merged) {
    return new Answer(quorum.roster(), List.of(), List.of(), Optional.empty(), merged);
  }

  private Optional<ArbitratedEntries> arbiter() {
    return quorum.durableEntries().map(ArbitratedEntries::new);
  }

  private boolean arbiterDecidesAlone() {
    return quorum.durableEntries().filter(DurableEntries::decidesAlone).isPresent();
  }

  /** Stores the entry in this replica, and in the arbiter if there is one. */
  private Future<FencedEntry> storeHere(FencedEntry entry) {
    learn(entry);
    return arbiter()
        .map(record -> record.merge(entry).map(this::learn))
        .orElseGet(() -> Future.succeededFuture(entry));
  }

  private FencedEntry requireUnfenced(FencedEntry sent) {
    FencedEntry latest = entries.get(sent.name());
    if (latest.fence() > sent.fence()) {
      throw ErrorCode.STALE_EPOCH.because("an instance with a higher token has started");
    }
    return latest;
  }

  /** Stores the entry on a majority, and returns the nodes that hold it. */
  private Future<Set<String>> replicate(FencedEntry entry, Duration grace) {
    older.retainAll(quorum.replicas());
    Set<String> holders = new HashSet<>();
    Function<String, Future<Answer>> ask =
        node ->
            ask(node, entry)
                .map(
                    answer -> {
                      for (FencedEntry merged : answer.entries()) {
                        learn(merged);
                        holders.add(node);
                      }
                      return answer;
                    });
    return Round.run(hosts, new Round.Request("it was not stored", TIMEOUT, grace, ask))
        .map(holders);
  }

  private Future<Answer> ask(String node, FencedEntry entry) {
    if (node.equals(hosts.localNode())) {
      return onStore(entry);
    }
    if (older.contains(node)) {
      return Future.succeededFuture(answer(List.of()));
    }
    return transport
        .ask(Addresses.applicationStore(node), Action.STORE_ENTRY, entry, Answer.class, TIMEOUT)
        .recover(
            failure -> {
              if (!Releases.isTooNew(failure)) {
                return Future.failedFuture(failure);
              }
              older.add(node);
              return ask(node, entry);
            });
  }

  /**
   * Whether no later text can have been confirmed. Majorities need not overlap if voters were
   * declared dead, or if some of them keep no entries.
   */
  private boolean isComplete(FencedEntry entry, Set<String> holders) {
    if (arbiterDecidesAlone()
        && arbiter()
            .flatMap(record -> record.known(entry.name()))
            .filter(durable -> !durable.text().isEmpty())
            .isPresent()) {
      return true;
    }
    List<String> nodes = entry.nodes();
    long crashed =
        nodes.stream().filter(node -> quorum.isDead(node) && !quorum.hasStopped(node)).count();
    return nodes.stream().noneMatch(quorum::isForgotten)
        && crashed * 2 <= nodes.size()
        && (older.isEmpty() || nodes.stream().limit(1).allMatch(holders::contains));
  }

  private boolean isHandedOver(FencedEntry entry, Set<String> holders) {
    return entry.nodes().stream()
        .limit(1)
        .filter(writer -> !writer.equals(hosts.localNode()))
        .anyMatch(writer -> holders.contains(writer) || quorum.hasStopped(writer));
  }

  private <T> Future<T> onLoop(Supplier<Future<T>> task) {
    return MeshStore.onLoop(loop, hosts.scheduler(), task);
  }
}
