package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.platform.Deployments;
import dev.vertxmesh.platform.StartAttempt;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, fails and stops one unmodified verticle of a user. A subclass creates the verticle, and
 * reports each step to the group of its rank or to the shard of its entity.
 *
 * <pre>
 * new --> starting --> running --> stopping --> undeployed --> released
 *            |            |           ^             ^              ^
 *            |            +-> failed -+             |              |
 *            +---------- start() fails -------------+              |
 *
 *         any state --> abandoned at its deadline -----------------+
 * </pre>
 *
 * <p>A failed instance takes no further work, because its {@link Gate} is closed. It is released by
 * its gate when its successor may start. As in Vert.x, only a verticle that has started gets a call
 * of stop().
 *
 * <p>An instance detects the exceptions on its context. It does not detect failed futures without a
 * handler, exceptions on threads that the verticle started, nor any exception after the verticle
 * has replaced its context's exception handler.
 */
public abstract class Instance implements Deployable, Caller {

  private static final Logger LOG = LoggerFactory.getLogger(Instance.class);

  private final Gate gate;
  private volatile OwnedContext own;
  private volatile boolean running;

  /** Null after a failed start and after the stop, because a context may outlive its verticle. */
  private Deployable verticle;

  protected Instance(Gate gate) {
    this.gate = gate;
  }

  /** Creates the verticle, on the context that it will start on. */
  protected abstract Deployable create(OwnedContext context) throws Exception;

  /** Runs the call that creates and starts the verticle. */
  protected Future<?> runStart(Supplier<Future<?>> start) {
    return start.get();
  }

  /** Returns what must succeed before the instance runs, given the result of its start(). */
  protected abstract Future<?> onStartCalled(Future<?> started);

  /** Reports an exception that the verticle has not caught, also after its stop. */
  protected abstract void onUncaught(Throwable failure);

  /** Reports that the instance takes no more calls, and returns whether stop() is to be called. */
  protected abstract boolean onStopping();

  /** Returns what the undeployment waits for, given the result of stop(). */
  protected abstract Future<?> onStopCalled(Future<?> stopped);

  @Override
  public final Gate gate() {
    return gate;
  }

  @Override
  public final Context context() {
    return own.context();
  }

  @Override
  public final boolean isRunning() {
    return running && gate.isOpen();
  }

  // Starting

  /** Deploys this instance in a deployment of its own, preferably on the given event loop. */
  protected final Future<String> deploy(
      Vertx vertx, DeploymentOptions options, Supplier<EventLoop> loop) {
    return StartAttempt.deploy(
            vertx, this, attempt -> OwnedContext.deploy(vertx, attempt, options, this, loop))
        .onSuccess(id -> Deployments.onStarted(context(), id));
  }

  @Override
  public final Future<?> deploy(Context given) {
    own = OwnedContext.of(given).orElseGet(() -> OwnedContext.inPlaceOf(given, this, false));
    return staysAvailable() ? startVerticle() : own.call(given, this::startVerticle);
  }

  private Future<?> startVerticle() {
    if (!gate.isOpen()) {
      return Future.failedFuture("it was stopped before its start");
    }
    gate.onStart(own);
    own.prepareThread();
    context().exceptionHandler(this::onException);
    Future<?> started = runStart(this::callStart);
    started.onComplete(result -> own.onStarted(), failure -> verticle = null);
    Future<?> awaited = onStartCalled(started);
    awaited.onComplete(result -> running = true, failure -> onStartFailed(started));
    return awaited;
  }

  private Future<?> callStart() {
    try {
      verticle = create(own);
      return requireFuture(start(verticle, context()), "start");
    } catch (Throwable thrown) {
      return Future.failedFuture(thrown);
    }
  }

  /** Vert.x does not call stop() if the start completes after it was abandoned. */
  private void onStartFailed(Future<?> started) {
    gate.close();
    started.onSuccess(late -> context().runOnContext(turn -> stopVerticle()));
  }

  // Failing

  /** Vert.x calls the global exception handler only for contexts without their own. */
  private void onException(Throwable failure) {
    if (!gate.isEndOfWait(failure)) {
      onUncaught(failure);
    }
    Handler<Throwable> global = context().owner().exceptionHandler();
    if (global != null) {
      try {
        global.handle(failure);
      } catch (Throwable thrown) {
        LOG.error("the exception handler of Vert.x failed", thrown);
      }
    }
  }

  // Stopping

  @Override
  public final Future<?> undeploy(Context given) {
    return staysAvailable() ? stopVerticle() : own.call(given, this::stopVerticle);
  }

  private Future<?> stopVerticle() {
    running = false;
    boolean wanted = onStopping();
    gate.lifecycle().closeInbox();
    if (gate.lifecycle().admitsWork()) {
      gate.beginStop();
    }
    Future<?> stopped = wanted ? callStop() : Future.succeededFuture();
    verticle = null;
    return onStopCalled(stopped);
  }

  private Future<?> callStop() {
    try {
      return requireFuture(verticle.undeploy(context()), "stop");
    } catch (Throwable thrown) {
      return Future.failedFuture(thrown);
    }
  }

  private Future<?> requireFuture(Future<?> result, String method) {
    if (result == null) {
      throw new NullPointerException(
          "%s of %s returned null; it must return a Future"
              .formatted(method, verticle.getClass().getName()));
    }
    return result;
  }
}
