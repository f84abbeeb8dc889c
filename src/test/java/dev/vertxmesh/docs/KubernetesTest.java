package dev.vertxmesh.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.vertxmesh.settings.AdminSettings;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import dev.vertxmesh.settings.SettingsLayer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("the manifests of docs/kubernetes fit one another and the code")
class KubernetesTest {

  private static final Path FOLDER = Path.of("docs", "kubernetes");
  private static final String APP = "vertx-mesh";
  private static final int LONGEST_STOP_SECONDS = 95;

  @Test
  @DisplayName("each environment variable is a known setting with a valid value")
  void settings() throws IOException {
    Map<String, String> environment = new TreeMap<>();
    for (JsonNode variable : host().path("env")) {
      String name = variable.path("name").asText();
      if (name.startsWith("MESH_")) {
        environment.put(name, variable.path("value").asText("alpha").replace("$(POD_IP)", "::1"));
      }
    }
    assertThat(environment).containsKeys("MESH_HOST_NAME", "MESH_SPAWN_ALLOW");
    Settings settings = Settings.of(SettingsLayer.environment(environment));
    assertThat(settings.warnings()).isEmpty();
    assertThat(settings.get(MeshSettings.HOST_MAX_PROCS)).isEqualTo(4);
    assertThat(settings.get(MeshSettings.PROCESS_EXIT_TIMEOUT)).isEqualTo(drain());
  }

  @Test
  @DisplayName("a service can be deployed, and its port is admitted to the pods of the hosts")
  void application() throws IOException {
    Map<String, String> limit =
        Map.of("MESH_HOST_JAR_LIMIT", variable("MESH_HOST_JAR_LIMIT").path("value").asText());
    assertThat(Settings.of(SettingsLayer.environment(limit)).get(MeshSettings.HOST_JAR_LIMIT))
        .hasValueSatisfying(bytes -> assertThat(bytes).isPositive());

    JsonNode service = document("application.yaml", "Service").path("spec");
    JsonNode policy = document("application.yaml", "NetworkPolicy").path("spec");
    assertThat(List.of(service.path("selector"), policy.at("/podSelector/matchLabels")))
        .containsOnly(set().at("/spec/template/metadata/labels"));
    assertThat(policy.at("/ingress/0/ports/0/port").asInt())
        .isPositive()
        .isEqualTo(service.at("/ports/0/targetPort").asInt());
  }

  @Test
  @DisplayName("ports, probe paths and service names in the manifests match the code")
  void ports() throws IOException {
    String cluster = Files.readString(Path.of("cluster-config", "kubernetes.xml"));
    JsonNode service = document("service.yaml", "Service");
    assertThat(cluster)
        .contains(">" + APP + ".default.svc.cluster.local<")
        .contains(">" + service.at("/spec/ports/0/port").asText() + "<");
    assertThat(service.at("/metadata/name").asText()).isEqualTo(APP);
    assertThat(service.at("/spec/publishNotReadyAddresses").asBoolean()).isTrue();
    assertThat(set().at("/spec/serviceName").asText()).isEqualTo(APP);

    String http = service.at("/spec/ports/1/port").asText();
    assertThat(Settings.defaults().text(AdminSettings.PORT)).isEqualTo(http);
    assertThat(set().at("/spec/template/metadata/annotations/prometheus.io~1port").asText())
        .isEqualTo(http);
    assertThat(document("network-policy.yaml", "NetworkPolicy").findValue("port").asText())
        .isEqualTo(http);
    assertThat(host().at("/livenessProbe/httpGet/path").asText()).isEqualTo("/health/live");
    assertThat(host().at("/startupProbe/httpGet/path").asText()).isEqualTo("/health/live");
    assertThat(host().at("/readinessProbe/httpGet/path").asText()).isEqualTo("/health/ready");
  }

  @Test
  @DisplayName("a lost pod blocks neither the quorum, nor the start or the eviction of others")
  void recovery() throws IOException {
    int replicas = set().at("/spec/replicas").asInt();
    int majority = replicas / 2 + 1;
    JsonNode budget = document("statefulset.yaml", "PodDisruptionBudget").path("spec");
    assertThat(budget.path("maxUnavailable").asInt()).isBetween(1, replicas - majority);
    assertThat(budget.path("unhealthyPodEvictionPolicy").asText()).isEqualTo("AlwaysAllow");
    assertThat(set().at("/spec/podManagementPolicy").asText()).isEqualTo("Parallel");
    assertThat(variable("MESH_QUORUM_INITIAL_HOSTS").path("value").asInt()).isEqualTo(majority);
  }

  @Test
  @DisplayName("replicas keep their traffic without quorum, and outlive a crash of their host")
  void keepsServing() throws IOException {
    JsonNode probe = host().path("readinessProbe");
    long seconds = probe.path("periodSeconds").asLong() * probe.path("failureThreshold").asLong();
    assertThat(Duration.ofSeconds(seconds)).isGreaterThan(Duration.ofDays(30));
    assertThat(variable("MESH_HOST_DETACHED_TIMEOUT").path("value").asText()).isEqualTo("1h");
    Path script = Path.of(host().at("/command/2").asText());
    assertThat(Files.readString(FOLDER.resolve("Dockerfile")))
        .contains("COPY src/dist/%s %s/".formatted(script.getFileName(), script.getParent()));
    assertThat(Path.of("src/dist").resolve(script.getFileName())).isExecutable();
  }

  @Test
  @DisplayName("the state directory is on a persistent volume")
  void state() throws IOException {
    JsonNode claim = set().at("/spec/volumeClaimTemplates/0/metadata/name");
    assertThat(host().path("volumeMounts"))
        .filteredOn(mount -> mount.path("name").equals(claim))
        .extracting(mount -> mount.path("mountPath"))
        .containsExactly(variable("MESH_HOST_STATE_DIRECTORY").path("value"));
  }

  @Test
  @DisplayName("DNS answers are cached only briefly, so that hosts find each other")
  void finding() throws IOException {
    assertThat(variable("JAVA_TOOL_OPTIONS").path("value").asText())
        .contains("-Dsun.net.inetaddr.ttl=5");
    String renamed = Files.readString(FOLDER.resolve("Dockerfile"));
    assertThat(renamed).contains("/>vertx-mesh\\.default\\.svc\\.cluster\\.local</>" + APP + "</");
  }

  @Test
  @DisplayName("kubectl port-forward reaches the dashboard, which requires a password")
  void dashboard() throws IOException {
    assertThat(variable("MESH_ADMIN_INTERFACE").path("value").asText()).isEqualTo("0.0.0.0");
    assertThat(variable("MESH_ADMIN_TOKEN").at("/valueFrom/secretKeyRef/key").asText())
        .isEqualTo("token");
  }

  private static JsonNode variable(String name) throws IOException {
    return StreamSupport.stream(host().path("env").spliterator(), false)
        .filter(one -> one.path("name").asText().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  @DisplayName("every selector finds the pods of the hosts")
  void selectors() throws IOException {
    List<JsonNode> labels = new ArrayList<>();
    labels.add(document("service.yaml", "Service").at("/spec/selector"));
    labels.add(set().at("/spec/selector/matchLabels"));
    labels.add(set().at("/spec/template/metadata/labels"));
    labels.add(
        document("statefulset.yaml", "PodDisruptionBudget").at("/spec/selector/matchLabels"));
    labels.add(
        document("network-policy.yaml", "NetworkPolicy").at("/spec/podSelector/matchLabels"));
    assertThat(labels).allSatisfy(found -> assertThat(found.path("app").asText()).isEqualTo(APP));
  }

  @Test
  @DisplayName(
      "a pod is unprivileged, has three writable paths, and has egress only to the mesh and DNS")
  void rights() throws IOException {
    JsonNode pod = set().at("/spec/template/spec");
    assertThat(pod.path("automountServiceAccountToken").asBoolean(true)).isFalse();
    assertThat(pod.at("/securityContext/runAsNonRoot").asBoolean()).isTrue();
    assertThat(host().at("/securityContext/readOnlyRootFilesystem").asBoolean()).isTrue();
    assertThat(host().at("/securityContext/allowPrivilegeEscalation").asBoolean(true)).isFalse();
    assertThat(host().path("volumeMounts"))
        .filteredOn(one -> !one.path("readOnly").asBoolean())
        .extracting(one -> one.path("mountPath").asText())
        .containsExactly("/var/lib/vertx-mesh", "/var/lib/vertx-mesh-state", "/tmp");
    assertThat(host().path("env"))
        .filteredOn(one -> one.path("name").asText().equals("MESH_HOST_DIRECTORY"))
        .extracting(one -> one.path("value"))
        .containsExactly(host().at("/volumeMounts/0/mountPath"));

    JsonNode policy = document("network-policy.yaml", "NetworkPolicy").path("spec");
    assertThat(policy.path("policyTypes")).extracting(JsonNode::asText).contains("Egress");
    assertThat(policy.path("egress"))
        .hasSize(2)
        .filteredOn(way -> !way.has("to"))
        .flatExtracting(way -> way.path("ports").findValuesAsText("port"))
        .containsOnly("53", "5353");
  }

  @Test
  @DisplayName(
      "the termination grace period of a pod covers its drain, up to KILL, and the longest stop of"
          + " a host")
  void grace() throws IOException {
    Duration untilKill = Settings.defaults().get(MeshSettings.PROCESS_TERMINATE_TIMEOUT);
    assertThat(set().at("/spec/template/spec/terminationGracePeriodSeconds").asLong())
        .isGreaterThanOrEqualTo(drain().plus(untilKill).toSeconds() + LONGEST_STOP_SECONDS);
  }

  private static Duration drain() throws IOException {
    String drain = host().at("/lifecycle/preStop/exec/command/2").asText();
    Matcher deadline = Pattern.compile("mesh drain .* --deadline (\\d+)s").matcher(drain);
    assertThat(deadline.find()).isTrue();
    return Duration.ofSeconds(Integer.parseInt(deadline.group(1)));
  }

  @Test
  @DisplayName("the heaps of the host and its procs, plus 25 %, fit into the pod's memory")
  void memory() throws IOException {
    Map<String, String> environment = new TreeMap<>();
    host()
        .path("env")
        .forEach(one -> environment.put(one.path("name").asText(), one.path("value").asText()));
    Matcher heap = Pattern.compile("-Xmx(\\d+)m").matcher(environment.get("JAVA_TOOL_OPTIONS"));
    assertThat(heap.find()).isTrue();
    int jvms = 1 + Integer.parseInt(environment.get("MESH_HOST_MAX_PROCS"));
    assertThat(host().at("/resources/limits/memory").asText()).isEqualTo("4Gi");
    assertThat(jvms * Integer.parseInt(heap.group(1)) * 5 / 4).isLessThanOrEqualTo(4 * 1024);
  }

  @Test
  @DisplayName("every file that the image copies exists or is built")
  void image() throws IOException {
    String image = Files.readString(FOLDER.resolve("Dockerfile"));
    List<String> copied =
        Pattern.compile("(?m)^COPY (\\S+)")
            .matcher(image)
            .results()
            .map(one -> one.group(1))
            .toList();
    assertThat(copied).contains("launcher", "cluster-config").hasSize(5);
    assertThat(copied)
        .filteredOn(file -> !file.startsWith("target/"))
        .allSatisfy(file -> assertThat(Path.of(file)).exists());
  }

  private static JsonNode set() throws IOException {
    return document("statefulset.yaml", "StatefulSet");
  }

  private static JsonNode host() throws IOException {
    return set().at("/spec/template/spec/containers/0");
  }

  private static JsonNode document(String file, String kind) throws IOException {
    try (MappingIterator<JsonNode> documents =
        new YAMLMapper().readerFor(JsonNode.class).readValues(FOLDER.resolve(file).toFile())) {
      Optional<JsonNode> found =
          StreamSupport.stream(((Iterable<JsonNode>) () -> documents).spliterator(), false)
              .filter(one -> one.path("kind").asText().equals(kind))
              .findFirst();
      return found.orElseThrow(() -> new AssertionError(file + " has no " + kind));
    }
  }
}
