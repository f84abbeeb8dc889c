package dev.vertxmesh.application;

import dev.vertxmesh.arbiter.Arbiter;
import dev.vertxmesh.protocol.JvmMessages.ArbiterStatus;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Notes whether the arbiter answers the calls that the quorum makes anyway. Thread-safe. */
final class ObservedSession implements Arbiter.Session {

  /** A call that is open for longer counts as unanswered, well before it times out. */
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  /** How long a failed write counts, because a member or a standby may have no reason to write. */
  private static final Duration WRITE_MEMORY = Duration.ofSeconds(5);

  private final Arbiter.Session session;
  private final LongSupplier nanoTime;

  // Guarded by this.
  private Optional<String> readFailure = Optional.of("it has not answered yet");
  private Optional<String> writeFailure = Optional.empty();
  private long writtenAt;
  private Optional<Long> waitingSince = Optional.empty();

  ObservedSession(Arbiter.Session session, LongSupplier nanoTime) {
    this.session = session;
    this.nanoTime = nanoTime;
  }

  synchronized ArbiterStatus status() {
    Optional<String> silence =
        waitingSince
            .map(since -> Duration.ofNanos(nanoTime.getAsLong() - since))
            .filter(waited -> waited.compareTo(PATIENCE) >= 0)
            .map(waited -> "no answer for " + waited.toSeconds() + " s");
    Optional<String> refusal =
        nanoTime.getAsLong() - writtenAt < WRITE_MEMORY.toNanos() ? writeFailure : Optional.empty();
    Optional<String> problem = readFailure.or(() -> refusal).or(() -> silence);
    return new ArbiterStatus(problem.isEmpty(), problem.orElse(""));
  }

  @Override
  public Future<Optional<Arbiter.Versioned>> read() {
    return observe(session::read, false);
  }

  @Override
  public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
    return observe(() -> session.compareAndSet(expectedVersion, text), true);
  }

  private <T> Future<T> observe(Supplier<Future<T>> call, boolean isWrite) {
    onCall();
    return call.get().andThen(done -> onOutcome(done.cause(), isWrite));
  }

  private synchronized void onCall() {
    waitingSince = waitingSince.or(() -> Optional.of(nanoTime.getAsLong()));
  }

  /** A successful read does not clear a failed write, because it may come from a replica. */
  private synchronized void onOutcome(Throwable cause, boolean isWrite) {
    Optional<String> failure = Optional.ofNullable(cause).map(ReplyFailures::describe);
    waitingSince = Optional.empty();
    readFailure = isWrite ? Optional.empty() : failure;
    if (isWrite) {
      writeFailure = failure;
      writtenAt = nanoTime.getAsLong();
    }
  }

  @Override
  public Optional<String> identity() {
    return session.identity();
  }

  @Override
  public Future<Set<String>> terminated(Set<String> identities) {
    return session.terminated(identities);
  }

  @Override
  public Future<Void> close() {
    return session.close();
  }
}
