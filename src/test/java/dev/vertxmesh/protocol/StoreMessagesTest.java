package dev.vertxmesh.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.StoreMessages.Backlog;
import dev.vertxmesh.protocol.StoreMessages.StoreReport;
import dev.vertxmesh.protocol.StoreMessages.Writes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StoreMessagesTest {

  private static final Backlog THREE = new Backlog(Duration.ofSeconds(9), 3);

  /** A report of a JVM that has one name; null stands for unknown backlogs. */
  private static StoreReport report(
      String store, String name, int age, Map<String, Backlog> backlogs) {
    return new StoreReport(
        store,
        Map.of(name, new Writes(0, 0, 0, 0)),
        Optional.ofNullable(backlogs),
        "",
        Duration.ofSeconds(age));
  }

  private static Optional<Backlog> backlogOf(String name, StoreReport... reports) {
    return StoreReport.byName(List.of(reports)).get(name).backlogOf(name);
  }

  @Test
  void latestCountOfAStoreIsTakenAndNoneAreAdded() {
    StoreReport old = report("a", "carts", 4, Map.of("carts", THREE, "gone", THREE));
    StoreReport latest = report("a", "wallets", 2, Map.of("carts", THREE));
    StoreReport cutOff = report("a", "carts", 0, null);

    assertThat(StoreReport.byName(List.of(old, latest, cutOff)))
        .containsOnlyKeys("carts", "wallets");
    assertThat(backlogOf("carts", cutOff, old, latest)).contains(THREE);
  }

  @Test
  void anotherStoreSaysNothingAboutAName() {
    StoreReport away = report("a", "carts", 0, null);
    StoreReport other = report("b", "wallets", 0, Map.of());

    assertThat(backlogOf("carts", away, other)).isEmpty();
    assertThat(backlogOf("wallets", away, other)).contains(new Backlog(Duration.ZERO, 0));
  }
}
