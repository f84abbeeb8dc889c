package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.LeaveHost;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.reconciler.Assignments;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What controllers do to restart ranks, among agents that do as the test says. */
@Timeout(180)
@Tag("slow")
class RestarterTest {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private FakeHost alpha;

  @BeforeEach
  void host() {
    alpha = mesh.host("alpha");
  }

  private FakeSubscriber subscriber(String name) {
    FakeSubscriber hub = mesh.hub();
    hub.subscribesTo(name);
    return hub;
  }

  private static List<Kind> kinds(List<MeshEvent> events) {
    return events.stream().map(MeshEvent::kind).toList();
  }

  private void endsProc(int rank) {
    alpha.sawExit("crew", rank, mesh.worker(rank).name(), 137);
  }

  @Test
  @DisplayName("an actor that fails is deployed again: failed, restarting, restarted, each once")
  void actor() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    FakeOwner owner = mesh.owner();
    mesh.spawn(
        Order.actors("scores", "workers")
            .each("actors=4")
            .put("restart", "on-failure")
            .ownedBy(owner));
    FakeSubscriber hub = subscriber("scores");

    proc.fails("scores", 2, "broken");

    MeshEvent back = hub.awaits(Kind.RESTARTED);
    assertThat(back.ranks()).isEqualTo(Ranks.of(2));
    assertThat(back.toString())
        .startsWith("scores, rank 2: controller of scores has restarted them: away for ");
    assertThat(kinds(hub.failures())).containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    assertThat(kinds(owner.awaits(3)))
        .containsExactlyInAnyOrder(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    SpawnActors again = proc.spawns().get(1);
    assertThat(again.ranks()).isEqualTo(Ranks.of(2));
    assertThat(again.incarnation()).isEqualTo(2);
    assertThat(again.fencingToken()).isGreaterThan(proc.spawns().get(0).fencingToken());
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
    assertThat(mesh.state("scores").status()).isEqualTo(Status.RUNNING);
    assertThat(mesh.hub().subscribesTo("scores").failures()).as("the present").isEmpty();
  }

  @Test
  @DisplayName("a bad release: every start fails, then the mesh gives up, with the first cause")
  void badRelease() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(Order.actors("scores", "workers").put("restart", "on-failure 2/1m"));
    FakeSubscriber hub = subscriber("scores");
    proc.refusesSpawns(ErrorCode.CONFLICT, "no such class");

    proc.fails("scores", 0, "the first cause");

    MeshEvent end = hub.awaits(Kind.GAVE_UP);
    assertThat(end.cause().message())
        .contains("2 restarts within the limit of 2/1m")
        .contains("the first cause")
        .contains("no such class");
    hub.awaits(Kind.ENDED);
    assertThat(kinds(hub.failures()))
        .containsExactly(
            Kind.FAILED,
            Kind.RESTARTING,
            Kind.FAILED,
            Kind.RESTARTING,
            Kind.FAILED,
            Kind.GAVE_UP,
            Kind.ENDED);
  }

  @Test
  @DisplayName("a host that can start nothing at present is waited for: that costs no restart")
  void hostRefusesForNow() {
    mesh.spawn(Order.procs("crew").put("restart", "on-failure 1/1h"));
    FakeSubscriber hub = subscriber("crew");
    alpha.refusesSpawns(ErrorCode.UNAVAILABLE, "its Java is being replaced");
    endsProc(0);
    ControllerTestSupport.await("orders").until(() -> alpha.spawns().size() >= 4);

    alpha.startsRanks();

    hub.awaits(Kind.RESTARTED);
    assertThat(kinds(hub.failures())).containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
  }

  private FakeProc twoActors() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(Order.actors("scores", "workers").each("actors=2").put("restart", "on-failure"));
    return proc;
  }

  /** The second restart of rank 0 comes after a delay. */
  private static void awaitsRestart(FakeProc proc, FakeSubscriber hub) {
    proc.fails("scores", 0, "first");
    hub.awaits(Kind.RESTARTED);
    proc.fails("scores", 0, "second");
  }

  @Test
  @DisplayName("a stop during the back-off: nothing is started any more")
  void stopDuringBackOff() {
    FakeProc proc = twoActors();
    FakeSubscriber hub = subscriber("scores");
    awaitsRestart(proc, hub);

    mesh.stop("scores");

    hub.awaits(Kind.ENDED);
    assertThat(proc.spawns()).hasSize(2);
    assertThat(mesh.state("scores").restarting()).isEqualTo(Ranks.none());
  }

  @Test
  @DisplayName("a stop of one rank that waits for its restart ends that, and says so")
  void stopOfOneRank() {
    FakeProc proc = twoActors();
    FakeSubscriber hub = subscriber("scores");
    awaitsRestart(proc, hub);

    mesh.stopping("scores", Ranks.of(0), "enough", true);

    assertThat(hub.awaits(Kind.GAVE_UP).ranks()).isEqualTo(Ranks.of(0));
  }

  @Test
  @DisplayName("a stop of the last rank, while it waits for its restart, ends the mesh")
  void stopOfLastRank() {
    FakeProc proc = twoActors();
    FakeSubscriber hub = subscriber("scores");
    TestCluster.await(mesh.stopping("scores", Ranks.of(1), "enough", true));
    awaitsRestart(proc, hub);

    mesh.stopping("scores", Ranks.of(0), "enough", true);

    hub.awaits(Kind.ENDED);
    assertThat(proc.spawns()).hasSize(2);
  }

  @Test
  @DisplayName("one of two does not come up and is stopped: the other has restarted")
  void oneOfTwo() {
    mesh.setting("mesh.actor.spawn-max-idle", "30s");
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(
        Order.actors("scores", "workers").each("actors=2").put("restart", "on-failure 5/1m all"));
    FakeSubscriber hub = subscriber("scores");
    proc.startsNothing();
    proc.fails("scores", 0, "broken");
    ControllerTestSupport.await("the order").until(() -> proc.spawns().size() == 2);
    proc.says("scores", Ranks.of(0), Status.RUNNING);

    mesh.stopping("scores", Ranks.of(1), "it hangs", true);

    assertThat(hub.awaits(Kind.GAVE_UP).ranks()).isEqualTo(Ranks.of(1));
    assertThat(hub.awaits(Kind.RESTARTED).ranks()).isEqualTo(Ranks.of(0));
  }

  @Test
  @DisplayName("the mesh of their procs is spawned again: the actors have ended, and stay so")
  void procsSpawnedAgain() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(Order.actors("scores", "workers").put("restart", "on-failure"));
    FakeSubscriber hub = subscriber("scores");
    assertThat(proc.spawns()).hasSize(1);

    alpha.tellsEpoch(2);
    alpha.says("workers", Ranks.of(0), Status.RUNNING);

    assertThat(hub.awaits(Kind.FAILED).cause().message())
        .contains("mesh 'workers' of its procs was spawned again");
  }

  @Test
  @DisplayName("a stop while the start is under way ends what is starting")
  void stopDuringStart() {
    mesh.setting("mesh.actor.spawn-max-idle", "30s");
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(Order.actors("scores", "workers").put("restart", "on-failure"));
    proc.startsNothing();
    proc.fails("scores", 0, "broken");
    ControllerTestSupport.await("the order").until(() -> proc.spawns().size() == 2);

    mesh.stop("scores");

    assertThat(proc.stops()).hasSize(1);
    assertThat(mesh.statuses("scores")).containsExactly(Status.STOPPED);
  }

  @Test
  @DisplayName("the owner dies during the back-off: nothing is started for it any more")
  void ownerGone() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(
        Order.actors("scores", "workers").put("restart", "on-failure").ownedBy(mesh.owner(), 200));
    FakeSubscriber hub = subscriber("scores");
    awaitsRestart(proc, hub);

    hub.awaits(Kind.ENDED);
    assertThat(proc.spawns()).hasSize(2);
  }

  @Test
  @DisplayName("a proc that dies is started again at its rank, and its actors follow: one restart")
  void procAndActors() {
    mesh.spawn(Order.procs("crew").each("procs=2").put("restart", "on-failure"));
    mesh.spawn(Order.actors("scores", "crew").each("actors=1000").put("restart", "on-failure"));
    FakeSubscriber procs = subscriber("crew");
    FakeSubscriber actors = subscriber("scores");
    FakeProc first = mesh.worker(1);

    endsProc(1);

    assertThat(actors.awaits(Kind.RESTARTED).ranks()).isEqualTo(Ranks.range(1000, 2000));
    assertThat(kinds(actors.failures()))
        .containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    assertThat(kinds(procs.failures()))
        .containsExactly(Kind.FAILED, Kind.RESTARTING, Kind.RESTARTED);
    FakeProc second = mesh.worker(1);
    assertThat(second).isNotSameAs(first);
    assertThat(second.spawns()).hasSize(1);
    assertThat(mesh.state("scores").agents().get(1).agent()).isEqualTo(second.name());
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName("a proc that dies again while its actors start: they wait for the next one")
  void diesAgain() {
    mesh.spawn(Order.procs("crew").put("restart", "on-failure"));
    mesh.spawn(Order.actors("scores", "crew").put("restart", "on-failure"));
    FakeSubscriber actors = subscriber("scores");
    endsProc(0);
    actors.awaits(Kind.RESTARTED);

    endsProc(0);

    ControllerTestSupport.await("the second restart")
        .until(() -> actors.failures(Kind.RESTARTED).size() == 2);
    assertThat(mesh.worker(0).spawns()).hasSize(1);
    assertThat(mesh.worker(0).spawns().get(0).incarnation()).isEqualTo(3);
  }

  @Test
  @DisplayName("actors stay failed if their proc does not come back")
  void procGone() {
    mesh.spawn(Order.procs("crew").each("procs=2"));
    mesh.spawn(Order.actors("scores", "crew").put("restart", "on-failure"));
    FakeSubscriber actors = subscriber("scores");

    endsProc(0);

    MeshEvent end = actors.awaits(Kind.GAVE_UP);
    assertThat(end.ranks()).isEqualTo(Ranks.of(0));
    assertThat(end.cause().message()).contains("has terminated, and is not restarted");
    assertThat(mesh.statuses("scores")).containsExactly(Status.FAILED, Status.RUNNING);
  }

  @Test
  @DisplayName("a host dies while a proc restarts on it: it starts on another one, after its lease")
  void hostDies() {
    Vertx guest = mesh.guestNode();
    FakeHost beta = mesh.host("beta", guest);
    mesh.spawn(Order.procs("crew").put("lease-ms", 400).put("restart", "on-failure"));
    FakeSubscriber procs = subscriber("crew");
    beta.startsNothing();
    beta.sawExit("crew", 1, mesh.worker(1).name(), 137);
    ControllerTestSupport.await("the order").until(() -> beta.spawns().size() == 2);

    mesh.kill(guest);

    assertThat(procs.awaits(Kind.RESTARTED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(alpha.spawns()).hasSize(2);
    assertThat(alpha.spawns().get(1).ranks()).isEqualTo(Ranks.of(1));
    assertThat(alpha.spawns().get(1).settings()).containsEntry("mesh.lease-grace", "false");
    assertThat(mesh.statuses("crew")).containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName("a host that leaves ends its procs: they and their actors go on elsewhere, for free")
  void hostLeaves() {
    FakeHost beta = mesh.host("beta", mesh.guestNode());
    mesh.spawn(Order.procs("crew").put("restart", "on-failure 1/1h"));
    mesh.spawn(Order.actors("scores", "crew").put("restart", "on-failure 1/1h"));
    FakeSubscriber actors = subscriber("scores");

    beta.movesOut("crew", 1, mesh.worker(1).name());

    assertThat(actors.awaits(Kind.MOVED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(alpha.spawns()).hasSize(2);
    assertThat(kinds(actors.failures())).containsExactly(Kind.MOVING, Kind.MOVED);
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
    endsProc(1);
    ControllerTestSupport.await("its one restart")
        .until(() -> actors.failures(Kind.RESTARTED).size() == 1);
  }

  private static Ranks ranksOn(String host, SavedMesh saved) {
    return saved.state().plan().assignments().instances().stream()
        .filter(placed -> placed.instance().member().name().equals(host))
        .map(Assignments.Placed::ranks)
        .reduce(Ranks.none(), Ranks::union);
  }

  @Test
  @DisplayName("where a rank moves is known to a successor before it begins there")
  void movesAreSaved() {
    mesh.host("beta", mesh.guestNode());
    mesh.spawn(Order.procs("crew").put("restart", "on-failure"));
    List<Ranks> savedOnAlpha = new CopyOnWriteArrayList<>();
    Handler<DeliveryContext<Object>> look =
        delivery -> {
          if (Action.SPAWN_PROCS.text().equals(delivery.message().headers().get("action"))) {
            mesh.registry()
                .controllers()
                .get("crew")
                .map(left -> SavedMesh.of(left.orElseThrow()))
                .onSuccess(saved -> savedOnAlpha.add(ranksOn("alpha", saved)))
                .onComplete(read -> delivery.next());
          } else {
            delivery.next();
          }
        };
    mesh.vertx().eventBus().addInboundInterceptor(look);
    try {
      leaveBeta("crew");
      ControllerTestSupport.await("the move").until(() -> alpha.spawns().size() == 2);
    } finally {
      mesh.vertx().eventBus().removeInboundInterceptor(look);
    }
    assertThat(savedOnAlpha).containsExactly(Ranks.range(0, 2));
  }

  @Test
  @DisplayName("a host is drained: its actors finish there, though their next proc runs already")
  void actorsFinish() {
    mesh.host("beta", mesh.guestNode());
    mesh.spawn(Order.procs("crew").put("restart", "on-failure"));
    mesh.spawn(Order.actors("scores", "crew").put("restart", "on-failure"));
    FakeSubscriber actors = subscriber("scores");
    FakeProc before = mesh.worker(1);
    before.stopsNothing();

    leaveBeta("scores");
    leaveBeta("crew");
    ControllerTestSupport.await("the next proc").until(() -> mesh.worker(1) != before);
    mesh.awaitRounds(alpha, "crew", 10);

    assertThat(before.stops()).hasSize(1);
    assertThat(kinds(actors.failures())).containsExactly(Kind.MOVING);
    before.stop("scores", Ranks.of(1));
    assertThat(actors.awaits(Kind.MOVED).ranks()).isEqualTo(Ranks.of(1));
    assertThat(actors.failures(Kind.FAILED)).isEmpty();
    assertThat(mesh.worker(1).spawns()).hasSize(1);
  }

  private void leaveBeta(String name) {
    Duration deadline = Duration.ofMinutes(1);
    LeaveHost order = new LeaveHost("crew", "beta", "new kernel", deadline, Optional.empty());
    mesh.caller().tell(Addresses.controller(name), Action.LEAVE_HOST, order, deadline);
  }

  @Test
  @DisplayName("scope all: one actor fails, the others are stopped, and all run again")
  void wholeMesh() {
    FakeProc proc = mesh.procMesh("workers", "hosts=1,procs=1", alpha).get(0);
    mesh.spawn(
        Order.actors("scores", "workers").each("actors=3").put("restart", "on-failure 5/1m all"));
    FakeSubscriber hub = subscriber("scores");

    proc.fails("scores", 1, "out of step");

    ControllerTestSupport.await("all of them")
        .until(
            () ->
                hub.failures(Kind.RESTARTED).stream()
                    .map(MeshEvent::ranks)
                    .reduce(Ranks.none(), Ranks::union)
                    .equals(Ranks.range(0, 3)));
    assertThat(proc.stops().get(0).ranks()).isEqualTo(Ranks.of(0, 2));
    assertThat(mesh.statuses("scores")).containsOnly(Status.RUNNING);
  }

  @Test
  @DisplayName("what an earlier incarnation reports late does not count")
  void lateReports() {
    mesh.spawn(Order.procs("crew").put("restart", "on-failure"));
    mesh.spawn(Order.actors("scores", "crew").put("restart", "on-failure"));
    FakeSubscriber actors = subscriber("scores");
    FakeProc first = mesh.worker(0);
    endsProc(0);
    actors.awaits(Kind.RESTARTED);

    first.fails("scores", 0, "from the past");

    assertThat(mesh.statuses("scores")).containsExactly(Status.RUNNING);
  }
}
