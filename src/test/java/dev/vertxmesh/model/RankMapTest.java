package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RankMapTest {

  private static final ToLongFunction<Long> ITSELF = Long::longValue;

  @ParameterizedTest
  @ValueSource(ints = {1, 5, 32, 33, 1_024, 3_000})
  void agreesWithAPlainMap(int size) {
    Random random = new Random(size);
    RankMap<Long> map = RankMap.empty(List.of(ITSELF));
    Map<Integer, Long> plain = new TreeMap<>();
    for (int round = 0; round < 100; round++) {
      RankMap<Long> before = map;
      Map<Integer, Long> plainBefore = new TreeMap<>(plain);
      Ranks edited = someOf(size, random);
      long value = random.nextInt(6);
      map = value == 0 ? map.without(edited) : map.with(edited, value);
      edited.stream().forEach(rank -> plain.compute(rank, (any, old) -> value == 0 ? null : value));

      Ranks among = someOf(size + 40, random);
      Map<Long, Ranks> groups = new LinkedHashMap<>();
      among.stream()
          .filter(plain::containsKey)
          .forEach(rank -> groups.merge(plain.get(rank), Ranks.of(rank), Ranks::union));
      Ranks low = where(among, rank -> plain.getOrDefault(rank, 9L) <= 2);
      int rank = random.nextInt(size + 40);

      assertThat(map.get(rank)).isEqualTo(Optional.ofNullable(plain.get(rank)));
      assertThat(List.copyOf(map.groups(among).entrySet()))
          .isEqualTo(List.copyOf(groups.entrySet()));
      assertThat(map.atMost(among, ITSELF, 2)).isEqualTo(low);
      assertThat(map.anyMatch(among, one -> one == 3)).isEqualTo(groups.containsKey(3L));
      assertThat(map.anyMatch(among, ITSELF, 2, one -> one >= 2)).isEqualTo(groups.containsKey(2L));
      assertThat(map.least(among, ITSELF))
          .isEqualTo(groups.keySet().stream().mapToLong(ITSELF).min().orElse(Long.MAX_VALUE));
      assertThat(map.differences(before))
          .isEqualTo(
              where(
                  edited,
                  one -> !plain.getOrDefault(one, 0L).equals(plainBefore.getOrDefault(one, 0L))));
    }
  }

  private static Ranks where(Ranks ranks, IntPredicate test) {
    return Ranks.of(ranks.stream().filter(test).toArray());
  }

  /** A single rank, a range, or scattered ranks. */
  private static Ranks someOf(int size, Random random) {
    int first = random.nextInt(size);
    return switch (random.nextInt(3)) {
      case 0 -> Ranks.of(first);
      case 1 -> Ranks.range(first, random.nextInt(first, size + 1));
      default -> Ranks.of(random.ints(random.nextInt(size), 0, size).toArray());
    };
  }

  @Test
  void ranksThatBecomeEqualShareAnEntryAgain() {
    RankMap<String> map = RankMap.<String>empty().with(Ranks.range(0, 1 << 20), "running");
    Ranks failed = Ranks.of(IntStream.range(0, 100).map(index -> 997 * index).toArray());

    RankMap<String> broken = map.with(failed, "failed");

    assertThat(map.entries()).isEqualTo(1);
    assertThat(broken.entries()).isGreaterThan(100);
    assertThat(broken.with(failed, "running").entries()).isEqualTo(1);
  }

  @Test
  void holdsTheHighestRank() {
    Ranks highest = Ranks.range(Integer.MAX_VALUE - 2, Integer.MAX_VALUE);

    RankMap<String> map = RankMap.<String>empty().with(highest, "last");

    assertThat(map.groups(Ranks.range(0, Integer.MAX_VALUE))).isEqualTo(Map.of("last", highest));
    assertThat(map.differences(RankMap.empty())).isEqualTo(highest);
    assertThat(map.get(-1)).isEmpty();
  }

  @Test
  void fewScatteredRanksCombineWithMany() {
    Random random = new Random(1);
    for (int round = 0; round < 50; round++) {
      Ranks many = Ranks.of(random.ints(5_000, 0, 20_000).toArray());
      Ranks few =
          someOf(20_000, random)
              .intersect(Ranks.of(random.ints(40, 0, 20_000).toArray()))
              .union(Ranks.range(9_990, 10_020));
      Ranks all = Ranks.range(0, 20_000);

      assertThat(many.intersect(few)).isEqualTo(where(few, many::contains));
      assertThat(few.minus(many)).isEqualTo(where(few, rank -> !many.contains(rank)));
      assertThat(many.minus(few)).isEqualTo(where(many, rank -> !few.contains(rank)));
      assertThat(many.union(few))
          .isEqualTo(where(all, rank -> many.contains(rank) || few.contains(rank)));
    }
  }
}
