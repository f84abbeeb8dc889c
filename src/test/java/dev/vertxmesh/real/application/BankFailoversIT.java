package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/** The JVMs of a bank fail in several ways. The tests share them, and the last ones kill them. */
@Tag("full")
@Tag("clients")
@Timeout(600)
@EnabledIf("dev.vertxmesh.real.Lan#hasFirewall")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class BankFailoversIT {

  private static final Duration ALARM_DELAY = Duration.ofSeconds(30);

  private Postgres postgres;
  private BankFleet bank;

  @BeforeAll
  void open() throws IOException {
    postgres = Postgres.start();
    bank = new BankFleet("bank-failovers", postgres);
    bank.open();
  }

  @BeforeEach
  void load() {
    bank.load();
    bank.markLogs();
  }

  @AfterAll
  void close() {
    bank.close();
    postgres.close();
  }

  @Test
  @Order(1)
  void jvmFreezes() {
    Node frozen = bank.nodes().get(1);
    BankFleet.note(frozen.name() + " freezes");
    bank.fleet.freeze(frozen);
    awaitFailover();

    bank.fleet.thaw(frozen);
    assertRecovery();
  }

  /** It still reaches the database. */
  @Test
  @Order(2)
  void jvmIsPartitioned() {
    Node apart = bank.nodes().get(1);
    BankFleet.note(apart.name() + " is partitioned");
    bank.fleet.exclude(apart);
    bank.nodes().forEach(node -> apart.machine().block(node.machine().address(), "drop"));
    awaitFailover();

    apart.machine().unblock();
    bank.fleet.expect(apart);
    assertRecovery();
  }

  @Test
  @Order(3)
  void oldestJvmIsKilled() {
    BankFleet.note("the oldest JVM is killed");
    bank.kill(bank.nodes().get(0));
    awaitFailover();

    bank.join("d");
    assertRecovery();
  }

  private void awaitFailover() {
    bank.awaitSettled();
    bank.awaitTransfers(System.currentTimeMillis());
  }

  private void assertRecovery() {
    Map<String, Duration> recovery = bank.awaitRecovery(System.currentTimeMillis());
    bank.awaitSettled();
    bank.audit();
    assertThat(recovery.values())
        .allSatisfy(time -> assertThat(time).isLessThan(BankFleet.RECOVERY));
    bank.assertShortLogs();
  }

  @Test
  @Order(4)
  void allJvmsAreKilledAndRemindersBecomeDue() {
    long due = System.currentTimeMillis() + ALARM_DELAY.toMillis();
    bank.get(bank.nodes().get(0), "/alarms/" + due);
    List<Node> all = bank.nodes();
    all.forEach(node -> node.signal("KILL"));
    all.forEach(bank::kill);
    assertThat(bank.count("vertx_mesh_calls WHERE label = 'alarm'")).isEqualTo(BankFleet.WALLETS);
    bank.await(() -> assertThat(System.currentTimeMillis()).isGreaterThan(due));

    List.of("e", "f", "g").forEach(name -> bank.fleet.expect(bank.launch(name)));
    BankFleet.note("new JVMs start");
    bank.await(() -> assertThat(bank.count("vertx_mesh_calls")).isZero());
    BankFleet.note("all reminders have run");

    bank.awaitSettled();
    assertThat(bank.audit().values())
        .filteredOn(wallet -> wallet.getInteger("rings") != 1)
        .isEmpty();
  }
}
