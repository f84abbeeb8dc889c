package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.CloseHooks;
import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.FutureTimer;
import dev.vertxmesh.platform.ScheduledTasks;
import dev.vertxmesh.platform.Wait;
import io.vertx.core.Context;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Passes the timers and requests of a context to the {@link Waits} of its actor, whichever Vertx
 * has created them, and also after its undeployment.
 */
enum WaitObserver implements ScheduledTasks.Listener {
  INSTANCE;

  /** What a closed context keeps of its actor. It must not refer to the verticle. */
  private record Closed(Waits waits, boolean staysAvailable) {}

  /** Observes a context of {@code actor}, whose close hooks are observed already. */
  static void observe(Context context, Caller actor) {
    ScheduledTasks.observe(context, INSTANCE);
    Waits waits = actor.gate().waits();
    CloseHooks.onCloseWithOthers(
        context,
        hooks -> {
          context.put(Closed.class, new Closed(waits, actor.staysAvailable()));
          waits.onClosed(hooks, context != actor.context());
        });
  }

  @Override
  public Optional<Consumer<FutureTimer>> onTimer(Context context) {
    return waitsOf(context).map(Waits::newTimer);
  }

  @Override
  public void onWaitOfUndeployed(Wait wait) {
    waitsOf(wait.context()).ifPresent(waits -> waits.onWaitAfterClose(wait));
  }

  private static Optional<Waits> waitsOf(Context context) {
    Closed closed = context.get(Closed.class);
    if (closed == null) {
      return Caller.of(context).map(actor -> actor.gate().waits());
    }
    // After Vertx.undeploy there is no successor, so the callbacks continue as on plain Vert.x.
    boolean plain = closed.staysAvailable() && Deployments.verticleOf(context).isEmpty();
    return plain ? Optional.empty() : Optional.of(closed.waits());
  }
}
