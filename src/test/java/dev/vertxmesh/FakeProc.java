package dev.vertxmesh;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A proc agent whose every actor takes each cast, and replies to an ask with its rank. */
final class FakeProc implements AutoCloseable {

  private final Vertx vertx;
  private final Payloads payloads;
  private final ActionConsumer door;
  private final Map<Long, String> meshOfLink = new ConcurrentHashMap<>();
  private final List<String> taken = new CopyOnWriteArrayList<>();
  private final Promise<Void> firstAsk = Promise.promise();
  private volatile boolean silent;
  private volatile List<MeshEvent> ended = List.of();

  private FakeProc(Vertx vertx, String id) {
    this.vertx = vertx;
    payloads = new Payloads(vertx);
    door =
        ActionConsumer.at(vertx, Addresses.proc(id))
            .onRaw(Action.OPEN_LINK, this::openLink)
            .onRaw(Action.DELIVER, this::deliver);
  }

  static FakeProc open(Vertx vertx, String id) {
    FakeProc proc = new FakeProc(vertx, id);
    TestCluster.await(proc.door.open());
    return proc;
  }

  /** Answers nothing from now on. */
  void fallSilent() {
    silent = true;
  }

  /** These ranks get nothing any more; without an event, they run again. */
  void ended(MeshEvent... events) {
    ended = List.of(events);
  }

  /** Completed once an ask has come in. */
  Future<Void> asked() {
    return firstAsk.future();
  }

  /** What came, each as "cast scores 0-1 body". */
  List<String> taken() {
    return taken;
  }

  @Override
  public void close() {
    TestCluster.await(door.close());
  }

  private void openLink(Message<Object> message) {
    meshOfLink.put((Long) message.body(), message.headers().get(Headers.MESH));
    message.reply(true);
  }

  private void deliver(Message<Object> message) {
    Requests batch = (Requests) message.body();
    List<Result> results = new ArrayList<>();
    long received = batch.first() - 1;
    for (Request request : batch.requests()) {
      received++;
      for (Outcome outcome : take(meshOfLink.get(batch.link()), request)) {
        results.add(new Result(received, outcome));
      }
    }
    boolean closed = results.stream().anyMatch(result -> result.outcome().wasReturnedToSender());
    vertx
        .eventBus()
        .send(
            Addresses.results(),
            new Results(batch.link(), received, closed, results),
            new DeliveryOptions().setCodecName(Batches.RESULTS_CODEC).setLocalOnly(true));
  }

  private List<Outcome> take(String mesh, Request request) {
    boolean isCast = request.timeoutMillis() == 0;
    taken.add(
        "%s %s %s %s"
            .formatted(
                isCast ? "cast" : "ask", mesh, request.ranks(), payloads.decode(request.body())));
    if (isCast) {
      return List.of(Outcome.of(Outcome.Kind.ACCEPTED, request.ranks()));
    }
    firstAsk.tryComplete();
    if (silent) {
      return List.of();
    }
    Ranks missed = ended.stream().map(MeshEvent::ranks).reduce(Ranks.none(), Ranks::union);
    return Stream.concat(
            request.ranks().minus(missed).stream()
                .mapToObj(
                    rank -> Outcome.replied(Ranks.of(rank), payloads.encode("rank " + rank, null))),
            ended.stream()
                .filter(end -> end.ranks().intersects(request.ranks()))
                .map(end -> Outcome.ended(end).asReturned()))
        .toList();
  }
}
