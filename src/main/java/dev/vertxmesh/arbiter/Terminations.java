package dev.vertxmesh.arbiter;

import static java.util.stream.Collectors.toUnmodifiableSet;

import io.vertx.core.Future;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Asks Kubernetes which containers have terminated. Only the session's thread uses it. */
final class Terminations {

  /** When many JVMs suspect each other, the load on the API server must not grow quadratically. */
  private static final int PODS_PER_CALL = 3;

  /** In the order in which they are due. */
  private final Set<ContainerRun> suspected = new LinkedHashSet<>();

  private final Set<ContainerRun> proved = new HashSet<>();

  Future<Set<String>> among(KubernetesApi api, Set<String> identities) {
    List<ContainerRun> asked =
        identities.stream().flatMap(text -> ContainerRun.parse(text).stream()).toList();
    proved.retainAll(asked);
    suspected.retainAll(asked);
    suspected.addAll(asked);
    suspected.removeAll(proved);
    List<ContainerRun> due = suspected.stream().limit(PODS_PER_CALL).toList();
    due.forEach(suspected::remove);
    suspected.addAll(due);
    return Future.all(due.stream().map(run -> check(api, run)).toList())
        .map(
            checked ->
                asked.stream()
                    .filter(proved::contains)
                    .map(ContainerRun::text)
                    .collect(toUnmodifiableSet()));
  }

  /** A missing pod proves nothing: it may have been deleted while its node is unreachable. */
  private Future<?> check(KubernetesApi api, ContainerRun run) {
    return api.pod(run.pod())
        .andThen(
            pod -> {
              if (pod.succeeded() && pod.result().filter(run::isTerminatedIn).isPresent()) {
                proved.add(run);
              }
            });
  }
}
