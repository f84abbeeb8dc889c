package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.LocalActor;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.util.Optional;
import java.util.function.Function;

/**
 * The actor on whose behalf a verticle calls Vert.x. The {@link Deployable} of an actor implements
 * it. The defaults are those of an entity.
 */
public interface Caller extends LocalActor {

  /** Tells the actor of a request what is known about its router. */
  RouterFailures.Listener ROUTERS =
      new RouterFailures.Listener() {
        @Override
        public void onFailure(Context request, Throwable failure) {
          of(request).ifPresent(actor -> actor.onRequestFailed(failure));
        }

        @Override
        public void onRouterNotFound(Context request) {
          of(request).ifPresent(Caller::onRouterNotFound);
        }
      };

  Gate gate();

  @Override
  default boolean drainWaitsFor(Context own) {
    return gate().isStopping() && Units.isInput(own);
  }

  /** Whether the verticle has started, takes work, and has not begun its stop(). */
  boolean isRunning();

  /** Returns what takes the messages at its inbox, for which it has registered {@code consumer}. */
  default Function<Message<Object>, Future<?>> inboxOf(
      Function<Message<Object>, Future<?>> consumer) {
    return consumer;
  }

  Endpoints endpoints();

  /** Empty for an actor that has never had a consumer or a server. */
  Optional<Endpoints> existingEndpoints();

  /** The listening sockets of its proc. */
  Listeners listeners();

  /** Starts a child with the Vertx that the actor was given. */
  Future<?> start(Deployable child, Context context) throws Exception;

  /** Publishes an exception that the actor has handled, as an event of its mesh. */
  void report(Cause handled);

  /** Notes a failed run of a job. Returns false if the log has it as a part of an outage. */
  default boolean onRunFailed(Cause cause) {
    return true;
  }

  default void onRunSucceeded() {}

  /** Logs the unexpected failure of a typed call, and records it for the page. Thread-safe. */
  void reportFailedCall(String method, Throwable failure);

  /** Records for the page an exception that a router has caught and logged. Thread-safe. */
  default void onRequestFailed(Throwable failure) {}

  /** Records for the page that no router was found in a request handler. Thread-safe. */
  default void onRouterNotFound() {}

  /** The name that the application has given to its mesh. */
  default String givenName() {
    return mesh();
  }

  /** The values of its key or its service, which no copy of an exception may show. */
  default Secrets secrets() {
    return Secrets.NONE;
  }

  /** Whether an exception in a unit of work fails only that unit. */
  default boolean isolates() {
    return false;
  }

  default boolean isService() {
    return false;
  }

  default boolean startsFirst() {
    return false;
  }

  /**
   * Whether {@code Mesh.deployVerticle} has deployed it: it then serves until its successor runs.
   */
  default boolean staysAvailable() {
    return false;
  }

  /** Whether it is supervised by the application's own JVM, and never moves. */
  default boolean staysInThisJvm() {
    return false;
  }

  /** The name under which it shares ports with the actors of other procs, if it does. */
  default Optional<String> portGroup() {
    return Optional.empty();
  }

  /** The context of the actor itself, which closes after those of its children. */
  Context context();

  /** Watches a verticle that the actor has deployed. */
  default void onChildStart(OwnedContext child) {}

  /** The actor whose verticle, or one of whose descendants, is running on this thread. */
  static Optional<Caller> current() {
    return of(Vertx.currentContext());
  }

  static Optional<Caller> of(Context context) {
    return OwnedContext.of(context).filter(own -> !own.isClosed()).map(OwnedContext::actor);
  }
}
