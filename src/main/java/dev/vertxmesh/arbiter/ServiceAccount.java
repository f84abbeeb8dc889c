package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;

/** The files of a pod's service account. Each method blocks, and no error shows their content. */
record ServiceAccount(Path directory) {

  private static final Path MOUNTED = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

  /** Manifests also use the variable for an account's name or key file, which are ignored. */
  static ServiceAccount of(Map<String, String> environment) {
    String named = environment.getOrDefault("SERVICE_ACCOUNT", "");
    boolean directory = named.startsWith("/") && !Files.isRegularFile(Path.of(named));
    return new ServiceAccount(directory ? Path.of(named) : MOUNTED);
  }

  String namespace() {
    return read("namespace", "[a-z0-9-]{1,63}", "the name of one namespace");
  }

  String token() {
    return read("token", "[\\w.~+/=:-]+", "one token");
  }

  Buffer authority() {
    return Buffer.buffer(read("ca.crt", "(?s).*-BEGIN CERTIFICATE-.*", "PEM certificates"));
  }

  /** The name and uid of the pod for which the kubelet has requested the token. */
  Optional<JsonObject> pod() {
    String[] parts = token().split("\\.", -1);
    try {
      return parts.length != 3
          ? Optional.empty()
          : Optional.of(new JsonObject(Buffer.buffer(Base64.getUrlDecoder().decode(parts[1]))))
              .map(claims -> claims.getJsonObject("kubernetes.io"))
              .map(claims -> claims.getJsonObject("pod"));
    } catch (IllegalArgumentException | DecodeException opaqueToken) {
      return Optional.empty();
    }
  }

  private String read(String name, String pattern, String expected) {
    Path file = directory.resolve(name);
    String text;
    try {
      text = new String(Files.readAllBytes(file), UTF_8).replace("\uFEFF", "").strip();
    } catch (IOException unreadable) {
      throw new ArbiterConfigurationException(
          "cannot read %s (%s). The pod needs automountServiceAccountToken: true"
              .formatted(file, unreadable.getClass().getSimpleName()));
    }
    if (!text.matches(pattern)) {
      throw new ArbiterConfigurationException(file + " must contain " + expected + ", in UTF-8");
    }
    return text;
  }
}
