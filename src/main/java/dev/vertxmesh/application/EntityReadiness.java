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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Finds the names whose entities have never started in this JVM, although they start in another.
 * Ids are hashed evenly, so ids that do not exist, and a database that is away, fail in all JVMs
 * alike. Other JVMs are asked only while entities fail here.
 */
final class EntityReadiness {

  /**
   * For each id that fails in another JVM, and for one more, so many must fail here. If ids fail in
   * both alike, that happens by chance less than once in a million times.
   */
  private static final int EVIDENCE = 20;

  /** Probes time out after a second by default. */
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private static final String PROBLEM =
      "%s ids of %s have failed to start in this JVM, and none has started, %s";

  private EntityReadiness() {}

  static Future<List<String>> problems(Vertx vertx) {
    EntityHosts hosts = EntityHosts.of(vertx);
    List<Future<Optional<String>>> found =
        hosts.failingIds().entrySet().stream()
            .filter(name -> name.getValue() >= EVIDENCE && !hosts.hasStartedAny(name.getKey()))
            .map(name -> problem(vertx, name.getKey(), name.getValue()))
            .toList();
    return Future.all(found)
        .map(all -> found.stream().flatMap(problem -> problem.result().stream()).toList());
  }

  /** Asks the other JVMs, on the current context. Never fails. */
  private static Future<Optional<String>> problem(Vertx vertx, String name, long failing) {
    Registry registry = Registry.of(vertx);
    List<JvmReport> reports = new ArrayList<>();
    return registry
        .procs()
        .list()
        .compose(
            procs ->
                Future.join(
                    procs.stream()
                        .filter(proc -> !proc.node().equals(registry.membership().localNode()))
                        .map(proc -> describe(vertx, proc, name).onSuccess(reports::add))
                        .toList()))
        .timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .transform(asked -> Future.succeededFuture(compare(name, failing, reports, asked.cause())))
        .map(found -> found.map(others -> PROBLEM.formatted(failing, name, others)));
  }

  /** The timeout of the whole comparison comes first. */
  private static Future<JvmReport> describe(Vertx vertx, ProcRecord proc, String name) {
    DescribeJvm query = new DescribeJvm(name);
    return new EventBusClient(vertx)
        .ask(proc.address(), Action.DESCRIBE_JVM, query, JvmReport.class, TIMEOUT.multipliedBy(2));
  }

  private static Optional<String> compare(
      String name, long failing, List<JvmReport> reports, Throwable failure) {
    if (reports.stream().anyMatch(report -> doesBetter(report, name, failing))) {
      return Optional.of("unlike in another");
    }
    boolean compared = reports.stream().anyMatch(report -> report.entitiesOf(name).starts() > 0);
    return failure instanceof TimeoutException && !compared
        ? Optional.of("and no other JVM has reported on its own")
        : Optional.empty();
  }

  private static boolean doesBetter(JvmReport report, String name, long failing) {
    EntityCounts counts = report.entitiesOf(name);
    return counts.starts() > counts.failures()
        && EVIDENCE * (report.failingIdsOf(name) + 1) <= failing;
  }
}
