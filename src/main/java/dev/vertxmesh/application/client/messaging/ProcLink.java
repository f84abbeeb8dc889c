package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.ClusterManagers;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.LocalProc;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.ReplyFailures;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageProducer;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.tracing.TracingPolicy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The sender's side of a link to one proc, as {@link Batches} describes it. Nothing is sent before
 * the proc has answered, so messages for a proc that is gone can still go to its successor.
 */
final class ProcLink {

  /**
   * Limits the data that can queue ahead of lease renewals and reports: 4 MiB, or 1,024 deliveries.
   */
  private static final long WINDOW = 4 << 20;

  private static final long COST_PER_RANK = WINDOW / 1024;

  /**
   * The first window after a proc has closed a link. It ignores the batches after a request which
   * it returns, so a full window would be sent again and again while many ranks are down.
   */
  private static final long REOPENED_WINDOW = Batches.MAX_ENTRIES * COST_PER_RANK;

  /** A proc delivers a request in one turn of the event loop that also answers its pings. */
  private static final int MAX_RANKS_PER_REQUEST = 5_000;

  private static final long PROBE_INTERVAL = Duration.ofSeconds(1).toNanos();

  /** How long a proc may be unresponsive before messages to its successor stop waiting for it. */
  private static final long HANDOVER_TIMEOUT = Duration.ofSeconds(5).toNanos();

  /** Reroutes the parts that a link could not deliver. */
  interface Listener {

    /**
     * Called when no actor accepted {@code part}. {@code absentProc} names its proc if that has no
     * registered address, and is otherwise empty.
     */
    void onReturned(Part part, Outcome reason, String absentProc);

    /** Sends a part that a closed link left over. */
    void route(Part part);

    /** Opens the next link to {@code proc}, which takes over the backlog of the closed one. */
    void reopen(String proc);

    void onUnresponsive(String proc);
  }

  private enum State {
    OPENING,
    OPEN,

    CLOSED
  }

  /** A batch that the proc has not confirmed, by the number of its last request. */
  private record Unconfirmed(long last, long cost) {}

  private final long id = ThreadLocalRandom.current().nextLong();
  private final Outbox outbox;
  private final String mesh;
  private final String proc;
  private final Listener listener;
  private final MessageProducer<Requests> producer;
  private final Promise<Void> opened = Promise.promise();
  private final Map<Long, Part> sent = new LinkedHashMap<>();
  private final Queue<Unconfirmed> unconfirmed = new ArrayDeque<>();
  private final Runnable onRoom = this::flush;
  private Backlog backlog;
  private long window = WINDOW;
  private State state = State.OPENING;
  private Optional<LocalProc> local = Optional.empty();
  private List<Request> batch = new ArrayList<>();
  private long batchBytes;
  private long batchCost;

  /** What the batch adds to the {@link UnwrittenBytes}. */
  private long batchCopy;

  private long windowUsed;
  private long lastRequest;
  private long confirmed;

  /** The later requests were taken back when the link closed. */
  private long lastKept = Long.MAX_VALUE;

  /** The ranks whose later messages may have taken another link. */
  private Ranks bypassed = Ranks.none();

  /** Once it is closed, the other ranks for which it expects results. */
  private Ranks exposed = Ranks.none();

  /** The time of the proc's last answer, or of the last send while no answer was outstanding. */
  private long activeAt = System.nanoTime();

  private long probedAt = activeAt;

  ProcLink(Outbox outbox, String mesh, String proc, Listener listener, Optional<ProcLink> closed) {
    this.outbox = outbox;
    this.mesh = mesh;
    this.proc = proc;
    this.listener = listener;
    this.backlog = outbox.newBacklog();
    if (closed.isPresent()) {
      backlog = closed.get().backlog;
      closed.get().backlog = outbox.newBacklog();
      window = REOPENED_WINDOW;
    }
    this.producer =
        bus()
            .sender(
                Addresses.proc(proc), options(Action.DELIVER).setCodecName(Batches.REQUESTS_CODEC));
    outbox.register(id, this);
    open();
  }

  private EventBus bus() {
    return InternalMessages.bus(outbox.context().owner());
  }

  private DeliveryOptions options(Action action) {
    return InternalMessages.routed(
            outbox.context().owner(), Addresses.proc(proc), new DeliveryOptions())
        .setTracingPolicy(TracingPolicy.IGNORE)
        .addHeader(Headers.ACTION, action.text());
  }

  /**
   * Defers a task, because the event bus may fail a send synchronously, and links are not
   * re-entrant.
   */
  private void nextTurn(Runnable task) {
    outbox.context().runOnContext(turn -> task.run());
  }

  // Opening

  private void open() {
    DeliveryOptions options =
        options(Action.OPEN_LINK)
            .addHeader(Headers.MESH, mesh)
            .setSendTimeout(Batches.MAX_IDLE.toMillis());
    ClusterManager cluster = ClusterManagers.of(outbox.context().owner());
    if (cluster != null) {
      options.addHeader(Headers.FROM, cluster.getNodeId());
    }
    bus()
        .request(Addresses.proc(proc), id, options)
        .onComplete(reply -> nextTurn(() -> onOpened(reply)));
  }

  private void onOpened(AsyncResult<Message<Object>> reply) {
    if (state != State.OPENING || ReplyFailures.isTimeout(reply.cause())) {
      return;
    }
    activeAt = System.nanoTime();
    if (reply.failed()) {
      closeAfter(0, part -> onNotWritten(part, reply.cause()));
    } else if (reply.result().body() instanceof LocalProc here) {
      state = State.OPEN;
      local = Optional.of(here);
    } else if (reply.result().body() instanceof Boolean accepted && accepted) {
      state = State.OPEN;
    } else {
      closeAfter(
          0, part -> listener.onReturned(part, problem(FailureKind.RANK_DOWN, "is stopping"), ""));
    }
    flush();
    opened.tryComplete();
  }

  /** Completes once the proc has answered, and the first messages have been sent. */
  Future<Void> opened() {
    return opened.future();
  }

  String proc() {
    return proc;
  }

  /** The proc, once it is known to be in this Vert.x instance. */
  Optional<LocalProc> local() {
    return local;
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  // Sending

  /** Queues {@code part}; it leaves with the next {@link #flush} at which the window has room. */
  void add(Part part) {
    if (sendsAtOnce()) {
      send(part);
    } else {
      backlog.add(part);
    }
  }

  boolean sendsAtOnce() {
    return backlog.isEmpty() && hasRoom();
  }

  /** Has the proc confirm what was sent, even if it has no result yet. */
  void confirm() {
    if (state == State.OPEN) {
      probe();
    }
  }

  void flush() {
    while (!backlog.isEmpty() && hasRoom()) {
      send(backlog.take());
    }
    writeBatch();
  }

  private boolean hasRoom() {
    return state == State.OPEN && windowUsed < window && outbox.unwritten().hasRoom(proc, onRoom);
  }

  private void send(Part part) {
    Call call = part.call();
    long now = System.nanoTime();
    if (call.isOverdue(now)) {
      part.settleAll(timedOut());
      return;
    }
    Payload body =
        call.body() instanceof Payload encoded
            ? encoded
            : outbox.payloads().encode(call.body(), null);
    if (body.unencodable().isPresent() && local.isEmpty()) {
      IllegalArgumentException failure = body.unencodable().get();
      call.fail(failure);
      part.settleAll(Outcome.failed(FailureKind.CODEC, failure.getMessage()));
      return;
    }
    if (part.ranks().size() > MAX_RANKS_PER_REQUEST) {
      Ranks first = Ranks.of(part.ranks().stream().limit(MAX_RANKS_PER_REQUEST).toArray());
      backlog.add(part.split(part.ranks().minus(first)));
    }
    part.onSent();

    sent.put(++lastRequest, part);
    batch.add(
        new Request(
            part.ranks(), call.isCast() ? 0 : call.millisLeft(now), call.markedHeaders(), body));
    long cost = call.bodyBytes() + COST_PER_RANK * part.ranks().size();
    batchBytes += call.bodyBytes();
    batchCost += cost;
    windowUsed += cost;
    if (local.isEmpty()) {
      batchCopy += call.heapBytes();
      outbox.unwritten().add(proc, call.heapBytes());
    }
    if (batch.size() >= Batches.MAX_ENTRIES || batchBytes >= Batches.MAX_BYTES) {
      writeBatch();
    }
  }

  private void writeBatch() {
    if (!batch.isEmpty()) {
      if (unconfirmed.isEmpty()) {
        activeAt = System.nanoTime();
      }
      unconfirmed.add(new Unconfirmed(lastRequest, batchCost));
      freeCopyAfter(write(batch, windowUsed >= window / 2));
      batch = new ArrayList<>();
      batchBytes = 0;
      batchCost = 0;
    }
  }

  private void freeCopyAfter(Future<?> written) {
    long bytes = batchCopy;
    batchCopy = 0;
    if (bytes > 0) {
      written.onComplete(done -> nextTurn(() -> outbox.unwritten().remove(proc, bytes)));
    }
  }

  private Future<Void> write(List<Request> requests, boolean confirm) {
    long previous = lastRequest - requests.size();
    InternalMessages.filterInterceptors(outbox.context().owner());
    return producer
        .write(new Requests(id, previous + 1, confirm, requests))
        .onFailure(
            failure -> {
              // A lost batch leaves a sequence gap, so the proc rejects all later ones. A lost
              // probe does not.
              if (!requests.isEmpty()) {
                nextTurn(() -> closeAfter(previous, part -> onNotWritten(part, failure)));
              }
            });
  }

  /** Asks the proc to confirm the requests that it has received. */
  private Future<Void> probe() {
    writeBatch();
    return write(List.of(), true);
  }

  /** Fails the requests that were sent, if the proc no longer has an address. */
  void failIfGone() {
    if (sent.isEmpty()) {
      return;
    }
    Supplier<List<Part>> unanswered = stillInFlight();
    Outcome gone = problem(FailureKind.RANK_DOWN, "has left the cluster");
    probe()
        .onFailure(
            failure -> {
              if (ReplyFailures.hasNoConsumer(failure)) {
                nextTurn(() -> unanswered.get().forEach(part -> part.settleAll(gone)));
              }
            });
  }

  // Results

  void onResults(Results results) {
    activeAt = System.nanoTime();
    long confirmedBefore = confirmed;
    confirmed = Math.max(confirmed, results.received());
    while (!unconfirmed.isEmpty() && unconfirmed.peek().last() <= confirmed) {
      long cost = unconfirmed.remove().cost();
      windowUsed -= cost;
      window = Math.min(WINDOW, window + cost);
    }
    for (Result result : results.results()) {
      Part part = sent.get(result.request());
      if (part != null) {
        if (result.outcome().wasReturnedToSender() && result.request() <= confirmedBefore) {
          failOvertaken(part, result.outcome());
        }
        onOutcome(part, result.outcome());
        if (part.isEmpty()) {
          sent.remove(result.request());
        }
      }
    }
    if (results.closed()) {
      onClosedByProc();
    }
    flush();
  }

  private void onClosedByProc() {
    if (isClosed()) {
      // After a failed write, later messages may have taken another route already.
      closeAfter(
          confirmed,
          part ->
              listener.onReturned(part, problem(FailureKind.UNREACHABLE, "is unreachable"), ""));
      return;
    }
    state = State.CLOSED;
    noteExposed();
    if (!backlog.isEmpty()) {
      listener.reopen(proc);
    }
    closeAfter(confirmed, listener::route);
  }

  /**
   * Fails an ask returned from an inbox if later messages may have overtaken it. Resending it would
   * break the order.
   */
  private void failOvertaken(Part part, Outcome returned) {
    part.settle(returned.at(returned.ranks().intersect(bypassed)).notDelivered());
  }

  private void onOutcome(Part part, Outcome outcome) {
    if (outcome.wasReturnedToSender()) {
      Part returned = part.split(outcome.ranks());
      returned.onUndelivered();
      listener.onReturned(returned, outcome, "");
    } else if (!part.isEmpty() && part.call().metAnotherKey(outcome)) {
      part.takeBackIfOutdated();
    } else {
      part.settle(outcome);
    }
  }

  private void onNotWritten(Part part, Throwable failure) {
    if (ReplyFailures.hasNoConsumer(failure)) {
      onAbsent(part);
    } else {
      listener.onReturned(
          part,
          problem(FailureKind.UNREACHABLE, "is unreachable: " + ReplyFailures.describe(failure)),
          "");
    }
  }

  private void onAbsent(Part part) {
    Outcome absent =
        problem(FailureKind.UNREACHABLE, "is unreachable: no handler at " + Addresses.proc(proc));
    if (part.absentAgain(proc) && !part.call().waitsAfter(absent)) {
      part.settleAll(absent);
    } else {
      listener.onReturned(part, absent, proc);
    }
  }

  /**
   * Closes the link, and passes the undelivered parts after request {@code last} to {@code
   * receiver}.
   */
  private void closeAfter(long last, Consumer<Part> receiver) {
    state = State.CLOSED;
    batch.clear();
    freeCopyAfter(Future.succeededFuture());
    List<Part> undelivered = sentAfter(last).collect(Collectors.toCollection(ArrayList::new));
    sent.keySet().removeIf(request -> request > last);
    lastKept = Math.min(lastKept, last);
    undelivered.forEach(Part::onUndelivered);
    noteExposed();
    undelivered.addAll(backlog.takeAll());
    undelivered.forEach(receiver);
  }

  private void noteExposed() {
    Ranks.Builder open = Ranks.builder();
    inFlight().forEach(part -> open.addAll(part.ranks()));
    exposed = open.build();
  }

  private Stream<Part> sentAfter(long last) {
    return LongStream.rangeClosed(last + 1, Math.min(lastRequest, lastKept))
        .mapToObj(sent::get)
        .filter(Objects::nonNull);
  }

  // Changes of routes

  Backlog backlog() {
    return backlog;
  }

  /** The parts that were sent and have no outcome yet. */
  Stream<Part> inFlight() {
    return sent.values().stream();
  }

  /** Lists, at any later time, those of the parts now in flight that this link still has. */
  Supplier<List<Part>> stillInFlight() {
    Set<Part> earlier = inFlight().collect(Collectors.toSet());
    return () -> inFlight().filter(earlier::contains).toList();
  }

  /** The ranks of the requests that the proc has not confirmed, and may return. */
  Ranks unconfirmedRanks() {
    return sentAfter(confirmed).map(Part::ranks).reduce(Ranks.none(), Ranks::union);
  }

  /**
   * Whether messages for {@code ranks} may go to {@code successor} without overtaking one that this
   * link may still return. If not, the proc is probed.
   */
  boolean handOver(Ranks ranks, String successor) {
    if (state == State.OPEN && proc.equals(successor)) {
      return true;
    }
    List<Part> uncertain =
        sentAfter(confirmed).filter(part -> part.ranks().intersects(ranks)).toList();
    if (uncertain.isEmpty() || System.nanoTime() - activeAt > HANDOVER_TIMEOUT) {
      uncertain.forEach(part -> part.settle(timedOut().at(ranks)));
      bypass(ranks);
      return true;
    }
    probe();
    return false;
  }

  /** Notes that messages for {@code ranks} take another link from now on. */
  void bypass(Ranks ranks) {
    // An outage leaves thousands of closed links, each with a few asks that wait in inboxes.
    Ranks added = isClosed() ? exposed.intersect(ranks) : ranks;
    exposed = exposed.minus(added);
    bypassed = bypassed.union(added);
  }

  // Time

  void tick(long now) {
    if (!isBusy()) {
      return;
    }
    long expired = now - Call.GRACE.toNanos();
    Outcome timeoutOutcome = timedOut();
    backlog.expire(expired, timeoutOutcome);
    sent.values().stream()
        .filter(part -> expired - part.call().deadline() >= 0)
        .forEach(part -> part.settleAll(timeoutOutcome));
    sent.values().removeIf(Part::isEmpty);
    if (isBusy() && now - activeAt > PROBE_INTERVAL && now - probedAt > PROBE_INTERVAL) {
      probedAt = now;
      probeOrReopen(now);
    }
  }

  private void probeOrReopen(long now) {
    if (state == State.OPENING) {
      open();
      listener.onUnresponsive(proc);
    } else if (!backlog.isEmpty() || sentAfter(confirmed).findAny().isPresent()) {
      probe();
      if (now - activeAt > 2 * PROBE_INTERVAL) {
        listener.onUnresponsive(proc);
      }
    }
  }

  boolean isBusy() {
    return !sent.isEmpty() || !backlog.isEmpty();
  }

  /** Closes a link that is no longer needed, and returns whether it did. */
  boolean retire(long now) {
    if (isBusy() || (!isClosed() && now - activeAt < Batches.MAX_IDLE.toNanos())) {
      return false;
    }
    state = State.CLOSED;
    outbox.unwritten().forget(proc, onRoom);
    outbox.unregister(id);
    return true;
  }

  private Outcome timedOut() {
    return problem(FailureKind.TIMEOUT, "did not answer in time");
  }

  private Outcome problem(FailureKind kind, String predicate) {
    return Outcome.failed(kind, "proc " + proc + " " + predicate);
  }
}
