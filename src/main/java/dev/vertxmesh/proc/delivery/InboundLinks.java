package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.platform.MessageSpans;
import dev.vertxmesh.platform.Registrations;
import dev.vertxmesh.proc.delivery.ActorRouter.Route;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.LocalProc;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.tracing.TracingPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** A proc's side of the links that {@link Batches} describes. Belongs to the agent's event loop. */
public final class InboundLinks {

  private static final long RETENTION_NANOS = Batches.MAX_IDLE.plusSeconds(5).toNanos();
  private static final long RECENT_USE_NANOS = Duration.ofSeconds(2).toNanos();

  /** How long the exit waits for a sender that was idle, and may be gone. */
  private static final Duration IDLE_SENDER_TIMEOUT = Duration.ofMillis(250);

  /** A sender waits longer than this beyond a timeout, so a shorter delay is harmless. */
  private static final long MIN_DELAY_NANOS = Duration.ofMillis(500).toNanos();

  /** A sender confirms its results each time that they add up to this size. */
  private static final long CONFIRMED_BYTES = 256 * 1024;

  /** Longer than a cluster keeps a frozen member. */
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofMinutes(5);

  private final ActorRouter router;
  private final Payloads payloads;

  /**
   * A context outside any deployment. A deployment would keep a close hook for each request and its
   * timer.
   */
  private final Context context;

  private final DeliveryOptions resultOptions =
      new DeliveryOptions()
          .setCodecName(Batches.RESULTS_CODEC)
          .setTracingPolicy(TracingPolicy.IGNORE);
  private final Map<Long, Link> links = new HashMap<>();
  private long prunedAt = System.nanoTime();
  private boolean exiting;

  public InboundLinks(Vertx vertx, ActorRouter router) {
    this.router = router;
    this.context = Contexts.eventBus(vertx);
    this.payloads = router.payloads();
  }

  /**
   * Handles {@link Action#OPEN_LINK}; the reply is a {@link LocalProc}, or whether the link is
   * open.
   */
  public void open(Message<Object> message) {
    String mesh =
        NameRules.require("header '" + Headers.MESH + "'", message.headers().get(Headers.MESH));
    if (!(message.body() instanceof Long id)) {
      throw notForApplications();
    }
    if (exiting || isRemote(message)) {
      InternalMessages.reply(message, !exiting);
    } else {
      LocalProc proc = rank -> router.localInbox(mesh, rank);
      Codecs.Wrapper wrapped = () -> proc;
      InternalMessages.reply(
          message, wrapped, new DeliveryOptions().setCodecName(Batches.DECODED_CODEC));
    }
    prune();
    if (!exiting) {
      links.computeIfAbsent(id, fresh -> new Link(id, mesh, message));
    }
  }

  /** Handles {@link Action#DELIVER}. */
  public void deliver(Message<Object> message) {
    if (!(message.body() instanceof Requests batch)) {
      throw notForApplications();
    }
    Link link = links.computeIfAbsent(batch.link(), id -> forgotten(batch, message));
    Contexts.dispatch(context, () -> link.accept(batch));
  }

  /** Without the capability, only senders in this JVM are served. */
  private static boolean isRemote(Message<?> message) {
    return Capability.CODECS.isAvailable() && Registrations.isFromAnotherNode(message);
  }

  private static RuntimeException notForApplications() {
    return ErrorCode.BAD_REQUEST.because(
        "links are internal to the library: use the action 'ask' or 'cast'");
  }

  /**
   * Creates a closed link for an unknown link id. Its earlier requests count as received, because
   * they may have been delivered.
   */
  private Link forgotten(Requests batch, Message<Object> message) {
    Link link = new Link(batch.link(), "", message);
    link.received = batch.first() - 1;
    link.closed = true;
    return link;
  }

  private void prune() {
    long now = System.nanoTime();
    if (now - prunedAt > RECENT_USE_NANOS) {
      prunedAt = now;
      links.values().removeIf(link -> link.isIdle() && now - link.usedAt > RETENTION_NANOS);
    }
  }

  /** Waits for no confirmation from {@code node}, nor reports the exit unless it is heard again. */
  public void onNodeLeft(String node) {
    for (Link link : links.values()) {
      if (node.equals(link.sender.headers().get(Headers.FROM))) {
        link.senderLeft = true;
        link.release(link.counted);
      }
    }
  }

  /** Closes all links before the proc exits; completes once their senders know, or time out. */
  public Future<Void> close(Duration timeout) {
    exiting = true;
    prune();
    return Future.join(links.values().stream().map(link -> link.close(timeout)).toList())
        .<Void>mapEmpty()
        .otherwiseEmpty();
  }

  private final class Link {

    private final long id;
    private final String mesh;

    /** Replies to this message reach the sender's node without a lookup in the cluster. */
    private final Message<Object> sender;

    /** The id of the sender's node; empty for this one. */
    private final String node;

    private final Replies replies;

    private long arrivedAt;

    /** The arrival of its last batch, less the time that the sender has stated. */
    private OptionalLong offset = OptionalLong.empty();

    /** By how much a freeze or a partition has held up its last batch, in nanoseconds. */
    private long delay;

    private List<Result> results = new ArrayList<>();
    private long bytes;

    /** The bytes of results that were sent since the last request for a confirmation. */
    private long uncounted;

    /** The bytes of all results before that, and of those among them that no longer count. */
    private long counted;

    private long released;
    private long received;
    private long openRanks;
    private long usedAt = System.nanoTime();
    private boolean closed;
    private boolean flushDue;
    private boolean senderLeft;

    Link(long id, String mesh, Message<Object> sender) {
      this.id = id;
      this.mesh = mesh;
      this.sender = sender;
      this.replies = router.newReplies(mesh);
      this.node =
          isRemote(sender)
              ? Objects.requireNonNullElse(sender.headers().get(Headers.FROM), "")
              : "";
      if (Capability.CODECS.isAvailable()) {
        Codecs.setReplyAddress(sender, Addresses.results());
      }
    }

    boolean isIdle() {
      return openRanks == 0 && released == counted;
    }

    void accept(Requests batch) {
      senderLeft = false;
      closed |= batch.first() != received + 1;
      arrivedAt = System.nanoTime();
      measureDelay(batch.sentAt());
      Route route = null;
      Ranks routed = null;
      for (Request request : batch.requests()) {
        closed |= isStale(request);
        if (closed) {
          break;
        }
        if (!request.ranks().equals(routed)) {
          routed = request.ranks();
          route = router.route(mesh, routed);
        }
        accept(
            request,
            route.undelivered().isEmpty()
                ? route
                : router.routeIntoDrain(mesh, request).orElse(route));
        received++;
        if (closed) {
          returnToTerminated(batch);
        }
      }
      if (closed || batch.confirm()) {
        flushSoon();
      }
    }

    /**
     * Returns the ignored requests of a batch whose ranks have terminated. Otherwise each of them
     * would close a further link, and the calls of healthy ranks would wait for all of that.
     */
    private void returnToTerminated(Requests batch) {
      List<Request> requests = batch.requests();
      for (long number = received + 1; number < batch.first() + requests.size(); number++) {
        Route route = router.route(mesh, requests.get((int) (number - batch.first())).ranks());
        for (Outcome outcome : route.undelivered()) {
          if (outcome.end().isPresent()) {
            openRanks += outcome.ranks().size();
            report(number, outcome);
          }
        }
      }
    }

    /**
     * Compares the pause between two batches here with that at their sender. Only a sudden rise
     * counts, so that neither the drift of a clock nor a slow network adds up.
     */
    private void measureDelay(long sentAt) {
      long now = arrivedAt - sentAt;
      long rise = now - offset.orElse(now);
      offset = OptionalLong.of(now);
      delay = Math.max(0, delay + (rise > MIN_DELAY_NANOS ? rise : Math.min(0, rise)));
    }

    /**
     * Whether an ask has lost more than a tenth of its timeout on the way. Its link then closes,
     * and the sender repeats the calls that still wait, with the time that they have left.
     */
    private boolean isStale(Request request) {
      long timeout = TimeUnit.MILLISECONDS.toNanos(request.timeoutMillis());
      return timeout > 0 && delay > Math.max(MIN_DELAY_NANOS, timeout / 10);
    }

    private void accept(Request request, Route route) {
      openRanks += request.ranks().size();
      Linked delivery = new Linked(this, received + 1, request);
      if (MessageSpans.isEnabled(context) && needsSpan(request)) {
        MultiMap headers = MultiMap.caseInsensitiveMultiMap();
        request.headers().forEach(header -> headers.add(header.getKey(), header.getValue()));
        String name = (delivery.isAsk() ? Action.ASK : Action.CAST).text() + " " + mesh;
        MessageSpans.receive(
            context,
            name,
            headers,
            () -> {
              router.deliver(route, delivery);
              return delivery.completion();
            });
      } else {
        router.deliver(route, delivery);
      }
      // Each actor has its copy, and these bytes would keep their whole batch in memory.
      delivery.body = null;
    }

    /** A typed call has a span of its own, which is named after its method. */
    private static boolean needsSpan(Request request) {
      return !request.headers().isEmpty()
          && request.headers().stream()
              .noneMatch(one -> one.getKey().equals(Action.Headers.METHOD));
    }

    void report(long request, Outcome outcome) {
      results.add(new Result(request, outcome));
      openRanks -= outcome.ranks().size();
      closed |= outcome.wasReturnedToSender();
      long size = Replies.sizeOf(outcome);
      bytes += size;
      replies.add(size);
      boolean full = results.size() >= Batches.MAX_ENTRIES || bytes >= Batches.MAX_BYTES;
      // Defer the flush while the request is being accepted, or it would be reported as not
      // received.
      if (request <= received && (full || openRanks == 0)) {
        flush();
      } else {
        flushSoon();
      }
    }

    private void flushSoon() {
      if (!flushDue) {
        flushDue = true;
        context.runOnContext(
            turn -> {
              if (flushDue) {
                flush();
              }
            });
      }
    }

    private void flush() {
      uncounted += bytes;
      // A confirmation may be lost with its connection, and a later one then takes its place.
      if (!node.isEmpty() && (uncounted >= CONFIRMED_BYTES || replies.isCongested())) {
        sendForConfirmation();
      } else if (Capability.CODECS.isAvailable()) {
        sender.reply(takeResults(), resultOptions);
      } else {
        context
            .owner()
            .eventBus()
            .send(
                Addresses.results(),
                takeResults(),
                new DeliveryOptions(resultOptions).setLocalOnly(true));
      }
    }

    /**
     * Sends the results, and counts all that were sent until the sender confirms these. The future
     * of a write may complete on the context of whichever verticle has opened the connection.
     */
    private void sendForConfirmation() {
      replies.add(uncounted);
      counted += uncounted;
      uncounted = 0;
      long upTo = counted;
      DeliveryOptions options =
          new DeliveryOptions(resultOptions).setSendTimeout(CONFIRMATION_TIMEOUT.toMillis());
      sender.replyAndRequest(takeResults(), options).onComplete(any -> release(upTo));
    }

    private void release(long upTo) {
      long size = Math.max(0, upTo - released);
      released += size;
      replies.remove(size);
    }

    Future<?> close(Duration timeout) {
      closed = true;
      if (senderLeft) {
        // Vert.x would warn that it cannot connect.
        return Future.succeededFuture();
      }
      Duration limit =
          flushDue || System.nanoTime() - usedAt < RECENT_USE_NANOS ? timeout : IDLE_SENDER_TIMEOUT;
      DeliveryOptions options =
          new DeliveryOptions(resultOptions).setSendTimeout(Math.max(1, limit.toMillis()));
      return Capability.CODECS.isAvailable()
          ? sender.replyAndRequest(takeResults(), options)
          : context
              .owner()
              .eventBus()
              .request(Addresses.results(), takeResults(), options.setLocalOnly(true));
    }

    private Results takeResults() {
      Results batch = new Results(id, received, closed, results);
      results = new ArrayList<>();
      replies.remove(bytes);
      bytes = 0;
      flushDue = false;
      usedAt = System.nanoTime();
      return batch;
    }
  }

  /** A request that came over a link. */
  private final class Linked extends Delivery {

    private final Link link;
    private final long number;
    private Payload body;

    Linked(Link link, long number, Request request) {
      super(request.timeoutMillis(), request.headers(), request.body().bytes().length(), true);
      this.link = link;
      this.number = number;
      this.body = request.body();
    }

    @Override
    Object body() {
      return decode(payloads, body);
    }

    @Override
    Payload encodedByUser() {
      return body.hasUserCodec() ? body : null;
    }

    @Override
    String sender() {
      return link.node;
    }

    @Override
    Object bodyOf(Codecs.Reply reply) {
      return (isRemote(link.sender) || Payloads.isCommon(reply))
          ? payloads.encodeReply(reply)
          : payloads.copyReply(reply);
    }

    @Override
    long arrivedAt() {
      return link.arrivedAt;
    }

    @Override
    Replies replies() {
      return link.replies;
    }

    @Override
    boolean isComparable(Object reply) {
      return reply == null || reply instanceof Payload;
    }

    @Override
    void report(Outcome outcome) {
      link.report(number, outcome);
    }
  }
}
