package dev.vertxmesh.controller.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.controller.stored.SavedMesh.Subscriber;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ControllerMessages.Form;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class SubscribersTest {

  private static final Subscriber HUB =
      new Subscriber("mesh.hub.a", "a", Form.HUB, Ranks.none(), 3);
  private static final Subscriber PLAIN = new Subscriber("page", "b", Form.PLAIN, Ranks.of(1), 1);

  private final Subscribers ledger = new Subscribers(2, Duration.ofSeconds(1));

  private int seconds;

  /** A notice that is sent now, and not answered within a second. */
  private Optional<Subscriber> miss(String address) {
    return ledger.timedOut(address, Duration.ofSeconds(seconds), Duration.ofSeconds(++seconds));
  }

  @BeforeEach
  void subscribe() {
    ledger.add(HUB, 0);
    ledger.add(PLAIN, 0);
  }

  @Test
  @DisplayName("a subscriber without a handler is removed at once, and the others stay")
  void removed() {
    assertThat(ledger.remove("page")).contains(PLAIN);
    assertThat(ledger.remove("page")).isEmpty();
    assertThat(ledger.all()).containsExactly(HUB);
  }

  @Test
  @DisplayName("a subscriber that does not answer several times in a row is removed")
  void silent() {
    assertThat(miss("page")).isEmpty();
    ledger.acknowledged("page");
    assertThat(miss("page")).isEmpty();
    assertThat(miss("page")).contains(PLAIN);
    assertThat(miss("page")).isEmpty();
    assertThat(ledger.all()).containsExactly(HUB);
  }

  @Test
  @DisplayName("notices that were in flight together count as one miss")
  void pause() {
    Duration answersWereDue = Duration.ofSeconds(5);
    for (int notice = 0; notice < 4; notice++) {
      assertThat(ledger.timedOut("page", Duration.ofSeconds(notice), answersWereDue)).isEmpty();
    }
    assertThat(ledger.timedOut("page", answersWereDue, Duration.ofSeconds(10))).contains(PLAIN);
  }

  @Test
  @DisplayName(
      "timeouts during stalls remove nobody, until the silence is long enough without them")
  void stalls() {
    for (int awake = 100; awake < 2_000; awake += 100) {
      assertThat(ledger.timedOut("page", Duration.ofMillis(awake - 100), Duration.ofMillis(awake)))
          .isEmpty();
    }
    assertThat(ledger.timedOut("page", Duration.ofMillis(1_900), Duration.ofSeconds(2)))
        .contains(PLAIN);
    assertThat(ledger.count()).isEqualTo(3);
  }

  @Test
  @DisplayName("subscribing again resets the miss count")
  void subscribesAgain() {
    miss("page");
    ledger.add(PLAIN, 0);
    assertThat(miss("page")).isEmpty();
    ledger.remove("page");
    ledger.add(PLAIN, 0);
    assertThat(miss("page")).isEmpty();
  }

  @Test
  @DisplayName("the subscribers of a node that left are removed")
  void nodeLeft() {
    assertThat(ledger.nodeLeft("a")).containsExactly(HUB);
    assertThat(ledger.nodeLeft("a")).isEmpty();
    assertThat(ledger.all()).containsExactly(PLAIN);
  }

  @Test
  void receiptFromBeforeASubscriptionDoesNotLimitIt() {
    ledger.limitToRoutes(HUB, 1);
    assertThat(ledger.needsOnlyRoutes(HUB)).isTrue();

    ledger.add(HUB, 2);
    ledger.limitToRoutes(HUB, 2);

    assertThat(ledger.needsOnlyRoutes(HUB)).isFalse();
  }

  @Test
  @DisplayName("each address is one subscriber, and the count is the number of handlers")
  void count() {
    assertThat(ledger.count()).isEqualTo(4);
    ledger.add(new Subscriber("mesh.hub.a", "a", Form.HUB, Ranks.none(), 5), 0);
    assertThat(ledger.count()).isEqualTo(6);
    assertThat(ledger.all()).hasSize(2);
    ledger.add(new Subscriber("mesh.hub.b", "b", Form.HUB, Ranks.none(), Integer.MAX_VALUE), 0);
    assertThat(ledger.count()).isEqualTo(Integer.MAX_VALUE);
  }
}
