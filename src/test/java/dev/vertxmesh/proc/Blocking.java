package dev.vertxmesh.proc;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Holds its thread until the test lets it go: at its start if its configuration says so, when told,
 * or when it stops if it was told so.
 */
public class Blocking extends VerticleBase {

  private static volatile CountDownLatch latch = new CountDownLatch(0);
  private static volatile boolean holding;

  private boolean blocksInStop;

  /** From now on whoever is told to waits. */
  public static void hold() {
    holding = false;
    latch = new CountDownLatch(1);
  }

  /** Whether somebody waits. */
  public static boolean isHolding() {
    return holding;
  }

  public static void letGo() {
    latch.countDown();
  }

  @Override
  public Future<?> start() {
    if (config().getBoolean("at-start", false)) {
      await();
    }
    MeshContext mesh = MeshContext.of(context);
    return vertx.eventBus().localConsumer(mesh.inbox(), this::take).completion();
  }

  @Override
  public Future<?> stop() {
    if (blocksInStop) {
      await();
    }
    return Future.succeededFuture();
  }

  private void take(Message<String> message) {
    switch (message.body()) {
      case "message" -> await();
      case "work" -> work();
      case "timer" -> vertx.setTimer(1, fired -> await());
      case "stop" -> blocksInStop = true;
      default -> message.reply(Thread.currentThread().getName());
    }
  }

  /** Takes 40 ms, while the latch holds. */
  private static void work() {
    try {
      latch.await(40, TimeUnit.MILLISECONDS);
    } catch (InterruptedException end) {
      Thread.currentThread().interrupt();
    }
  }

  public static void await() {
    holding = true;
    try {
      latch.await();
    } catch (InterruptedException end) {
      Thread.currentThread().interrupt();
    }
  }
}
