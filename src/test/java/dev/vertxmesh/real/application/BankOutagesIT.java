package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.real.application.Transfers.Transfer;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import ledger.wallets.Teller.Outcome;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/** The database of a bank fails in several ways. The tests share its JVMs. */
@Tag("full")
@Tag("clients")
@Timeout(600)
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BankOutagesIT {

  private static final Duration OUTAGE = Duration.ofSeconds(30);

  private Postgres postgres;
  private BankFleet bank;
  private long begun;

  @BeforeAll
  void open() throws IOException {
    postgres = Postgres.start();
    bank = new BankFleet("bank-outages", postgres);
    bank.open();
  }

  @BeforeEach
  void load() {
    bank.load();
    bank.markLogs();
    begun = System.currentTimeMillis();
  }

  @AfterAll
  void close() {
    bank.close();
    postgres.close();
  }

  @Test
  void databaseCrashesAndRestarts() {
    BankFleet.note("the database restarts");
    postgres.restart();

    assertRecovery(BankFleet.RECOVERY);
  }

  /** The JVMs keep their quorum, and each wallet fails to store a transfer. */
  @Test
  void storeClosesItsConnections() throws InterruptedException {
    BankFleet.note("the store is away");
    bank.store.setAway(true);
    Future<?> sweep = bank.call(bank.nodes().get(0), "/sweep");
    Thread.sleep(OUTAGE.toMillis());
    bank.await(() -> assertThat(sweep.succeeded()).isTrue());
    bank.store.setAway(false);

    assertRecovery(BankFleet.RECOVERY);
    assertThat(bank.transfers.failedSince(begun)).hasSizeGreaterThan(BankFleet.WALLETS);
  }

  @Test
  void storeIsSilent() throws InterruptedException {
    dropPackets(List.of(bank.store));

    assertRecovery(BankFleet.RECOVERY);
  }

  /** The JVMs also lose their quorum, and stop all shards. */
  @Test
  void wholeDatabaseIsSilent() throws InterruptedException {
    dropPackets(List.of(bank.store, bank.arbiter));

    assertRecovery(BankFleet.RECOVERY);
  }

  private void dropPackets(List<Relay> ways) throws InterruptedException {
    BankFleet.note("the packets of %s ways to the database are dropped".formatted(ways.size()));
    ways.forEach(way -> bank.nodes().forEach(node -> node.machine().blockPort(way.port())));
    Thread.sleep(OUTAGE.toMillis());
    bank.nodes().forEach(node -> node.machine().unblock());
  }

  @Test
  void commitsSucceedButTheirAnswersAreLost() {
    BankFleet.note("answers to commits are lost");
    bank.store.loseAnswers(30, true);
    bank.await(() -> assertThat(bank.store.answersToLose()).isNotPositive());
    bank.store.loseAnswers(6, false);
    bank.await(() -> assertThat(bank.store.answersToLose()).isNotPositive());

    Map<String, JsonObject> rows = assertRecovery(BankFleet.RECOVERY);
    List<Transfer> failed = bank.transfers.failedSince(begun);
    assertThat(failed)
        .anyMatch(one -> one.outcome() == Outcome.UNCERTAIN && one.timesPaid(rows) == 1);
  }

  private Map<String, JsonObject> assertRecovery(Duration limit) {
    Map<String, Duration> recovery = bank.awaitRecovery(System.currentTimeMillis());
    Map<String, JsonObject> rows = bank.audit();
    assertThat(recovery.values()).allSatisfy(time -> assertThat(time).isLessThan(limit));
    bank.assertShortLogs();
    return rows;
  }
}
