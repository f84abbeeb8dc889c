package dev.vertxmesh.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.runtime.AgentMetrics;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What alerts tell a stop by: it is read once a quarter of a minute, so the last value counts. */
@Timeout(180)
@DisplayName("the desired rank count in a controller's metrics")
@Tag("slow")
class MeasuredMeshTest {

  private static final String CLOSED = "closed";

  @RegisterExtension final ControllerTestSupport mesh = new ControllerTestSupport();

  /** Desired and given up, until the meters are closed. */
  private final List<String> measured = new CopyOnWriteArrayList<>();

  private FakeProc proc;

  @BeforeEach
  void spawn() {
    AgentMetrics.install(
        mesh.vertx(),
        new AgentMetrics() {
          @Override
          public ControllerMetrics mesh(String name, boolean resident) {
            assertThat(resident).isTrue();
            return new ControllerMetrics() {
              @Override
              public void desiredAndGivenUp(int desired, int givenUp) {
                measured.add(desired + " " + givenUp);
              }

              @Override
              public void close() {
                measured.add(CLOSED);
              }
            };
          }
        });
    proc = mesh.procMesh("workers", "hosts=1,procs=1", mesh.host("alpha")).get(0);
    mesh.spawn(
        Order.actors("scores", "workers").each("actors=4").put("restart", "on-failure 1/1m"));
  }

  @AfterEach
  void uninstall() {
    AgentMetrics.install(mesh.vertx(), AgentMetrics.NONE);
  }

  private String last() {
    return measured.get(measured.size() - 1);
  }

  private void awaits(String value) {
    ControllerTestSupport.await(value).until(() -> last().equals(value));
  }

  @Test
  @DisplayName("a rank that was given up still counts as desired until the mesh is stopped")
  void givenUp() {
    assertThat(last()).isEqualTo("4 0");
    proc.refusesSpawns(ErrorCode.CONFLICT, "no such class");
    proc.fails("scores", 2, "broken");
    awaits("4 1");

    mesh.stop("scores");
    assertThat(last()).isEqualTo("0 0");
  }

  @Test
  @DisplayName("stopped ranks do not count as desired")
  void stopped() {
    mesh.stopping("scores", Ranks.range(0, 2), "two fewer", false);
    awaits("2 0");
  }

  @Test
  @DisplayName("the shutdown of a controller's node is not measured as a stop of its mesh")
  void endOfNode() {
    mesh.undeployControllers();
    assertThat(measured.subList(0, measured.indexOf(CLOSED))).containsOnly("4 0");
  }
}
