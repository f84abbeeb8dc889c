package dev.vertxmesh.runtime.storage;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.EncodedMessage;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.ControllerStore.Durability;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.Lineage;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Remnant;
import dev.vertxmesh.registry.StoreQuorum;
import dev.vertxmesh.runtime.storage.Round.Answer;
import dev.vertxmesh.runtime.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Sends and serves the reads and writes between the hosts' replicas. Each term of a mesh has one
 * controller, which has read the last state of the earlier terms, so the highest revision contains
 * everything that was confirmed. The exception is a takeover from an outdated disk: see {@link
 * StoredMesh#overrules}.
 */
final class Replication {

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long a read waits for all hosts before a majority suffices. A host that has restarted has
   * lost what it held in memory.
   */
  private static final Duration READ_GRACE = Duration.ofSeconds(3);

  private final Replica replica;
  private final ReplicatedEntries entries;
  private final Transport transport;
  private final ReadPolicy policy;
  private final Round.Hosts hosts;

  private Future<?> reading = Future.succeededFuture();
  private Optional<Promise<Optional<String>>> nextRead = Optional.empty();

  /** The meshes whose file was damaged on a host that has answered the last read. */
  private final Set<String> damaged = new HashSet<>();

  /** A {@link StoredMesh} to store; on the disk unless {@code durability} says otherwise. */
  record Write(
      String name,
      long epoch,
      boolean persistent,
      Optional<MeshRecord> listing,
      Optional<ControllerRecord> controller,
      Durability durability,
      Optional<List<Remnant>> remnants,
      Optional<Lineage> lineage,
      Optional<Long> deletedIn) {

    Write {
      durability = Objects.requireNonNullElse(durability, Durability.DISK);
    }

    static Write of(StoredMesh mesh, Durability durability) {
      return new Write(
          mesh.name(),
          mesh.epoch(),
          mesh.persistent(),
          mesh.listing(),
          mesh.controller(),
          durability,
          mesh.remnants(),
          mesh.lineage(),
          mesh.deletedIn());
    }

    StoredMesh mesh() {
      return new StoredMesh(
          name,
          epoch,
          persistent,
          listing,
          controller,
          Optional.empty(),
          remnants,
          lineage,
          deletedIn);
    }
  }

  /**
   * Asks for everything that is newer than these revisions.
   *
   * @param fence a mesh with a claim, which the replica stores before it answers
   * @param terms whether to send the stored terms, which a majority of each new voter list needs
   */
  record Read(
      Map<String, Revision> revisions,
      Optional<StoredMesh> fence,
      Durability durability,
      Optional<Boolean> terms) {

    Read {
      terms = Objects.requireNonNullElse(terms, Optional.empty());
      fence = Objects.requireNonNullElse(fence, Optional.empty());
      durability = Objects.requireNonNullElse(durability, Durability.DISK);
    }
  }

  Replication(
      Replica replica,
      ReplicatedEntries entries,
      Transport transport,
      ReadPolicy policy,
      Round.Hosts hosts) {
    this.replica = replica;
    this.entries = entries;
    this.transport = transport;
    this.policy = policy;
    this.hosts = hosts;
  }

  /** Creates the endpoint that serves the other hosts. */
  Endpoint endpoint() {
    return transport
        .endpoint(policy.addressOf().apply(hosts.localNode()), Long.MAX_VALUE)
        .on(Action.STORE_MESH, Write.class, this::onWrite)
        .on(Action.STORE_ENTRY, FencedEntry.class, entries::onStore)
        .on(Action.SYNC_MESHES, Read.class, this::onRead);
  }

  private Future<Answer> onWrite(Write write) {
    return replica
        .store(write.mesh(), write.durability())
        .map(stored -> new Answer(hosts.quorum().roster(), List.of(), List.of()));
  }

  private Future<Answer> onRead(Read read) {
    return read.fence()
        .map(claimed -> replica.grant(claimed, read.durability()))
        .orElseGet(Future::succeededFuture)
        .map(
            granted ->
                new Answer(
                    hosts.quorum().roster(),
                    newerThan(read),
                    replica.damaged(),
                    read.fence().isEmpty() ? entries.all() : List.of(),
                    read.terms().orElse(false) ? replica.terms() : List.of()));
  }

  private List<StoredMesh> newerThan(Read read) {
    Map<String, Revision> known = read.revisions();
    return concernedBy(read.fence())
        .filter(
            mesh ->
                mesh.claim().isPresent()
                    || mesh.remnants().isPresent()
                    || mesh.revision().isAfter(known.getOrDefault(mesh.name(), Revision.NONE)))
        .toList();
  }

  private Stream<StoredMesh> concernedBy(Optional<StoredMesh> fence) {
    return policy.selective() && fence.isPresent()
        ? replica.get(fence.get().name()).stream()
        : replica.all().stream();
  }

  /** Succeeds as soon as a majority has the mesh. */
  Future<?> write(StoredMesh mesh, Durability durability) {
    Write write = Write.of(mesh, durability);
    EncodedMessage encoded = new EncodedMessage(write);
    Function<String, Future<Answer>> ask =
        node ->
            node.equals(hosts.localNode())
                ? onWrite(write)
                : ask(node, Action.STORE_MESH, encoded, WRITE_TIMEOUT);
    String title =
        mesh.listing()
            .flatMap(MeshRecord::serviceName)
            .map(name -> "service " + name)
            .orElse("mesh '" + mesh.name() + "'");
    String failure = title + " was not stored";
    return Round.run(hosts, new Round.Request(failure, WRITE_TIMEOUT, Duration.ZERO, ask));
  }

  /**
   * Asks a majority to grant the claim of {@code mesh}, and merges the revisions that those hosts
   * have stored.
   */
  Future<?> fence(StoredMesh mesh, Durability durability) {
    String failure = "the earlier controller of mesh '" + mesh.name() + "' was not fenced";
    return read(failure, Optional.of(mesh), durability);
  }

  /**
   * Fetches every revision that was confirmed before this call, and returns the roster under which
   * a majority has answered. Calls that arrive during a round share the next round.
   */
  Future<Optional<String>> catchUp() {
    if (nextRead.isPresent()) {
      return nextRead.get().future();
    }
    Promise<Optional<String>> next = Promise.promise();
    nextRead = Optional.of(next);
    reading.onComplete(
        previous -> {
          nextRead = Optional.empty();
          reading = next.future();
          read("the stored meshes were not read", Optional.empty(), Durability.MEMORY)
              .onComplete(next);
        });
    return next.future();
  }

  private Future<Optional<String>> read(
      String failure, Optional<StoredMesh> fence, Durability durability) {
    // A repeated request must not fetch again what the first answers have brought.
    Supplier<Read> read =
        () ->
            new Read(
                revisionsOf(concernedBy(fence)),
                fence,
                durability,
                Optional.of(fence.isEmpty() && hosts.quorum().awaitsCatchUp()));
    Map<String, Answer> answers = new HashMap<>();
    Function<String, Future<Answer>> ask =
        node ->
            node.equals(hosts.localNode())
                ? onRead(read.get())
                : ask(node, Action.SYNC_MESHES, read.get(), READ_TIMEOUT)
                    .onSuccess(answer -> answer.meshes().forEach(replica::learn))
                    .onSuccess(answer -> answer.terms().forEach(replica::learn))
                    .onSuccess(answer -> answer.entries().forEach(entries::learn))
                    .onSuccess(answer -> answers.put(node, answer));
    Duration resendAfter = fence.isEmpty() ? policy.bulkResend() : Round.RESEND_AFTER;
    return Round.run(hosts, new Round.Request(failure, READ_TIMEOUT, READ_GRACE, resendAfter, ask))
        .onSuccess(
            roster -> {
              if (!replica.damaged().isEmpty() && coverAllConfirmedWrites(answers.keySet())) {
                replica.onRecovered();
              }
              damaged.clear();
              damaged.addAll(replica.damaged());
              answers.values().forEach(answer -> damaged.addAll(answer.damaged()));
            });
  }

  private static Map<String, Revision> revisionsOf(Stream<StoredMesh> meshes) {
    return meshes.collect(Collectors.toMap(StoredMesh::name, StoredMesh::revision));
  }

  /**
   * Fails if a host in the last read had a damaged file of the mesh. Such a read cannot prove that
   * the name is free, because that host may be the only one in the majority that had stored the
   * mesh.
   */
  void requireUndamaged(String mesh) {
    if (damaged.contains(mesh)) {
      throw Replica.damagedFile("a host", mesh);
    }
  }

  /** Whether these hosts form a majority without this one, or are all the other hosts. */
  private boolean coverAllConfirmedWrites(Set<String> others) {
    StoreQuorum quorum = hosts.quorum();
    return quorum.isMajority(others)
        || (quorum.unreachableHosts().isEmpty()
            && quorum.replicas().stream()
                .allMatch(node -> others.contains(node) || node.equals(hosts.localNode())));
  }

  private Future<Answer> ask(String node, Action action, Object request, Duration timeout) {
    return transport.ask(policy.addressOf().apply(node), action, request, Answer.class, timeout);
  }
}
