package dev.vertxmesh.arbiter;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the id of this JVM's container in the status of its pod. In doubt it finds none, which only
 * makes a failover wait for the timeout.
 */
final class OwnContainer {

  private static final Logger LOG = LoggerFactory.getLogger(KubernetesArbiter.class);

  /** A status has whole seconds, and the runtime does not take its time when the kernel does. */
  private static final Duration TOLERANCE = Duration.ofSeconds(2);

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Reconnecting<KubernetesApi> client;
  private final Map<String, String> environment;
  private final Future<OwnProcess> process;
  private final long createdAt = System.nanoTime();
  private volatile Optional<ContainerRun> identity = Optional.empty();
  private long nextAttemptAt = createdAt;
  private boolean searching;
  private boolean warned;

  OwnContainer(
      Reconnecting<KubernetesApi> client,
      Map<String, String> environment,
      Future<OwnProcess> process) {
    this.client = client;
    this.environment = environment;
    this.process = process;
  }

  Optional<ContainerRun> identity() {
    return identity;
  }

  /** Looks for the container in the background, if that is due. Call it on the session's thread. */
  void identify() {
    if (identity.isEmpty() && !searching && System.nanoTime() - nextAttemptAt >= 0) {
      searching = true;
      client
          .call(api -> process.compose(own -> ownPod(api).map(pod -> find(pod, own, environment))))
          .onComplete(this::searched);
    }
  }

  private void searched(AsyncResult<Optional<ContainerRun>> outcome) {
    long now = System.nanoTime();
    long age = now - createdAt;
    searching = false;
    nextAttemptAt = now + Math.min(age / 4, PATIENCE.toNanos());
    if (outcome.succeeded()) {
      identity = outcome.result();
      if (identity.isEmpty() && age > PATIENCE.toNanos()) {
        warn("the pod's status has no running container that started with this JVM");
      }
    } else if (outcome.cause() instanceof ArbiterConfigurationException wrong) {
      warn(wrong.getMessage());
    }
  }

  private void warn(String reason) {
    if (!warned) {
      warned = true;
      LOG.warn(
          "If this container crashes, its verticles fail over only after the timeout: {}", reason);
    }
  }

  private Future<JsonObject> ownPod(KubernetesApi api) {
    String variable =
        environment.getOrDefault("POD_NAME", environment.getOrDefault("HOSTNAME", ""));
    return api.podOfToken()
        .compose(
            claim -> {
              String name = claim.map(pod -> pod.getString("name")).orElse(variable.strip());
              Optional<String> uid = claim.map(pod -> pod.getString("uid"));
              if (name.isEmpty()) {
                throw unknownPod(name);
              }
              return api.pod(name)
                  .map(found -> found.filter(pod -> uid.map(uidOf(pod)::equals).orElse(true)))
                  .map(found -> found.orElseThrow(() -> unknownPod(name)));
            });
  }

  private static ArbiterConfigurationException unknownPod(String name) {
    return new ArbiterConfigurationException(
        "this JVM's pod '" + name + "' was not found. Set POD_NAME to the pod's metadata.name");
  }

  private static String uidOf(JsonObject pod) {
    return pod.getJsonObject("metadata").getString("uid");
  }

  /**
   * Empty until the status shows a container that started with this process. After a restart, it
   * may at first show the predecessor as running.
   */
  static Optional<ContainerRun> find(
      JsonObject pod, OwnProcess process, Map<String, String> environment) {
    Optional<String> mounted = process.containerName(uidOf(pod));
    String name =
        mounted
            .or(() -> onlyContainer(pod))
            .or(() -> Optional.ofNullable(environment.get("CONTAINER_NAME")))
            .orElseThrow(
                () ->
                    new ArbiterConfigurationException(
                        "the pod has several containers. Set CONTAINER_NAME to that of this JVM"));
    // Without the mount, nothing shows that the ancestors belong to the container.
    Instant earliest =
        (mounted.isPresent() ? process.ancestorStarted() : process.started()).minus(TOLERANCE);
    Instant latest = process.aliveAt().plus(TOLERANCE);
    String podName = pod.getJsonObject("metadata").getString("name");
    return ContainerRun.statuses(pod)
        .filter(status -> name.equals(status.getString("name")))
        .filter(status -> startedBetween(status, earliest, latest))
        .findFirst()
        .map(status -> status.getString("containerID"))
        .map(id -> new ContainerRun(podName, id, process.aliveAt()));
  }

  private static Optional<String> onlyContainer(JsonObject pod) {
    Stream<JsonObject> sidecars =
        ContainerRun.entries(pod, "spec", "initContainers")
            .filter(container -> container.containsKey("restartPolicy"));
    List<JsonObject> all =
        Stream.concat(ContainerRun.entries(pod, "spec", "containers"), sidecars).toList();
    return all.size() == 1 ? Optional.of(all.get(0).getString("name")) : Optional.empty();
  }

  private static boolean startedBetween(JsonObject status, Instant earliest, Instant latest) {
    return Optional.ofNullable(status.getJsonObject("state"))
        .map(state -> state.getJsonObject("running"))
        .map(running -> running.getInstant("startedAt"))
        .filter(started -> !started.isBefore(earliest) && !started.isAfter(latest))
        .isPresent();
  }
}
