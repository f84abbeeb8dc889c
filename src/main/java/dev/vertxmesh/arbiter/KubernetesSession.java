package dev.vertxmesh.arbiter;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.platform.machine.Client;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** A session of {@link KubernetesArbiter}. */
final class KubernetesSession implements Arbiter.Session, Client {

  static final String STORE = "the Kubernetes API";

  private final SessionThread thread;
  private final Function<Vertx, Future<KubernetesApi>> open;
  private final Reconnecting<KubernetesApi> leaseApi;

  /** A second connection, so that no request for a pod delays or fails a renewal. */
  private final Reconnecting<KubernetesApi> podApi;

  private final KubernetesLease lease;
  private final OwnContainer container;
  private final Optional<String> serverName;
  private final Terminations terminations = new Terminations();

  KubernetesSession(
      Map<String, String> environment,
      Supplier<OwnProcess> process,
      String application,
      Duration deadline) {
    open = vertx -> KubernetesApi.open(vertx, environment);
    thread = new SessionThread(deadline, false);
    leaseApi = new Reconnecting<>(thread, () -> STORE, open, KubernetesApi::close);
    podApi = new Reconnecting<>(thread, () -> STORE, open, KubernetesApi::close);
    lease = new KubernetesLease(application);
    serverName = Optional.ofNullable(environment.get("KUBERNETES_SERVICE_HOST")).map(String::strip);
    container =
        new OwnContainer(
            podApi, environment, thread.call(vertx -> vertx.executeBlocking(process::get)));
  }

  @Override
  public Future<Optional<Versioned>> read() {
    return call(lease::read);
  }

  @Override
  public Future<Optional<String>> compareAndSet(Optional<String> expectedVersion, String text) {
    return call(api -> lease.compareAndSet(api, expectedVersion, text));
  }

  private <T> Future<T> call(Function<KubernetesApi, Future<T>> operation) {
    return leaseApi.call(api -> operation.apply(api).onSuccess(reachable -> container.identify()));
  }

  @Override
  public List<String> serverNames() {
    return serverName.stream().toList();
  }

  @Override
  public Optional<String> identity() {
    return container.identity().map(ContainerRun::text);
  }

  @Override
  public Future<Set<String>> terminated(Set<String> identities) {
    Set<String> asked = Set.copyOf(identities);
    return podApi.call(api -> terminations.among(api, asked));
  }

  @Override
  public Future<Void> close() {
    return thread.close();
  }

  /** Another Lease, on this session's thread, and with a connection of its own. */
  Arbiter.Session beside(String name) {
    KubernetesLease other = new KubernetesLease(name);
    Reconnecting<KubernetesApi> client =
        new Reconnecting<>(thread, () -> STORE, open, KubernetesApi::close);
    return new Arbiter.Session() {
      @Override
      public Future<Optional<Versioned>> read() {
        return client.call(other::read);
      }

      @Override
      public Future<Optional<String>> compareAndSet(Optional<String> expected, String text) {
        return client.call(api -> other.compareAndSet(api, expected, text));
      }

      @Override
      public Future<Void> close() {
        return Future.succeededFuture();
      }
    };
  }
}
