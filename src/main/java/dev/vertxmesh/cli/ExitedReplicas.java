package dev.vertxmesh.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The replicas of a service that have exited, oldest first, as recorded by the hosts. */
record ExitedReplicas(List<JsonObject> all) {

  /** Fetches the exited replicas of a service. */
  static ExitedReplicas of(String service, ClusterSession session, Console console) {
    JsonObject found;
    try {
      String path = ClusterSession.path("services", service, "exits");
      found = session.get("looking for replicas that have exited", path);
    } catch (CliException failure) {
      if (failure.exitCode() != ExitCode.NOT_FOUND && failure.exitCode() != ExitCode.USAGE) {
        throw failure;
      }
      return new ExitedReplicas(List.of());
    }
    JsonArray unanswered = found.getJsonArray("unanswered");
    if (!unanswered.isEmpty()) {
      console.remark("Replicas that have exited on " + Json.joined(unanswered) + " are missing.");
    }
    return new ExitedReplicas(Json.rows(found, "exits"));
  }

  ExitedReplicas filter(Predicate<JsonObject> test) {
    return new ExitedReplicas(all.stream().filter(test).toList());
  }

  ExitedReplicas failed() {
    return filter(exit -> exit.getBoolean("failed"));
  }

  ExitedReplicas since(Instant time) {
    return filter(exit -> !Instant.parse(exit.getString("ended")).isBefore(time));
  }

  /** The latest exit of each replica. */
  ExitedReplicas latest() {
    Map<Integer, JsonObject> byReplica = new HashMap<>();
    all.forEach(exit -> byReplica.put(exit.getInteger("replica"), exit));
    return filter(byReplica::containsValue);
  }

  /** The latest exit of each replica, and its latest crash. */
  ExitedReplicas previous() {
    List<JsonObject> exits = latest().all;
    List<JsonObject> crashes = failed().latest().all;
    return filter(exit -> exits.contains(exit) || crashes.contains(exit));
  }

  static String sentence(JsonObject exit) {
    return "replica %s (%s on %s) %s at %s: %s"
        .formatted(
            exit.getInteger("replica"),
            VerdictText.jar(exit.getString("jar")),
            exit.getString("host"),
            exit.getBoolean("failed") ? "crashed" : "stopped",
            ServiceReport.seconds(exit.getString("ended")),
            exit.getString("cause"));
  }
}
