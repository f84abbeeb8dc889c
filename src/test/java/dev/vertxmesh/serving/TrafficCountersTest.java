package dev.vertxmesh.serving;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.serving.TrafficCounters.Total;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrafficCountersTest {

  private final TrafficCounters counters = new TrafficCounters();

  @ParameterizedTest
  @CsvSource({
    "/, /",
    "/v2/orders/17/?page=3, /v2/orders/:id/",
    "/users/3f2c8a1e-77aa-4c1d-9e0b-5d6f7a8b9c0d/cart, /users/:id/cart",
    "/internationalization, /internationalization",
    "*, *"
  })
  @DisplayName("A path without a template loses its query and its identifiers")
  void paths(String uri, String route) {
    counters.countResponse("GET", uri, null, 200);

    assertThat(counters.snapshot()).containsExactly(new Total("GET " + route, 1, 0));
  }

  @Test
  @DisplayName("Only 5xx is a failure, and 404 has a name only on a route that is known")
  void statuses() {
    counters.countResponse("GET", "/orders/1", null, 503);
    counters.countResponse("GET", "/orders/2", null, 404);
    counters.countResponse("GET", "/users/ann", "/users/:name", 404);
    counters.countResponse("GET", "/wp-admin", null, 404);

    assertThat(counters.snapshot())
        .containsExactly(
            new Total(TrafficCounters.NOT_FOUND, 1, 0),
            new Total("GET /orders/:id", 2, 1),
            new Total("GET /users/:name", 1, 0));
  }

  @Test
  @DisplayName("Memory is bounded, and no request is lost")
  void bounded() {
    for (int name = 0; name < 1000; name++) {
      counters.countRequest(name + "x".repeat(500));
    }

    assertThat(counters.snapshot())
        .hasSize(TrafficCounters.MAX_NAMES + 1)
        .contains(new Total(TrafficCounters.OTHER, 1000 - TrafficCounters.MAX_NAMES, 0))
        .allMatch(total -> total.name().length() <= 100);
  }
}
