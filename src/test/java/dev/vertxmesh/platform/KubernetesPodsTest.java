package dev.vertxmesh.platform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.FreePorts;
import dev.vertxmesh.arbiter.ControlPlane;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("full")
class KubernetesPodsTest {

  @Test
  void addressIsFreeOnceAllSelectedPodsThatHaveItHaveTerminated(@TempDir Path directory)
      throws IOException, GeneralSecurityException {
    try (ControlPlane plane = ControlPlane.start(directory, FreePorts::one)) {
      plane.createAccount("shop", List.of("get"), List.of("list"));
      add(plane, "evicted", "shop", "Failed", "10.1.0.1");
      add(plane, "stranger", "other", "Running", "10.1.0.1");
      add(plane, "completed", "shop", "Succeeded", "10.1.0.2");
      add(plane, "earlier", "shop", "Failed", "10.1.0.3");
      add(plane, "later", "shop", "Pending", "10.1.0.3");
      add(plane, "unreachable", "shop", "Unknown", "10.1.0.4");
      Path account = Path.of(plane.environmentOfAccount("shop").get("SERVICE_ACCOUNT"));
      Map<String, String> settings = new HashMap<>();
      settings.put("kubernetes-master", "https://127.0.0.1:" + plane.port());
      settings.put("namespace", ControlPlane.NAMESPACE);
      settings.put("api-token", Files.readString(account.resolve("token")));
      settings.put("ca-certificate", Files.readString(account.resolve("ca.crt")));
      KubernetesPods pods = new KubernetesPods(settings);

      assertThat(pods.terminated()).as("of the namespace").containsOnly("10.1.0.2");
      settings.putAll(Map.of("pod-label-name", "app,tier", "pod-label-value", "shop,web"));
      assertThat(pods.terminated()).containsOnly("10.1.0.1", "10.1.0.2");
      settings.put("api-token", "expired");
      assertThat(pods.terminated()).as("without an answer").isEmpty();
    }
  }

  private static void add(ControlPlane plane, String name, String app, String phase, String ip) {
    String path = ControlPlane.PODS + "/" + name;
    plane.createPod(name, "shop", "shop");
    JsonObject labels = JsonObject.of("labels", JsonObject.of("app", app, "tier", "web"));
    plane.send("PATCH", path, JsonObject.of("metadata", labels));
    JsonObject status = JsonObject.of("phase", phase, "podIP", ip);
    plane.send("PATCH", path + "/status", JsonObject.of("status", status));
  }
}
