package dev.vertxmesh.proc.delivery;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.Payload;
import dev.vertxmesh.protocol.Payloads;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class InboundLinksTest {

  private static final DeliveryOptions BATCH =
      new DeliveryOptions().setCodecName(Batches.REQUESTS_CODEC);

  private final Vertx vertx = Vertx.vertx();
  private final Context context = Contexts.eventBus(vertx);
  private final List<Long> notified = new CopyOnWriteArrayList<>();
  private final Promise<Results> firstResults = Promise.promise();
  private InboundLinks links;

  @AfterEach
  void close() {
    await(vertx.close());
  }

  @Test
  void exitIsNotReportedToASenderThatHasLeftTheCluster() {
    await(Contexts.on(context, this::listen));
    open(1, "gone");
    open(2, "present");

    await(
        Contexts.on(
            context,
            () -> {
              links.onNodeLeft("gone");
              return links.close(Duration.ofSeconds(30));
            }));

    assertThat(notified).containsExactly(2L);
  }

  @Test
  void allRequestsOfABatchForAbsentRanksAreReturnedTogether() {
    await(Contexts.on(context, this::listen));
    open(1, "here");
    Payload body = new Payloads(vertx).encode("poll", null);
    List<Request> requests =
        IntStream.of(4, 7, 4)
            .mapToObj(rank -> new Request(Ranks.of(rank), 1_000, List.of(), body))
            .toList();

    vertx.eventBus().send("p1.deliver", new Requests(1, 1, false, requests), BATCH);

    Results results = await(firstResults.future());
    assertThat(results.closed()).isTrue();
    assertThat(results.received()).isEqualTo(1);
    assertThat(results.results())
        .allMatch(result -> result.outcome().wasReturnedToSender())
        .extracting(Result::request, result -> result.outcome().ranks().first())
        .containsExactly(tuple(1L, 4), tuple(2L, 7), tuple(3L, 4));
  }

  private Future<Void> listen() {
    links = new InboundLinks(vertx, new ActorRouter(context, "p1", other -> false, mesh -> null));
    vertx
        .eventBus()
        .<Results>consumer(
            Addresses.results(),
            results -> {
              notified.add(results.body().link());
              firstResults.tryComplete(results.body());
              results.reply(null);
            });
    vertx.eventBus().localConsumer("p1.deliver", links::deliver);
    return vertx.eventBus().consumer("p1", links::open).completion();
  }

  private void open(long link, String node) {
    DeliveryOptions headers =
        new DeliveryOptions().addHeader(Headers.MESH, "scores").addHeader(Headers.FROM, node);
    await(vertx.eventBus().request("p1", link, headers));
  }
}
