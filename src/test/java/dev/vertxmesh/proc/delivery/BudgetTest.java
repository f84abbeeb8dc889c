package dev.vertxmesh.proc.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.proc.delivery.Budget.Account;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BudgetTest {

  private static final long MEGABYTE = 1 << 20;
  private static final long LIMIT = 32 * MEGABYTE;

  private final Budget budget = new Budget(LIMIT);

  @Test
  void oneAccountGetsTheLimitAndLeavesRoomForItsOwnNameAndForOthers() {
    Account hot = budget.newAccount("keys");
    assertThat(fill(List.of(hot), MEGABYTE)).isEqualTo(LIMIT);
    assertThat(fill(List.of(budget.newAccount("keys")), MEGABYTE)).isEqualTo(5 * MEGABYTE);
    assertThat(fill(List.of(budget.newAccount("other")), MEGABYTE)).isEqualTo(7 * MEGABYTE);

    hot.add(-8 * MEGABYTE);
    assertThat(hot.hasRoom(100_000)).isFalse();
    hot.add(-8 * MEGABYTE);
    assertThat(hot.hasRoom(MEGABYTE)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"1, 2000, 100000", "1, 2000, 5000000", "80, 1, 100000", "80, 1, 5000000"})
  void floodsStayWithinTheBudgetAndLeaveRoomForAnIdleName(int names, int ranks, long size) {
    List<Account> flooded =
        IntStream.range(0, names * ranks)
            .mapToObj(index -> budget.newAccount("flooded" + index % names))
            .toList();

    assertThat(fill(flooded, size)).isBetween(LIMIT * 3 / 4, LIMIT * 3 / 2);
    assertThat(budget.newAccount("idle").hasRoom(100_000)).isTrue();
  }

  @Test
  void messageBeyondTheBudgetLeavesAReserveToOtherNames() {
    Account large = budget.newAccount("large");
    assertThat(fill(List.of(large), 2 * LIMIT)).isEqualTo(2 * LIMIT);
    assertThat(fill(List.of(budget.newAccount("idle")), 100_000)).isEqualTo(1_000_000);

    large.add(-2 * LIMIT);
    assertThat(large.hasRoom(2 * LIMIT)).isTrue();
  }

  /** Offers messages to the accounts in turn until all refuse, and returns the accepted bytes. */
  private static long fill(List<Account> accounts, long size) {
    while (accounts.stream().anyMatch(account -> account.hasRoom(size))) {
      accounts.stream().filter(one -> one.hasRoom(size)).forEach(one -> one.add(size));
    }
    return accounts.stream().mapToLong(Account::held).sum();
  }
}
