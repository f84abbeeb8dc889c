package dev.vertxmesh.simulation;

import dev.vertxmesh.controller.SimulatedControllers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** A Vert.x context: it owns the timers and endpoints that were created on it. */
final class Context implements SimulatedControllers.Deployment {

  final Jvm jvm;
  private final Timeline timeline;
  private final List<Runnable> closeHooks = new ArrayList<>();

  Context(Timeline timeline, Jvm jvm) {
    this.timeline = timeline;
    this.jvm = jvm;
  }

  @Override
  public void execute(Runnable task) {
    timeline.schedule(this, 0, task);
  }

  void onClose(Runnable hook) {
    closeHooks.add(hook);
  }

  @Override
  public Future<Void> call(Supplier<Future<?>> work) {
    Context caller = jvm.context();
    Promise<Void> result = Promise.promise();
    execute(
        () ->
            Future.succeededFuture()
                .compose(begun -> work.get().<Void>mapEmpty())
                .onFailure(jvm::requireExpected)
                .onComplete(done -> caller.execute(() -> result.handle(done))));
    return result.future();
  }

  @Override
  public void close() {
    jvm.cancelTimers(this);
    closeHooks.forEach(Runnable::run);
  }
}
