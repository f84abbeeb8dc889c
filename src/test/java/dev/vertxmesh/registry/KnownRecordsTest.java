package dev.vertxmesh.registry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class KnownRecordsTest {

  private final KnownRecords<String> known = new KnownRecords<>(text -> text.substring(0, 1));

  private void read(String... found) {
    known.beginRead();
    known.endRead(Optional.of(List.of(found)));
  }

  @Test
  @DisplayName("the cache has all records after a full read, and tracks later changes")
  void changes() {
    known.changed("a", Optional.of("a1"));
    assertThat(known.all()).isEmpty();
    assertThat(known.get(Set.of("a"))).contains(List.of("a1"));

    read("a1", "b1");
    known.changed("a", Optional.of("a2"));
    known.changed("b", Optional.empty());
    known.changed("c", Optional.of("c1"));

    assertThat(known.all().orElseThrow()).containsExactlyInAnyOrder("a2", "c1");
    assertThat(known.get(Set.of("a", "b"))).as("b may be there again").isEmpty();
  }

  @Test
  @DisplayName("a full read does not overwrite changes that arrive during it")
  void changesWhileReading() {
    known.beginRead();
    known.changed("a", Optional.of("a2"));
    known.beginRead();
    known.changed("b", Optional.empty());
    known.endRead(Optional.of(List.of("a1", "b1", "c1")));
    assertThat(known.all().orElseThrow()).containsExactlyInAnyOrder("a2", "c1");
    known.endRead(Optional.of(List.of("a1", "b1", "c1")));
    assertThat(known.all().orElseThrow()).containsExactlyInAnyOrder("a2", "c1");

    read("a3");
    assertThat(known.all()).contains(List.of("a3"));
  }

  @Test
  @DisplayName("the cache stays incomplete after a failed read")
  void incomplete() {
    known.beginRead();
    known.endRead(Optional.empty());
    assertThat(known.all()).isEmpty();
  }
}
