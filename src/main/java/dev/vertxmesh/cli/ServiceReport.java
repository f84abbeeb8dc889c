package dev.vertxmesh.cli;

import dev.vertxmesh.cli.Console.Colour;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.settings.DurationText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;

/**
 * Prints the output of {@code mesh describe} for a service.
 *
 * @param details the service as the HTTP API describes it
 */
record ServiceReport(ClientCommand command, JsonObject details) {

  private static final int MAX_ROWS = 5;
  private static final int MAX_EVENTS = 10;
  private static final int MAX_CELL_LENGTH = 200;

  void print(List<JsonObject> procs, ExitedReplicas exits) {
    console().line(LogText.escape(name() + ": " + details.getString("sentence")) + "\n");
    printOptions();
    ServiceSummary.printTraffic(console(), name(), details);
    console().section("Replicas", replicas(procs), "replica status version host pid started note");
    printVersions();
    printEvidence(details.getJsonObject("evidence", new JsonObject()));
    printCrashes(exits.failed().all());
    printEvents();
  }

  private Console console() {
    return command.console;
  }

  private String name() {
    return details.getString("service-name");
  }

  private JsonObject desired() {
    return details.getJsonObject("desired", new JsonObject());
  }

  private void printOptions() {
    JsonObject options = details.getJsonObject("service", new JsonObject());
    for (Map.Entry<String, Object> option : options) {
      String key = option.getKey();
      String value = option.getValue().toString();
      if (option.getValue() instanceof JsonArray list) {
        value = key.equals("env") ? Json.joined(list) : Json.joined(list, " ");
      } else if (key.endsWith("-ms")) {
        value = DurationText.formatForDisplay(Duration.ofMillis(options.getLong(key)));
      }
      if (!value.isEmpty()) {
        console().property(key.replaceFirst("-ms$", ""), value);
      }
    }
  }

  private List<JsonObject> replicas(List<JsonObject> procs) {
    List<JsonObject> rows = new ArrayList<>();
    for (int rank = 0; rank < desired().getInteger("ranks", -1) || isListed(rank); rank++) {
      String agent = find(details, "places", rank, "agent").orElse("");
      JsonObject proc =
          procs.stream()
              .filter(one -> one.getString("proc").equals(agent))
              .findFirst()
              .orElseGet(() -> JsonObject.of("host", "-", "pid", "-", "started", "-"));
      Optional<String> unhealthy = find(desired(), "unhealthy", rank, "reason");
      String status = find(details, "ranks", rank, "status").orElse("starting");
      String note = unhealthy.orElse(find(desired(), "waiting", rank, "reason").orElse(""));
      rows.add(
          proc.copy()
              .put("replica", rank)
              .put("status", unhealthy.isPresent() ? "unhealthy" : status)
              .put("version", find(desired(), "versions", rank, "number").orElse("-"))
              .put("note", cell(note)));
    }
    return rows;
  }

  /**
   * Whether the service has this rank. One that is scaled to zero has none, although its details
   * still list one.
   */
  private boolean isListed(int rank) {
    return desired().getInteger("ranks", -1) != 0
        && find(details, "ranks", rank, "status").isPresent();
  }

  /** Returns a field of the first row in {@code list} that covers {@code rank}. */
  private static Optional<String> find(JsonObject json, String list, int rank, String field) {
    return Json.rows(json, list).stream()
        .filter(row -> Ranks.parse(row.getString("ranks")).contains(rank))
        .map(row -> row.getValue(field).toString())
        .findFirst();
  }

  private void printVersions() {
    List<VerdictText> verdicts = VerdictText.all(details);
    List<JsonObject> rows = new ArrayList<>();
    for (VerdictText verdict : verdicts) {
      JsonObject version = verdict.version();
      String cause = version.getString("cause", "");
      rows.add(
          version
              .copy()
              .put("version", version.getInteger("number"))
              .put("deployed", seconds(version.getString("created-at")))
              .put("jar", VerdictText.jar(version.getString("description")))
              .put(
                  "verdict",
                  verdict.isWorse() || cause.isEmpty() ? verdict.summary() : cell(cause)));
    }
    console().section("Versions", rows, "version deployed outcome jar verdict");
    printRollbacks(rows);
    for (VerdictText verdict : verdicts.stream().filter(VerdictText::isWorse).toList()) {
      console().heading("Why version " + verdict.version().getInteger("number") + " is worse");
      verdict.table().forEach(console()::line);
    }
    List<String> warnings =
        VerdictText.latest(details).map(VerdictText::warnings).orElse(List.of());
    if (!warnings.isEmpty()) {
      console().heading("Warnings of the latest comparison");
      warnings.forEach(console()::line);
    }
  }

  private void printRollbacks(List<JsonObject> versions) {
    List<String> good =
        versions.stream()
            .filter(version -> version.getBoolean("good", false))
            .map(version -> version.getInteger("number"))
            .filter(number -> !number.equals(desired().getInteger("version")))
            .map(String::valueOf)
            .toList();
    if (!good.isEmpty()) {
      console()
          .line(
              "To return to a good version (%s):  %s"
                  .formatted(
                      String.join(", ", good), command.hint(" rollback " + name() + " VERSION")));
    }
  }

  private void printEvidence(JsonObject evidence) {
    String period =
        ", last " + Math.max(1, Math.round(evidence.getLong("period-ms", 0L) / 60e3)) + " min";
    if (evidence.getBoolean("not-measured", false)) {
      console().heading("Not measured" + period);
      console().line("Some traffic uses a server or a protocol that cannot be read.");
    }
    List<JsonObject> routes = Json.rows(evidence, "routes");
    for (JsonObject route : routes) {
      long errors =
          route.getLong("failed") + route.getLong("dropped") + route.getLong("unanswered");
      route.put("route", route.getString("name")).put("errors", errors);
      List.of("p50", "p90", "p99").forEach(p -> route.put(p, millis(route.getDouble(p + "-ms"))));
    }
    console()
        .section(
            "Most failing routes" + period,
            top(routes, route -> route.getLong("errors")),
            "route requests failed dropped unanswered");
    console()
        .section(
            "Slowest routes" + period,
            top(routes, route -> route.getDouble("p90-ms")),
            "route requests p50 p90 p99");
    List<JsonObject> exceptions =
        top(Json.rows(evidence, "exceptions"), one -> one.getLong("count"));
    for (JsonObject thrown : exceptions) {
      String frame = thrown.getString("frame");
      String type = thrown.getString("type").replaceFirst(".*\\.", "");
      thrown.put("exception", type + (frame.isEmpty() ? "" : " at " + frame));
      thrown.put("message", cell(thrown.getString("message")));
    }
    console().section("Exceptions" + period, exceptions, "count exception route message");
    List<JsonObject> holds =
        top(Json.rows(evidence, "holds"), one -> one.getLong("longest-millis"));
    for (JsonObject hold : holds) {
      hold.put("handler", hold.getString("frame")).put("times", hold.getLong("count"));
      hold.put("longest", millis(hold.getDouble("longest-millis")));
    }
    console().section("Handlers that held an event loop", holds, "handler longest times");
  }

  /** The rows with the highest scores above zero. */
  private static List<JsonObject> top(List<JsonObject> rows, ToDoubleFunction<JsonObject> score) {
    return rows.stream()
        .filter(row -> score.applyAsDouble(row) > 0)
        .sorted(Comparator.comparingDouble(score).reversed())
        .limit(MAX_ROWS)
        .toList();
  }

  private static String millis(double value) {
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(3));
    return rounded.stripTrailingZeros().toPlainString() + " ms";
  }

  private void printCrashes(List<JsonObject> crashes) {
    for (JsonObject crash : crashes) {
      crash.put("time", seconds(crash.getString("ended")));
      crash.put("jar", VerdictText.jar(crash.getString("jar")));
      crash.put("cause", cell(crash.getString("cause")));
    }
    console().section("Crashes", last(crashes, MAX_ROWS), "time replica host jar cause");
    if (!crashes.isEmpty()) {
      String logs = " logs " + name();
      console()
          .line(
              "The last one:  %s%nAll of a day:  %s"
                  .formatted(
                      command.hint(logs + " --previous"), command.hint(logs + " --since 1d")));
    }
  }

  /**
   * Prints the latest events. Consecutive repetitions share one row, with the time of the last one.
   */
  private void printEvents() {
    List<JsonObject> rows = new ArrayList<>();
    for (JsonObject event : Json.rows(details, "events")) {
      String text =
          event.getString("sentence").replaceFirst("^" + Pattern.quote(name() + ": "), "");
      int times = 1;
      if (!rows.isEmpty() && rows.get(rows.size() - 1).getString("text").equals(text)) {
        times += rows.remove(rows.size() - 1).getInteger("times");
      }
      rows.add(
          JsonObject.of("time", seconds(event.getString("time")), "text", text, "times", times)
              .put("event", cell(text) + (times == 1 ? "" : " (" + times + " times)")));
    }
    console().section("Events", last(rows, MAX_EVENTS), "time event");
    if (!rows.isEmpty()) {
      String all = command.hint(" events " + name() + " --full");
      console().line(console().paint(Colour.DIM, "With stack traces and dumps:  " + all));
    }
  }

  private static List<JsonObject> last(List<JsonObject> rows, int maxRows) {
    return rows.subList(Math.max(0, rows.size() - maxRows), rows.size());
  }

  private static String cell(String text) {
    return LogText.truncate(text.lines().findFirst().orElse(""), MAX_CELL_LENGTH);
  }

  static String seconds(String time) {
    return time.replaceFirst("\\.\\d+", "");
  }
}
