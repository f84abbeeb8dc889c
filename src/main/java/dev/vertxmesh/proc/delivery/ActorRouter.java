package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Outcome.Kind;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.Context;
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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Delivers casts and asks to the inboxes of actors. When an actor terminates, its open asks fail at
 * once. Belongs to the agent's event loop.
 */
public final class ActorRouter {

  private static final String NO_CONSUMER =
      "does not consume what it is sent: its verticle needs"
          + " vertx.eventBus().consumer(config().getString(\""
          + ActorAddress.CONFIG_KEY
          + "\"), message -> ...)";

  private final Context context;
  private final String proc;
  private final Inboxes inboxes;
  private final Function<String, ? extends Recipients> meshes;

  /** The actors that have not answered all asks, by inbox address. */
  private final Map<String, OpenAsks> asked = new HashMap<>();

  /** One incarnation of a rank. */
  record Actor(Ranks rank, String address, boolean starting) {}

  /**
   * Where a message to some ranks goes; valid during the current event loop turn.
   *
   * @param inbox the capacity of each actor's inbox
   * @param returned the outcomes for the ranks that take no messages
   */
  record Route(String mesh, int inbox, List<Actor> actors, List<Outcome> returned) {}

  private record OpenAsks(String mesh, Actor actor, Set<Delivery> asks) {}

  /** {@code meshes} returns null for a mesh that is not here. */
  public ActorRouter(
      Context context,
      String proc,
      Inboxes inboxes,
      Function<String, ? extends Recipients> meshes) {
    this.context = context;
    this.proc = proc;
    this.inboxes = inboxes;
    this.meshes = meshes;
  }

  Route route(String mesh, Ranks ranks) {
    Recipients here = meshes.apply(mesh);
    if (here == null) {
      return new Route(mesh, 0, List.of(), List.of(notHere(mesh, ranks)));
    }
    List<Outcome> returned = new ArrayList<>();
    Ranks open = ranks.intersect(here.ranks());
    Ranks elsewhere = open.equals(ranks) ? Ranks.none() : ranks.minus(open);
    Ranks starting = Ranks.none();
    if (!here.isAllRunning()) {
      List<RankReport> states = here.report(ranks).states();
      starting = ranksIn(states, Status.INITIALIZING);
      open = starting.union(ranksIn(states, Status.RUNNING));
      returned.addAll(unavailable(mesh, states));
    }
    if (!elsewhere.isEmpty()) {
      returned.add(notHere(mesh, elsewhere));
    }
    List<Actor> actors = new ArrayList<>();
    for (Ranks.Run run : open.runs()) {
      for (int rank = run.start(); rank < run.end(); rank++) {
        actors.add(
            new Actor(Ranks.range(rank, rank + 1), here.address(rank), starting.contains(rank)));
      }
    }
    return new Route(mesh, here.inbox(), actors, returned);
  }

  private static Ranks ranksIn(List<RankReport> states, Status status) {
    Ranks.Builder ranks = Ranks.builder();
    states.stream()
        .filter(one -> one.state().status() == status)
        .forEach(one -> ranks.addAll(one.ranks()));
    return ranks.build();
  }

  /** The outcomes for ranks that have terminated, and for those that only answer earlier asks. */
  private static List<Outcome> unavailable(String mesh, List<RankReport> states) {
    List<Outcome> returned = new ArrayList<>();
    for (RankReport one : states) {
      one.state()
          .event()
          .map(
              end -> new MeshEvent(mesh, one.ranks(), end).ofIncarnation(one.state().incarnation()))
          .ifPresent(end -> returned.add(Outcome.ended(end).asReturned()));
    }
    Ranks stopping = ranksIn(states, Status.STOPPING);
    if (!stopping.isEmpty()) {
      returned.add(Outcome.refused(AskReply.Refused.stopping(mesh, stopping)).asReturned());
    }
    return returned;
  }

  private Outcome notHere(String mesh, Ranks ranks) {
    Subject subject = new Subject(Subject.Kind.ACTOR, mesh + "[" + ranks + "]");
    Cause cause = Cause.of(DetectedBy.POLL, "not on proc " + proc);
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
      } else if (delivery.isAsk() || inboxes.reserve(actor.address(), delivery.bytes())) {
        send(route.mesh(), actor, delivery);
      } else {
        inboxes.refused(1);
        delivery.add(Outcome.refused(AskReply.Refused.full(route.mesh(), actor.rank())));
      }
    }
    if (refused > 0) {
      inboxes.refused(refused);
      delivery.add(
          Outcome.refused(AskReply.Refused.busy(route.mesh(), busy.build(), route.inbox())));
    }
    return delivery.sent();
  }

  private boolean isBusy(Actor actor, int inbox) {
    return inboxes.waiting(actor.address()) >= inbox || unansweredAt(actor.address()) >= inbox;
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
              : Outcome.failed(FailureKind.CODEC, undecodable.getMessage())
                  .at(actor.rank())
                  .notDelivered());
    }
  }

  private void cast(Actor actor, Delivery cast) {
    context
        .owner()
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
        context.owner().eventBus().request(actor.address(), ask.body(), ask.options());
    OpenAsks open =
        asked.computeIfAbsent(actor.address(), first -> new OpenAsks(mesh, actor, new HashSet<>()));
    open.asks().add(ask);
    replied.onComplete(
        (reply, failure) -> {
          if (open.asks().remove(ask)) {
            ask.add(failure == null ? replied(actor, ask, reply) : refusal(actor, ask, failure));
            if (open.asks().isEmpty()) {
              asked.remove(actor.address());
              Optional.ofNullable(meshes.apply(mesh)).ifPresent(Recipients::onAnswer);
            }
          }
        });
  }

  private static Outcome replied(Actor actor, Delivery ask, Message<Object> reply) {
    try {
      return Outcome.replied(actor.rank(), ask.bodyOf(reply));
    } catch (RuntimeException unfit) {
      return Outcome.failed(FailureKind.CODEC, ReplyFailures.describe(unfit)).at(actor.rank());
    }
  }

  private static Outcome refusal(Actor actor, Delivery ask, Throwable failure) {
    String text = Objects.requireNonNullElse(failure.getMessage(), "");
    // An actor may reply with the failure of a request of its own, which names another address.
    if (ReplyFailures.isNobodyThere(failure) && text.endsWith(actor.address())) {
      return actor.starting()
          ? starting(actor)
          : Outcome.failed(FailureKind.NO_CONSUMER, NO_CONSUMER).at(actor.rank()).notDelivered();
    }
    if (ReplyFailures.isTimeout(failure)) {
      return Outcome.failed(
              FailureKind.TIMEOUT, "did not reply within " + ask.options().getSendTimeout() + " ms")
          .at(actor.rank());
    }
    FailureKind kind =
        failure instanceof ActorFailures.Thrown ? FailureKind.THREW : FailureKind.REFUSED;
    return failure instanceof ReplyException reply
        ? Outcome.refused(actor.rank(), kind, reply.failureCode(), text)
        : Outcome.failed(FailureKind.OTHER, failure.toString()).at(actor.rank());
  }

  private static Outcome starting(Actor actor) {
    return Outcome.refused(
            actor.rank(), FailureKind.RANK_DOWN, ErrorCode.CONFLICT.code(), "is starting")
        .asReturned();
  }

  /** Fails the open asks of these ranks in the next turn, so that the report leaves first. */
  public void onEnd(MeshEvent end) {
    Map<Delivery, Ranks.Builder> lost = new LinkedHashMap<>();
    for (OpenAsks open : askedOf(end.mesh())) {
      if (end.ranks().intersects(open.actor().rank())) {
        for (Delivery ask : open.asks()) {
          lost.computeIfAbsent(ask, first -> Ranks.builder()).addAll(open.actor().rank());
        }
        open.asks().clear();
        asked.remove(open.actor().address());
      }
    }
    if (!lost.isEmpty()) {
      context.runOnContext(
          turn ->
              lost.forEach((ask, ranks) -> ask.add(Outcome.ended(end.withRanks(ranks.build())))));
    }
  }

  /** The ranks of a mesh that have not answered all asks. */
  public Ranks unanswered(String mesh) {
    Ranks.Builder ranks = Ranks.builder();
    askedOf(mesh).forEach(open -> ranks.addAll(open.actor().rank()));
    return ranks.build();
  }

  /** How many asks the actor with that inbox address has not answered. */
  private int unansweredAt(String address) {
    OpenAsks open = asked.get(address);
    return open == null ? 0 : open.asks().size();
  }

  private List<OpenAsks> askedOf(String mesh) {
    return asked.values().stream().filter(open -> open.mesh().equals(mesh)).toList();
  }
}
