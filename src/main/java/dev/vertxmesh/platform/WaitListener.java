package dev.vertxmesh.platform;

import io.vertx.core.Context;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Receives the {@link ScheduledTasks} of an event loop, on that loop. */
public interface WaitListener {

  /** Returns what takes over the timer that {@code context} is creating, if anything does. */
  Optional<Consumer<FutureTimer>> onTimer(Context context);

  /** Returns what a new {@code setTimer} or {@code setPeriodic} must ask whenever it is due. */
  Optional<BooleanSupplier> guardOf(Context context, boolean periodic);

  /** Receives a wait of an undeployed verticle, which Vert.x is still initializing. */
  void onWaitOfUndeployed(Wait wait);
}
