package dev.vertxmesh.controller.stored;

import dev.vertxmesh.controller.stored.SavedMesh.Baseline;
import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import java.util.List;
import java.util.Optional;

/**
 * The JSON of a {@link SavedMesh}. The field names appear in users' state files, so they must never
 * change, and new fields must be optional. Each record is the {@linkplain RecordMapper counterpart}
 * of the one with its name in {@code SavedMesh} or the reconciler, which documents the fields.
 */
record Format2(State state, List<Subscriber> subscribers, SavedLog events) {

  record State(
      long revision, Plan plan, Members members, List<Baseline> baselines, boolean exhausted) {}

  record Plan(
      Versions versions, Desired desired, Assignments assignments, long reserved, long clock) {}

  record Members(List<String> hosts, List<Target> targets, long procEpoch) {}

  record Target(
      Member member,
      String state,
      long renewedAt,
      String message,
      long stopDeadlineMs,
      Optional<Boolean> compared) {}

  record Member(String name, String host, String node, int rank, long incarnation) {}

  record Desired(
      long generation,
      Shape shape,
      Rollout rollout,
      List<StopRequest> stops,
      List<RestartRequest> restarts,
      boolean terminating,
      List<Deployment> deployments,
      Optional<KeyTable> keys) {}

  record KeyTable(String ids, Ranks occupied, boolean read) {}

  record Shape(
      Extent extent,
      int size,
      int blockSize,
      List<String> homes,
      boolean spread,
      String dimension) {}

  record StopRequest(Ranks ranks, Stop stop, boolean byOwner) {}

  record Stop(String reason, long deadline, boolean kill, boolean moving) {}

  record RestartRequest(Ranks ranks, long upTo, String reason, long stopDeadline) {}

  record Rollout(
      String state,
      int target,
      int lastGood,
      int previous,
      boolean back,
      String failure,
      long upTo,
      Terms terms,
      Optional<Watch> watch) {}

  record Terms(
      long id,
      String reason,
      int budget,
      long stopDeadline,
      long minHealthy,
      boolean reverts,
      Optional<Comparison> comparison) {}

  record Comparison(List<String> accepted, long watch) {}

  record Watch(long until, int earlier, boolean controlled) {}

  record Deployment(
      String id,
      String stage,
      long update,
      Shape shape,
      Optional<Shape> before,
      int previous,
      String failure,
      Optional<BeforeUpdate> beforeUpdate) {}

  record BeforeUpdate(
      long generation, String request, String host, long hostStart, long deadline) {}

  record Assignments(
      Shape announced,
      Extent extent,
      List<Assignment> slots,
      List<Placed> leftovers,
      List<Exclusion> exclusions,
      long incarnation) {}

  record Assignment(Ranks ranks, Slot slot) {}

  record Placed(Ranks ranks, Instance instance) {}

  record Exclusion(String node, String reason, long since, long until, boolean refused) {}

  record Slot(
      int version,
      Instance current,
      String outcome,
      Optional<Change> change,
      RestartHistory history,
      long notBefore,
      long renewedAt,
      Optional<Rejection> rejection) {}

  record Instance(
      Member member, int version, long incarnation, Status status, Optional<Stop> stop) {}

  record Change(
      String reason,
      String message,
      int version,
      long after,
      long stopDeadline,
      long since,
      String stage,
      long stageSince,
      Optional<Instance> replacement,
      Optional<Long> passedAt) {}

  record RestartHistory(
      List<Long> restarts,
      long delayed,
      int consecutive,
      String firstCause,
      Optional<InputFailures> input) {}

  record InputFailures(long count, long refilledAt, long raisedAt) {}

  record Rejection(long proc, String cause) {}
}
