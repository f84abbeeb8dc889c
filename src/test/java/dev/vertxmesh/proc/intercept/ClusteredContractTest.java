package dev.vertxmesh.proc.intercept;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ApplicationMetrics;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Deadlines;
import dev.vertxmesh.service.serving.ReplicaContract;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class ClusteredContractTest extends ReplicaContract {

  private static TestCluster cluster;

  private ProcBench bench;

  @BeforeAll
  static void startCluster() {
    cluster = TestCluster.of(1);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @AfterEach
  void close() {
    bench.kill(Ranks.of(0));
    bench.close();
  }

  @Override
  protected void launch(Duration stopTimeout) {
    JsonObject service =
        new JsonObject()
            .put("verticle", Application.class.getName())
            .put("config", JsonObject.of("port", port, "files", files.toString()))
            .put("health", HEALTH)
            .put("metrics", METRICS)
            .put("stop-timeout-ms", stopTimeout.toMillis());
    bench = ProcBench.service(cluster, "p" + port, Json.read(ServiceDefinition.class, service));
    bench.spawned(
        ProcBench.startFirst(ProcBench.MESH, ServiceDefinition.ACTOR_TYPE, 1, new JsonObject()));
  }

  @Override
  protected void awaitReady() {
    bench.awaitStatus(0, Status.RUNNING);
  }

  @Override
  protected Optional<String> unhealthy() {
    return bench.traffic().unhealthy();
  }

  @Override
  protected long requests() {
    return bench.traffic().requests();
  }

  @Override
  protected ApplicationMetrics scrape() {
    return ProcBench.get(
            bench.ask(
                Action.SCRAPE_REPLICA,
                new ApplicationMetrics.Query(ProcBench.MESH),
                ApplicationMetrics.class))
        .inflate();
  }

  @Override
  protected void beginStop(Duration stopTimeout) {
    bench.stop(Ranks.of(0), Deadlines.stopDeadlineFor(stopTimeout));
  }

  @Override
  protected int awaitStop() {
    String cause = bench.awaitStatus(0, Status.STOPPED).event().orElseThrow().cause().message();
    Matcher count = Pattern.compile("(\\d+) requests? \\w+ interrupted").matcher(cause);
    return count.find() ? Integer.parseInt(count.group(1)) : 0;
  }
}
