package dev.vertxmesh.registry;

import dev.vertxmesh.model.Checks;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyMapping;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ServiceMessages;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The registry entry of a mesh.
 *
 * @param name unique in the cluster
 * @param epoch identifies this spawn of the mesh; a failover keeps it
 * @param node where its controller runs
 * @param owner the node or the address of its owner, for display; "" if it is resident
 * @param on the mesh on which it runs; "" for none
 * @param members host names or proc ids in rank order; if it {@linkplain #isKeyed has keys}, in no
 *     order
 * @param perMember how many ranks each member has; 0 while the mesh is scaled to zero
 * @param type the class of its actors; for the procs of a service, its runtime; otherwise ""
 * @param status the text of its {@link Phase}
 * @param startedAt when it was spawned, by its controller's clock
 * @param takeovers how often its controller has failed over; absent if it cannot fail over
 * @param keyMapping how keys select ranks; modulo if absent
 * @param clusterId the cluster whose quorum its controller follows; if absent, any may take over
 * @param application the named application whose JVMs alone form that cluster
 */
public record MeshRecord(
    String name,
    MeshKind kind,
    long epoch,
    String node,
    String owner,
    Extent extent,
    String on,
    List<String> members,
    int perMember,
    String type,
    String status,
    Instant startedAt,
    Optional<Long> takeovers,
    Optional<KeyMapping> keyMapping,
    Optional<String> clusterId,
    Optional<String> application) {

  public MeshRecord {
    NameRules.require("name", name);
    Checks.require("kind", kind);
    Checks.require("node", node);
    Checks.require("on", on);
    Checks.require("status", status);
    Checks.require("extent", extent);
    owner = Objects.requireNonNullElse(owner, "");
    type = Objects.requireNonNullElse(type, "");
    startedAt = Objects.requireNonNullElse(startedAt, Instant.EPOCH);
    members = members == null ? List.of() : List.copyOf(members);
    takeovers = Objects.requireNonNullElse(takeovers, Optional.empty());
    keyMapping = Objects.requireNonNullElse(keyMapping, Optional.empty());
    clusterId = Objects.requireNonNullElse(clusterId, Optional.empty());
    application = Objects.requireNonNullElse(application, Optional.empty());
  }

  /** The rank of {@code key} in a view of {@code ranks} ranks of this mesh. */
  public int rankOf(String key, int ranks) {
    return keyMapping.orElse(KeyMapping.MODULO).rankOf(key, ranks);
  }

  /** Present if applications offer the verticles of this mesh in their own JVMs. */
  public Optional<OfferKind> offerKind() {
    return OfferKind.of(type);
  }

  /** Whether the mesh has a verticle for each key. */
  public boolean isKeyed() {
    return OfferKind.isKeyed(type, extent);
  }

  /** Whether the mesh starts a verticle for each id. */
  public boolean isOnDemand() {
    return OfferKind.isOnDemand(type, extent);
  }

  /**
   * Whether applications offer this mesh, and its kind {@linkplain OfferKind#failsOver fails over}.
   */
  public boolean failsOver() {
    return offerKind().filter(OfferKind::failsOver).isPresent();
  }

  /** Whether a handle of {@code earlier} also refers to this mesh. */
  public boolean continues(MeshRecord earlier) {
    return epoch == earlier.epoch
        || (failsOver()
            && type.equals(earlier.type)
            && isKeyed() == earlier.isKeyed()
            && epoch > earlier.epoch);
  }

  /** A placeholder for an offered mesh that has not been spawned yet. It is never stored. */
  public static MeshRecord awaited(SpawnMesh spec) {
    return new MeshRecord(
        spec.mesh(),
        spec.kind(),
        0,
        "",
        "",
        spec.extent(),
        "",
        Collections.nCopies(spec.extent().ranks(), ""),
        1,
        spec.type(),
        Phase.STARTING.text(),
        Instant.EPOCH,
        Optional.of(0L),
        spec.keyMapping(),
        Optional.empty(),
        Optional.empty());
  }

  /** Whether this is a {@linkplain #awaited placeholder}. */
  public boolean isAwaited() {
    return epoch == 0 && failsOver();
  }

  /** Whether this is the actor mesh of a deployed service. */
  public boolean isService() {
    return type.equals(ServiceDefinition.ACTOR_TYPE);
  }

  /** Whether this is the proc mesh of a standalone service. */
  public boolean isStandalone() {
    return type.equals(ServiceMessages.STANDALONE_TYPE);
  }

  /** The service that this mesh is a part of. */
  public Optional<String> serviceName() {
    if (isStandalone() || type.equals(ServiceMessages.CLUSTERED_TYPE)) {
      return Optional.of(ServiceMessages.serviceOf(name));
    }
    return isService() ? Optional.of(name) : Optional.empty();
  }

  /** Whether the mesh has terminated; its entry is then retained for a limited time. */
  public boolean hasEnded() {
    return Phase.ENDED.is(status);
  }

  /** Whether the mesh has started, and is neither stopping nor terminated. */
  public boolean isRunning() {
    return Phase.RUNNING.is(status);
  }

  /** Whether it belongs to another cluster than the one with these {@link Quorum#clusterIds}. */
  public boolean isForeignTo(List<String> clusterIds) {
    return clusterId.filter(id -> Quorum.isForeign(id, clusterIds)).isPresent();
  }

  /**
   * Whether it belongs to another application than the one with this {@link Quorum#application} and
   * these {@link Quorum#clusterIds}.
   */
  public boolean isOfAnotherApplication(String own, List<String> clusterIds) {
    return failsOver()
        && !application.orElse("").equals(own)
        && clusterId.filter(clusterIds::contains).isEmpty();
  }

  /** The same entry in a later term, which supersedes its controller. */
  public MeshRecord withTakeovers(long count) {
    return new MeshRecord(
        name,
        kind,
        epoch,
        node,
        owner,
        extent,
        on,
        members,
        perMember,
        type,
        status,
        startedAt,
        Optional.of(count),
        keyMapping,
        clusterId,
        application);
  }

  public Term term() {
    return new Term(epoch, takeovers.orElse(0L));
  }
}
