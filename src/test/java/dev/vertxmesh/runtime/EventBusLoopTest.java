package dev.vertxmesh.runtime;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@DisplayName("agents run on the event loop that receives messages from other nodes")
@ExtendWith(VertxExtension.class)
@Tag("slow")
class EventBusLoopTest {

  private static final String ADDRESS = "here";

  /** Tells where it runs, and leaves a consumer and a timer behind. */
  private static final class Untidy extends AgentVerticle {

    private ContextInternal home;

    @Override
    protected Future<?> start() {
      home = (ContextInternal) Vertx.currentContext();
      vertx.setPeriodic(1, tick -> {});
      return vertx
          .eventBus()
          .consumer(ADDRESS, message -> message.reply(config().getString("word")))
          .completion();
    }

    @Override
    protected Future<?> stop() {
      return Future.succeededFuture();
    }
  }

  @Test
  @DisplayName("agent verticles run on the event-bus loop, wherever they were deployed from")
  void everyVerticle(Vertx vertx) {
    List<Untidy> all = Stream.generate(Untidy::new).limit(5).toList();
    all.forEach(one -> await(vertx.deployVerticle(one)));
    EventLoop stations = Contexts.eventLoopOf(Contexts.eventBus(vertx));
    assertThat(all).allMatch(one -> one.home.nettyEventLoop() == stations);
    assertThat(all.stream().map(one -> one.home.deploymentID()))
        .containsExactlyInAnyOrderElementsOf(vertx.deploymentIDs());
  }

  @Test
  @DisplayName(
      "messages from other nodes arrive on the event-bus loop even while all other loops are"
          + " blocked")
  void fromOtherNodes() {
    try (TestCluster cluster = TestCluster.of(1, 1)) {
      Vertx here = cluster.node(0);
      Context agents = Contexts.eventBus(here);
      await(
          Contexts.on(
              agents,
              () ->
                  here.eventBus()
                      .consumer(ADDRESS, message -> message.reply(message.body()))
                      .completion()));
      CountDownLatch over = new CountDownLatch(1);
      Contexts.avoidEventBus(agents)
          .runOnContext(turn -> assertThatNoException().isThrownBy(over::await));
      try {
        Message<String> answer = await(cluster.node(1).eventBus().request(ADDRESS, "hello"));
        assertThat(answer.body()).isEqualTo("hello");
      } finally {
        over.countDown();
      }
    }
  }

  @Test
  @DisplayName("a promise completes on the context that created it")
  void promise(Vertx vertx) {
    Context caller = vertx.getOrCreateContext();
    Promise<String> promise =
        await(Contexts.on(caller, () -> Future.succeededFuture(Contexts.promise(vertx))));
    Future<Context> completedOn = promise.future().map(done -> Vertx.currentContext());
    promise.complete("on a thread of the test");
    assertThat(await(completedOn)).isSameAs(caller);
  }

  @Test
  @DisplayName(
      "a verticle that may block avoids the event-bus loop, unless there is no other event loop")
  void avoid(Vertx vertx) {
    ContextInternal agents = (ContextInternal) Contexts.eventBus(vertx);
    ContextInternal other = (ContextInternal) Contexts.avoidEventBus(agents);
    assertThat(other.nettyEventLoop()).isNotSameAs(agents.nettyEventLoop());
    assertThat(Contexts.avoidEventBus(other)).isSameAs(other);
    assertThat(Contexts.isOnlyLoop(vertx)).isFalse();
    Vertx single = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    ContextInternal only = (ContextInternal) Contexts.eventBus(single);
    assertThat(Contexts.avoidEventBus(only)).isSameAs(only);
    assertThat(Contexts.isOnlyLoop(single)).isTrue();
    await(single.close());
  }

  @Test
  @DisplayName("undeploying an agent verticle unregisters its remaining consumers")
  void leftovers(Vertx vertx) {
    JsonObject config = new JsonObject().put("word", "yes");
    String id =
        await(vertx.deployVerticle(new Untidy(), new DeploymentOptions().setConfig(config)));
    Message<Object> answer = await(vertx.eventBus().request(ADDRESS, "are you there"));
    assertThat(answer.body()).isEqualTo("yes");
    await(vertx.undeploy(id));
    assertThatThrownBy(() -> await(vertx.eventBus().request(ADDRESS, "and now")))
        .isInstanceOf(ReplyException.class)
        .hasMessageContaining("No handlers");
  }
}
