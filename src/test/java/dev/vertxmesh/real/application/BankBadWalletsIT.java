package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.real.application.Transfers.Transfer;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import ledger.wallets.Wallet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/** One wallet of a bank has a fault, which no other notices. The tests share the JVMs. */
@Tag("full")
@Tag("clients")
@Timeout(600)
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BankBadWalletsIT {

  private Postgres postgres;
  private BankFleet bank;
  private Node caller;
  private long begun;

  @BeforeAll
  void open() throws IOException {
    postgres = Postgres.start();
    bank = new BankFleet("bank-bad", postgres);
    bank.open();
    caller = bank.nodes().get(0);
  }

  @BeforeEach
  void load() {
    begun = System.currentTimeMillis();
    bank.load();
    bank.markLogs();
  }

  @AfterAll
  void close() {
    bank.close();
    postgres.close();
  }

  @Test
  void receiverAlwaysFailsOrHangs() throws IOException {
    Path fault = Files.createFile(bank.fleet.directory.resolve(Wallet.BROKEN));
    for (int count = 0; count < 20; count++) {
      pay("w1", Wallet.FAILS);
    }
    pay("w1", Wallet.HANGS);
    pay("w1", "healthy");

    bank.await(() -> assertThat(valueOf("healthy")).isNotEmpty());
    awaitCause(Wallet.FAILS, "this wallet is frozen");
    awaitCause(Wallet.HANGS, "has not completed");
    assertThat(bank.count(callsTo(Wallet.FAILS))).isEqualTo(20);
    assertThat(valueOf(Wallet.FAILS)).isEmpty();

    Files.delete(fault);
    assertOnlyFailuresOf();
  }

  @Test
  void administratorHoldsTheLockOfARow() {
    pay("locked", "w1");
    Vertx vertx = Vertx.vertx();
    try {
      PgConnection administrator = PgConnection.connect(vertx, postgres.options()).await();
      administrator
          .query("BEGIN; SELECT 1 FROM vertx_mesh_state WHERE id = 'locked' FOR UPDATE")
          .execute()
          .await();

      pay("w1", "locked");
      assertThat(failureOf("/pay/locked/w1")).contains("another transaction has locked its row");
      awaitCause("locked", "another transaction has locked its row");
      assertThat(bank.get(caller, "/cents/locked")).isNotNull();
      bank.awaitTransfers(System.currentTimeMillis());

      administrator.query("COMMIT").execute().await();
    } finally {
      vertx.close().await();
    }
    pay("locked", "w1");
    assertOnlyFailuresOf("locked");
  }

  @Test
  void valueHasANulOrIsTooLarge() {
    pay("writer", "w1");
    List<String> before = valueOf("writer");

    assertThat(failureOf("/memo/writer/0/1")).contains("nothing is stored", "NUL");
    assertThat(failureOf("/memo/writer/120/1100000")).contains("nothing is stored", "bytes");

    assertThat(valueOf("writer")).isEqualTo(before);
    pay("writer", "w1");
    assertOnlyFailuresOf();
  }

  /** PostgreSQL accepts only JSON, but need not get one that suits the class. */
  @Test
  void rowHoldsBadJson() {
    Map<String, String> values =
        Map.of(
            "text", "{\"cents\": \"%s\"}".formatted(Wallet.PRIVATE),
            "array", "[\"%s\"]".formatted(Wallet.PRIVATE),
            "null", "null");
    values.forEach(
        (id, value) -> {
          bank.sql(
              "INSERT INTO vertx_mesh_state VALUES ('bank', '%s', '%s', 1, '%s')"
                  .formatted(Wallet.NAME, id, value));
          pay("w1", id);
          assertThat(failureOf("/pay/" + id + "/w1"))
              .contains("its stored state cannot be read")
              .doesNotContain(Wallet.PRIVATE);
        });

    values.forEach(
        (id, value) -> {
          awaitCause(id, "its stored state cannot be read");
          assertThat(valueOf(id)).containsExactly(value);
        });
    bank.awaitTransfers(System.currentTimeMillis());

    bank.sql("UPDATE vertx_mesh_state SET value = '{}' WHERE id IN ('text', 'array', 'null')");
    assertOnlyFailuresOf("text", "array", "null");
  }

  private void pay(String payer, String payee) {
    bank.get(caller, "/pay/" + payer + "/" + payee);
  }

  private String failureOf(String path) {
    Throwable failure = catchThrowable(() -> bank.call(caller, path).await());
    assertThat(failure).as(path).isNotNull();
    BankFleet.note(failure.getMessage());
    return failure.getMessage();
  }

  private List<String> valueOf(String id) {
    return bank.sql("SELECT value FROM vertx_mesh_state WHERE id = '" + id + "'");
  }

  private static String callsTo(String id) {
    return "vertx_mesh_calls WHERE id = '" + id + "'";
  }

  private void awaitCause(String id, String cause) {
    bank.await(
        () ->
            assertThat(bank.sql("SELECT 'cause: ' || coalesce(cause, '') FROM " + callsTo(id)))
                .isNotEmpty()
                .allSatisfy(one -> assertThat(one).contains(cause).doesNotContain(Wallet.PRIVATE)));
  }

  /** The audit also shows that the calls to a repaired wallet have arrived, each once. */
  private void assertOnlyFailuresOf(String... payers) {
    bank.audit();
    assertThat(bank.transfers.failedSince(begun))
        .extracting(Transfer::payer)
        .containsExactlyInAnyOrder(payers);
    bank.assertShortLogs();
  }
}
