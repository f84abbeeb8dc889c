package dev.vertxmesh.application.client.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.Batches;
import dev.vertxmesh.protocol.Batches.Request;
import dev.vertxmesh.protocol.Batches.Requests;
import dev.vertxmesh.protocol.Batches.Result;
import dev.vertxmesh.protocol.Batches.Results;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The work of a sender while all ranks fail separately, and each has calls that wait. */
@Tag("slow")
@Timeout(60)
class ManyRanksTest {

  private static final int FEW = 400;
  private static final int RETURNING_TOGETHER = 20;

  /** The work for one outage: requests written to the proc, and bytes allocated by the sender. */
  private record Work(long requests, long bytes, int queriesWhileReturning) {}

  @Test
  void tenTimesTheRanksCostAboutTenTimesTheWork() {
    Work few = new Outage(FEW).run();
    Work many = new Outage(10 * FEW).run();

    assertThat(many.requests()).isLessThan(15 * few.requests());
    assertThat(many.bytes()).isLessThan(20 * few.bytes());
    assertThat(many.queriesWhileReturning()).isLessThan(10 * FEW / 2);
  }

  /** Plays the proc and the controller, on the event loop of the sender. */
  private static final class Outage implements Destination {
    private final Vertx vertx = Vertx.vertx();
    private final Outbox outbox = Outbox.of(vertx);
    private final Context context = outbox.context();
    private final int size;
    private final BitSet running = new BitSet();
    private final BitSet returned = new BitSet();
    private final Set<Long> closedLinks = new HashSet<>();
    private final List<Poll> polls = new ArrayList<>();
    private final List<List<Object>> received;
    private long requests;
    private int queries;

    private record Poll(Ranks ranks, Promise<FoundRanks> answer) {}

    Outage(int size) {
      this.size = size;
      this.received =
          IntStream.range(0, size).<List<Object>>mapToObj(rank -> new ArrayList<>()).toList();
    }

    Work run() {
      try {
        Work work = Contexts.<Work>on(context, this::measure).await();
        assertThat(received).containsOnly(List.of(1, 2));
        return work;
      } finally {
        vertx.close().await();
      }
    }

    private Future<Work> measure() {
      ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
      vertx.eventBus().localConsumer(Addresses.proc("proc"), this::onMessage);
      Sender messenger = new Sender(outbox, this);
      DeliveryOptions patient = new DeliveryOptions().setSendTimeout(600_000);
      long before = threads.getCurrentThreadAllocatedBytes();
      List<Future<?>> asks = new ArrayList<>();
      for (int body : List.of(1, 2)) {
        for (int rank = 0; rank < size; rank++) {
          asks.add(messenger.ask(Ranks.of(rank), body, patient));
        }
      }
      return Future.all(asks)
          .map(
              all ->
                  new Work(requests, threads.getCurrentThreadAllocatedBytes() - before, queries));
    }

    private void onMessage(Message<Object> message) {
      if (!(message.body() instanceof Requests batch)) {
        message.reply(true);
        return;
      }
      requests += batch.requests().size();
      List<Result> results = new ArrayList<>();
      for (Request request : batch.requests()) {
        if (!closedLinks.contains(batch.link())) {
          results.add(new Result(batch.first() + results.size(), answer(batch.link(), request)));
        }
      }
      if (!results.isEmpty()) {
        long last = batch.first() + results.size() - 1;
        vertx
            .eventBus()
            .send(
                Addresses.results(),
                new Results(batch.link(), last, closedLinks.contains(batch.link()), results),
                new DeliveryOptions().setCodecName(Batches.RESULTS_CODEC));
      }
    }

    private Outcome answer(long link, Request request) {
      int rank = request.ranks().first();
      if (running.get(rank)) {
        received.get(rank).add(outbox.payloads().decode(request.body()));
        return Outcome.replied(request.ranks(), null);
      }
      closedLinks.add(link);
      returned.set(rank);
      if (returned.cardinality() == size) {
        queries = 0;
        context.runOnContext(turn -> restartFrom(0));
      }
      MeshEvent failure =
          MeshEvent.ended(
              new Subject(Subject.Kind.ACTOR, "shop[" + rank + "]"),
              Status.FAILED,
              Cause.of(Cause.DetectedBy.ESCAPE, "planted"),
              Instant.EPOCH);
      return Outcome.ended(new MeshEvent("shop", request.ranks(), failure).ofIncarnation(rank + 1L))
          .asReturned();
    }

    private void restartFrom(int first) {
      running.set(first, first + RETURNING_TOGETHER);
      Ranks all = Ranks.range(0, first + RETURNING_TOGETHER);
      List<Poll> answered = polls.stream().filter(poll -> poll.ranks().intersects(all)).toList();
      polls.removeAll(answered);
      answered.forEach(poll -> poll.answer().complete(found(poll.ranks())));
      if (all.size() < size) {
        vertx.setTimer(1, due -> restartFrom(all.size()));
      }
    }

    private FoundRanks found(Ranks asked) {
      Ranks back = asked.intersect(Ranks.range(0, running.length()));
      return new FoundRanks(
          back.stream()
              .mapToObj(rank -> new FoundRanks.Running("proc", Ranks.of(rank), size + rank + 1L))
              .toList(),
          List.of(),
          asked.minus(back));
    }

    @Override
    public Future<FoundRanks> find(FindRanks query, Duration timeout) {
      queries++;
      Promise<FoundRanks> answer = Promise.promise();
      if (query.patience().isZero() || query.ranks().first() < running.length()) {
        context.runOnContext(turn -> answer.complete(found(query.ranks())));
      } else {
        polls.add(new Poll(query.ranks(), answer));
      }
      return answer.future();
    }

    @Override
    public String name() {
      return "shop";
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
      return size;
    }

    @Override
    public Map<String, Ranks> agentsOf(Ranks ranks) {
      return Map.of("proc", ranks);
    }

    @Override
    public Future<?> follow(Handler<MeshEvent> handler) {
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
}
