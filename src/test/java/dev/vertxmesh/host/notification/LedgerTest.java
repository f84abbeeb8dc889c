package dev.vertxmesh.host.notification;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LedgerTest {

  private final Vertx vertx = Vertx.vertx();

  @BeforeEach
  void enterHosts() {
    for (String host : List.of("a", "b", "c")) {
      assertThat(look(host, Future.succeededFuture(true), "a", "b", "c").await())
          .contains(List.of());
    }
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  @Test
  void onlyOneOfTwoHostsSendsAChange() {
    Promise<Void> compared = Promise.promise();
    Promise<Boolean> confirmed = Promise.promise();
    Ledger slow =
        new Ledger(
            vertx,
            () -> {
              compared.complete();
              return confirmed.future();
            });
    Future<Optional<List<Change>>> late = look(slow, "a", "a", "b");
    compared.future().await();

    assertThat(look("b", Future.succeededFuture(true), "a", "b").await().orElseThrow()).hasSize(1);
    confirmed.complete(true);

    assertThat(late.await()).isEmpty();
    assertThat(look("a", Future.succeededFuture(true), "a", "b").await()).contains(List.of());
  }

  @Test
  void partitionedHostLeavesReportingToTheOthers() {
    assertThat(look("c", Future.succeededFuture(false), "c").await()).isEmpty();
    assertThat(look("a", Future.succeededFuture(true), "a", "b").await().orElseThrow())
        .map(Change::text)
        .containsExactly("Host `c` has left the cluster unexpectedly.");
  }

  private Future<Optional<List<Change>>> look(
      String host, Future<Boolean> quorum, String... members) {
    return look(new Ledger(vertx, () -> quorum), host, members);
  }

  private static Future<Optional<List<Change>>> look(
      Ledger ledger, String host, String... members) {
    return ledger.advance(
        "hosts",
        ReportedHosts.class,
        before ->
            Future.succeededFuture(
                before.orElse(ReportedHosts.NONE).compare(host, host, List.of(members))));
  }
}
