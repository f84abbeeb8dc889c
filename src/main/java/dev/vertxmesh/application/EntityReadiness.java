package dev.vertxmesh.application;

import dev.vertxmesh.model.EntityCounts;
import dev.vertxmesh.proc.entity.EntityHosts;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.EventBusClient;
import dev.vertxmesh.protocol.JvmMessages.DescribeJvm;
import dev.vertxmesh.protocol.JvmMessages.JvmReport;
import dev.vertxmesh.registry.ProcRecord;
import dev.vertxmesh.registry.Registry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Finds the names whose entities have never started in this JVM, although they start in another.
 * Ids are hashed evenly, so ids that do not exist, and a database that is away, fail in all JVMs
 * alike. Other JVMs are asked only while entities fail here.
 */
final class EntityReadiness {

  /** For each id that fails in another JVM, and for one more, so many must fail here. */
  private static final int EVIDENCE = 20;

  /** Probes time out after a second by default. */
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private EntityReadiness() {}

  static Future<List<String>> problems(Vertx vertx) {
    EntityHosts hosts = EntityHosts.of(vertx);
    List<Future<String>> found =
        hosts.failingIds().entrySet().stream()
            .filter(name -> name.getValue() >= EVIDENCE && !hosts.hasStartedAny(name.getKey()))
            .map(name -> problem(vertx, name.getKey(), name.getValue()))
            .toList();
    return Future.join(found)
        .otherwiseEmpty()
        .map(done -> found.stream().filter(Future::succeeded).map(Future::result).toList());
  }

  /** Fails unless another JVM does better. */
  private static Future<String> problem(Vertx vertx, String name, long failing) {
    return Registry.of(vertx)
        .procs()
        .list()
        .compose(
            procs ->
                Future.any(
                    procs.stream().map(proc -> doesBetter(vertx, proc, name, failing)).toList()))
        .expecting(any -> any.size() > 0)
        .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .map(
            "%s ids of %s have failed to start in this JVM, and none has started, unlike in another"
                .formatted(failing, name));
  }

  private static Future<?> doesBetter(Vertx vertx, ProcRecord proc, String name, long failing) {
    return new EventBusClient(vertx)
        .ask(proc.address(), Action.DESCRIBE_JVM, new DescribeJvm(name), JvmReport.class, TIMEOUT)
        .expecting(
            report -> {
              EntityCounts counts = report.entitiesOf(name);
              return counts.starts() > counts.failures()
                  && EVIDENCE * (report.failingIdsOf(name) + 1) <= failing;
            });
  }
}
