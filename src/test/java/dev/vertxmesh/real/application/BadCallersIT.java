package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import ledger.BadCallers;
import ledger.Entry.Kind;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Bad input costs the good callers of two JVMs nothing, with the default settings. */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class BadCallersIT {

  private static Fleet fleet;

  @BeforeAll
  static void start() throws IOException {
    fleet = new Fleet("bad-callers", 2, 0).set("default-timeouts", true);
    fleet.insecure();
    for (String name : List.of("a", "b")) {
      Node node =
          fleet.run(
              name,
              fleet.nextMachine(),
              Fleet.java(),
              "-cp",
              System.getProperty("java.class.path"),
              BadCallers.class.getName());
      fleet.execute(fleet.expect(node), "start");
    }
  }

  @AfterAll
  static void close() {
    fleet.close();
  }

  @ParameterizedTest
  @CsvSource({"asks, typed", "casts, singleton-plain", "asks, key", "casts, entity"})
  void goodCallsFollowSomeBadOnes(String how, String name) {
    assertAnswered(last(), how + " " + name + " 100", BadCallers.GOOD_CALLS);
  }

  @Test
  void goodCallsAreAnsweredAmongBadOnes() {
    assertAnswered(last(), "steady singleton 100", 100);
  }

  /** All restarts must fit into the default timeout of the good calls. */
  @ParameterizedTest
  @MethodSource("names")
  @Tag("timed")
  void goodCallsFollowThousandsOfBadOnes(String name) {
    assertAnswered(last(), "asks " + name + " 5000", BadCallers.GOOD_CALLS);
    assertAnswered(fleet.nodes().get(0), "casts " + name + " 5000", BadCallers.GOOD_CALLS);
  }

  @ParameterizedTest
  @MethodSource("names")
  @Tag("timed")
  void goodCallsAreAnsweredAmongAHundredBadOnesASecond(String name) {
    assertAnswered(last(), "steady " + name + " 1000", 1_000);
  }

  private static List<String> names() {
    return List.of(
        "singleton",
        "typed",
        "singleton-plain",
        "spread",
        "spread-plain",
        "key",
        "entity",
        "supervised",
        "supervised-plain",
        "deployed-plain");
  }

  private static Node last() {
    return fleet.nodes().get(1);
  }

  private static int logSize() {
    return fleet.nodes().stream().mapToInt(node -> node.output().length()).sum();
  }

  private static void assertAnswered(Node caller, String command, int goodCalls) {
    int mark = fleet.audit.mark();
    int logged = logSize();
    fleet.execute(caller, command);
    String text = fleet.audit.since(mark, caller, command, Kind.DONE).get(0).text();
    JsonObject result = new JsonObject(text);

    assertThat(result.getInteger("answered")).as("%s: %s", command, text).isEqualTo(goodCalls);
    assertThat(result.getJsonArray("idleFailures")).as(command).isEmpty();
    assertThat(result.getInteger("idleEvents")).as("the events of the idle name").isZero();
    assertThat(result.getInteger("events")).as("the events of %s", command).isLessThan(1_000);
    assertThat(logSize() - logged).as("the log of %s", command).isLessThan(100_000);
  }
}
