package dev.vertxmesh.protocol.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.vertxmesh.protocol.typed.Travel.Route;
import dev.vertxmesh.protocol.typed.TypedInterface.Operation;
import io.vertx.core.json.JsonArray;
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
    assertThat(operation(method).encodeArguments(new Object[] {value}).encode())
        .isEqualTo("[" + json.replace('\'', '"') + "]");
  }

  /** Asserts that the caller refuses it as an argument. */
  void assertRefused(String method, Object value, String... message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> operation(method).encodeArguments(new Object[] {value}))
        .withMessageContainingAll(message);
  }

  /** What the method receives from a JSON client. */
  Object receive(String method, String json) {
    return operation(method).decodeArguments(new JsonArray("[" + json.replace('\'', '"') + "]"))[0];
  }
}
