package dev.vertxmesh.model.verdict;

import static dev.vertxmesh.model.verdict.SyntheticShop.GOOD;
import static dev.vertxmesh.model.verdict.SyntheticShop.MIN_HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.Evidence.Hold;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.model.verdict.SyntheticShop.Application;
import dev.vertxmesh.model.verdict.SyntheticShop.Behaviour;
import dev.vertxmesh.model.verdict.SyntheticShop.Link;
import dev.vertxmesh.model.verdict.SyntheticShop.Outcome;
import dev.vertxmesh.model.verdict.SyntheticShop.Response;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import dev.vertxmesh.model.verdict.Verdict.Result;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("the trial of a release")
@Tag("computing")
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
  @CsvSource({"5, 1.0", "100, 0.15", "1000, 0.04", "5, 0.5", "100, 0.05", "1000, 0.03"})
  void detectsTheSmallestRegressions(double rate, double share) {
    assertThat(outcomes(seed -> new SyntheticShop(seed, 1, rate, 25).update(GOOD, failing(share))))
        .filteredOn(outcome -> outcome.verdict().result() == Result.WORSE)
        .hasSizeGreaterThanOrEqualTo(SEEDS * 9 / 10);
  }

  @Test
  void detectsFailuresSpreadOverManyLowTrafficRoutes() {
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
  void toleratesAColdJvm() {
    Behaviour cold = (route, time, random) -> new Response(200, 5 + 400_000.0 / (time + 100));
    assertThat(outcomes(seed -> shop(seed).update(GOOD, cold)))
        .allMatch(outcome -> outcome.verdict().result() == Result.NOT_WORSE);
  }

  @Test
  void keepsAVersionIfTheOldOneFailsEqually() {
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

  // Clients, and new JVMs

  private static SyntheticShop browsers(long seed) {
    return shop(seed).linked(client -> Link.KEPT);
  }

  private static void areKeptWith(String warning, LongFunction<Outcome> update) {
    assertThat(outcomes(update))
        .extracting(Outcome::verdict)
        .allSatisfy(
            verdict -> {
              assertThat(verdict.result()).isEqualTo(Result.NOT_WORSE);
              assertThat(verdict.warnings().orElse(List.of()))
                  .anyMatch(one -> one.contains(warning));
            });
  }

  @Test
  void detectsARegressionEvenIfClientsUsePooledConnections() {
    assertThat(
            outcomes(
                seed ->
                    new SyntheticShop(seed, 1, 10, 1)
                        .linked(client -> Link.POOL)
                        .update(GOOD, failing(1))))
        .allMatch(Outcome::isRolledBack);
  }

  @Test
  void detectsARegressionDespiteAClientThatAlwaysFails() {
    Application before = Applications.oddClients(20, new Response(500, 1));
    assertThat(outcomes(seed -> browsers(seed).update(before, failing(0.5))))
        .allMatch(Outcome::isRolledBack);
  }

  @Test
  void warnsOfLostSessions() {
    areKeptWith(
        "401 or 403",
        seed -> {
          Application sessions = Applications.sessions();
          return browsers(seed).loggingIn().update(sessions, sessions);
        });
  }

  @ParameterizedTest(name = "the login answers {0}")
  @CsvSource({"401, 10000", "200, 45000"})
  void findsAVersionThatLocksItsUsersOut(int login, long within) {
    Behaviour locked =
        (route, time, random) -> new Response(route == SyntheticShop.LOGIN ? login : 401, 1);
    assertThat(outcomes(seed -> browsers(seed).loggingIn().update(Applications.sessions(), locked)))
        .allMatch(outcome -> outcome.isRolledBack() && outcome.millis() < within);
  }

  @Test
  void warnsOfARenamedFile() {
    areKeptWith(
        "static files",
        seed ->
            browsers(seed)
                .path(1, "/assets/index-BxKq7LpA.js")
                .update(GOOD, Applications.without(1)));
  }

  @Test
  void toleratesCacheWarmUpButNotLastingSlowness() {
    Application cache = Applications.lazyCache(300, 300);
    LongFunction<SyntheticShop> warm = seed -> browsers(seed).earlierRequests(2_000);
    assertThat(outcomes(seed -> warm.apply(seed).update(cache, cache)))
        .noneMatch(Outcome::isRolledBack);
    assertThat(outcomes(seed -> warm.apply(seed).update(cache, request -> new Response(200, 300))))
        .allMatch(Outcome::isRolledBack);
  }

  @Test
  void toleratesHighLatencyWhileItIsDecreasing() {
    Application compiling =
        request -> new Response(200, 5 + 900 * Math.exp(-request.age() / 6_000.0));
    assertThat(outcomes(seed -> browsers(seed).update(GOOD, compiling)))
        .noneMatch(Outcome::isRolledBack);
  }

  @Test
  void findsAVersionThatIsSlowForHalfOfItsRequests() {
    Behaviour slower = (route, time, random) -> new Response(200, random.nextBoolean() ? 400 : 2);
    assertThat(outcomes(seed -> browsers(seed).update(GOOD, slower)))
        .allMatch(Outcome::isRolledBack);
  }

  @ParameterizedTest
  @CsvSource({"20000, true", "90000, false"})
  void honoursTheConfiguredWarmUpTime(long warmUp, boolean rolledBack) {
    Application loading = request -> new Response(200, request.age() < 70_000 ? 500 : 2);
    Outcome outcome = browsers(1).warmUp(warmUp).update(GOOD, loading);
    assertThat(outcome.isRolledBack()).isEqualTo(rolledBack);
    assertThat(outcome.millis()).isGreaterThanOrEqualTo(Math.min(warmUp, 70_000));
  }

  @Test
  void findsASlowRouteThatNoLongerAnswers() {
    Outcome outcome =
        shop(1)
            .timeout(600_000)
            .update(
                onRoute(0, new Response(200, 500)), onRoute(0, new Response(Response.NEVER, 0)));
    assertThat(outcome.isRolledBack()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "GET /reports/*, 500, 1, false",
    "/*/daily, -2, 1, false",
    "POST /reports/*, 500, 1, true",
    "latency:/reports/*, 200, 600, false",
    "latency:/reports/*, 500, 600, true",
    "errors:*, 500, 1, false",
    "errors:*, 200, 600, true",
    "4xx:GET /reports/daily, -2, 1, false",
    "4xx:GET /reports/daily, 403, 1, false"
  })
  void exemptionsSupportWildcardsAndKindsOfRegression(
      String accepted, int status, double millis, boolean rolledBack) {
    Outcome outcome =
        shop(1)
            .path(0, "/reports/daily")
            .accepting(accepted)
            .update(GOOD, onRoute(0, new Response(status, millis)));
    assertThat(outcome.isRolledBack()).isEqualTo(rolledBack);
  }

  @Test
  void warnsOfAnExemptionThatMatchesNothing() {
    assertThat(
            shop(1)
                .accepting("/typo/*", "latency:/1", "80")
                .update(GOOD, GOOD)
                .verdict()
                .warnings())
        .contains(List.of("--accept '/typo/*' matched no route, address or port in use"));
  }

  // Traffic that is not measured

  private static LongFunction<Sample> serving(String name, int readRate, int unreadRate) {
    return now -> {
      Route route = new Route("GET /", now * readRate / 1_000, 0, 0, 0, 0, Latencies.NONE, 0);
      Optional<Long> unread = Optional.of(now * unreadRate / 1_000);
      return sample(
          name,
          List.of(80),
          List.of(),
          new Evidence(now, List.of(route), List.of(), List.of(), unread, Optional.empty()));
    };
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, 50, NOT_MEASURED, cannot be read",
    "10, 10, 500, NOT_MEASURED, cannot be read",
    "50, 0, 0, NOT_MEASURED, reached it",
    "50, 50, 10, NOT_WORSE, a part of the traffic"
  })
  void verdictWarnsOfUnmeasuredTraffic(
      int old, int fresh, int unread, Result result, String warning) {
    Verdict verdict =
        judge(Accepted.NOTHING, serving("old", old, unread), serving("new", fresh, 0));
    assertThat(verdict.result()).isEqualTo(result);
    assertThat(verdict.warnings().orElseThrow()).singleElement().asString().contains(warning);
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
  void findsAFailingHealthPathUnlessItAlsoFailsInTheOldVersion() {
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
  void findsATimerThatBlocksTheEventLoop() {
    assertThat(judge(Accepted.NOTHING, holding("old", 60_000), holding("new", 1_000)).cause())
        .contains("event loop: held", "at Shop.tick(Shop.java:9)");
    assertThat(judge(Accepted.NOTHING, holding("old", 1_000), holding("new", 1_000)).findings())
        .isEmpty();
  }
}
