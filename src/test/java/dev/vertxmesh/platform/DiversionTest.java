package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.impl.HandlerHolder;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DiversionTest {

  private final Vertx vertx = Vertx.vertx();
  private final EventBus bus = vertx.eventBus();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void senderThatHasChosenTheStandInJustBeforeItsRemovalIsStillServed() {
    Promise<Message<?>> underWay = Promise.promise();
    bus.consumer("detour", underWay::complete);
    Future<Message<Object>> reply = bus.request("detour", "");
    Diversion diversion =
        Diversion.of(
                bus.consumer("work", never -> {}),
                new Answering(),
                (added, local) -> Optional.empty())
            .orElseThrow();
    HandlerHolder<?> chosen =
        Registrations.<Iterable<HandlerHolder<?>>>of(bus).get("work").iterator().next();

    diversion.unregister().await();
    Registrations.receive(chosen.getHandler(), underWay.future().await());

    assertThat(reply.await().body()).isEqualTo("sent");
  }

  private static final class Answering implements Diversion.Sink {
    @Override
    public void onDiscarded(Message<?> message) {
      message.reply("discarded");
    }

    @Override
    public void onSent(Message<?> message) {
      message.reply("sent");
    }
  }
}
