package dev.vertxmesh.proc;

import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.runtime.QuorumFence;
import dev.vertxmesh.runtime.QuorumFence.Tenure;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** All that an application's proc agent may run. Such an agent loads no class by name. */
public final class OfferedVerticles {

  private final Map<String, OfferedVerticle> offers = new ConcurrentHashMap<>();
  private final Set<String> withdrawing = ConcurrentHashMap.newKeySet();
  private final Optional<QuorumFence> fence;
  private volatile boolean leaving;

  /** With a {@code fence}, the verticles work only while this JVM has quorum. */
  public OfferedVerticles(Optional<QuorumFence> fence) {
    this.fence = fence;
  }

  boolean needQuorum() {
    return fence.isPresent();
  }

  /** Adds or replaces an offer, for the instances that start from now on. Thread-safe. */
  public void add(OfferedVerticle offer) {
    offers.put(offer.spec().mesh(), offer);
  }

  /** Drops an offer, so that no further instance starts. Thread-safe. */
  public void remove(String mesh) {
    offers.remove(mesh);
    withdrawing.remove(mesh);
  }

  /** Notes that an offer is about to be removed. Thread-safe. */
  public void onWithdrawing(String mesh) {
    withdrawing.add(mesh);
  }

  boolean has(String mesh) {
    return offers.containsKey(mesh);
  }

  boolean isGivingUp(String mesh) {
    return leaving || withdrawing.contains(mesh);
  }

  /** Refuses the starts of controllers that do not know yet that this JVM leaves. Thread-safe. */
  public void onLeaving() {
    leaving = true;
  }

  /** Returns the offer for a request, or refuses the request. */
  OfferedVerticle require(SpawnActors request) {
    if (OfferKind.of(request.type()).isEmpty()) {
      throw ErrorCode.FORBIDDEN.because(
          "class %s may not be spawned: this proc runs only the verticles that its application offers"
              .formatted(request.type()));
    }
    OfferedVerticle offer = offers.get(request.mesh());
    if (offer == null
        || !offer.spec().type().equals(request.type())
        || offer.spec().isKeyed() != OfferKind.isKeyed(request.type(), request.extent())) {
      throw ErrorCode.UNAVAILABLE.because("this JVM does not offer '" + request.mesh() + "'");
    }
    return offer;
  }

  /**
   * Returns the type to start. Refuses a request from an earlier tenure, because its ranks may run
   * elsewhere by now.
   */
  ActorType typeFor(SpawnActors request) {
    if (leaving) {
      throw ErrorCode.UNAVAILABLE.because(
          "this JVM is leaving, and does not start '" + request.mesh() + "'");
    }
    Optional<Tenure> tenure = fence.flatMap(QuorumFence::tenure);
    if (fence.isPresent()
        && (tenure.isEmpty() || !tenure.map(Tenure::number).equals(request.tenure()))) {
      throw ErrorCode.UNAVAILABLE.because(
          "this JVM has lost quorum since the start of '" + request.mesh() + "' was decided");
    }
    return require(request).typeFor(request, tenure);
  }
}
