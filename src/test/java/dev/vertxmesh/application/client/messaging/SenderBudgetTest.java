package dev.vertxmesh.application.client.messaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.application.client.messaging.SenderBudget.Account;
import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.protocol.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SenderBudgetTest {

  private static final long LIMIT = 64 << 20;

  private final SenderBudget budget = new SenderBudget(LIMIT);

  private static int fill(Account account, long size) {
    int calls = 0;
    while (account.reserve(null, size).isEmpty()) {
      calls++;
    }
    return calls;
  }

  @ParameterizedTest
  @ValueSource(longs = {1_100, 100_000, 5_000_000})
  void eightyFloodedNamesLeaveRoomForAnIdleOne(long size) {
    Stream.generate(budget::newAccount).limit(80).forEach(account -> fill(account, size));

    assertThat(budget.held()).isBetween(LIMIT * 3 / 4, LIMIT * 5 / 4);
    assertThat(budget.newAccount().reserve(null, 30_000)).isEmpty();
  }

  @Test
  void floodedNamesComeToEqualShares() {
    Account first = budget.newAccount();
    Account second = budget.newAccount();
    int ofFirst = fill(first, 100_000);
    int ofSecond = 0;
    for (int round = 0; round < 1_000; round++) {
      first.add(-100_000);
      ofSecond += fill(second, 100_000);
      ofFirst += fill(first, 100_000) - 1;
    }

    assertThat(ofSecond).isBetween(ofFirst - 5, ofFirst + 5);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10, 100})
  void floodedKeysLeaveRoomForTheOtherKeysOfTheirName(int flooded) {
    Account name = budget.newAccount();
    for (int call = 0; call < 20_000; call++) {
      name.reserve(name.countsKeys() ? "hot-" + call % flooded : null, 10_000);
    }

    assertThat(name.reserve("hot-0", 10_000)).isPresent();
    for (int key = 0; key < 20; key++) {
      assertThat(name.reserve("other-" + key, 10_000)).isEmpty();
    }
  }

  @Test
  void callThatCanNeverFitIsNotCalledBusy() {
    Outcome refusal = budget.newAccount().reserve(null, LIMIT / 2 + 1).orElseThrow();

    assertThat(refusal.failure()).isEqualTo(FailureKind.CODEC);
    assertThat(refusal.problem()).contains("32769 KiB", "limit of 32768 KiB", "in parts");
    assertThat(budget.newAccount().reserve(null, LIMIT / 2)).isEmpty();
  }

  @Test
  void linksOfOneProcTakeTurnsAndDoNotHoldUpAnother() {
    UnwrittenBytes unwritten = new UnwrittenBytes(budget);
    List<String> written = new ArrayList<>();
    unwritten.add("frozen", UnwrittenBytes.MAX_PER_PROC);
    for (String link : List.of("a", "b")) {
      Runnable write =
          () -> {
            written.add(link);
            unwritten.add("frozen", UnwrittenBytes.MAX_PER_PROC);
          };
      assertThat(unwritten.hasRoom("frozen", write)).isFalse();
    }
    assertThat(unwritten.hasRoom("healthy", () -> {})).isTrue();

    for (List<String> expected : List.of(List.of("a"), List.of("a", "b"), List.of("a", "b"))) {
      assertThat(budget.held()).isPositive();
      unwritten.remove("frozen", UnwrittenBytes.MAX_PER_PROC);
      assertThat(written).isEqualTo(expected);
    }
    assertThat(budget.held()).isZero();
  }
}
