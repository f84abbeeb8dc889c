package dev.vertxmesh.storage;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Transport;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.storage.StoredMesh.Revision;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Writes to and reads from the replicas of a majority of the hosts. The highest revision wins: each
 * term of a mesh has one writer, so there is nothing to agree on.
 */
final class Replication {

  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(3);

  private final Replica replica;
  private final Transport transport;
  private final Quorum quorum;
  private final String localNode;

  /** Asks for everything that is newer than these revisions. */
  record Known(Map<String, Revision> revisions) {}

  record Newer(List<StoredMesh> meshes) {}

  Replication(Replica replica, Transport transport, Quorum quorum, String localNode) {
    this.replica = replica;
    this.transport = transport;
    this.quorum = quorum;
    this.localNode = localNode;
  }

  /** Creates the endpoint that serves the other hosts. */
  Endpoint endpoint() {
    return transport
        .endpoint(Addresses.store(localNode), Long.MAX_VALUE)
        .on(Action.STORE_MESH, StoredMesh.class, mesh -> replica.store(mesh).map(Ack.YES))
        .on(Action.SYNC_MESHES, Known.class, known -> Future.succeededFuture(newerThan(known)));
  }

  private Newer newerThan(Known known) {
    return new Newer(
        replica.all().stream()
            .filter(
                mesh ->
                    mesh.revision()
                        .isAfter(known.revisions().getOrDefault(mesh.name(), Revision.NONE)))
            .toList());
  }

  /** Succeeds as soon as a majority has the mesh on disk. */
  Future<Void> write(StoredMesh mesh) {
    String failure = "mesh '" + mesh.name() + "' was not stored";
    return quorum.holds()
        ? majority(failure, voters().stream().map(node -> write(mesh, node)).toList())
        : noQuorum(failure);
  }

  private Future<Void> write(StoredMesh mesh, String node) {
    return node.equals(localNode)
        ? replica.store(mesh).timeout(WRITE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        : transport.tell(Addresses.store(node), Action.STORE_MESH, mesh, WRITE_TIMEOUT);
  }

  /**
   * Learns what the other hosts know, and fails unless a majority has answered. Waits for all that
   * are reachable, because some may have lost their disks.
   */
  Future<Void> catchUp() {
    String failure = "the stored meshes were not read";
    boolean hadQuorum = quorum.holds();
    Known known =
        new Known(
            replica.all().stream()
                .collect(Collectors.toMap(StoredMesh::name, StoredMesh::revision)));
    List<Future<Void>> reads = voters().stream().map(node -> read(known, node)).toList();
    return Future.join(reads)
        .transform(done -> hadQuorum ? majority(failure, reads) : noQuorum(failure));
  }

  private Future<Void> read(Known known, String node) {
    return node.equals(localNode)
        ? Future.succeededFuture()
        : transport
            .ask(Addresses.store(node), Action.SYNC_MESHES, known, Newer.class, READ_TIMEOUT)
            .onSuccess(newer -> newer.meshes().forEach(replica::learn))
            .mapEmpty();
  }

  /** The last host gives up its vote before its controllers write for the last time. */
  private List<String> voters() {
    List<String> voters = quorum.voters();
    return voters.isEmpty() ? List.of(localNode) : voters;
  }

  /** A quorum can be smaller than a majority, as in a tie; then all of it must succeed. */
  private Future<Void> majority(String failure, List<Future<Void>> requests) {
    int needed =
        Math.min(requests.size(), (requests.size() + quorum.unreachableHosts().size()) / 2 + 1);
    Promise<Void> result = Promise.promise();
    Runnable count =
        () -> {
          long succeeded = requests.stream().filter(Future::succeeded).count();
          if (succeeded >= needed) {
            result.tryComplete();
          } else if (requests.stream().allMatch(Future::isComplete)) {
            result.tryFail(
                ErrorCode.FAILED.because(
                    "%s: %s of %s required hosts succeeded; %s"
                        .formatted(failure, succeeded, needed, causes(requests))));
          }
        };
    requests.forEach(request -> request.onComplete(done -> count.run()));
    return result.future();
  }

  private static String causes(List<Future<Void>> requests) {
    return requests.stream()
        .filter(Future::failed)
        .map(Future::cause)
        .map(
            cause ->
                EventBusClient.isNobodyThere(cause)
                    ? "a host is starting, or runs a version without persistence and needs an upgrade"
                    : EventBusClient.describe(cause))
        .distinct()
        .collect(Collectors.joining("; "));
  }

  private Future<Void> noQuorum(String failure) {
    return Future.failedFuture(
        ErrorCode.UNAVAILABLE.because(failure + ": no quorum, " + quorum.reason()));
  }
}
