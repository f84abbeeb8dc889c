package dev.vertxmesh.bench;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.bench.MeasuredRuns.Measured;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("docs/performance.md: its figures are those of the reports")
class PerformanceDocTest {

  private static final Path RUNS = Path.of("src/bench/runs");
  private static final Path PAGE = Path.of("docs/performance.md");
  private static final String HEAD =
      """

      | what | measured | command |
      | --- | ---: | --- |
      """;
  private static final String PEERS_HEAD =
      """

      | median | Pekko | ratio |
      | --- | ---: | ---: |
      """;
  private static final String REPLICA_HEAD =
      """

      | median | standalone replica | `java -jar` |
      | --- | ---: | ---: |
      """;
  private static final String THROUGHPUT_HEAD =
      """

      | load | by | per second | ratio | p99 | CPU time each |
      | --- | --- | ---: | ---: | ---: | ---: |
      """;
  private static final List<ForUsers> FOR_USERS =
      List.of(
          new ForUsers(
              "Uncaught exception in an actor → handler in another JVM",
              "J1",
              "controller-here, back to back, p50"),
          new ForUsers(
              "SIGKILL of a proc → handler in another JVM",
              "J2",
              "subscriber of actors, p50 (floor: onExit)"),
          new ForUsers("Uncaught exception in an actor → it answers again", "J11", "throw, p50"),
          new ForUsers("SIGKILL of a proc → its actor answers again", "J11", "kill, p50"),
          new ForUsers("Start of a proc until it accepts actors", "J5", "p50"),
          new ForUsers("Private memory of an idle proc", "J5", "memory of its own"),
          new ForUsers(
              "Memory of an actor, above that of a bare verticle",
              "J4",
              "heap of each of 100000, no config, above a bare one"),
          new ForUsers(
              "An ask to 10,000 actors in two JVMs, until all have answered",
              "J9",
              "ask to 10000, p50 (floor: 2 requests and local sends)"));
  private static final Pattern BLOCK =
      Pattern.compile("(?s)(<!-- figures of (\\w+) -->\n).*?(<!-- end of figures -->)");

  @Test
  @DisplayName("the tables (-Dgolden.update=true writes them)")
  void tables() throws IOException {
    MeasuredRuns runs = MeasuredRuns.read(RUNS);
    String filled =
        BLOCK
            .matcher(Files.readString(PAGE))
            .replaceAll(
                block ->
                    Matcher.quoteReplacement(
                        block.group(1) + filling(runs, block.group(2)) + block.group(3)));
    if (Boolean.getBoolean("golden.update")) {
      Files.writeString(PAGE, filled);
    }
    assertThat(PAGE).usingCharset(StandardCharsets.UTF_8).hasContent(filled);
  }

  private static String filling(MeasuredRuns runs, String block) {
    return switch (block) {
      case "MEMBERS" -> MemberLimit.of(runs).table();
      case "USERS" ->
          FOR_USERS.stream().map(figure -> figure.row(runs)).collect(joining("", HEAD, "\n"));
      case "PEERS" ->
          runs.of("PEERS").stream()
              .map(PerformanceDocTest::ratioToPeer)
              .reduce((above, below) -> above + below)
              .map(rows -> PEERS_HEAD + rows + "\n")
              .orElse("");
      case "J12" -> throughput(runs.of(block), "`eventBus().request`");
      case "J17" ->
          throughput(
              runs.of(block).stream().filter(one -> one.metric().startsWith(HttpJob.LOAD)).toList(),
              "`java -jar`");
      case "REPLICA" ->
          runs.of("J17").stream()
              .filter(one -> List.of(HttpJob.START, HttpJob.MEMORY).contains(one.metric()))
              .map(PerformanceDocTest::besideFloor)
              .reduce(String::concat)
              .map(rows -> REPLICA_HEAD + rows + "\n")
              .orElse("\nNot measured yet.\n\n");
      default -> throw new IllegalArgumentException("no figures are called " + block);
    };
  }

  /** A row for each contender, below a row for the floor of its load. */
  private static String throughput(List<Measured> figures, String floor) {
    StringBuilder table = new StringBuilder(THROUGHPUT_HEAD);
    String load = "";
    for (int first = 0; first + 3 <= figures.size(); first += 3) {
      List<Measured> contender = figures.subList(first, first + 3);
      List<String> names = List.of(contender.get(0).metric().split(": |, rate", -1));
      if (!load.equals(names.get(0))) {
        load = names.get(0);
        table.append(throughputRow(load, floor, contender, Measured::floor));
      }
      table.append(throughputRow("", names.get(1), contender, Measured::value));
    }
    return figures.isEmpty() ? "\nNot measured yet.\n\n" : table + "\n";
  }

  /** The figures are the rate, the p99 and the CPU time, as {@link Throughput} reports them. */
  private static String throughputRow(
      String load, String way, List<Measured> figures, ToDoubleFunction<Measured> side) {
    double rate = side.applyAsDouble(figures.get(0));
    return String.format(
        Locale.ROOT,
        "| %s | %s | %,.0f | %.2f | %s | %s |%n",
        load,
        way,
        rate,
        rate / figures.get(0).floor(),
        text(side.applyAsDouble(figures.get(1)), "µs"),
        text(side.applyAsDouble(figures.get(2)), "µs"));
  }

  /** Our own times are in the first table, from another run; here only their ratio is shown. */
  private static String ratioToPeer(Measured figure) {
    return "| %s | %s | %s |%n"
        .formatted(
            figure.metric().replace(PeersJob.BESIDE, ""),
            text(figure.floor(), figure.unit()),
            new BigDecimal(figure.value() / figure.floor(), new MathContext(2)).toPlainString());
  }

  private static String besideFloor(Measured figure) {
    return "| %s | %s | %s |%n"
        .formatted(
            figure.metric().replace(PeersJob.BESIDE, ""),
            text(figure.value(), figure.unit()),
            text(figure.floor(), figure.unit()));
  }

  private static String text(double value, String unit) {
    return value < 1000 || unit.equals("s")
        ? Numbers.plain(value) + " " + unit
        : Numbers.plain(value / 1000) + (unit.equals("µs") ? " ms" : " s");
  }

  /** One metric of a job, in the words of who waits for it. */
  private record ForUsers(String what, String job, String metric) {

    String row(MeasuredRuns runs) {
      Measured figure =
          runs.of(job).stream()
              .filter(one -> one.metric().equals(metric))
              .findFirst()
              .orElseThrow();
      String value = text(figure.value(), figure.unit());
      return "| %s | %s | `mesh bench %s` |%n".formatted(what, value, job);
    }
  }
}
