package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.ActorMesh;
import dev.vertxmesh.ActorSpec;
import dev.vertxmesh.Mesh;
import dev.vertxmesh.MeshContext;
import dev.vertxmesh.Threading;
import dev.vertxmesh.model.Restart;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.PoolOptions;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An instance that has terminated releases its transactions, and its loops stop. */
@Tag("slow")
@Tag("clients")
class DeadInstanceTest {

  private static final long HOUR_MS = 3_600_000;
  private static final int POOL_SIZE = 3;
  private static Postgres postgres;

  private final Vertx injected = Vertx.vertx();
  private final Pool pool =
      Pool.pool(injected, postgres.options(), new PoolOptions().setMaxSize(POOL_SIZE));
  private final AtomicInteger starts = new AtomicInteger();
  private final AtomicInteger locks = new AtomicInteger();
  private final AtomicInteger blockedWorkers = new AtomicInteger();
  private volatile Consumer<Vertx> work;
  private volatile boolean closing;

  private final class Bank extends VerticleBase {
    @Override
    public Future<?> start() {
      vertx.eventBus().localConsumer("work", message -> work.accept(vertx));
      vertx
          .eventBus()
          .localConsumer("throw", message -> context.runOnContext(turn -> Integer.parseInt("bad")));
      vertx
          .eventBus()
          .localConsumer(
              "fail", message -> MeshContext.of(context).fail(new IllegalStateException("broken")));
      return Future.succeededFuture(starts.incrementAndGet());
    }
  }

  @BeforeAll
  static void startDatabase() {
    postgres = Postgres.start();
    postgres.sql("CREATE TABLE account AS SELECT 0 AS balance");
  }

  @AfterAll
  static void stopDatabase() {
    if (postgres != null) {
      postgres.close();
    }
  }

  @AfterEach
  void close() {
    closing = true;
    injected.close().await();
    postgres.killConnections();
    postgres.sql("UPDATE account SET balance = 0");
  }

  @Test
  void onPlainVertxAnExceptionLeavesNoLock() {
    injected.deployVerticle(new Bank()).await();
    work = vertx -> transfer(connection -> vertx.timer(50));

    sendAndAwait("work", locks);
    injected.eventBus().send("throw", "");

    assertReleased(1);
  }

  @Test
  void twoHundredRestartsLeaveNoLockOrConnection() {
    restartDuringTransactions(Threading.EVENT_LOOP, 200);
  }

  @Test
  void restartsOfAWorkerLeaveNoLockOrConnection() {
    restartDuringTransactions(Threading.WORKER, 16);
  }

  private void restartDuringTransactions(Threading threading, int restarts) {
    injected.eventBus().localConsumer("silent", message -> {});
    supervise(threading);
    for (int round = 0; round < restarts; round++) {
      int kind = round;
      // One transaction holds the lock, two wait for it, and the others wait for a connection.
      int transactions = kind % 8 == 0 ? 1 : 2 * POOL_SIZE;
      work = vertx -> transfer(connection -> waitLong(kind, vertx, connection));
      int expectedLocks = locks.get() + transactions;
      AtomicInteger effect = kind % 8 == 0 ? blockedWorkers : locks;
      int before = effect.get();
      for (int count = 0; count < transactions; count++) {
        injected.eventBus().send("work", "");
      }
      until("the first lock in round " + round, () -> effect.get() > before);
      sendAndAwait("throw", starts);
      until("the lock in round " + round, () -> locks.get() == expectedLocks);
      succeeds(transfer(connection -> Future.succeededFuture()));
    }
    assertThat(starts).hasValue(restarts + 1);
    assertReleased(restarts);
  }

  private Future<?> waitLong(int kind, Vertx vertx, SqlConnection connection) {
    return switch (kind % 8) {
      case 0 -> vertx.executeBlocking(this::blockUntilInterrupted);
      case 1 -> vertx.timer(HOUR_MS);
      case 2 -> injected.timer(HOUR_MS);
      case 3 -> Future.future(due -> vertx.setTimer(HOUR_MS, due::complete));
      case 4 ->
          vertx.eventBus().request("silent", "", new DeliveryOptions().setSendTimeout(HOUR_MS));
      case 5 ->
          connection.query("SELECT pg_sleep(0.01)").execute().compose(rows -> vertx.timer(HOUR_MS));
      case 6 -> Future.all(vertx.timer(HOUR_MS), injected.timer(HOUR_MS));
      default -> retry(vertx, 1);
    };
  }

  private Void blockUntilInterrupted() throws InterruptedException {
    blockedWorkers.incrementAndGet();
    new CountDownLatch(1).await();
    return null;
  }

  private static Future<Void> retry(Vertx vertx, int times) {
    Future<Void> due = vertx.timer(HOUR_MS);
    return times == 0 ? due : due.recover(cancelled -> retry(vertx, times - 1));
  }

  @ParameterizedTest
  @EnumSource(names = {"EVENT_LOOP", "WORKER"})
  void loopsThatIgnoreFailuresStopWithTheirInstance(Threading threading) {
    supervise(threading);
    List<AtomicInteger> rounds = startLoops();

    sendAndAwait("throw", starts);

    assertStopped(rounds);
  }

  @Test
  void loopsStopAfterAGracefulRestart() {
    ActorMesh bank = supervise(Threading.EVENT_LOOP);
    List<AtomicInteger> rounds = startLoops();

    bank.restart("a test").await();

    assertStopped(rounds);
  }

  @Test
  void loopsStopOnceADeployedVerticleIsReplaced() {
    Mesh.create(injected).deployVerticle(Bank::new).await();
    List<AtomicInteger> rounds = startLoops();
    sendAndAwait("fail", starts);

    assertStopped(rounds);
  }

  private void assertStopped(List<AtomicInteger> rounds) {
    AtomicInteger before = new AtomicInteger();
    await()
        .during(Duration.ofMillis(300))
        .until(() -> before.getAndSet(sum(rounds)) == sum(rounds));
    assertReleased(0);
  }

  @Test
  void loopsOfAPlainVerticleContinueBesideASupervisedOne() {
    for (int loop = 0; loop < 4; loop++) {
      Mesh.create(injected)
          .supervise("idle" + loop, () -> new VerticleBase() {})
          .await()
          .running()
          .await();
    }
    String id = injected.deployVerticle(new Bank()).await();
    AtomicInteger onTimer = startLoops().get(0);

    injected.undeploy(id).await();

    int before = onTimer.get();
    until("further rounds", () -> onTimer.get() > before + 10);
  }

  private List<AtomicInteger> startLoops() {
    injected.eventBus().localConsumer("echo", message -> injected.setTimer(5, message::reply));
    List<Function<Vertx, Future<?>>> steps =
        List.of(
            vertx -> vertx.timer(5),
            vertx -> injected.timer(5),
            vertx -> pool.query("SELECT 1").execute().compose(rows -> injected.timer(5)),
            vertx -> Future.future(due -> injected.setTimer(5, due::complete)),
            vertx -> vertx.eventBus().request("echo", ""),
            vertx -> transfer(sql -> Future.failedFuture("undo")).eventually(() -> vertx.timer(5)));
    List<AtomicInteger> rounds = new ArrayList<>();
    for (Function<Vertx, Future<?>> step : steps) {
      AtomicInteger count = new AtomicInteger();
      rounds.add(count);
      work = vertx -> loop(count, () -> step.apply(vertx));
      injected.eventBus().send("work", "");
      until("the first rounds", () -> count.get() > 3);
    }
    return rounds;
  }

  /**
   * On plain Vert.x, a loop outlives its verticle, and would overflow the stack on a closed pool.
   */
  private void loop(AtomicInteger rounds, Supplier<Future<?>> step) {
    if (!closing) {
      rounds.incrementAndGet();
      step.get().onComplete(ignored -> loop(rounds, step));
    }
  }

  private static int sum(List<AtomicInteger> counts) {
    return counts.stream().mapToInt(AtomicInteger::get).sum();
  }

  private ActorMesh supervise(Threading threading) {
    Duration delay = Duration.ofMillis(1);
    ActorSpec spec =
        ActorSpec.of("bank", Bank::new)
            .threading(threading)
            .restart(Restart.onFailure().forever().backoff(delay, delay));
    ActorMesh bank = Mesh.create(injected).supervise(spec).await();
    bank.running().await();
    return bank;
  }

  private Future<?> transfer(Function<SqlConnection, Future<?>> whileLocked) {
    return pool.withTransaction(
        connection ->
            connection
                .query("UPDATE account SET balance = balance + 1")
                .execute()
                .compose(
                    locked -> {
                      Future<?> done = whileLocked.apply(connection);
                      locks.incrementAndGet();
                      return done.mapEmpty();
                    }));
  }

  private void assertReleased(int commits) {
    succeeds(Future.all(Stream.generate(pool::getConnection).limit(POOL_SIZE).toList()));
    assertThat(postgres.connections()).hasSize(POOL_SIZE).containsOnly("idle");
    assertThat(postgres.sql("SELECT balance FROM account FOR UPDATE NOWAIT"))
        .isEqualTo("" + commits);
  }

  private void sendAndAwait(String address, AtomicInteger effects) {
    int before = effects.get();
    injected.eventBus().send(address, "");
    until(address + " in instance " + starts, () -> effects.get() > before);
  }

  private void succeeds(Future<?> ofBystander) {
    until("a bystander of instance " + starts, ofBystander::isComplete);
    assertThat(ofBystander.cause()).isNull();
  }

  private static void until(String what, Supplier<Boolean> condition) {
    await(what).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(2)).until(condition::get);
  }
}
