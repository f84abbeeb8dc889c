package dev.vertxmesh.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.Evidence;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.model.verdict.Latencies;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.Served.Rates;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TrafficMeterTest {

  private final TrafficMeter meter = new TrafficMeter();

  private Optional<Rates> at(long millis, String proc, long requests, long failures) {
    return meter
        .record(
            "shop",
            Map.of(
                proc,
                new Traffic(
                    "shop",
                    List.of(80),
                    List.of(),
                    requests,
                    failures,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty())),
            Duration.ofMillis(millis))
        .map(TrafficMeter.Reading::total);
  }

  private static Rates rates(double requests, double errors) {
    return new Rates(requests, errors, Optional.empty(), Optional.empty(), Optional.empty());
  }

  @Test
  void ratesComeFromTwoRecentSamples() {
    assertThat(at(0, "a", 1000, 500)).isEmpty();
    assertThat(at(2000, "a", 1200, 501)).contains(rates(100, 0.5));
    assertThat(at(2001, "a", 1201, 501)).as("too soon").contains(rates(100, 0.5));
    assertThat(at(2500, "a", 1200, 501)).as("a pause is smoothed").contains(rates(80, 0.4));
    assertThat(at(7500, "a", 35, 0)).as("restarted").contains(rates(7, 0));
    assertThat(at(12_000, "b", 9000, 0)).as("unknown before").contains(rates(0, 0));
    assertThat(at(60_000, "b", 9001, 0)).as("stale").isEmpty();
  }

  private Optional<Thrown> blamedAt(long second, Thrown... totals) {
    Evidence evidence = new Evidence(second * 1000, List.of(), List.of(totals), List.of());
    Traffic traffic =
        new Traffic(
            "shop",
            List.of(80),
            List.of(),
            0,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.of(evidence),
            Optional.empty(),
            Optional.empty());
    return meter
        .record("shop", Map.of("a", traffic), Duration.ofSeconds(second))
        .flatMap(TrafficMeter.Reading::exception);
  }

  private static Thrown thrown(String type, long count) {
    return new Thrown(type, "Cart.total(Cart.java:88)", "", "", count);
  }

  @Test
  void theExceptionIsTheOneThatIsThrownNow() {
    Thrown old = thrown("Old", 10);
    assertThat(blamedAt(0, old, thrown("New", 1))).isEmpty();
    assertThat(blamedAt(5, old, thrown("New", 3))).contains(thrown("New", 3));
    assertThat(blamedAt(10, old, thrown("New", 3))).isEmpty();
  }

  private Optional<Rates> withTimerExceptions(long second, long exceptions, long failedRequests) {
    long requests = 10 * second;
    Route route = new Route("GET /", requests, failedRequests, 0, 0, 0, Latencies.NONE, 0);
    Traffic traffic =
        new Traffic(
            "shop",
            List.of(80),
            List.of(),
            requests,
            failedRequests + exceptions,
            Optional.empty(),
            Optional.empty(),
            Optional.of(new Evidence(second * 1000, List.of(route), List.of(), List.of())),
            Optional.empty(),
            Optional.empty());
    return meter
        .record("shop", Map.of("a", traffic), Duration.ofSeconds(second))
        .map(TrafficMeter.Reading::total);
  }

  @Test
  void exceptionOutsideOfARequestIsNoFailedRequest() {
    withTimerExceptions(0, 0, 0);

    assertThat(withTimerExceptions(5, 50, 0)).map(Rates::errorRate).contains(0.0);
    assertThat(withTimerExceptions(10, 100, 10).flatMap(Rates::problem))
        .contains("20% of requests fail");
  }

  @Test
  void onlyAHighFailureRateIsReportedAsAProblem() {
    assertThat(rates(0, 0).problem()).isEmpty();
    assertThat(rates(100, 1).problem()).isEmpty();
    assertThat(rates(40, 40).problem()).contains("100% of requests fail");
  }
}
