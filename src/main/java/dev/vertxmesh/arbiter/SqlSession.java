package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.platform.machine.Client;
import dev.vertxmesh.platform.machine.ExitProofs;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A session of {@link SqlArbiter} or {@link JdbcArbiter}. */
final class SqlSession implements Arbiter.Session, Client {

  /** For how many deadlines a login is awaited: 32 s, a little longer than the usual pools wait. */
  private static final int SLOWEST_LOGIN = 8;

  private final String application;
  private final SessionThread thread;
  private final TableLocation location;
  private final Reconnecting<SqlTable> table;

  /** Whether a call for another row has failed, after which the server may be another one. */
  private final AtomicBoolean interrupted = new AtomicBoolean();

  private final ExitProofs.Hold hold = new ExitProofs.Hold();
  private final Future<Optional<ExitProofs>> proofs;
  private volatile List<String> serverNames = List.of();

  SqlSession(
      SessionThread thread,
      Supplier<SqlLink> links,
      Supplier<String> store,
      String application,
      Optional<String> schema) {
    this.application = application;
    this.thread = thread;
    proofs = thread.call(vertx -> Future.succeededFuture(hold.acquire()));
    location = new TableLocation(application, schema);
    table =
        new Reconnecting<>(
            thread,
            store,
            vertx -> checkName(application).compose(valid -> connect(vertx, links.get())),
            unused -> unused.link().discard(thread));
  }

  private Future<SqlTable> connect(Vertx vertx, SqlLink link) {
    return vertx
        .deployVerticle(link)
        .compose(
            deployed ->
                thread
                    .withinDeadlines(SLOWEST_LOGIN, vertx, link.logIn())
                    .onFailure(failure -> link.discard(thread)))
        .onSuccess(login -> serverNames = link.serverNames())
        .map(login -> new SqlTable(link, login, location))
        .recover(failure -> Future.failedFuture(SqlTable.explainLogin(failure)));
  }

  /** MySQL might truncate a longer name, and PostgreSQL cannot store a NUL. */
  private static Future<Void> checkName(String application) {
    if (application.getBytes(UTF_8).length > SqlDialect.MAX_NAME_BYTES
        || application.indexOf('\0') >= 0) {
      return Future.failedFuture(
          new ArbiterConfigurationException(
              "the application's name must have at most %s bytes, and no NUL character"
                  .formatted(SqlDialect.MAX_NAME_BYTES)));
    }
    return Future.succeededFuture();
  }

  @Override
  public Future<Optional<Versioned>> read() {
    return table.call(rows -> rows.read(application)).transform(this::unlessInterrupted);
  }

  @Override
  public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
    return table
        .call(rows -> rows.compareAndSet(application, expectedVersion, text))
        .transform(this::unlessInterrupted);
  }

  private <T> Future<T> unlessInterrupted(AsyncResult<T> call) {
    return interrupted.getAndSet(false) && call.succeeded()
        ? Future.failedFuture("a call for another record has failed on the same connection")
        : Future.future(result -> result.handle(call));
  }

  @Override
  public List<String> serverNames() {
    return serverNames;
  }

  @Override
  public Optional<String> identity() {
    return proofs.succeeded() ? proofs.result().flatMap(ExitProofs::identity) : Optional.empty();
  }

  /** Only an exit on this kernel is proof. A lost SQL session or a refused connection is none. */
  @Override
  public Future<Set<String>> terminated(Set<String> identities) {
    Set<String> asked = Set.copyOf(identities);
    return thread.call(
        vertx ->
            proofs.map(
                own ->
                    own.stream()
                        .flatMap(kernel -> asked.stream().filter(kernel::hasExited))
                        .collect(Collectors.toUnmodifiableSet())));
  }

  /** Another row of the same table, through this session's connection. */
  Arbiter.Session beside(String name) {
    return new Arbiter.Session() {
      @Override
      public Future<Optional<Versioned>> read() {
        return call(rows -> rows.read(name));
      }

      @Override
      public Future<Optional<String>> compareAndSet(Optional<String> expected, String text) {
        return call(rows -> rows.compareAndSet(name, expected, text));
      }

      private <T> Future<T> call(Function<SqlTable, Future<T>> operation) {
        return checkName(name)
            .compose(valid -> table.call(operation).onFailure(any -> interrupted.set(true)));
      }

      @Override
      public Future<Void> close() {
        return Future.succeededFuture();
      }
    };
  }

  @Override
  public Future<Void> close() {
    return thread.close().andThen(closed -> hold.release());
  }
}
