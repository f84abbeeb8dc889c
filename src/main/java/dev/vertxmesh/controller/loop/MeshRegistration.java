package dev.vertxmesh.controller.loop;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.reconciler.Policy;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Records;
import dev.vertxmesh.runtime.RegistrationKeeper;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry of a mesh in the registry. The name is taken while the entry exists. */
public final class MeshRegistration {

  private static final Logger LOG = LoggerFactory.getLogger(MeshRegistration.class);
  private static final Duration RETIRE_TIMEOUT = Duration.ofSeconds(30);

  private final ControllerContext scope;

  private final Records<MeshRecord> meshes;

  /** The entry's content once the writes in flight have completed. */
  private MeshRecord written;

  /** The record that was queued last. */
  private MeshRecord latest;

  private boolean removed;
  private Future<Void> lastWrite = Future.succeededFuture();

  private MeshRegistration(ControllerContext scope, MeshRecord first) {
    this.scope = scope;
    this.meshes = scope.registry().meshes();
    this.written = first;
    this.latest = first;
  }

  private static MeshRecord record(
      ControllerContext scope,
      Phase phase,
      Shape shape,
      List<String> members,
      SpawnMesh version,
      Instant startedAt) {
    SpawnMesh spec = scope.spec();
    String node = scope.registry().membership().localNode();
    String runtime =
        version.isStandalone() ? ServiceMessages.STANDALONE_TYPE : ServiceMessages.CLUSTERED_TYPE;
    return new MeshRecord(
        spec.mesh(),
        spec.kind(),
        scope.epoch(),
        node,
        spec.owner().map(SpawnMesh.Owner::address).orElse(scope.resident() ? "" : node),
        shape.extent(),
        spec.on().orElse(""),
        members,
        shape.size() / members.size(),
        scope.isService() ? runtime : scope.kind() == Policy.Kind.PROCS ? "" : version.type(),
        phase.text(),
        startedAt,
        scope.resident() ? Optional.of(scope.term().takeovers()) : Optional.empty(),
        spec.keyMapping(),
        scope.resident() ? scope.quorum().listedCluster() : Optional.empty(),
        scope.resident() ? scope.quorum().application() : Optional.empty());
  }

  public MeshRecord record() {
    return written;
  }

  /** The entry's content once all queued writes have completed. */
  MeshRecord latest() {
    return latest;
  }

  /** Claims the name, even from a mesh that has terminated; fails if a running mesh has it. */
  public static Future<MeshRegistration> claim(
      ControllerContext scope, Shape shape, List<String> members) {
    MeshRecord first = record(scope, Phase.STARTING, shape, members, scope.spec(), Instant.now());
    MeshRegistration entry = new MeshRegistration(scope, first);
    return entry
        .meshes
        .claim(first)
        .compose(ours -> ours ? Future.succeededFuture() : entry.claimFromEnded())
        .map(entry);
  }

  /** Takes the entry from a controller that is gone; fails if another one was faster. */
  public static Future<MeshRegistration> takeOver(ControllerContext scope, MeshRecord before) {
    MeshRecord ours =
        new MeshRecord(
            before.name(),
            before.kind(),
            before.epoch(),
            scope.registry().membership().localNode(),
            before.owner(),
            before.extent(),
            before.on(),
            before.members(),
            before.perMember(),
            before.type(),
            before.status(),
            before.startedAt(),
            Optional.of(scope.term().takeovers()),
            before.keyMapping(),
            scope.quorum().listedCluster(),
            scope.quorum().application());
    return scope
        .registry()
        .meshes()
        .put(ours)
        .compose(
            put ->
                put
                    ? Future.succeededFuture(new MeshRegistration(scope, ours))
                    : Future.failedFuture(
                        ErrorCode.STALE_EPOCH.because(
                            "the controller of '"
                                + scope.mesh()
                                + "' has failed over to another host")));
  }

  private Future<Void> claimFromEnded() {
    return meshes
        .get(scope.mesh())
        .compose(this::retire)
        .compose(retired -> meshes.claim(written))
        .compose(ours -> ours ? Future.succeededFuture() : Future.failedFuture(taken("")));
  }

  private Future<Void> retire(Optional<MeshRecord> holder) {
    if (holder.isEmpty()) {
      return Future.succeededFuture();
    }
    MeshRecord mesh = holder.get();
    if (!mesh.hasEnded()) {
      return Future.failedFuture(
          taken(": a mesh of " + mesh.kind().text() + " of that name is " + mesh.status()));
    }
    return scope
        .client()
        .tell(
            Addresses.controller(mesh.name()),
            Action.RETIRE,
            new MeshQuery(mesh.name()),
            RETIRE_TIMEOUT)
        .recover(
            failure ->
                ReplyFailures.hasNoConsumer(failure)
                    ? meshes.remove(mesh).mapEmpty()
                    : Future.failedFuture(failure));
  }

  private RuntimeException taken(String detail) {
    return ErrorCode.CONFLICT.because("the mesh name '" + scope.mesh() + "' is taken" + detail);
  }

  /** Keeps the entry, and the address of the controller, in the registry from now on. */
  public RegistrationKeeper keep(Endpoint consumer, Consumer<String> onSuperseded) {
    RegistrationKeeper keeper =
        new RegistrationKeeper(
            scope.scheduler(),
            scope.client(),
            scope.node().metrics(),
            scope.settings(),
            "the controller of " + scope.mesh(),
            consumer,
            () -> reconcile(onSuperseded),
            scope.registry().membership()::watch);
    keeper.start();
    return keeper;
  }

  /**
   * Writes the entry again if it is missing or wrong.
   *
   * @param onSuperseded called if the entry belongs to a later epoch, which is left alone
   * @return how many entries were corrected
   */
  private Future<Integer> reconcile(Consumer<String> onSuperseded) {
    Future<Integer> done =
        lastWrite
            .compose(before -> meshes.get(scope.mesh()))
            .compose(found -> correct(found, onSuperseded));
    lastWrite = done.<Void>mapEmpty().otherwiseEmpty();
    return done;
  }

  private Future<Integer> correct(Optional<MeshRecord> found, Consumer<String> onSuperseded) {
    if (removed || found.filter(this::isWritten).isPresent()) {
      return Future.succeededFuture(0);
    }
    if (found.filter(this::isLater).isPresent()) {
      onSuperseded.accept("the registry has the controller of epoch " + found.get().epoch());
      return Future.succeededFuture(0);
    }
    return meshes.put(written).map(put -> put ? 1 : 0);
  }

  /**
   * Whether the mesh continues under another controller, and was not replaced by a new one of the
   * same name. True if this node cannot know that, because of a network partition.
   */
  public Future<Boolean> isTakenOver() {
    if (!scope.resident() || !scope.quorum().holds()) {
      return Future.succeededFuture(scope.resident());
    }
    return meshes
        .get(scope.mesh())
        .map(found -> found.filter(this::isReplacement).isEmpty())
        .otherwise(true);
  }

  /**
   * Whether a later mesh has the name. The entry of an application may have outlived all JVMs that
   * stored its mesh. If its node is gone, the failover therefore decides which mesh continues.
   */
  private boolean isReplacement(MeshRecord found) {
    return found.epoch() > scope.epoch()
        && (!scope.failsOver() || scope.registry().membership().isPresent(found.node()));
  }

  /**
   * Whether the entry belongs to a controller that supersedes this one. If both sides of a
   * partition have taken over in the same term, the entry that survives the merge wins.
   */
  private boolean isLater(MeshRecord found) {
    int later = found.term().compareTo(scope.term());
    return later > 0 || (later == 0 && !found.node().equals(written.node()));
  }

  private boolean isWritten(MeshRecord found) {
    return found.term().equals(written.term())
        && found.node().equals(written.node())
        && found.clusterId().equals(written.clusterId())
        && found.application().equals(written.application())
        && found.status().equals(written.status())
        && found.members().equals(written.members())
        && found.perMember() == written.perMember();
  }

  public Future<Void> write(Phase phase, Shape shape, List<String> members, SpawnMesh version) {
    MeshRecord record = record(scope, phase, shape, members, version, written.startedAt());
    if (record.equals(latest) || removed) {
      return lastWrite;
    }
    latest = record;
    // Remembered even while the registry is gone, so that it is written when the registry returns.
    lastWrite = lastWrite.onSuccess(before -> written = record);
    return enqueue(
        () -> meshes.put(record), "cannot write the status '" + phase.text() + "' to the registry");
  }

  /** Writes the entry again, and returns whether the name still belongs to this mesh. */
  Future<Boolean> confirm() {
    Future<Boolean> ours =
        lastWrite.compose(
            done ->
                removed || isRegistryGone() ? Future.succeededFuture(true) : meshes.put(written));
    lastWrite = ours.<Void>mapEmpty().otherwiseEmpty();
    return ours;
  }

  /** Serializes writes, because the registry may reorder concurrent calls. */
  private Future<Void> enqueue(Supplier<Future<Boolean>> write, String failureMessage) {
    lastWrite =
        lastWrite.compose(
            done ->
                isRegistryGone()
                    ? Future.succeededFuture()
                    : write
                        .get()
                        .onFailure(failure -> onNotWritten(failureMessage, failure))
                        .otherwise(false)
                        .mapEmpty());
    return lastWrite;
  }

  /** Whether the last host has left, and the registry with all its entries is lost. */
  private boolean isRegistryGone() {
    try {
      return !scope.registry().membership().hasData();
    } catch (IllegalStateException left) {
      LOG.debug("{}: this node has left the cluster", scope.mesh(), left);
      return true;
    }
  }

  private void onNotWritten(String failureMessage, Throwable failure) {
    if (isRegistryGone()) {
      LOG.debug("{}: {}", scope.mesh(), failureMessage, failure);
    } else {
      LOG.warn("{}: {}: {}", scope.mesh(), failureMessage, failure.getMessage());
    }
  }

  public Future<Void> remove() {
    removed = true;
    return enqueue(() -> meshes.remove(written), "cannot remove its registry entry");
  }
}
