package dev.vertxmesh.application;

import dev.vertxmesh.logging.StderrLogging;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The options with which the parts of an application's node have started. Warns once of each later
 * option that cannot reach them. Thread-safe.
 */
public final class FirstOptions implements Shareable {

  /** What starts with the first of certain calls. */
  enum Part {
    DEPLOYMENTS("deployVerticle"),
    SUPERVISOR("supervise"),
    VOTER("singleton or spread");

    private final String calls;

    Part(String calls) {
      this.calls = calls;
    }
  }

  private record Options(Map<String, String> settings, FailoverOptions failover) {}

  private final Map<Part, Options> started = new EnumMap<>(Part.class);
  private final Set<String> warnings = new HashSet<>();

  private FirstOptions() {}

  public static FirstOptions of(Vertx vertx) {
    return vertx
        .sharedData()
        .<String, FirstOptions>getLocalMap(FirstOptions.class.getName())
        .computeIfAbsent("", absent -> new FirstOptions());
  }

  synchronized void onStart(Part part, Settings settings, FailoverOptions failover) {
    started.put(part, new Options(settings.explicit(), failover));
  }

  /** Forgets the options of a part that has failed to start. */
  synchronized void onFailure(Part part) {
    started.remove(part);
  }

  /** Warns if any part runs with other options. */
  public synchronized void compare(Settings settings, FailoverOptions failover) {
    for (Part part : started.keySet()) {
      compare(part, settings, failover);
    }
  }

  /**
   * Warns if a part that has started runs with other options. Values may be secret, and are not
   * shown.
   */
  synchronized void compare(Part part, Settings settings, FailoverOptions failover) {
    Options first = started.get(part);
    if (first == null) {
      return;
    }
    List<String> ignored = new ArrayList<>();
    for (Map.Entry<String, String> setting : settings.explicit().entrySet()) {
      if (!setting.getValue().equals(first.settings().get(setting.getKey()))) {
        ignored.add(setting.getKey());
      }
    }
    if (part == Part.VOTER
        && failover.nodes().isPresent()
        && !failover.nodes().equals(first.failover().nodes())) {
      ignored.add("MeshOptions.nodes");
    }
    if (part == Part.VOTER
        && failover.arbiter().isPresent()
        && !failover.arbiter().equals(first.failover().arbiter())) {
      ignored.add("MeshOptions.arbiter");
    }
    if (!ignored.isEmpty() && warnings.add(part + " " + ignored)) {
      StderrLogging.logger(FirstOptions.class)
          .warn(
              "the verticles of {} keep the options of the first such call on this Vertx, and ignore the"
                  + " later {}. Pass all options to one Mesh.create, before that call",
              part.calls,
              String.join(", ", ignored));
    }
  }
}
