package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.Action.Headers;
import dev.vertxmesh.protocol.ControllerMessages.MeshQuery;
import dev.vertxmesh.protocol.ControllerMessages.SubscriberCount;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EventBusClientTest {

  private final Vertx vertx = Vertx.vertx();
  private final List<String> heard = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  @DisplayName("a lost query is retried, but a command is not")
  void lost() {
    vertx
        .eventBus()
        .consumer(
            "controller",
            message -> {
              heard.add(message.headers().get(Headers.ACTION));
              if (heard.size() == 2) {
                message.reply(new JsonObject().put("count", 3));
              }
            });

    assertThat(ask(Action.GET_STATE, Duration.ofSeconds(6)).await().count()).isEqualTo(3);
    assertThat(ask(Action.STOP, Duration.ofMillis(300)).otherwiseEmpty().await()).isNull();
    assertThat(heard).containsExactly("get-state", "get-state", "stop");
  }

  @Test
  @DisplayName("a query reaches a controller whose predecessor is still listed twice")
  void listedTwice() {
    vertx.eventBus().consumer("controller", lost -> heard.add("predecessor"));
    vertx.eventBus().consumer("controller", lost -> heard.add("predecessor"));
    vertx.eventBus().consumer("controller", query -> query.reply(JsonObject.of("count", 3)));

    assertThat(ask(Action.GET_STATE, Duration.ofSeconds(6)).await().count()).isEqualTo(3);
    assertThat(heard).containsExactly("predecessor", "predecessor");
  }

  @Test
  @DisplayName("a lost query fails with the refusal of its retry, and not with a timeout")
  void refusedRetry() {
    vertx
        .eventBus()
        .consumer(
            "controller",
            message -> {
              heard.add(message.headers().get(Headers.ACTION));
              if (heard.size() == 2) {
                message.fail(ErrorCode.STALE_EPOCH.code(), "another host takes over");
              }
            });

    assertThatThrownBy(ask(Action.GET_STATE, Duration.ofSeconds(6))::await)
        .matches(ErrorCode.STALE_EPOCH::matches);
  }

  @Test
  @DisplayName("a query that is lost with its consumer fails for the lack of one")
  void retryWithoutConsumer() {
    MessageConsumer<Object> controller = vertx.eventBus().consumer("controller");
    controller.handler(lost -> controller.unregister());

    assertThatThrownBy(ask(Action.GET_STATE, Duration.ofSeconds(6))::await)
        .matches(ReplyFailures::hasNoConsumer);
  }

  @Test
  @DisplayName("each local consumer of a topic gets an object of its own, which it may change")
  void topic() {
    EncodedMessage published = new EncodedMessage(new MeshQuery("scores"));
    List<Promise<String>> encoded = List.of(Promise.promise(), Promise.promise());
    for (Promise<String> one : encoded) {
      vertx
          .eventBus()
          .<JsonObject>consumer(
              "events",
              message -> {
                JsonObject body = message.body();
                one.complete(body.put("was", body.remove("mesh")).toBuffer().toString());
              });
    }

    new EventBusClient(vertx).topic("events", Action.NOTICE).accept(published);

    assertThat(encoded)
        .allSatisfy(
            one ->
                assertThat(one.future().timeout(30, TimeUnit.SECONDS).await())
                    .isEqualTo("{\"was\":\"scores\"}"));
    assertThat(published.json().toBuffer()).hasToString("{\"mesh\":\"scores\"}");
  }

  private Future<SubscriberCount> ask(Action action, Duration timeout) {
    return new EventBusClient(vertx)
        .ask("controller", action, new MeshQuery("scores"), SubscriberCount.class, timeout);
  }
}
