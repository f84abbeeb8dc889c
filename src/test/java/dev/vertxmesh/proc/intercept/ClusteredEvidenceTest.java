package dev.vertxmesh.proc.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.model.Status;
import dev.vertxmesh.node.TestCluster;
import dev.vertxmesh.proc.ProcBench;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ProcMessages.DescribeProc;
import dev.vertxmesh.protocol.ProcMessages.Examination;
import dev.vertxmesh.protocol.ProcMessages.ExamineProc;
import dev.vertxmesh.protocol.ProcMessages.ProcState;
import dev.vertxmesh.protocol.ProcMessages.ProcState.Traffic;
import dev.vertxmesh.protocol.ReplyFailures;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.service.serving.EvidenceContract;
import io.vertx.core.Future;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import shop.Shop;

@Tag("slow")
class ClusteredEvidenceTest extends EvidenceContract {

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
  protected void start() {
    JsonObject config = JsonObject.of("arguments", port + " " + plainPort + " " + signals);
    ServiceDefinition service =
        Json.read(
            ServiceDefinition.class,
            JsonObject.of(
                "verticle",
                Shop.class.getName(),
                "config",
                config,
                "health",
                "/health",
                "stop-timeout-ms",
                ProcBench.PATIENCE.toMillis()));
    bench = ProcBench.service(cluster, "p" + port, service, Map.of("mesh.hang-timeout", "5m"));
    bench.spawned(
        ProcBench.startFirst(ProcBench.MESH, ServiceDefinition.ACTOR_TYPE, 1, new JsonObject()));
    bench.awaitStatus(0, Status.RUNNING);
  }

  @Override
  protected Traffic describe(double shed) {
    DescribeProc question = new DescribeProc(false, true, shed);
    return ProcBench.get(bench.ask(Action.DESCRIBE_PROC, question, ProcState.class))
        .traffic()
        .get(0);
  }

  @Override
  protected Examination examine(boolean withdraw) {
    return ProcBench.get(
        bench.ask(Action.EXAMINE_PROC, new ExamineProc(withdraw), Examination.class));
  }

  @Override
  protected void stop() {
    EventBus others = cluster.node(0).eventBus();
    await()
        .atMost(ProcBench.PATIENCE)
        .until(
            () ->
                ProcBench.get(
                    others
                        .request("pay.later", "")
                        .transform(
                            sent ->
                                Future.succeededFuture(
                                    ReplyFailures.hasNoConsumer(sent.cause())))));
    assertThat(bench.state(0).status()).isEqualTo(Status.RUNNING);
    bench.stop(Ranks.of(0), ProcBench.PATIENCE);
    assertThat(bench.awaitStatus(0, Status.STOPPED).event().orElseThrow().cause().message())
        .doesNotContain("interrupted");
  }
}
