package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.runtime.PeriodicTask.Ticker;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(VertxExtension.class)
class AgentTimersTest {

  private static final Duration SHORT = Duration.ofMillis(5);
  private static final Duration LONG = Duration.ofSeconds(60);

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName("the system's ticker never goes back")
  void ticker() {
    Ticker ticker = Ticker.system();
    Duration earlier = ticker.now();
    assertThat(ticker.now()).isGreaterThanOrEqualTo(earlier);
  }

  @Test
  @DisplayName(
      "periodic tasks share 20 wake-ups per interval whenever they start, and do not drift")
  void coalescedRounds(Vertx vertx) {
    Duration interval = Duration.ofSeconds(10);
    Set<Duration> wakeUps = new HashSet<>();
    for (long millis = -5_000; millis < 5_000; millis += 7) {
      Duration now = Duration.ofMillis(millis);
      Duration delay = Scheduler.of(vertx, () -> now).coalesced(interval);
      assertThat(delay).isCloseTo(interval, Duration.ofMillis(250));
      Duration due = now.plus(delay);
      wakeUps.add(due);
      Duration late = due.plusMillis(40);
      assertThat(late.plus(Scheduler.of(vertx, () -> late).coalesced(interval)))
          .isEqualTo(due.plus(interval));
    }
    assertThat(wakeUps).as("both ends of the interval included").hasSize(21);
    assertThat(Scheduler.of(vertx).coalesced(SHORT)).isEqualTo(SHORT);
  }

  @Test
  @DisplayName(
      "the boot ticker includes suspended time, and keeps running if the uptime is unreadable")
  void suspended(@TempDir Path directory) throws IOException {
    Path uptime = directory.resolve("uptime");
    Ticker ticker = new PeriodicTask.BootTicker(uptime);
    Duration awake = Ticker.system().now();
    assertThat(ticker.now().minus(awake)).isLessThan(Duration.ofMinutes(1));

    Duration hour = Duration.ofHours(1);
    Files.writeString(uptime, awake.plus(hour).toSeconds() + ".25 7.00\n");
    assertThat(ticker.now().minus(awake)).isBetween(hour.minusSeconds(1), hour.plusMinutes(1));

    Files.delete(uptime);
    assertThat(ticker.now().minus(awake)).isBetween(hour.minusSeconds(1), hour.plusMinutes(1));
    assertThat(Ticker.sinceBoot().now()).isGreaterThanOrEqualTo(awake.minusSeconds(1));
  }

  @Test
  @DisplayName("a periodic task repeats, receives its due time, and can be stopped")
  void rounds(Vertx vertx) throws Exception {
    AtomicInteger clock = new AtomicInteger();
    Ticker ticker = () -> Duration.ofSeconds(clock.get());
    List<Duration> lateness = new ArrayList<>();
    Promise<Void> third = Promise.promise();
    AtomicReference<PeriodicTask> periodic = new AtomicReference<>();
    periodic.set(
        new PeriodicTask(
            Scheduler.of(vertx, ticker),
            () -> SHORT,
            (due, now) -> {
              lateness.add(now.minus(due));
              clock.addAndGet(7);
              if (lateness.size() == 3) {
                periodic.get().stop();
                third.complete();
              }
            }));
    vertx.runOnContext(start -> periodic.get().start());
    await(third.future());
    assertThat(periodic.get().isRunning()).isFalse();
    Duration afterSlowRound = Duration.ofSeconds(7).minus(SHORT);
    assertThat(lateness).containsExactly(SHORT.negated(), afterSlowRound, afterSlowRound);
  }

  @Test
  @DisplayName("a periodic task continues after an exception, and starting it is idempotent")
  void roundThatThrows(Vertx vertx) throws Exception {
    AtomicInteger rounds = new AtomicInteger();
    Promise<Integer> second = Promise.promise();
    AtomicInteger intervals = new AtomicInteger();
    PeriodicTask periodic =
        new PeriodicTask(
            Scheduler.of(vertx),
            () -> {
              intervals.incrementAndGet();
              return SHORT;
            },
            (due, now) -> {
              if (rounds.incrementAndGet() == 2) {
                second.complete(intervals.get());
              }
              throw new IllegalStateException("a round that breaks, as this test wants");
            });
    Promise<Context> failing = Promise.promise();
    vertx.runOnContext(
        start -> {
          Context context = vertx.getOrCreateContext();
          context.exceptionHandler(broken -> {});
          failing.complete(context);
          periodic.start();
          periodic.start();
        });
    await(failing.future());
    assertThat(await(second.future())).isEqualTo(2);
    await(onContext(failing.future().result(), periodic::stop));
    assertThat(periodic.isRunning()).isFalse();
  }

  private static Future<Void> onContext(Context context, Runnable task) {
    Promise<Void> done = Promise.promise();
    context.runOnContext(
        run -> {
          task.run();
          done.complete();
        });
    return done.future();
  }

  @Test
  @DisplayName("a result or failure that arrives before the deadline is passed through")
  void inTime(Vertx vertx) throws Exception {
    Promise<String> work = Promise.promise();
    Future<String> result = Deadlines.within(vertx, LONG, "the work", work.future());
    work.complete("done");
    assertThat(await(result)).isEqualTo("done");
    Promise<String> broken = Promise.promise();
    Future<String> failure = Deadlines.within(vertx, LONG, "the work", broken.future());
    broken.fail("broken");
    assertThatThrownBy(() -> await(failure)).hasRootCauseMessage("broken");
    Future<String> known = Future.succeededFuture("known");
    assertThat(Deadlines.within(vertx, LONG, "the work", known).result())
        .as("is there at once")
        .isEqualTo("known");
  }

  @Test
  @DisplayName("a timeout names the operation, and a late result is ignored")
  void tooLate(Vertx vertx) {
    Promise<String> work = Promise.promise();
    Future<String> result = Deadlines.within(vertx, SHORT, "the work", work.future());
    assertThatThrownBy(() -> await(result))
        .hasRootCauseInstanceOf(TimeoutException.class)
        .hasRootCauseMessage("the work took longer than 5 ms");
    work.complete("late");
    assertThat(result.failed()).isTrue();
  }

  @Test
  @DisplayName("a detached deployment outlives the verticle that requested it")
  void outlives(Vertx vertx) throws Exception {
    Promise<String> child = Promise.promise();
    String parent =
        await(
            vertx.deployVerticle(
                new AbstractVerticle() {
                  @Override
                  public void start() {
                    Contexts.deploy(vertx, Idle::new, new DeploymentOptions()).onComplete(child);
                  }
                }));
    String id = await(child.future());
    await(vertx.undeploy(parent));
    assertThat(vertx.deploymentIDs()).contains(id).doesNotContain(parent);
  }

  /** Does nothing. */
  private static final class Idle extends AbstractVerticle {}

  @Test
  @DisplayName("a detached task fails its future, even when it throws")
  void detachedFailures(Vertx vertx) {
    assertThatThrownBy(() -> await(Contexts.run(vertx, () -> Future.failedFuture("later"))))
        .hasRootCauseMessage("later");
    assertThatThrownBy(
            () ->
                await(
                    Contexts.run(
                        vertx,
                        () -> {
                          throw new IllegalStateException("at once");
                        })))
        .hasRootCauseMessage("at once");
  }

  @Test
  @DisplayName("a detached task runs on a context of its own")
  void ownContext(Vertx vertx) throws Exception {
    Context first =
        await(Contexts.run(vertx, () -> Future.succeededFuture(Vertx.currentContext())));
    Context second =
        await(Contexts.run(vertx, () -> Future.succeededFuture(Vertx.currentContext())));
    assertThat(first).isNotNull().isNotSameAs(second);
    assertThat(first.isEventLoopContext()).isTrue();
    assertThat(first.deploymentID()).isNull();
  }
}
