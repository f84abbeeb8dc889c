package dev.vertxmesh.runtime.keys;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.registry.DurableEntries;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Passes a standby's {@code refresh()} to the active JVM through the arbiter's record, which is all
 * that they share. A standby has one entry: the number of its request, to which the active JVM
 * appends the outcome. Confined to one context.
 */
public final class RefreshRelay {

  /** No job can have such a name. The number is the format of the text. */
  private static final String PREFIX = "~refresh-1/";

  private static final String DONE = " done";
  private static final String FAILED = " failed: ";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** How long an answer stays in the record. */
  private static final Duration RETENTION = Duration.ofMinutes(1);

  private static final int MAX_FAILURE_LENGTH = 500;

  /** The keys of one name in this JVM. */
  public interface Keys {

    boolean isStandby();

    boolean hasQuorum();

    /** Refreshes the keys through their controller. */
    Future<Void> refresh();
  }

  private record Seen(String text, Duration since) {}

  private final String prefix;
  private final String own;
  private final DurableEntries entries;
  private final Scheduler scheduler;
  private final Keys keys;

  /** The entries of standbys on which this JVM has acted. */
  private final Map<String, Seen> seen = new HashMap<>();

  private Future<Void> latest = Future.succeededFuture();
  private Optional<Future<Void>> queued = Optional.empty();
  private long requests;

  /** Creates the relay of a mesh; {@code id} is unique to it in the application. */
  public RefreshRelay(
      String mesh, String id, DurableEntries entries, Scheduler scheduler, Keys keys) {
    this.prefix = PREFIX + mesh + "/";
    this.own = prefix + id;
    this.entries = entries;
    this.scheduler = scheduler;
    this.keys = keys;
  }

  // On a standby

  /** Completes with the outcome of a refresh that begins after this call. */
  public Future<Void> request() {
    if (latest.isComplete()) {
      latest = post();
      return latest;
    }
    if (queued.isEmpty()) {
      queued =
          Optional.of(
              latest.transform(
                  done -> {
                    queued = Optional.empty();
                    return request();
                  }));
    }
    return queued.get();
  }

  private Future<Void> post() {
    String number = Long.toString(++requests);
    Promise<Void> outcome = Promise.promise();
    entries.post(own, number).onFailure(outcome::tryFail);
    Runnable stopPolling = scheduler.every(POLL_INTERVAL, () -> readAnswer(number, outcome));
    return scheduler
        .within(TIMEOUT, "the answer of the active JVM", outcome.future())
        .andThen(done -> stopPolling.run())
        .compose(done -> keys.isStandby() ? Future.succeededFuture() : keys.refresh());
  }

  private void readAnswer(String number, Promise<Void> outcome) {
    String text = entries.known().getOrDefault(own, "");
    if (text.startsWith(number + FAILED)) {
      outcome.tryFail(ErrorCode.FAILED.because(text.substring((number + FAILED).length())));
    } else if (text.equals(number + DONE) || !keys.isStandby()) {
      outcome.tryComplete();
    }
  }

  // On an active JVM

  /** Answers the requests of standbys, and returns how to stop that. */
  public Runnable serve() {
    return scheduler.every(POLL_INTERVAL, this::review);
  }

  private void review() {
    if (!keys.hasQuorum()) {
      return;
    }
    Map<String, String> known = entries.known();
    Duration now = scheduler.now();
    seen.keySet().retainAll(known.keySet());
    known.forEach(
        (name, text) -> {
          if (name.startsWith(prefix)) {
            review(name, text, now);
          }
        });
  }

  private void review(String name, String text, Duration now) {
    Seen before = seen.get(name);
    boolean isAnswered = text.indexOf(' ') > 0;
    if (before == null || !before.text().equals(text)) {
      seen.put(name, new Seen(text, now));
      if (!isAnswered) {
        keys.refresh()
            .map(DONE)
            .otherwise(RefreshRelay::describe)
            .compose(outcome -> entries.edit(texts -> texts.replace(name, text, text + outcome)))
            .onFailure(notStored -> seen.remove(name));
      }
    } else if (isAnswered && now.minus(before.since()).compareTo(RETENTION) > 0) {
      seen.put(name, new Seen(text, now));
      entries.edit(texts -> texts.remove(name, text));
    }
  }

  private static String describe(Throwable failure) {
    return FAILED
        + LogText.escape(
            LogText.truncate(String.valueOf(failure.getMessage()), MAX_FAILURE_LENGTH));
  }
}
