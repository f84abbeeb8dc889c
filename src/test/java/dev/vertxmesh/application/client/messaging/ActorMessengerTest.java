package dev.vertxmesh.application.client.messaging;

import static dev.vertxmesh.node.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.WaitStatus;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.Outcome;
import dev.vertxmesh.protocol.ProcMessages.AskReply.Refused;
import dev.vertxmesh.subscription.FakeController;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Moves between real procs, with a controller that the test plays. */
@Tag("slow")
class ActorMessengerTest extends MessagingFixture {

  private static final Ranks RANK = Ranks.of(0);
  private static final Duration LONG = Duration.ofSeconds(30);

  private final class OneRank implements Destination {
    final String name = newName();
    final AtomicInteger questionsToLose = new AtomicInteger();
    volatile FoundRanks.Running running = new FoundRanks.Running("", RANK, 0);
    volatile Optional<String> noQuorum = Optional.empty();
    volatile Handler<MeshEvent> subscriber;

    /** Starts the next incarnation on a new proc, and returns the deployment of that proc. */
    String startElsewhere() {
      String proc = newName();
      String deployment = deployProc(proc);
      long incarnation = running.incarnation() + 1;
      JsonObject spawn =
          JsonObject.of(
              "mesh",
              name,
              "epoch",
              1,
              "controller",
              "nobody",
              "extent",
              "actors=1",
              "ranks",
              "0",
              "incarnation",
              incarnation,
              "type",
              Echo.class.getName());
      EventBusClient client = new EventBusClient(sender);
      await(client.send(Addresses.proc(proc), Action.SPAWN_ACTORS, spawn, LONG));
      await(
          client.tell(
              Addresses.proc(proc),
              Action.WAIT_STATUS,
              new WaitStatus(name, Status.RUNNING, LONG),
              LONG));
      running = new FoundRanks.Running(proc, RANK, incarnation);
      return deployment;
    }

    void announceMove() {
      announce(FakeController.of(MeshEvent.Kind.MOVED, "moved"), running.incarnation());
    }

    /** Announces the loss of an instance with its proc, or with the host of that proc. */
    void announceLoss(Subject.Kind kind, FoundRanks.Running lost) {
      Subject subject =
          new Subject(kind, kind == Subject.Kind.PROC ? "proc " + lost.agent() : "host a");
      Cause cause = Cause.of(Cause.DetectedBy.MEMBER_LEFT, "it has left");
      announce(MeshEvent.ended(subject, Status.FAILED, cause, Instant.now()), lost.incarnation());
    }

    private void announce(MeshEvent event, long incarnation) {
      await(
          Contexts.on(
              Outbox.of(sender).context(),
              () -> {
                subscriber.handle(new MeshEvent(name, RANK, event).ofIncarnation(incarnation));
                return Future.succeededFuture();
              }));
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public long epoch() {
      return 1;
    }

    @Override
    public int rankOf(String key) {
      return 0;
    }

    @Override
    public int size() {
      return 1;
    }

    @Override
    public Map<String, Ranks> agentsOf(Ranks ranks) {
      return Map.of(running.agent(), ranks);
    }

    @Override
    public Future<FoundRanks> find(FindRanks query, Duration timeout) {
      return questionsToLose.getAndDecrement() > 0
          ? Promise.<FoundRanks>promise().future()
          : sender.timer(1).map(later -> found());
    }

    private FoundRanks found() {
      return noQuorum.isPresent()
          ? new FoundRanks(List.of(), List.of(), RANK, noQuorum, Optional.empty())
          : new FoundRanks(List.of(running), List.of(), Ranks.none());
    }

    @Override
    public Future<?> follow(Handler<MeshEvent> handler) {
      subscriber = handler;
      return Future.succeededFuture();
    }

    @Override
    public Future<?> refresh() {
      return Future.succeededFuture();
    }

    @Override
    public Future<Void> whileConnected(Supplier<Future<Void>> work) {
      return work.get();
    }
  }

  private OneRank rank;
  private String firstProc;
  private Sender messenger;

  @BeforeEach
  void start() {
    rank = new OneRank();
    firstProc = rank.startElsewhere();
    messenger = new Sender(Outbox.of(sender), rank);
    await(ask(0));
  }

  private Future<Outcome> send(Object body, DeliveryOptions options) {
    return messenger.ask(RANK, body, options);
  }

  private Future<Outcome> ask(int number) {
    return send(number, new DeliveryOptions())
        .expecting(outcome -> outcome.kind() == Outcome.Kind.REPLIED);
  }

  /**
   * Sends asks 1 to 99, which do not arrive; neither does anything else while {@code cut} holds.
   */
  private List<Future<Outcome>> askInVain(AtomicBoolean cut) {
    AtomicLong link = new AtomicLong();
    AtomicInteger lost = new AtomicInteger();
    dropBatches(
        batch -> {
          link.compareAndSet(0, batch.link());
          lost.addAndGet(batch.requests().size());
          return cut.get() && batch.link() == link.get();
        });
    List<Future<Outcome>> asks = new ArrayList<>(sendEach(1, 100, this::ask));
    Awaitility.await().pollInterval(Duration.ofMillis(5)).until(() -> lost.get() >= 99);
    return asks;
  }

  @Test
  @DisplayName(
      "asks that an exiting proc never read go to its successor, even if the event and find-ranks"
          + " are lost")
  void exitingProc() {
    rank.startElsewhere();
    rank.questionsToLose.set(1);
    List<Future<Outcome>> asks = askInVain(new AtomicBoolean(true));
    await(receiver.undeploy(firstProc));
    asks.addAll(sendEach(100, 200, this::ask));
    await(Future.all(asks));
    assertReceivedOnceInOrder(200);
  }

  @Test
  @DisplayName("after a start-first migration, new messages do not overtake in-flight ones")
  void startFirst() {
    rank.startElsewhere();
    AtomicBoolean cut = new AtomicBoolean(true);
    List<Future<Outcome>> asks = askInVain(cut);
    rank.announceMove();
    asks.addAll(sendEach(100, 200, this::ask));
    Awaitility.await().until(() -> rank.questionsToLose.get() < -1);
    cut.set(false);
    await(Future.all(asks));
    assertReceivedOnceInOrder(200);
  }

  @Test
  @DisplayName("a slow ask of the old instance neither delays the new one nor is repeated there")
  void slowAskDuringMove() {
    rank.startElsewhere();
    Future<Outcome> slow = send(1, doing("nothing"));
    assertReceivedOnceInOrder(2);
    rank.announceMove();
    await(ask(2));
    assertThat(slow.isComplete()).isFalse();
    assertReceivedOnceInOrder(3);
  }

  /** Sends an ask that its actor answers once the test publishes to "resume". */
  private Future<Outcome> askHeld(int number) {
    Future<Outcome> held = send(number, doing("hold"));
    assertReceivedOnceInOrder(number + 1);
    return held;
  }

  @ParameterizedTest
  @EnumSource(names = {"PROC", "HOST"})
  void lossOfTheSuccessorSparesTheAsksOfTheOldInstance(Subject.Kind lost) {
    Future<Outcome> ofOld = askHeld(1);
    rank.startElsewhere();
    rank.announceMove();
    Future<Outcome> ofSuccessor = askHeld(2);

    rank.announceLoss(lost, rank.running);

    assertThat(await(ofSuccessor).kind()).isEqualTo(Outcome.Kind.ENDED);
    receiver.eventBus().publish("resume", null);
    assertThat(await(ofOld).kind()).isEqualTo(Outcome.Kind.REPLIED);
  }

  @ParameterizedTest
  @EnumSource(names = {"PROC", "HOST"})
  void lateNewsOfALossSparesTheAsksOfTheSuccessor(Subject.Kind lost) {
    FoundRanks.Running old = rank.running;
    rank.startElsewhere();
    messenger = new Sender(Outbox.of(sender), rank);
    Future<Outcome> ofSuccessor = askHeld(1);

    rank.announceLoss(lost, old);

    await(ask(2));
    receiver.eventBus().publish("resume", null);
    assertThat(await(ofSuccessor).kind()).isEqualTo(Outcome.Kind.REPLIED);
  }

  @ParameterizedTest
  @EnumSource(names = {"PROC", "HOST"})
  void lossFailsTheAsksOfARouteFromTheRegistry(Subject.Kind lost) {
    FoundRanks.Running old = rank.running;
    Future<Outcome> ofOld = askHeld(1);
    rank.startElsewhere();

    rank.announceLoss(lost, old);

    assertThat(await(ofOld).kind()).isEqualTo(Outcome.Kind.ENDED);
  }

  @Test
  @DisplayName(
      "an unresponsive proc receives only one window of messages, and the rest time out at the"
          + " sender")
  void window() {
    AtomicInteger written = new AtomicInteger();
    dropBatches(batch -> written.addAndGet(batch.requests().size()) >= 0);
    List<Future<Outcome>> asks =
        sendEach(0, 5000, n -> send(null, new DeliveryOptions().setSendTimeout(1_000)));
    await(Future.all(asks));
    assertThat(written).hasValue(1024);
    assertThat(asks).allMatch(ask -> ask.result().problem().endsWith("did not answer in time"));
    assertThat(asks).allMatch(ask -> ask.result().failure() == FailureKind.TIMEOUT);
    assertThat(asks).filteredOn(ask -> ask.result().mayHaveBeenProcessed()).hasSize(1024);
  }

  @Test
  @DisplayName("a sender refuses messages beyond its memory limit, until earlier ones complete")
  void memoryLimit() {
    // The other node has no outbox yet.
    messenger = new Sender(new Outbox(receiver, 100_000), rank);
    await(ask(1));
    Buffer body = Buffer.buffer(new byte[45_000]);
    Future<Outcome> large = send(body, doing("nothing").setSendTimeout(1000));
    Outcome refused = await(send(body, new DeliveryOptions()));
    assertThat(refused.code()).isEqualTo(503);
    assertThat(refused.failure()).isEqualTo(FailureKind.BUSY);
    assertThat(refused.mayHaveBeenProcessed()).isFalse();
    assertThat(refused.problem()).startsWith("the sender is busy");
    await(large);
    assertThat(await(send(body, new DeliveryOptions())).succeeded()).isTrue();
  }

  @Test
  void linksToAFrozenProcShareTheRoomForTheirUnwrittenCopies() {
    Buffer body = Buffer.buffer(new byte[500_000]);
    DeliveryOptions briefly = new DeliveryOptions().setSendTimeout(1_000);
    Outbox outbox = Outbox.of(sender);
    List<Sender> names = Stream.generate(() -> new Sender(outbox, rank)).limit(40).toList();
    await(Future.all(names.stream().map(one -> one.ask(RANK, 0, new DeliveryOptions())).toList()));
    // The batches that other tests have dropped are never written.
    long before = outbox.budget().held();
    Semaphore thaw = new Semaphore(0);
    Contexts.eventBus(receiver).runOnContext(turn -> thaw.acquireUninterruptibly());
    try {
      await(
          Future.all(
              sendEach(
                  0, 4 * names.size(), n -> names.get(n % names.size()).ask(RANK, body, briefly))));

      assertThat(outbox.budget().held() - before)
          .isBetween(UnwrittenBytes.MAX_PER_PROC, 2 * (UnwrittenBytes.MAX_PER_PROC + 600_000));
    } finally {
      thaw.release();
    }
    await(Future.all(names.stream().map(one -> one.ask(RANK, 0, new DeliveryOptions())).toList()));
    Awaitility.await().until(() -> outbox.budget().held() <= before);
  }

  /** Plays a proc that confirms asks 1 to {@code count}; the result returns them from its inbox. */
  private Runnable holdInInbox(int count, List<Future<Outcome>> asks) {
    AtomicLong link = new AtomicLong();
    AtomicInteger held = new AtomicInteger();
    dropBatches(
        batch -> {
          link.compareAndSet(0, batch.link());
          held.addAndGet(batch.requests().size());
          return batch.link() == link.get();
        });
    asks.addAll(sendEach(1, count + 1, n -> send(n, new DeliveryOptions())));
    Awaitility.await().until(() -> held.get() == count);
    long last = count + 1L;
    receive(new Results(link.get(), last, false, List.of()));
    Outcome returned = Outcome.refused(Refused.stopping(rank.name, RANK)).asReturned();
    List<Result> results =
        LongStream.rangeClosed(2, last).mapToObj(request -> new Result(request, returned)).toList();
    return () -> receive(new Results(link.get(), last, true, results));
  }

  private void receive(Results results) {
    DeliveryOptions local =
        new DeliveryOptions().setLocalOnly(true).setCodecName(Batches.RESULTS_CODEC);
    await(sender.eventBus().request(Addresses.results(), results, local));
  }

  @Test
  @DisplayName("asks that a proc returns unprocessed are resent before later ones")
  void returnedFromInbox() {
    rank.startElsewhere();
    List<Future<Outcome>> asks = new ArrayList<>();
    holdInInbox(99, asks).run();
    asks.addAll(sendEach(100, 200, this::ask));
    await(Future.all(asks));
    assertReceivedOnceInOrder(200);
  }

  @Test
  @DisplayName("a returned ask is not resent if a later one has already reached the successor")
  void overtaken() {
    rank.startElsewhere();
    List<Future<Outcome>> asks = new ArrayList<>();
    Runnable giveBack = holdInInbox(1, asks);
    rank.announceMove();
    await(ask(2));
    giveBack.run();
    assertThat(await(asks.get(0)).reach()).isEqualTo(Outcome.Reach.NOT_DELIVERED);
    assertThat(RECEIVED).containsExactly(0, 2);
  }

  @Test
  @DisplayName("an ask that expires while the controller has no quorum says so")
  void noQuorum() {
    rank.noQuorum = Optional.of("no quorum: 2 of 3 hosts are unreachable");
    rank.announceMove();
    Future<Outcome> patient = ask(1);
    Awaitility.await().until(() -> rank.questionsToLose.get() < -1);
    Outcome expired = await(send(2, new DeliveryOptions().setSendTimeout(100)));
    assertThat(expired.failure()).isEqualTo(FailureKind.NO_QUORUM);
    assertThat(expired.mayHaveBeenProcessed()).isFalse();
    rank.noQuorum = Optional.empty();
    await(patient);
    assertReceivedOnceInOrder(2);
  }
}
