package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.EntityMessages;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ledger.Steps;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Two entities with long queues of casts, in real JVMs with the default settings. A rebalancing
 * moves one of them, and a shutdown the other. Callers keep calling active and sleeping ids.
 */
@Tag("clients")
@Timeout(900)
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
class EntityCastsIT {

  /** A JVM that joins takes the shards at one end. */
  private static final List<String> IDS = List.of(idOf(0), idOf(EntityMessages.SHARDS - 1));

  private Fleet fleet;
  private Database ledger;

  private static String idOf(int shard) {
    return Stream.iterate(0, index -> index + 1)
        .map(index -> "queue-" + index)
        .filter(id -> EntityMessages.shardOf(id) == shard)
        .findFirst()
        .orElseThrow();
  }

  @BeforeEach
  void createLedger() throws IOException {
    fleet = new Fleet("casts", 2, 0).set("default-timeouts", true);
    ledger = new Database(fleet.here());
    ledger.server.sql(Steps.SCHEMA);
    fleet.set("database", ledger.uri());
  }

  @AfterEach
  void close() {
    fleet.close();
    ledger.close();
  }

  @Test
  void queuedCastsMoveWithTheirEntities() {
    castThroughMoves(500, 400, 0);
  }

  @Test
  @Tag("full")
  void tenThousandCastsOfTwentyMillisecondsAreHandledOnceAndInOrder() {
    castThroughMoves(10_000, 20, 20);
  }

  private void castThroughMoves(int count, int millis, int millisAfterwards) {
    sql("INSERT INTO pace VALUES (" + millis + ")");
    Node first = start("a");
    IDS.forEach(id -> execute(first, "cast " + id + " " + count));
    execute(first, "load");

    Node second = start("b");
    execute(second, "load");
    String moved = "SELECT DISTINCT id FROM steps WHERE node = 'b'";
    fleet.await(() -> assertThat(sql(moved)).as("rebalanced").hasSize(1));
    execute(first, "unload");
    fleet.terminate(List.of(first));
    fleet.await(() -> assertThat(sql(moved)).hasSameElementsAs(IDS));

    sql("UPDATE pace SET millis = " + millisAfterwards);
    Awaitility.await()
        .atMost(Duration.ofMinutes(10))
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> sql("SELECT id FROM steps WHERE step = " + (count - 1)).size() >= IDS.size());
    execute(second, "unload");
    fleet.terminate(List.of(second));

    for (String id : IDS) {
      assertThat(sql("SELECT step FROM steps WHERE id = '" + id + "' ORDER BY position"))
          .isEqualTo(IntStream.range(0, count).mapToObj(Integer::toString).toList());
    }
    assertThat(sql("SELECT DISTINCT id FROM steps WHERE node = 'a'")).hasSameElementsAs(IDS);
    assertThat(first.output() + second.output()).doesNotContain(Steps.FAILED, "dropped");
  }

  /** Returns once the JVM has its share of the shards. */
  private Node start(String name) {
    String[] program = {"-cp", System.getProperty("java.class.path"), Steps.class.getName()};
    Node node = fleet.expect(fleet.run(name, fleet.nextMachine(), Fleet.java(), program));
    execute(node, "ready");
    return node;
  }

  private void execute(Node node, String command) {
    node.send(command);
    fleet.await(() -> assertThat(node.output()).contains("done " + command + "\n"));
  }

  private List<String> sql(String query) {
    return ledger.server.sql(query).lines().toList();
  }
}
