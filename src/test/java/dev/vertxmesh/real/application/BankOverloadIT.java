package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/** The small heaps of a bank stay bounded under any load, and its transfers continue. */
@Tag("full")
@Tag("clients")
@Timeout(1_500)
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class BankOverloadIT {

  private static final int HEAP_MEGABYTES = 128;
  private static final int LETTER_LENGTH = 10_000;

  private Postgres postgres;
  private BankFleet bank;

  @BeforeEach
  void open() throws IOException {
    postgres = Postgres.start();
    bank = new BankFleet("bank-overload", postgres);
    bank.java.add("-Xmx" + HEAP_MEGABYTES + "m");
    bank.open();
  }

  @AfterEach
  void close() {
    bank.close();
    postgres.close();
  }

  @Test
  void sendersOutrunOneReceiverForAMinute() {
    long until = System.currentTimeMillis() + Duration.ofMinutes(1).toMillis();

    int letters = runInAll("/letters/reader/" + LETTER_LENGTH + "/" + until);

    long backlog = bank.count("vertx_mesh_calls WHERE id = 'reader'");
    BankFleet.note("%s of %s letters wait".formatted(backlog, letters));
    assertThat(backlog * LETTER_LENGTH).as("waiting bytes").isGreaterThan(HEAP_MEGABYTES << 20);
    assertThat(bank.get(bank.nodes().get(0), "/cents/reader")).isNotNull();
    Map<String, JsonObject> rows = bank.audit("vertx_mesh_calls WHERE id <> 'reader'");
    bank.assertNoFailureSince(0);
    assertThat(rows.values().stream().mapToInt(wallet -> wallet.getInteger("posted")).sum())
        .isEqualTo(letters);
    assertThat(
            bank.sql(
                """
                SELECT (value ->> 'read')::int + (SELECT count(*) FROM vertx_mesh_calls)
                FROM vertx_mesh_state WHERE id = 'reader'
                """))
        .as("the letters that were read, or wait")
        .containsExactly("" + letters);
  }

  @Test
  void millionIdsAreOnlyRead() {
    assertThat(runInAll("/look-up/333334")).isGreaterThan(1_000_000);

    assertThat(bank.audit()).hasSize(BankFleet.WALLETS);
    bank.assertNoFailureSince(0);
  }

  /** Watches the heaps while each JVM runs a command, and returns the sum of their answers. */
  private int runInAll(String path) {
    List<Future<Object>> runs = bank.nodes().stream().map(node -> bank.call(node, path)).toList();
    List<Integer> heaps = new ArrayList<>();
    Awaitility.await()
        .atMost(Duration.ofMinutes(20))
        .pollInterval(Duration.ofSeconds(10))
        .pollInSameThread()
        .until(
            () -> {
              bank.nodes().forEach(node -> heaps.add((Integer) bank.get(node, "/heap")));
              BankFleet.note("heaps in percent: " + heaps.subList(heaps.size() - 3, heaps.size()));
              return runs.stream().allMatch(Future::isComplete);
            });
    assertThat(heaps).allMatch(percent -> percent < 75);
    return runs.stream().mapToInt(run -> (Integer) run.await()).sum();
  }
}
