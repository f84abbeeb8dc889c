package dev.vertxmesh.verdict;

import dev.vertxmesh.verdict.Evidence.Route;
import dev.vertxmesh.verdict.Verdict.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the ports and addresses on which the old version listens, and the new one does not. */
final class Listeners {

  /** An address with such a part belongs to one instance or one client. */
  private static final Pattern GENERATED = Pattern.compile("\\d{3}|(?=[a-f]*\\d)[0-9a-f]{6}");

  private Listeners() {}

  /**
   * A port that has only changed its number may be an ephemeral one.
   *
   * @param unreached whether the old version has HTTP requests, and the new one none
   */
  static List<Finding> missing(List<Sample> old, List<Sample> fresh, boolean unreached) {
    List<Finding> findings = new ArrayList<>();
    if (old.isEmpty() || fresh.isEmpty()) {
      return findings;
    }
    if (unreached || fewest(fresh) < fewest(old)) {
      String why =
          Periods.totals(fresh).exceptions().stream()
              .filter(thrown -> thrown.type().endsWith("BindException"))
              .map(thrown -> ": " + thrown.message())
              .findFirst()
              .orElse("");
      lost(old, fresh, Sample::ports)
          .forEach(port -> findings.add(new Finding("port " + port, "open", "not open" + why)));
    }
    List<String> used = Periods.totals(old).routes().stream().map(Route::name).toList();
    lost(old, fresh, Sample::addresses)
        .filter(address -> !GENERATED.matcher(address).find())
        .map(address -> Evidence.ADDRESS + address)
        .filter(used::contains)
        .forEach(address -> findings.add(new Finding(address, "consumed", "not consumed")));
    return findings;
  }

  private static int fewest(List<Sample> samples) {
    return samples.stream().mapToInt(sample -> sample.ports().size()).min().orElseThrow();
  }

  /** What every old replica has, and no new one. */
  private static <T> Stream<T> lost(
      List<Sample> old, List<Sample> fresh, Function<Sample, List<T>> listening) {
    return listening.apply(old.get(0)).stream()
        .filter(one -> old.stream().allMatch(sample -> listening.apply(sample).contains(one)))
        .filter(one -> fresh.stream().noneMatch(sample -> listening.apply(sample).contains(one)));
  }
}
