package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import ledger.Entry.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** The arbiter's primary crashes, and a streaming replica that lags is promoted. */
@Tag("full")
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class ArbiterReplicaIT {

  private static final String VERSION = "SELECT version FROM vertx_mesh_arbiter";

  /** After 18 s without a renewal, a JVM's entry has expired. */
  private static final Duration BEYOND_EXPIRY = Duration.ofSeconds(20);

  @Test
  void aStandbyThatHasReadTheReplicaWaitsForTheHolder() throws IOException {
    try (Fleet fleet = new Fleet("replica-read", 2, 2)) {
      Database database = fleet.withArbiter().withoutHazelcast().database();
      Node holder = startHolder(fleet);
      Node standby = startStandby(fleet);
      try (Postgres replica = database.server.startReplica()) {
        replica.stopReplication();
        database.route(standby, replica.options().getPort());
        restartSingleton(fleet, holder);
        letPass(BEYOND_EXPIRY);

        failOver(database, replica);

        assertTakesOverUnaided(fleet, standby, holder, replica);
      }
    }
  }

  @Test
  void aStandbyWaitsForARenewalThatWasLostWithThePrimary() throws IOException {
    try (Fleet fleet = new Fleet("replica-lost", 2, 2)) {
      Database database = fleet.withArbiter().withoutHazelcast().database();
      Node holder = startHolder(fleet);
      Node standby = startStandby(fleet);
      try (Postgres replica = database.server.startReplica()) {
        database.cutOff(holder);
        letPass(Duration.ofSeconds(9));
        replica.stopReplication();
        String replicated = replica.sql(VERSION);
        database.route(standby, replica.options().getPort());
        database.route(holder, database.server.options().getPort());
        fleet.await(() -> assertThat(database.server.sql(VERSION)).isNotEqualTo(replicated));
        restartSingleton(fleet, holder);

        failOver(database, replica);

        assertTakesOverUnaided(fleet, standby, holder, replica);
      }
    }
  }

  @Test
  void aClusterReturnsAfterOneOfItsJvmsHasReadTheReplica() throws IOException {
    try (Fleet fleet = new Fleet("replica-cluster", 2, 2)) {
      Database database = fleet.withArbiter().database();
      fleet.start("a");
      fleet.start("b");
      Node holder = fleet.awaitSettled();
      Node reader =
          fleet.nodes().stream().filter(node -> !node.equals(holder)).findAny().orElseThrow();
      try (Postgres replica = database.server.startReplica()) {
        replica.stopReplication();
        database.route(reader, replica.options().getPort());
        letPass(BEYOND_EXPIRY);
        fleet.exclude(reader);
        fleet.awaitSettled();

        failOver(database, replica);
        // The other JVM learns the new address later.
        letPass(Duration.ofSeconds(5));
        fleet.nodes().forEach(node -> database.route(node, replica.options().getPort()));

        // Whatever relies on the old primary has stopped by then.
        letPass(BEYOND_EXPIRY);
        fleet.expect(reader);
        fleet.awaitSettled();
        fleet.assertNeverTwo();
      }
    }
  }

  private static Node startHolder(Fleet fleet) {
    fleet.start("holder");
    return fleet.awaitSettled();
  }

  private static Node startStandby(Fleet fleet) {
    Node standby = fleet.launch("standby");
    fleet.load(standby);
    fleet.awaitStandby(standby);
    return standby;
  }

  /** Makes the holder use a token after the replica's last write. */
  private static void restartSingleton(Fleet fleet, Node holder) {
    int mark = fleet.audit.mark();
    holder.send("throw billing");
    fleet.awaitEntry(mark, holder, "billing", Kind.STARTED);
  }

  private static void failOver(Database database, Postgres replica) {
    assertThat(replica.sql(VERSION)).as("the lag").isNotEqualTo(database.server.sql(VERSION));
    database.server.crash();
    replica.promote();
  }

  /** The holder reaches the new primary only after the takeover, and is then a standby. */
  private static void assertTakesOverUnaided(
      Fleet fleet, Node standby, Node holder, Postgres primary) {
    fleet.exclude(holder);
    assertThat(fleet.awaitSettled()).isEqualTo(standby);
    fleet.database().route(holder, primary.options().getPort());
    fleet.awaitStandby(holder);
    fleet.assertNeverTwo();
  }

  private static void letPass(Duration time) {
    new CompletableFuture<String>()
        .completeOnTimeout("", time.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }
}
