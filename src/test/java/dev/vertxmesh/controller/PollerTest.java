package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.vertxmesh.controller.member.PollRequest;
import dev.vertxmesh.controller.port.ControllerContext;
import dev.vertxmesh.controller.port.MeshQuorum;
import dev.vertxmesh.controller.watch.Poller;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Term;
import dev.vertxmesh.runtime.AgentMetrics;
import dev.vertxmesh.runtime.LocalHealth;
import dev.vertxmesh.runtime.LocalHealthMonitor;
import dev.vertxmesh.runtime.Scheduler;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

@Timeout(180)
@Tag("slow")
class PollerTest implements Poller.Listener {

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  private static final LocalHealth.Limits LIMITS =
      new LocalHealth.Limits(Duration.ofSeconds(1), Duration.ofSeconds(1));

  private final AtomicReference<Duration> clock = new AtomicReference<>(Duration.ofSeconds(100));
  private final AtomicInteger begun = new AtomicInteger();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private volatile Duration perReading = Duration.ZERO;
  private volatile Duration freezeInFirstRound = Duration.ZERO;
  private FakeProc proc;
  private LocalHealthMonitor self;
  private Poller poller;

  @BeforeEach
  void aPollerWithItsOwnClock() {
    ((Logger) LoggerFactory.getLogger(Poller.class)).addAppender(log);
    log.start();
    mesh.setting("mesh.supervision.poll-frequency", "20ms");
    proc = mesh.foreignProc("lone", mesh.vertx());
    poller = poller(Duration.ofMillis(100));
  }

  private Duration readClock() {
    return clock.updateAndGet(now -> now.plus(perReading));
  }

  private Poller poller(Duration patience) {
    ControllerContext scope =
        new ControllerContext(
            new VertxNode(
                mesh.vertx(),
                Scheduler.of(mesh.vertx(), this::readClock),
                new VertxNode(mesh.vertx()).registry(),
                Vertx::deployVerticle),
            new EventBusClient(mesh.vertx()),
            mesh.settings(),
            Order.actors("scores", "workers").spec(),
            Optional.empty(),
            new Term(7, 0),
            false,
            new MeshQuorum(new VertxNode(mesh.vertx()).quorum()),
            AgentMetrics.ControllerMetrics.NONE);
    PollRequest question =
        new PollRequest(
            "proc lone", "mesh.proc.lone", "scores", true, true, true, Ranks.of(0), patience);
    self =
        new LocalHealthMonitor(
            Scheduler.of(mesh.vertx(), this::readClock),
            "test",
            LIMITS,
            (change, reason) -> heard.add(reason));
    return new Poller(scope, self, () -> List.of(question), this);
  }

  @AfterEach
  void stop() {
    poller.stop();
    self.stop();
    ((Logger) LoggerFactory.getLogger(Poller.class)).detachAppender(log);
  }

  private void awaitRounds(int more) {
    int least = begun.get() + more;
    ControllerTestSupport.await("rounds").until(() -> begun.get() >= least);
  }

  @Test
  @DisplayName("a poll that is later than twice the interval is counted, and logged with its delay")
  void stall() {
    Future<Void> startedAndFrozen =
        Contexts.run(
            mesh.vertx(),
            () -> {
              poller.start();
              clock.updateAndGet(now -> now.plusMillis(2_500));
              return Future.succeededFuture();
            });
    TestCluster.await(startedAndFrozen);
    awaitRounds(3);

    assertThat(poller.stalls()).isEqualTo(1);
    assertThat(List.copyOf(log.list))
        .filteredOn(line -> line.getLevel() == Level.WARN)
        .singleElement()
        .satisfies(
            line -> assertThat(line.getFormattedMessage()).contains("scores", "2.48 s late"));
  }

  @Test
  @DisplayName("a freeze in the middle of a round is counted too")
  void stallWithinARound() {
    freezeInFirstRound = Duration.ofMillis(2_500);
    poller.start();

    awaitRounds(3);

    assertThat(poller.stalls()).isEqualTo(1);
  }

  @Test
  @DisplayName("an agent with an outstanding poll is skipped, while polling continues")
  void onePollAtATime() {
    poller = poller(Duration.ofSeconds(20));
    proc.holdsAnswers();
    poller.start();
    ControllerTestSupport.await("the question").until(() -> proc.heldAnswers() == 1);

    awaitRounds(3);

    assertThat(proc.rounds("scores")).isEqualTo(1);
    proc.givesHeldAnswers();
    ControllerTestSupport.await("the next").until(() -> proc.rounds("scores") > 1);
  }

  @Test
  @DisplayName("an unresponsive agent is reported once, polled with back-off, and found again")
  void backsOff() {
    proc.goesMute();
    poller.start();
    ControllerTestSupport.await("the miss").until(() -> heard.contains("lost"));
    awaitRounds(3);
    assertThat(proc.rounds("scores")).as("by its clock no time has passed").isEqualTo(1);

    for (int asked = 2; asked <= 6; asked++) {
      awaitAskedAgain(asked);
    }
    proc.speaks();
    awaitAskedAgain(7);

    ControllerTestSupport.await("the answer").until(() -> heard.contains("states"));
    assertThat(heard).startsWith("lost", "found", "states");
  }

  @Test
  @DisplayName("an unanswered poll between two rounds is reported, and the agent is polled again")
  void missBetweenRounds() {
    perReading = Duration.ofNanos(1);
    proc.goesMute();
    TestCluster.await(
        Contexts.run(
            mesh.vertx(),
            () -> {
              poller.start();
              poller.pollNow(address -> true);
              return Future.succeededFuture();
            }));
    ControllerTestSupport.await("the miss").until(() -> heard.contains("lost"));

    proc.speaks();
    clock.updateAndGet(now -> now.plusSeconds(1));

    ControllerTestSupport.await("the answer").until(() -> heard.contains("states"));
    assertThat(heard).startsWith("lost", "found", "states");
  }

  /** The clock goes on by a third of the lease at a time: nobody is asked less often. */
  private void awaitAskedAgain(int times) {
    ControllerTestSupport.await("question " + times)
        .pollInterval(Duration.ofMillis(30))
        .until(
            () -> {
              clock.updateAndGet(now -> now.plusSeconds(1));
              return proc.rounds("scores") >= times;
            });
  }

  @Test
  @DisplayName(
      "an agent that missed a poll because the controller was stalled is simply polled again")
  void ownFreeze() {
    poller = poller(Duration.ofSeconds(1));
    proc.holdsAnswers();
    self.start();
    poller.start();
    ControllerTestSupport.await("the question").until(() -> proc.heldAnswers() >= 1);
    clock.updateAndGet(now -> now.plusSeconds(10));

    ControllerTestSupport.await("the doubt")
        .until(() -> heard.stream().anyMatch(reason -> reason.contains("late, more than")));
    ControllerTestSupport.await("questions anew").until(() -> proc.rounds("scores") > 2);
    assertThat(heard).doesNotContain("lost", "found");

    ControllerTestSupport.await("the end of the hold")
        .pollInterval(Duration.ofMillis(50))
        .until(
            () -> {
              clock.updateAndGet(now -> now.plusMillis(50));
              return heard.contains("lost");
            });
  }

  @Override
  public Ranks omittedRanks(PollRequest request) {
    return Ranks.none();
  }

  @Override
  public void onRound(Duration late) {
    if (begun.incrementAndGet() == 1) {
      clock.updateAndGet(now -> now.plus(freezeInFirstRound));
    }
  }

  @Override
  public Consumer<StateReport> reader(PollRequest request) {
    return report -> heard.add("states");
  }

  @Override
  public void onUnreachable(PollRequest request, Throwable failure) {
    heard.add("lost");
  }

  @Override
  public void onReachable(PollRequest request) {
    heard.add("found");
  }

  @Override
  public void onSuperseded(String why) {
    heard.add("superseded");
  }
}
