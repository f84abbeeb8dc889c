package dev.vertxmesh.controller.follow;

import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.model.reconciler.SlotState;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.protocol.MeshState.Place;
import dev.vertxmesh.protocol.ProcListing;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.Members;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A proc crashes, and the controller of its proc mesh starts a new one on another host. The actors
 * of that proc belong to another mesh, whose controller must learn where to start them again. It
 * must also learn when no proc will come, because the proc mesh has stopped or was scaled down.
 *
 * <p>This class tracks the procs on which an actor mesh runs, and gives them to the reconciler as
 * {@link #targets}. It long-polls their {@link ProcListing} while ranks wait or procs are being
 * replaced, and otherwise reads it only when needed.
 */
public final class ProcWatcher {

  private static final Logger LOG = LoggerFactory.getLogger(ProcWatcher.class);
  private static final Duration LONG_POLL_WAIT = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY = Duration.ofMillis(250);

  /**
   * How long the proc mesh may be missing from the registry, as it can be after a merge or a
   * restart of hosts.
   */
  private static final Duration MISSING_GRACE = Duration.ofSeconds(10);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final ControllerContext scope;
  private final MemberLookup lookup;
  private final String procMeshName;
  private final Set<Member> exiting = new HashSet<>();

  private final long epoch;
  private final boolean waitsForProcsToRejoin;

  /** The proc of each block of ranks. */
  private List<ProcListing.Proc> procs;

  private List<Target> targets;
  private long takeovers = -1;
  private long sequence;
  private Optional<String> orphaned = Optional.empty();
  private Optional<Duration> missingSince = Optional.empty();
  private Optional<ProcListing.Service> service = Optional.empty();

  /**
   * Whether the controller of the procs has refused a listing. It is then not asked for one again,
   * because it would log each request.
   */
  private boolean unlisted;

  /**
   * Whether {@link #procs} were freshly read. Entries restored from a predecessor lack their nodes.
   */
  private boolean current;

  private boolean watching;
  private boolean closed;
  private long timer = Scheduler.NO_TIMER;

  /**
   * Starts with the {@code known} procs, which belong to the proc mesh with the given {@code
   * epoch}.
   */
  public ProcWatcher(MeshView mesh, PlanLoop loop, long epoch, List<Target> known) {
    this.mesh = mesh;
    this.loop = loop;
    this.scope = mesh.scope();
    this.lookup = new MemberLookup(scope);
    this.procMeshName = scope.spec().on().orElseThrow();
    this.epoch = epoch;
    this.procs = known.stream().map(ProcWatcher::singleNodeListing).toList();
    this.targets = known;
    this.unlisted = known.stream().allMatch(target -> target.member().host().isEmpty());
    this.waitsForProcsToRejoin =
        unlisted
            && known.stream().noneMatch(target -> Members.isAttached(target.member().node()))
            && scope.spec().restart().filter(Restart::isForever).isPresent();
  }

  private static ProcListing.Proc singleNodeListing(Target target) {
    return new ProcListing.Proc(target, List.of(target.member().node()));
  }

  public static String spawnedAgain(String procMesh) {
    return "mesh '" + procMesh + "' of its procs was spawned again; spawn it again as well";
  }

  private String titleOfProcs() {
    return scope.vocabulary().choose("mesh '" + procMeshName + "' of its procs", scope.title());
  }

  // Queries

  public long epoch() {
    return epoch;
  }

  /** Whether the procs are external, and ranks wait for one that has left to return by its name. */
  public boolean waitsForProcsToRejoin() {
    return waitsForProcsToRejoin;
  }

  public List<Target> listed() {
    return procs.stream().map(ProcListing.Proc::target).toList();
  }

  public List<Target> targets() {
    return targets;
  }

  public boolean isOrphaned() {
    return orphaned.isPresent();
  }

  /** The start timeout of the service that the procs belong to, if it has one. */
  public Optional<Duration> startTimeout() {
    return service.flatMap(ProcListing.Service::startTimeout);
  }

  /** Whether the proc listing reports that the service has stopped. */
  public boolean hasServiceStopped() {
    return service.filter(ProcListing.Service::stopped).isPresent();
  }

  /** Whether the proc mesh has replaced {@code proc}, and knows that nothing runs on its node. */
  public boolean hasExited(Member proc) {
    return current
        && procs.stream()
            .anyMatch(
                one ->
                    one.target().member().rank() == proc.rank()
                        && one.target().member().incarnation() > proc.incarnation()
                        && !one.nodes().contains(proc.node()));
  }

  /** Records a host's report that {@code proc} is stopping or has exited. */
  public void exits(Member proc) {

    exiting.add(proc);
    update();
  }

  private void update() {
    targets = listed().stream().map(this::effective).toList();
  }

  private Target effective(Target target) {
    Member proc = target.member();
    boolean down = exiting.contains(proc) || mesh.isLost(proc);
    if (orphaned.isPresent() && (down || !target.isUsable())) {
      return target.with(Target.State.ENDED, orphaned.get());
    }
    return exiting.contains(proc) && target.isUsable()
        ? target.with(Target.State.PENDING, "")
        : target;
  }

  // Listings

  /** Whether {@code listing} comes from a controller that has been replaced. */
  boolean isOutdated(ProcListing listing) {
    return listing.epoch() < epoch || (listing.epoch() == epoch && listing.takeovers() < takeovers);
  }

  void apply(ProcListing listing) {
    if (listing.epoch() > epoch) {
      service = listing.service().map(any -> new ProcListing.Service(true, Optional.empty()));
      orphan(spawnedAgain(procMeshName));
    } else if (listing.isAfter(takeovers, sequence)) {
      unlisted = false;
      takeovers = listing.takeovers();
      sequence = listing.sequence();
      service = listing.service();
      replaceProcs(listing.procs(), listing.terminated());
    }
  }

  private void replaceProcs(List<ProcListing.Proc> all, boolean terminated) {
    int blocks = scope.spec().slice().map(Region::ranks).orElse(Math.max(all.size(), procs.size()));
    List<ProcListing.Proc> next = new ArrayList<>();
    for (int block = 0; block < blocks; block++) {
      int rank =
          scope.spec().slice().isPresent() ? scope.spec().slice().get().baseRank(block) : block;
      next.add(rank < all.size() ? all.get(rank) : removed(procs.get(block)));
    }
    procs = List.copyOf(next);
    current = true;

    missingSince = Optional.empty();
    orphaned = terminated ? Optional.of(titleOfProcs() + " has stopped") : Optional.empty();
    update();
  }

  private ProcListing.Proc removed(ProcListing.Proc proc) {
    return new ProcListing.Proc(
        proc.target()
            .with(
                Target.State.ENDED,
                scope.vocabulary().choose("its proc mesh", "the service") + " was scaled down"),
        proc.nodes());
  }

  private void orphan(String why) {
    orphaned = Optional.of(why);
    update();
  }

  /** Reads the procs that were added to the proc mesh. */
  public Future<?> extend(MeshRecord procMesh) {
    return refresh()
        .compose(
            asked ->
                takeovers >= 0 && !unlisted
                    ? Future.succeededFuture()
                    : fromRegistry(procMesh.members(), rank -> Target.State.READY, false));
  }

  public void onPlan(Plan plan) {
    if (orphaned.isPresent()) {
      List<Target> before = targets;
      update();
      if (!targets.equals(before)) {
        loop.run();
      }
    }
    boolean needed =
        plan.isWaiting()
            || mesh.hasDrains()
            || targets.stream().anyMatch(target -> target.state() == Target.State.TRIAL);
    if (needed) {
      watch(LONG_POLL_WAIT);
    }
  }

  /**
   * Reads the listing in a polling round if it is needed. Failed ranks need it, because they start
   * again when their procs are restarted, and terminate with their proc mesh.
   */
  public void onRound() {
    exiting.retainAll(mesh.members(targets).toList());
    boolean needsListing =
        takeovers < 0 || service.isPresent() || mesh.slots().anyMatch(SlotState::hasFailed);
    if ((needsListing && !unlisted && orphaned.isEmpty()) || mesh.isExhausted()) {
      watch(Duration.ZERO);
    }
  }

  private void watch(Duration maxWait) {
    if (watching || closed) {
      return;
    }
    watching = true;
    ask(maxWait)
        .otherwise(false)
        .onSuccess(
            listed -> {
              Runnable next =
                  () -> {
                    watching = false;
                    loop.run();
                  };
              if (listed && orphaned.isEmpty()) {
                next.run();
              } else if (!closed) {
                timer = scope.after(RETRY, next);
                loop.run();
              }
            });
  }

  public Future<?> refresh() {
    return ask(Duration.ZERO).otherwiseEmpty();
  }

  /** Reads the procs, and completes with whether their controller has sent a listing. */
  private Future<Boolean> ask(Duration maxWait) {
    if (waitsForProcsToRejoin) {
      return findExternal().map(false);
    }
    return (unlisted ? askForState().map(false) : askForListing(maxWait))
        .recover(failure -> onNoReply(failure).map(false))
        .onFailure(failure -> LOG.debug("{}: cannot read its procs", scope.mesh(), failure));
  }

  /**
   * Looks the external procs up in the registry. Their mesh watches only the JVMs with which it
   * began, and does not know of restarted ones.
   */
  private Future<?> findExternal() {
    return scope
        .registry()
        .procs()
        .get(listed().stream().map(target -> target.member().name()).collect(Collectors.toSet()))
        .onSuccess(
            records -> {
              procs =
                  listed().stream()
                      .map(one -> singleNodeListing(located(one.member(), records)))
                      .toList();
              update();
            });
  }

  private Target located(Member proc, List<ProcRecord> records) {
    return records.stream()
        .filter(record -> record.id().equals(proc.name()))
        .map(ProcRecord::node)
        .filter(scope.registry().membership()::isPresent)
        .map(node -> Target.of(new Member(proc.name(), "", node, proc.rank(), proc.incarnation())))
        .findAny()
        .orElseGet(() -> Target.of(proc).with(Target.State.PENDING, ""));
  }

  private Future<Boolean> askForListing(Duration maxWait) {
    ProcListing.Query query = new ProcListing.Query(procMeshName, takeovers, sequence, maxWait);
    return scope
        .client()
        .ask(
            Addresses.controller(procMeshName),
            Action.LIST_PROCS,
            query,
            ProcListing.class,
            TIMEOUT)
        .compose(this::requireLatestTerm)
        .map(
            listing -> {
              requireNotEarlier(listing.epoch());
              apply(listing);
              return true;
            })
        .recover(
            failure -> {
              unlisted = ReplyFailures.isUnknownRequest(failure);
              return unlisted ? askForState().map(false) : Future.failedFuture(failure);
            });
  }

  /**
   * Rejects the listing of a controller that this host's replica shows to be superseded. One that
   * has started from an outdated disk keeps answering until it notices.
   */
  private Future<ProcListing> requireLatestTerm(ProcListing listing) {
    if (!scope.resident() || listing.takeovers() == takeovers) {
      return Future.succeededFuture(listing);
    }
    Term term = new Term(listing.epoch(), listing.takeovers());
    return scope
        .registry()
        .controllers()
        .replicated(procMeshName)
        .map(
            stored -> {
              if (stored.filter(record -> record.term().compareTo(term) > 0).isPresent()) {
                throw ErrorCode.STALE_EPOCH.because(
                    "mesh '" + procMeshName + "' has a later controller");
              }
              return listing;
            });
  }

  /**
   * Rejects an answer from an earlier mesh of the same name, whose controller may answer for a
   * while after a merge.
   */
  private void requireNotEarlier(long answering) {
    if (answering < epoch) {
      throw ErrorCode.STALE_EPOCH.because("an earlier mesh '" + procMeshName + "' has answered");
    }
  }

  private Future<?> onNoReply(Throwable failure) {
    return scope
        .registry()
        .meshes()
        .get(procMeshName)
        .compose(found -> found.isEmpty() ? isGone() : isAbandoned(found.get(), failure))
        .onSuccess(
            gone -> {
              if (gone) {
                orphan(titleOfProcs() + " has no controller");
              }
            });
  }

  private Future<Boolean> isAbandoned(MeshRecord record, Throwable failure) {
    missingSince = Optional.empty();
    if (record.epoch() > epoch) {
      orphan(spawnedAgain(procMeshName));
      return Future.succeededFuture(false);
    }
    return Future.succeededFuture(
        record.takeovers().isEmpty() && ReplyFailures.hasNoConsumer(failure));
  }

  /**
   * Whether a proc mesh that the registry lacks is gone for good. For a resident mesh, only a
   * majority of the hosts can confirm that.
   */
  private Future<Boolean> isGone() {
    if (!scope.resident()) {
      return Future.succeededFuture(true);
    }
    if (missingSince.isEmpty() || mesh.noQuorum().isPresent()) {
      missingSince = Optional.of(scope.now());
    }
    return scope.now().minus(missingSince.get()).compareTo(MISSING_GRACE) < 0
        ? Future.succeededFuture(false)
        : scope.registry().controllers().find(procMeshName).map(Optional::isEmpty);
  }

  // Controllers that have no listing, because they only watch their procs

  private Future<?> askForState() {
    MeshQuery query = new MeshQuery(procMeshName);
    return scope
        .client()
        .ask(Addresses.controller(procMeshName), Action.GET_STATE, query, MeshState.class, TIMEOUT)
        .compose(
            state -> {
              requireNotEarlier(state.epoch());
              if (state.epoch() > epoch) {
                orphan(spawnedAgain(procMeshName));
                return Future.succeededFuture();
              }
              return fromRegistry(
                  state.agents().stream().map(Place::agent).toList(),
                  UnlistedProcs.states(state),
                  state.left().union(state.restarting()).isEmpty());
            });
  }

  private Future<?> fromRegistry(
      List<String> ids, IntFunction<Target.State> states, boolean terminated) {
    return scope
        .registry()
        .procs()
        .get(Set.copyOf(ids))
        .compose(records -> lookup.members(records, index -> ids.indexOf(records.get(index).id())))
        .onSuccess(
            members -> {
              IntFunction<Target> target =
                  rank ->
                      UnlistedProcs.target(
                          rank, ids.get(rank), states.apply(rank), members, listed());
              replaceProcs(
                  IntStream.range(0, ids.size())
                      .mapToObj(target)
                      .map(ProcWatcher::singleNodeListing)
                      .toList(),
                  terminated);
            });
  }

  public void close() {
    closed = true;
    scope.scheduler().cancel(timer);
  }
}
