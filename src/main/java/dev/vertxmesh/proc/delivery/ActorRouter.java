package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorFailures;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Outcome.Kind;
import dev.vertxmesh.protocol.Payloads;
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
import java.util.function.IntFunction;

/**
 * Delivers casts and asks to the inboxes of actors. When an actor terminates, the asks that it has
 * begun fail at once, and the other messages are left to its successor. Belongs to the agent's
 * event loop.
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
  private final Payloads payloads;
  private final Function<String, ? extends Recipients> meshes;

  /** The actors that have not answered all asks. */
  private final Map<Lifecycle<Envelope>, OpenAsks> openAsksByActor = new HashMap<>();

  /** One incarnation of a rank. */
  record Actor(Ranks rank, String address, Lifecycle<Envelope> lifecycle, boolean starting) {

    static Actor of(Recipients mesh, int rank, boolean starting) {
      return new Actor(
          Ranks.range(rank, rank + 1), mesh.address(rank), mesh.lifecycle(rank), starting);
    }
  }

  /**
   * Where a message to some ranks goes; valid during the current event loop turn.
   *
   * @param inbox the capacity of each actor's inbox
   * @param undelivered the outcomes for the ranks that take no messages
   */
  record Route(String mesh, int inbox, List<Actor> actors, List<Outcome> undelivered) {}

  private record OpenAsks(String mesh, Actor actor, Set<Envelope> asks) {}

  /** {@code meshes} returns null for a mesh that is not here. */
  public ActorRouter(
      Context context,
      String proc,
      Inboxes inboxes,
      Function<String, ? extends Recipients> meshes) {
    this.context = context;
    this.proc = proc;
    this.inboxes = inboxes;
    this.payloads = new Payloads(context.owner());
    this.meshes = meshes;
  }

  Payloads payloads() {
    return payloads;
  }

  Route route(String mesh, Ranks ranks) {
    Recipients recipients = meshes.apply(mesh);
    if (recipients == null) {
      return new Route(mesh, 0, List.of(), List.of(notHere(mesh, ranks)));
    }
    if (ranks.size() == 1 && recipients.isRunning(ranks.first())) {
      // The common case needs no report, even if other ranks have terminated or moved away.
      Actor actor = Actor.of(recipients, ranks.first(), false);
      return new Route(mesh, recipients.inbox(), List.of(actor), List.of());
    }
    List<Outcome> returned = new ArrayList<>();
    Ranks open = ranks.intersect(recipients.ranks());
    Ranks elsewhere = open.equals(ranks) ? Ranks.none() : ranks.minus(open);
    Ranks starting = Ranks.none();
    if (!recipients.isAllRunning()) {
      StateReport report = recipients.report(ranks);
      List<RankReport> states = report.states();
      starting = ranksIn(states, Status.INITIALIZING);
      Ranks inheriting = starting.intersect(recipients.inheriting());
      open = starting.minus(inheriting).union(ranksIn(states, Status.RUNNING));
      if (!inheriting.isEmpty()) {
        returned.add(starting(inheriting));
      }
      returned.addAll(unavailable(mesh, report.epoch().orElseThrow(), states));
    }
    if (!elsewhere.isEmpty()) {
      returned.add(notHere(mesh, elsewhere));
    }
    List<Actor> actors = new ArrayList<>();
    for (Ranks.Run run : open.runs()) {
      for (int rank = run.start(); rank < run.end(); rank++) {
        actors.add(Actor.of(recipients, rank, starting.contains(rank)));
      }
    }
    return new Route(mesh, recipients.inbox(), actors, returned);
  }

  private static Ranks ranksIn(List<RankReport> states, Status status) {
    Ranks.Builder ranks = Ranks.builder();
    states.stream()
        .filter(one -> one.state().status() == status)
        .forEach(one -> ranks.addAll(one.ranks()));
    return ranks.build();
  }

  /** The outcomes for ranks that have terminated, and for those that only answer earlier asks. */
  private static List<Outcome> unavailable(String mesh, long epoch, List<RankReport> states) {
    List<Outcome> returned = new ArrayList<>();
    for (RankReport one : states) {
      one.state()
          .event()
          .map(
              end -> new MeshEvent(mesh, one.ranks(), end).ofIncarnation(one.state().incarnation()))
          .ifPresent(end -> returned.add(Outcome.ended(end).inEpoch(epoch).asReturned()));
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
    route.undelivered().forEach(delivery::report);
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
    return inboxes.waiting(actor.address()) >= inbox || unansweredAt(actor) >= inbox;
  }

  private void send(String mesh, Actor actor, Delivery delivery) {
    try {
      Envelope envelope = new Envelope(actor.rank(), delivery);
      if (delivery.isAsk()) {
        ask(mesh, actor, envelope);
      } else {
        cast(actor, envelope)
            .onSuccess(
                accepted -> {
                  Outcome outcome =
                      Outcome.of(accepted ? Kind.ACCEPTED : Kind.NO_CONSUMER, actor.rank());
                  delivery.add(!accepted && actor.starting() ? outcome.asReturned() : outcome);
                });
      }
    } catch (IllegalArgumentException undecodable) {
      // An actor that is starting may not have registered its codec yet.
      delivery.add(
          actor.starting()
              ? starting(actor.rank())
              : Outcome.failed(FailureKind.CODEC, undecodable.getMessage())
                  .at(actor.rank())
                  .notDelivered());
    }
  }

  /**
   * Delivers a predecessor's unprocessed messages to its successor.
   *
   * @return how many casts are lost, because the successor does not consume its inbox
   */
  public Future<Integer> redeliver(
      String mesh, Recipients recipients, int rank, List<Envelope> inherited) {
    Actor actor = Actor.of(recipients, rank, false);
    List<Future<Boolean>> casts = new ArrayList<>();
    for (Envelope envelope : inherited) {
      if (envelope.isCast()) {
        // It was accepted before, so it is counted towards the limit, but never refused.
        inboxes.reserve(actor.address(), envelope.bytes());
        casts.add(cast(actor, new Envelope(envelope)));
      } else {
        ask(mesh, actor, new Envelope(envelope));
      }
    }
    return Future.all(casts)
        .map(all -> (int) casts.stream().filter(cast -> !cast.result()).count());
  }

  /** Completes with whether the cast is in the inbox. */
  private Future<Boolean> cast(Actor actor, Envelope cast) {
    Future<Void> written =
        InternalMessages.bus(context.owner()).sender(actor.address(), cast.options()).write(cast);
    actor.lifecycle().enqueue(cast);
    return written.transform(
        result -> Future.succeededFuture(result.succeeded() || !actor.lifecycle().settle(cast)));
  }

  private void ask(String mesh, Actor actor, Envelope envelope) {
    Future<Message<Object>> replied =
        InternalMessages.bus(context.owner())
            .request(actor.address(), envelope, envelope.options());
    actor.lifecycle().enqueue(envelope);
    OpenAsks open =
        openAsksByActor.computeIfAbsent(
            actor.lifecycle(), first -> new OpenAsks(mesh, actor, new HashSet<>()));
    open.asks().add(envelope);
    replied.onComplete(
        (reply, failure) -> {
          if (actor.lifecycle().settle(envelope) && open.asks().remove(envelope)) {
            Delivery ask = envelope.ask();
            ask.add(failure == null ? replied(actor, ask, reply) : refusal(actor, ask, failure));
            if (open.asks().isEmpty()) {
              openAsksByActor.remove(actor.lifecycle());
              Optional.ofNullable(meshes.apply(mesh)).ifPresent(Recipients::onAnswer);
            }
          }
        });
  }

  private static Outcome replied(Actor actor, Delivery ask, Message<Object> reply) {
    try {
      return Outcome.replied(actor.rank(), ask.bodyOf(reply));
    } catch (RuntimeException unencodable) {
      return Outcome.failed(FailureKind.CODEC, ReplyFailures.describe(unencodable))
          .at(actor.rank());
    }
  }

  private static Outcome refusal(Actor actor, Delivery ask, Throwable failure) {
    String text = Objects.requireNonNullElse(failure.getMessage(), "");
    // An actor may reply with the failure of a request of its own, which names another address.
    if (ReplyFailures.hasNoConsumer(failure) && text.endsWith(actor.address())) {
      return actor.starting()
          ? starting(actor.rank())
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

  private static Outcome starting(Ranks ranks) {
    return Outcome.refused(ranks, FailureKind.RANK_DOWN, ErrorCode.CONFLICT.code(), "is starting")
        .asReturned();
  }

  /**
   * Fails the asks that terminated actors were processing. This happens in the next event-loop
   * turn, so that the state report is sent first.
   *
   * @return the unprocessed messages, by rank
   */
  public Map<Integer, Unprocessed<Envelope>> onEnd(
      MeshEvent end, IntFunction<Lifecycle<Envelope>> lifecycles) {
    Map<Integer, Unprocessed<Envelope>> unprocessed = new LinkedHashMap<>();
    Map<Delivery, Ranks.Builder> lost = new LinkedHashMap<>();
    for (int rank : end.ranks().stream().toArray()) {
      Lifecycle<Envelope> lifecycle = lifecycles.apply(rank);
      Unprocessed<Envelope> reclaimed = lifecycle.reclaimInbox();
      if (!reclaimed.isEmpty()) {
        unprocessed.put(rank, reclaimed);
      }
      OpenAsks open = openAsksByActor.remove(lifecycle);
      if (open != null) {
        reclaimed.messages().forEach(open.asks()::remove);
        open.asks()
            .forEach(
                begun -> lost.computeIfAbsent(begun.ask(), first -> Ranks.builder()).add(rank));
        open.asks().clear();
      }
    }
    if (!lost.isEmpty()) {
      context.runOnContext(
          turn ->
              lost.forEach((ask, ranks) -> ask.add(Outcome.ended(end.withRanks(ranks.build())))));
    }
    return unprocessed;
  }

  /** The ranks of a mesh that have not answered all asks. */
  public Ranks unanswered(String mesh) {
    Ranks.Builder ranks = Ranks.builder();
    openAsksOf(mesh).forEach(open -> ranks.addAll(open.actor().rank()));
    return ranks.build();
  }

  /** How many asks the actor has not answered. */
  private int unansweredAt(Actor actor) {
    OpenAsks open = openAsksByActor.get(actor.lifecycle());
    return open == null ? 0 : open.asks().size();
  }

  private List<OpenAsks> openAsksOf(String mesh) {
    return openAsksByActor.values().stream().filter(open -> open.mesh().equals(mesh)).toList();
  }
}
