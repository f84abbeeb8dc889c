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
 * it.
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
  boolean onRunFailed(Cause cause);

  void onRunSucceeded();

  /** Logs the unexpected failure of a typed call, and records it for the page. Thread-safe. */
  void reportFailedCall(String method, Throwable failure);

  /** Records for the page an exception that a router has caught and logged. Thread-safe. */
  default void onRequestFailed(Throwable failure) {}

  /** Records for the page that no router was found in a request handler. Thread-safe. */
  default void onRouterNotFound() {}

  /** The name that the application has given to its mesh. */
  String givenName();

  /** The values of its key or its service, which no copy of an exception may show. */
  Secrets secrets();

  /** Whether an exception in a unit of work fails only that unit. */
  boolean isolates();

  boolean isService();

  boolean startsFirst();

  /**
   * Whether {@code Mesh.deployVerticle} has deployed it: it then serves until its successor runs.
   */
  boolean staysAvailable();

  /** Whether it is supervised by the application's own JVM, and never moves. */
  boolean staysInThisJvm();

  /** The name under which it shares ports with the actors of other procs, if it does. */
  Optional<String> portGroup();

  /** The context of the actor itself, which closes after those of its children. */
  Context context();

  /** Watches a verticle that the actor has deployed. */
  void onChildStart(OwnedContext child);

  /** The actor whose verticle, or one of whose descendants, is running on this thread. */
  static Optional<Caller> current() {
    return of(Vertx.currentContext());
  }

  static Optional<Caller> of(Context context) {
    return OwnedContext.of(context).filter(own -> !own.isClosed()).map(OwnedContext::actor);
  }
}
