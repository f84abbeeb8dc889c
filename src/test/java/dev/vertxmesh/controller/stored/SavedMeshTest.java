package dev.vertxmesh.controller.stored;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.KeyTable;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Assignments.Assignment;
import dev.vertxmesh.model.reconciler.Assignments.Exclusion;
import dev.vertxmesh.model.reconciler.Assignments.Placed;
import dev.vertxmesh.model.reconciler.BeforeUpdate;
import dev.vertxmesh.model.reconciler.Change;
import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Change.Stage;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Desired.RestartRequest;
import dev.vertxmesh.model.reconciler.Desired.StopRequest;
import dev.vertxmesh.model.reconciler.Instance;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.model.reconciler.Reconciler;
import dev.vertxmesh.model.reconciler.RestartHistory;
import dev.vertxmesh.model.reconciler.Rollout;
import dev.vertxmesh.model.reconciler.Rollout.Terms;
import dev.vertxmesh.model.reconciler.Shape;
import dev.vertxmesh.model.reconciler.Slot;
import dev.vertxmesh.model.reconciler.Slot.Outcome;
import dev.vertxmesh.model.reconciler.Stop;
import dev.vertxmesh.model.verdict.Verdict;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** The golden files are records that clusters may hold, so they never change. */
@DisplayName("the stored state of a controller")
class SavedMeshTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden");
  private static final Term TERM = new Term(7, 1);
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final Member ALPHA = Member.host("alpha", "node-a");
  private static final Member BETA = Member.host("beta", "node-b");
  private static final RestartHistory AFTER_BAD_INPUT =
      new RestartHistory(
          List.of(1L), 2, 3, "bad", Optional.of(new RestartHistory.InputFailures(4, 5, 6)));
  private static final Desired WITH_KEYS =
      Desired.of(new Shape(Extent.of("keys", 1), 1, 1, List.of(), false, "keys"))
          .withKeys(KeyTable.UNREAD.with(List.of(KeyTable.idOf("pump")), Ranks.none()));
  private static final String OLD_JAR = "shop-1.jar@0000000000000001";
  private static final String JAR = "shop-2.jar@0000000000000002";
  private static final String NEXT_JAR = "shop-3.jar@0000000000000003";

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
    record.state().put("format", 4).put("state", "unreadable here");
    assertThatThrownBy(() -> SavedMesh.of(record))
        .hasMessage("mesh 'crew' is stored in format 4, and this host reads up to 3: upgrade it")
        .extracting(ErrorCode::of)
        .isEqualTo(Optional.of(ErrorCode.UNAVAILABLE));
  }

  @Test
  @DisplayName("every field and enum value of format 2 is read, and written to the same bytes")
  void everyField() throws IOException {
    ControllerRecord golden = golden("controller-2/every-field.json");
    ControllerRecord written = full().toRecord(TERM);
    written.state().remove("jars");
    written.state().remove("tokens");
    // Up to release 0.10, a record also has these fields of format 1.
    ControllerRecord expected = golden("controller-2/every-field.json");
    List.of("order", "running", "where", "states", "restarts", "released")
        .forEach(expected.state()::remove);

    assertThat(SavedMesh.of(golden)).isEqualTo(full());
    assertThat(Json.toBuffer(written)).hasToString(Json.toBuffer(expected).toString());
  }

  @Test
  @DisplayName(
      "the golden record has every field of format 2, and the stored name of every constant")
  void goldenIsComplete() throws ReflectiveOperationException {
    Set<String> expected = new HashSet<>();
    for (Class<?> type : reachableFrom(SavedMesh.class)) {
      if (type.getPackage().equals(Reconciler.class.getPackage()) && type.isEnum()) {
        Stream.of(type.getEnumConstants()).forEach(one -> expected.add(type.getName() + one));
      } else if (type.isRecord() && type.getName().matches(".*\\.(reconciler|stored)\\..*")) {
        Stream.of(type.getRecordComponents()).forEach(one -> expected.add(type.getName() + one));
      }
    }
    Set<String> used = new HashSet<>();
    collect(full(), used);
    // A record has one state of its rollout: rolloutStates() has the others.
    collect(List.of(Rollout.State.RUNNING, Rollout.State.COMPLETE), used);
    // The golden record predates these fields: inputFailures() has their stored names.
    collect(AFTER_BAD_INPUT, used);
    // Format 3 adds the keys: keyTable() has their stored names.
    collect(WITH_KEYS, used);

    assertThat(expected).hasSizeGreaterThan(150);
    assertThat(used).containsAll(expected);
  }

  @Test
  void keyTable() {
    JsonObject stored = Json.toJson(RecordMapper.copy(WITH_KEYS, Format2.Desired.class));

    assertThat(stored.getJsonObject("keys"))
        .isEqualTo(JsonObject.of("ids", "Czf5jwIYyQv5qoF3", "occupied", "0", "read", true));
    assertThat(RecordMapper.copy(Json.read(Format2.Desired.class, stored), Desired.class))
        .isEqualTo(WITH_KEYS);
  }

  @Test
  void inputFailures() {
    String stored =
        """
        {"restarts":[1],"delayed":2,"consecutive":3,"first-cause":"bad",\
        "input":{"count":4,"refilled-at":5,"raised-at":6}}""";
    assertThat(Json.toText(RecordMapper.copy(AFTER_BAD_INPUT, Format2.RestartHistory.class)))
        .isEqualTo(stored);
    assertThat(
            RecordMapper.copy(
                Json.read(Format2.RestartHistory.class, stored), RestartHistory.class))
        .isEqualTo(AFTER_BAD_INPUT);
  }

  @Test
  @DisplayName("each state of a rollout has a stored name")
  void rolloutStates() {
    assertThat(Stream.of("RUNNING", "HALTED", "COMPLETE"))
        .map(word -> SavedMesh.of(edited("RUNNING", word)).state().plan().desired().rollout())
        .map(Rollout::state)
        .containsExactly(Rollout.State.RUNNING, Rollout.State.HALTED, Rollout.State.COMPLETE);
  }

  @Test
  @DisplayName("no type of the reconciler reaches the stored JSON")
  void reconcilerIsNotStored() {
    assertThat(reachableFrom(Format2.class))
        .contains(SpawnMesh.class, Status.class)
        .noneMatch(type -> type.getPackageName().equals(Reconciler.class.getPackageName()));
  }

  @Test
  @DisplayName("an unknown enum value is refused, but an unknown state of a proc counts as pending")
  void unknownWords() {
    assertThat(SavedMesh.of(edited("\"ready\"", "\"dozing\"")).state().members().targets())
        .extracting(Target::state)
        .containsExactly(Target.State.PENDING);
    assertThatThrownBy(() -> SavedMesh.of(edited("\"VERIFYING\"", "\"DOZING\"")))
        .hasMessage("the stored word 'DOZING' is not known");
  }

  @Test
  @DisplayName("a record without a required field is refused")
  void missingField() {
    assertThatThrownBy(() -> SavedMesh.of(edited("\"homes\"", "\"houses\"")))
        .hasMessageStartingWith("a stored Shape is incomplete");
  }

  @Test
  @DisplayName(
      "the record lists the jars of all versions and of a waiting deployment, and no other")
  void listsJars() {
    assertThat(throughJson(full().toRecord(TERM)).jars()).containsExactly(OLD_JAR, JAR, NEXT_JAR);
    assertThat(sample().toRecord(TERM).jars()).isEmpty();
  }

  @Test
  @DisplayName("a list of jars in a later version is not trusted")
  void laterList() {
    ControllerRecord record = full().toRecord(TERM);
    record.state().put("jars", JsonObject.of("version", 2, "names", JsonArray.of()));

    assertThat(record.jars()).contains(OLD_JAR, JAR, NEXT_JAR);
  }

  private static ControllerRecord edited(String from, String to) {
    String json = Json.toJson(sample().toRecord(TERM)).encode();
    assertThat(json).contains(from);
    return Json.read(ControllerRecord.class, json.replace(from, to));
  }

  private static Set<Class<?>> reachableFrom(Class<?> root) {
    Set<Class<?>> found = new HashSet<>();
    Deque<Type> open = new ArrayDeque<>(List.of(root));
    while (!open.isEmpty()) {
      Type next = open.pop();
      if (next instanceof ParameterizedType container) {
        open.addAll(List.of(container.getActualTypeArguments()));
      } else if (next == Assignments.class) {
        open.add(Assignments.Listed.class);
      } else if (next instanceof Class<?> type
          && !type.isPrimitive()
          && found.add(type)
          && type.isRecord()) {
        Stream.of(type.getRecordComponents()).forEach(one -> open.add(one.getGenericType()));
      }
    }
    return found;
  }

  /** Adds the constants in {@code value}, and the components that are not empty. */
  private static void collect(Object value, Set<String> used) throws ReflectiveOperationException {
    if (value instanceof Optional<?> optional) {
      collect(optional.stream().toList(), used);
    } else if (value instanceof List<?> list) {
      for (Object one : list) {
        collect(one, used);
      }
    } else if (value instanceof Enum<?> constant) {
      used.add(constant.getDeclaringClass().getName() + constant);
    } else if (value instanceof Assignments assignments) {
      collect(assignments.listed(), used);
    } else if (value instanceof Record) {
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        Object part = component.getAccessor().invoke(value);
        if (!List.of(Optional.empty(), List.of(), "").contains(part)) {
          used.add(value.getClass().getName() + component);
          collect(part, used);
        }
      }
    }
  }

  private static ControllerRecord golden(String file) throws IOException {
    return Json.read(ControllerRecord.class, Files.readString(GOLDEN.resolve(file)));
  }

  private static ControllerRecord throughJson(ControllerRecord record) {
    return Json.read(ControllerRecord.class, Json.toJson(record).encode());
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
            new Terms(4, "more memory", 1, 20_000, 5_000, true, Optional.empty()));
    Desired desired =
        new Desired(
            5,
            shape,
            rollout,
            List.of(new StopRequest(Ranks.of(3), stop, true)),
            List.of(new RestartRequest(Ranks.of(2), 3, "it is slow", 0)),
            false,
            List.of());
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
            new SavedMesh.Plan(versions, desired, assignments(shape, stop), 100, 90_000),
            new SavedMesh.Members(
                List.of("alpha", "beta"),
                List.of(new Target(ALPHA, Target.State.READY, 0, "", 0)),
                0),
            List.of(new SavedMesh.Baseline("scores", 1_000, 3)),
            false),
        List.of(new Subscriber("page", "node-c", Form.PLAIN, Ranks.of(0, 1), 1)),
        new SavedLog(events, events, 9));
  }

  /**
   * Not a state that can occur: it has every field and every constant, and the fields of a record
   * differ, so that a change of their order shows.
   */
  private static SavedMesh full() {
    Shape shape =
        new Shape(Extent.parse("hosts=2,procs=4"), 8, 4, List.of("alpha", "beta"), false, "procs");
    Shape before = new Shape(Extent.parse("replicas=3"), 3, 1, List.of("beta"), true, "replicas");
    Stop kill = new Stop("it hangs", 11, true, false);
    Member proc = new Member("crew.3.e7", "alpha", "node-a", 3, 12);
    Terms terms =
        new Terms(
            13,
            "more memory",
            2,
            14,
            15,
            true,
            Optional.of(new Rollout.Comparison(List.of("GET /items"), 16)));
    Rollout rollout =
        new Rollout(
            Rollout.State.HALTED,
            2,
            1,
            3,
            true,
            "it is worse",
            17,
            terms,
            Optional.of(new Rollout.Watch(18, 4, true)));
    String request =
        JsonObject.of(
                "mesh",
                "crew",
                "id",
                "d0",
                "generation",
                5,
                "version",
                2,
                "replicas",
                2,
                "update-order",
                "start-first",
                "update",
                JsonObject.of("mesh", "crew", "jar", NEXT_JAR))
            .encode();
    BeforeUpdate run = new BeforeUpdate(19, request, "beta", 20, 21);
    List<Deployment> deployments =
        Stream.of(
                Deployment.Stage.BEFORE_UPDATE,
                Deployment.Stage.UPDATING,
                Deployment.Stage.SCALING,
                Deployment.Stage.COMPLETE,
                Deployment.Stage.FAILED,
                Deployment.Stage.SUPERSEDED)
            .map(
                stage ->
                    new Deployment(
                        "d0",
                        stage,
                        22,
                        shape,
                        Optional.of(before),
                        5,
                        "no gone.jar@00000000000000ff here",
                        Optional.of(run)))
            .toList();
    Desired desired =
        new Desired(
            23,
            shape,
            rollout,
            List.of(new StopRequest(Ranks.of(3), kill, true)),
            List.of(new RestartRequest(Ranks.of(2), 24, "it is slow", 25)),
            true,
            deployments);
    List<Reason> reasons =
        List.of(
            Reason.SPAWN,
            Reason.SCALE,
            Reason.FAILURE,
            Reason.REQUEST,
            Reason.UPDATE,
            Reason.RESTORE,
            Reason.MIGRATE,
            Reason.REBALANCE);
    List<Stage> stages = List.of(Stage.STARTING, Stage.MIGRATING, Stage.VERIFYING, Stage.REVERTING);
    List<Outcome> outcomes =
        List.of(
            Outcome.NONE,
            Outcome.REMOVED,
            Outcome.STOPPED,
            Outcome.FINISHED,
            Outcome.FAILED,
            Outcome.GIVEN_UP);
    Instance stopping = new Instance(proc, 1, 26, Status.STOPPING, Optional.of(kill));
    List<Assignment> slots = new ArrayList<>();
    for (int rank = 0; rank < reasons.size(); rank++) {
      Change change =
          new Change(
              reasons.get(rank),
              "why",
              2,
              27,
              28,
              29,
              stages.get(rank % stages.size()),
              30,
              Optional.of(instance(BETA, 2, 31, Status.RUNNING)),
              Optional.of(32L));
      Slot slot =
          new Slot(
              1 + rank % 2,
              stopping,
              outcomes.get(rank % outcomes.size()),
              Optional.of(change),
              new RestartHistory(List.of(33L), 34, 6, "it was killed"),
              35,
              36,
              Optional.of(new Slot.Rejection(37, "no model")));
      slots.add(new Assignment(Ranks.of(rank), slot));
    }
    Assignments assignments =
        new Assignments.Listed(
                before,
                shape.extent(),
                slots,
                List.of(new Placed(Ranks.of(0), stopping)),
                List.of(new Exclusion("node-c", "it is full", 38, 39, true)),
                40)
            .indexed();
    Verdict verdict =
        new Verdict(
            Verdict.Result.WORSE,
            41,
            List.of(new Verdict.Finding("GET /", "0 failed", "9 failed")));
    Versions versions =
        new Versions(
            List.of(
                new Versions.Version(
                    1, spec(JsonObject.of("class-path", JsonArray.of(OLD_JAR, "shop"))), NOON, ""),
                new Versions.Version(
                    2,
                    spec(JsonObject.of("class-path", JsonArray.of(JAR))),
                    NOON.plusSeconds(60),
                    "it is worse",
                    Optional.of(verdict),
                    Optional.of(true))));
    List<Target> targets =
        Stream.of(Target.State.PENDING, Target.State.READY, Target.State.TRIAL, Target.State.ENDED)
            .map(state -> new Target(proc, state, 42, "it moves", 43, Optional.of(true)))
            .toList();
    List<MeshEvent> ends = sample().events().ends();
    return new SavedMesh(
        new SavedMesh.State(
            44,
            new SavedMesh.Plan(versions, desired, assignments, 45, 46),
            new SavedMesh.Members(List.of("alpha"), targets, 47),
            List.of(new SavedMesh.Baseline("scores", 48, 49)),
            true),
        sample().subscribers(),
        new SavedLog(ends, List.of(ends.get(0).withRanks(Ranks.of(5))), 50));
  }

  private static SpawnMesh spec(String jvmOptions) {
    return spec(JsonObject.of("jvm-options", jvmOptions));
  }

  private static SpawnMesh spec(JsonObject more) {
    return Json.read(
        SpawnMesh.class,
        more.put("mesh", "crew")
            .put("kind", "procs")
            .put("extent", "procs=2")
            .put("restart", "on-failure"));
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
            Optional.of(instance(ALPHA, 2, 5, Status.RUNNING)),
            Optional.empty());
    Change restart =
        new Change(
            Reason.FAILURE,
            "restart 2",
            1,
            3,
            0,
            89_000,
            Stage.STARTING,
            89_500,
            Optional.empty(),
            Optional.empty());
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
    return new Assignments.Listed(
            shape,
            shape.extent(),
            IntStream.range(0, slots.size())
                .mapToObj(rank -> new Assignment(Ranks.of(rank), slots.get(rank)))
                .toList(),
            List.of(new Placed(Ranks.of(0), replaced)),
            List.of(new Exclusion("node-c", "no class path entry shop", 89_000, 92_000, true)),
            5)
        .indexed();
  }

  private static Instance instance(Member host, int version, long incarnation, Status status) {
    return new Instance(host, version, incarnation, status, Optional.empty());
  }
}
