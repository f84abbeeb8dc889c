package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A real Kubernetes API server with its etcd, on loopback. The caller plays the kubelet. Everything
 * is in the namespace {@value #NAMESPACE}, and every method blocks.
 *
 * <p>The benchmarks also compile this file, so it uses no other class of the tests.
 */
public final class ControlPlane implements AutoCloseable {

  public static final String NAMESPACE = "default";
  public static final String PODS = "/api/v1/namespaces/default/pods";
  public static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

  private static final String ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts";
  private static final String RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  private static final String HOST = "127.0.0.1";
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final Path PROGRAMS =
      Path.of(
          System.getenv()
              .getOrDefault(
                  "KUBERNETES_HOME",
                  System.getProperty("user.home") + "/.cache/vertx-mesh-kubernetes"),
          "bin");

  private final Path directory;
  private final int port;
  private final String adminToken = UUID.randomUUID().toString();
  private final List<Process> servers = new CopyOnWriteArrayList<>();
  private final Thread atExit = new Thread(this::destroy);
  private final HttpClient client;

  private ControlPlane(Path parent, int port, String alias)
      throws IOException, GeneralSecurityException {
    this.directory = Files.createTempDirectory(parent, "kubernetes").toAbsolutePath();
    this.port = port;
    run(
        words(
            """
            openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out ca.crt -subj /CN=test
            -addext subjectAltName=IP:127.0.0.1,IP:::1,IP:%s
            """
                .formatted(alias)));
    client =
        HttpClient.newBuilder().sslContext(trust()).version(HttpClient.Version.HTTP_1_1).build();
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /**
   * Starts the servers, and waits until they are ready. Skips the test if they are not installed.
   *
   * @param parent a directory for their data and logs
   */
  public static ControlPlane start(Path parent, IntSupplier freePorts)
      throws IOException, GeneralSecurityException {
    return start(parent, freePorts, HOST);
  }

  /** As {@link #start(Path, IntSupplier)}, with a certificate that is also valid for an address. */
  public static ControlPlane start(Path parent, IntSupplier freePorts, String alias)
      throws IOException, GeneralSecurityException {
    assumeTrue(
        Files.isExecutable(PROGRAMS.resolve("kube-apiserver")),
        "needs kube-apiserver and etcd in " + PROGRAMS + ", which .ci/run installs");
    ControlPlane plane = new ControlPlane(parent, freePorts.getAsInt(), alias);
    try {
      plane.launch(freePorts.getAsInt(), freePorts.getAsInt());
    } catch (IOException | RuntimeException failure) {
      plane.close();
      throw failure;
    }
    return plane;
  }

  private void launch(int etcdPort, int peerPort) throws IOException {
    Files.writeString(directory.resolve("users"), adminToken + ",admin,1,system:masters\n");
    Files.writeString(
        directory.resolve("kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{name: test, context: {cluster: test, user: test, namespace: default}}]
        clusters: [{name: test, cluster: {server: "https://%s:%s", certificate-authority: ca.crt}}]
        users: [{name: test, user: {token: "%s"}}]
        """
            .formatted(HOST, port, adminToken));
    String etcd = "http://" + HOST + ":" + etcdPort;
    serve(
        "etcd",
        """
        --data-dir=etcd --unsafe-no-fsync --listen-client-urls=%1$s --advertise-client-urls=%1$s
        --listen-peer-urls=%2$s --initial-advertise-peer-urls=%2$s --initial-cluster=default=%2$s
        """
            .formatted(etcd, "http://" + HOST + ":" + peerPort));
    serve(
        "kube-apiserver",
        """
        --etcd-servers=%1$s --bind-address=%2$s --advertise-address=%2$s --secure-port=%3$s
        --endpoint-reconciler-type=none --tls-cert-file=ca.crt --tls-private-key-file=key
        --token-auth-file=users --authorization-mode=RBAC --watch-cache=false
        --service-account-issuer=test --service-account-key-file=key
        --service-account-signing-key-file=key --service-cluster-ip-range=10.0.0.0/24
        """
            .formatted(etcd, HOST, port));
    for (String path : List.of("/readyz", "/api/v1/namespaces/" + NAMESPACE)) {
      await("the API server in " + directory)
          .atMost(LIMIT)
          .pollInterval(Duration.ofMillis(250))
          .failFast(
              "a server has exited: see " + directory,
              () -> !servers.stream().allMatch(Process::isAlive))
          .ignoreException(CompletionException.class)
          .until(() -> exchange("GET", path, "").statusCode() == 200);
    }
  }

  /** Starts the controllers that turn a Deployment into pods. */
  public void startControllers() throws IOException {
    serve(
        "kube-controller-manager",
        """
        --kubeconfig=kubeconfig --leader-elect=false --secure-port=0
        --controllers=deployment,replicaset,disruption,endpointslice
        """);
  }

  /** The server's certificate, which the pods trust, and its key. */
  PemKeyCertOptions serverKey() {
    return new PemKeyCertOptions()
        .setCertPath(directory.resolve("ca.crt").toString())
        .setKeyPath(directory.resolve("key").toString());
  }

  public int port() {
    return port;
  }

  /**
   * The size of etcd's write-ahead log, without the zeros that it allocates in advance. Its own
   * metric counts each byte twice.
   */
  long bytesLoggedByEtcd() {
    long total = 0;
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory.resolve("etcd/member/wal"), "*.wal")) {
      for (Path file : files) {
        byte[] content = Files.readAllBytes(file);
        int length = content.length;
        while (length > 0 && content[length - 1] == 0) {
          length--;
        }
        total += length;
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return total;
  }

  /** Applies a manifest, and rejects unknown fields. */
  public void apply(Path manifest) {
    kubectl("apply", "--validate=strict", "-f", manifest.toAbsolutePath().toString());
  }

  /** Runs kubectl as the administrator, and returns its output. */
  public String kubectl(String... arguments) {
    Stream<String> program =
        Stream.of(
            PROGRAMS.resolve("kubectl").toString(), "--kubeconfig=kubeconfig", "--cache-dir=cache");
    return run(Stream.concat(program, Stream.of(arguments)).toList());
  }

  public JsonObject get(String path) {
    return send("GET", path, new JsonObject());
  }

  public void delete(String path) {
    send("DELETE", path, JsonObject.of("gracePeriodSeconds", 0));
  }

  /** Sends a request as the administrator, which must succeed. A PATCH is a merge patch. */
  public JsonObject send(String method, String path, JsonObject body) {
    HttpResponse<String> response =
        exchange(method, path, method.equals("GET") ? "" : body.encode());
    if (response.statusCode() / 100 != 2) {
      throw new IllegalStateException(method + " " + path + ": " + response.body());
    }
    return new JsonObject(response.body());
  }

  /** Creates a service account with these verbs, and waits until they are in force. */
  public void createAccount(String name, List<String> leaseVerbs, List<String> podVerbs) {
    send("POST", ACCOUNTS, named(name));
    JsonArray rules =
        JsonArray.of(rule("coordination.k8s.io", "leases", leaseVerbs), rule("", "pods", podVerbs));
    send("POST", RBAC + "/roles", named(name).put("rules", rules));
    send(
        "POST",
        RBAC + "/rolebindings",
        named(name)
            .put("roleRef", JsonObject.of("kind", "Role", "name", name))
            .put("subjects", JsonArray.of(JsonObject.of("kind", "ServiceAccount", "name", name))));
    JsonObject request =
        JsonObject.of("namespace", NAMESPACE, "resource", "pods", "verb", podVerbs.get(0));
    String user = "system:serviceaccount:" + NAMESPACE + ":" + name;
    JsonObject review =
        JsonObject.of("spec", JsonObject.of("user", user, "resourceAttributes", request));
    await()
        .atMost(LIMIT)
        .until(
            () -> send("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review),
            answer -> answer.getJsonObject("status").getBoolean("allowed"));
  }

  private static JsonObject rule(String group, String resource, List<String> verbs) {
    return JsonObject.of(
        "apiGroups", List.of(group), "resources", List.of(resource), "verbs", verbs);
  }

  static JsonObject named(String name) {
    return JsonObject.of("metadata", JsonObject.of("name", name));
  }

  public void createPod(String name, String account, String... containers) {
    List<JsonObject> specs =
        Stream.of(containers).map(one -> JsonObject.of("name", one, "image", one)).toList();
    send(
        "POST",
        PODS,
        named(name).put("spec", JsonObject.of("serviceAccountName", account, "containers", specs)));
  }

  /** Writes the files of a pod's service account, and returns the variables that lead to them. */
  public Map<String, String> environmentOfPod(String pod) {
    String account = get(PODS + "/" + pod).getJsonObject("spec").getString("serviceAccountName");
    JsonObject owner = JsonObject.of("apiVersion", "v1", "kind", "Pod", "name", pod);
    return environment(account, JsonObject.of("boundObjectRef", owner));
  }

  /** As {@link #environmentOfPod}, with a token that names no pod. */
  public Map<String, String> environmentOfAccount(String account) {
    return environment(account, new JsonObject());
  }

  private Map<String, String> environment(String account, JsonObject tokenSpec) {
    JsonObject issued =
        send("POST", ACCOUNTS + "/" + account + "/token", JsonObject.of("spec", tokenSpec));
    try {
      Path files = Files.createTempDirectory(directory, account);
      Files.copy(directory.resolve("ca.crt"), files.resolve("ca.crt"));
      Files.writeString(files.resolve("namespace"), NAMESPACE);
      Files.writeString(files.resolve("token"), issued.getJsonObject("status").getString("token"));
      return Map.of(
          "KUBERNETES_SERVICE_HOST", HOST,
          "KUBERNETES_SERVICE_PORT", String.valueOf(port),
          "SERVICE_ACCOUNT", files.toString());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Reports the statuses of a pod's containers, as its kubelet does. */
  public void report(String pod, JsonObject... containers) {
    JsonObject status = JsonObject.of("phase", "Running", "containerStatuses", List.of(containers));
    send("PATCH", PODS + "/" + pod + "/status", JsonObject.of("status", status));
  }

  /** The status of a running container, which gets a new id. */
  public static JsonObject running(String container, Instant startedAt) {
    return new JsonObject()
        .put("name", container)
        .put("containerID", "containerd://" + UUID.randomUUID())
        .put("state", JsonObject.of("running", JsonObject.of("startedAt", startedAt.toString())));
  }

  /** The status of a container that was {@link #running}, after its exit. */
  public static JsonObject terminated(JsonObject running, String reason, Instant finishedAt) {
    JsonObject exit =
        new JsonObject()
            .put("containerID", running.getString("containerID"))
            .put("exitCode", 137)
            .put("reason", reason)
            .put("finishedAt", finishedAt.toString());
    return running.copy().put("state", JsonObject.of("terminated", exit));
  }

  /** The status of the successor of a {@link #terminated} container. */
  public static JsonObject restarted(JsonObject terminated, Instant startedAt) {
    return running(terminated.getString("name"), startedAt)
        .put("restartCount", terminated.getInteger("restartCount", 0) + 1)
        .put("lastState", terminated.getJsonObject("state"));
  }

  private HttpResponse<String> exchange(String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("https://" + HOST + ":" + port + path))
            .method(method, BodyPublishers.ofString(body))
            .header("Authorization", "Bearer " + adminToken)
            .header(
                "Content-Type",
                method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
            .timeout(LIMIT)
            .build();
    return client.sendAsync(request, BodyHandlers.ofString()).join();
  }

  private SSLContext trust() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (InputStream pem = Files.newInputStream(directory.resolve("ca.crt"))) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  private void serve(String program, String options) throws IOException {
    List<String> command = new ArrayList<>(words(options));
    command.add(0, PROGRAMS.resolve(program).toString());
    servers.add(
        builder(command).redirectOutput(directory.resolve(program + ".log").toFile()).start());
  }

  private String run(List<String> command) {
    try {
      Process process = builder(command).start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.onExit().join().exitValue() != 0) {
        throw new IllegalStateException(command + " failed: " + output);
      }
      return output;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** No variable of this machine may lead a program to another cluster. */
  private ProcessBuilder builder(List<String> command) {
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
    builder.environment().keySet().retainAll(List.of("PATH"));
    return builder;
  }

  private static List<String> words(String text) {
    return List.of(text.strip().split("\\s+", -1));
  }

  @Override
  public void close() {
    destroy();
    Runtime.getRuntime().removeShutdownHook(atExit);
  }

  private void destroy() {
    servers.forEach(server -> server.destroyForcibly().onExit().join());
  }
}
