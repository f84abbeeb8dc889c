package dev.vertxmesh.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.node.AddressBook.Entry;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SeniorsTest {

  private static List<Entry> entries(String... nodes) {
    return Stream.of(nodes).map(node -> new Entry(node, node + ":5701", "shop", true, 0)).toList();
  }

  @Test
  void newJvmsThatMeetOnlyEachOtherHaveNotJoined() {
    Seniors seniors = new Seniors(entries("old", "new"));

    assertThat(seniors.awaited(entries("old", "new", "own", "next"), Set.of("new", "own", "next")))
        .containsExactly("old:5701");
  }

  @Test
  void jvmThatHasMetMostStaysJoinedInAPartition() {
    List<Entry> all = entries("a", "b", "apart");
    Seniors seniors = new Seniors(all);

    assertThat(seniors.awaited(all, Set.of("a", "b", "own"))).isEmpty();
    assertThat(seniors.awaited(all, Set.of("own"))).isEmpty();
  }

  @Test
  void nobodyWaitsForAJvmThatHasGoneOrCameLater() {
    Seniors seniors = new Seniors(entries("crashed"));

    assertThat(seniors.awaited(entries("crashed", "own"), Set.of("own"))).hasSize(1);
    assertThat(seniors.awaited(entries("own", "next"), Set.of("own"))).isEmpty();
  }
}
