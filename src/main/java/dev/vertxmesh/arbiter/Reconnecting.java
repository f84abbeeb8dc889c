package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A client of a store that is replaced after each failed or late call, because its connection may
 * hang, or may lead to a server that has become a read-only replica.
 */
final class Reconnecting<C> {

  private final SessionThread thread;
  private final String store;
  private final Function<Vertx, Future<C>> open;
  private final Consumer<C> close;

  /** Null until the next call. Only the session's thread uses it. */
  private Future<C> client;

  Reconnecting(
      SessionThread thread, String store, Function<Vertx, Future<C>> open, Consumer<C> close) {
    this.thread = thread;
    this.store = store;
    this.open = open;
    this.close = close;
  }

  /** Runs an operation on the session's thread, within the deadline. A failure names the store. */
  <T> Future<T> call(Function<C, Future<T>> operation) {
    return thread.call(
        vertx -> {
          if (client == null) {
            client = Future.succeededFuture(vertx).compose(open);
          }
          Future<C> used = client;
          return thread
              .withDeadline(vertx, used.compose(operation))
              .recover(
                  failure -> {
                    discard(used);
                    return Future.failedFuture(describe(failure));
                  });
        });
  }

  private void discard(Future<C> failed) {
    // A closing Vert.x closes its clients itself, and its event loop may already have stopped.
    if (failed.equals(client) && !thread.isClosed()) {
      client = null;
      failed.onSuccess(close::accept);
    }
  }

  private RuntimeException describe(Throwable failure) {
    String prefix = store + ": ";
    if (failure instanceof ArbiterConfigurationException) {
      return new ArbiterConfigurationException(prefix + failure.getMessage());
    }
    if (failure instanceof LinkageError) {
      return new ArbiterConfigurationException(
          prefix + failure + ". Use the same version for all Vert.x modules");
    }
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .filter(CertificateException.class::isInstance)
        .findFirst()
        .<RuntimeException>map(
            rejected ->
                new ArbiterConfigurationException(
                    "%sits certificate cannot be verified (%s). Check the trusted certificates"
                        .formatted(prefix, rejected.getMessage())))
        .orElseGet(
            () ->
                new VertxException(
                    prefix + Objects.requireNonNullElse(failure.getMessage(), failure),
                    failure,
                    true));
  }
}
