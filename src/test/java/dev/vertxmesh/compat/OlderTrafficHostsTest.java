package dev.vertxmesh.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.ActionConsumer;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.TrafficReport;
import dev.vertxmesh.protocol.TrafficReport.Query;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
class OlderTrafficHostsTest {

  private static final String CONTROLLER = Addresses.controller("shop-procs");
  private static final Query QUERY = new Query("shop", 5);
  private static final TrafficReport REPORT = new TrafficReport(5000, List.of(), Optional.empty());

  private Vertx vertx;
  private CompatibleClient client;
  private OlderTrafficHosts hosts;

  @BeforeEach
  void connect(Vertx vertx) {
    this.vertx = vertx;
    client = new CompatibleClient(vertx);
    hosts = new OlderTrafficHosts(client);
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  private void reportAt(String address) throws Exception {
    await(
        ActionConsumer.at(vertx, address)
            .on(Action.GET_TRAFFIC, Query.class, query -> Future.succeededFuture(REPORT))
            .open());
  }

  @Test
  void controllerReportsItsTraffic() throws Exception {
    assertThatThrownBy(() -> await(hosts.ask("n", QUERY))).hasMessageContaining(CONTROLLER);
    reportAt(CONTROLLER);

    assertThat(await(hosts.ask("n", QUERY))).isEqualTo(REPORT);
  }

  @Test
  void fallsBackToTheHostAfterAnOlderControllerRefusesOnce() throws Exception {
    AtomicInteger refusals = new AtomicInteger();
    vertx
        .eventBus()
        .consumer(
            CONTROLLER,
            message -> {
              refusals.incrementAndGet();
              message.fail(400, "the message asks for 'get-traffic'; known here: get-state");
            });
    reportAt("mesh.traffic.n");

    assertThat(await(hosts.ask("n", QUERY))).isEqualTo(REPORT);
    assertThat(await(hosts.ask("n", QUERY))).isEqualTo(REPORT);
    assertThat(refusals).hasValue(1);
  }

  @Test
  void olderHostGetsTrafficThroughTheRelayOnTheControllersNode() throws Exception {
    reportAt(CONTROLLER);
    await(hosts.relay("n").open());
    JsonObject query = JsonObject.of("service", "shop", "minutes", 5);

    Future<TrafficReport> report =
        client.ask(
            "mesh.traffic.n",
            Action.GET_TRAFFIC,
            query,
            TrafficReport.class,
            Duration.ofMinutes(1));

    assertThat(await(report)).isEqualTo(REPORT);
  }
}
