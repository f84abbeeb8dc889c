package dev.vertxmesh.controller.keys;

import dev.vertxmesh.controller.event.EventLog;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshView;
import dev.vertxmesh.controller.port.PlanLoop;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.KeyState;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Phase;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.Endpoint;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.KeyMessages.AskKey;
import dev.vertxmesh.protocol.KeyMessages.FindKeys;
import dev.vertxmesh.protocol.KeyMessages.FoundKeys;
import dev.vertxmesh.protocol.KeyMessages.KeyAnswer;
import dev.vertxmesh.protocol.KeyMessages.KeyQuery;
import dev.vertxmesh.protocol.KeyMessages.KeyStates;
import dev.vertxmesh.protocol.KeyMessages.RestartKey;
import dev.vertxmesh.settings.MeshSettings;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Serves the queries and commands that name keys. */
final class KeyRequests {

  /** How long a query waits for the first read. */
  private static final Duration FIRST_READ_WAIT = Duration.ofSeconds(1);

  /** A command no longer waits for starts if none of them finishes within this time. */
  private static final Duration START_PATIENCE = Duration.ofSeconds(10);

  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(100);
  static final Duration ASK_MARGIN = Duration.ofSeconds(2);

  private final MeshView mesh;
  private final PlanLoop loop;
  private final EventLog log;
  private final KeyCatalog catalog;
  private final KeyRounds rounds;
  private final Supplier<List<Member>> jvms;
  private final Supplier<Optional<String>> readFailure;
  private final ControllerContext scope;

  /** The incarnations whose starts hang, and hold up no further command. */
  private Set<Long> hanging = Set.of();

  KeyRequests(
      MeshView mesh,
      PlanLoop loop,
      EventLog log,
      KeyCatalog catalog,
      KeyRounds rounds,
      Supplier<List<Member>> jvms,
      Supplier<Optional<String>> readFailure) {
    this.mesh = mesh;
    this.loop = loop;
    this.log = log;
    this.catalog = catalog;
    this.rounds = rounds;
    this.jvms = jvms;
    this.readFailure = readFailure;
    this.scope = mesh.scope();
  }

  void serve(Endpoint endpoint) {
    endpoint
        .on(
            Action.GET_KEYS,
            KeyQuery.class,
            query -> firstRead(query.mesh()).map(read -> states(query)))
        .on(
            Action.FIND_KEYS,
            FindKeys.class,
            query -> firstRead(query.mesh()).map(read -> find(query)))
        .on(
            Action.RESTART_KEY,
            RestartKey.class,
            request -> firstRead(request.mesh()).compose(read -> restart(request.key())))
        .on(Action.REFRESH_KEYS, MeshQuery.class, this::onRefresh)
        .on(Action.RESUME_KEYS, MeshQuery.class, this::onResume)
        .on(Action.ASK_KEY, AskKey.class, this::onAsk);
  }

  private Future<?> firstRead(String name) {
    mesh.requireOwn(name, Ranks.none());
    return catalog.table().read()
        ? Future.succeededFuture()
        : loop.await(any -> catalog.table().read(), FIRST_READ_WAIT);
  }

  private void requireRead() {
    if (!catalog.table().read()) {
      throw ErrorCode.UNAVAILABLE.because(
          "its keys have not been read yet" + readFailure.get().map(why -> ": " + why).orElse(""));
    }
  }

  private Ranks rankOf(String key) {
    requireRead();
    return Ranks.of(
        catalog
            .rankOf(key)
            .orElseThrow(() -> ErrorCode.NOT_FOUND.because(KeyTable.unknown(scope.mesh(), key))));
  }

  // Queries

  private FoundKeys find(FindKeys query) {
    requireRead();
    String version =
        scope.epoch() + "." + scope.term().takeovers() + "." + mesh.desired().generation();
    return new FoundKeys(
        scope.epoch(),
        version,
        version.equals(query.version()) ? Optional.empty() : Optional.of(catalog.table()));
  }

  private KeyStates states(KeyQuery query) {
    KeyTable table = catalog.table();
    Ranks running = mesh.ranks(slot -> slot.current().isServing()).intersect(table.occupied());
    Ranks asked =
        query
            .key()
            .map(this::rankOf)
            .orElse(table.occupied())
            .intersect(query.ranks().orElse(table.occupied()));
    int[] all =
        IntStream.concat(asked.minus(running).stream(), asked.intersect(running).stream())
            .toArray();
    int[] found = query.filter().map(filter -> search(all, filter)).orElse(all);
    int[] listed = Arrays.stream(found).limit(query.limit().orElse(Integer.MAX_VALUE)).toArray();
    Ranks ranks = Ranks.of(listed);
    Map<Integer, Cause> causes = causes(ranks.minus(running));
    Map<Integer, KeyState> states = new HashMap<>();
    for (Assignment one : mesh.slots().of(ranks)) {
      Slot slot = one.slot();
      // The rank of a new key still has the instance of the key that had it before.
      boolean unplaced = slot.is(Reason.SCALE) && slot.candidate().isEmpty();
      Status status = unplaced ? Status.INITIALIZING : slot.status();
      String jvm = unplaced ? "" : slot.current().member().host();
      one.ranks().stream()
          .forEach(
              rank ->
                  states.put(
                      rank,
                      new KeyState(
                          catalog.nameOf(rank),
                          rank,
                          status,
                          jvm,
                          Optional.ofNullable(causes.get(rank)))));
    }
    return new KeyStates(
        scope.mesh(),
        table.occupied().size(),
        running.size(),
        Arrays.stream(listed).mapToObj(states::get).toList(),
        readFailure.get(),
        table.read(),
        mesh.desired().isStopped(),
        query.filter().map(any -> found.length));
  }

  /** Keeps the order, except that the keys which equal the filter come first. */
  private int[] search(int[] ranks, String filter) {
    String wanted = filter.strip().toLowerCase(Locale.ROOT);
    IntStream.Builder equal = IntStream.builder();
    IntStream.Builder others = IntStream.builder();
    for (int rank : ranks) {
      String key = catalog.nameOf(rank).strip().toLowerCase(Locale.ROOT);
      if (key.contains(wanted)) {
        (key.equals(wanted) && !key.isEmpty() ? equal : others).add(rank);
      }
    }
    return IntStream.concat(equal.build(), others.build()).toArray();
  }

  /** The causes have no stack traces, because all keys may fail at once. Events have them. */
  private Map<Integer, Cause> causes(Ranks down) {
    Map<Integer, Cause> causes = new HashMap<>();
    BiConsumer<Ranks, Cause> put =
        (ranks, cause) -> ranks.intersect(down).stream().forEach(rank -> causes.put(rank, cause));
    mesh.waiting()
        .forEach(
            waiting ->
                put.accept(waiting.ranks(), Cause.of(Cause.DetectedBy.POLL, waiting.reason())));
    log.terminations(down).forEach(end -> put.accept(end.ranks(), end.brief().cause()));
    return causes;
  }

  /** A JVM that offers the mesh sends the ask, so that it waits through restarts and moves. */
  private Future<KeyAnswer> onAsk(AskKey request) {
    mesh.requireOwn(request.mesh(), Ranks.none());
    rankOf(request.key());
    String here = scope.registry().membership().localNode();
    String node =
        jvms.get().stream().map(Member::node).max(Comparator.comparing(here::equals)).orElse(here);
    Duration timeout =
        request.timeout().orElseGet(() -> scope.settings().get(MeshSettings.ASK_TIMEOUT));
    return scope
        .client()
        .ask(
            catalog.addressOf(node),
            Action.ASK_KEY,
            request,
            KeyAnswer.class,
            timeout.plus(ASK_MARGIN));
  }

  // Commands

  private Future<Ack> onRefresh(MeshQuery request) {
    mesh.requireOwn(request.mesh(), Ranks.none());
    KeyTable before = catalog.table();
    Ranks earlier = unapplied();
    return rounds
        .next()
        .compose(
            stored -> {
              KeyTable after = catalog.table();
              Ranks others =
                  Ranks.of(
                      earlier.stream()
                          .filter(rank -> idAt(before, rank).equals(idAt(after, rank)))
                          .toArray());
              Wait wait = applied -> loop.await(applied, START_PATIENCE);
              return awaitApplied(unapplied(), others, wait, scope.now().plus(COMMAND_TIMEOUT));
            });
  }

  private static String idAt(KeyTable table, int rank) {
    return rank < table.size() ? table.idAt(rank) : "";
  }

  private Future<Ack> onResume(MeshQuery request) {
    mesh.requireOwn(request.mesh(), Ranks.none());
    return restart(() -> mesh.desired().stopped(), "it is resumed");
  }

  private Future<Ack> restart(String key) {
    rankOf(key);
    if (mesh.desired().isStopped()) {
      throw ErrorCode.CONFLICT.because("'" + scope.mesh() + "' is stopped: resume it first");
    }
    return restart(() -> catalog.rankOf(key).map(Ranks::of).orElse(Ranks.none()), "restart by key");
  }

  /** The ranks are selected again for the edit, which may wait behind a change of the keys. */
  private Future<Ack> restart(Supplier<Ranks> ranks, String reason) {
    if (mesh.phase() != Phase.RUNNING) {
      throw ErrorCode.UNAVAILABLE.because("it is starting, stopping or moving to another JVM");
    }
    loop.requireRoom();
    Ranks awaited = ranks.get();
    Future<Void> stored =
        loop.request(
            desired ->
                desired.restart(
                    new Desired.RestartRequest(
                        ranks.get(), mesh.assignments().incarnation(), reason, 0)));
    Wait wait = applied -> loop.watch(awaited, applied, START_PATIENCE);
    return stored.compose(
        done -> awaitApplied(awaited, Ranks.none(), wait, scope.now().plus(COMMAND_TIMEOUT)));
  }

  /** Waits for a condition, for {@link #START_PATIENCE} at most. */
  private interface Wait {
    Future<Boolean> until(PlanLoop.Condition condition);
  }

  /** The removed keys that may still run, and the new or changed ones before their first start. */
  private Ranks unapplied() {
    return mesh.ranks(slot -> slot.is(Reason.SCALE) || slot.is(Reason.REQUEST))
        .union(mesh.desired().restarting())
        .minus(
            mesh.ranks(
                slot ->
                    slot.starting()
                        .filter(start -> hanging.contains(start.incarnation()))
                        .isPresent()))
        .union(rounds.busy().intersect(mesh.desired().vacant()));
  }

  /** The ranks whose instances have terminated, and are stuck in their undeployment. */
  private Ranks held() {
    return rounds.busy().intersect(mesh.ranks(slot -> !slot.current().isAlive()));
  }

  /**
   * Waits for {@code ranks}, but not for stuck ones among {@code others}, which are older edits.
   */
  private Future<Ack> awaitApplied(Ranks ranks, Ranks others, Wait wait, Duration deadline) {
    Supplier<Ranks> pending =
        () ->
            unapplied()
                .intersect(ranks)
                .minus(others.isEmpty() ? others : others.intersect(held()));
    return wait.until(any -> pending.get().isEmpty())
        .compose(
            applied -> {
              Ranks left = pending.get();
              if (left.isEmpty()) {
                return Future.succeededFuture(Ack.YES);
              }
              if (mesh.phase() != Phase.RUNNING || scope.now().compareTo(deadline) >= 0) {
                throw ErrorCode.FAILED.because(
                    "the change is stored, but has not reached these keys in time: "
                        + LogText.firstOf(left.stream().mapToObj(catalog::nameOf), left.size()));
              }
              if (left.equals(ranks)) {
                hanging =
                    mesh.slots().states().stream()
                        .flatMap(
                            one ->
                                one
                                    .state()
                                    .starting()
                                    .map(Instance::incarnation)
                                    .filter(
                                        start ->
                                            one.ranks().intersects(left) || hanging.contains(start))
                                    .stream())
                        .collect(Collectors.toSet());
              }
              return awaitApplied(left, others, wait, deadline);
            });
  }
}
