package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankMap;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.LocalProc.LocalInbox;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decides where the messages for each rank go: to the link to its proc, or to a search while its
 * proc is unknown. All unsent messages for a rank wait in one place, which keeps them in order.
 */
final class Routes implements ProcLink.Listener, RankSearch.Listener {

  private final Outbox outbox;
  private final Destination mesh;
  private final Map<Integer, Shortcut> shortcuts = new ConcurrentHashMap<>();
  private final SelfCalls selfCalls;
  private final Map<String, Ranks> procs = new LinkedHashMap<>();

  /** The incarnations of the ranks that the controller has located. */
  private RankMap<Long> incarnations = RankMap.empty();

  private final Map<String, ProcLink> current = new HashMap<>();

  /** The current links, and closed ones that still expect results. */
  private final List<ProcLink> links = new CopyOnWriteArrayList<>();

  private final RankSearch search;

  /** The size of the mesh by which the unsent messages have chosen their ranks. */
  private int size;

  /** An inbox in this JVM, which a caller may fill from its own thread. */
  record Shortcut(String proc, Ranks rank, LocalInbox inbox) {}

  Routes(Outbox outbox, Destination mesh) {
    this.outbox = outbox;
    this.mesh = mesh;
    this.size = mesh.size();
    this.selfCalls = new SelfCalls(outbox.context(), mesh.name());
    this.search =
        new RankSearch(
            mesh,
            this,
            outbox.newSharedBacklog(),
            task -> outbox.context().runOnContext(turn -> task.run()));
  }

  /** Routes a new call. */
  void add(Part part) {
    followResize();
    dispatch(part);
  }

  @Override
  public void route(Part part) {
    part.followKey();
    add(part);
  }

  /**
   * Routes the unsent messages again once the mesh has another size. A key must not reach its
   * former rank, which may have been removed, or may restart with a token above that of its new
   * one.
   */
  private void followResize() {
    if (size != mesh.size()) {
      size = mesh.size();
      List<Part> unsent = new ArrayList<>();
      links.forEach(link -> unsent.addAll(link.backlog().takeAll()));
      unsent.addAll(search.backlog().takeAll());
      search.abandon(removed());
      unsent.sort(Comparator.comparingLong(part -> part.call().sequence()));
      unsent.forEach(this::route);
    }
  }

  private void dispatch(Part part) {
    if (part.takeBackIfOutdated()) {
      return;
    }
    Optional<Outcome> refusal = RankSearch.refusalOnStandby(mesh);
    if (refusal.isPresent()) {
      part.settleAll(refusal.get());
      return;
    }
    if (search.ranks().intersects(part.ranks())) {
      Part held = part.split(search.ranks());
      selfCalls.onHeld(held, search.backlog());
      search.add(held);
    }
    routeToProcs(part);
    if (!part.isEmpty()) {
      part.settle(removed());
      mesh.agentsOf(part.ranks()).forEach((proc, ranks) -> assign(proc, ranks));
      Ranks unplaced = procs.remove("");
      if (unplaced == null) {
        routeToProcs(part);
      } else {
        Ranks sought =
            mesh.listsRanks()
                ? unplaced
                : procs.values().stream().reduce(Ranks.range(0, mesh.size()), Ranks::minus);
        suspend(Outcome.failed(FailureKind.RANK_DOWN, "no JVM runs it").at(sought), "", false);
        dispatch(part);
      }
    }
  }

  private void routeToProcs(Part part) {
    for (Map.Entry<String, Ranks> proc : procs.entrySet()) {
      if (part.isEmpty()) {
        return;
      }
      if (proc.getValue().intersects(part.ranks())) {
        send(proc.getKey(), part.split(proc.getValue()));
      }
    }
  }

  private void send(String proc, Part part) {
    ProcLink link = linkTo(proc);
    Ranks ranks = part.ranks();
    if (ranks.size() == 1 && link.local().isPresent()) {
      link.local()
          .get()
          .inboxOf(ranks.first())
          .ifPresent(inbox -> shortcuts.put(ranks.first(), new Shortcut(proc, ranks, inbox)));
    }
    link.add(part);
  }

  /** Returns null unless the rank is known to run in this JVM. Thread-safe. */
  Shortcut shortcutTo(int rank) {
    return shortcuts.get(rank);
  }

  private void removeShortcuts(Ranks ranks) {
    if (ranks.size() < shortcuts.size()) {
      ranks.stream().forEach(shortcuts::remove);
    } else {
      shortcuts.keySet().removeIf(ranks::contains);
    }
  }

  private ProcLink linkTo(String proc) {
    ProcLink link = current.get(proc);
    if (link == null || link.isClosed()) {
      link = new ProcLink(outbox, mesh.name(), proc, this, Optional.ofNullable(link));
      links.removeIf(earlier -> earlier.isClosed() && earlier.retire(System.nanoTime()));
      Ranks routed = procs.getOrDefault(proc, Ranks.none()).minus(search.ranks());
      links.forEach(earlier -> earlier.bypass(routed));
      current.put(proc, link);
      links.add(link);
    }
    return link;
  }

  @Override
  public void reopen(String proc) {
    linkTo(proc);
  }

  void flush() {
    links.forEach(ProcLink::flush);
    deliverSelfCalls();
  }

  @Override
  public void deliverSelfCalls() {
    if (!selfCalls.isEmpty()) {
      selfCalls.deliver(unconfirmedRanks());
    }
  }

  private Ranks unconfirmedRanks() {
    return links.stream().map(ProcLink::unconfirmedRanks).reduce(Ranks.none(), Ranks::union);
  }

  /** Completes once no message waits for its link to open. */
  Future<?> opened() {
    return Future.join(links.stream().filter(ProcLink::isBusy).map(ProcLink::opened).toList());
  }

  // Losing and finding ranks

  @Override
  public void onReturned(Part part, Outcome reason, String absentProc) {
    search.drains().onReturned(part);
    suspend(reason.at(part.ranks()), absentProc, part.returnedAgain());
    route(part);
  }

  /** Resends an ask that took a shortcut, unless later messages may have gone to another proc. */
  void onReturnedBy(String proc, Part part, Outcome reason) {
    if (procs.getOrDefault(proc, Ranks.none()).intersects(part.ranks())) {
      onReturned(part, reason, "");
    } else if (!part.takeBackIfOutdated()) {
      part.settleAll(reason);
    }
  }

  /** Holds the messages for the ranks of {@code reason} until the controller has located them. */
  private void suspend(Outcome reason, String absentProc, boolean pause) {
    Ranks ranks = reason.ranks().minus(search.ranks()).intersect(Ranks.range(0, mesh.size()));
    if (ranks.isEmpty()) {
      return;
    }
    removeShortcuts(ranks);
    search.begin(reason.at(ranks), absentProc, pause);
    List<Part> unsent = new ArrayList<>();
    links.forEach(link -> unsent.addAll(link.backlog().take(ranks)));
    unsent.forEach(this::route);
  }

  /**
   * Locates the ranks of an unresponsive proc again, because the event about their move may have
   * been lost with a controller.
   */
  @Override
  public void onUnresponsive(String proc) {
    locate(procs.getOrDefault(proc, Ranks.none()))
        .onSuccess(
            found -> {
              found.ended().forEach(end -> suspend(Outcome.ended(end), "", false));
              found.running().stream()
                  .filter(one -> !one.agent().equals(proc))
                  .forEach(one -> onMoved(one.ranks(), one.incarnation()));
            });
  }

  private Future<FoundRanks> locate(Ranks ranks) {
    return ranks.isEmpty()
        ? Future.succeededFuture(new FoundRanks(List.of(), List.of(), ranks))
        : mesh.find(new FindRanks(mesh.name(), ranks, 0L, "", Duration.ZERO), RankSearch.TIMEOUT);
  }

  @Override
  public boolean onFound(FoundRanks.Running running) {
    if (!links.stream().allMatch(link -> link.handOver(running.ranks(), running.agent()))) {
      return false;
    }
    assign(running.agent(), running.ranks());
    incarnations = incarnations.with(running.ranks(), running.incarnation());
    return true;
  }

  @Override
  public void resume(List<Part> parts) {
    parts.forEach(this::route);
    flush();
  }

  private void assign(String proc, Ranks ranks) {
    if (!procs.getOrDefault(proc, Ranks.none()).containsAll(ranks)) {
      unassign(ranks);
      procs.merge(proc, ranks, Ranks::union);
    }
  }

  private void unassign(Ranks ranks) {
    procs.replaceAll((proc, assigned) -> assigned.minus(ranks));
    procs.values().removeIf(Ranks::isEmpty);
  }

  // Events

  void onEvent(MeshEvent event) {
    // If only an actor has terminated, its proc or its successor still answers the messages.
    boolean procLost =
        event.isEnd() && !event.isMeshWide() && event.subject().kind() != Subject.Kind.ACTOR;
    if (procLost) {
      onProcLost(event);
    } else if (event.kind() == MeshEvent.Kind.MOVED) {
      onMoved(event.ranks(), event.incarnation());
    } else if (event.kind() == MeshEvent.Kind.RESIZED) {
      followResize();
      forget(removed());
      flush();
    } else if (event.kind() == MeshEvent.Kind.ENDED) {
      onMeshEnded();
    } else if (event.kind() == MeshEvent.Kind.CONTROLLER_LOST) {
      shortcuts.clear();
    }
    if (procLost || event.isBack()) {
      search.askAgain(event);
    }
  }

  private void onProcLost(MeshEvent end) {
    Ranks ranks =
        end.incarnation() == 0 ? end.ranks() : notNewerThan(end.incarnation(), end.ranks());
    Outcome lost = Outcome.ended(end).at(ranks);
    boolean namesProc = end.subject().name().startsWith("proc ");
    for (ProcLink link : links) {
      if (!namesProc) {
        failIfRouted(link, lost, end.incarnation());
      } else if (end.subject().procId().equals(link.proc())) {
        link.inFlight().toList().forEach(part -> part.settle(lost));
      }
    }
    suspend(lost, "", false);
  }

  /**
   * A loss that names no proc, such as that of a host, concerns the link to which its ranks are
   * routed. A route from the registry has no incarnation, and may already lead to the successor,
   * which only the controller can tell.
   */
  private void failIfRouted(ProcLink link, Outcome lost, long incarnation) {
    List<Part> open = link.inFlight().toList();
    Ranks routed =
        open.stream()
            .map(Part::ranks)
            .reduce(Ranks.none(), Ranks::union)
            .intersect(lost.ranks())
            .intersect(procs.getOrDefault(link.proc(), Ranks.none()));
    locate(incarnation == 0 ? Ranks.none() : notNewerThan(0, routed))
        .map(
            found ->
                found.running().stream()
                    .filter(
                        one -> one.agent().equals(link.proc()) && one.incarnation() > incarnation)
                    .map(FoundRanks.Running::ranks)
                    .reduce(routed, Ranks::minus))
        .otherwise(routed)
        .onSuccess(down -> open.forEach(part -> part.settle(lost.at(down))));
  }

  private void onMoved(Ranks ranks, long incarnation) {
    suspend(
        Outcome.failed(FailureKind.UNREACHABLE, "it has moved, and its controller is gone")
            .at(notNewerThan(incarnation - 1, ranks)),
        "",
        false);
  }

  private Ranks notNewerThan(long incarnation, Ranks ranks) {
    return incarnations.groups(ranks).entrySet().stream()
        .filter(known -> known.getKey() > incarnation)
        .map(Map.Entry::getValue)
        .reduce(ranks, Ranks::minus);
  }

  /**
   * Fails the messages in flight with the controller's causes. A proc that still runs answers or
   * returns them, and its results may arrive after this event, so it gets some time for that.
   */
  private void onMeshEnded() {
    Outcome ended = Outcome.failed(FailureKind.RANK_DOWN, "its mesh has terminated");
    Ranks all = Ranks.range(0, mesh.size());
    Future<List<MeshEvent>> causes =
        locate(
                inFlight().stream()
                    .map(Part::ranks)
                    .reduce(Ranks.none(), Ranks::union)
                    .intersect(all))
            .map(FoundRanks::ended)
            .otherwise(List.of());
    for (ProcLink link : links) {
      Supplier<List<Part>> unanswered = link.stillInFlight();
      if (!unanswered.get().isEmpty()) {
        Future.join(causes, outbox.context().owner().timer(Call.GRACE.toMillis()))
            .onSuccess(
                due -> {
                  for (Part part : unanswered.get()) {
                    causes.result().forEach(end -> part.settle(Outcome.ended(end)));
                    part.settleAll(ended);
                  }
                });
      }
    }
    suspend(ended.at(all), "", false);
  }

  private Outcome removed() {
    return Outcome.failed(
            FailureKind.RANK_DOWN, "the mesh was scaled down, and no longer has this rank")
        .at(Ranks.range(mesh.size(), Integer.MAX_VALUE));
  }

  /** Forgets where the ranks of {@code outcome} run, and completes their held messages with it. */
  void forget(Outcome outcome) {
    removeShortcuts(outcome.ranks());
    unassign(outcome.ranks());
    incarnations = incarnations.without(outcome.ranks());
    search.abandon(outcome);
  }

  /**
   * Forgets the incarnations, because a new epoch counts them from 1 again, and completes the calls
   * that were sent to the old one. If all its JVMs have crashed, no event has reported that.
   */
  void onNewEpoch() {
    incarnations = RankMap.empty();
    shortcuts.clear();
    links.forEach(ProcLink::failIfGone);
  }

  /** Has the outdated calls taken back, and returns those that have left already. */
  List<Call> recallOutdated() {
    forEachUnsent(Part::takeBackIfOutdated);
    return inFlight().stream()
        .filter(part -> !part.isEmpty())
        .map(Part::call)
        .filter(Call::isOutdated)
        .toList();
  }

  /** Passes each pending part to {@code fail}, which must settle it. */
  void failAll(Consumer<Part> fail) {
    shortcuts.clear();
    inFlight().forEach(fail);
    forEachUnsent(fail);
  }

  private void forEachUnsent(Consumer<Part> action) {
    links.forEach(link -> link.backlog().update(action));
    search.backlog().update(action);
  }

  private List<Part> inFlight() {
    return links.stream().flatMap(ProcLink::inFlight).toList();
  }

  // Time

  /** Expires messages and idle links, and repeats lost queries. */
  void tick(long now) {
    followResize();
    links.forEach(link -> link.tick(now));
    links.removeIf(link -> link.retire(now));
    current.values().removeIf(ProcLink::isClosed);
    search.tick(now);
    flush();
    if (!search.drains().isEmpty()) {
      search.drains().offer(now, search.ranks(), unconfirmedRanks(), this::linkTo);
    }
  }

  boolean isBusy() {
    return links.stream().anyMatch(ProcLink::isBusy) || !search.backlog().isEmpty();
  }

  boolean hasLinks() {
    return !links.isEmpty();
  }
}
