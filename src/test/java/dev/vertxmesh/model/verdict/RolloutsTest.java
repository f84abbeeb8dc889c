package dev.vertxmesh.model.verdict;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.verdict.SyntheticShop.Application;
import dev.vertxmesh.model.verdict.SyntheticShop.Link;
import dev.vertxmesh.model.verdict.SyntheticShop.Outcome;
import dev.vertxmesh.model.verdict.SyntheticShop.Request;
import dev.vertxmesh.model.verdict.SyntheticShop.Response;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** 25 clients on kept connections send 100 requests a second for items, searches and checkouts. */
@DisplayName("good and bad versions of a shop")
@Tag("computing")
class RolloutsTest {

  private static final int SEEDS = 20;

  @ParameterizedTest
  @ValueSource(
      strings = {"errors", "no-answer", "resets", "missing-route", "slow", "blocks", "rare-route"})
  void badVersionIsRolledBackQuickly(String fault) {
    assertThat(updates(fault))
        .allMatch(Outcome::isRolledBack)
        .allMatch(outcome -> outcome.badRequests() <= 60);
  }

  @Test
  void lateFaultIsRolledBackByTheWatch() {
    assertThat(updates("late"))
        .allMatch(Outcome::isRolledBack)
        .allMatch(outcome -> outcome.millis() < 60_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"same", "cold", "flaky", "outage"})
  void goodVersionIsKept(String fault) {
    assertThat(updates(fault))
        .allMatch(outcome -> outcome.verdict().result() == Verdict.Result.NOT_WORSE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "errors",
        "no-answer",
        "resets",
        "missing-route",
        "slow",
        "blocks",
        "rare-route",
        "late"
      })
  void badVersionOfEightReplicasIsRolledBack(String fault) {
    assertThat(batchedUpdates(fault)).allMatch(Outcome::isRolledBack);
  }

  @ParameterizedTest
  @ValueSource(strings = {"same", "cold", "flaky", "outage"})
  void goodVersionOfEightReplicasIsKept(String fault) {
    assertThat(batchedUpdates(fault))
        .allMatch(outcome -> outcome.verdict().result() == Verdict.Result.NOT_WORSE);
  }

  private static List<Outcome> batchedUpdates(String fault) {
    return LongStream.rangeClosed(1, 3)
        .mapToObj(seed -> update(fault, clients(seed).replicas(8).batched()))
        .toList();
  }

  private static List<Outcome> updates(String fault) {
    return LongStream.rangeClosed(1, SEEDS).mapToObj(seed -> update(fault, seed)).toList();
  }

  static Outcome update(String fault, long seed) {
    return update(fault, clients(seed));
  }

  private static Outcome update(String fault, SyntheticShop clients) {
    return clients.update(
        shop(List.of("flaky", "outage").contains(fault) ? fault : "same"), shop(fault));
  }

  private static SyntheticShop clients(long seed) {
    return new SyntheticShop(seed, 3, 100, 25)
        .weighted(80, 16, 4)
        .linked(client -> Link.KEPT)
        .timeout(2_000)
        .watched(30_000);
  }

  private static Application shop(String fault) {
    return request ->
        switch (request.route()) {
          case 0 -> item(fault, request);
          case 1 -> fault.equals("blocks") ? new Response(200, 300, true) : new Response(200, 30);
          default -> new Response(fault.equals("rare-route") ? 500 : 200, 4);
        };
  }

  private static Response item(String fault, Request request) {
    Response good = new Response(200, 10);
    Response failed = new Response(503, 1);
    return switch (fault) {
      case "errors" -> failed;
      case "no-answer" -> new Response(Response.NEVER, 0);
      case "resets" -> new Response(Response.DROPPED, 1);
      case "missing-route" -> new Response(Response.UNKNOWN_PATH, 1);
      case "slow" -> new Response(200, 600);
      case "late" -> request.age() >= 20_000 ? failed : good;
      case "cold" -> request.age() < 2_000 ? new Response(200, 150) : good;
      case "flaky" -> request.random().nextInt(10) == 0 ? failed : good;
      case "outage" -> request.time() >= 1_000 ? failed : good;
      default -> good;
    };
  }
}
