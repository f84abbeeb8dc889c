package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks.Running;
import dev.vertxmesh.protocol.LocalActor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Offers the calls of verticles that wait for the successor of a rank to its draining instance,
 * which decides by the rules of {@link AwaitedCalls}. What it does not take returns as usual.
 *
 * <p>A call that is known to be awaited is offered at once. The others are offered in rounds, each
 * until one is refused. The pauses grow until they outlast a chain of calls, so that a steady
 * stream of those does not keep the instance from stopping.
 */
final class DrainCalls {

  private static final long FIRST_PAUSE = Duration.ofMillis(250).toNanos();

  private final Backlog backlog;
  private final Map<Integer, Drain> drains = new HashMap<>();

  private static final class Drain {
    private final Running instance;

    /** The marks that it has returned since the latest round began. */
    private final Set<String> refused = new HashSet<>();

    /** The pause before that round; 0 before the first. */
    private long pause;

    private long nextRound = System.nanoTime() + FIRST_PAUSE;

    Drain(Running instance) {
      this.instance = instance;
    }

    boolean isOf(Running other) {
      return instance.agent().equals(other.agent())
          && instance.incarnation() == other.incarnation();
    }
  }

  DrainCalls(Backlog backlog) {
    this.backlog = backlog;
  }

  /** Notes which of the ranks that the controller was asked for are {@code stopping}. */
  void onAnswer(Ranks asked, List<Running> stopping) {
    Ranks.Builder draining = Ranks.builder();
    for (Running instance : stopping) {
      draining.addAll(instance.ranks());
      if (backlog.has(instance.ranks(), DrainCalls::isOfVerticle)) {
        instance.ranks().stream().forEach(rank -> note(rank, instance));
      }
    }
    if (!drains.isEmpty()) {
      drains.keySet().removeIf(asked.minus(draining.build())::contains);
    }
  }

  private void note(int rank, Running instance) {
    Drain known = drains.get(rank);
    if (known == null || !known.isOf(instance)) {
      drains.put(rank, new Drain(instance));
    }
  }

  private static boolean isOfVerticle(Call call) {
    return LocalActor.of(call.sender()).isPresent();
  }

  /** A link ignores all that follows a returned message, so only this one was refused. */
  void onReturned(Part part) {
    Drain drain = part.isEmpty() ? null : drains.get(part.ranks().first());
    if (drain != null && part.call().mark() != null) {
      drain.refused.add(part.call().mark());
    }
  }

  boolean isEmpty() {
    return drains.isEmpty();
  }

  /**
   * Offers the calls that are due.
   *
   * @param searched the ranks that are still searched for
   * @param unconfirmed the ranks to skip, because a link may still return earlier messages for them
   * @param links returns the current link to a proc
   */
  void offer(long now, Ranks searched, Ranks unconfirmed, Function<String, ProcLink> links) {
    drains.keySet().removeIf(rank -> !searched.contains(rank));
    Set<ProcLink> used = new HashSet<>();
    drains.forEach(
        (number, drain) -> {
          Ranks rank = Ranks.of(number);
          Map<Call, String> due = unconfirmed.contains(number) ? Map.of() : due(rank, drain, now);
          if (!due.isEmpty()) {
            ProcLink link = links.apply(drain.instance.agent());
            used.add(link);
            send(rank, due, link);
          }
        });
    used.forEach(ProcLink::confirm);
  }

  /**
   * Returns the calls with their marks. A known call takes the earlier ones of its sender along.
   */
  private Map<Call, String> due(Ranks rank, Drain drain, long now) {
    List<Call> latestFirst = new ArrayList<>();
    backlog.update(rank, part -> latestFirst.add(part.call()));
    latestFirst.removeIf(call -> !isOfVerticle(call));
    Collections.reverse(latestFirst);
    if (!latestFirst.isEmpty() && now - drain.nextRound >= 0) {
      drain.refused.clear();
      drain.pause = Math.max(FIRST_PAUSE, drain.pause * 3 / 2);
      drain.nextRound = now + drain.pause * 3 / 2;
    }
    Map<Call, String> due = new HashMap<>();
    Set<LocalActor> awaited = new HashSet<>();
    for (Call call : latestFirst) {
      LocalActor sender = LocalActor.of(call.sender()).orElseThrow();
      if (awaited.contains(sender) || AwaitedCalls.isKnown(sender, call.sender())) {
        awaited.add(sender);
        due.put(call, AwaitedCalls.KNOWN);
      } else if (drain.pause > 0) {
        due.put(call, AwaitedCalls.offer(sender.mesh(), drain.pause));
      }
    }
    due.values().removeAll(drain.refused);
    return drain.refused.contains(AwaitedCalls.KNOWN) ? Map.of() : due;
  }

  /** No call may wait in the link, where those to a successor could overtake it. */
  private void send(Ranks rank, Map<Call, String> due, ProcLink link) {
    backlog.update(
        rank,
        part -> {
          String mark = due.get(part.call());
          if (mark != null && link.sendsAtOnce()) {
            part.call().setMark(mark);
            link.add(part.split(rank));
          } else if (mark != null) {
            // The link may have room again for a later call.
            due.clear();
          }
        });
  }
}
