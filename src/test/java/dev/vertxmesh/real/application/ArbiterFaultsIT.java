package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.real.Lan;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import ledger.Application;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** With PostgreSQL as the arbiter of a Hazelcast cluster, any survivor carries on unaided. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class ArbiterFaultsIT {

  private static final String TABLE = "vertx_mesh_arbiter";

  private static Fleet fleet(String name, int machines) throws IOException {
    return new Fleet(name, machines, 5).withQuorumTimeout(Duration.ofSeconds(8));
  }

  @Test
  void oneOrTwoReplicasSurviveTheLossOfAnyNumber() throws IOException {
    try (Fleet fleet = fleet("arbiter-pair", 2)) {
      fleet.withArbiter().withClockOffset(Duration.ofHours(1)).start("a");
      fleet.awaitSettled();
      fleet.withClockOffset(Duration.ZERO).start("b");
      freeze(fleet, List.of(fleet.awaitSettled()));
      cutOff(fleet, List.of(fleet.awaitSettled()));

      fleet.kill(fleet.awaitSettled());
      Node last = fleet.awaitSettled();
      fleet.kill(last);
      fleet.withClockOffset(Duration.ofHours(-1)).launch("c", last.machine());
      fleet.load();
      fleet.awaitSettled();
      fleet.assertNeverTwo();
    }
  }

  @Test
  void oneOfThreeReplicasIsEnough() throws IOException {
    try (Fleet fleet = fleet("arbiter-three", 3)) {
      fleet.withArbiter().start("a", "b", "c");
      freeze(fleet, allButOne(fleet));
      cutOff(fleet, allButOne(fleet));
      allButOne(fleet).forEach(fleet::kill);
      fleet.awaitSettled();
      fleet.assertNeverTwo();
    }
  }

  @Test
  void oneOfFiveReplicasIsEnough() throws IOException {
    try (Fleet fleet = fleet("arbiter-five", 5)) {
      fleet.withArbiter().start("a", "b", "c", "d", "e");
      List<Node> lost = allButOne(fleet);
      lost.subList(0, 2).forEach(fleet::kill);
      fleet.freeze(lost.get(2));
      cutOff(fleet, List.of(lost.get(3)));
      fleet.thaw(lost.get(2));
      fleet.awaitSettled();
      fleet.assertNeverTwo();
    }
  }

  @Test
  void ofJvmsThatStartApartOneIsActive() throws IOException {
    try (Fleet fleet = fleet("arbiter-apart", 2)) {
      Lan.Machine left = fleet.nextMachine();
      Lan.Machine right = fleet.nextMachine();
      // The first start with a record waits for all listed members.
      fleet.withArbiter().launch("first", left);
      fleet.load();
      fleet.terminate(List.of(fleet.awaitSettled()));
      int mark = fleet.audit.mark();
      left.block(right.address(), "reject with tcp reset");
      fleet.launch("a", left);
      fleet.launch("b", right);
      fleet.nodes().forEach(fleet::load);
      fleet.await(() -> assertThat(fleet.audit.placement(mark, "billing")).isNotEmpty());
      Node standby =
          fleet.nodes().get(fleet.audit.placement(mark, "billing").containsValue("a") ? 1 : 0);
      fleet.awaitStandby(standby);
      fleet.exclude(standby);

      Node active = fleet.awaitSettled();
      fleet.freeze(active);
      fleet.expect(standby);
      fleet.awaitSettled();
      fleet.thaw(active);
      fleet.awaitStandby(active);

      // Both clusters now have a mesh of each name.
      left.unblock();
      fleet.awaitSettled();
      fleet.assertNeverTwo();
    }
  }

  @Test
  void shortOutageStopsNothingAndALongOneOnlyTheRanks() throws IOException {
    try (Fleet fleet = new Fleet("arbiter-away", 2, 4)) {
      fleet.withArbiter().start("a", "b");
      fleet.nodes().forEach(node -> fleet.execute(node, "serve"));
      fleet.awaitSettled();

      int mark = fleet.audit.mark();
      outage(fleet, 5);
      requestPages(fleet, 15);
      assertThat(fleet.audit.since(mark, Kind.STARTED, Kind.STOPPED, Kind.FAILED)).isEmpty();

      outage(fleet, 60);
      assertThat(fleet.audit.since(mark, "billing", Kind.STOPPED)).hasSize(1);
      fleet.awaitSettled();
      fleet.nodes().forEach(node -> fleet.audit.assertSupervisedUndisturbed(mark, node));
      assertThat(fleet.audit.since(mark, "liveness", Kind.UNHEALTHY)).isEmpty();
      fleet.assertNeverTwo();
    }
  }

  @Test
  void ranksSurviveARecordThatIsReadOnlyDeletedOrRestored() throws IOException {
    try (Fleet fleet = fleet("arbiter-record", 2)) {
      Database database = fleet.withArbiter().database();
      fleet.withClockOffset(Duration.ofHours(1)).start("a");
      Node first = fleet.awaitSettled();
      database.server.sql("CREATE TABLE backup AS TABLE " + TABLE);
      fleet.withClockOffset(Duration.ZERO).start("b");
      fleet.nodes().forEach(node -> fleet.execute(node, "serve"));
      Node holder = fleet.awaitSettled();

      int mark = fleet.audit.mark();
      database.setReadOnly(true);
      fleet.awaitEntry(mark, holder, "billing", Kind.STOPPED);
      requestPages(fleet, 2);
      database.setReadOnly(false);
      fleet.awaitSettled();

      database.server.sql("DELETE FROM " + TABLE);
      requestPages(fleet, 10);
      fleet.awaitSettled();

      // The backup lists only the JVM that is killed, and has a lower ceiling.
      fleet.kill(first);
      database.server.sql(
          "BEGIN; LOCK %1$s; DELETE FROM %1$s; INSERT INTO %1$s TABLE backup; COMMIT"
              .formatted(TABLE));
      requestPages(fleet, 10);
      fleet.audit.assertSupervisedUndisturbed(mark, fleet.awaitSettled());
      fleet.assertNeverTwo();
    }
  }

  @Test
  void votersAreRolledToAnArbiterAndBack() throws IOException {
    rollToAnArbiterAndBack("a", "b");
  }

  @Test
  void oneVoterIsRolledToAnArbiterAndBack() throws IOException {
    rollToAnArbiterAndBack("a");
  }

  private static void rollToAnArbiterAndBack(String... names) throws IOException {
    try (Fleet fleet = new Fleet("arbiter-roll", names.length + 1, 4)) {
      fleet.withoutArbiter().start(names);
      fleet.awaitSettled();
      Lan.Machine spare = roll(fleet.withArbiter(), fleet.nextMachine());
      roll(fleet.withoutArbiter(), spare);
      fleet.assertNothingLost();
    }
  }

  /** Replaces each JVM in turn, and returns the machine that is then spare. */
  private static Lan.Machine roll(Fleet fleet, Lan.Machine firstSpare) {
    Lan.Machine spare = firstSpare;
    for (Node old : fleet.nodes()) {
      fleet.launch(old.name() + "-next", spare);
      fleet.load();
      fleet.terminate(List.of(old));
      assertThat(old.output()).doesNotContain("; known here: ");
      fleet.awaitSettled();
      spare = old.machine();
    }
    return spare;
  }

  /** All JVMs but the youngest of those that do not run the singleton. */
  private static List<Node> allButOne(Fleet fleet) {
    Node holder = fleet.awaitSettled();
    List<Node> others = fleet.nodes().stream().filter(node -> !node.equals(holder)).toList();
    return fleet.nodes().stream()
        .filter(node -> !node.equals(others.get(others.size() - 1)))
        .toList();
  }

  /** Freezes JVMs until the others have taken over. */
  private static void freeze(Fleet fleet, List<Node> nodes) {
    nodes.forEach(fleet::freeze);
    fleet.awaitSettled();
    nodes.forEach(fleet::thaw);
  }

  /** Unplugs JVMs until the others have taken over. */
  private static void cutOff(Fleet fleet, List<Node> nodes) {
    nodes.forEach(node -> node.machine().unplug());
    nodes.forEach(fleet::exclude);
    fleet.awaitSettled();
    nodes.forEach(node -> fleet.expect(node).machine().plug());
  }

  private static void outage(Fleet fleet, int seconds) throws IOException {
    fleet.nodes().forEach(node -> node.machine().blockPort(fleet.database().port()));
    requestPages(fleet, seconds);
    fleet.nodes().forEach(node -> node.machine().unblock());
  }

  /** Requires each JVM to answer every HTTP request for that long. */
  private static void requestPages(Fleet fleet, int seconds) throws IOException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (System.nanoTime() < end) {
      for (Node node : fleet.nodes()) {
        URLConnection request =
            URI.create("http://" + node.machine().address() + ":" + Application.HTTP_PORT)
                .toURL()
                .openConnection(Proxy.NO_PROXY);
        request.setReadTimeout(10_000);
        try (InputStream page = request.getInputStream()) {
          assertThat(page).hasContent(node.name());
        }
      }
      new CompletableFuture<String>().completeOnTimeout("", 200, TimeUnit.MILLISECONDS).join();
    }
  }
}
