package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ledger.BackEnd;
import ledger.Entry;
import ledger.Entry.Kind;
import ledger.FrontEnd;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A front end calls a singleton, spread verticles and keys by name, in JVMs of their own. */
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class FrontEndIT {

  private static final int RANKS = 4;

  /** One for the singleton, and one for each key of the other two names. */
  private static final int STREAMS = 9;

  @AutoClose private Fleet fleet;

  private void createFleet(String name, boolean arbiter) throws IOException {
    fleet = new Fleet(name, 5, RANKS);
    if (arbiter) {
      fleet.withArbiter();
    }
  }

  @Test
  void sameProxiesOutliveABackEndThatVotes() throws IOException {
    outliveTheBackEnd(false);
  }

  @Test
  @Tag("full")
  void sameProxiesOutliveABackEndWithAnArbiter() throws IOException {
    outliveTheBackEnd(true);
  }

  private void outliveTheBackEnd(boolean arbiter) throws IOException {
    createFleet("front-end", arbiter);
    Node front = startFrontEnd("front");
    Node first = startBackEnd("first", Release.current());
    awaitAnswers(front);
    assertThat(execute(front, "call biling k0"))
        .isEqualTo(
            "UNREACHABLE -1 unprocessed: no JVM runs a verticle called 'biling'; there are:"
                + " billing, devices, feeds");
    assertThat(execute(front, "call devices k9")).startsWith("REFUSED 404 unprocessed");

    withdrawAndDeclare(first, front);

    fleet.terminate(List.of(first));
    assertThat(execute(front, "call billing k0"))
        .startsWith("UNREACHABLE -1 unprocessed")
        .endsWith("this JVM can reach no verticle");
    startBackEnd("second", Release.current());
    awaitAnswers(front);

    assertEachCallWasServedOnceAndInOrder(front);
  }

  @Test
  @Tag("full")
  void floodOfCallsToAMissingNameIsRefusedAndHarmsNoOther() throws IOException {
    createFleet("front-end-flood", false);
    Node front = startFrontEnd("front");
    startBackEnd("first", Release.current());
    awaitAnswers(front);

    JsonObject flood = new JsonObject(execute(front, "flood"));

    assertThat(flood.getInteger("BUSY")).isPositive();
    assertThat(flood.getInteger("BUSY") + flood.getInteger("UNREACHABLE"))
        .isEqualTo(FrontEnd.FLOOD);
    // Ten a second, and those of the periodic tasks of any member.
    assertThat(flood.getLong("listings")).isBetween(1L, flood.getLong("millis") / 100 + 10);
    assertEachCallWasServedOnceAndInOrder(front);
  }

  @Tag("full")
  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void sameProxiesOutliveABackEndThatIsKilled(boolean arbiter) throws IOException {
    createFleet("front-end-crash", arbiter);
    if (!arbiter) {
      // The front end keeps the records of the dead voters, which might only be unreachable.
      fleet.withNodeList();
    }
    Node front = startFrontEnd("front");
    fleet.delete(front);
    Node first = startBackEnd("first", Release.current());
    awaitAnswers(front);

    fleet.execute(front, "hang");
    awaitAnswers(front);
    fleet.kill(first);
    fleet.delete(first);
    fleet.await(
        () ->
            assertThat(execute(front, "call biling k0"))
                .endsWith("this JVM can reach no verticle"));
    int killed = fleet.audit.mark();
    startBackEnd("second", Release.current());
    awaitAnswers(front);
    fleet.unload(front);

    assertThat(fleet.audit.since(0, Kind.FAILED))
        .as("only calls that were under way may fail")
        .allSatisfy(failure -> assertThat(failure.text()).contains("uncertain"));
    assertThat(fleet.audit.since(0, "hang", Kind.FAILED))
        .singleElement()
        .matches(failure -> failure.text().startsWith("RANK_DOWN"));
    assertThat(fleet.audit.since(killed, Kind.ANSWERED)).isNotEmpty();
    assertServedOnceAndInOrder(front);
  }

  @Tag("full")
  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void backEndMayRunThePreviousRelease(boolean arbiter) throws IOException {
    Release previous = Release.previous();
    createFleet("front-end-upgrade", arbiter);
    Node front = startFrontEnd("front");
    Node old = startBackEnd("old", previous);
    awaitAnswers(front);
    assertThat(fleet.audit.since(0, old, "declare", Kind.DONE).get(0).text())
        .endsWith(previous.jar().toString());
    assertThat(execute(front, "call devices k9")).startsWith("REFUSED 404 unprocessed");
    withdrawAndDeclare(old, front);

    Node current = startBackEnd("current", Release.current());
    awaitShares(old, current);
    awaitAnswers(front);
    fleet.terminate(List.of(old));
    awaitAnswers(front);

    assertEachCallWasServedOnceAndInOrder(front);
  }

  @Tag("full")
  @ParameterizedTest(name = "with an arbiter: {0}")
  @ValueSource(booleans = {false, true})
  void frontEndsThatAreScaledFrozenOrKilledMoveNothing(boolean arbiter) throws IOException {
    createFleet("front-end-faults", arbiter);
    fleet.set("default-timeouts", true);
    // The first JVM is the master of Hazelcast.
    Node faulty = startFrontEnd("faulty");
    Node first = startBackEnd("first", Release.current());
    awaitAnswers(faulty);
    Node second = startBackEnd("second", Release.current());
    awaitShares(first, second);
    int settled = fleet.audit.mark();

    Node healthy = startFrontEnd("healthy");
    awaitAnswers(healthy);
    fleet.freeze(faulty);
    // These calls take 25 s, which is longer than the back end's quorum timeout.
    int frozen = fleet.audit.mark();
    fleet.await(
        () ->
            assertThat(fleet.audit.since(frozen, healthy, "billing", Kind.ANSWERED).size())
                .isGreaterThan(250));
    faulty.signal("CONT");
    awaitAnswers(faulty);
    fleet.kill(faulty);
    Node third = startFrontEnd("third");
    awaitAnswers(third);
    fleet.terminate(List.of(third));
    awaitAnswers(healthy);

    assertEachCallWasServedOnceAndInOrder(healthy);
    assertThat(fleet.audit.since(settled, Kind.STARTED, Kind.STOPPED, Kind.UNHEALTHY)).isEmpty();
  }

  /** It gets the address of the arbiter like any JVM of the fleet, and ignores it. */
  private Node startFrontEnd(String name) {
    Node front = run(name, FrontEnd.class, Release.current());
    fleet.load(front);
    return front;
  }

  private Node startBackEnd(String name, Release release) {
    Node back = fleet.expect(run(name, BackEnd.class, release));
    fleet.awaitEntry(0, back, "declare", Kind.DONE);
    return back;
  }

  private Node run(String name, Class<?> main, Release release) {
    return fleet.run(
        name, fleet.nextMachine(), Fleet.java(), "-cp", release.classPath(), main.getName());
  }

  private String execute(Node node, String command) {
    int mark = fleet.audit.mark();
    fleet.execute(node, command);
    return fleet.audit.since(mark, node, command, Kind.DONE).get(0).text();
  }

  private void withdrawAndDeclare(Node back, Node front) {
    fleet.execute(back, "withdraw");
    fleet.execute(back, "declare");
    awaitAnswers(front);
  }

  /** Waits until each name and key has answered this front end once more. */
  private void awaitAnswers(Node front) {
    int mark = fleet.audit.mark();
    fleet.await(() -> assertThat(numbers(mark, front, Kind.ANSWERED)).hasSize(STREAMS));
  }

  /** Waits until both JVMs are ready, and each runs half of the ranks and keys. */
  private void awaitShares(Node one, Node other) {
    fleet.await(
        () -> {
          List<Entry> changes = fleet.audit.since(0, Kind.STARTED, Kind.STOPPED);
          for (String name : List.of("feeds", "devices")) {
            for (Node node : List.of(one, other)) {
              List<Kind> kinds =
                  changes.stream()
                      .filter(entry -> entry.subject().equals(name))
                      .filter(entry -> entry.node().equals(node.name()))
                      .map(Entry::kind)
                      .toList();
              assertThat(2 * Collections.frequency(kinds, Kind.STARTED) - kinds.size())
                  .as("the running ranks of %s on %s", name, node.name())
                  .isEqualTo(RANKS / 2);
              assertThat(fleet.audit.problem(node, "readiness")).isEmpty();
            }
          }
        });
  }

  private void assertEachCallWasServedOnceAndInOrder(Node front) {
    fleet.unload(front);
    assertThat(fleet.audit.since(0, Kind.FAILED))
        .filteredOn(failure -> failure.node().equals(front.name()))
        .isEmpty();
    assertServedOnceAndInOrder(front);
    numbers(0, front, Kind.WORKED)
        .forEach(
            (stream, served) ->
                assertThat(served).as(stream).startsWith(1).endsWith(served.size()));
  }

  private void assertServedOnceAndInOrder(Node front) {
    Map<String, List<Integer>> answered = numbers(0, front, Kind.ANSWERED);
    assertThat(numbers(0, front, Kind.WORKED))
        .hasSize(STREAMS)
        .allSatisfy(
            (stream, served) -> {
              Set<Integer> distinct = Set.copyOf(served);
              assertThat(served).as(stream).isSorted().hasSameSizeAs(distinct);
              assertThat(distinct).as(stream).containsAll(answered.get(stream));
            });
  }

  /** The numbers of a front end's calls in the order of the ledger, by their name and key. */
  private Map<String, List<Integer>> numbers(int mark, Node front, Kind kind) {
    return fleet.audit.since(mark, kind).stream()
        .filter(entry -> entry.text().startsWith(front.name() + "/"))
        .map(entry -> entry.text().split(" ", -1))
        .collect(groupingBy(call -> call[0], mapping(call -> Integer.valueOf(call[1]), toList())));
  }
}
