package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.application.client.typed.Travel.Route;
import dev.vertxmesh.application.client.typed.TypedInterface.Operation;
import dev.vertxmesh.protocol.JsonText;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.TestInstance;

/** Assertions about the values of an interface whose methods return their only argument. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ValuesTestBase {

  @AutoClose final Travel travel = new Travel();

  private final Class<?> calls;

  ValuesTestBase(Class<?> calls) {
    this.calls = calls;
  }

  Operation operation(String method) {
    return TypedInterface.of(calls).find(method);
  }

  /** Asserts that it arrives with the same fields, on each route and in each direction. */
  void assertArrives(String method, Object value) {
    for (Route route : Route.values()) {
      assertThat(
              new Object[] {
                travel.argument(operation(method), route, value),
                travel.result(operation(method), route, value)
              })
          .usingRecursiveComparison()
          .ignoringFieldsMatchingRegexes(".*cache.*")
          .isEqualTo(new Object[] {value, value});
    }
  }

  /** Also asserts the JSON, which is written with single quotes. */
  void assertArrives(String method, Object value, String json) {
    assertArrives(method, value);
    assertThat(operation(method).encodeArguments(new Object[] {value}).toString())
        .isEqualTo("[" + json.replace('\'', '"') + "]");
  }

  /** Asserts that the caller refuses it as an argument. */
  void assertRefused(String method, Object value, String... message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> operation(method).encodeArguments(new Object[] {value}))
        .withMessageContainingAll(message);
  }

  /** What the method receives from a proxy in another JVM. */
  Object copy(String method, Object value) {
    return travel.argument(operation(method), Route.REMOTE, value);
  }

  /** What a JSON caller gets for a result, with single quotes. */
  String show(String method, Object value) {
    return Json.encode(operation(method).encodeResult(value, Peer.JSON)).replace('"', '\'');
  }

  /** What the method receives from a proxy that has sent this JSON. */
  Object fromProxy(String method, String json) {
    JsonText body =
        new JsonText(("[" + json.replace('\'', '"') + "]").getBytes(StandardCharsets.UTF_8));
    return operation(method).decodeArguments(body, Peer.PROXY)[0];
  }

  /** What the method receives from a JSON caller. */
  Object receive(String method, String json) {
    JsonArray body = new JsonArray("[" + json.replace('\'', '"') + "]");
    return operation(method).decodeArguments(body, Peer.JSON)[0];
  }
}
