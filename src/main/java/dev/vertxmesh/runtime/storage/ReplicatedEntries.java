package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.JobState;
import dev.vertxmesh.registry.StoreQuorum;
import dev.vertxmesh.registry.StoredStop;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.runtime.storage.Round.Answer;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This JVM's replica of the fenced entries. Opening and writing are the same round: a majority
 * merges the entry, and answers with the result. Two majorities overlap, so either the successor
 * reads a write, or its writer learns of the successor's fence.
 */
final class ReplicatedEntries implements FencedEntries {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** How long an opening waits for all replicas before a majority suffices. */
  private static final Duration GRACE = Duration.ofMillis(500);

  private static final Logger LOG = LoggerFactory.getLogger(ReplicatedEntries.class);

  /** A week after the day on which a job has last stored its state. */
  private static final Duration EXPIRY = Duration.ofDays(8);

  private static final Duration EXPIRY_INTERVAL = Duration.ofMinutes(10);

  /** How many unused entries a full record loses at a time, before they have expired. */
  private static final int EVICTIONS = 500;

  private final Executor loop;
  private final Transport transport;
  private final Round.Hosts hosts;
  private final StoreQuorum quorum;
  private final Map<String, FencedEntry> entries = new ConcurrentHashMap<>();

  /** The names that this JVM and a separate cluster have both written, in an unknown order. */
  private final Set<String> contested = new HashSet<>();

  /** The entries that had expired at the last check. Their meshes may have been about to start. */
  private Set<FencedEntry> expired = Set.of();

  private Duration expiryDue;
  private boolean isFull;

  ReplicatedEntries(Executor loop, Transport transport, Round.Hosts hosts) {
    this.loop = loop;
    this.transport = transport;
    this.hosts = hosts;
    this.quorum = hosts.quorum();
    this.expiryDue = hosts.scheduler().now().plus(EXPIRY_INTERVAL);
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
                          latest.text(), isComplete(latest), isHandedOver(latest, holders));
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
          long sequence = learn(FencedEntry.fence(name, 0)).sequence() + 1;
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
            arbiter().flatMap(record -> record.get(name)).stream())
        .reduce(FencedEntry::merge);
  }

  @Override
  public Set<String> recorded() {
    return arbiter().map(ArbitratedEntries::names).orElse(Set.of());
  }

  @Override
  public Future<Void> remove(FencedEntry last) {
    return onLoop(
        () -> {
          FencedEntry tombstone = last.tombstone();
          learn(tombstone);
          Future<Set<String>> copied = replicate(tombstone, Duration.ZERO);
          return (quorum.durableEntries().isPresent() ? unrecord(List.of(last)) : copied)
              .mapEmpty();
        });
  }

  // Unused entries

  @Override
  public void retain(Set<String> offered) {
    loop.execute(
        () -> {
          if (isFull) {
            isFull = false;
            evict(offered);
          }
          if (hosts.scheduler().now().compareTo(expiryDue) >= 0) {
            expiryDue = hosts.scheduler().now().plus(EXPIRY_INTERVAL);
            expire(offered);
          }
        });
  }

  private void expire(Set<String> offered) {
    Instant limit = Instant.ofEpochMilli(hosts.scheduler().epochMillis()).minus(EXPIRY);
    List<FencedEntry> old =
        unused(offered).filter(entry -> lastUse(entry).isBefore(limit)).toList();
    forget(old.stream().filter(expired::contains).toList());
    expired = Set.copyOf(old);
    quorum.durableEntries().ifPresent(record -> expireStops(record, offered, limit));
  }

  private static void expireStops(DurableEntries record, Set<String> offered, Instant limit) {
    Set<Map.Entry<String, String>> old = StoredStop.expired(record.known(), offered, limit);
    if (!old.isEmpty()) {
      record
          .edit(texts -> texts.entrySet().removeAll(old))
          .onFailure(failure -> LOG.debug("unused stops stay in the arbiter's record", failure));
    }
  }

  private void evict(Set<String> offered) {
    Set<String> recorded = recorded();
    forget(
        unused(offered)
            .filter(entry -> recorded.contains(entry.name()))
            .map(entry -> Map.entry(entry, lastUse(entry)))
            .sorted(Map.Entry.comparingByValue())
            .limit(EVICTIONS)
            .map(Map.Entry::getKey)
            .toList());
  }

  private Stream<FencedEntry> unused(Set<String> offered) {
    return Stream.concat(entries.keySet().stream(), recorded().stream())
        .distinct()
        .sorted()
        .filter(name -> !offered.contains(name))
        .flatMap(name -> known(name).stream());
  }

  /** An entry of release 0.7 has no time, but a running job never falls far behind its next one. */
  private static Instant lastUse(FencedEntry entry) {
    return entry.text().isEmpty()
        ? Instant.MIN
        : JobState.read(entry.text())
            .flatMap(
                state ->
                    state
                        .written()
                        .or(() -> state.paused() ? Optional.empty() : Optional.of(state.next())))
            .orElse(Instant.MAX);
  }

  private void forget(List<FencedEntry> unused) {
    unused.forEach(entry -> entries.remove(entry.name()));
    contested.retainAll(entries.keySet());
    Set<String> recorded = recorded();
    unrecord(unused.stream().filter(entry -> recorded.contains(entry.name())).toList())
        .onFailure(failure -> LOG.debug("unused entries stay in the arbiter's record", failure));
  }

  /** Removes entries from the arbiter's record, unless they were opened again. */
  private Future<?> unrecord(List<FencedEntry> unused) {
    if (unused.isEmpty()) {
      return Future.succeededFuture();
    }
    return quorum
        .durableEntries()
        .orElseThrow()
        .edit(
            texts -> {
              ArbitratedEntries record = new ArbitratedEntries(texts);
              for (FencedEntry entry : unused) {
                if (record
                    .get(entry.name())
                    .filter(now -> now.fence() <= entry.fence())
                    .isPresent()) {
                  record.remove(entry.name());
                }
              }
              return null;
            });
  }

  // Replication

  /**
   * Leaves out those that have expired, or the replicas would keep restoring them to each other.
   */
  List<FencedEntry> all() {
    return entries.values().stream().filter(entry -> !expired.contains(entry)).toList();
  }

  FencedEntry learn(FencedEntry entry) {
    return entries.merge(entry.name(), entry, this::merge);
  }

  private FencedEntry merge(FencedEntry known, FencedEntry other) {
    FencedEntry merged = known.merge(other);
    if (known.nodes().indexOf(hosts.localNode()) == 0
        && !other.nodes().isEmpty()
        && Collections.disjoint(known.nodes(), other.nodes())) {
      contested.add(merged.name());
    } else if (!merged.text().equals(known.text())) {
      contested.remove(merged.name());
    }
    return merged;
  }

  Future<Answer> onStore(FencedEntry entry) {
    return Future.succeededFuture(answer(List.of(learn(entry))));
  }

  private Answer answer(List<FencedEntry> merged) {
    return new Answer(quorum.roster(), List.of(), List.of(), merged, List.of());
  }

  private Optional<ArbitratedEntries> arbiter() {
    return quorum.durableEntries().map(DurableEntries::known).map(ArbitratedEntries::new);
  }

  private boolean arbiterDecidesAlone() {
    return quorum.durableEntries().filter(DurableEntries::decidesAlone).isPresent();
  }

  /** Stores the entry in this replica, and in the arbiter if there is one. */
  private Future<FencedEntry> storeHere(FencedEntry entry) {
    learn(entry);
    return quorum
        .durableEntries()
        .map(
            record ->
                record
                    .edit(texts -> new ArbitratedEntries(texts).merge(entry))
                    .map(this::learn)
                    .onFailure(failure -> isFull |= ErrorCode.CONFLICT.matches(failure)))
        .orElseGet(() -> Future.succeededFuture(entry));
  }

  private FencedEntry requireUnfenced(FencedEntry sent) {
    FencedEntry latest = learn(sent);
    if (latest.fence() > sent.fence()) {
      throw ErrorCode.STALE_EPOCH.because("an instance with a higher token has started");
    }
    return latest;
  }

  /** Stores the entry on a majority, and returns the nodes that hold it. */
  private Future<Set<String>> replicate(FencedEntry entry, Duration grace) {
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

    return transport.ask(
        Addresses.applicationStore(node), Action.STORE_ENTRY, entry, Answer.class, TIMEOUT);
  }

  /**
   * Whether no later text can have been confirmed. Majorities need not overlap if voters were
   * declared dead, or have formed separate clusters.
   */
  private boolean isComplete(FencedEntry entry) {
    if (arbiterDecidesAlone()
        && arbiter()
            .flatMap(record -> record.get(entry.name()))
            .filter(durable -> !durable.text().isEmpty())
            .isPresent()) {
      return !arbiter().orElseThrow().mayBeOutdated(entry);
    }
    List<String> nodes = entry.nodes();
    long crashed =
        nodes.stream().filter(node -> quorum.isDead(node) && !quorum.hasStopped(node)).count();
    return !contested.contains(entry.name())
        && nodes.stream().noneMatch(quorum::isForgotten)
        && crashed * 2 <= nodes.size();
  }

  private boolean isHandedOver(FencedEntry entry, Set<String> holders) {
    return entry.nodes().stream()
        .limit(1)
        .filter(writer -> !writer.equals(hosts.localNode()))
        .anyMatch(writer -> holders.contains(writer) || quorum.hasStopped(writer));
  }

  private <T> Future<T> onLoop(Supplier<Future<T>> task) {
    return Scheduler.call(loop, hosts.scheduler().currentExecutor(), task);
  }
}
