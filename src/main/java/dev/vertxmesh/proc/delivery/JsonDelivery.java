package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.MeshKind;
import dev.vertxmesh.model.NameRules;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.platform.Forwarding;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.HeapSize;
import dev.vertxmesh.protocol.JsonOutcomes;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import dev.vertxmesh.registry.MeshRecord;
import dev.vertxmesh.registry.Registry;
import dev.vertxmesh.runtime.Deadlines;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** A message with the action {@code cast} or {@code ask}, which is answered with JSON. */
public final class JsonDelivery extends Delivery {

  private static final Pattern MILLISECONDS = Pattern.compile("[1-9][0-9]{0,9}");
  private static final Duration LOOKUP_TIME = Duration.ofSeconds(1);

  private final ActorRouter router;
  private final Message<Object> message;
  private final List<Outcome> outcomes = new ArrayList<>();
  private Replies replies;
  private long replyBytes;

  private JsonDelivery(ActorRouter router, Message<Object> message, long timeoutMillis) {
    super(timeoutMillis, headersForActors(message), HeapSize.of(message.body()), false);
    this.router = router;
    this.message = message;
  }

  private static List<Map.Entry<String, String>> headersForActors(Message<Object> message) {
    return MultiMap.caseInsensitiveMultiMap()
        .addAll(message.headers())
        .remove(Headers.ACTION)
        .remove(Headers.MESH)
        .remove(Headers.RANKS)
        .remove(Headers.TIMEOUT_MS)
        .entries();
  }

  public static Future<CastReply> cast(ActorRouter router, Message<Object> message) {
    return new JsonDelivery(router, message, 0).deliver().map(JsonOutcomes::toCastReply);
  }

  public static Future<AskReply> ask(
      ActorRouter router, Message<Object> message, Duration defaultTimeout) {
    String text = message.headers().get(Headers.TIMEOUT_MS);
    if (text != null && !MILLISECONDS.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "header '" + Headers.TIMEOUT_MS + "' must be whole milliseconds, not '" + text + "'");
    }
    long timeout = text == null ? Math.max(1, defaultTimeout.toMillis()) : Long.parseLong(text);
    return new JsonDelivery(router, message, timeout).deliver().map(JsonOutcomes::toAskReply);
  }

  private Future<List<Outcome>> deliver() {
    String mesh =
        NameRules.require("header '" + Headers.MESH + "'", message.headers().get(Headers.MESH));
    Ranks ranks = ranks();
    String node = Capability.MOVED_MESSAGES.isAvailable() ? Forwarding.senderOf(message) : "";
    String caller = mesh + " " + node;
    replies = router.jsonCallers().computeIfAbsent(caller, first -> router.newReplies(mesh));
    router.deliver(router.route(mesh, ranks), this);
    return completion()
        .andThen(done -> router.vertx().runOnContext(answered -> release(caller, node)))
        .compose(done -> isAllElsewhere() ? requireExists(mesh, ranks) : Future.succeededFuture())
        .map(outcomes);
  }

  /** Stops counting the replies once the answer is written. */
  private void release(String caller, String node) {
    Future<Void> written =
        node.isEmpty() || !isAsk()
            ? Future.succeededFuture()
            : Forwarding.flushed(router.vertx(), message.address(), node);
    written.onComplete(
        done -> {
          replies.remove(replyBytes);
          if (replies.isEmpty()) {
            router.jsonCallers().remove(caller, replies);
          }
        });
  }

  private boolean isAllElsewhere() {
    return !outcomes.isEmpty()
        && outcomes.stream()
            .allMatch(one -> one.end().filter(end -> end.status() == Status.NOT_EXIST).isPresent());
  }

  /**
   * Fails if the ranks exist nowhere. Ranks that may have moved are answered with an event instead,
   * on which clients send the message again. So are all ranks if the registry does not answer.
   */
  private Future<Void> requireExists(String mesh, Ranks ranks) {
    Registry registry = Registry.of(router.vertx());
    if (!registry.isShared()) {
      return Future.succeededFuture();
    }
    return Deadlines.within(router.vertx(), LOOKUP_TIME, "a lookup", registry.meshes().get(mesh))
        .compose(
            found -> requireExists(mesh, ranks, found), unanswered -> Future.succeededFuture());
  }

  private Future<Void> requireExists(String mesh, Ranks ranks, Optional<MeshRecord> found) {
    Optional<Extent> extent =
        found.filter(record -> record.kind() == MeshKind.ACTORS).map(MeshRecord::extent);
    if (extent.isEmpty() && !router.knows(mesh)) {
      throw ErrorCode.NOT_FOUND.because(
          "header '%s': there is no actor mesh '%s' in the cluster".formatted(Headers.MESH, mesh));
    }
    if (extent.isPresent() && ranks.first() >= extent.get().ranks()) {
      throw ErrorCode.BAD_REQUEST.because(
          "header '%s': %s is outside of mesh '%s', whose last rank is %s"
              .formatted(Headers.RANKS, ranks, mesh, extent.get().ranks() - 1));
    }
    return Future.succeededFuture();
  }

  private Ranks ranks() {
    String text = message.headers().get(Headers.RANKS);
    if (text == null) {
      throw new IllegalArgumentException(
          "header '" + Headers.RANKS + "' is missing; it names the ranks, as in 0-3,8");
    }
    Ranks ranks = Ranks.parse(text);
    if (ranks.isEmpty()) {
      throw new IllegalArgumentException("header '" + Headers.RANKS + "' names no rank");
    }
    return ranks;
  }

  @Override
  Object body() {
    return router.payloads().copy(message.body());
  }

  @Override
  Object bodyOf(Codecs.Reply reply) {
    return AskReply.Reply.of(0, router.payloads().copyReply(reply)).body();
  }

  @Override
  Replies replies() {
    return replies;
  }

  @Override
  void report(Outcome outcome) {
    long size = Replies.sizeOf(outcome);
    replyBytes += size;
    replies.add(size);
    outcomes.add(outcome);
  }
}
