package dev.vertxmesh.service.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.vertxmesh.model.verdict.Evidence.Hold;
import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Evidence.Thrown;
import dev.vertxmesh.protocol.ControlMessage;
import dev.vertxmesh.protocol.ReplicaMessages;
import dev.vertxmesh.protocol.ReplicaMessages.Examined;
import dev.vertxmesh.protocol.ReplicaMessages.Note;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecorderTest {

  private static final long MILLI = 1_000_000;

  private long now;
  private final Recorder recorder = new Recorder(() -> now);
  private final Random random = new Random(1);

  private List<Route> routes() {
    return recorder.evidence().routes();
  }

  private String word() {
    return random.ints(10, 'a', 'z').mapToObj(Character::toString).collect(Collectors.joining());
  }

  @ParameterizedTest
  @CsvSource({
    "/orders/17/items?token=secret, GET /orders/:id/items",
    "/v2/cart;jsessionid=secret, GET /v2/cart",
    "/u/3f2b8c1e-5a7d-4e9b-8c21-0a1b2c3d4e5f/, GET /u/:id/",
    "/users/a@example.com/cart, GET /users/:id/cart",
    "/users/a%40example.com, GET /users/:id",
    "/users/@me, GET /users/@me",
    "http://ann:secret@shop/a, GET /a",
    "/a\u001bb\u202ec, GET /a?b?c",
    "*, GET /"
  })
  void routeNameOmitsIdentifiersAndSecrets(String target, String name) {
    recorder.request("GET", target).responded(200);
    assertThat(routes()).extracting(Route::name).containsExactly(name);
  }

  @ParameterizedTest
  @CsvSource({"inbox.ann.lee@example.com, inbox.:id", "a@example.com, :id", "orders@v2, orders@v2"})
  void eventBusAddressOmitsAnEmailAddress(String address, String name) {
    recorder.message(address).replied(false);
    assertThat(routes()).extracting(Route::name).containsExactly("address " + name);
  }

  @ParameterizedTest
  @CsvSource({
    "/feeds/, false, GET /feeds/*, true",
    "/feeds/:name, true, GET /feeds/:name, true",
    "/, false, GET /feeds/:id, false"
  })
  void aRouteIsNamedByItsPatternUnlessItMatchesAllPaths(
      String path, boolean exact, String name, boolean declared) {
    Call call = recorder.request("GET", "/feeds/a@example.com");
    call.routed(null, path, exact);
    call.responded(200);
    assertThat(routes())
        .extracting(Route::name, route -> route.declared().orElse(false))
        .containsExactly(tuple(name, declared));
  }

  @Test
  void countsEachCallOnceWithItsLatency() {
    Call quick = recorder.request("GET", "/quick");
    Call impatient = recorder.request("GET", "/impatient");
    Call late = recorder.request("GET", "/late");
    recorder.message("never");
    now = 7 * MILLI;
    quick.responded(200);
    quick.dropped();
    now = 2000 * MILLI;
    impatient.dropped();
    assertThat(routes())
        .extracting(Route::name, Route::requests, Route::overdue)
        .containsExactly(
            tuple("GET /impatient", 1L, 0L),
            tuple("GET /late", 0L, 1L),
            tuple("GET /quick", 1L, 0L),
            tuple("address never", 0L, 1L));
    now = 11_000 * MILLI;
    late.dropped();

    assertThat(routes())
        .extracting(
            Route::name,
            Route::requests,
            Route::dropped,
            Route::unanswered,
            route -> route.latency().quantile(1) / 1000)
        .containsExactly(
            tuple("GET /impatient", 1L, 1L, 0L, 2031L),
            tuple("GET /late", 1L, 0L, 1L, 10_485L),
            tuple("GET /quick", 1L, 0L, 0L, 7L),
            tuple("address never", 1L, 0L, 1L, 10_485L));
  }

  @Test
  void aSuccessfulLongPollIsNotAFailure() {
    Call poll = recorder.request("GET", "/poll");
    now = 25_000 * MILLI;
    assertThat(routes()).extracting(Route::errors).containsExactly(0L);
    poll.responded(200);
    assertThat(routes()).extracting(Route::requests, Route::errors).containsExactly(tuple(1L, 0L));
  }

  @ParameterizedTest
  @CsvSource({"true, 1, 1", "false, 3, 2"})
  @DisplayName("first-request statistics count a sheddable connection once per route")
  void sheddableConnectionCountsOnceForEachRoute(boolean movable, long all, long repeated) {
    Shedding.KeptAlive connection = new Shedding().add();
    for (String path : List.of("/a", "/b", "/a")) {
      recorder.request("GET", path, connection).responded(200);
      assertThat(movable && connection.isShed()).isFalse();
    }
    assertThat(recorder.evidence().firsts().orElseThrow())
        .extracting(Route::name, Route::requests)
        .containsExactly(
            tuple("(all requests)", all), tuple("GET /a", repeated), tuple("GET /b", 1L));
  }

  @Test
  void unansweredCallsExpireEvenIfEvidenceIsNeverRead() {
    Call first = recorder.message("never");
    now = 10_000 * MILLI;
    recorder.message("never");
    assertThat(first.isOpen()).isFalse();
  }

  @Test
  void aScannerDoesNotCrowdOutRealRoutes() {
    List<String> real = random.ints(200).mapToObj(any -> "/" + word()).toList();
    for (int round = 0; round < 100_000; round++) {
      recorder
          .request(round % 2 == 0 ? "GET" : word(), "/" + word())
          .responded(round % 3 == 0 ? 404 : 200);
      recorder
          .message("session." + UUID.nameUUIDFromBytes(new byte[] {(byte) round}))
          .replied(false);
      recorder.message(word()).replied(false);
      if (round > 50_000 && round % 10 == 0) {
        recorder.request("GET", real.get(round / 10 % real.size())).responded(200);
      }
    }
    assertThat(routes())
        .hasSizeLessThan(310)
        .extracting(Route::name)
        .contains("(other)", "(not found)", "address (other)", "address session.:id")
        .containsAll(real.stream().map(path -> "GET " + path).toList());
    assertThat(recorder.totals().requests()).isEqualTo(304_999);
  }

  @Test
  void recordedExceptionsAndEventLoopBlocksAreBounded() {
    for (int line = 1; line <= 1000; line++) {
      Exception cause = new IllegalStateException("x".repeat(1000));
      cause.setStackTrace(
          new StackTraceElement[] {
            new StackTraceElement("java.util.Objects", "check", "Objects.java", 1),
            new StackTraceElement("com.acme.Cart", "total", "Cart.java", line)
          });
      recorder.uncaught(new RuntimeException(cause));
      recorder.held("frame" + line, 0, 100);
      recorder.held("frame" + line, 100, 300);
    }
    List<Thrown> exceptions = recorder.evidence().exceptions();
    assertThat(exceptions).hasSize(51).allMatch(one -> one.message().length() == 200);
    assertThat(exceptions.get(0).summary())
        .isEqualTo("IllegalStateException at Cart.total(Cart.java:1)");
    assertThat(exceptions.stream().mapToLong(Thrown::count).sum()).isEqualTo(1000);
    assertThat(recorder.evidence().holds()).hasSize(51).startsWith(new Hold("frame1", 1, 300, 300));
  }

  @Test
  void aLongNoteCrossesTheControlSocketInParts() {
    Note note = new Examined(1, "\u20ac\n".repeat(50_000), "");
    ReplicaMessages.Reader reader = new ReplicaMessages.Reader();
    List<ControlMessage> parts = note.parts();
    parts.stream()
        .filter(part -> !part.equals(parts.get(2)))
        .forEach(part -> assertThat(reader.read(part).orElseThrow()).isNotEqualTo(note));
    assertThat(parts.stream().map(part -> reader.read(part).orElseThrow()).toList()).endsWith(note);
  }
}
