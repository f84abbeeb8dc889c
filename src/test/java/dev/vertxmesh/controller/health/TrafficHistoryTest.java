package dev.vertxmesh.controller.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.Point;
import dev.vertxmesh.protocol.TrafficReport.Recent;
import dev.vertxmesh.protocol.TrafficReport.RouteRow;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class TrafficHistoryTest {

  private static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");

  private final TrafficHistory history = new TrafficHistory();
  private long now;

  /** The totals of a replica that gets 10 requests a second, each of which sends a message. */
  private static Traffic upFor(long seconds) {
    long count = 10 * seconds;
    List<Route> routes =
        List.of(
            new Route("address stock", count, 0, 0, 0, 0, Latencies.of(Map.of(500L, count)), 0),
            new Route("GET /", count, 0, 0, 0, seconds, Latencies.of(Map.of(14_000L, count)), 0));
    return new Traffic(
        "shop",
        List.of(80),
        List.of("stock"),
        2 * count,
        0,
        Optional.empty(),
        Optional.empty(),
        Optional.of(new Evidence(seconds * 1000, routes, List.of(), List.of())),
        Optional.empty(),
        Optional.empty());
  }

  private static Traffic withoutEvidence(long requests) {
    return new Traffic(
        "shop",
        List.of(80),
        List.of(),
        requests,
        0,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private void sample(long second, Map<String, Traffic> byProc) {
    now = second * 1000;
    history.record(byProc, now, NOON.plusSeconds(second));
  }

  private List<Point> points() {
    return history.report(TrafficReport.MINUTES, now).points();
  }

  private Recent evidence() {
    return history.report(0, now).evidence().orElseThrow();
  }

  @Test
  void marksIntervalsWithUnmeasuredTraffic() {
    for (long second = 5; second <= 15; second += 5) {
      Optional<Long> unread = Optional.of(Math.min(second, 10));
      Evidence totals =
          new Evidence(1000 * second, List.of(), List.of(), List.of(), unread, Optional.empty());
      sample(
          second,
          Map.of(
              "a",
              new Traffic(
                  "shop",
                  List.of(80),
                  List.of(),
                  0,
                  0,
                  Optional.empty(),
                  Optional.empty(),
                  Optional.of(totals),
                  Optional.empty(),
                  Optional.empty())));
    }
    assertThat(points())
        .extracting(point -> point.notMeasured().isPresent())
        .containsExactly(true, false);
    assertThat(evidence().notMeasured()).contains(true);
  }

  @Test
  @DisplayName("the first sample yields totals since startup, but no history point")
  void firstSampleGivesTheTotalsAndTheirPeriod() {
    sample(0, Map.of("a", upFor(900), "b", upFor(100)));
    assertThat(points()).isEmpty();
    assertThat(evidence().periodMs()).isEqualTo(900_000);
    assertThat(evidence().routes())
        .extracting(RouteRow::name, RouteRow::requests, RouteRow::p90Ms)
        .containsExactly(tuple("GET /", 10_000L, 14.0), tuple("address stock", 10_000L, 0.5));
  }

  @Test
  void requestsAndMessagesHaveSeparateRates() {
    sample(0, Map.of("a", upFor(900)));
    sample(2, Map.of("a", upFor(902)));
    sample(5, Map.of("a", upFor(905)));
    assertThat(points())
        .containsExactly(
            new Point(
                NOON.plusSeconds(5),
                20,
                1,
                Optional.of(10.0),
                Optional.of(10.0),
                Optional.of(0.5),
                Optional.of(14.0),
                Optional.of(14.0),
                Optional.empty()));
  }

  @Test
  void restartsAndMissedSamplesNeitherSpikeNorCountTwice() {
    sample(0, Map.of("a", upFor(100)));
    sample(5, Map.of("a", upFor(2)));
    sample(10, Map.of());
    sample(15, Map.of("a", upFor(12)));
    sample(20, Map.of("a", upFor(17), "late", upFor(50), "new", upFor(1)));
    assertThat(points()).extracting(Point::requestRate).containsExactly(8.0, 0.0, 20.0, 44.0);
    assertThat(evidence().routes().get(0).requests()).isEqualTo(10 * (100 + 17 + 50 + 1));
  }

  @Test
  @DisplayName("replicas without evidence contribute request rates, but no route statistics")
  void replicasCountWithoutEvidence() {
    sample(0, Map.of("old", withoutEvidence(5000)));
    sample(5, Map.of("old", withoutEvidence(5100), "unknown", withoutEvidence(9000)));
    assertThat(history.report(0, now).evidence()).isEmpty();
    sample(10, Map.of("old", withoutEvidence(5200), "new", upFor(5)));
    assertThat(points())
        .extracting(Point::requestRate, Point::httpRate)
        .containsExactly(tuple(20.0, Optional.empty()), tuple(40.0, Optional.empty()));
    assertThat(evidence().periodMs()).isEqualTo(5000);
  }

  @Test
  void oldPointsAndEvidenceExpire() {
    for (long second = 0; second <= 7200; second += 5) {
      sample(second, Map.of("a", upFor(1000 + second)));
    }
    assertThat(points()).hasSize(720);
    assertThat(history.report(1, now).points()).hasSize(12);
    assertThat(evidence().periodMs()).isBetween(240_000L, 305_000L);
    assertThat(evidence().routes().get(0).requests()).isEqualTo(evidence().periodMs() / 100);
  }
}
