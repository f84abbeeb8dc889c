package dev.vertxmesh.controller.member;

import dev.vertxmesh.controller.event.EventLog;
import dev.vertxmesh.controller.port.ByRank;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.InstanceState;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks.Running;
import dev.vertxmesh.protocol.ErrorCode;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Locates ranks for senders. For a restarting rank, the reply waits until it runs again. */
public final class RankFinder {

  /** The maximum number of asks that wait for the restart of a rank. */
  private static final int MAX_WAITING = 1_000;

  /** For more ranks than this that are restarting, a wait that is over does not name the causes. */
  private static final int MAX_EXPLAINED = 32;

  private final MeshView mesh;
  private final MemberShape shape;
  private final EventLog log;
  private final ControllerContext scope;
  private final ByRank<Search> searches = new ByRank<>();

  /** Set once another host has the mesh, and may have restarted the ranks that are down here. */
  private Optional<Throwable> referral = Optional.empty();

  private boolean wasStopped;

  private static final class Search {
    private final FindRanks query;
    private final Promise<FoundRanks> found = Promise.promise();

    /** The agent that the sender could not reach; cleared once this controller reaches it. */
    private Optional<String> gone;

    Search(FindRanks query) {
      this.query = query;
      this.gone = Optional.of(query.gone()).filter(agent -> !agent.isEmpty());
    }
  }

  public RankFinder(MeshView mesh, MemberShape shape, EventLog log) {
    this.mesh = mesh;
    this.shape = shape;
    this.log = log;
    this.scope = mesh.scope();
  }

  public Future<FoundRanks> find(FindRanks query) {
    // The sender to a mesh with keys does not know its size.
    mesh.requireOwn(query.mesh(), scope.spec().isKeyed() ? Ranks.none() : query.ranks());
    Search search = new Search(query);
    Optional<FoundRanks> known = resultOf(search);
    if (referral.isPresent() && !terminated(query.ranks()).isEmpty()) {
      return Future.failedFuture(referral.get());
    }
    if (known.isPresent() || query.patience().isZero()) {
      return Future.succeededFuture(known.orElseGet(() -> terminationsOf(query.ranks())));
    }
    if (searches.of(query.ranks()).size() >= MAX_WAITING) {
      throw ErrorCode.UNAVAILABLE.because("busy: too many asks wait for its restart");
    }
    searches.add(search, query.ranks());
    search.gone.ifPresent(agent -> probe(search, agent));
    long timer =
        scope.after(query.patience(), () -> search.found.tryComplete(afterWait(query.ranks())));
    return search
        .found
        .future()
        .onComplete(
            done -> {
              scope.scheduler().cancel(timer);
              searches.remove(search);
            });
  }

  /** Probes the agent. If it replies, its ranks are still there, and the sender may retry. */
  private void probe(Search search, String agent) {
    scope
        .probe(Addresses.proc(agent), search.query.patience())
        .onSuccess(
            there -> {
              search.gone = Optional.empty();
              review(search);
            });
  }

  /** Answers the senders that wait for the ranks that a plan has changed. */
  public void onChange(Ranks changed) {
    // The stop of the mesh also explains ranks that had terminated without an event.
    boolean stopped = log.stop().isPresent() || mesh.isExhausted();
    boolean all = stopped != wasStopped;
    wasStopped = stopped;
    (all ? searches.all() : searches.of(changed)).forEach(this::review);
  }

  private void review(Search search) {
    resultOf(search).ifPresent(search.found::tryComplete);
  }

  /**
   * Returns the search result once any requested rank is known to be running or permanently
   * terminated.
   */
  private Optional<FoundRanks> resultOf(Search search) {
    List<Running> running = new ArrayList<>();
    Ranks asked = search.query.ranks();
    Ranks serving = mesh.slots().ranks(asked, slot -> slot.current().isServing());
    for (Assignment one : mesh.slots().of(serving)) {
      Instance current = one.slot().current();
      if (current.incarnation() > search.query.after()) {
        for (Ranks left = one.ranks(); !left.isEmpty(); ) {
          Ranks part = scope.spec().kind() == MeshKind.ACTORS ? left : Ranks.of(left.first());
          String agent = shape.agentOf(part.first(), one.slot());
          if (search.gone.filter(agent::equals).isEmpty()) {
            running.add(new Running(agent, part, current.incarnation()));
          }
          left = left.minus(part);
        }
      }
    }
    Ranks coming = pendingRanks(asked);
    Ranks over = terminated(asked).minus(coming);
    List<MeshEvent> ended = over.isEmpty() ? List.of() : log.terminations(over);
    return running.isEmpty() && ended.isEmpty()
        ? Optional.empty()
        : Optional.of(answer(asked, running, ended, coming));
  }

  private Ranks pendingRanks(Ranks ranks) {
    boolean restarts = mesh.phase() != Phase.ENDED;
    boolean fences = mesh.policy().direct();
    return mesh.slots()
        .ranks(
            ranks,
            slot ->
                (restarts && slot.isPending()) || (fences && isStoppedByItsJvm(slot.current())));
  }

  /**
   * Whether its JVM stops it, as after a loss of quorum. Its restart is planned only afterwards.
   */
  private static boolean isStoppedByItsJvm(InstanceState instance) {
    return instance.status() == Status.STOPPING && instance.stop().isEmpty();
  }

  private Ranks terminated(Ranks ranks) {
    return mesh.slots().ranks(ranks, slot -> slot.status().isTerminated());
  }

  /** Senders wait again each second, and so would get all causes of an outage that often. */
  private FoundRanks afterWait(Ranks ranks) {
    Ranks coming = pendingRanks(ranks);
    Ranks explained = coming.size() > MAX_EXPLAINED ? ranks.minus(coming) : ranks;
    return answer(ranks, List.of(), log.terminations(terminated(explained)), coming);
  }

  private FoundRanks terminationsOf(Ranks ranks) {
    return answer(ranks, List.of(), log.terminations(terminated(ranks)), pendingRanks(ranks));
  }

  private FoundRanks answer(
      Ranks asked, List<Running> running, List<MeshEvent> ended, Ranks coming) {
    List<MeshEvent> all = new ArrayList<>(ended);
    Ranks vacant = mesh.desired().vacant();
    if (!vacant.isEmpty()) {
      Subject subject = new Subject(Subject.Kind.ACTOR, "the verticle");
      Cause cause = Cause.of(DetectedBy.REQUEST, Desired.KEY_REMOVED);
      all.add(
          new MeshEvent(
              scope.mesh(),
              vacant,
              MeshEvent.ended(subject, Status.STOPPED, cause, Instant.now())));
    }
    return new FoundRanks(
        running, all, coming, mesh.noQuorum(), Optional.of(scope.epoch()), stopping(asked));
  }

  private Optional<List<Running>> stopping(Ranks asked) {
    if (scope.spec().kind() != MeshKind.ACTORS) {
      return Optional.empty();
    }
    Ranks ranks = mesh.slots().ranks(asked, slot -> isStopping(slot.current()));
    List<Running> instances = new ArrayList<>();
    for (Assignment one : mesh.slots().of(ranks)) {
      String agent = shape.agentOf(one.ranks().first(), one.slot());
      instances.add(new Running(agent, one.ranks(), one.slot().current().incarnation()));
    }
    return instances.isEmpty() ? Optional.empty() : Optional.of(instances);
  }

  private static boolean isStopping(InstanceState instance) {
    return instance.status() == Status.STOPPING
        || (instance.status() == Status.RUNNING && !instance.isServing());
  }

  /** Redirects the senders that wait, or would be refused, to another host. */
  public void refer(Throwable elsewhere) {
    referral = Optional.of(elsewhere);
    searches.all().forEach(search -> search.found.tryFail(elsewhere));
  }

  /** Releases the waiting senders. */
  public void close() {
    searches
        .all()
        .forEach(search -> search.found.tryComplete(terminationsOf(search.query.ranks())));
  }
}
