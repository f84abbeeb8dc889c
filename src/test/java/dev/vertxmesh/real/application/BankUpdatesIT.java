package dev.vertxmesh.real.application;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.real.application.Transfers.Transfer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/** Planned changes of a bank fail no transfer, and lose no field of a wallet. */
@Tag("full")
@Tag("clients")
@Timeout(1_200)
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class BankUpdatesIT {

  @Test
  void rollingUpdateWithANewFieldItsRollbackAndAScaling() throws IOException {
    try (Postgres postgres = Postgres.start();
        BankFleet bank = new BankFleet("bank-updates", postgres)) {
      bank.open();

      roll(bank, 2, "-updated");
      roll(bank, 1, "-back");
      bank.start("d", "e");
      bank.load();
      bank.nodes().subList(0, 3).forEach(bank::terminate);
      bank.awaitTransfers(System.currentTimeMillis());

      Map<String, JsonObject> rows = bank.audit();
      bank.assertNoFailureSince(0);
      Map<String, Long> counted =
          bank.transfers.since(0).stream()
              .filter(transfer -> transfer.answer().equals("2"))
              .collect(groupingBy(Transfer::payer, counting()));
      assertThat(counted).hasSize(BankFleet.WALLETS);
      assertThat(counted.keySet())
          .as("the wallets that have lost the field of version 2")
          .filteredOn(id -> !counted.get(id).equals(rows.get(id).getLong("payments")))
          .isEmpty();
    }
  }

  /** Replaces each JVM, and then has that version write each wallet. */
  private static void roll(BankFleet bank, int version, String suffix) {
    bank.fleet.set("version", version);
    for (Node old : bank.nodes()) {
      bank.join(old.name().charAt(0) + suffix);
      bank.terminate(old);
    }
    bank.awaitSettled();
    bank.get(bank.nodes().get(0), "/sweep");
  }
}
