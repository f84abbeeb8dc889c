package dev.vertxmesh.application;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.platform.Blocking;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * The session of an application's second record. It is opened at its first call, which an
 * application without jobs never makes. Thread-safe.
 */
final class SecondSession implements Arbiter.Session {

  /** The name of an application has no control character, so no other record has such a name. */
  private static final String SUFFIX = "\tjobs";

  private final Context worker;
  private final Callable<Arbiter.Session> open;
  private Future<Arbiter.Session> session = Future.failedFuture("it is not open");
  private boolean closed;

  /** The arbiter is called on {@code worker}, because the quorum's thread must not wait for it. */
  SecondSession(Context worker, Arbiter arbiter, Arbiter.Session first, String application) {
    this.worker = worker;
    this.open =
        () -> Objects.requireNonNull(arbiter.openBeside(first, application + SUFFIX), "session");
  }

  private synchronized Future<Arbiter.Session> session() {
    if (session.failed() && !closed) {
      // This promise has no context, so later calls do not depend on an event loop.
      Promise<Arbiter.Session> opened = Promise.promise();
      Blocking.inOrder(worker, open).onComplete(opened);
      session = opened.future();
    }
    return session;
  }

  @Override
  public Future<Optional<Versioned>> read() {
    return session().compose(Arbiter.Session::read);
  }

  @Override
  public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
    return session().compose(opened -> opened.compareAndSet(expectedVersion, text));
  }

  @Override
  public synchronized Future<Void> close() {
    closed = true;
    return session.compose(Arbiter.Session::close, neverOpened -> Future.succeededFuture());
  }
}
