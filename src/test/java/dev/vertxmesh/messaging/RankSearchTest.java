package dev.vertxmesh.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.protocol.Action;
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
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class RankSearchTest {

  private static final Ranks RANK = Ranks.of(0);

  @Test
  void terminatedInstanceOfAnEarlierMeshDoesNotHideTheNewOneForever() {
    MeshEvent failure =
        MeshEvent.ended(
            new Subject(Subject.Kind.ACTOR, "shop[0]"),
            Status.FAILED,
            Cause.of(Cause.DetectedBy.ESCAPE, "planted"),
            Instant.EPOCH);
    Outcome returned =
        Outcome.ended(new MeshEvent("shop", RANK, failure).ofIncarnation(2)).asReturned();
    SilentMesh mesh = new SilentMesh();
    RankSearch search = new RankSearch(mesh, null, new Backlog(Long.MAX_VALUE), returned, "");

    search.add(
        new Call(Action.ASK, () -> RANK, "who", List.of(), 600_000, Promise.promise()).begin(1));
    search.tick(System.nanoTime() + Duration.ofSeconds(3).toNanos());

    assertThat(mesh.queries).extracting(FindRanks::after).containsExactly(2L, 0L);
  }

  /** Records the queries to its controller, and answers none. */
  private static final class SilentMesh implements Destination {
    private final List<FindRanks> queries = new ArrayList<>();

    @Override
    public Future<FoundRanks> find(FindRanks query, Duration timeout) {
      queries.add(query);
      return Promise.<FoundRanks>promise().future();
    }

    @Override
    public String name() {
      return "shop";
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
