package dev.vertxmesh.platform;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What Hazelcast's discovery of Kubernetes does not tell about the pods that it finds. */
final class KubernetesPods {

  private static final Logger LOG = LoggerFactory.getLogger(KubernetesPods.class);
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final int TIMEOUT_MILLISECONDS = 5_000;

  /** The containers of such a pod have terminated for good, but it keeps its address. */
  private static final Set<String> FINAL_PHASES = Set.of("Failed", "Succeeded");

  private final Map<String, ?> properties;

  /** {@code properties} are those of the discovery. */
  KubernetesPods(Map<String, ?> properties) {
    this.properties = properties;
  }

  /** Looks a setting of the discovery up in the same order as Hazelcast. */
  Optional<String> setting(String key) {
    String name = "hazelcast.kubernetes." + key;
    String variable = name.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_");
    return Stream.of(
            System.getProperty(name),
            System.getenv(name),
            System.getenv(variable),
            Objects.toString(properties.get(key), null))
        .filter(Objects::nonNull)
        .findFirst()
        .filter(value -> !value.isBlank());
  }

  /**
   * The addresses that only terminated pods have, as far as the API server tells. Kubernetes itself
   * removes those from a service. Blocks.
   */
  Set<String> terminated() {
    if (setting("service-name").or(() -> setting("service-label-name")).isPresent()) {
      return Set.of();
    }
    Set<String> terminated = new HashSet<>();
    Set<String> others = new HashSet<>();
    try {
      for (Object pod : list().getJsonArray("items")) {
        JsonObject status = ((JsonObject) pod).getJsonObject("status");
        boolean isFinal = FINAL_PHASES.contains(status.getString("phase", ""));
        (isFinal ? terminated : others).add(status.getString("podIP", ""));
      }
    } catch (IOException | GeneralSecurityException failure) {
      LOG.debug("the phases of the pods are unknown", failure);
    }
    terminated.removeAll(others);
    return terminated;
  }

  private JsonObject list() throws IOException, GeneralSecurityException {
    Optional<String> namespace =
        setting("namespace")
            .or(() -> Optional.ofNullable(System.getenv("KUBERNETES_NAMESPACE")))
            .or(() -> Optional.ofNullable(System.getenv("OPENSHIFT_BUILD_NAMESPACE")));
    String url =
        "%s/api/v1/namespaces/%s/pods?labelSelector=%s"
            .formatted(
                setting("kubernetes-master").orElse("https://kubernetes.default.svc"),
                orFile(namespace, "namespace"),
                selector());
    URLConnection request = URI.create(url).toURL().openConnection();
    request.setConnectTimeout(TIMEOUT_MILLISECONDS);
    request.setReadTimeout(TIMEOUT_MILLISECONDS);
    request.setRequestProperty("Accept", "application/json");
    request.setRequestProperty("Authorization", "Bearer " + orFile(setting("api-token"), "token"));
    if (request instanceof HttpsURLConnection secure) {
      secure.setSSLSocketFactory(
          trust(orFile(setting("ca-certificate"), "ca.crt")).getSocketFactory());
    }
    try (InputStream answer = request.getInputStream()) {
      return Buffer.buffer(answer.readAllBytes()).toJsonObject();
    }
  }

  private String selector() {
    String[] labels = setting("pod-label-name").orElse("").split(",", -1);
    String[] values = setting("pod-label-value").orElse("").split(",", -1);
    return IntStream.range(0, Math.min(labels.length, values.length))
        .filter(index -> !labels[index].isEmpty())
        .mapToObj(index -> labels[index] + "=" + values[index])
        .collect(Collectors.joining(","));
  }

  private static String orFile(Optional<String> value, String file) throws IOException {
    return value.isPresent() ? value.get() : Files.readString(ACCOUNT.resolve(file)).strip();
  }

  private static SSLContext trust(String pem) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    InputStream text = new ByteArrayInputStream(pem.getBytes(UTF_8));
    for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(text)) {
      store.setCertificateEntry("authority-" + store.size(), one);
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }
}
