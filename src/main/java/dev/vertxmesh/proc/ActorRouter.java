package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.ActorGroup.Receivers;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Outcome.Kind;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import io.vertx.core.Future;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Delivers casts and asks to the inboxes of actors. When an actor terminates, its open asks fail at
 * once. Belongs to the agent's event loop.
 */
final class ActorRouter {

  private static final String NO_CONSUMER =
      "does not consume what it is sent: its verticle needs"
          + " vertx.eventBus().consumer(config().getString(\""
          + ActorAddress.CONFIG_KEY
          + "\"), message -> ...)";

  private final AgentContext agent;
  private final ActorHost host;

  /** The actors that have not answered all asks, by inbox address. */
  private final Map<String, OpenAsks> asked = new HashMap<>();

  /** One incarnation of a rank. */
  record Actor(Ranks rank, String address, boolean starting) {}

  /**
   * Where a message to some ranks goes; valid during the current event loop turn.
   *
   * @param inbox how many messages may wait for each actor
   * @param returned the outcomes for the ranks that take no messages
   */
  record Route(String mesh, int inbox, List<Actor> actors, List<Outcome> returned) {}

  private record OpenAsks(String mesh, Actor actor, Set<Delivery> asks) {}

  ActorRouter(AgentContext agent, ActorHost host) {
    this.agent = agent;
    this.host = host;
  }

  Route route(String mesh, Ranks ranks) {
    ActorGroup group = host.find(mesh).orElse(null);
    if (group == null) {
      return new Route(mesh, 0, List.of(), List.of(notHere(mesh, ranks)));
    }
    Receivers here = group.receivers(ranks);
    List<Actor> actors = new ArrayList<>();
    for (Ranks.Run run : here.open().runs()) {
      for (int rank = run.start(); rank < run.end(); rank++) {
        actors.add(
            new Actor(
                Ranks.range(rank, rank + 1), group.address(rank), here.starting().contains(rank)));
      }
    }
    return new Route(
        mesh,
        group.inbox(),
        actors,
        here.open().equals(ranks) ? List.of() : returned(mesh, here, ranks.minus(group.ranks())));
  }

  private List<Outcome> returned(String mesh, Receivers here, Ranks elsewhere) {
    List<Outcome> returned = new ArrayList<>();
    here.ended().forEach(end -> returned.add(Outcome.ended(end).asReturned()));
    if (!here.stopping().isEmpty()) {
      returned.add(Outcome.refused(AskReply.Refused.stopping(mesh, here.stopping())).asReturned());
    }
    if (!elsewhere.isEmpty()) {
      returned.add(notHere(mesh, elsewhere));
    }
    return returned;
  }

  private Outcome notHere(String mesh, Ranks ranks) {
    Subject subject = new Subject(Subject.Kind.ACTOR, mesh + "[" + ranks + "]");
    Cause cause = Cause.of(DetectedBy.POLL, "not on proc " + agent.proc());
    MeshEvent end = MeshEvent.ended(subject, Status.NOT_EXIST, cause, Instant.now());
    return Outcome.ended(new MeshEvent(mesh, ranks, end)).asReturned();
  }

  /** Completes once {@code delivery} has reported an outcome for each rank of the route. */
  Future<Void> deliver(Route route, Delivery delivery) {
    route.returned().forEach(delivery::report);
    Ranks.Builder busy = Ranks.builder();
    int refused = 0;
    delivery.begin(route.actors().size());
    for (Actor actor : route.actors()) {
      if (isBusy(actor, route.inbox())) {
        busy.addAll(actor.rank());
        refused++;
      } else if (delivery.isAsk() || agent.inboxes().reserve(actor.address(), delivery.bytes())) {
        send(route.mesh(), actor, delivery);
      } else {
        agent.inboxes().refused(1);
        delivery.add(Outcome.refused(AskReply.Refused.full(route.mesh(), actor.rank())));
      }
    }
    if (refused > 0) {
      agent.inboxes().refused(refused);
      delivery.add(
          Outcome.refused(AskReply.Refused.busy(route.mesh(), busy.build(), route.inbox())));
    }
    return delivery.sent();
  }

  private boolean isBusy(Actor actor, int inbox) {
    return agent.inboxes().waiting(actor.address()) >= inbox
        || unansweredAt(actor.address()) >= inbox;
  }

  private void send(String mesh, Actor actor, Delivery delivery) {
    try {
      if (delivery.isAsk()) {
        ask(mesh, actor, delivery);
      } else {
        cast(actor, delivery);
      }
    } catch (IllegalArgumentException undecodable) {
      // An actor that is starting may not have registered its codec yet.
      delivery.add(
          actor.starting()
              ? starting(actor)
              : Outcome.failed(undecodable.getMessage()).at(actor.rank()));
    }
  }

  private void cast(Actor actor, Delivery cast) {
    agent
        .vertx()
        .eventBus()
        .sender(actor.address(), cast.options())
        .write(cast.body())
        .onComplete(
            (written, failure) -> {
              Outcome outcome =
                  Outcome.of(failure == null ? Kind.ACCEPTED : Kind.NO_CONSUMER, actor.rank());
              cast.add(failure != null && actor.starting() ? outcome.asReturned() : outcome);
            });
  }

  private void ask(String mesh, Actor actor, Delivery ask) {
    Future<Message<Object>> replied =
        agent.vertx().eventBus().request(actor.address(), ask.body(), ask.options());
    OpenAsks open =
        asked.computeIfAbsent(actor.address(), first -> new OpenAsks(mesh, actor, new HashSet<>()));
    open.asks().add(ask);
    replied.onComplete(
        (reply, failure) -> {
          if (open.asks().remove(ask)) {
            ask.add(failure == null ? replied(actor, ask, reply) : refusal(actor, ask, failure));
            if (open.asks().isEmpty()) {
              asked.remove(actor.address());
              host.find(mesh).ifPresent(ActorGroup::onAnswer);
            }
          }
        });
  }

  private static Outcome replied(Actor actor, Delivery ask, Message<Object> reply) {
    try {
      return Outcome.replied(actor.rank(), ask.bodyOf(reply));
    } catch (RuntimeException unfit) {
      return Outcome.failed(EventBusClient.describe(unfit)).at(actor.rank());
    }
  }

  private static Outcome refusal(Actor actor, Delivery ask, Throwable failure) {
    if (EventBusClient.isNobodyThere(failure)) {
      return actor.starting() ? starting(actor) : Outcome.failed(NO_CONSUMER).at(actor.rank());
    }
    if (EventBusClient.isTimeout(failure)) {
      return Outcome.failed("did not reply within " + ask.options().getSendTimeout() + " ms")
          .at(actor.rank());
    }
    return failure instanceof ReplyException reply
        ? Outcome.refused(actor.rank(), reply.failureCode(), String.valueOf(reply.getMessage()))
        : Outcome.failed(failure.toString()).at(actor.rank());
  }

  private static Outcome starting(Actor actor) {
    return Outcome.refused(actor.rank(), ErrorCode.CONFLICT.code(), "is starting").asReturned();
  }

  /** Fails the open asks of these ranks in the next turn, so that the report leaves first. */
  void onEnd(MeshEvent end) {
    Map<Delivery, Ranks.Builder> lost = new LinkedHashMap<>();
    for (OpenAsks open : askedOf(end.mesh())) {
      if (end.ranks().intersects(open.actor().rank())) {
        open.asks()
            .forEach(
                ask ->
                    lost.computeIfAbsent(ask, first -> Ranks.builder())
                        .addAll(open.actor().rank()));
        open.asks().clear();
        asked.remove(open.actor().address());
      }
    }
    if (!lost.isEmpty()) {
      agent
          .context()
          .runOnContext(
              turn ->
                  lost.forEach(
                      (ask, ranks) -> ask.add(Outcome.ended(end.withRanks(ranks.build())))));
    }
  }

  /** The ranks of a mesh that have not answered all asks. */
  Ranks unanswered(String mesh) {
    Ranks.Builder ranks = Ranks.builder();
    askedOf(mesh).forEach(open -> ranks.addAll(open.actor().rank()));
    return ranks.build();
  }

  /** How many asks the actor with that inbox address has not answered. */
  int unansweredAt(String address) {
    OpenAsks open = asked.get(address);
    return open == null ? 0 : open.asks().size();
  }

  private List<OpenAsks> askedOf(String mesh) {
    return asked.values().stream().filter(open -> open.mesh().equals(mesh)).toList();
  }
}
