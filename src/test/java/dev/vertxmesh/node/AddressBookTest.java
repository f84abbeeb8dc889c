package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.arbiter.ArbiterConfigurationException;
import dev.vertxmesh.node.AddressBook.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressBookTest {

  private final Map<String, AddressBook> books = new HashMap<>();
  private List<Entry> record = List.of();
  private int writes;

  /** Runs rounds of clusters whose nodes are letters, such as "ab" and "c". */
  private void run(int rounds, String... clusters) {
    for (int round = 0; round < rounds; round++) {
      for (String cluster : clusters) {
        Set<String> members = Set.of(cluster.split("", 0));
        members.stream().sorted().forEach(node -> runRound(node, members));
      }
    }
  }

  private void runRound(String node, Set<String> members) {
    AddressBook book = books.computeIfAbsent(node, started -> new AddressBook());
    book.observe(record, members);
    book.edit(record, new Entry(node, node + ":5701", "shop", true, 0), members)
        .ifPresent(
            next -> {
              record = AddressBook.parse(AddressBook.format(next));
              book.onWritten(next, node);
              writes++;
            });
  }

  private List<String> unreachableFrom(String node) {
    return books.get(node).unreachable().stream().map(Entry::node).toList();
  }

  @Test
  void clusterAtRestWritesOnceInSixRoundsWhateverItsSize() {
    run(10, "abcdefghij");
    writes = 0;

    run(60, "abcdefghij");

    assertThat(writes).isEqualTo(10);
    assertThat(record).hasSize(10);
  }

  @Test
  void entryOfACrashedJvmExpiresWithoutAWarning() {
    run(10, "abc");

    for (int round = 0; round < 8; round++) {
      run(1, "ab");
      assertThat(unreachableFrom("a")).isEmpty();
    }

    assertThat(record).map(Entry::node).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void runningJvmsThatStayApartKeepTheirEntriesAndAreReportedUntilTheyMerge() {
    run(10, "ab");
    run(3, "c", "ab");
    assertThat(unreachableFrom("a")).as("while they may still merge").isEmpty();

    run(1, "c", "ab");
    assertThat(unreachableFrom("a")).containsExactly("c");
    assertThat(unreachableFrom("c")).containsExactlyInAnyOrder("a", "b");
    for (int round = 0; round < 20; round++) {
      run(1, "c", "ab");
      assertThat(record).hasSize(3);
    }

    run(1, "abc");
    assertThat(unreachableFrom("a")).isEmpty();
  }

  @Test
  void deletedRecordIsWrittenAgain() {
    run(10, "abc");
    record = List.of();

    run(1, "abc");

    assertThat(record).hasSize(3);
  }

  @Test
  void onlyARenewalBesideTheOwnEntryShowsThatAJvmHasThisStore() {
    AddressBook book = new AddressBook();
    Entry own = new Entry("own", "own:5701", "shop", true, 1);
    Entry dumped = new Entry("other", "other:5701", "shop", true, 5);
    Entry dumpedLater = dumped.renewed();

    book.onRecord(List.of(dumped), "own");
    book.onRecord(List.of(dumped, own), "own");
    book.onRecord(List.of(dumpedLater), "own");
    book.onRecord(List.of(dumpedLater, own), "own");
    book.onRecord(List.of(own), "own");
    book.onRecord(List.of(dumpedLater, own), "own");
    assertThat(book.isRenewed(dumped)).as("after restores of dumps and backups").isFalse();

    book.onRecord(List.of(own, dumpedLater.renewed()), "own");
    assertThat(book.isRenewed(dumped)).isTrue();
  }

  @Test
  void crashLoopLeavesABoundedRecord() {
    for (int run = 0; run < 500; run++) {
      runRound("run" + run, Set.of("run" + run));
    }

    assertThat(record).hasSize(65).last().extracting(Entry::node).isEqualTo("run499");
  }

  @Test
  void formatOneIsReadAndANewerOneIsLeftAlone() {
    String stored =
        """
        {"format":1,"nodes":[{"node":"n","address":"[fd00::7]:5701","cluster":"shop",
          "secured":true,"renewal":7,"later":0}]}
        """;

    assertThat(AddressBook.parse(stored))
        .containsExactly(new Entry("n", "[fd00::7]:5701", "shop", true, 7));
    assertThatThrownBy(() -> AddressBook.parse("{\"format\":2,\"nodes\":{}}"))
        .isInstanceOf(ArbiterConfigurationException.class)
        .hasMessageContaining("Upgrade vertx-mesh");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "null", "[]", "{}", "{\"format\":1", "{\"format\":1,\"nodes\":[null,{}]}"})
  void damagedRecordCountsAsEmpty(String text) {
    assertThat(AddressBook.parse(text)).isEmpty();
  }
}
