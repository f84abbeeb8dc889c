package examples;

import static dev.vertxmesh.real.RealCluster.await;
import static dev.vertxmesh.real.RealCluster.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.frequency;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.node.TestCluster;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ShopIT {

  private final List<String> first = new CopyOnWriteArrayList<>();
  private final List<String> second = new CopyOnWriteArrayList<>();

  @Test
  @DisplayName("the Java samples of the README do what their comments say")
  void readme() {
    try (TestCluster cluster = TestCluster.of(2)) {
      Vertx staying = cluster.node(1);
      Shop.printEvents(staying);
      new Shop(first).start(cluster.node(0));
      new Shop(second).start(staying);
      eventually(
          () -> {
            assertThat(instances("orders")).containsExactly(1, 1);
            assertThat(instances("billing")).containsExactlyInAnyOrder(0, 1);
            assertThat(instances("feed")).containsExactly(6, 6);
            assertThat(instances("web")).containsExactly(1, 1);
            assertThat(instances("scanner")).containsExactlyInAnyOrder(0, 1);
          });

      cluster.close(cluster.node(0));
      eventually(
          () -> {
            assertThat(instances("orders")).containsExactly(0, 1);
            assertThat(instances("billing")).containsExactly(0, 1);
            assertThat(instances("feed")).containsExactly(0, 12);
            assertThat(instances("scanner")).containsExactly(0, 1);
          });

      awaitBilling(staying);
      assertFailureIsPrinted(staying);
      awaitBilling(staying);
    }
  }

  private List<Integer> instances(String name) {
    return List.of(frequency(first, name), frequency(second, name));
  }

  private static void awaitBilling(Vertx vertx) {
    DeliveryOptions brief = new DeliveryOptions().setSendTimeout(2_000);
    eventually(
        () ->
            assertThat(await(vertx.eventBus().request("billing", "7", brief)).body()).isEqualTo(7));
  }

  private static void assertFailureIsPrinted(Vertx vertx) {
    PrintStream console = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      vertx.eventBus().send("billing", "seven");
      eventually(
          () ->
              assertThat(printed.toString(UTF_8).lines())
                  .anyMatch(
                      line -> line.startsWith("{") && line.contains("NumberFormatException")));
    } finally {
      System.setOut(console);
    }
  }
}
