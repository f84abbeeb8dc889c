package dev.vertxmesh.real;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Kind;
import dev.vertxmesh.model.Ranks;
import io.vertx.core.Handler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;

/** What an owner or a subscriber was told, in order. */
final class ReceivedEvents implements Handler<MeshEvent> {

  private final List<MeshEvent> failures = new CopyOnWriteArrayList<>();

  @Override
  public void handle(MeshEvent failure) {
    failures.add(failure);
  }

  List<MeshEvent> all() {
    return List.copyOf(failures);
  }

  /** All but how reliable who watches is: on a busy machine that changes at any time. */
  List<MeshEvent> ofRanks() {
    return failures.stream()
        .filter(event -> event.kind() != Kind.OBSERVER_DEGRADED)
        .filter(event -> event.kind() != Kind.OBSERVER_RECOVERED)
        .toList();
  }

  /** What it was told of that kind. */
  List<MeshEvent> of(Kind kind) {
    return failures.stream().filter(failure -> failure.kind() == kind).toList();
  }

  /** The ranks of which it was told that; a rank that was told twice fails the test. */
  Ranks ranks(Kind kind) {
    Ranks ranks = Ranks.none();
    for (MeshEvent failure : of(kind)) {
      assertThat(ranks.intersects(failure.ranks())).as("%s once each", failures).isFalse();
      ranks = ranks.union(failure.ranks());
    }
    return ranks;
  }

  /** Until it was told that of exactly these ranks. */
  void await(Kind kind, Ranks ranks) {
    await(kind, ranks, RealCluster.GENEROUS);
  }

  /** Until it was told that of exactly these ranks, and no later than that. */
  void await(Kind kind, Ranks ranks, Duration within) {
    Awaitility.await(kind + " " + ranks)
        .atMost(within)
        .untilAsserted(() -> assertThat(ranks(kind)).as("%s", failures).isEqualTo(ranks));
  }

  /** Until it was told that of the whole mesh. */
  void await(Kind kind) {
    await(kind, RealCluster.GENEROUS);
  }

  /** Until it was told that of the whole mesh, and no later than that. */
  void await(Kind kind, Duration within) {
    Awaitility.await(kind.toString())
        .atMost(within)
        .untilAsserted(() -> assertThat(of(kind)).as("%s", failures).isNotEmpty());
  }

  /** Until it was told of the end of all these ranks, whatever else it was told. */
  void awaitEnds(Ranks ranks) {
    Awaitility.await("ends of " + ranks)
        .atMost(RealCluster.GENEROUS)
        .untilAsserted(
            () ->
                assertThat(ranks(Kind.FAILED).union(ranks(Kind.STOPPED)).intersect(ranks))
                    .as("%s", failures)
                    .isEqualTo(ranks));
  }

  /** What it was told of the end of a rank. */
  MeshEvent end(int rank) {
    return failures.stream()
        .filter(failure -> failure.isEnd() && failure.ranks().contains(rank))
        .findFirst()
        .orElseThrow();
  }
}
