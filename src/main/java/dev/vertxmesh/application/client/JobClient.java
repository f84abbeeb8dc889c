package dev.vertxmesh.application.client;

import dev.vertxmesh.application.schedule.DeclaredJob;
import dev.vertxmesh.application.schedule.Job;
import dev.vertxmesh.registry.FencedEntries;
import dev.vertxmesh.registry.MeshRecord;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Declares jobs, each as a singleton.
 *
 * @param jobs the jobs of this Vert.x instance, by name
 */
public record JobClient(MeshClient client, LocalMap<String, DeclaredJob> jobs, boolean hasArbiter) {

  /** How many jobs an arbiter's record has room for, even with the longest names. */
  static final int MAX_JOBS = 1_000;

  /** Admits a job, and has {@code offer} open it. A job that was never opened is forgotten. */
  public <T> Future<T> declare(Job job, Function<DeclaredJob, Future<T>> offer) {
    Vertx vertx = client.vertx();
    boolean isNew = !jobs.containsKey(job.name());
    DeclaredJob declared =
        jobs.computeIfAbsent(job.name(), name -> new DeclaredJob(vertx, client.settings(), job));
    return (isNew ? requireRoom(job.name()) : Future.succeededFuture())
        .compose(admitted -> offer.apply(declared))
        .onFailure(
            refused -> {
              if (!declared.isOpen()) {
                remove(job.name());
              }
            });
  }

  /** Counts the jobs of this JVM, including the new one, and those that other JVMs offer. */
  private Future<?> requireRoom(String name) {
    Set<String> recorded = store().map(FencedEntries::recorded).orElse(Set.of());
    Set<String> own = Set.copyOf(jobs.keySet());
    if ((!hasArbiter && recorded.isEmpty())
        || Stream.concat(own.stream(), recorded.stream()).distinct().count() <= MAX_JOBS) {
      return Future.succeededFuture();
    }
    return client
        .registry()
        .meshes()
        .list()
        .map(
            meshes -> {
              Set<String> names = new HashSet<>(own);
              meshes.stream().map(MeshRecord::name).filter(recorded::contains).forEach(names::add);
              if (names.size() > MAX_JOBS) {
                throw client
                    .failures()
                    .of(
                        "job '%s': an application with an arbiter has room for %s jobs. Withdraw one, or use perKey for work per tenant"
                            .formatted(name, MAX_JOBS));
              }
              return null;
            });
  }

  private Optional<FencedEntries> store() {
    return client.registry().controllers().entries();
  }

  public Future<Void> remove(String name) {
    return Optional.ofNullable(jobs.remove(name))
        .map(DeclaredJob::close)
        .orElseGet(Future::succeededFuture);
  }
}
