package dev.vertxmesh.proc.intercept;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.deployment.DeploymentContext;
import java.util.Optional;

/**
 * The actor for which a verticle calls Vert.x. The {@link Deployable} of an actor implements it.
 */
public interface Caller {

  Endpoints endpoints();

  Listeners listeners();

  boolean isService();

  boolean startsFirst();

  /** The name under which it shares ports with the actors of other procs, if it does. */
  Optional<String> portGroup();

  /** The context of the actor itself, which closes after those of its children. */
  Context context();

  /** Starts a verticle that the actor has deployed. It is called on that verticle's context. */
  Future<?> startChild(Deployable verticle, Context context) throws Exception;

  /** A verticle that another one has deployed. */
  interface Descendant {
    Optional<Caller> actor();
  }

  /** The actor whose verticle, or one of whose descendants, is running on this thread. */
  static Optional<Caller> current() {
    return of(ContextInternal.current());
  }

  static Optional<Caller> of(Context context) {
    DeploymentContext deployed =
        context == null || context.deploymentID() == null
            ? null
            : ((ContextInternal) context).deployment();
    if (deployed == null) {
      return Optional.empty();
    }
    Deployable verticle = deployed.deployment().instances().iterator().next();
    if (verticle instanceof Descendant child) {
      return child.actor();
    }
    return verticle instanceof Caller actor ? Optional.of(actor) : Optional.empty();
  }
}
