package dev.vertxmesh;

import dev.vertxmesh.application.client.SpawnClient;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Restart;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ControllerMessages.StopMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.MeshState;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.subscription.FakeController;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Spawns meshes of 2 by 2 ranks on the procs p0 and p1, whatever is asked for. */
final class FakeSpawner implements SpawnClient.Spawner, AutoCloseable {

  static final Extent EXTENT = Extent.parse("hosts=2,gpus=2");

  /** A class whose spawn fails on all ranks, for two reasons. */
  static final String FAILING = "com.example.Failing";

  private static final AtomicLong EPOCHS = new AtomicLong();

  private final AtomicLong lives = new AtomicLong(10);
  private final Map<FindRanks, Promise<FoundRanks>> searches = new ConcurrentHashMap<>();
  private final Vertx vertx;
  private final String node;
  private final long epoch = EPOCHS.incrementAndGet();
  private final Map<String, FakeController> controllers = new ConcurrentHashMap<>();
  private final Map<String, Handler<MeshEvent>> owners = new ConcurrentHashMap<>();
  private final List<SpawnMesh> requests = new CopyOnWriteArrayList<>();
  private volatile List<String> members = List.of("p0", "p1");
  private volatile Ranks restarting = Ranks.none();
  private volatile List<MeshEvent> ends = List.of();
  private final List<StopMesh> stops = new CopyOnWriteArrayList<>();

  FakeSpawner(Vertx vertx) {
    this.vertx = vertx;
    this.node = Registry.of(vertx).membership().localNode();
  }

  /** Other procs than p0 and p1 for the meshes to come. */
  void place(String... procs) {
    members = List.of(procs);
  }

  /** Those who ask where ranks run, and have no answer yet, because these ranks do not run. */
  List<FindRanks> searches() {
    return List.copyOf(searches.keySet());
  }

  /** Answers them, as the mesh is now. */
  void found() {
    restarting = Ranks.none();
    Map.copyOf(searches).forEach((query, answer) -> answer.tryComplete(found(query)));
  }

  private Future<FoundRanks> find(FindRanks query) {
    if (query.patience().isZero() || !query.ranks().intersects(restarting)) {
      return Future.succeededFuture(found(query));
    }
    Promise<FoundRanks> answer = Promise.promise();
    searches.put(query, answer);
    long timer =
        vertx.setTimer(query.patience().toMillis(), late -> answer.tryComplete(found(query)));
    return answer
        .future()
        .onComplete(
            done -> {
              vertx.cancelTimer(timer);
              searches.remove(query);
            });
  }

  private FoundRanks found(FindRanks query) {
    List<MeshEvent> over =
        ends.stream()
            .filter(end -> end.concerns(query.ranks()))
            .map(end -> end.isMeshWide() ? end.withRanks(query.ranks()) : end)
            .map(end -> end.withRanks(end.ranks().intersect(query.ranks())))
            .toList();
    Ranks ended = over.stream().map(MeshEvent::ranks).reduce(Ranks.none(), Ranks::union);
    long life = lives.incrementAndGet();
    List<FoundRanks.Running> running =
        places().stream()
            .map(
                place ->
                    new FoundRanks.Running(
                        place.agent(), place.ranks().intersect(query.ranks()).minus(ended), life))
            .filter(one -> !one.ranks().isEmpty())
            .toList();
    return new FoundRanks(running, over, restarting.intersect(query.ranks()));
  }

  /** What a controller answers that has happened. */
  void ended(MeshEvent... events) {
    ends = List.of(events);
  }

  /** These ranks have ended, and will run again. */
  void restarting(Ranks ranks) {
    restarting = ranks;
  }

  private List<MeshState.Place> places() {
    int each = EXTENT.ranks() / members.size();
    return IntStream.range(0, members.size())
        .mapToObj(
            index ->
                new MeshState.Place(
                    members.get(index),
                    Addresses.proc(members.get(index)),
                    Ranks.range(index * each, (index + 1) * each)))
        .toList();
  }

  FakeController controller(String mesh) {
    return controllers.get(mesh);
  }

  List<SpawnMesh> requests() {
    return requests;
  }

  /** What the owner of a mesh gave to be notified by. */
  Handler<MeshEvent> owner(String mesh) {
    return owners.get(mesh);
  }

  List<StopMesh> stops() {
    return stops;
  }

  @Override
  public Future<MeshRecord> spawn(SpawnMesh request, Handler<MeshEvent> owner) {
    requests.add(request);
    owners.put(request.mesh(), owner);
    if (request.type().equals("no.such.Class")) {
      return Future.failedFuture("rank 0: no class no.such.Class");
    }
    if (request.type().equals(FAILING)) {
      MeshEvent some =
          new MeshEvent("scores", Ranks.range(0, 3), FakeController.failed("no model"));
      MeshEvent last = new MeshEvent("scores", Ranks.of(3), FakeController.failed("no memory"));
      return Future.failedFuture(
          ErrorCode.FAILED.because(
              "mesh 'scores' did not come up: for two reasons", List.of(some, last)));
    }
    MeshRecord record = record(request);
    return Registry.of(vertx)
        .meshes()
        .put(record)
        .compose(put -> open(request))
        .map(opened -> record);
  }

  /** As a controller home does. */
  Future<MeshState> atHome(SpawnMesh request) {
    return spawn(request, event -> {}).map(record -> state(request, Status.RUNNING));
  }

  @Override
  public void close() {
    controllers.values().forEach(FakeController::close);
  }

  private Future<Void> open(SpawnMesh request) {
    FakeController controller =
        FakeController.at(vertx, request.mesh(), epoch)
            .on(
                Action.GET_STATE,
                MeshQuery.class,
                query -> Future.succeededFuture(state(request, Status.RUNNING)))
            .on(Action.FIND_RANKS, FindRanks.class, this::find)
            .on(
                Action.STOP,
                StopMesh.class,
                stop -> {
                  stops.add(stop);
                  if (stop.ranks().isEmpty()) {
                    ended(
                        new MeshEvent(
                            request.mesh(),
                            Ranks.none(),
                            FakeController.of(MeshEvent.Kind.STOPPED, stop.reason())));
                  }
                  return Future.succeededFuture(state(request, Status.STOPPED));
                });
    controllers.put(request.mesh(), controller);
    return controller.open();
  }

  /** Rank 3 has failed; the others are as told. */
  private MeshState state(SpawnMesh request, Status status) {
    return new MeshState(
        request.mesh(),
        request.kind(),
        epoch,
        EXTENT,
        places(),
        status,
        "",
        List.of(
            new MeshState.StatusRun(Ranks.range(0, 3), status),
            new MeshState.StatusRun(Ranks.of(3), Status.FAILED)),
        Ranks.none(),
        Ranks.none(),
        Ranks.none(),
        0,
        0,
        ends,
        0L,
        Optional.empty(),
        Optional.of(restarting)
            .filter(ranks -> !ranks.isEmpty())
            .map(ranks -> new MeshState.Restarts(Restart.onFailure(), 0, ranks)),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private MeshRecord record(SpawnMesh request) {
    MeshKind kind = request.kind();
    return new MeshRecord(
        request.mesh(),
        kind,
        epoch,
        node,
        node,
        EXTENT,
        request.on().orElse(""),
        members,
        2,
        request.type(),
        "running",
        Instant.now(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
