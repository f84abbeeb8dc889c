package dev.vertxmesh.proc.delivery;

import static java.util.stream.Collectors.collectingAndThen;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.Cause.DetectedBy;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.lifecycle.InboxMessage;
import dev.vertxmesh.proc.lifecycle.Lifecycle;
import dev.vertxmesh.proc.lifecycle.Lifecycle.Unprocessed;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.AwaitedCalls;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.LocalActor.DrainingInbox;
import dev.vertxmesh.protocol.LocalProc.LocalInbox;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payloads;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Backlog;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Delivers casts and asks to the inboxes of actors. When an actor terminates, the asks that it has
 * begun fail at once, and the other messages are left to its successor. Belongs to the agent's
 * event loop.
 */
public final class ActorRouter {

  private static final int MIN_BACKLOG_MESSAGES = 10;
  private static final Duration MIN_BACKLOG_IDLE = Duration.ofSeconds(1);
  private static final int MAX_BACKLOGS = 20;

  private final Context context;
  private final String proc;
  private final Inbox.Shared shared;
  private final Function<String, ? extends Recipients> meshes;

  /** The inboxes of the live instances that were sent a message. */
  private final Map<Lifecycle<Envelope>, Inbox> inboxes = new HashMap<>();

  private final Map<String, Replies> jsonCallers = new ConcurrentHashMap<>();

  /**
   * Where a message to some ranks goes; valid during the current event loop turn.
   *
   * @param inbox the capacity of each actor's inbox
   * @param undelivered the outcomes for the ranks that take no messages
   */
  record Route(String mesh, int inbox, List<Inbox> actors, List<Outcome> undelivered) {}

  /**
   * Creates a router.
   *
   * @param hasGate whether a context belongs to an actor
   * @param meshes returns null for a mesh that is not here
   */
  public ActorRouter(
      Context context,
      String proc,
      Predicate<Context> hasGate,
      Function<String, ? extends Recipients> meshes) {
    this.context = context;
    this.proc = proc;
    Context detached = Contexts.eventBus(context.owner());
    Payloads payloads = new Payloads(context.owner());
    InboxBudget budget = InboxBudget.of(context.owner());
    this.shared =
        new Inbox.Shared(
            detached,
            payloads,
            budget,
            new ReplyLimits(payloads, budget.replies().limit()),
            new AskTimer(
                detached, now -> List.copyOf(inboxes.values()).forEach(inbox -> inbox.expire(now))),
            hasGate,
            mesh -> Optional.ofNullable(meshes.apply(mesh)).ifPresent(Recipients::onAnswer));
    this.meshes = meshes;
  }

  Payloads payloads() {
    return shared.payloads();
  }

  /** Opens an account for the replies of a mesh to one caller. */
  Replies newReplies(String mesh) {
    return new Replies(shared.budget().replies(), mesh);
  }

  /** The accounts of the callers without a link, by mesh and node. Thread-safe. */
  Map<String, Replies> jsonCallers() {
    return jsonCallers;
  }

  Vertx vertx() {
    return context.owner();
  }

  /** Whether this proc has ranks of the mesh, or still remembers those that it had. */
  boolean knows(String mesh) {
    return meshes.apply(mesh) != null;
  }

  private Inbox inboxOf(String mesh, Recipients recipients, int rank, boolean starting) {
    Inbox inbox =
        inboxes.computeIfAbsent(
            recipients.lifecycle(rank), first -> new Inbox(shared, mesh, recipients, rank));
    inbox.setStarting(starting);
    return inbox;
  }

  Optional<LocalInbox> localInbox(String mesh, int rank) {
    return Optional.ofNullable(meshes.apply(mesh))
        .filter(recipients -> recipients.isRunning(rank))
        .map(recipients -> inboxOf(mesh, recipients, rank, false));
  }

  /** The inbox of a draining instance, for the messages that it sends to itself. */
  public DrainingInbox drainingInbox(String mesh, Recipients recipients, int rank) {
    Inbox inbox = inboxOf(mesh, recipients, rank, false);
    // It may be new, and only a retired inbox reports its last answer.
    inbox.retire();
    Route route = new Route(mesh, recipients.inbox(), List.of(inbox), List.of());
    return (body, bytes, headers, timeoutMillis, sender) ->
        deliver(route, new DirectDelivery(payloads(), body, bytes, headers, timeoutMillis, sender));
  }

  Route route(String mesh, Ranks ranks) {
    Recipients recipients = meshes.apply(mesh);
    if (recipients == null) {
      return new Route(mesh, 0, List.of(), List.of(notHere(mesh, ranks)));
    }
    if (ranks.size() == 1 && recipients.isRunning(ranks.first())) {
      // The common case needs no report, even if other ranks have terminated or moved away.
      Inbox actor = inboxOf(mesh, recipients, ranks.first(), false);
      return new Route(mesh, recipients.inbox(), List.of(actor), List.of());
    }
    List<Outcome> returned = new ArrayList<>();
    Ranks open = ranks.intersect(recipients.ranks());
    Ranks elsewhere = open.equals(ranks) ? Ranks.none() : ranks.minus(open);
    Ranks starting = Ranks.none();
    if (!recipients.isUndisturbed(ranks)) {
      StateReport report = recipients.report(ranks);
      List<RankReport> states = report.states();
      starting = ranksIn(states, Status.INITIALIZING);
      Ranks inheriting = starting.intersect(recipients.inheriting());
      open = starting.minus(inheriting).union(ranksIn(states, Status.RUNNING));
      if (!inheriting.isEmpty()) {
        returned.add(Inbox.starting(inheriting));
      }
      returned.addAll(unavailable(mesh, report.epoch().orElseThrow(), states));
    }
    if (!elsewhere.isEmpty()) {
      returned.add(notHere(mesh, elsewhere));
    }
    List<Inbox> actors = new ArrayList<>();
    for (Ranks.Run run : open.runs()) {
      for (int rank = run.start(); rank < run.end(); rank++) {
        actors.add(inboxOf(mesh, recipients, rank, starting.contains(rank)));
      }
    }
    return new Route(mesh, recipients.inbox(), actors, returned);
  }

  /** The route of a request that no running instance takes, if a draining one does. */
  Optional<Route> routeIntoDrain(String mesh, Request request) {
    Recipients recipients = meshes.apply(mesh);
    int rank = request.ranks().first();
    for (Map.Entry<String, String> header : request.headers()) {
      if (header.getKey().equals(AwaitedCalls.HEADER)
          && request.ranks().size() == 1
          && recipients != null
          && AwaitedCalls.of(vertx()).admits(mesh, rank, header.getValue())
          && recipients.extendDrain(rank)) {
        Inbox inbox = inboxOf(mesh, recipients, rank, false);
        return Optional.of(new Route(mesh, recipients.inbox(), List.of(inbox), List.of()));
      }
    }
    return Optional.empty();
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

  /** Makes {@code delivery} report an outcome for each rank of the route, now or later. */
  void deliver(Route route, Delivery delivery) {
    route.undelivered().forEach(delivery::report);
    Map<Inbox.Limit, Ranks.Builder> full = new EnumMap<>(Inbox.Limit.class);
    delivery.begin(route.actors().size());
    for (Inbox inbox : route.actors()) {
      inbox
          .deliver(delivery)
          .ifPresent(
              limit -> full.computeIfAbsent(limit, first -> Ranks.builder()).addAll(inbox.rank()));
    }
    if (!full.isEmpty()) {
      full.forEach(
          (limit, ranks) ->
              delivery.add(limit.refusal(route.mesh(), ranks.build(), route.inbox())));
    }
    delivery.reportGathered();
  }

  /**
   * Delivers a predecessor's unprocessed messages to its successor.
   *
   * @return how many casts are lost, because the successor lacks a consumer or their codec
   */
  public Future<Integer> redeliver(
      String mesh, Recipients recipients, int rank, List<InboxMessage> inherited) {
    return inboxOf(mesh, recipients, rank, false).inherit(inherited);
  }

  /** Keeps the senders in this JVM from reaching instances that are about to be stopped. */
  public void retire(Ranks ranks, IntFunction<Lifecycle<Envelope>> lifecycles) {
    inboxesOf(ranks, lifecycles).forEach(Inbox::retire);
  }

  private Stream<Inbox> inboxesOf(Ranks ranks, IntFunction<Lifecycle<Envelope>> lifecycles) {
    return inboxes.isEmpty()
        ? Stream.empty()
        : ranks.stream().mapToObj(lifecycles).map(inboxes::get).filter(Objects::nonNull);
  }

  /**
   * Fails the asks that terminated actors were processing. This happens in the next event-loop
   * turn, so that the state report is sent first.
   *
   * @return the unprocessed messages, by rank
   */
  public Map<Integer, Unprocessed<InboxMessage>> onEnd(
      MeshEvent end, IntFunction<Lifecycle<Envelope>> lifecycles) {
    Map<Integer, Unprocessed<InboxMessage>> unprocessed = new LinkedHashMap<>();
    Map<Delivery, Ranks.Builder> lost = new LinkedHashMap<>();
    for (int rank : end.ranks().stream().toArray()) {
      Inbox inbox = inboxes.remove(lifecycles.apply(rank));
      if (inbox != null) {
        unprocessed.put(
            rank,
            inbox.reclaim(ask -> lost.computeIfAbsent(ask, first -> Ranks.builder()).add(rank)));
      }
    }
    unprocessed.values().removeIf(Unprocessed::isEmpty);
    if (inboxes.isEmpty()) {
      shared.timer().cancel();
    }
    if (!lost.isEmpty()) {
      context.runOnContext(
          turn ->
              lost.forEach((ask, ranks) -> ask.add(Outcome.ended(end.withRanks(ranks.build())))));
    }
    return unprocessed;
  }

  /** Those of {@code ranks} whose instances have not answered all asks. */
  public Ranks unanswered(Ranks ranks, IntFunction<Lifecycle<Envelope>> lifecycles) {
    return ranksOf(inboxesOf(ranks, lifecycles).filter(Inbox::hasOpenAsks));
  }

  /** Those of {@code ranks} with a begun ask that had arrived by that {@link System#nanoTime}. */
  public Ranks withAsksFrom(Ranks ranks, IntFunction<Lifecycle<Envelope>> lifecycles, long nanos) {
    return ranksOf(inboxesOf(ranks, lifecycles).filter(inbox -> inbox.hasAskFrom(nanos)));
  }

  /**
   * The ranks of each mesh whose oldest open ask is the same as at the previous call. One that
   * works off a long queue is not among them, because a move relieves it.
   */
  public Map<String, Ranks> busyRanks() {
    return inboxes.values().stream()
        .filter(Inbox::keepsItsOldestAsk)
        .collect(
            groupingBy(Inbox::mesh, collectingAndThen(toList(), all -> ranksOf(all.stream()))));
  }

  private static Ranks ranksOf(Stream<Inbox> inboxes) {
    Ranks.Builder ranks = Ranks.builder();
    inboxes.forEach(inbox -> ranks.addAll(inbox.rank()));
    return ranks.build();
  }

  /** The actors that are behind, the longest queues first. */
  public List<Backlog> backlogs() {
    if (shared.budget().waiting() == 0) {
      return List.of();
    }
    long now = System.nanoTime();
    return inboxes.values().stream()
        .map(inbox -> inbox.backlog(now))
        .filter(
            one ->
                one.messages() >= MIN_BACKLOG_MESSAGES
                    || one.idle().compareTo(MIN_BACKLOG_IDLE) >= 0)
        .sorted(Comparator.comparingInt(Backlog::messages).reversed())
        .limit(MAX_BACKLOGS)
        .toList();
  }
}
