package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyMappingTest {

  @ParameterizedTest
  @CsvSource({"a, 316, 163", "customer-7, 623, 212", "Zürich, 230, 979"})
  @DisplayName("the rank of a key never changes between versions")
  void stable(String key, int modulo, int consistent) {
    assertThat(KeyMapping.MODULO.rankOf(key, 1000)).isEqualTo(modulo);
    assertThat(KeyMapping.CONSISTENT.rankOf(key, 1000)).isEqualTo(consistent);
  }

  @Test
  @DisplayName("scaling from 3 to 4 ranks moves a quarter of the keys, all to the new rank")
  void scaling() {
    int[] keys = new int[4];
    for (int key = 0; key < 10_000; key++) {
      int after = KeyMapping.CONSISTENT.rankOf("customer-" + key, 4);
      assertThat(after).isIn(KeyMapping.CONSISTENT.rankOf("customer-" + key, 3), 3);
      keys[after]++;
    }
    assertThat(IntStream.of(keys)).allMatch(count -> count > 2300 && count < 2700);
  }
}
