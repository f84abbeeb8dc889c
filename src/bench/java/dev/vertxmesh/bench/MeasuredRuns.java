package dev.vertxmesh.bench;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Several runs, as their reports have them: each metric with its median over the runs. */
final class MeasuredRuns {

  private final List<List<JsonObject>> runs;

  private MeasuredRuns(List<List<JsonObject>> runs) {
    this.runs = runs;
  }

  /** The reports {@code *.json} of a directory, in the order of their names. */
  static MeasuredRuns read(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      List<List<JsonObject>> runs = new ArrayList<>();
      for (Path file : files.filter(each -> each.toString().endsWith(".json")).sorted().toList()) {
        runs.add(figures(new JsonObject(Files.readString(file))));
      }
      return new MeasuredRuns(runs);
    }
  }

  private static List<JsonObject> figures(JsonObject report) {
    return objects(report.getJsonArray("jobs"))
        .flatMap(job -> objects(job.getJsonArray("figures")))
        .toList();
  }

  private static Stream<JsonObject> objects(JsonArray array) {
    return array.stream().map(JsonObject.class::cast);
  }

  /** The metrics of the first run of the named benchmark, each with all runs that have it. */
  List<Measured> of(String name) {
    String job = Bench.job(name).id();
    List<List<JsonObject>> those =
        runs.stream()
            .map(run -> run.stream().filter(figure -> isOf(job, figure)).toList())
            .filter(figures -> !figures.isEmpty())
            .toList();
    return those.stream()
        .limit(1)
        .flatMap(List::stream)
        .map(figure -> new Measured(metric(figure), each(metric(figure), those)))
        .toList();
  }

  /** One metric of the named benchmark. */
  Measured of(String name, String metric) {
    return of(name).stream()
        .filter(figure -> figure.metric().equals(metric))
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("no report of %s has '%s'".formatted(name, metric)));
  }

  private static boolean isOf(String job, JsonObject figure) {
    return figure.getString("job").equals(job);
  }

  private static String metric(JsonObject figure) {
    return figure.getString("metric");
  }

  private static List<JsonObject> each(String metric, List<List<JsonObject>> runs) {
    return runs.stream()
        .flatMap(run -> run.stream().filter(figure -> metric(figure).equals(metric)).limit(1))
        .toList();
  }

  /**
   * One metric in all runs.
   *
   * @param each the figures, a run each
   */
  record Measured(String metric, List<JsonObject> each) {

    /** The unit of its value. */
    String unit() {
      return each.get(0).getString("unit");
    }

    /** The median of the runs. */
    double value() {
      return median("value");
    }

    boolean hasFloor() {
      return each.get(0).containsKey("floor");
    }

    /** The median of its floors. */
    double floor() {
      return median("floor");
    }

    private double median(String field) {
      double[] sorted = each.stream().mapToDouble(run -> run.getDouble(field)).sorted().toArray();
      return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }
  }
}
