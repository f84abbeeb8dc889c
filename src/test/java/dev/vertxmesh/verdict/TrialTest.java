package dev.vertxmesh.verdict;

import static dev.vertxmesh.verdict.SyntheticShop.GOOD;
import static dev.vertxmesh.verdict.SyntheticShop.MIN_HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.verdict.Evidence.Hold;
import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.Evidence.Thrown;
import dev.vertxmesh.verdict.SyntheticShop.Behaviour;
import dev.vertxmesh.verdict.SyntheticShop.Outcome;
import dev.vertxmesh.verdict.SyntheticShop.Response;
import dev.vertxmesh.verdict.Verdict.Finding;
import dev.vertxmesh.verdict.Verdict.Result;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("the trial of a release")
class TrialTest {

  private static final int SEEDS = 20;

  private static SyntheticShop shop(long seed) {
    return new SyntheticShop(seed, 3, 100, 25);
  }

  private static Behaviour onRoute(int broken, Response response) {
    return (route, time, random) -> route == broken ? response : GOOD.answer(route, time, random);
  }

  private static Behaviour failing(double share) {
    return (route, time, random) ->
        random.nextDouble() < share ? new Response(500, 1) : GOOD.answer(route, time, random);
  }

  private static List<Outcome> outcomes(LongFunction<Outcome> update) {
    return LongStream.rangeClosed(1, SEEDS).mapToObj(update).toList();
  }

  @ParameterizedTest(name = "{2}")
  @CsvSource({
    "503, 1, failed",
    "0, 1, were dropped without a response",
    "401, 1, were rejected with 4xx",
    "-1, 1, had no response after 1 s",
    "-2, 1, not found",
    "200, 600, p90"
  })
  void findsTheBrokenRoute(int status, double millis, String evidence) {
    assertThat(outcomes(seed -> shop(seed).update(GOOD, onRoute(1, new Response(status, millis)))))
        .allSatisfy(
            outcome -> {
              assertThat(outcome.verdict().result()).isEqualTo(Result.WORSE);
              Finding finding = outcome.verdict().findings().get(0);
              assertThat(finding.subject()).isEqualTo("GET /1");
              assertThat(finding.after()).contains(evidence);
              assertThat(outcome.badRequests()).isLessThanOrEqualTo(60);
            });
  }

  @ParameterizedTest(name = "{1} of the requests fail at {0} a second")
  @CsvSource({"5, 1.0", "100, 0.15", "1000, 0.04"})
  void smallestRegressions(double rate, double share) {
    assertThat(outcomes(seed -> new SyntheticShop(seed, 1, rate, 25).update(GOOD, failing(share))))
        .filteredOn(outcome -> outcome.verdict().result() == Result.WORSE)
        .hasSizeGreaterThanOrEqualTo(SEEDS * 9 / 10);
  }

  @Test
  void findsAFaultOfManyRoutesWithFewRequestsEach() {
    Behaviour broken = (route, time, random) -> new Response(route < 20 ? 200 : 500, 5);
    assertThat(new SyntheticShop(1, 200, 50, 25).update(GOOD, broken).verdict().findings())
        .extracting(Finding::subject)
        .containsExactly(Comparison.ALL);
  }

  @Test
  void keepsAGoodVersionAfterTheMinimumTime() {
    assertThat(outcomes(seed -> shop(seed).update(GOOD, GOOD)))
        .allMatch(outcome -> outcome.verdict().result() == Result.NOT_WORSE)
        .allMatch(outcome -> outcome.millis() == 2 * MIN_HEALTHY);
  }

  @Test
  void excusesAColdJvm() {
    Behaviour cold = (route, time, random) -> new Response(200, 5 + 400_000.0 / (time + 100));
    assertThat(outcomes(seed -> shop(seed).update(GOOD, cold)))
        .allMatch(outcome -> outcome.verdict().result() == Result.NOT_WORSE);
  }

  @Test
  void keepsAVersionWhileBothFailAlike() {
    Behaviour outage = (route, time, random) -> new Response(time < 1_500 ? 200 : 503, 5);
    assertThat(outcomes(seed -> shop(seed).update(outage, outage)))
        .allMatch(outcome -> outcome.verdict().result() == Result.NOT_WORSE);
  }

  @ParameterizedTest
  @CsvSource({"GET /0, 500", "/0, 500", "/0, -2"})
  void exemptsAnAcceptedRoute(String accepted, int status) {
    Outcome outcome = shop(1).accepting(accepted).update(GOOD, onRoute(0, new Response(status, 1)));
    assertThat(outcome.verdict().result()).isEqualTo(Result.NOT_WORSE);
  }

  @Test
  void proceedsWithoutTraffic() {
    Outcome outcome = new SyntheticShop(1, 1, 0.001, 1).update(GOOD, GOOD);
    assertThat(outcome.verdict().result()).isEqualTo(Result.TOO_LITTLE_TRAFFIC);
    assertThat(outcome.millis()).isEqualTo(2 * MIN_HEALTHY);
  }

  // Other evidence than requests

  private static Sample sample(
      String name, List<Integer> ports, List<String> addresses, Evidence totals) {
    return new Sample(name, ports, addresses, Optional.empty(), 0, 0, Optional.of(totals));
  }

  private static Sample unhealthy(String name) {
    return new Sample(
        name, List.of(), List.of(), Optional.of("503"), 0, 0, Optional.of(Evidence.NONE));
  }

  private static Verdict judge(
      Accepted accepted, LongFunction<Sample> old, LongFunction<Sample> fresh) {
    Trial trial = new Trial(accepted);
    for (long now = 0; ; now += SyntheticShop.TICK) {
      trial.observe(List.of(old.apply(now)), List.of(fresh.apply(now)), now);
      Optional<Verdict> verdict = trial.verdict(now, MIN_HEALTHY);
      if (verdict.isPresent()) {
        return verdict.get();
      }
    }
  }

  private static Verdict judge(Accepted accepted, Sample old, Sample fresh) {
    return judge(accepted, now -> old, now -> fresh);
  }

  @Test
  void findsAServerThatCannotBind() {
    Thrown taken = new Thrown("java.net.BindException", "", "Address already in use", "", 1);
    Sample old = sample("old", List.of(80, 81), List.of(), Evidence.NONE);
    Sample fresh =
        sample(
            "new", List.of(80), List.of(), new Evidence(0, List.of(), List.of(taken), List.of()));

    assertThat(judge(Accepted.NOTHING, old, fresh).cause())
        .isEqualTo(
            "the new version is worse: port 81: not open: Address already in use (old version: open);"
                + " if that is intended, deploy with --accept '81' or --min-healthy 0s");
    assertThat(judge(new Accepted(List.of("81")), old, fresh).findings()).isEmpty();
  }

  @Test
  void findsANewServerThatCannotBindUnlessItTakesAnotherPort() {
    Thrown taken = new Thrown("java.net.BindException", "", "port 81 is in use", "", 1);
    Evidence refused = new Evidence(0, List.of(), List.of(taken), List.of());
    Sample old = sample("old", List.of(80), List.of(), Evidence.NONE);
    Sample fresh = sample("new", List.of(80), List.of(), refused);

    assertThat(judge(Accepted.NOTHING, old, fresh).findings())
        .containsExactly(new Finding("port 81", "-", "not open: port 81 is in use"));
    assertThat(judge(new Accepted(List.of("81")), old, fresh).findings()).isEmpty();
    assertThat(
            judge(Accepted.NOTHING, old, sample("new", List.of(80, 82), List.of(), refused))
                .findings())
        .isEmpty();
    assertThat(
            judge(Accepted.NOTHING, sample("old", List.of(80), List.of(), refused), fresh)
                .findings())
        .isEmpty();
  }

  @Test
  void allowsAnotherEphemeralPort() {
    Sample old = sample("old", List.of(40_001), List.of(), Evidence.NONE);
    Sample fresh = sample("new", List.of(40_002), List.of(), Evidence.NONE);
    assertThat(judge(Accepted.NOTHING, old, fresh).findings()).isEmpty();
  }

  @Test
  void findsAnAddressThatLosesItsConsumer() {
    List<String> addresses = List.of("orders", "unused", "worker.5f3a9c01");
    List<Route> used =
        List.of(
            new Route("address orders", 9, 0, 0, 0, 0, Latencies.NONE, 0),
            new Route("address worker.5f3a9c01", 9, 0, 0, 0, 0, Latencies.NONE, 0));
    Sample old = sample("old", List.of(), addresses, new Evidence(0, used, List.of(), List.of()));
    Sample fresh = sample("new", List.of(), List.of(), Evidence.NONE);

    assertThat(judge(Accepted.NOTHING, old, fresh).findings())
        .containsExactly(new Finding("address orders", "consumed", "not consumed"));
    assertThat(judge(new Accepted(List.of("orders")), old, fresh).findings()).isEmpty();
  }

  @Test
  void findsAFailingHealthPathUnlessTheOldVersionHasOneToo() {
    Sample healthy = sample("old", List.of(), List.of(), Evidence.NONE);
    assertThat(judge(Accepted.NOTHING, healthy, unhealthy("new")).findings())
        .containsExactly(new Finding("health path", "passes", "503"));
    assertThat(judge(Accepted.NOTHING, unhealthy("old"), unhealthy("new")).findings()).isEmpty();
  }

  private static LongFunction<Sample> holding(String name, long everyMillis) {
    return now -> {
      Hold hold =
          new Hold("Shop.tick(Shop.java:9)", now / everyMillis, now / everyMillis * 500, 500);
      return sample(
          name, List.of(), List.of(), new Evidence(now, List.of(), List.of(), List.of(hold)));
    };
  }

  @Test
  void findsATimerThatHoldsTheEventLoop() {
    assertThat(judge(Accepted.NOTHING, holding("old", 60_000), holding("new", 1_000)).cause())
        .contains("event loop: held", "at Shop.tick(Shop.java:9)");
    assertThat(judge(Accepted.NOTHING, holding("old", 1_000), holding("new", 1_000)).findings())
        .isEmpty();
  }
}
