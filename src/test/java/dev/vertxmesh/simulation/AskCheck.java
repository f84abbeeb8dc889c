package dev.vertxmesh.simulation;

import dev.vertxmesh.application.StoredRanks;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.simulation.Violation.Invariant;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Asks for random ranks during faults, as a sender without a route does. While a rank serves and
 * nothing keeps the sender from it, the ask must neither be refused nor time out.
 */
final class AskCheck {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The default timeout of an ask. */
  private static final long LIMIT_MILLIS = 30_000;

  /** False plants a fault: the senders depend on the controller. */
  boolean usesReplica = true;

  private final World world;
  private final Application application;
  private final List<Ask> open = new ArrayList<>();

  private record Ask(ApplicationJvm sender, OfferedActor target, long since) {}

  AskCheck(Application application) {
    this.world = application.world;
    this.application = application;
  }

  /** Keeps one ask open from now on. */
  void start() {
    open.removeIf(ask -> !isAnswerable(ask));
    if (open.isEmpty() && !application.up().isEmpty()) {
      begin(world.timeline.pick(application.up()));
    }
    open.forEach(this::send);
    world.timeline.after(INTERVAL, this::start);
  }

  /** Asks from every JVM, and waits for the answers. */
  void askFromAll() {
    application.up().forEach(this::begin);
    world.await("the answers", open::isEmpty);
  }

  private void begin(ApplicationJvm sender) {
    List<OfferedActor> serving =
        application.check.serving(
            world.timeline.pick(List.of(application.billing, application.feeds)));
    if (!serving.isEmpty()) {
      Optional.of(new Ask(sender, world.timeline.pick(serving), world.timeline.now()))
          .filter(this::isAnswerable)
          .ifPresent(open::add);
    }
  }

  /** Hazelcast, and with it the event bus, may stall for any member that it has not yet removed. */
  private boolean isAnswerable(Ask ask) {
    ApplicationJvm sender = ask.sender();
    ApplicationJvm owner = ask.target().owner;
    return ask.target().isServing()
        && sender.isUp()
        && sender.isReady()
        && sender.quorum().holds()
        && sender.quorum().roster().equals(owner.quorum().roster())
        && sender.member.side == owner.member.side
        && !application.check.hasSecondCluster()
        && application.arbiter.isSound()
        && world.cluster.isSound(sender.member.side);
  }

  /** A neighbour that shares the voters deletes a mesh whose JVMs are all cut off from it. */
  private boolean mayBeDeletedByNeighbour(Ask ask, FoundRanks found) {
    return application.electorate.size() > 1
        && found.epoch().equals(Optional.of(ask.target().spawn.epoch()));
  }

  /** A sender turns to its replica once its query has failed, which may take six seconds. */
  private Future<FoundRanks> findInReplica(Ask ask, FindRanks query) {
    ApplicationJvm sender = ask.sender();
    world.coverage.reach(Danger.ASK_WITHOUT_CONTROLLER);
    return sender
        .jvm
        .delay(Duration.ofSeconds(6).minus(INTERVAL))
        .compose(
            due ->
                new StoredRanks()
                    .locate(
                        sender.storage().controllers(),
                        sender.quorum(),
                        ask.target().spawn.epoch(),
                        query))
        .map(running -> new FoundRanks(running, List.of(), query.ranks()));
  }

  private void send(Ask ask) {
    if (world.timeline.now() - ask.since() > LIMIT_MILLIS) {
      world.fail(Invariant.ASKS, "an ask times out", ask);
    }
    FindRanks query =
        new FindRanks(
            ask.target().spawn.mesh(), Ranks.of(ask.target().rank), 0L, "", Duration.ZERO);
    ask.sender()
        .transport(0)
        .ask(
            Addresses.controller(query.mesh()),
            Action.FIND_RANKS,
            query,
            FoundRanks.class,
            INTERVAL)
        .recover(
            failure ->
                usesReplica && StoredRanks.isFailover(failure, ask.sender().quorum())
                    ? findInReplica(ask, query)
                    : Future.failedFuture(failure))
        .onSuccess(
            found -> {
              if (application.check.isAnswered(query, found)) {
                open.remove(ask);
              } else if (found.coming().isEmpty()
                  && !found.ended().isEmpty()
                  && isAnswerable(ask)
                  && !mayBeDeletedByNeighbour(ask, found)
                  && application.countsEverOffered(query.mesh()).getMin() > ask.target().rank) {
                world.fail(Invariant.ASKS, "an ask is refused", ask + ": " + found);
              }
            });
  }
}
