package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Evidence.Route;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the ports and addresses on which the new version should listen, and does not. */
final class Listeners {

  /**
   * Matches a generated id in an address. Such an address belongs to one instance or one client,
   * and is not compared.
   */
  private static final Pattern GENERATED = Pattern.compile("\\d{3}|(?=[a-f]*\\d)[0-9a-f]{6}");

  /**
   * Finds the port number in messages such as "cannot bind TCP port 81" and "Address already in
   * use: 127.0.0.1:81".
   */
  private static final Pattern PORT = Pattern.compile("(?:port |:)(\\d++)(?![.:]\\d)");

  private Listeners() {}

  /**
   * Returns the ports and addresses on which only the old version listens. A port that has only
   * changed its number may be ephemeral, so it counts only if no request reaches the new version.
   *
   * @param unreached whether the old version has HTTP requests, and the new one none
   */
  static List<Finding> missing(List<Sample> old, List<Sample> fresh, boolean unreached) {
    List<Finding> findings = new ArrayList<>();
    if (old.isEmpty() || fresh.isEmpty()) {
      return findings;
    }
    Optional<String> refusal = bindFailure(fresh);
    String notOpen = "not open" + refusal.map(why -> ": " + why).orElse("");
    if (unreached || minPortCount(fresh) < minPortCount(old)) {
      lost(old, fresh, Sample::ports)
          .forEach(port -> findings.add(new Finding("port " + port, "open", notOpen)));
    }
    // An application that fell back to another port has more open ports than before.
    if (refusal.isPresent()
        && findings.isEmpty()
        && bindFailure(old).isEmpty()
        && minPortCount(fresh) <= minPortCount(old)) {
      Matcher port = PORT.matcher(refusal.get());
      findings.add(new Finding(port.find() ? "port " + port.group(1) : "ports", "-", notOpen));
    }
    List<String> used = Periods.totals(old).routes().stream().map(Route::name).toList();
    lost(old, fresh, Sample::addresses)
        .filter(address -> !GENERATED.matcher(address).find())
        .map(address -> Evidence.ADDRESS + address)
        .filter(used::contains)
        .forEach(address -> findings.add(new Finding(address, "consumed", "not consumed")));
    return findings;
  }

  private static Optional<String> bindFailure(List<Sample> samples) {
    return Periods.totals(samples).exceptions().stream()
        .filter(thrown -> thrown.type().endsWith("BindException"))
        .map(Evidence.Thrown::message)
        .findFirst();
  }

  private static int minPortCount(List<Sample> samples) {
    return samples.stream().mapToInt(sample -> sample.ports().size()).min().orElseThrow();
  }

  /** Returns the ports or addresses that all old replicas have and all new ones lack. */
  private static <T> Stream<T> lost(
      List<Sample> old, List<Sample> fresh, Function<Sample, List<T>> listening) {
    return listening.apply(old.get(0)).stream()
        .filter(one -> old.stream().allMatch(sample -> listening.apply(sample).contains(one)))
        .filter(one -> fresh.stream().noneMatch(sample -> listening.apply(sample).contains(one)));
  }
}
