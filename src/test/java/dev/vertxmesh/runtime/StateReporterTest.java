package dev.vertxmesh.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.RankReport;
import dev.vertxmesh.model.RankReport.ResourceState;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.AgentMessages.StateReport;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Json;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StateReporterTest {

  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final Vertx vertx = Vertx.vertx();
  private final Context context = vertx.getOrCreateContext();
  private final Queue<Ranks> heard = new ConcurrentLinkedQueue<>();
  private final AtomicInteger lookedUp = new AtomicInteger();
  private StateReporter streams;

  @BeforeEach
  void open() throws Exception {
    open(LIMIT);
  }

  private void open(Duration timeout) throws Exception {
    streams =
        onContext(
            () -> new StateReporter(new EventBusClient(vertx), timeout, 2, this::countedStates));
  }

  @AfterEach
  void close() throws Exception {
    vertx.close().await(1, TimeUnit.MINUTES);
  }

  @Test
  @DisplayName("Changes that occur while a report is in flight are combined in the next one")
  void coalesces() throws Exception {
    Queue<Message<Object>> unanswered = new ConcurrentLinkedQueue<>();
    receiver("r", unanswered::add);
    tell(Ranks.of(0));
    await().atMost(LIMIT).until(() -> unanswered.size() == 1);
    tell(Ranks.of(1));
    tell(Ranks.of(2));
    unanswered.remove().reply(null);

    await().atMost(LIMIT).until(() -> heard.size() == 2);
    assertThat(heard).containsExactly(Ranks.of(0), Ranks.of(1, 2));
    unanswered.remove().reply(null);
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);
  }

  @Test
  void waitingReportIncludesTheChangesThatItsOwnerStillCollects() throws Exception {
    Queue<Message<Object>> unanswered = new ConcurrentLinkedQueue<>();
    streams.beforeWaitingReport(() -> streams.changed("m", Ranks.of(2)));
    receiver("r", unanswered::add);
    tell(Ranks.of(0));
    await().atMost(LIMIT).until(() -> unanswered.size() == 1);
    tell(Ranks.of(1));

    unanswered.remove().reply(null);

    await().atMost(LIMIT).until(() -> heard.size() == 2);
    assertThat(heard).containsExactly(Ranks.of(0), Ranks.of(1, 2));
  }

  @Test
  @DisplayName("A report that is identical for two receivers is built and encoded once")
  void sharesIdenticalReports() throws Exception {
    receiver("r", message -> message.reply(null));
    receiver("s", message -> message.reply(null));
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);
    lookedUp.set(0);
    tell(Ranks.of(4));

    await().atMost(LIMIT).until(() -> heard.size() == 2);
    assertThat(heard).containsExactly(Ranks.of(4), Ranks.of(4));
    assertThat(lookedUp).hasValue(1);
  }

  @Test
  @DisplayName(
      "An unacknowledged report is retried, and then merged into the report of the next change")
  void silent() throws Exception {
    open(Duration.ofMillis(200));
    receiver("r", message -> {});
    tell(Ranks.of(3));
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);
    assertThat(heard).containsExactly(Ranks.of(3), Ranks.of(3));

    tell(Ranks.of(5));
    await().atMost(LIMIT).until(() -> heard.size() == 3);
    assertThat(heard).last().isEqualTo(Ranks.of(3, 5));
  }

  @Test
  void silentReceiverThatShowsASignOfLifeGetsTheReportAgain() throws Exception {
    open(Duration.ofMillis(200));
    receiver("r", message -> {});
    tell(Ranks.of(3));
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);
    heard.clear();

    onContext(
            () -> {
              streams.open("m", "r");
              streams.resume("m", "r");
              return streams.whenIdle();
            })
        .await(1, TimeUnit.MINUTES);

    assertThat(heard).containsExactly(Ranks.of(3), Ranks.of(3));
  }

  @Test
  @DisplayName("A receiver without a handler is removed at once, and a new stream still works")
  void gone() throws Exception {
    onContext(
            () -> {
              streams.open("m", "nobody");
              streams.changed("m", Ranks.of(0));
              return streams.whenIdle();
            })
        .await(1, TimeUnit.MINUTES);
    assertThat(onContext(() -> streams.receivers("m"))).isEmpty();

    receiver("r", message -> message.reply(null));
    tell(Ranks.of(1));
    await().atMost(LIMIT).until(() -> heard.contains(Ranks.of(1)));
    assertThat(onContext(() -> streams.receivers("m"))).containsExactly("r");
  }

  @Test
  @DisplayName("receivers that are gone are removed even if no state changes")
  void goneUnnoticed() throws Exception {
    receiver("r", message -> message.reply(null));
    for (int i = 0; i < 100; i++) {
      String address = "gone." + i;
      onContext(
              () -> {
                streams.open("m", address);
                return streams.whenIdle();
              })
          .await(1, TimeUnit.MINUTES);
    }
    assertThat(onContext(() -> streams.receivers("m"))).contains("r").hasSizeLessThan(5);
  }

  @Test
  @DisplayName("A rejected report is not repeated, and its receiver stays registered")
  void refuses() throws Exception {
    receiver("r", message -> message.fail(ErrorCode.CONFLICT.code(), "no"));
    tell(Ranks.of(0));
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);

    assertThat(heard).containsExactly(Ranks.of(0));
    assertThat(onContext(() -> streams.receivers("m"))).containsExactly("r");
  }

  @Test
  @DisplayName("Thousands of different states are divided among reports, and each is sent once")
  void boundsAReport() throws Exception {
    streams =
        onContext(
            () ->
                new StateReporter(
                    new EventBusClient(vertx), LIMIT, 2, StateReporterTest::allDifferent));
    Queue<Integer> sizes = new ConcurrentLinkedQueue<>();
    receiver(
        "r",
        message -> {
          sizes.add(Json.read(StateReport.class, message.body()).states().size());
          message.reply(null);
        });

    tell(Ranks.range(0, 2 * StateReporter.MAX_STATES + 1));
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);

    assertThat(sizes).containsExactly(StateReporter.MAX_STATES, StateReporter.MAX_STATES, 1);
    assertThat(heard).doesNotHaveDuplicates();
  }

  @Test
  void answerHasAFewTerminationsAndTheOthersFollowInReports() throws Exception {
    int max = StateReporter.MAX_STATES;
    receiver("r", message -> message.reply(null));
    List<RankReport> ends =
        IntStream.range(0, 10_000)
            .mapToObj(rank -> new RankReport(Ranks.of(rank), ResourceState.of(Status.FAILED, 3, 2)))
            .toList();
    StateReport all =
        new StateReport("m", "agent", true, ends).withUnreleased(Ranks.of(0, max, max + 1));

    StateReport answer = onContext(() -> streams.limit(all, "r"));

    assertThat(answer.states().subList(0, max)).isEqualTo(ends.subList(0, max));
    assertThat(answer.states().stream().skip(max))
        .containsExactly(
            new RankReport(Ranks.of(max, max + 1), ResourceState.of(Status.STOPPING, 3, 1)),
            new RankReport(Ranks.range(max + 2, 10_000), ResourceState.of(Status.UNKNOWN, 3, 1)));
    assertThat(answer.unreleased()).contains(Ranks.of(0));
    onContext(() -> streams.whenIdle()).await(1, TimeUnit.MINUTES);
    assertThat(heard).containsExactly(Ranks.range(max, 10_000));
  }

  private static StateReport allDifferent(String mesh, Ranks ranks) {
    List<RankReport> states =
        ranks.stream()
            .mapToObj(
                rank ->
                    new RankReport(Ranks.of(rank), ResourceState.of(Status.RUNNING, rank + 1, 1)))
            .toList();
    return new StateReport(mesh, "agent", true, states);
  }

  private void receiver(String address, Consumer<Message<Object>> answer) throws Exception {
    vertx
        .eventBus()
        .<Object>consumer(
            address,
            message -> {
              StateReport report = Json.read(StateReport.class, message.body());
              report.states().forEach(state -> heard.add(state.ranks()));
              answer.accept(message);
            });
    onContext(
        () -> {
          streams.open("m", address);
          return address;
        });
  }

  private void tell(Ranks ranks) throws Exception {
    onContext(
        () -> {
          streams.changed("m", ranks);
          return ranks;
        });
  }

  private StateReport countedStates(String mesh, Ranks ranks) {
    lookedUp.incrementAndGet();
    return states(mesh, ranks);
  }

  private static StateReport states(String mesh, Ranks ranks) {
    return new StateReport(
        mesh,
        "agent",
        true,
        ranks.isEmpty()
            ? List.of()
            : List.of(new RankReport(ranks, ResourceState.of(Status.RUNNING, 1, 1))));
  }

  private <T> T onContext(Supplier<T> work) throws Exception {
    Promise<T> done = Promise.promise();
    context.runOnContext(now -> done.complete(work.get()));
    Future<T> future = done.future();
    return future.await(1, TimeUnit.MINUTES);
  }
}
