package dev.vertxmesh.protocol;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Writes the wire format of {@link Batches}, which {@link BatchReader} reads. */
record BatchWriter(Buffer out) {

  void requests(Requests batch) {
    out.appendLong(batch.link()).appendLong(batch.first());
    flag(batch.confirm());
    list(batch.requests(), this::request);
    out.appendByte(BatchReader.SENT_AT).appendLong(batch.sentAt());
  }

  void results(Results batch) {
    out.appendLong(batch.link()).appendLong(batch.received());
    flag(batch.closed());
    list(batch.results(), this::result);
    batch.results().forEach(result -> failure(result.outcome()));
    exceptions(batch.results());
  }

  /** Writes the details of a failure. They follow all results. */
  private void failure(Outcome outcome) {
    if (!outcome.succeeded()) {
      text(outcome.failure().name());
      flag(outcome.reach() == Outcome.Reach.NOT_DELIVERED);
      flag(outcome.epoch().isPresent());
      outcome.epoch().ifPresent(out::appendLong);
    }
  }

  /**
   * Writes the exceptions of failed calls, each with the position of its result. They come last.
   */
  private void exceptions(List<Result> results) {
    for (int index = 0; index < results.size(); index++) {
      Optional<FailureDetails> details = results.get(index).outcome().details();
      if (details.isPresent()) {
        out.appendByte(BatchReader.EXCEPTION).appendInt(index);
        bytes(Json.toBuffer(details.get()));
      }
    }
  }

  private void request(Request request) {
    ranks(request.ranks());
    out.appendLong(request.timeoutMillis());
    list(
        request.headers(),
        header -> {
          text(header.getKey());
          text(header.getValue());
        });
    payload(request.body());
  }

  private void result(Result result) {
    Outcome outcome = result.outcome();
    out.appendLong(result.request()).appendByte((byte) BatchReader.KINDS.indexOf(outcome.kind()));
    flag(outcome.wasReturnedToSender());
    ranks(outcome.ranks());
    switch (outcome.kind()) {
      case REPLIED -> payload((Payload) outcome.body());
      case ENDED -> bytes(Json.toBuffer(outcome.end().orElseThrow()));
      case REFUSED -> {
        out.appendInt(outcome.code());
        text(outcome.describe());
      }
      case ACCEPTED, NO_CONSUMER -> {}
    }
  }

  private void ranks(Ranks ranks) {
    list(ranks.runs(), run -> out.appendInt(run.start()).appendInt(run.end()));
  }

  private void payload(Payload payload) {
    out.appendByte(payload.codecId());
    if (payload.codecId() == Payload.USER_CODEC) {
      text(payload.codecName());
    }
    bytes(payload.bytes());
  }

  private <T> void list(List<T> items, Consumer<T> writer) {
    out.appendInt(items.size());
    items.forEach(writer);
  }

  private void flag(boolean value) {
    out.appendByte((byte) (value ? 1 : 0));
  }

  private void text(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.appendInt(bytes.length).appendBytes(bytes);
  }

  private void bytes(Buffer bytes) {
    out.appendInt(bytes.length()).appendBuffer(bytes);
  }
}
