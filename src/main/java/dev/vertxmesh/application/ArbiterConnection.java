package dev.vertxmesh.application;

import dev.vertxmesh.application.vote.Votes;
import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.runtime.quorum.NodeQuorum;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Optional;

/**
 * This JVM's session with its arbiter. A misconfiguration fails the start, and an outage does not.
 */
final class ArbiterConnection {

  /** How long the start and the close of the JVM wait for an answer of the arbiter. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

  private final Vertx vertx;
  private final boolean shared;
  private final Arbiter.Session session;
  private final Arbiter.Session second;

  private Future<Void> closed;

  /** Opens a session, or throws if a shared arbiter has no name for the record. */
  ArbiterConnection(Vertx vertx, FailoverOptions options) {
    Arbiter arbiter = options.arbiter().orElseThrow();
    this.vertx = vertx;
    this.shared = options.isShared();
    if (shared && options.application().isEmpty()) {
      throw new IllegalArgumentException(
          "an arbiter keeps one record for each application, and this application has no name."
              + " Add MeshOptions.application(\"shop\"), with the same name in all its JVMs");
    }
    Arbiter.Session first = arbiter.open(options.application());
    ObservedSession observed = new ObservedSession(first, System::nanoTime);
    JvmReporter.of(vertx).onArbiter(observed);
    this.session = observed;
    this.second =
        new SecondSession(Contexts.detached(vertx), arbiter, first, options.application());
  }

  /** Reads the record, so that most mistakes are found before anything has started. */
  Future<Void> check() {
    return ignoringOutage(session.read());
  }

  /** Joins the arbiter's quorum, without waiting for the arbiter. */
  Future<Void> join(Votes votes, String host) {
    return votes.follow(
        vertx, host, session, shared ? Optional.of(second) : Optional.empty(), shared);
  }

  /** Fails if the quorum cannot use the record, as when it may only be read. */
  Future<Void> checkJoined() {
    return ignoringOutage(Votes.arbitration(NodeQuorum.of(vertx)).orElseThrow().firstContact());
  }

  private Future<Void> ignoringOutage(Future<?> call) {
    return Deadlines.within(vertx, ANSWER_TIMEOUT, "the arbiter", call)
        .transform(
            done ->
                done.cause() instanceof ArbiterConfigurationException
                    ? Future.failedFuture(done.cause())
                    : Future.succeededFuture());
  }

  synchronized Future<Void> close() {
    if (closed == null) {
      Future<Void> both = Future.join(second.close(), session.close()).mapEmpty();
      closed = Deadlines.within(vertx, ANSWER_TIMEOUT, "closing the arbiter", both);
    }
    return closed;
  }
}
