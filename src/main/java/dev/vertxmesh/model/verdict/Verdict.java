package dev.vertxmesh.model.verdict;

import dev.vertxmesh.model.verdict.Evidence.Route;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * How a version compares with the one before it, while both served.
 *
 * @param requests how many requests of the new version were compared
 * @param findings the ways in which the new version is worse; empty unless the result is {@code
 *     WORSE}
 * @param warnings gaps in the measurement, and differences that do not justify a rollback
 */
public record Verdict(
    Result result, long requests, List<Finding> findings, Optional<List<String>> warnings) {

  static final String HEALTH_PATH = "health path";

  /**
   * Matches the two places where {@link #cause()} names a route. The cause is stored as plain text,
   * so it has to be parsed.
   */
  private static final Pattern ROUTE_IN_CAUSE =
      Pattern.compile("(?<=is worse: |--accept ')(([A-Z]+) /\\S*?)(?=[:']?(\\s|$))");

  public enum Result {
    WORSE,
    NOT_WORSE,
    TOO_LITTLE_TRAFFIC,
    /** The service had traffic, but it could not be read or did not reach the new version. */
    NOT_MEASURED
  }

  /**
   * One way in which the new version is worse than the old one.
   *
   * @param subject a route, an address, a port, or the event loop
   * @param before what the old version did, as in {@code 0 of 41 failed}
   * @param after what the new version did
   * @param declared true if the subject is a route template of the application
   * @param kind the prefix with which {@code --accept} exempts only this change, as {@code latency}
   */
  public record Finding(
      String subject,
      String before,
      String after,
      Optional<Boolean> declared,
      Optional<String> kind) {

    public Finding(String subject, String before, String after) {
      this(subject, before, after, Optional.empty(), Optional.empty());
    }

    Finding(Route route, String before, String after) {
      this(route.name(), before, after, route.declared(), Optional.empty());
    }

    Finding ofKind(Accepted.Kind only) {
      return new Finding(subject, before, after, declared, Optional.of(only.word));
    }

    /** Returns a summary such as {@code GET /items: p90 610 ms (old version: p90 14 ms)}. */
    public String summary() {
      return "%s: %s (old version: %s)".formatted(subject, after, before);
    }

    /**
     * The value for {@code --accept} that exempts this finding; empty if the only way is to turn
     * the comparison off.
     */
    public Optional<String> exemption() {
      return Optional.of(subject.replaceFirst("^(address|port) ", ""))
          .filter(name -> !name.equals(HEALTH_PATH) && !name.equals(Comparison.ALL));
    }
  }

  public Verdict {
    findings = List.copyOf(findings);
    warnings = warnings.filter(all -> !all.isEmpty()).map(List::copyOf);
  }

  /** A verdict without warnings. */
  public Verdict(Result result, long requests, List<Finding> findings) {
    this(result, requests, findings, Optional.empty());
  }

  /**
   * Removes the paths that clients chose from a text that may quote a {@link #cause()}. A route
   * stays only if one of {@code verdicts} shows that the application has declared it.
   */
  public static String withoutRawPaths(String text, List<Verdict> verdicts) {
    List<String> templates =
        verdicts.stream()
            .flatMap(verdict -> verdict.findings.stream())
            .filter(finding -> finding.declared.orElse(false))
            .map(Finding::subject)
            .toList();
    return ROUTE_IN_CAUSE
        .matcher(text)
        .replaceAll(route -> templates.contains(route.group(1)) ? "$1" : "$2 /* (path not shown)");
  }

  /** One line that says why the version is worse, and how to accept an intended change. */
  public String cause() {
    Finding first = findings.get(0);
    return "the new version is worse: %s%s; if that is intended, deploy with %s--min-healthy 0s"
        .formatted(
            first.summary(),
            findings.size() == 1 ? "" : ", and " + (findings.size() - 1) + " more",
            first
                .exemption()
                .map(name -> "--accept '" + name.replace("'", "'\\''") + "' or ")
                .orElse(""));
  }
}
