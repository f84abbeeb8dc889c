package dev.vertxmesh.simulation;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.ServiceMessages.Deployed;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replicas and migrations run only on hosts that have their Java. */
@Tag("computing")
class JavaScenariosTest extends ScriptedScenario {

  private final JsonObject options =
      JsonObject.of("service", Deployments.SERVICE, "jar", Version.good(1).jar())
          .put("before-update", List.of("1", "0"));

  @BeforeEach
  void start() {
    world.machine("c").java = List.of(17, 25);
    world.start("a", "b", "c");
  }

  private Future<Deployed> deploy(int java, int replicas) {
    options.put("java", java).put("replicas", replicas);
    return world.host("a").deploy(Json.read(DeployService.class, options));
  }

  private List<String> hosts() {
    return running(Deployments.PROCS).stream().map(one -> one.proc.host.machine.name).toList();
  }

  @Test
  void replicasOnlyRunOnHostsWithTheRequiredJava() {
    result(deploy(25, 2));
    result(deploy(25, 3));
    world.run(ofMinutes(2));
    assertThat(hosts()).containsExactly("c", "c", "c");
    assertThat(world.migrations.all)
        .extracting(run -> run.host)
        .containsExactly(world.host("c").jvm);

    faults.powerOff(world.host("c"));
    world.run(ofMinutes(2));
    assertThat(hosts()).isEmpty();

    world.start("c");
    world.run(ofMinutes(2));
    assertThat(hosts()).containsExactly("c", "c", "c");
  }

  @ParameterizedTest
  @CsvSource({
    "standalone,start-first",
    "standalone,stop-first",
    "clustered,start-first",
    "clustered,stop-first"
  })
  void updateMigratesReplicasToHostsWithTheRequiredJava(String runtime, String order) {
    options.put("runtime", runtime).put("update-order", order);
    result(deploy(17, 3));
    assertThat(hosts()).containsExactlyInAnyOrder("a", "b", "c");

    result(deploy(25, 3));
    assertThat(hosts()).containsExactly("c", "c", "c");
  }

  @Test
  void rollbackIsRefusedIfItsJavaVersionIsNoLongerAvailable() {
    result(deploy(25, 2));
    result(deploy(17, 2));
    faults.powerOff(world.host("c"));
    world.run(ofMinutes(2));
    List<String> before = hosts();

    assertThat(failure(command(Deployments.PROCS, Action.ROLL, JsonObject.of("version", 1))))
        .hasMessageContainingAll("needs Java 25", "host a has 17");
    assertThat(hosts()).hasSize(2).isEqualTo(before);
  }

  @Test
  void deploymentIsRefusedIfNoHostHasTheRequiredJava() {
    assertThat(failure(deploy(21, 1)))
        .hasMessageContainingAll("needs Java 21", "host c has 17, 25");
    assertThat(world.migrations.all).isEmpty();
  }
}
