package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.impl.HandlerHolder;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

class DiversionTest {

  private final Vertx vertx = Vertx.vertx();
  private final EventBus bus = vertx.eventBus();
  private final AtomicInteger taken = new AtomicInteger();

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void senderThatHasChosenTheStandInJustBeforeItsRemovalIsStillServed() {
    Promise<Message<?>> underWay = Promise.promise();
    bus.consumer("detour", underWay::complete);
    Future<Message<Object>> reply = bus.request("detour", "");
    Diversion diversion = divert("work");
    HandlerHolder<?> chosen = chosenAt("work");

    diversion.unregister().await();
    Registrations.receive(chosen.getHandler(), underWay.future().await());

    assertThat(reply.await().body()).isEqualTo("sent");
  }

  @Test
  @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
  void removalOfTheStandInLosesNoMessageThatArrivesMeanwhile() {
    Promise<Message<?>> underWay = Promise.promise();
    bus.consumer("detour", underWay::complete);
    bus.send("detour", "");
    Message<?> message = underWay.future().await();
    int sent = 0;

    for (int round = 0; round < 1_000; round++) {
      String address = "work-" + round;
      Diversion diversion = divert(address);
      HandlerHolder<?> chosen = chosenAt(address);
      Future<Void> removed = Contexts.run(vertx, diversion::unregister);
      for (; !removed.isComplete(); sent++) {
        Registrations.receive(chosen.getHandler(), message);
      }
    }

    assertThat(taken).hasPositiveValue().hasValue(sent);
  }

  private Diversion divert(String address) {
    return Diversion.of(
            bus.consumer(address, never -> {}),
            new Answering(),
            new Routes.Scope(this, added -> this),
            (added, local) -> Optional.empty())
        .orElseThrow();
  }

  private HandlerHolder<?> chosenAt(String address) {
    return Registrations.<Iterable<HandlerHolder<?>>>of(bus).get(address).iterator().next();
  }

  private final class Answering implements Diversion.Sink {
    @Override
    public void onDiscarded(Message<?> message) {
      message.reply("discarded");
    }

    @Override
    public void onSent(Message<?> message) {
      taken.incrementAndGet();
      message.reply("sent");
    }
  }
}
