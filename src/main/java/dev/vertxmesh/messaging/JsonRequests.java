package dev.vertxmesh.messaging;

import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.InternalMessages;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.JsonOutcomes;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.ProcMessages.AskReply;
import dev.vertxmesh.protocol.ProcMessages.CastReply;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.tracing.TracingPolicy;
import java.util.List;

/** Sends a part as one {@code cast} or {@code ask} message, which every release understands. */
final class JsonRequests {

  private JsonRequests() {}

  static Future<List<Outcome>> send(Outbox outbox, String mesh, String proc, Part part) {
    Call call = part.call();
    DeliveryOptions options = options(mesh, part);
    try {
      Object body = call.body();
      if (body instanceof Payload payload) {
        body = payload.original().orElseGet(() -> outbox.payloads().decode(payload));
        options.setCodecName(payload.codecName().isEmpty() ? null : payload.codecName());
      }
      return InternalMessages.bus(outbox.context().owner())
          .request(Addresses.proc(proc), body, options)
          .map(reply -> read(call, reply));
    } catch (RuntimeException unsendable) {
      return Future.failedFuture(unsendable);
    }
  }

  private static DeliveryOptions options(String mesh, Part part) {
    long timeout = part.call().millisLeft(System.nanoTime());
    DeliveryOptions options =
        new DeliveryOptions()
            .setSendTimeout(timeout + Call.GRACE.toMillis())
            .setTracingPolicy(TracingPolicy.IGNORE)
            .setHeaders(MultiMap.caseInsensitiveMultiMap());
    part.call().headers().forEach(header -> options.addHeader(header.getKey(), header.getValue()));
    options
        .getHeaders()
        .set(Headers.ACTION, part.call().action().text())
        .set(Headers.MESH, mesh)
        .set(Headers.RANKS, part.ranks().toString())
        .set(Headers.TIMEOUT_MS, Long.toString(timeout));
    return options;
  }

  private static List<Outcome> read(Call call, Message<Object> reply) {
    if (reply.replyAddress() != null) {
      // The proc is about to exit, and waits until its answers have arrived.
      InternalMessages.reply(reply, null);
    }
    return call.isCast()
        ? JsonOutcomes.of(Json.readLenient(CastReply.class, reply.body()))
        : JsonOutcomes.of(Json.readLenient(AskReply.class, reply.body()));
  }
}
