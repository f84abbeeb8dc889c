package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.util.LinkedHashMap;
import java.util.Map;

/** One cast or ask to actors of this proc. Equal outcomes of several actors are reported as one. */
abstract class Delivery {

  private final DeliveryOptions options =
      new DeliveryOptions().setLocalOnly(true).setCodecName(Batches.DECODED_CODEC);
  private final boolean ask;
  private final Promise<Void> done = Promise.promise();
  private final Map<Outcome, Ranks.Builder> gathered = new LinkedHashMap<>();
  private int actors;

  /** The number of actors without an outcome yet. */
  private int open;

  /** An ask with that timeout, or a cast if it is 0. */
  Delivery(long timeoutMillis) {
    ask = timeoutMillis > 0;
    if (ask) {
      options.setSendTimeout(timeoutMillis);
    }
  }

  /** A copy of the body for one actor. */
  abstract Object body();

  /** The size of the body on the wire; 0 if it is unknown. */
  int bytes() {
    return 0;
  }

  /** The body of a reply in the form that the sender gets; throws if it cannot be sent. */
  abstract Object bodyOf(Message<Object> reply);

  /** Passes an outcome to the sender. */
  abstract void report(Outcome outcome);

  final boolean isAsk() {
    return ask;
  }

  final DeliveryOptions options() {
    return options;
  }

  final void begin(int receivers) {
    actors = receivers;
    open = receivers;
  }

  final void add(Outcome outcome) {
    if (actors == 1) {
      report(outcome);
    } else {
      gathered
          .computeIfAbsent(outcome.at(Ranks.none()), first -> Ranks.builder())
          .addAll(outcome.ranks());
    }
    open -= outcome.ranks().size();
    if (open == 0) {
      reportGathered();
    }
  }

  /** As {@link #add}, without waiting for other actors, so that no later message overtakes it. */
  final void addAtOnce(Outcome outcome) {
    add(outcome);
    reportGathered();
  }

  /**
   * Flushes the outcomes so far, so that returned messages are reported before any later one. Call
   * it after sending the message to all actors. Completes once all have an outcome.
   */
  final Future<Void> sent() {
    reportGathered();
    return done.future();
  }

  private void reportGathered() {
    gathered.forEach((outcome, ranks) -> report(outcome.at(ranks.build())));
    gathered.clear();
    if (open == 0) {
      done.tryComplete();
    }
  }
}
