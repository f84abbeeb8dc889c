package dev.vertxmesh.real.application;

import dev.vertxmesh.arbiter.MySql;
import dev.vertxmesh.availability.Postgres;
import dev.vertxmesh.runtime.process.Jdks;
import io.vertx.core.ThreadingModel;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Durable wallets in three JVMs, of which one is killed and another leaves. */
@Tag("clients")
@Timeout(600)
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class BankIT {

  /** The last JVM has room for these in its heap. */
  private static final int WALLETS = 2_000;

  @Test
  void onPostgres() throws IOException {
    try (Postgres postgres = Postgres.start();
        BankFleet bank = new BankFleet("bank", WALLETS, postgres.options(), postgres::sql)) {
      killOneAndTerminateAnother(bank);
    }
  }

  @Test
  @Tag("full")
  void onMariaDb(@TempDir Path directory) throws IOException {
    try (MySql mariaDb = MySql.startMariaDb(directory);
        BankFleet bank = new BankFleet("bank-mariadb", WALLETS, mariaDb.options(), mariaDb::sql)) {
      killOneAndTerminateAnother(bank);
    }
  }

  @Test
  @Tag("full")
  void behindPgBouncer() throws IOException {
    try (Postgres postgres = Postgres.start();
        Postgres.Pooler pooler =
            postgres.startPooler(
                "pool_mode = transaction",
                "default_pool_size = 10",
                "ignore_startup_parameters = extra_float_digits");
        BankFleet bank =
            new BankFleet(
                "bank-pooler", WALLETS, postgres.options().setPort(pooler.port()), postgres::sql)) {
      killOneAndTerminateAnother(bank);
    }
  }

  @Test
  @Tag("full")
  void onVirtualThreads() throws IOException {
    try (Postgres postgres = Postgres.start();
        BankFleet bank = new BankFleet("bank-await", WALLETS, postgres.options(), postgres::sql)) {
      bank.java.set(0, Jdks.java(25).toString());
      bank.fleet.set("threading", ThreadingModel.VIRTUAL_THREAD);
      killOneAndTerminateAnother(bank);
    }
  }

  private static void killOneAndTerminateAnother(BankFleet bank) {
    bank.open();
    bank.assertNoFailureSince(0);

    bank.kill(bank.nodes().get(0));
    bank.awaitSettled();
    long failedOver = System.currentTimeMillis();
    bank.awaitTransfers(failedOver);
    long leaving = System.currentTimeMillis();
    bank.terminate(bank.nodes().get(0));
    bank.awaitTransfers(System.currentTimeMillis());

    bank.audit();
    bank.assertNoFailureSince(leaving);
  }
}
