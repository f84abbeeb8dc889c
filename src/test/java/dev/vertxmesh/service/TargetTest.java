package dev.vertxmesh.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.vertxmesh.protocol.ControllerMessages.RollMesh;
import dev.vertxmesh.protocol.ControllerMessages.SpawnMesh;
import dev.vertxmesh.protocol.Json;
import dev.vertxmesh.protocol.ServiceControl.ServiceState;
import dev.vertxmesh.protocol.ServiceMessages.DeployService;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.service.VersionResolver.Resolved;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class TargetTest {

  private static final String JAR = "shop.jar@0123456789abcdef";
  private static final String ALL_OPTIONS =
      """
      "replicas": 2, "main": "app.jar", "arguments": ["serve"], "workdir": "/srv",
      "jvm-options": ["-Dtoken=hunter2", "-XX:+UseZGC", "-Xss1m", "-javaagent:a.jar=hunter2"],
      "env": {"KEY": "hunter2"}, "update-order": "stop-first",
      "start-timeout-ms": 60000, "stop-timeout-ms": 90000
      """;

  private final SpawnMesh running = standalone(Optional.empty(), ALL_OPTIONS).spec();

  @Test
  void optionsThatAreLeftOutKeepTheirValues() {
    Target scaled = standalone(Optional.of(running), "\"replicas\": 3");
    assertThat(scaled.spec()).isEqualTo(running.withReplicas(3));
    assertThat(scaled.outcome(state(true))).isEqualTo("scaled");
    assertThat(scaled.edit("id", state(true)).update()).isEmpty();
  }

  @Test
  @DisplayName("the options 'accept' and 'watch' apply to an update, but do not trigger one")
  void acceptAndWatchApplyToAnUpdateButDoNotTriggerOne() {
    String once = "\"accept\": [\"GET /items/:id\"], \"watch-ms\": 0";
    assertThat(standalone(Optional.of(running), once).outcome(state(true))).isEqualTo("unchanged");
    RollMesh update =
        standalone(Optional.of(running), once + ", \"memory\": \"64m\"")
            .edit("id", state(true))
            .update()
            .orElseThrow();
    assertThat(update.accept()).contains(List.of("GET /items/:id"));
    assertThat(update.watch()).contains(Duration.ZERO);
  }

  @Test
  void noneRemovesARememberedMinHealthy() {
    SpawnMesh unchecked = standalone(Optional.of(running), "\"min-healthy-ms\": 0").spec();
    assertThat(unchecked.minHealthy()).contains(Duration.ZERO);
    assertThat(standalone(Optional.of(unchecked), "\"min-healthy-ms\": \"none\"").spec())
        .isEqualTo(running);
  }

  @Test
  void requiredJavaAloneTriggersNoUpdate() {
    ServiceDefinition old = running.service().orElseThrow();
    ServiceDefinition inspected = old.compiledFor(21);
    assertThat(inspected.replacing(Optional.of(old))).isEqualTo(old);
    assertThat(inspected.replacing(Optional.empty()).java()).get().hasToString("Java 21 or newer");
    assertThat(Json.read(ServiceDefinition.class, Json.toJson(inspected))).isEqualTo(inspected);
  }

  @Test
  void aReplacingDeploymentResetsOmittedOptions() {
    SpawnMesh slow = standalone(Optional.of(running), "\"min-healthy-ms\": 60000").spec();
    assertThat(standalone(Optional.of(slow), "").spec()).isEqualTo(slow);
    assertThat(standalone(Optional.of(slow), "\"replace\": true").spec())
        .isEqualTo(standalone(Optional.empty(), "").spec());
    assertThat(
            standalone(Optional.of(running), ALL_OPTIONS + ", \"replace\": true")
                .outcome(state(true)))
        .isEqualTo("unchanged");
  }

  @Test
  void aClusteredServiceBecomesStandaloneOnlyOnRequest() {
    Optional<SpawnMesh> clustered =
        Optional.of(target("com.acme.Shop", Optional.empty(), "").spec());
    String replace = "\"replace\": true";

    assertThatThrownBy(() -> standalone(clustered, replace))
        .hasMessageContainingAll("`runtime: clustered`", "`runtime: standalone`");
    assertThat(
            standalone(clustered, replace + ", \"runtime\": \"standalone\"").spec().isStandalone())
        .isTrue();
    assertThat(standalone(Optional.of(running), replace).warnings()).isEmpty();
    assertThat(target("com.acme.Shop", clustered, replace).warnings()).isEmpty();
  }

  @Test
  void aPreviewNamesChangedVariablesWithoutTheirValues() {
    String fields =
        """
        "replicas": 3, "env": {"KEY": "hunter3", "NEW": "hunter4"}, "config": {"key": "hunter5"},
        "jvm-options": ["-Dtoken=hunter6"], "workdir": "none", "stop-timeout-ms": 5000
        """;
    assertThat(
            standalone(Optional.of(running), fields)
                .preview(Optional.of(state(true)))
                .changes()
                .orElseThrow())
        .containsExactlyInAnyOrder(
            "replicas: 2 → 3",
            "env KEY: changed",
            "env NEW: added",
            "conf: added",
            "jvm-options: changed",
            "workdir: removed",
            "stop-timeout: 90s → 5s");
    assertThat(standalone(Optional.of(running), "").preview(Optional.of(state(true))).changes())
        .contains(List.of());
  }

  @Test
  void eachOptionCanBeCleared() {
    String cleared =
        """
        "main": "none", "arguments": [], "workdir": "none", "jvm-options": [], "unset-env": ["KEY"],
        "update-order": "start-first", "start-timeout-ms": 0, "stop-timeout-ms": 0
        """;
    assertThat(standalone(Optional.of(running), cleared).spec())
        .isEqualTo(standalone(Optional.empty(), "\"replicas\": 2").spec());
  }

  @Test
  void theSameJarChangesNothingUnlessAnUpdateHasHalted() {
    Target again = standalone(Optional.of(running), "\"jar\": \"" + JAR + "\"");
    assertThat(again.outcome(state(true))).isEqualTo("unchanged");
    assertThat(again.outcome(state(false))).isEqualTo("updated");
  }

  @Test
  @DisplayName("the description omits the values of environment variables and JVM options")
  void theDescriptionHasNoValueOfAVariableOrJvmOption() {
    JsonObject description = ServiceDescription.of(running);
    assertThat(description.getJsonArray("jvm-options"))
        .containsExactly("-Dtoken", "-XX:+UseZGC", "-Xss", "-javaagent");
    assertThat(description.encode())
        .contains("standalone", "app.jar", "serve", "/srv", "KEY", "stop-first", "90000")
        .doesNotContain("hunter2");
  }

  @Test
  void aHealthUrlIsAlsoReadFromAFieldOfItsOwn() {
    ServiceDefinition service =
        target("Shop", Optional.empty(), "\"health\": \"http://a:1/up\"")
            .spec()
            .service()
            .orElseThrow();
    JsonObject stored = Json.toJson(service);

    assertThat(stored.getString("health")).isEqualTo("http://a:1/up");
    assertThat(Json.read(ServiceDefinition.class, stored)).isEqualTo(service);
    stored.put("health", "/up").put("health-url", "http://a:1/up");
    assertThat(Json.read(ServiceDefinition.class, stored)).isEqualTo(service);
  }

  private ServiceState state(boolean uniform) {
    return new ServiceState(
        running,
        7,
        3,
        uniform,
        false,
        false,
        true,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static Target standalone(Optional<SpawnMesh> current, String fields) {
    return target(ServiceDefinition.NO_VERTICLE, current, fields);
  }

  private static Target target(String type, Optional<SpawnMesh> current, String fields) {
    DeployService request =
        Json.read(DeployService.class, new JsonObject("{" + fields + "}").put("service", "shop"));
    ServiceDefinition definition =
        request.applyTo(Target.kept(request, current).flatMap(SpawnMesh::service), type);
    return Target.of(request, current, JAR, new Resolved(definition, List.of()));
  }
}
