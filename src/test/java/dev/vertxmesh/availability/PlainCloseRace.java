package dev.vertxmesh.availability;

import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Shows without this library that {@code vertx.close()} may never complete, if it meets a starting
 * parent just as the deployment of its child completes. It stops at the first such close.
 */
public final class PlainCloseRace {

  private static final int ROUNDS = 100_000;

  private PlainCloseRace() {}

  /** Takes no arguments. */
  public static void main(String[] arguments) throws InterruptedException {
    for (int round = 1; round <= ROUNDS; round++) {
      Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
      CountDownLatch childStarts = new CountDownLatch(1);
      Deployable child =
          context -> {
            childStarts.countDown();
            return Future.succeededFuture();
          };
      vertx.deployVerticle(context -> vertx.deployVerticle(child).compose(id -> vertx.timer(100)));
      childStarts.await();
      long due = System.nanoTime() + ThreadLocalRandom.current().nextLong(50_000);
      while (System.nanoTime() < due) {
        Thread.onSpinWait();
      }
      try {
        vertx.close().await(30, TimeUnit.SECONDS);
      } catch (TimeoutException never) {
        System.out.println("close " + round + " has not completed within 30 s");
        System.exit(1);
      }
    }
    System.out.println("all " + ROUNDS + " closes have completed");
  }
}
