package dev.vertxmesh.controller.stored;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Assignments;
import dev.vertxmesh.model.reconciler.Deployment;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Observed.Target;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalNames;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.ServiceControl.ApplyService;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.registry.ControllerRecord;
import dev.vertxmesh.registry.Lineage;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/**
 * The state that a controller saves for its successor, which learns the rest from the agents.
 *
 * <p>It is stored in {@link Format2}.
 */
public record SavedMesh(State state, List<Subscriber> subscribers, SavedLog events) {

  private static final int FORMAT = 2;

  /** Format 2 with a table of keys. */
  private static final int KEYED_FORMAT = 3;

  /** The state of a mesh without its events; {@code revision} rises with each write. */
  public record State(
      long revision, Plan plan, Members members, List<Baseline> baselines, boolean exhausted) {}

  /** The state of the reconciler; {@code clock} is the time of the mesh when it was saved. */
  public record Plan(
      Versions versions, Desired desired, Assignments assignments, long reserved, long clock) {

    public SpawnMesh spec() {
      return versions.spec(desired);
    }

    /** The uploaded jars of all versions, and of the one that waits for its before-update. */
    private List<String> jars() {
      Stream<SpawnMesh> waiting =
          desired.awaitingBeforeUpdate().flatMap(Deployment::beforeUpdate).stream()
              .filter(run -> !run.request().isEmpty())
              .flatMap(run -> Json.readLenient(ApplyService.class, run.request()).update().stream())
              .map(update -> spec().with(update));
      return Stream.concat(versions.all().stream().map(Versions.Version::spec), waiting)
          .flatMap(spec -> spec.classPath().stream())
          .filter(InternalNames::isUploadedJar)
          .distinct()
          .toList();
    }
  }

  /**
   * The hosts or procs on which the ranks run.
   *
   * @param hosts the only hosts that procs may use; empty for all
   * @param targets the target member of each block of ranks; empty for a mesh that starts procs
   * @param procEpoch for an actor mesh, the epoch of its proc mesh
   */
  public record Members(List<String> hosts, List<Target> targets, long procEpoch) {}

  /** The request and failure counts of an actor mesh's old version when the update began. */
  public record Baseline(String mesh, long requests, long failures) {

    public double share() {
      return requests == 0 ? 0 : (double) failures / requests;
    }
  }

  public record Subscriber(String address, String node, Form form, Ranks ranks, int handlers) {}

  public static Desired desiredOf(ControllerRecord record) {
    return of(record).state().plan().desired();
  }

  public static SavedMesh of(ControllerRecord record) {
    JsonObject json = record.state();
    int format = json.getInteger("format", FORMAT);
    if (format > KEYED_FORMAT) {
      throw ErrorCode.UNAVAILABLE.because(
          "mesh '%s' is stored in format %s, and this host reads up to %s: upgrade it"
              .formatted(record.mesh(), format, KEYED_FORMAT));
    }
    return RecordMapper.copy(Json.readLenient(Format2.class, json), SavedMesh.class);
  }

  public SpawnMesh spec() {
    return state.plan.spec();
  }

  public ControllerRecord toRecord(Term term) {
    return toRecord(term, new JsonObject());
  }

  /** The record of a persistent mesh. */
  public ControllerRecord toRecord(Term term, Lineage lineage) {
    return toRecord(term, ControllerRecord.listing(lineage));
  }

  private ControllerRecord toRecord(Term term, JsonObject lineage) {
    Plan plan = state.plan;
    SpawnMesh spec = spec();

    JsonObject format = JsonObject.of("format", spec.isKeyed() ? KEYED_FORMAT : FORMAT);
    long lastToken = SpawnActors.fencingToken(term.epoch(), plan.reserved);
    JsonObject forStore =
        ControllerRecord.listing(plan.jars())
            .mergeIn(ControllerRecord.listing(lastToken))
            .mergeIn(lineage);
    JsonObject json =
        Json.deferred(
            new JsonObject().mergeIn(format).mergeIn(forStore),
            () -> List.of(RecordMapper.copy(this, Format2.class), format, forStore));
    return new ControllerRecord(
        spec.mesh(), term.epoch(), term.takeovers(), spec, json, state.revision);
  }

  /** Prepares the JSON mapping of the stored format ahead of its first use. Blocks. */
  public static void prepare() {
    Json.prepare(Format2.class);
  }
}
