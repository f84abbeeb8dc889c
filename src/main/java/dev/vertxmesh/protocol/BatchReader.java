package dev.vertxmesh.protocol;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.Outcome.Kind;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Reads what {@link BatchWriter} wrote. Bodies stay encoded, as slices of the message. */
final class BatchReader {

  /** The kinds of outcomes by their number on the wire. */
  static final List<Kind> KINDS =
      List.of(Kind.ACCEPTED, Kind.REPLIED, Kind.NO_CONSUMER, Kind.REFUSED, Kind.ENDED);

  /** Precedes each exception, so that a later release can append something else. */
  static final byte EXCEPTION = 1;

  /** Precedes the time that follows the requests of a batch. */
  static final byte SENT_AT = 1;

  private final Buffer in;
  private int position;

  BatchReader(Buffer in, int position) {
    this.in = in;
    this.position = position;
  }

  Requests requests() {
    return new Requests(int64(), int64(), flag(), list(this::request), sentAt());
  }

  private long sentAt() {
    position += Byte.BYTES; // SENT_AT
    return int64();
  }

  Results results() {
    return new Results(int64(), int64(), flag(), resultList());
  }

  /** Reads the results, and then the details of failures and the exceptions of failed calls. */
  private List<Result> resultList() {
    List<Result> results = list(() -> new Result(int64(), outcome()));
    results.replaceAll(result -> result.outcome().succeeded() ? result : withDetails(result));
    while (position < in.length() && int8() == EXCEPTION) {
      int index = int32();
      Result result = results.get(index);
      FailureDetails details = Json.readLenient(FailureDetails.class, bytes());
      results.set(index, new Result(result.request(), result.outcome().withDetails(details)));
    }
    return results;
  }

  private Result withDetails(Result result) {
    Outcome outcome = result.outcome().withFailure(failureKind());
    outcome = flag() ? outcome.notDelivered() : outcome;
    return new Result(result.request(), flag() ? outcome.inEpoch(int64()) : outcome);
  }

  private FailureKind failureKind() {
    String name = text();
    return Arrays.stream(FailureKind.values())
        .filter(kind -> kind.name().equals(name))
        .findFirst()
        .orElse(FailureKind.OTHER);
  }

  private Request request() {
    return new Request(ranks(), int64(), list(() -> Map.entry(text(), text())), payload());
  }

  private Outcome outcome() {
    Kind kind = KINDS.get(int8());
    boolean returned = flag();
    Ranks ranks = ranks();
    Outcome outcome =
        switch (kind) {
          case REPLIED -> Outcome.replied(ranks, payload());
          case ENDED -> Outcome.ended(Json.readLenient(MeshEvent.class, bytes())).at(ranks);
          case REFUSED -> Outcome.refused(ranks, FailureKind.OTHER, int32(), text());
          case ACCEPTED, NO_CONSUMER -> Outcome.of(kind, ranks);
        };
    return returned ? outcome.asReturned() : outcome;
  }

  private Ranks ranks() {
    int runs = int32();
    if (runs == 1) {
      return Ranks.range(int32(), int32());
    }
    Ranks.Builder ranks = Ranks.builder();
    for (int run = 0; run < runs; run++) {
      ranks.addRange(int32(), int32());
    }
    return ranks.build();
  }

  private Payload payload() {
    byte codec = int8();
    return new Payload(codec, codec == Payload.USER_CODEC ? text() : "", bytes(), Optional.empty());
  }

  private <T> List<T> list(Supplier<T> reader) {
    List<T> items = new ArrayList<>();
    for (int left = int32(); left > 0; left--) {
      items.add(reader.get());
    }
    return items;
  }

  private String text() {
    return bytes().toString();
  }

  private Buffer bytes() {
    int start = advance(int32());
    return in.slice(start, position);
  }

  private boolean flag() {
    return int8() != 0;
  }

  private byte int8() {
    return in.getByte(advance(Byte.BYTES));
  }

  private int int32() {
    return in.getInt(advance(Integer.BYTES));
  }

  private long int64() {
    return in.getLong(advance(Long.BYTES));
  }

  private int advance(int bytes) {
    position += bytes;
    return position - bytes;
  }
}
