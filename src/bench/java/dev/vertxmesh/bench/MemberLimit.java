package dev.vertxmesh.bench;

import dev.vertxmesh.bench.MeasuredRuns.Measured;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What full meshes of more members cost than were measured. Each piece is the dearest of those that
 * {@link LimitsJob} has measured, divided by what it grows with: the others for a join or a death,
 * pairs for heartbeats.
 */
final class MemberLimit {

  private static final List<Integer> SIZES = List.of(20, 100, 300, 1000);
  private static final int LARGEST_MEASURED = 20;
  private static final Pattern METRIC = Pattern.compile("(\\d+) members: (.*)");
  private static final double MILLISECONDS_A_SECOND = 1e3;
  private static final double BYTES_A_MEGABYTE = 1e6;
  private static final String HEAD =
      """

      | members | basis | CPU per member until all have joined | total CPU when one crashes | total heartbeat traffic |
      | ---: | --- | ---: | ---: | ---: |
      """;

  private final List<Measured> pieces;

  private MemberLimit(List<Measured> pieces) {
    this.pieces = pieces;
  }

  static MemberLimit of(MeasuredRuns runs) {
    return new MemberLimit(runs.of("members"));
  }

  String table() {
    double join = dearest("others meanwhile", members -> members - 1);
    double death = dearest("one is killed, survivors", members -> members - 1);
    double heartbeat = dearest("idle, loopback", members -> members * (members - 1));
    StringBuilder table = new StringBuilder(HEAD);
    for (int members : SIZES) {
      double others = members - 1;
      table.append(
          "| %d | %s | %s s | %s s | %s MB/s |%n"
              .formatted(
                  members,
                  members > LARGEST_MEASURED ? "extrapolated" : "from measurements",
                  Numbers.plain(join * others / MILLISECONDS_A_SECOND),
                  Numbers.plain(death * others / MILLISECONDS_A_SECOND),
                  Numbers.plain(heartbeat * members * others / BYTES_A_MEGABYTE)));
    }
    return table.append('\n').toString();
  }

  private double dearest(String metric, DoubleUnaryOperator growth) {
    return pieces.stream()
        .mapToDouble(
            piece -> {
              Matcher matcher = METRIC.matcher(piece.metric());
              return matcher.matches() && matcher.group(2).equals(metric)
                  ? piece.value() / growth.applyAsDouble(Double.parseDouble(matcher.group(1)))
                  : 0;
            })
        .max()
        .orElseThrow();
  }
}
