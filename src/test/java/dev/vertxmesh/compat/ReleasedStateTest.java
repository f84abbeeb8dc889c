package dev.vertxmesh.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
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
import dev.vertxmesh.reconciler.Rollout;
import dev.vertxmesh.reconciler.Shape;
import dev.vertxmesh.reconciler.Slot.Outcome;
import dev.vertxmesh.registry.ControllerRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The golden files of format 1 were written by a controller of the second release. */
@DisplayName("the stored state of the second release")
class ReleasedStateTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden");
  private static final Term TERM = new Term(7, 1);

  @Test
  @DisplayName("format 1, procs: hosts, incarnations and stopped ranks are kept")
  void releasedProcs() throws IOException {
    SavedMesh.Plan plan = SavedMesh.of(golden("controller-1/procs.json")).state().plan();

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
    assertThat(
            reconcile(plan, Policy.Kind.PROCS, List.of())
                .assignments()
                .stepsOf(plan.assignments().ranks()))
        .isEmpty();
  }

  @Test
  @DisplayName("format 1, procs: a restart that was in progress is announced when it completes")
  void releasedRestart() throws IOException {
    SavedMesh.Plan plan = SavedMesh.of(golden("controller-1/procs.json")).state().plan();
    Instance starting = plan.assignments().slots().get(2).orElseThrow().current();
    Report running =
        new Report(
            Ranks.of(2),
            starting.member(),
            starting.incarnation(),
            Status.RUNNING,
            Optional.empty(),
            Observed.Evidence.REPORTED);

    Plan next = reconcile(plan, Policy.Kind.PROCS, List.of(running));

    assertThat(next.announcements())
        .extracting(Announcement::kind, Announcement::ranks)
        .containsExactly(tuple(Kind.RESTARTED, Ranks.of(2)));
  }

  @Test
  @DisplayName("format 1, actors: a half-done update is halted, and a rank that gave up stays down")
  void releasedActors() throws IOException {
    SavedMesh saved = SavedMesh.of(golden("controller-1/actors.json"));
    SavedMesh.Plan plan = saved.state().plan();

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
    assertThat(plan.assignments().slots().ranks(slot -> slot.outcome() == Outcome.GIVEN_UP))
        .isEqualTo(Ranks.of(3));
    assertThat(saved.state().members().targets())
        .extracting(Target::member)
        .extracting(Member::name, Member::host, Member::rank)
        .containsExactly(tuple("workers-0", "alpha", 0), tuple("workers-1", "beta", 1));
    assertThat(saved.subscribers())
        .extracting(Subscriber::address)
        .containsExactly("test.subscriber.0");
    assertThat(saved.events().sequence()).isEqualTo(16);
    assertThat(
            reconcile(plan, Policy.Kind.ACTORS, List.of())
                .assignments()
                .stepsOf(plan.assignments().ranks()))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"controller-1/procs.json", "controller-1/actors.json", "controller-2/procs.json"})
  @DisplayName("the format 1 fields written beside format 2 describe the same state")
  void writtenForEarlierReleases(String file) throws IOException {
    SavedMesh saved = SavedMesh.of(golden(file));
    ControllerRecord record = throughJson(saved.toRecord(TERM));
    record.state().remove("format");
    record.state().remove("state");

    SavedMesh read = SavedMesh.of(record);

    SavedMesh.Plan plan = saved.state().plan();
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
  private static List<String> instances(SavedMesh.Plan plan, Ranks ranks) {
    return ranks.stream()
        .mapToObj(rank -> plan.assignments().slots().get(rank).orElseThrow().current())
        .map(
            one ->
                "%s v%s #%s %s"
                    .formatted(
                        one.member().name(), one.version(), one.incarnation(), one.status().text()))
        .toList();
  }

  private static Plan reconcile(SavedMesh.Plan plan, Policy.Kind kind, List<Report> reports) {
    Policy policy =
        new Policy(
            kind, plan.spec().restart().orElseThrow(), false, true, false, true, 0, 0, Set.of());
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
            0,
            Observed.Followers.NONE);
    return Reconciler.reconcile(policy, plan.desired(), plan.assignments(), observed, plan.clock());
  }
}
