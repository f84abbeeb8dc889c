package dev.vertxmesh.cli;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.verdict.Verdict.Finding;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the verdict on a version of a service.
 *
 * @param version the version that was judged, as returned by the HTTP API
 * @param before the version that it was compared with; empty if it is no longer in the history
 */
record VerdictText(JsonObject version, Optional<JsonObject> before) {

  private static final int GAP = 5;
  private static final Pattern RELEASE =
      Pattern.compile("[-_]v?(\\d+(?:\\.\\d+)*(?:[-+.]\\w+)*?)(?:-fat|-all)?(?:\\.[a-z]{2,3})+$");

  /** The verdicts on the versions in the details of a service, oldest first. */
  static List<VerdictText> all(JsonObject service) {
    List<VerdictText> all = new ArrayList<>();
    Optional<JsonObject> baseline = Optional.empty();
    for (JsonObject version :
        Json.rows(service.getJsonObject("desired", new JsonObject()), "versions")) {
      all.add(new VerdictText(version, baseline));
      if (List.of("current", "replaced").contains(version.getString("outcome"))
          && baseline.filter(VerdictText::isCurrent).isEmpty()) {
        baseline = Optional.of(version);
      }
    }
    return all;
  }

  /** The verdict on the version that was deployed last. */
  static Optional<VerdictText> latest(JsonObject service) {
    return all(service).stream().reduce((earlier, later) -> later);
  }

  private static boolean isCurrent(JsonObject version) {
    return version.getString("outcome").equals("current");
  }

  /** The file's name in a description such as {@code shop-1.4.jar@0123abcd, standalone}. */
  static String jar(String description) {
    return LogText.escape(description.replaceFirst("[@,].*", ""));
  }

  private JsonObject verdict() {
    return version.getJsonObject("verdict", new JsonObject());
  }

  boolean isWorse() {
    return verdict().getString("result", "").equals("worse");
  }

  /** Summarizes the verdict in a few words; empty if the version was not compared. */
  String summary() {
    Stream<String> watch =
        Stream.ofNullable(version.getLong("watch-ms"))
            .map(left -> "watched for another " + (left + 999) / 1_000 + " s");
    return Stream.concat(Stream.of(result()).filter(text -> !text.isEmpty()), watch)
        .collect(Collectors.joining("; "));
  }

  private String result() {
    long count = verdict().getLong("requests", 0L);
    String requests = String.format(Locale.ROOT, "%,d request%s", count, count == 1 ? "" : "s");
    return switch (verdict().getString("result", "")) {
      case "worse" -> "worse";
      case "not-worse" -> "not worse in " + requests;
      case "too-little-traffic" -> "too little traffic to compare (" + requests + ")";
      case "not-measured" -> "not measured";
      default -> "";
    };
  }

  List<String> warnings() {
    return verdict().getJsonArray("warnings", new JsonArray()).stream()
        .map(warning -> LogText.escape(warning.toString()))
        .toList();
  }

  String headline(String service) {
    String target = before.map(VerdictText::jar).orElse("its previous version");
    if (before.isPresent() && target.equals(jar(version))) {
      target = "version " + before.get().getInteger("number") + " (" + target + ")";
    }
    return "Rolled back " + service + " to " + target + ": the new version is worse.";
  }

  /** Formats the findings as a table with one column for each of the two versions. */
  List<String> table() {
    List<List<String>> rows = new ArrayList<>(List.of(titles()));
    for (JsonObject finding : Json.rows(verdict(), "findings")) {
      rows.add(
          List.of("subject", "before", "after").stream()
              .map(key -> LogText.escape(finding.getString(key)))
              .toList());
    }
    return rows.stream().map(row -> pad(rows, row, 0) + pad(rows, row, 1) + row.get(2)).toList();
  }

  private static String pad(List<List<String>> rows, List<String> row, int column) {
    int width = rows.stream().mapToInt(each -> each.get(column).length()).max().orElse(0);
    return row.get(column) + " ".repeat(width + GAP - row.get(column).length());
  }

  /**
   * Returns the column titles: the release numbers in the jar names if they differ, or else the
   * version numbers.
   */
  private List<String> titles() {
    Optional<String> old = before.flatMap(VerdictText::release);
    Optional<String> next = release(version);
    if (old.isPresent() && next.isPresent() && !old.equals(next)) {
      return List.of("", old.get(), next.get());
    }
    return List.of(
        "",
        before.map(one -> "version " + one.getInteger("number")).orElse("before"),
        "version " + version.getInteger("number"));
  }

  private static Optional<String> release(JsonObject version) {
    Matcher name = RELEASE.matcher(jar(version));
    return name.find() ? Optional.of(name.group(1)) : Optional.empty();
  }

  private static String jar(JsonObject version) {
    return jar(version.getString("description"));
  }

  private static Optional<String> exemption(JsonObject finding) {
    String prefix = finding.containsKey("kind") ? finding.getString("kind") + ":" : "";
    return new Finding(finding.getString("subject"), "", "").exemption().map(prefix::concat);
  }

  /** Explains how to deploy a release whose change of behaviour is intended. */
  String remedy() {
    List<Optional<String>> exemptions =
        Json.rows(verdict(), "findings").stream().map(VerdictText::exemption).distinct().toList();
    String accept =
        exemptions.stream()
            .flatMap(Optional::stream)
            .map(name -> "--accept '" + LogText.escape(name).replace("'", "'\\''") + "'")
            .collect(Collectors.joining(" ", "deploy with ", ", or "));
    return "If the change is intended, "
        + (exemptions.stream().allMatch(Optional::isPresent) ? accept : "")
        + "skip the comparison with --min-healthy 0s, which later deployments keep.";
  }
}
