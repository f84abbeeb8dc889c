package dev.vertxmesh.controller;

import dev.vertxmesh.controller.MeshOrder.Saved;
import dev.vertxmesh.controller.MeshStrategy.Startable;
import dev.vertxmesh.controller.Placement.Member;
import dev.vertxmesh.controller.RankStates.Update;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Next;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Region;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HostMessages.HostState;
import dev.vertxmesh.protocol.HostMessages.SpawnProcs;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.registry.HostRecord;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Procs on hosts, which report them; the procs themselves are polled only to renew their lease. */
final class ProcStrategy extends MeshStrategy {

  private static final String DIMENSION = "hosts";

  /** A JVM starts, then actors stop and start: each of them has its own limit. */
  private static final Duration LONGEST_REPLACEMENT = Duration.ofMinutes(10);

  private final Map<Integer, Long> restarted = new HashMap<>();

  /** What starts beside the present procs, to take their place. */
  private final Map<Integer, Successor> successors = new HashMap<>();

  private record Successor(long incarnation, Duration begun) {}

  private final LostNodes lost;

  /** The nodes of hosts that end their procs, to be stopped or drained. */
  private final Set<String> leaving = new HashSet<>();

  /** The ranks whose process has certainly ended: its host has said so. */
  private Ranks ended = Ranks.none();

  ProcStrategy(ControllerContext scope) {
    super(scope);
    this.lost = new LostNodes(scope.lease());
  }

  @Override
  Saved save() {
    return new Saved(placement(), Map.copyOf(restarted), ended, 0);
  }

  @Override
  void restore(Saved saved) {
    super.restore(saved);
    restarted.putAll(saved.incarnations());
    ended = saved.ended();
  }

  @Override
  Future<Placement> findPlacement() {
    return scope.spec().on().isPresent()
        ? meshBelow(scope.spec().on().get(), MeshKind.HOSTS).compose(this::placeOn)
        : hosts(scope.spec().hosts())
            .map(hosts -> placement(Extent.of(DIMENSION, hosts.size()), hosts));
  }

  private Future<Placement> placeOn(MeshRecord hostMesh) {
    Region slice = slice(hostMesh);
    return hosts(membersIn(slice, hostMesh)).map(hosts -> placement(slice.extent(), hosts));
  }

  private Placement placement(Extent below, List<HostRecord> hosts) {
    return Placement.of(below, scope.spec().extent(), members(hosts));
  }

  @Override
  Future<List<Update>> launch(Member host, Ranks ranks, long incarnation) {
    if (incarnation != FIRST_INCARNATION) {
      ranks.stream().forEach(rank -> restarted.put(rank, incarnation));
    }
    ended = ended.minus(ranks);
    return scope
        .client()
        .tell(
            host.address(),
            Action.SPAWN_PROCS,
            order(ranks, incarnation, scope.order().split(ranks).get(0).order()),
            spawnIdle())
        .map(List.of(Update.observed(ranks, Status.INITIALIZING, Optional.empty())));
  }

  private SpawnProcs order(Ranks ranks, long incarnation, SpawnMesh order) {
    return new SpawnProcs(
        scope.mesh(),
        scope.epoch(),
        scope.address(),
        scope.lease(),
        placement().extent(),
        ranks,
        incarnation,
        order.classPath(),
        order.jvmOptions(),
        settings());
  }

  /** Hosts that have none of its ranks yet. */
  @Override
  Future<List<Member>> moreMembers(int count) {
    return (scope.spec().on().isPresent()
            ? Future.<List<HostRecord>>succeededFuture(List.of())
            : hosts(0))
        .map(
            all -> {
              List<HostRecord> others =
                  all.stream().filter(host -> find(host.name()).isEmpty()).limit(count).toList();
              if (others.size() < count) {
                throw ErrorCode.UNAVAILABLE.because(
                    "it needs %s more hosts, and can use %s".formatted(count, others.size()));
              }
              int first = placement().members().size();
              return IntStream.range(0, count)
                  .mapToObj(index -> member(first + index, others.get(index)))
                  .toList();
            });
  }

  @Override
  boolean canOverlap() {
    return true;
  }

  @Override
  Future<Void> replace(int rank, long incarnation) {
    Successor successor = new Successor(incarnation, scope.now());
    successors.put(rank, successor);
    return scope
        .client()
        .tell(
            placement().memberOf(rank).address(),
            Action.REPLACE_PROCS,
            order(Ranks.of(rank), incarnation, scope.spec()),
            LONGEST_REPLACEMENT)
        .onSuccess(replaced -> restarted.merge(rank, incarnation, Math::max))
        .onComplete(over -> successors.remove(rank, successor))
        .mapEmpty();
  }

  /**
   * Procs that may be started elsewhere end at once when they thaw after their lease. Those that
   * are restarted also end if an event loop is blocked, or memory has run out: the next actors
   * would suffer from it too.
   */
  private Map<String, String> settings() {
    Map<String, String> settings = new HashMap<>();
    if (scope.spec().restart().filter(Restart::isEnabled).isPresent()) {
      settings.put(MeshSettings.LEASE_GRACE.name(), "false");
      settings.put(MeshSettings.HANG_ACTION.name(), "end-proc");
    }
    String limit = MeshSettings.PROC_SPAWN_MAX_IDLE.name();
    Optional.ofNullable(scope.settings().explicit().get(limit))
        .ifPresent(text -> settings.put(limit, text));
    settings.putAll(scope.spec().settings());
    return settings;
  }

  /** By their host, which starts a few at a time. */
  @Override
  boolean areStartsLimited() {
    return true;
  }

  private String id(int rank) {
    return id(rank, restarted.getOrDefault(rank, FIRST_INCARNATION));
  }

  private String id(int rank, long incarnation) {
    return InternalNames.proc(scope.mesh(), rank, scope.epoch(), incarnation);
  }

  @Override
  List<Update> nodeEnded(String node) {
    lost.add(node, scope.now());
    return super.nodeEnded(node);
  }

  /** Their next lives may begin before the present ones end: only actors must never run twice. */
  @Override
  Ranks leave(String procMesh, String host) {
    Optional<Member> left = find(host).filter(known -> procMesh.equals(scope.mesh()));
    Ranks ranks = left.map(placement()::ranksOf).orElseGet(Ranks::none);
    left.map(Member::node).ifPresent(leaving::add);
    ended = ended.union(ranks);
    return ranks;
  }

  /** On their own host, or on another one if that is gone or ends its procs. */
  @Override
  Future<Startable> startable(Ranks due) {
    return unavailable()
        .compose(
            away -> {
              Ranks homeless = placement().ranksOf(host -> away.contains(host.node()));
              return homeless.intersects(due)
                  ? Future.all(scope.registry().hosts().list(), scope.registry().procs().list())
                      .map(read -> move(due, away, read.resultAt(0), read.resultAt(1)))
                      .map(obstacle -> startable(due, away, obstacle))
                  : Future.succeededFuture(startable(due, away, Optional.empty()));
            });
  }

  private Startable startable(Ranks due, Set<String> away, Optional<String> obstacle) {
    Ranks housed = placement().ranksOf(host -> !away.contains(host.node())).intersect(due);
    return new Startable(housed.stream().mapToObj(Ranks::of).toList(), Map.of(), obstacle);
  }

  /** The nodes of hosts that are gone, or end their procs. */
  private Future<Set<String>> unavailable() {
    Set<String> away = new HashSet<>();
    Set<String> nodes = Set.copyOf(scope.registry().membership().nodes());
    lost.back(nodes);
    placement().members().stream()
        .map(Member::node)
        .filter(node -> !nodes.contains(node))
        .forEach(away::add);
    leaving.retainAll(nodes);
    List<Future<?>> asked =
        placement().members().stream()
            .filter(host -> leaving.contains(host.node()))
            .<Future<?>>map(
                host ->
                    scope
                        .client()
                        .ask(
                            host.address(),
                            Action.DESCRIBE_HOST,
                            new MeshQuery(scope.mesh()),
                            HostState.class,
                            scope.stateTimeout())
                        .onSuccess(
                            state -> {
                              if (!state.stopping()) {
                                leaving.remove(host.node());
                              }
                            }))
            .toList();
    return Future.join(asked)
        .transform(
            known -> {
              away.addAll(leaving);
              return Future.succeededFuture(away);
            });
  }

  /**
   * Moves ranks from hosts that are away to those with the most room.
   *
   * @return why some of them have to wait
   */
  private Optional<String> move(
      Ranks due, Set<String> away, List<HostRecord> all, List<ProcRecord> procs) {
    Set<String> nodes = Set.copyOf(scope.registry().membership().nodes());
    List<HostRecord> hosts =
        all.stream()
            .filter(host -> nodes.contains(host.node()) && !away.contains(host.node()))
            .toList();
    Map<String, Integer> room = new HashMap<>();
    hosts.forEach(host -> room.put(host.name(), host.maxProcs()));
    procs.forEach(proc -> room.computeIfPresent(proc.host(), (name, free) -> free - 1));
    Optional<String> obstacle = Optional.empty();
    for (Member gone : placement().members()) {
      Ranks homeless = placement().ranksOf(gone).intersect(due);
      if (!away.contains(gone.node()) || homeless.isEmpty()) {
        continue;
      }
      Optional<HostRecord> back =
          hosts.stream().filter(host -> host.name().equals(gone.name())).findFirst();
      if (back.isPresent()) {
        place(placement().with(member(gone.index(), back.get())));
        continue;
      }
      Ranks movable = ended.intersect(homeless);
      if (!movable.containsAll(homeless)) {
        obstacle = mayLiveOn(gone);
        movable = obstacle.isPresent() ? movable : homeless;
      }
      for (int rank : movable.stream().toArray()) {
        Optional<HostRecord> roomiest =
            hosts.stream()
                .filter(this::isAllowed)
                .filter(host -> room.get(host.name()) > 0)
                .max(Comparator.comparing(host -> room.get(host.name())));
        if (roomiest.isEmpty()) {
          return Optional.of(
              "host %s is away, and no other has room (%s)"
                  .formatted(gone.name(), MeshSettings.HOST_MAX_PROCS));
        }
        room.merge(roomiest.get().name(), -1, Integer::sum);
        move(rank, roomiest.get());
      }
    }
    return obstacle;
  }

  /** Procs may outlive their host by their lease; until then there could be two of one rank. */
  private Optional<String> mayLiveOn(Member gone) {
    if (scope.lease().isZero()) {
      return Optional.of(
          "host " + gone.name() + " is gone, and without a lease its procs may live on");
    }
    return lost.isOver(gone.node(), scope.now())
        ? Optional.empty()
        : Optional.of(
            "host " + gone.name() + " is gone, and the lease of its procs has not lapsed");
  }

  @Override
  void outvoted() {
    lost.outvoted();
  }

  @Override
  void frozen(Duration late) {
    lost.frozen(late, scope.now());
  }

  /** Whether the mesh may use it: if it stands on a mesh of hosts, only those of its slice. */
  private boolean isAllowed(HostRecord host) {
    return scope.spec().on().isEmpty() || find(host.name()).isPresent();
  }

  private Optional<Member> find(String host) {
    return placement().members().stream().filter(one -> one.name().equals(host)).findFirst();
  }

  private void move(int rank, HostRecord host) {
    int index = find(host.name()).map(Member::index).orElse(placement().members().size());
    Member member = member(index, host);
    place(placement().with(member).move(Ranks.of(rank), member));
  }

  @Override
  List<Poller.PollRequest> polls() {
    List<Poller.PollRequest> polls = new ArrayList<>();
    Duration timeout = scope.stateTimeout();
    for (Member host : placement().members()) {
      Ranks ranks = placement().ranksOf(host);
      polls.add(
          Poller.PollRequest.ofHost(host.name(), host.address(), scope.mesh(), ranks, timeout));
    }
    for (int rank = 0; rank < placement().ranks(); rank++) {
      polls.add(renewal(rank, id(rank), true, timeout));
    }
    // A lease begins with its JVM, which does not answer while it starts.
    Duration soon = scope.now().minus(scope.lease().dividedBy(3));
    successors.forEach(
        (rank, next) -> {
          if (next.begun().compareTo(soon) < 0) {
            polls.add(renewal(rank, id(rank, next.incarnation()), false, timeout));
          }
        });
    return polls;
  }

  private Poller.PollRequest renewal(int rank, String id, boolean decides, Duration timeout) {
    Ranks ranks = Ranks.of(rank);
    return new Poller.PollRequest(
        "proc " + id, Addresses.proc(id), scope.mesh(), true, false, decides, ranks, timeout);
  }

  @Override
  List<Update> read(StateReport report) {
    if (isMine(report)) {
      report.states().forEach(state -> note(report.agent(), state));
    }
    return readStarted(report);
  }

  private void note(String host, RankReport report) {
    Ranks present = report.ranks().intersect(placement().ranksOf(one -> one.name().equals(host)));
    if (report.state().status().isTerminated()) {
      ended = ended.union(present);
    }
    if (report.state().event().flatMap(MeshEvent::next).filter(Next.MOVING::equals).isPresent()) {
      find(host).map(Member::node).ifPresent(leaving::add);
    }
  }

  @Override
  Subject subject(int rank) {
    return proc(id(rank));
  }

  @Override
  List<String> listing() {
    return IntStream.range(0, placement().ranks()).mapToObj(this::id).toList();
  }
}
