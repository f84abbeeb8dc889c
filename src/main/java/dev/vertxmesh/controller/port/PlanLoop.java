package dev.vertxmesh.controller.port;

import dev.vertxmesh.controller.stored.Versions;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.reconciler.Desired;
import dev.vertxmesh.model.reconciler.Member;
import dev.vertxmesh.model.reconciler.Observed.Drain;
import dev.vertxmesh.model.reconciler.Observed.Report;
import dev.vertxmesh.model.reconciler.Plan;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The input of the reconciler: observations, changes of the desired state, and waiting callers. */
public interface PlanLoop {

  /** The state that a command can change. */
  record Intent(Desired desired, Versions versions) {

    public Intent with(Desired next) {
      return new Intent(next, versions);
    }
  }

  /**
   * A condition that a caller waits for. It receives the failures since the wait began, and may
   * throw to fail the wait.
   */
  interface Condition {
    boolean holds(List<Plan.Failure> failures);
  }

  /**
   * Runs the reconciler. It is not re-entrant: a call during a run causes another run afterwards.
   */
  void run();

  void observe(List<Report> observed);

  /**
   * Applies the complete, possibly empty, list of instances on the matching members, and marks
   * their ranks as verified.
   */
  void verify(Predicate<Member> member, List<Report> observed);

  /**
   * Stores a change of the desired state, and then applies it. The function runs a second time
   * after the write, on the state at that time, because the reconciler continues meanwhile.
   */
  Future<Void> edit(UnaryOperator<Intent> change);

  /**
   * As {@link #edit}, for a change that refuses nothing. Such changes share their write while they
   * wait for it, so thousands may be requested at once.
   */
  Future<Void> request(UnaryOperator<Desired> change);

  /** Refuses a further command while too many wait to be stored or carried out. */
  void requireRoom();

  /** Changes the metadata of the versions. The change is saved with the next stored plan. */
  void annotate(UnaryOperator<Versions> change);

  /** Completes with true once {@code condition} holds, or with false at the deadline. */
  Future<Boolean> await(Condition condition, Duration deadline);

  /**
   * As {@link #await}, for a condition that only the slots of these ranks decide. It causes no
   * plan, and only a plan that changes one of them looks at it, so thousands may wait.
   */
  Future<Boolean> watch(Ranks ranks, Condition condition, Duration deadline);

  /** Sends no steps and answers no callers until {@code precondition} has completed. */
  void hold(Future<?> precondition);

  void beginDrain(String host, Drain drain);

  void endDrains(BiPredicate<String, Drain> over);
}
