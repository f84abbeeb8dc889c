package dev.vertxmesh.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The manifest, the image and the code of {@code docs/shop} fit one another. */
class SampleManifestTest {

  private static final Path FOLDER = Path.of("docs", "shop");

  private final Map<String, JsonNode> objects = new HashMap<>();
  private final Map<String, JsonNode> variables = new HashMap<>();
  private JsonNode pod;
  private JsonNode container;

  @BeforeEach
  void readManifest() throws IOException {
    try (MappingIterator<JsonNode> documents =
        new YAMLMapper().readerFor(JsonNode.class).readValues(read("kubernetes.yaml"))) {
      documents.forEachRemaining(
          object ->
              objects.put(text(object, "/kind") + " " + text(object, "/metadata/name"), object));
    }
    pod = objects.get("Deployment shop").requiredAt("/spec/template");
    container = pod.requiredAt("/spec/containers/0");
    container.path("env").forEach(variable -> variables.put(text(variable, "/name"), variable));
  }

  @Test
  void everySelectorFindsThePods() {
    assertThat(
            List.of(
                objects.get("Deployment shop").at("/spec/selector/matchLabels"),
                objects.get("PodDisruptionBudget shop").at("/spec/selector/matchLabels"),
                objects.get("Service shop").at("/spec/selector")))
        .containsOnly(pod.requiredAt("/metadata/labels"));
  }

  @Test
  void theCodeHasTheVariablesThePortAndTheProbedPaths() throws IOException {
    String main = read("src/main/java/shop/Main.java");
    assertThat(variables.keySet())
        .filteredOn(name -> !main.contains("variable(\"" + name + "\")"))
        .containsExactlyInAnyOrder("POD_NAME", "MESH_CLUSTER_KEYS");
    assertThat(main).contains("orElse(" + text(container, "/ports/0/containerPort") + ")");
    assertThat(read("src/main/java/shop/Web.java"))
        .contains(
            text(container, "/startupProbe/httpGet/path") + "\").handler(live)",
            text(container, "/livenessProbe/httpGet/path") + "\").handler(live)",
            text(container, "/readinessProbe/httpGet/path") + "\").handler(ready)");
    assertThat(value("MESH_CLUSTER_KEYS"))
        .startsWith(text(container, "/volumeMounts/0/mountPath") + "/");
  }

  @Test
  void podsFindEachOtherThroughTheArbiter() throws IOException {
    assertThat(read("src/main/java/shop/Main.java"))
        .contains("cluster.arbiter(\"shop\", new KubernetesArbiter())");
    assertThat(container.path("ports").findValuesAsText("containerPort")).contains("5701", "15701");
  }

  @Test
  void aPodHasOnlyWhatTheArbiterNeeds() {
    String account = text(pod, "/spec/serviceAccountName");
    JsonNode binding = objects.get("RoleBinding shop");
    assertThat(objects).containsKey("ServiceAccount " + account);
    assertThat(text(binding, "/subjects/0/name")).isEqualTo(account);
    assertThat(objects.get("Role " + text(binding, "/roleRef/name")).path("rules"))
        .extracting(rule -> rule.path("resources") + " " + rule.path("verbs"))
        .containsExactly("[\"leases\"] [\"get\",\"create\",\"update\"]", "[\"pods\"] [\"get\"]");
    assertThat(text(variables.get("POD_NAME"), "/valueFrom/fieldRef/fieldPath"))
        .isEqualTo("metadata.name");
  }

  @Test
  void theSampleDependsOnThisVersion() throws IOException {
    String version = read("pom.xml").split("</?vertx-mesh.version>", -1)[1];
    assertThat(Path.of("pom.xml"))
        .content()
        .contains("<artifactId>vertx-mesh</artifactId>\n  <version>" + version + "</version>");
  }

  private String value(String variable) {
    return text(variables.get(variable), "/value");
  }

  private static String text(JsonNode node, String pointer) {
    return node.requiredAt(pointer).asText();
  }

  private static String read(String file) throws IOException {
    return Files.readString(FOLDER.resolve(file));
  }
}
