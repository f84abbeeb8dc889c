package dev.vertxmesh.application;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.RestartRanks;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Offer;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerStore;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.registry.FencedEntry;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.Membership.Registration;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Quorum;
import dev.vertxmesh.registry.StoredStop;
import dev.vertxmesh.runtime.Pacer;
import dev.vertxmesh.runtime.Scheduler;
import dev.vertxmesh.settings.UserText;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One mesh that an {@link ApplicationHost} offers. Spawns it whenever it does not exist, and keeps
 * its controller informed of the offer.
 */
final class OfferedMesh {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationHost.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final ApplicationHost.Ports ports;
  private final Scheduler scheduler;
  private final Pacer pacer;
  private final SpawnMesh spec;
  private final String application;
  private final Supplier<Offer> offer;
  private final Supplier<Offer.Terms> terms;

  private final Duration offeredAt;

  /** The terms that the controller has acknowledged. */
  private Optional<Offer.Terms> acknowledged = Optional.empty();

  /** The mesh of another application that has the name. A partition may lose its listing. */
  private Optional<MeshRecord> rival = Optional.empty();

  private Optional<String> conflict = Optional.empty();
  private Future<?> check = Future.succeededFuture();
  private boolean checkDue = true;
  private Optional<Term> term = Optional.empty();

  private Stage stage = Stage.OPEN;
  private Revival revival = Revival.NEW;
  private boolean reviewQueued;

  /** How far this JVM has taken the offer back. It never returns to an earlier stage. */
  private enum Stage {
    OPEN,
    /** This JVM accepts no more ranks, but may still run some. */
    CLOSED,
    WITHDRAWN;

    Stage onClose() {
      return this == OPEN ? CLOSED : this;
    }
  }

  /** What the offer does if it finds its mesh terminated. */
  private enum Revival {
    /** It restarts the ranks that were given up, and replaces a mesh of another kind. */
    NEW,
    /** The offer was repeated, so it also restarts the ranks that a command has stopped. */
    RESUMING,
    /** It still restarts all ranks, but the mesh has run since, so it replaces no other. */
    RESUMING_AFTER_RUN,
    /** It does nothing, because the mesh has run since it was offered. */
    SPENT;

    Revival onRun() {
      return resumes() ? RESUMING_AFTER_RUN : SPENT;
    }

    Revival onResumed() {
      return hasRun() ? SPENT : NEW;
    }

    boolean resumes() {
      return this == RESUMING || this == RESUMING_AFTER_RUN;
    }

    boolean hasRun() {
      return this == RESUMING_AFTER_RUN || this == SPENT;
    }
  }

  OfferedMesh(
      ApplicationHost.Ports ports,
      Pacer pacer,
      SpawnMesh spec,
      String application,
      Supplier<Offer> offer,
      Supplier<Offer.Terms> terms) {
    this.ports = ports;
    this.scheduler = ports.scheduler();
    this.pacer = pacer;
    this.spec = spec;
    this.application = application;
    this.offer = offer;
    this.terms = terms;

    this.offeredAt = scheduler.now();
  }

  /** Throws if {@code holder} keeps the offered mesh from having its name. */
  static void requireCompatible(SpawnMesh spec, MeshRecord holder) {
    conflict(spec, holder)
        .ifPresent(
            why -> {
              throw ErrorCode.CONFLICT.because(why);
            });
  }

  private static Optional<String> conflict(SpawnMesh spec, MeshRecord holder) {
    boolean named = holder.name().equals(spec.mesh()) || holder.serviceName().isPresent();
    if (!named || holder.hasEnded() || isSameKind(holder, spec)) {
      return Optional.empty();
    }
    String kind =
        holder.serviceName().isPresent()
            ? "service"
            : holder
                .offerKind()
                .map(other -> callOf(other, holder.isKeyed(), holder.isOnDemand()) + " mesh")
                .orElse("mesh of " + holder.kind().text());
    return Optional.of(
        "the name '%s' is taken by a %s: choose another name, or stop that first"
            .formatted(spec.mesh(), kind));
  }

  /** Whether another application runs the mesh. An unnamed one counts as the same application. */
  static boolean isRival(String application, MeshRecord holder) {
    return !application.isEmpty()
        && !holder.hasEnded()
        && !holder.application().orElse(application).equals(application);
  }

  static String takenBy(MeshRecord holder) {
    return "the name '%s' is taken by the application '%s' in this cluster: choose another name"
        .formatted(holder.name(), holder.application().orElseThrow());
  }

  /** Remembers a rival until it has terminated, or its cluster was declared dead. */
  private void noteRival(Optional<MeshRecord> listed) {
    boolean wasKnown = rival.isPresent();
    rival =
        listed
            .or(() -> rival)
            .filter(
                holder ->
                    isRival(application, holder)
                        && holder.isOfAnotherApplication(application, ports.quorum().clusterIds()));
    if (rival.isPresent()) {
      conflict =
          rival.map(
              holder ->
                  "%s. If all its JVMs are down, run `mesh hosts forget %s`"
                      .formatted(takenBy(holder), holder.clusterId().orElse("")));
      if (!wasKnown) {
        LOG.warn("{}", conflict.get());
      }
    }
  }

  private static boolean isSameKind(MeshRecord mesh, SpawnMesh spec) {
    return mesh.type().equals(spec.type())
        && mesh.isKeyed() == spec.isKeyed()
        && mesh.isOnDemand() == spec.isOnDemand();
  }

  static String callOf(OfferKind kind, boolean keyed, boolean onDemand) {
    if (onDemand) {
      return "onDemand";
    }
    return keyed ? "perKey" : UserText.of(kind);
  }

  SpawnMesh spec() {
    return spec;
  }

  Duration age() {
    return scheduler.now().minus(offeredAt);
  }

  Optional<String> conflict() {
    return conflict;
  }

  void onListed(MeshRecord listed) {
    noteRival(Optional.of(listed));
    boolean runs = listed.isRunning() && isSameKind(listed, spec) && rival.isEmpty();
    if (runs) {
      revival = revival.onRun();
    }
    checkDue |= !runs || conflict.isPresent();
    boolean isTakeover =
        term.filter(old -> old.epoch() == listed.epoch() && !old.equals(listed.term())).isPresent();
    if (!term.equals(Optional.of(listed.term())) || !listed.isRunning()) {
      term = Optional.of(listed.term());
      acknowledged = Optional.empty();
    }
    // A successor is listed before it has an address, and asks for the offers itself.
    if (!isTakeover || checkDue) {
      review();
    }
  }

  /** Checks again that the mesh exists. */
  void recheck() {
    checkDue = true;
    review();
  }

  /** Resumes the mesh if it is stopped, and completes after the first attempt. */
  Future<?> resume() {
    revival = Revival.RESUMING;
    sendDue();
    return check.otherwiseEmpty();
  }

  /** Sends whatever is due, in its turn. */
  void review() {
    if (!reviewQueued && (isAnnouncementDue() || isCheckDue())) {
      reviewQueued = true;
      pacer.run(this::sendDue);
    }
  }

  private boolean isAnnouncementDue() {
    return !isClosed() && conflict.isEmpty() && !acknowledged.equals(Optional.of(terms.get()));
  }

  private boolean isCheckDue() {
    return !isClosed() && check.isComplete() && checkDue;
  }

  private Future<Void> sendDue() {
    reviewQueued = false;
    if (!ports.quorum().holds()) {
      return Future.succeededFuture();
    }
    return Future.join(
            isAnnouncementDue() ? announce() : Future.succeededFuture(),
            isCheckDue() ? check() : Future.succeededFuture())
        .mapEmpty();
  }

  private Future<?> check() {
    checkDue = false;
    check =
        ports
            .registry()
            .meshes()
            .get(spec.mesh())
            .compose(this::ensureExists)
            .onSuccess(exists -> revival = revival.onResumed())
            .onFailure(
                failure -> {
                  checkDue = true;
                  if (ErrorCode.BAD_REQUEST.matches(failure)) {
                    conflict = Optional.of(failure.getMessage());
                  }
                  LOG.debug("mesh {} is not spawned yet", spec.mesh(), failure);
                });
    return check;
  }

  private Future<Offer.Receipt> announce() {
    Offer current = offer.get();
    acknowledged = Optional.empty();
    return ports
        .transport()
        .ask(Addresses.controller(spec.mesh()), Action.OFFER, current, Offer.Receipt.class, TIMEOUT)
        .onSuccess(done -> acknowledged = Optional.of(current.terms()));
  }

  private Future<Void> ensureExists(Optional<MeshRecord> listed) {
    conflict = listed.flatMap(holder -> conflict(spec, holder));
    noteRival(listed);
    if (rival.isPresent()) {
      return Future.succeededFuture();
    }
    if (listed.filter(holder -> !holder.hasEnded()).isPresent()) {
      if (conflict.isPresent()) {
        return Future.succeededFuture();
      }
      revival = revival.onRun();
      // The registry may not show yet that a stop has completed.
      return revival.resumes() ? resumeIfStopped() : Future.succeededFuture();
    }
    return ports
        .registry()
        .controllers()
        .find(spec.mesh())
        .compose(
            stored -> {
              if (isClosed()) {
                return Future.succeededFuture();
              }
              // A new offer also takes the name of a stopped mesh of another kind.
              if (stored
                  .filter(
                      record ->
                          revival.hasRun() || record.order().offerType().equals(spec.offerType()))
                  .isEmpty()) {
                // Even if this spawn loses a race, any stop is now later than the offer.
                revival = revival.onResumed();
                return ports
                    .spawner()
                    .apply(spec)
                    .onSuccess(spawned -> revival = revival.onRun())
                    .mapEmpty();
              }
              Desired desired = ports.desired().apply(stored.orElseThrow());
              if (desired.terminating()) {
                return Future.failedFuture("its predecessor is being deleted");
              }
              return revival == Revival.SPENT || listed.isEmpty()
                  ? Future.succeededFuture()
                  : revive(desired);
            });
  }

  private Future<Void> resumeIfStopped() {
    return ports
        .registry()
        .controllers()
        .get(spec.mesh())
        .compose(
            stored ->
                stored
                    .map(ports.desired())
                    .filter(desired -> desired.isStopped() && !desired.terminating())
                    .map(this::revive)
                    .orElseGet(Future::succeededFuture));
  }

  /** Restarts the ranks of a terminated mesh. The start of a JVM does not undo a command. */
  private Future<Void> revive(Desired desired) {
    Ranks ranks =
        desired.shape().ranks().minus(revival.resumes() ? Ranks.none() : desired.stopped());
    if (ranks.isEmpty()) {
      revival = revival.onRun();
      LOG.warn(
          "{} stays stopped, as requested ({}). To resume it, run `mesh restart {}`, or call {} on its handle",
          spec.mesh(),
          desired.stops().get(0).stop().reason(),
          spec.mesh(),
          spec.isKeyed() ? "resume()" : "restart()");
      return Future.succeededFuture();
    }
    RestartRanks restart = new RestartRanks(spec.mesh(), ranks, "it is offered again", null);
    return tell(Action.RESTART, restart, TIMEOUT).onSuccess(running -> revival = revival.onRun());
  }

  /** Has the controller move the ranks of this JVM elsewhere, and fails if some remain. */
  Future<Void> moveOut(String reason, Duration deadline) {
    Promise<Void> moved = Promise.promise();
    Duration end = scheduler.now().plus(deadline);
    // A controller that is lost never answers, so its successor is asked too.
    Registration watch = ports.quorum().watch(() -> requestMove(reason, end, moved));
    requestMove(reason, end, moved);
    return scheduler
        .within(deadline, "migrating mesh " + spec.mesh(), moved.future())
        .onComplete(
            done -> {
              watch.close();
              moved.tryComplete();
            });
  }

  private void requestMove(String reason, Duration end, Promise<Void> moved) {
    Duration left = end.minus(scheduler.now());
    if (moved.future().isComplete() || left.toMillis() < 1) {
      return;
    }
    if (ports.fence().tenure().isEmpty() || conflict.isPresent()) {
      moved.complete();
      return;
    }
    LeaveHost request = new LeaveHost(spec.mesh(), offer.get().host(), reason, left);
    announce()
        .compose(
            receipt ->
                receipt.vacant().orElse(false)
                    ? Future.<Void>succeededFuture()
                    : tell(Action.LEAVE_HOST, request, left))
        .recover(
            failure ->
                ErrorCode.CONFLICT.matches(failure)
                    ? Future.failedFuture(failure)
                    : unlessIdle(failure))
        .onComplete(
            moved::tryComplete,
            failure -> {
              if (ErrorCode.CONFLICT.matches(failure)) {
                moved.tryFail(failure);
              } else {
                scheduler.after(RETRY_DELAY, () -> requestMove(reason, end, moved));
              }
            });
  }

  /** Ignores a missing controller if no rank runs here, as when the mesh does not exist. */
  private Future<Void> unlessIdle(Throwable failure) {
    GetStates query = new GetStates(spec.mesh(), Optional.empty());
    return ports
        .transport()
        .ask(
            Addresses.proc(offer.get().proc()),
            Action.GET_STATES,
            query,
            StateReport.class,
            TIMEOUT)
        .compose(
            report ->
                report.all().stream().allMatch(one -> one.state().status().isTerminated())
                    ? Future.succeededFuture()
                    : Future.failedFuture(failure));
  }

  private Future<Void> tell(Action action, Object request, Duration timeout) {
    return ports.transport().tell(Addresses.controller(spec.mesh()), action, request, timeout);
  }

  /**
   * Accepts no more ranks, spawns the mesh no more, and completes once a spawn in progress is over.
   */
  Future<?> close() {
    stage = stage.onClose();
    return check.otherwiseEmpty();
  }

  boolean isClosed() {
    return stage != Stage.OPEN;
  }

  /** Withdraws the offer. If it was the last one, the controller stops and deletes the mesh. */
  Future<Void> withdraw() {
    stage = Stage.WITHDRAWN;
    return announce().mapEmpty();
  }

  boolean isWithdrawn() {
    return stage == Stage.WITHDRAWN;
  }

  /** Withdraws the offer, and stops the ranks that are still here, even without a controller. */
  Future<?> stopHere() {
    return withdraw().transform(announced -> ports.stopper().apply(spec.mesh()));
  }

  /**
   * Retires the controller of a deleted mesh, which would answer for the next mesh of this name
   * until that is spawned, and deletes the state of its job unless that is to be kept. Fails only
   * if that state may remain, because the controller also retires by itself.
   */
  Future<?> freeName(Withdrawal kind) {
    Quorum quorum = ports.quorum();
    // Voters that are out of reach may still offer the name, so this is not its last withdrawal.
    if (conflict.isPresent() || (!quorum.holds() && !quorum.unreachableHosts().isEmpty())) {
      return Future.succeededFuture();
    }
    // Read before the mesh is known to be deleted, this cannot be the entry of a later one.
    Optional<FencedEntry> job =
        kind == Withdrawal.FINAL
            ? ports
                .registry()
                .controllers()
                .entries()
                .flatMap(entries -> entries.known(spec.mesh()))
            : Optional.empty();
    Future<Void> freed =
        quorum.holds()
            ? tell(Action.OFFER, offer.get(), DELETION_TIMEOUT)
                .transform(answer -> retireIfDeleted(answer, job))
            : unlessOffered(job, last -> Future.failedFuture(quorum.reason()));
    return freed
        .recover(failure -> job.isEmpty() ? Future.succeededFuture() : stateRemains(failure))
        .compose(done -> kind == Withdrawal.FINAL ? deleteStop() : Future.succeededFuture());
  }

  /** Deletes the stored stop of a mesh that was deleted, unless a later one has replaced it. */
  private Future<?> deleteStop() {
    String key = StoredStop.key(spec.mesh());
    Optional<DurableEntries> arbiter = ports.quorum().durableEntries();
    Optional<String> stop = arbiter.map(entries -> entries.known().get(key));
    if (stop.isEmpty() || !ports.quorum().holds()) {
      return Future.succeededFuture();
    }
    return ports
        .registry()
        .controllers()
        .find(spec.mesh())
        .compose(
            stored ->
                stored.isPresent()
                    ? Future.succeededFuture()
                    : arbiter.orElseThrow().edit(texts -> texts.remove(key, stop.get())));
  }

  /** The controller gives no {@code answer} if it has retired already, or is late. */
  private Future<Void> retireIfDeleted(AsyncResult<Void> answer, Optional<FencedEntry> job) {
    ControllerStore store = ports.registry().controllers();
    return store
        .find(spec.mesh())
        .compose(
            stored -> {
              if (stored.isEmpty()) {
                return tell(Action.RETIRE, new MeshQuery(spec.mesh()), DELETION_TIMEOUT)
                    .transform(
                        retired ->
                            unlessOffered(job, last -> store.entries().orElseThrow().remove(last)));
              }
              return answer.succeeded()
                  ? Future.succeededFuture()
                  : unlessOffered(job, last -> Future.failedFuture(answer.cause()));
            });
  }

  private static Future<Void> stateRemains(Throwable cause) {
    return Future.failedFuture(
        ErrorCode.UNAVAILABLE.because(
            "it has stopped here, but may keep its pause and its claims (%s). To delete them, schedule and withdraw it again"
                .formatted(ReplyFailures.describe(cause))));
  }

  /**
   * Runs {@code action} if no other JVM offers the job, and fails if that is unknown. The
   * controller has asked only the voters, but a JVM that awaits its vote needs the state too.
   */
  private Future<Void> unlessOffered(
      Optional<FencedEntry> job, Function<FencedEntry, Future<Void>> action) {
    if (job.isEmpty()) {
      return Future.succeededFuture();
    }
    Members members = ports.registry().membership();
    List<Future<Boolean>> offers =
        members.nodes().stream()
            .filter(node -> !node.equals(members.localNode()))
            .map(this::isOfferedBy)
            .toList();
    Future<?> answers = Future.join(offers);
    return answers.transform(
        asked ->
            offers.stream().anyMatch(theirs -> theirs.succeeded() && theirs.result())
                ? Future.succeededFuture()
                : answers.compose(none -> action.apply(job.get())));
  }

  private Future<Boolean> isOfferedBy(String node) {
    MeshQuery query = new MeshQuery(spec.mesh());
    return ports
        .transport()
        .ask(Addresses.offers(node), Action.GET_OFFER, query, Offer.class, DELETION_TIMEOUT)
        .map(theirs -> theirs.terms().type().equals(spec.offerType()))
        .recover(
            failure ->
                ReplyFailures.hasNoConsumer(failure)
                    ? Future.succeededFuture(false)
                    : Future.failedFuture(failure));
  }
}
