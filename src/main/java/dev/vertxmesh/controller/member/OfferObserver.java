package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.keys.EntityRequests;
import dev.vertxmesh.controller.keys.KeyedRanks;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshLifecycle;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Host;
import dev.vertxmesh.model.reconciler.Observed.Hosts;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.Plan.Obstacle;
import dev.vertxmesh.model.reconciler.Plan.Waiting;
import dev.vertxmesh.model.reconciler.Recount;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.LifecycleMessages.FindSuccessors;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.Share;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes a mesh that is placed directly on the JVMs of an application, and makes its size follow
 * their offers.
 */
final class OfferObserver implements MemberObserver {

  private static final Logger LOG = LoggerFactory.getLogger(OfferObserver.class);

  /**
   * For each so many meshes, a mesh at rest skips one more survey of the JVMs without its ranks.
   */
  private static final int MESHES_PER_SKIPPED_SURVEY = 32;

  private static final int MAX_SKIPPED_SURVEYS = 5;

  private final MeshView mesh;
  private final PlanLoop loop;
  private final MeshLifecycle lifecycle;
  private final ControllerContext scope;
  private final ReportReader reader;
  private final Offers offers;
  private final SharedPlacement placement;
  private final Optional<KeyedRanks> keys;
  private final Shares shares;
  private final ReplacedMesh replaced;

  /** Set while a new size is being stored, and after a failed attempt until the next round. */
  private boolean resizing;

  /** Whether the current round asks all JVMs, and not only those that should have ranks. */
  private boolean surveying = true;

  private int surveysToSkip;

  OfferObserver(MeshParts parts, ReportReader reader) {
    this.mesh = parts.mesh();
    this.loop = parts.loop();
    this.lifecycle = parts.lifecycle();
    this.scope = mesh.scope();
    this.reader = reader;
    this.offers = new Offers(mesh, loop::run);
    this.replaced = new ReplacedMesh(mesh, offers, this::onSurveyed);
    this.placement = new SharedPlacement(scope, loop);
    this.shares = new Shares(mesh, this::hosts);
    this.keys =
        scope.spec().isKeyed()
            ? Optional.of(
                new KeyedRanks(
                    mesh,
                    loop,
                    parts.publisher(),
                    () -> offers.hosts(false).all(),
                    Addresses::offers))
            : Optional.empty();
  }

  @Override
  public Future<?> beforeSpawn() {
    return replaced.beforeSpawn();
  }

  @Override
  public Future<?> beforeTakeover() {
    return keys.isPresent() ? keys.get().beforeTakeover() : Future.succeededFuture();
  }

  @Override
  public void serve(Endpoint endpoint) {
    if (keys.isPresent()) {
      keys.get().serve(endpoint);
    } else if (scope.spec().isOnDemand()) {
      new EntityRequests(mesh, () -> offers.hosts(false).all()).serve(endpoint);
    }
    endpoint
        .on(Action.OFFER, Offer.class, this::onOffer)
        .on(
            Action.GET_SHARE,
            Share.Query.class,
            query -> Future.succeededFuture(shares.of(query.node())))
        .on(Action.LEAVE_HOST, LeaveHost.class, this::onLeaveHost)
        .on(
            Action.FIND_SUCCESSORS,
            FindSuccessors.class,
            SuccessorFinder.inPlace(mesh, loop)::find);
  }

  /** Records an offer. If it withdraws the last one, the reply waits until the mesh is deleted. */
  private Future<Offer.Receipt> onOffer(Offer offer) {
    offers.onOffer(offer);
    boolean vacant =
        offer.terms().tenure() == 0 && mesh.isStored() && ranksOn(offer.host()).isEmpty();
    Offer.Receipt receipt = new Offer.Receipt(true, Optional.of(vacant));
    return offer.terms().type().isEmpty() && mesh.desired().terminating()
        ? lifecycle.ended().map(receipt)
        : Future.succeededFuture(receipt);
  }

  @Override
  public Hosts hosts() {
    Hosts offered = offers.hosts(placement.hasTurn()).with(placement.moves(offers.busy()));
    return keys.isPresent() ? keys.get().restrict(offered) : offered;
  }

  @Override
  public List<String> offeringNodes() {
    return hosts().all().stream()
        .filter(Host::accepting)
        .map(host -> host.member().node())
        .toList();
  }

  private void onSurveyed() {
    lifecycle.onClusterChanged();
    loop.run();
  }

  @Override
  public void onRemnant(StateReport report) {
    replaced.read(report);
  }

  @Override
  public Optional<String> obstacle() {
    return replaced.obstacle();
  }

  @Override
  public boolean isGone(Member member) {
    return scope.node().quorum().fencedFor(member.node()).isPresent();
  }

  @Override
  public void onRound() {
    resizing = false;
    surveying = surveysToSkip-- == 0;
    if (surveying) {
      surveysToSkip =
          Math.min(MAX_SKIPPED_SURVEYS, scope.node().census().meshes() / MESHES_PER_SKIPPED_SURVEY);
      offers.askAll();
    }
  }

  @Override
  public void onMembership() {
    resumeSurveys();
  }

  private void resumeSurveys() {
    surveying = true;
    surveysToSkip = 0;
  }

  @Override
  public void close() {
    placement.close();
    replaced.close();
    if (keys.isPresent()) {
      keys.get().close();
    }
  }

  @Override
  public void onPlan(Plan plan) {
    placement.onPlan(plan, offers.busy());
    shares.onPlan();
    if (plan.durable() || plan.isWaiting() || mesh.noQuorum().isPresent()) {
      resumeSurveys();
    }
    offers.askNewVoters();
    replaced.review();
    if (keys.isPresent()) {
      keys.get().onPlan(plan);
    }
    if (mesh.phase() == Phase.RUNNING && !mesh.isEditing() && mesh.noQuorum().isEmpty()) {
      offers.agreedCount().ifPresent(this::resize);
    }
  }

  private void resize(int count) {
    if (count == 0) {
      lifecycle.stop(
          "its last JVM is shutting down, or has withdrawn it",
          Deadlines.ofShutdown(scope.settings(), 30));
    } else if (keys.isEmpty()
        && count != mesh.desired().shape().size()
        && !mesh.desired().isStopped()
        && !resizing) {
      resizing = true;
      Shape shape = OfferedShape.of(Extent.of(OfferKind.DIMENSION, count));
      loop.edit(intent -> intent.with(Recount.request(intent.desired(), mesh.assignments(), shape)))
          .onComplete(
              stored -> resizing = false,
              failure ->
                  LOG.warn("mesh {} is not resized yet: {}", scope.mesh(), failure.getMessage()));
    }
  }

  /** Replies once the ranks of a JVM have started elsewhere. Fails if some remain on it. */
  private Future<Ack> onLeaveHost(LeaveHost request) {
    mesh.requireOwn(request.mesh(), Ranks.none());
    String host = request.host();
    Ranks leaving = ranksOn(host);
    Duration timeout = Deadlines.forNextLevel(request.deadline());
    long now = mesh.now();
    Drain drain =
        Drain.ofJvm(request.reason(), now, timeout.toMillis(), mesh.policy().stopDeadline());
    loop.beginDrain(host, drain);
    return loop.await(
            failures ->
                ranksOn(host)
                    .union(mesh.ranks(SlotState::isMoving).intersect(leaving))
                    .minus(stranded())
                    .minus(startingKeys())
                    .isEmpty(),
            timeout)
        .map(
            over -> {
              Ranks left = ranksOn(host).minus(startingKeys());
              if (!left.isEmpty()) {
                throw ErrorCode.CONFLICT.because(
                    "mesh %s, %s: %s"
                        .formatted(
                            scope.mesh(),
                            left.named(),
                            over
                                ? "no other JVM offers it"
                                : "the migration did not complete in time"));
              }
              return Ack.YES;
            })
        .andThen(
            done -> {
              loop.endDrains((name, one) -> name.equals(host) && one.equals(drain));
              loop.run();
            });
  }

  private Ranks ranksOn(String host) {
    return mesh.assignments().ranksWithInstance(one -> one.member().host().equals(host));
  }

  /** A key that has not started may never do so. It fails over once its JVM has stopped it. */
  private Ranks startingKeys() {
    return mesh.ranks(slot -> keys.isPresent() && !slot.isMoving() && slot.current().isStarting());
  }

  private Ranks stranded() {
    return mesh.blocked().stream()
        .filter(one -> one.obstacle() == Obstacle.NO_HOST)
        .map(Waiting::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  /** Also polls the JVMs that should have no rank, because no lease would stop a stray one. */
  @Override
  public List<PollRequest> polls() {
    Map<String, Ranks> procs = new LinkedHashMap<>();
    if (surveying) {
      hosts().all().forEach(host -> procs.put(host.member().name(), Ranks.none()));
    }
    PollRequest.pollable(mesh)
        .forEach((proc, ranks) -> procs.merge(proc.name(), ranks, Ranks::union));
    return procs.entrySet().stream()
        .map(one -> PollRequest.ofActors(scope, one.getKey(), one.getValue()))
        .toList();
  }

  @Override
  public void read(StateReport report, Optional<ReportReader.Poll> poll) {
    replaced.read(report);
    reader.read(report, poll, () -> offering(report.agent()));
  }

  private Optional<Member> offering(String proc) {
    return hosts().all().stream()
        .map(Host::member)
        .filter(member -> member.name().equals(proc) && !mesh.isLost(member))
        .findFirst();
  }
}
