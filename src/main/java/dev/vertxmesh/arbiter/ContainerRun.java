package dev.vertxmesh.arbiter;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The identity of a JVM on Kubernetes.
 *
 * @param aliveAt a time at which the JVM was running, by its node's clock. A container that
 *     finished earlier was a predecessor, whose id the JVM has taken from an outdated status
 */
record ContainerRun(String pod, String containerId, Instant aliveAt) {

  private static final String FORMAT = "k8s1";
  private static final Pattern TEXT =
      Pattern.compile(FORMAT + " ([a-z0-9][a-z0-9.-]*) (\\S+) ([0-9]{1,18})");

  /** Empty for a text of another format. */
  static Optional<ContainerRun> parse(String text) {
    return Optional.of(TEXT.matcher(text))
        .filter(Matcher::matches)
        .map(
            parts ->
                new ContainerRun(
                    parts.group(1),
                    parts.group(2),
                    Instant.ofEpochMilli(Long.parseLong(parts.group(3)))));
  }

  String text() {
    return String.join(" ", FORMAT, pod, containerId, Long.toString(aliveAt.toEpochMilli()));
  }

  boolean isTerminatedIn(JsonObject podObject) {
    return statuses(podObject)
        .anyMatch(
            status ->
                proves(status.getJsonObject("state"), status.getString("containerID", ""))
                    || proves(status.getJsonObject("lastState"), ""));
  }

  private boolean proves(JsonObject state, String defaultId) {
    JsonObject terminated = state == null ? null : state.getJsonObject("terminated");
    if (terminated == null || !containerId.equals(terminated.getString("containerID", defaultId))) {
      return false;
    }
    // With ContainerStatusUnknown or Unknown, the kubelet or the runtime has lost track of it.
    boolean observed = !terminated.getString("reason", "").endsWith("Unknown");
    Instant finished = terminated.getInstant("finishedAt");
    return observed && (finished == null || !finished.isBefore(aliveAt));
  }

  static Stream<JsonObject> statuses(JsonObject pod) {
    return Stream.of("containerStatuses", "initContainerStatuses")
        .flatMap(list -> entries(pod, "status", list));
  }

  /** The objects in a list of the pod's {@code spec} or {@code status}. */
  static Stream<JsonObject> entries(JsonObject pod, String section, String list) {
    return pod.getJsonObject(section, new JsonObject()).getJsonArray(list, new JsonArray()).stream()
        .map(JsonObject.class::cast);
  }
}
