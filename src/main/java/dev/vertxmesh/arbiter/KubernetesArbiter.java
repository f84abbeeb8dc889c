package dev.vertxmesh.arbiter;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * An arbiter that keeps one Lease for each application in the pod's namespace, such as {@code
 * vertx-mesh-shop}, and {@code vertx-mesh-shop.jobs} if it has jobs. It uses the pod's service
 * account, and follows the rotation of its token. The account needs these rules:
 *
 * <pre>
 * - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
 * - {apiGroups: [""], resources: [pods], verbs: [get]}
 * </pre>
 *
 * <p>With the second rule, the verticles of a crashed container fail over as soon as Kubernetes
 * reports it as terminated. Without it, the arbiter logs a warning, and they wait for the timeout.
 *
 * <p>Outside of a pod, set the environment variables {@code KUBERNETES_SERVICE_HOST} and {@code
 * KUBERNETES_SERVICE_PORT}, and set {@code SERVICE_ACCOUNT} to the absolute path of a directory
 * with the files {@code ca.crt}, {@code namespace} and {@code token}.
 */
public final class KubernetesArbiter implements Arbiter {

  private final Map<String, String> environment;
  private final Supplier<OwnProcess> process;
  private final Duration deadline;

  /** Creates the arbiter, without connecting. */
  public KubernetesArbiter() {
    this(System.getenv(), OwnProcess::inspect, SessionThread.DEADLINE);
  }

  KubernetesArbiter(
      Map<String, String> environment, Supplier<OwnProcess> process, Duration deadline) {
    this.environment = environment;
    this.process = process;
    this.deadline = deadline;
  }

  @Override
  public Session open(String application) {
    Objects.requireNonNull(application, "application");
    return new KubernetesSession(environment, process, application, deadline);
  }

  @Override
  public Session openBeside(Session first, String name) {
    return first instanceof KubernetesSession own ? own.beside(name) : open(name);
  }

  /** Whether the other uses the same API server, as all of one pod do. */
  @Override
  public boolean equals(Object other) {
    return other instanceof KubernetesArbiter same && environment.equals(same.environment);
  }

  @Override
  public int hashCode() {
    return environment.hashCode();
  }

  /** Names the store, without credentials. */
  @Override
  public String toString() {
    return KubernetesSession.STORE;
  }
}
