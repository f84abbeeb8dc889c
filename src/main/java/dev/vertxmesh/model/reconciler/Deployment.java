package dev.vertxmesh.model.reconciler;

import dev.vertxmesh.model.reconciler.Change.Reason;
import dev.vertxmesh.model.reconciler.Observed.Followers;
import java.util.Optional;

/**
 * A request that changes the version and the replica count of a service together. The rolling
 * update runs first and the scaling second. If either step fails, both are undone.
 *
 * @param id the id that the sender of the request has chosen
 * @param update the id of the rolling update; 0 if the version does not change
 * @param shape the requested shape
 * @param before the shape before the deployment; absent if the deployment creates the service
 * @param previous the value of {@link Rollout#previous} before the deployment
 * @param failure why the deployment has failed; empty otherwise
 * @param beforeUpdate the run of the before-update, if the service has one
 */
public record Deployment(
    String id,
    Stage stage,
    long update,
    Shape shape,
    Optional<Shape> before,
    int previous,
    String failure,
    Optional<BeforeUpdate> beforeUpdate) {

  public enum Stage {
    /**
     * Nothing has changed yet. This stage lasts until the before-update is over or the service is
     * stopped.
     */
    BEFORE_UPDATE,
    UPDATING,
    /** The procs, and the actors on them, are being scaled to the requested shape. */
    SCALING,
    COMPLETE,
    /**
     * A step has failed. A service that existed before returns to its earlier version and shape.
     */
    FAILED,
    /** Another request has replaced the deployment. The changes made so far are not undone. */
    SUPERSEDED
  }

  /** The deployment that creates a service. */
  public static Deployment first(String id, Shape shape) {
    return new Deployment(id, Stage.SCALING, 0, shape, Optional.empty(), 0, "", Optional.empty());
  }

  public boolean isOpen() {
    return stage == Stage.BEFORE_UPDATE || stage == Stage.UPDATING || stage == Stage.SCALING;
  }

  public boolean isFirst() {
    return before.isEmpty();
  }

  Deployment at(Stage next, String cause) {
    return new Deployment(
        id, next, update, shape, before, previous, cause, beforeUpdate.map(BeforeUpdate::ended));
  }

  Deployment awaiting(BeforeUpdate run) {
    return new Deployment(
        id, Stage.BEFORE_UPDATE, update, shape, before, previous, "", Optional.of(run));
  }

  /** Takes the open deployment to its next stage, if that is due. */
  static void advance(Draft draft) {
    Optional<Deployment> open = draft.desired.openDeployment();
    if (open.isEmpty()) {
      return;
    }
    Deployment next = open.get().next(draft);
    if (!next.equals(open.get())) {
      draft.desired = draft.desired.with(next);
      draft.wakeAt(draft.now);
    }
  }

  private Deployment next(Draft draft) {
    if (draft.desired.terminating()) {
      return at(Stage.SUPERSEDED, "the service was stopped");
    }
    if (stage == Stage.BEFORE_UPDATE) {
      return this;
    }
    return stage == Stage.UPDATING ? afterUpdate(draft) : afterScaling(draft);
  }

  private Deployment afterUpdate(Draft draft) {
    Rollout rollout = draft.rollout();
    if (rollout.terms().id() != update) {
      return at(Stage.SUPERSEDED, "another update has begun: " + rollout.terms().reason());
    }
    if (!rollout.failure().isEmpty()) {
      return at(Stage.FAILED, rollout.failure());
    }
    if (rollout.isRunning()) {
      return this;
    }
    draft.desired = draft.desired.scale(shape);
    return at(Stage.SCALING, "");
  }

  private Deployment afterScaling(Draft draft) {
    Followers actors = draft.observed.followers();
    boolean current = actors.generation() == draft.desired.generation();
    Optional<String> cause =
        draft.failures.stream()
            .filter(failed -> failed.reason() == Reason.SCALE)
            .map(Plan.Failure::cause)
            .findFirst()
            .or(() -> current ? actors.failure() : Optional.empty());
    if (cause.isPresent()) {
      undo(draft, cause.get());
      return at(Stage.FAILED, cause.get());
    }
    boolean reached = current && actors.replicas() == shape.size() && draft.announced.equals(shape);
    return reached ? at(Stage.COMPLETE, "") : this;
  }

  private void undo(Draft draft, String cause) {
    before.ifPresent(old -> draft.desired = draft.desired.scale(old));
    Rollout rollout = draft.rollout();
    if (update != 0 && rollout.terms().id() == update) {
      draft.desired = draft.desired.with(rollout.undo(previous, cause, draft.lastIncarnation()));
    }
  }
}
