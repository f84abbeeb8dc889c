package dev.vertxmesh.real.application;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.availability.Postgres;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import ledger.wallets.Branch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/** A JVM whose store is of no use is refused at its start, and the bank does not notice. */
@Tag("full")
@Tag("clients")
@Timeout(600)
@EnabledIf("dev.vertxmesh.real.Lan#isPermitted")
class BankStartsIT {

  private static final String OTHER_STORE = "another JVM keeps 'wallets' in another store";

  private final String password = UUID.randomUUID().toString();
  private Postgres postgres;
  private BankFleet bank;

  @BeforeEach
  void createDatabases() throws IOException {
    postgres = Postgres.start();
    bank = new BankFleet("bank-starts", postgres);
    bank.sql("CREATE USER clerk PASSWORD '" + password + "'");
    bank.sql("CREATE DATABASE other");
    postgres.sql("other", "REVOKE CREATE ON SCHEMA public FROM PUBLIC");
  }

  @AfterEach
  void close() {
    bank.close();
    postgres.close();
  }

  @Test
  void wrongPasswordMissingPrivilegeAndAnotherStore() {
    bank.open();

    bank.useStore("clerk", "wrong-" + password, "postgres");
    Node stranger = bank.launch("stranger");
    bank.useStore("clerk", password, "other");
    Node clerk = bank.launch("clerk");
    assertThat(refusalOf(stranger)).contains("password", "clerk");
    assertThat(stranger.output()).doesNotContain(password);
    String advice = refusalOf(clerk);
    assertThat(advice).contains("permission denied", "CREATE TABLE", "GRANT");

    postgres.sql("other", advice.substring(advice.indexOf("CREATE ")));
    assertThat(refusalOf(bank.launch("elsewhere"))).contains(OTHER_STORE);

    bank.awaitTransfers(System.currentTimeMillis());
    bank.audit();
    bank.assertNoFailureSince(0);
    assertThat(postgres.sql("other", "SELECT count(*) FROM vertx_mesh_state")).isEqualTo("0");
  }

  @Test
  void ofTwoJvmsThatStartTogetherWithDifferentStoresOneIsRefused() {
    bank.fleet.set("held", true);
    Node first = bank.launch("first");
    bank.useStore("postgres", postgres.options().getPassword(), "other");
    Node second = bank.launch("second");
    List<Node> both = List.of(first, second);
    both.forEach(node -> bank.await(() -> assertThat(node.output()).contains(Branch.JOINED)));

    both.forEach(node -> node.send(""));

    bank.await(() -> assertThat(both).anyMatch(node -> node.output().contains(OTHER_STORE)));
    Node refused = first.output().contains(OTHER_STORE) ? first : second;
    assertThat(refusalOf(refused)).contains(OTHER_STORE);
    bank.fleet.expect(refused.equals(first) ? second : first);
    bank.awaitSettled();
    bank.load();
    bank.assertNoFailureSince(0);
    String unused = refused.equals(first) ? "postgres" : "other";
    assertThat(postgres.sql(unused, "SELECT count(*) FROM vertx_mesh_state")).isEqualTo("0");
  }

  private static String refusalOf(Node node) {
    node.awaitExit();
    List<String> lines =
        node.output().lines().filter(line -> line.startsWith(Branch.REFUSED)).toList();
    assertThat(lines).as(node::tail).hasSize(1);
    BankFleet.note(lines.get(0));
    return lines.get(0);
  }
}
