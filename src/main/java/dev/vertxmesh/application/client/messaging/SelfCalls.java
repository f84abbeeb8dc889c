package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.LocalActor;
import dev.vertxmesh.protocol.LocalActor.DrainingInbox;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Context;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tracks the messages that a {@link RankSearch} holds for the rank of their own sender, and
 * delivers them to that instance while it drains. Otherwise they would wait for a successor, which
 * in turn waits for the drain.
 */
final class SelfCalls {

  private final Context context;
  private final String mesh;
  private final List<Held> held = new ArrayList<>();

  private record Held(Part part, Backlog backlog, LocalActor sender) {
    boolean isWaiting() {
      return part.ranks().contains(sender.rank());
    }
  }

  SelfCalls(Context context, String mesh) {
    this.context = context;
    this.mesh = mesh;
  }

  /**
   * Notes a part that enters {@code backlog}. It cannot be delivered yet, because earlier parts of
   * a closing link may follow it.
   */
  void onHeld(Part part, Backlog backlog) {
    LocalActor.of(part.call().sender(), mesh)
        .map(sender -> new Held(part, backlog, sender))
        .filter(Held::isWaiting)
        .ifPresent(held::add);
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  /**
   * Delivers the messages whose senders are draining, in the order of their calls.
   *
   * @param unconfirmed the ranks to skip, because a link may still return earlier messages for them
   */
  void deliver(Ranks unconfirmed) {
    held.sort(Comparator.comparingLong(own -> own.part().call().sequence()));
    for (Held own : held) {
      if (own.isWaiting() && !unconfirmed.contains(own.sender().rank())) {
        own.sender().drainingInbox().ifPresent(inbox -> deliver(own, inbox));
      }
    }
    held.removeIf(own -> !own.isWaiting());
  }

  private void deliver(Held own, DrainingInbox inbox) {
    Call call = own.part().call();
    Part taken = own.part().split(Ranks.of(own.sender().rank()));
    Consumer<Outcome> sender = outcome -> context.runOnContext(turn -> settle(taken, outcome));
    long timeout = call.isCast() ? 0 : call.millisLeft(System.nanoTime());
    inbox.put(call.body(), call.bodyBytes(), call.markedHeaders(), timeout, sender);
    own.backlog().update(Ranks.of(own.sender().rank()), unchanged -> {});
  }

  /** A returned message is not sent again, because its sender has terminated. */
  private static void settle(Part part, Outcome outcome) {
    if (!outcome.wasReturnedToSender()) {
      part.onSent();
    }
    part.settleAll(outcome);
  }
}
