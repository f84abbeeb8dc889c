package dev.vertxmesh.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Label;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

@Label("Ranks against a plain set of integers")
class RanksPropertyTest {

  @Property
  @Label("union, intersect and minus are those of sets")
  void setOperationsMatchThoseOfJavaSets(
      @ForAll("sets") Set<Integer> left, @ForAll("sets") Set<Integer> right) {
    Set<Integer> union = new HashSet<>(left);
    union.addAll(right);
    Set<Integer> common = new HashSet<>(left);
    common.retainAll(right);
    Set<Integer> difference = new HashSet<>(left);
    difference.removeAll(right);

    assertThat(ranks(left).union(ranks(right))).isEqualTo(ranks(union));
    assertThat(ranks(left).intersect(ranks(right))).isEqualTo(ranks(common));
    assertThat(ranks(left).minus(ranks(right))).isEqualTo(ranks(difference));
    assertThat(ranks(left).intersects(ranks(right))).isEqualTo(!common.isEmpty());
    assertThat(ranks(left).containsAll(ranks(right))).isEqualTo(left.containsAll(right));
  }

  @Property
  @Label("the ranks are those of the set, in order, and no others")
  void containsExactlyTheGivenRanks(
      @ForAll("sets") Set<Integer> set, @ForAll @IntRange(max = 50) int probe) {
    Ranks ranks = ranks(set);
    assertThat(ranks.stream().boxed()).containsExactlyElementsOf(new TreeSet<>(set));
    assertThat(ranks.size()).isEqualTo(set.size());
    assertThat(ranks.isEmpty()).isEqualTo(set.isEmpty());
    assertThat(ranks.contains(probe)).isEqualTo(set.contains(probe));
  }

  @Property
  @Label("runs ascend, are never empty and never touch, however the set was built")
  void runsAreCoalesced(@ForAll("runs") List<Ranks.Run> added) {
    Ranks.Builder builder = Ranks.builder();
    Ranks union = Ranks.none();
    Set<Integer> model = new HashSet<>();
    for (Ranks.Run run : added) {
      builder.addRange(run.start(), run.end());
      union = union.union(Ranks.range(run.start(), run.end()));
      Ranks.range(run.start(), run.end()).stream().forEach(model::add);
    }
    List<Ranks.Run> runs = union.runs();
    for (int index = 1; index < runs.size(); index++) {
      assertThat(runs.get(index).start()).isGreaterThan(runs.get(index - 1).end());
    }
    assertThat(builder.build()).isEqualTo(union).hasSameHashCodeAs(union);
    assertThat(union).isEqualTo(ranks(model));
  }

  @Property
  @Label("the text form round-trips")
  void textRoundTrips(@ForAll("sets") Set<Integer> set) {
    assertThat(Ranks.parse(ranks(set).toString())).isEqualTo(ranks(set));
  }

  @Property
  @Label("shift moves each rank, and back again")
  void shiftMovesEachRank(@ForAll("sets") Set<Integer> set, @ForAll @IntRange(max = 99) int by) {
    Set<Integer> moved = set.stream().map(rank -> rank + by).collect(Collectors.toSet());
    assertThat(ranks(set).shift(by)).isEqualTo(ranks(moved));
    assertThat(ranks(set).shift(by).shift(-by)).isEqualTo(ranks(set));
  }

  @Property(tries = 60)
  @Label("a set of many runs stays that of the model through changes of any width")
  void largeSetStaysCorrectThroughRandomChanges(@ForAll long seed) {
    Random random = new Random(seed);
    int limit = 1 + random.nextInt(6_000);
    BitSet model = new BitSet();
    random.ints(limit / 2, 0, limit).forEach(model::set);
    Ranks ranks = Ranks.of(model.stream().toArray());
    for (int step = 0; step < 200; step++) {
      int start = random.nextInt(limit);
      int width = 1 + random.nextInt(random.nextInt(20) == 0 ? limit : 8);
      BitSet some = new BitSet();
      if (random.nextInt(4) == 0) {
        some.set(start, start + width);
      } else {
        random.ints(width / 2 + 1, start, start + width).forEach(some::set);
      }
      Ranks other = Ranks.of(some.stream().toArray());
      Ranks common = Ranks.of(some.stream().filter(model::get).toArray());
      Ranks missing = Ranks.of(some.stream().filter(rank -> !model.get(rank)).toArray());
      assertThat(List.of(ranks.intersect(other), other.intersect(ranks))).containsOnly(common);
      assertThat(other.minus(ranks)).isEqualTo(missing);
      assertThat(ranks.contains(start)).isEqualTo(model.get(start));
      if (random.nextBoolean()) {
        ranks = random.nextBoolean() ? ranks.union(other) : other.union(ranks);
        model.or(some);
      } else {
        ranks = ranks.minus(other);
        model.andNot(some);
      }
      assertThat(ranks.size()).isEqualTo(model.cardinality());
    }
    Ranks built = Ranks.of(model.stream().toArray());
    assertThat(ranks.stream().toArray()).isEqualTo(model.stream().toArray());
    assertThat(ranks).isEqualTo(built).hasSameHashCodeAs(built).hasToString(built.toString());
    assertThat(ranks.shift(7).shift(-7)).isEqualTo(built);
  }

  @Provide
  Arbitrary<Set<Integer>> sets() {
    return Arbitraries.integers().between(0, 40).set().ofMaxSize(30);
  }

  @Provide
  Arbitrary<List<Ranks.Run>> runs() {
    Arbitrary<Ranks.Run> run =
        Arbitraries.integers()
            .between(0, 40)
            .flatMap(
                start ->
                    Arbitraries.integers()
                        .between(1, 8)
                        .map(length -> new Ranks.Run(start, start + length)));
    return run.list().ofMaxSize(12);
  }

  private static Ranks ranks(Set<Integer> set) {
    return Ranks.of(set.stream().mapToInt(Integer::intValue).toArray());
  }
}
