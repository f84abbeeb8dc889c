package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.FutureTimer;
import dev.vertxmesh.platform.Wait;
import dev.vertxmesh.platform.WaitListener;
import io.vertx.core.Context;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Passes the timers and requests of a context to the gate of its actor, whichever Vertx has created
 * them, and also after its undeployment.
 */
enum WaitObserver implements WaitListener {
  INSTANCE;

  @Override
  public Optional<Consumer<FutureTimer>> onTimer(Context context) {
    return gateOf(context).map(gate -> gate.waits().newTimer());
  }

  @Override
  public Optional<BooleanSupplier> guardOf(Context context, boolean periodic) {
    return gateOf(context).flatMap(gate -> gate.guardOfTimer(periodic));
  }

  @Override
  public void onWaitOfUndeployed(Wait wait) {
    gateOf(wait.context()).ifPresent(gate -> gate.waits().onWaitAfterClose(wait));
  }

  private static Optional<Gate> gateOf(Context context) {
    return OwnedContext.of(context).map(own -> own.actor().gate());
  }
}
