package dev.vertxmesh.application.client.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.ControllerMessages.FindRanks;
import dev.vertxmesh.protocol.ControllerMessages.FoundRanks;
import dev.vertxmesh.protocol.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RankSearchTest {

  private static final Ranks RANK = Ranks.of(0);

  @ParameterizedTest
  @CsvSource({
    "7, 7, false, 2",
    "7, 8, false, 0",
    "7, 8, true, 0",
    ", 8, false, 0",
    "7, , false, 0",
    ", , true, 2"
  })
  void terminatedIncarnationIsExcludedOnlyInItsOwnEpoch(
      Long procEpoch, Long controllerEpoch, boolean restarting, long excluded) {
    MeshEvent failure =
        MeshEvent.ended(
            new Subject(Subject.Kind.ACTOR, "shop[0]"),
            Status.FAILED,
            Cause.of(Cause.DetectedBy.ESCAPE, "planted"),
            Instant.EPOCH);
    Outcome returned =
        Outcome.ended(new MeshEvent("shop", RANK, failure).ofIncarnation(2)).asReturned();
    Outcome reason = procEpoch == null ? returned : returned.inEpoch(procEpoch);
    ScriptedMesh mesh = new ScriptedMesh();
    RankSearch search =
        new RankSearch(mesh, new NoRoutes(), new Backlog(Long.MAX_VALUE, 0), task -> {});
    search.begin(reason, "", false);

    search.add(new FixedCall(1, null, RANK, 600_000).begin());
    search.tick(System.nanoTime());
    mesh.answer.complete(
        new FoundRanks(
            List.of(),
            List.of(),
            restarting ? RANK : Ranks.none(),
            Optional.empty(),
            Optional.ofNullable(controllerEpoch)));
    search.tick(System.nanoTime());

    assertThat(mesh.queries).extracting(FindRanks::after).containsExactly(2L, excluded);
  }

  @Test
  void unansweredQueriesOfALargeOutageAreRepeatedInTurn() {
    int turns = 20;
    Duration turn = RankSearch.PAUSE_PER_REPEAT.multipliedBy(RankSearch.MAX_LOSSES_PER_QUERY);
    Ranks all = Ranks.range(0, turns * RankSearch.MAX_LOSSES_PER_QUERY);
    ScriptedMesh mesh = new ScriptedMesh();
    RankSearch search =
        new RankSearch(mesh, new NoRoutes(), new Backlog(Long.MAX_VALUE, 0), task -> {});
    for (int rank : all.stream().toArray()) {
      search.begin(Outcome.failed(FailureKind.RANK_DOWN, "down").at(Ranks.of(rank)), "", false);
      search.add(new FixedCall(rank, null, Ranks.of(rank), 600_000).begin());
    }
    search.tick(System.nanoTime());
    assertThat(mesh.takeAsked()).isEqualTo(all);

    Ranks repeated = Ranks.none();
    long later = System.nanoTime() + Duration.ofSeconds(2).toNanos();
    for (int number = 0; number < turns; number++) {
      search.tick(later + number * turn.toNanos());
      search.tick(later + number * turn.toNanos() + turn.toNanos() / 2);
      Ranks asked = mesh.takeAsked();
      assertThat(asked.size()).isEqualTo(RankSearch.MAX_LOSSES_PER_QUERY);
      repeated = repeated.union(asked);
    }

    assertThat(repeated).isEqualTo(all);
  }

  @ParameterizedTest
  @CsvSource({"2, FAILED, true", "100, STOPPED, true", "100, FAILED, false"})
  void onlyAnOutageWaitsForItsTurnAfterACheck(int count, Status status, boolean atOnce) {
    ScriptedMesh mesh = new ScriptedMesh();
    RankSearch search =
        new RankSearch(mesh, new NoRoutes(), new Backlog(Long.MAX_VALUE, 0), task -> {});
    Ranks all = Ranks.range(0, count);
    Subject actor = new Subject(Subject.Kind.ACTOR, "shop");
    Cause cause = Cause.of(Cause.DetectedBy.ESCAPE, "planted");
    MeshEvent end = MeshEvent.ended(actor, status, cause, Instant.EPOCH);
    for (int rank = 0; rank < count; rank++) {
      search.begin(Outcome.ended(new MeshEvent("shop", Ranks.of(rank), end)), "", false);
      search.add(new FixedCall(rank, null, Ranks.of(rank), 600_000).begin());
    }
    search.askAgain(end);
    search.tick(System.nanoTime());
    assertThat(mesh.takeAsked()).isEqualTo(all);

    mesh.answer.complete(new FoundRanks(List.of(), List.of(), all));

    assertThat(mesh.takeAsked()).isEqualTo(atOnce ? all : Ranks.none());
    search.tick(System.nanoTime());
    assertThat(mesh.takeAsked()).isEqualTo(atOnce ? Ranks.none() : all);
  }

  private static final class NoRoutes implements RankSearch.Listener {
    @Override
    public boolean onFound(FoundRanks.Running running) {
      throw new AssertionError("no rank runs");
    }

    @Override
    public void resume(List<Part> parts) {
      throw new AssertionError("no rank runs");
    }

    @Override
    public void deliverSelfCalls() {}
  }

  /** Records the queries to its controller, and lets the test answer the latest. */
  private static final class ScriptedMesh implements Destination {
    private final List<FindRanks> queries = new ArrayList<>();
    private Promise<FoundRanks> answer;

    Ranks takeAsked() {
      Ranks asked = queries.stream().map(FindRanks::ranks).reduce(Ranks.none(), Ranks::union);
      queries.clear();
      return asked;
    }

    @Override
    public Future<FoundRanks> find(FindRanks query, Duration timeout) {
      queries.add(query);
      answer = Promise.promise();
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
      return 1;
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
