package dev.vertxmesh.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.ProcMessages.ResizeActors;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The notice of a new extent, when a proc does not answer or the controller is lost. */
class ResizeScenariosTest extends ScriptedScenario {

  /** The sizes of which the proc on host b has been notified. */
  private final List<Integer> notified = new ArrayList<>();

  private boolean answers;
  private int lost;

  @BeforeEach
  void deployShop() {
    deploy(Spec.pool(3), Spec.actors(SHOP).each("actors", 4));
    String proc = Addresses.proc(proc(hostsOf(POOL).indexOf("b")).id);
    world.network.onReceived =
        request -> {
          if (request.address().equals(proc) && request.body() instanceof ResizeActors resize) {
            if (!answers) {
              lost++;
              return Promise.promise().future();
            }
            notified.add(resize.extent().ranks());
          }
          return request.handle();
        };
  }

  private Command scaleDown() {
    Command scaling = operator.scale(SHOP, 2);
    world.await("the first notice", () -> lost > 0);
    world.run(ofSeconds(1));
    assertThat(record(SHOP).orElseThrow().extent().ranks()).isEqualTo(12);
    return scaling;
  }

  @Test
  void unreachableProcDelaysTheScalingAndIsNotifiedLater() {
    succeeds(scaleDown());
    answers = true;
    world.run(ofSeconds(60));
    assertThat(notified).containsExactly(8);
  }

  @Test
  void successorOfTheControllerNotifiesTheActors() {
    scaleDown();
    faults.crash(world.host("a"));
    answers = true;
    convergesOn(SHOP, 8, V1);
    assertThat(notified).containsExactly(8);
  }
}
