package dev.vertxmesh.proc.delivery;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches.Results;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class InboundLinksTest {

  private final Vertx vertx = Vertx.vertx();
  private final Context context = Contexts.eventBus(vertx);
  private final List<Long> notified = new CopyOnWriteArrayList<>();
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

  private Future<Void> listen() {
    links = new InboundLinks(vertx, new ActorRouter(context, "p1", other -> false, mesh -> null));
    vertx
        .eventBus()
        .<Results>consumer(
            Addresses.results(),
            results -> {
              notified.add(results.body().link());
              results.reply(null);
            });
    return vertx.eventBus().consumer("p1", links::open).completion();
  }

  private void open(long link, String node) {
    DeliveryOptions headers =
        new DeliveryOptions().addHeader(Headers.MESH, "scores").addHeader(Headers.FROM, node);
    await(vertx.eventBus().request("p1", link, headers));
  }
}
