package dev.vertxmesh.runtime;

import dev.vertxmesh.logging.StderrLogging;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * What keeps this JVM from reaching others. Each problem is logged when it begins, and shown on the
 * page while it lasts. Thread-safe.
 */
public final class NetworkProblems implements Shareable {

  private final Map<String, String> problems = new ConcurrentSkipListMap<>();

  public static NetworkProblems of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, NetworkProblems>getLocalMap(NetworkProblems.class.getName())
        .computeIfAbsent("", absent -> new NetworkProblems());
  }

  /** Logs the problem, unless the same subject has one already. */
  public void report(String subject, String problem) {
    if (problems.putIfAbsent(subject, problem) == null) {
      StderrLogging.logger(NetworkProblems.class).warn(problem);
    }
  }

  public void clear(String subject) {
    problems.remove(subject);
  }

  public List<String> all() {
    return List.copyOf(problems.values());
  }
}
