package dev.vertxmesh.proc.delivery;

import dev.vertxmesh.platform.Codecs;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A message that a sender in this JVM puts into one inbox itself. */
final class DirectDelivery extends Delivery {

  private final Payloads payloads;
  private final Object body;
  private final Consumer<Outcome> sender;

  DirectDelivery(
      Payloads payloads,
      Object body,
      long bytes,
      List<Map.Entry<String, String>> headers,
      long timeoutMillis,
      Consumer<Outcome> sender) {
    super(timeoutMillis, headers, bytes, body instanceof Payload);
    this.payloads = payloads;
    this.body = body;
    this.sender = sender;
    begin(1);
  }

  @Override
  Object body() {
    return body instanceof Payload payload ? decode(payloads, payload) : body;
  }

  @Override
  Payload encodedByUser() {
    return body instanceof Payload payload && payload.hasUserCodec() ? payload : null;
  }

  @Override
  Object bodyOf(Codecs.Reply reply) {
    return payloads.copyReply(reply);
  }

  @Override
  Replies replies() {
    return null;
  }

  @Override
  void report(Outcome outcome) {
    sender.accept(outcome);
  }
}
