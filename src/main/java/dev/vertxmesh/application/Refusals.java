package dev.vertxmesh.application;

import dev.vertxmesh.logging.LineLimiter;
import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.model.LogText;
import io.vertx.core.Vertx;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;

/**
 * The names that this JVM was asked to run, and has refused. Nobody may look at the future of such
 * a call, so it is logged, and a JVM whose start it belongs to does not become ready. Thread-safe.
 */
final class Refusals {

  private static final Logger LOG = StderrLogging.logger(Refusals.class);
  private static final int MAX_NAMES = 100;

  private final Vertx vertx;
  private final Map<String, String> problems = new LinkedHashMap<>();

  /** A call that is built on another fails with it, and is not logged again. */
  private String latest = "";

  Refusals(Vertx vertx) {
    this.vertx = vertx;
  }

  synchronized void add(String name, Throwable cause, boolean starting) {
    String problem =
        LogText.escape("the call for '%s' has failed: %s".formatted(name, cause.getMessage()));
    if (!problem.equals(latest)) {
      LineLimiter.of(vertx).log("refused name", LOG.atError(), () -> problem);
    }
    latest = problem;
    if (starting && problems.size() < MAX_NAMES) {
      problems.put(name, problem);
    }
  }

  /** Forgets a refusal, and returns whether there was one. */
  synchronized boolean remove(String name) {
    return problems.remove(name) != null;
  }

  /** Describes the refused names, unless another call for them was accepted. */
  synchronized List<String> problems(Set<String> accepted) {
    problems.keySet().removeAll(accepted);
    return List.copyOf(problems.values());
  }
}
