package dev.vertxmesh.bench;

import dev.vertxmesh.bench.MeasuredRuns.Measured;
import java.util.List;

/** What clusters of plain members cost, as {@link LimitsJob} has measured it. */
final class MemberLimit {

  private static final List<Integer> SIZES = List.of(5, 10, 20);
  private static final double MILLISECONDS_A_SECOND = 1e3;
  private static final double BYTES_A_KILOBYTE = 1e3;
  private static final String HEAD =
      """

      | members | total CPU when one joins | total CPU when one crashes | total heartbeat traffic |
      | ---: | ---: | ---: | ---: |
      """;

  private final List<Measured> pieces;

  private MemberLimit(List<Measured> pieces) {
    this.pieces = pieces;
  }

  static MemberLimit of(MeasuredRuns runs) {
    return new MemberLimit(runs.of("members"));
  }

  String table() {
    StringBuilder table = new StringBuilder(HEAD);
    for (int members : SIZES) {
      table.append(
          "| %d | %s s | %s s | %s kB/s |%n"
              .formatted(
                  members,
                  Numbers.plain(value(members, "others meanwhile") / MILLISECONDS_A_SECOND),
                  Numbers.plain(value(members, "one is killed, survivors") / MILLISECONDS_A_SECOND),
                  Numbers.plain(value(members, "idle, loopback") / BYTES_A_KILOBYTE)));
    }
    return table.append('\n').toString();
  }

  private double value(int members, String metric) {
    return pieces.stream()
        .filter(piece -> piece.metric().equals(members + " members: " + metric))
        .findFirst()
        .orElseThrow()
        .value();
  }
}
