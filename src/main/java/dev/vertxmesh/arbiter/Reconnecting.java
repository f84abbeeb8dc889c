package dev.vertxmesh.arbiter;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A client of a store that is replaced after a failed or late call, because its connection may
 * hang, or may lead to a server that has become a read-only replica. It is never replaced without a
 * failed call, so the caller learns of each change.
 *
 * <p>A new connection may be slow or impossible to get. So a login or a call that has missed its
 * deadline continues beside the next attempt, and the first client that proves sound is used.
 *
 * <p>Only the session's thread uses the fields.
 */
final class Reconnecting<C> {

  /** For how many deadlines an answer is awaited before its connection is closed. */
  private static final int LATE_ANSWER = 2;

  private final SessionThread thread;
  private final Supplier<String> store;
  private final Function<Vertx, Future<C>> open;
  private final Consumer<C> close;

  /** Null until the next call. */
  private Promise<C> client;

  private TryLater refusal;
  private long refusedAt;

  Reconnecting(
      SessionThread thread,
      Supplier<String> store,
      Function<Vertx, Future<C>> open,
      Consumer<C> close) {
    this.thread = thread;
    this.store = store;
    this.open = open;
    this.close = close;
  }

  /** Runs an operation on the session's thread, within the deadline. A failure names the store. */
  <T> Future<T> call(Function<C, Future<T>> operation) {
    return thread.call(
        vertx ->
            attempt(vertx, operation).recover(failure -> Future.failedFuture(describe(failure))));
  }

  private <T> Future<T> attempt(Vertx vertx, Function<C, Future<T>> operation) {
    if (refusal != null && System.nanoTime() - refusedAt < refusal.pause.toNanos()) {
      return Future.failedFuture(refusal);
    }
    Promise<C> used = client == null ? connect(vertx) : client;
    Future<T> answer = used.future().compose(operation);
    return thread
        .withinDeadlines(1, vertx, answer)
        .andThen(
            outcome -> {
              if (outcome.cause() instanceof TryLater later) {
                refusal = later;
                refusedAt = System.nanoTime();
              } else if (outcome.failed() && used.equals(client)) {
                client = null;
                used.tryFail(outcome.cause());
                used.future().onSuccess(suspect -> setAside(vertx, suspect, answer));
              }
            });
  }

  private Promise<C> connect(Vertx vertx) {
    client = Promise.promise();
    Future.succeededFuture(vertx)
        .compose(open)
        .onComplete(
            this::offer,
            failure -> {
              if (client != null) {
                client.tryFail(failure);
              }
            });
    return client;
  }

  private void setAside(Vertx vertx, C suspect, Future<?> answer) {
    if (!thread.isClosed()) {
      thread
          .withinDeadlines(LATE_ANSWER, vertx, answer)
          .onComplete(
              late -> {
                if (late.succeeded() || late.cause() instanceof TryLater) {
                  offer(suspect);
                } else {
                  discard(suspect);
                }
              });
    }
  }

  private void offer(C sound) {
    if (client == null) {
      client = Promise.promise();
    }
    if (!client.tryComplete(sound)) {
      discard(sound);
    }
  }

  private void discard(C unused) {
    // A closing Vert.x closes its clients itself, and its event loop may already have stopped.
    if (!thread.isClosed()) {
      close.accept(unused);
    }
  }

  private RuntimeException describe(Throwable failure) {
    String prefix = store.get() + ": ";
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
