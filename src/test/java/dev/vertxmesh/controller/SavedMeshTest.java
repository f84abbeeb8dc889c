package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.controller.Subscribers.Subscriber;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.reconciler.Assignments;
import dev.vertxmesh.reconciler.Assignments.Assignment;
import dev.vertxmesh.reconciler.Assignments.Exclusion;
import dev.vertxmesh.reconciler.Assignments.Placed;
import dev.vertxmesh.reconciler.Change;
import dev.vertxmesh.reconciler.Change.Reason;
import dev.vertxmesh.reconciler.Change.Stage;
import dev.vertxmesh.reconciler.Desired;
import dev.vertxmesh.reconciler.Desired.RestartRequest;
import dev.vertxmesh.reconciler.Desired.StopRequest;
import dev.vertxmesh.reconciler.Instance;
import dev.vertxmesh.reconciler.Member;
import dev.vertxmesh.reconciler.Observed;
import dev.vertxmesh.reconciler.Observed.Check;
import dev.vertxmesh.reconciler.Observed.Hosts;
import dev.vertxmesh.reconciler.Observed.Report;
import dev.vertxmesh.reconciler.Observed.Takeover;
import dev.vertxmesh.reconciler.Observed.Target;
import dev.vertxmesh.reconciler.Plan;
import dev.vertxmesh.reconciler.Plan.Announcement;
import dev.vertxmesh.reconciler.Policy;
import dev.vertxmesh.reconciler.Reconciler;
import dev.vertxmesh.reconciler.RestartHistory;
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Rollout.Terms;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot;
import dev.vertxmesh.reconciler.Slot.Outcome;
import dev.vertxmesh.reconciler.Stop;
import dev.vertxmesh.registry.ControllerRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The golden files are records that clusters may hold, so they never change. Those of format 1 were
 * written by a controller of the second release, among fake agents.
 */
@DisplayName("the stored state of a controller")
class SavedMeshTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden");
  private static final Term TERM = new Term(7, 1);
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final Member ALPHA = Member.host("alpha", "node-a");
  private static final Member BETA = Member.host("beta", "node-b");

  @Test
  @DisplayName("format 2 is read as it was written")
  void roundTrip() {
    ControllerRecord record = throughJson(sample().toRecord(TERM));
    assertThat(record.state().getInteger("format")).isEqualTo(2);
    assertThat(record.generation()).isEqualTo(12);
    assertThat(record.order().jvmOptions()).as("the target version").isEqualTo("large");
    assertThat(SavedMesh.of(record)).isEqualTo(sample());
  }

  @Test
  @DisplayName("a golden record of format 2 opens")
  void formatTwo() throws IOException {
    assertThat(SavedMesh.of(golden("controller-2/procs.json"))).isEqualTo(sample());
  }

  @Test
  @DisplayName("a later format is refused, and the message says what to do")
  void laterFormat() {
    ControllerRecord record = sample().toRecord(TERM);
    record.state().put("format", 3).put("state", "unreadable here");
    assertThatThrownBy(() -> SavedMesh.of(record))
        .hasMessage("mesh 'crew' is stored in format 3, and this host reads up to 2: upgrade it")
        .extracting(ErrorCode::of)
        .isEqualTo(Optional.of(ErrorCode.UNAVAILABLE));
  }

  @Test
  @DisplayName("format 1, procs: hosts, incarnations and stopped ranks are kept")
  void releasedProcs() throws IOException {
    PlanRunner.Saved plan = SavedMesh.of(golden("controller-1/procs.json")).state().plan();

    assertThat(plan.desired().shape())
        .isEqualTo(
            new Shape(Extent.parse("hosts=2,procs=2"), 4, 2, List.of("alpha", "beta"), false, ""));
    assertThat(plan.desired().stopped()).isEqualTo(Ranks.of(3));
    assertThat(plan.desired().terminating()).isFalse();
    assertThat(plan.desired().rollout().state()).isEqualTo(Rollout.State.COMPLETE);
    assertThat(plan.desired().rollout().backTarget()).isZero();
    assertThat(instances(plan, Ranks.range(0, 4)))
        .containsExactly(
            "alpha v1 #1 running",
            "alpha v1 #2 running",
            "beta v1 #3 initializing",
            "beta v1 #1 stopped");
    assertThat(plan.reserved()).as("above what may not have been saved").isGreaterThan(1_000);
    assertThat(reconcile(plan, Policy.Kind.PROCS, List.of()).steps()).isEmpty();
  }

  @Test
  @DisplayName("format 1, procs: the end of a restart that was in progress is announced")
  void releasedRestart() throws IOException {
    PlanRunner.Saved plan = SavedMesh.of(golden("controller-1/procs.json")).state().plan();
    Placed starting = new Placed(Ranks.of(2), plan.assignments().slotOf(2).orElseThrow().current());

    Plan next = reconcile(plan, Policy.Kind.PROCS, List.of(Reports.of(starting, Status.RUNNING)));

    assertThat(next.announcements())
        .extracting(Announcement::kind, Announcement::ranks)
        .containsExactly(tuple(Kind.RESTARTED, Ranks.of(2)));
  }

  @Test
  @DisplayName("format 1, actors: a half-done update is halted, and a rank that gave up stays down")
  void releasedActors() throws IOException {
    SavedMesh saved = SavedMesh.of(golden("controller-1/actors.json"));
    PlanRunner.Saved plan = saved.state().plan();

    Rollout rollout = plan.desired().rollout();
    assertThat(rollout.state()).isEqualTo(Rollout.State.HALTED);
    assertThat(plan.versions().get(rollout.target()).describe()).isEqualTo("com.example.Scorer2");
    assertThat(plan.versions().get(rollout.backTarget()).describe())
        .isEqualTo("com.example.Scorer");
    assertThat(plan.desired().shape().blockSize()).isEqualTo(2);
    assertThat(instances(plan, Ranks.range(0, 4)))
        .containsExactly(
            "workers-0 v2 #2 running",
            "workers-0 v2 #3 running",
            "workers-1 v1 #5 running",
            "workers-1 v1 #6 failed");
    assertThat(plan.assignments().ranks(slot -> slot.outcome() == Outcome.GIVEN_UP))
        .isEqualTo(Ranks.of(3));
    assertThat(saved.state().members().targets())
        .extracting(Target::member)
        .extracting(Member::name, Member::host, Member::rank)
        .containsExactly(tuple("workers-0", "alpha", 0), tuple("workers-1", "beta", 1));
    assertThat(saved.subscribers())
        .extracting(Subscriber::address)
        .containsExactly("test.subscriber.0");
    assertThat(saved.events().sequence()).isEqualTo(16);
    assertThat(reconcile(plan, Policy.Kind.ACTORS, List.of()).steps()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"controller-1/procs.json", "controller-1/actors.json", "controller-2/procs.json"})
  @DisplayName("what is written beside format 2 says the same in format 1")
  void writtenForEarlierReleases(String file) throws IOException {
    SavedMesh saved = SavedMesh.of(golden(file));
    ControllerRecord record = throughJson(saved.toRecord(TERM));
    record.state().remove("format");
    record.state().remove("state");

    SavedMesh read = SavedMesh.of(record);

    PlanRunner.Saved plan = saved.state().plan();
    Ranks wanted = plan.assignments().ranks().minus(plan.desired().stopped());
    assertThat(instances(read.state().plan(), wanted)).isEqualTo(instances(plan, wanted));
    assertThat(read.state().plan().desired().stopped()).isEqualTo(plan.desired().stopped());
    assertThat(read.spec()).isEqualTo(saved.spec());
    assertThat(read.subscribers()).isEqualTo(saved.subscribers());
  }

  private static ControllerRecord golden(String file) throws IOException {
    return Json.read(ControllerRecord.class, Files.readString(GOLDEN.resolve(file)));
  }

  private static ControllerRecord throughJson(ControllerRecord record) {
    return Json.read(ControllerRecord.class, Json.toJson(record).encode());
  }

  /** For each rank: its member, version, incarnation and status. */
  private static List<String> instances(PlanRunner.Saved plan, Ranks ranks) {
    return ranks.stream()
        .mapToObj(rank -> plan.assignments().slotOf(rank).orElseThrow().current())
        .map(
            one ->
                "%s v%s #%s %s"
                    .formatted(
                        one.member().name(), one.version(), one.incarnation(), one.status().text()))
        .toList();
  }

  private static Plan reconcile(PlanRunner.Saved plan, Policy.Kind kind, List<Report> reports) {
    Policy policy =
        new Policy(kind, plan.spec().restart().orElseThrow(), false, true, false, true, 0, 0);
    Observed observed =
        new Observed(
            reports,
            Set.of(),
            Optional.empty(),
            new Takeover(Ranks.none(), plan.reserved()),
            Hosts.UNKNOWN,
            Map.of(),
            List.of(),
            Check.NONE,
            0);
    return Reconciler.reconcile(policy, plan.desired(), plan.assignments(), observed, plan.clock());
  }

  /** A proc mesh during an update, with a value in every kind of record that is stored. */
  private static SavedMesh sample() {
    Shape shape =
        new Shape(Extent.parse("hosts=2,procs=2"), 4, 2, List.of("alpha", "beta"), false, "");
    Stop stop = new Stop("not needed", 10_000, false, false);
    Rollout rollout =
        new Rollout(
            Rollout.State.RUNNING,
            2,
            1,
            0,
            false,
            "",
            3,
            new Terms(4, "more memory", 1, 20_000, 5_000, true));
    Desired desired =
        new Desired(
            5,
            shape,
            rollout,
            List.of(new StopRequest(Ranks.of(3), stop, true)),
            List.of(new RestartRequest(Ranks.of(2), 3, "it is slow", 0)),
            false);
    Versions versions =
        new Versions(
            List.of(
                new Versions.Version(1, spec("small"), NOON, ""),
                new Versions.Version(2, spec("large"), NOON.plusSeconds(60), "")));
    MeshEvent end =
        MeshEvent.ended(
            new Subject(Subject.Kind.PROC, "proc crew.2"),
            Status.FAILED,
            Cause.of(DetectedBy.PROCESS_EXIT, "it was killed"),
            NOON);
    List<MeshEvent> events = List.of(new MeshEvent("crew", Ranks.of(2), end));
    return new SavedMesh(
        new SavedMesh.State(
            12,
            new PlanRunner.Saved(versions, desired, assignments(shape, stop), 100, 90_000),
            new MeshStrategy.Saved(
                List.of("alpha", "beta"),
                List.of(new Target(ALPHA, Target.State.READY, 0, "", 0)),
                0),
            List.of(new HealthGate.Baseline("scores", 1_000, 3)),
            false),
        List.of(new Subscriber("page", "node-c", Form.PLAIN, Ranks.of(0, 1), 1)),
        new EventLog.Saved(events, events, 9));
  }

  private static SpawnMesh spec(String jvmOptions) {
    return Order.procs("crew")
        .each("procs=2")
        .put("restart", "on-failure")
        .put("jvm-options", jvmOptions)
        .spec();
  }

  private static Assignments assignments(Shape shape, Stop stop) {
    Change update =
        new Change(
            Reason.UPDATE,
            "more memory",
            2,
            1,
            20_000,
            80_000,
            Stage.VERIFYING,
            88_000,
            Optional.of(instance(ALPHA, 2, 5, Status.RUNNING)));
    Change restart =
        new Change(
            Reason.FAILURE, "restart 2", 1, 3, 0, 89_000, Stage.STARTING, 89_500, Optional.empty());
    List<Slot> slots =
        List.of(
            Slot.of(2, instance(ALPHA, 2, 4, Status.RUNNING), Outcome.NONE),
            new Slot(
                1,
                instance(ALPHA, 1, 1, Status.RUNNING),
                Outcome.NONE,
                Optional.of(update),
                new RestartHistory(List.of(), 0, 0, ""),
                0,
                1,
                Optional.empty()),
            new Slot(
                1,
                instance(BETA, 1, 3, Status.FAILED),
                Outcome.NONE,
                Optional.of(restart),
                new RestartHistory(List.of(89_000L, 89_500L), 1_000, 2, "it was killed"),
                90_500,
                0,
                Optional.of(new Slot.Rejection(2, "no model"))),
            Slot.of(
                1, new Instance(BETA, 1, 1, Status.STOPPING, Optional.of(stop)), Outcome.STOPPED));
    Instance replaced =
        new Instance(
            ALPHA,
            1,
            1,
            Status.STOPPING,
            Optional.of(new Stop("it was replaced", 20_000, false, true)));
    return new Assignments(
        shape,
        shape.extent(),
        IntStream.range(0, slots.size())
            .mapToObj(rank -> new Assignment(Ranks.of(rank), slots.get(rank)))
            .toList(),
        List.of(new Placed(Ranks.of(0), replaced)),
        List.of(new Exclusion("node-c", "no class path entry shop", 89_000, 92_000, true)),
        5);
  }

  private static Instance instance(Member host, int version, long incarnation, Status status) {
    return new Instance(host, version, incarnation, status, Optional.empty());
  }
}
