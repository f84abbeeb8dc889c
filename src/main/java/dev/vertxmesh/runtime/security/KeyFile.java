package dev.vertxmesh.runtime.security;

import dev.vertxmesh.runtime.process.Mounts;
import dev.vertxmesh.runtime.process.ProcessLauncher;
import dev.vertxmesh.settings.MeshSettings;
import dev.vertxmesh.settings.Settings;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.PfxOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The credentials for mutual TLS between nodes: a PKCS#12 file with a private key and its
 * certificate chain. A node trusts the last certificate of the chain and those signed by it, so
 * nodes can share one file, or each have their own from one CA. Anyone who can read the file has
 * full access to the cluster.
 */
public final class KeyFile {

  /** Creates such a file with the JDK alone. */
  public static final String COMMAND =
      "(umask 077; keytool -genkeypair -keystore keys.p12 -storepass changeit -keyalg EC"
          + " -dname CN=vertx-mesh -validity 36500)";

  private static final String PROTOCOL = "TLSv1.3";

  private static final int PEM_WIDTH = 64;

  /** Java's default keystore password. The file is protected by its permissions instead. */
  private static final String PASSWORD = "changeit";

  /**
   * Minimizes password-based protection, which would slow down each start and is useless with a
   * well-known password.
   */
  private static final String KEYTOOL =
      "-J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE -J-Dkeystore.pkcs12.macAlgorithm=NONE"
          + " -J-Dkeystore.pkcs12.keyPbeIterationCount=1"
          + " -genkeypair -alias mesh -dname CN=vertx-mesh -validity 36500 -keyalg EC -groupname secp256r1"
          + " -storetype PKCS12 -storepass "
          + PASSWORD;

  /** The link that marks the mount of a Kubernetes Secret, which only the pod can read. */
  private static final String SECRET_MOUNT_LINK = "..data";

  /** Where Docker and Podman mount secrets. */
  private static final Path SECRETS = Path.of("/run/secrets");

  private final Optional<Path> file;
  private final Buffer content;
  private final KeyStore keys;
  private final X509Certificate authority;

  private KeyFile(Optional<Path> file, Buffer content, KeyStore keys, X509Certificate authority) {
    this.file = file;
    this.content = content;
    this.keys = keys;
    this.authority = authority;
  }

  /** The default location of the key file, which may not exist. */
  public static Path defaultPath() {
    return Path.of(System.getProperty("user.home"), ".config", "mesh", "keys.p12");
  }

  /**
   * Loads a key file into memory, so it may be replaced afterwards. Throws IllegalArgumentException
   * if it is unusable.
   */
  public static KeyFile read(Path file) {
    if (file.toString().matches("(?s)MI[A-Za-z0-9+/=\\s]{400,}")) {
      throw new IllegalArgumentException(
          "%s is the path of a key file. Pass its content in %s instead."
              .formatted(MeshSettings.CLUSTER_KEYS, MeshSettings.CLUSTER_ENCODED_KEYS));
    }
    try {
      requireSecret(file);
      return parse(Files.readAllBytes(file), Optional.of(file.toAbsolutePath()));
    } catch (IOException | GeneralSecurityException unusable) {
      throw refusal(file, unusable);
    }
  }

  /** As {@link #read}, from the content of a key file in Base64, which may have several lines. */
  public static KeyFile decode(String base64) {
    try {
      return parse(Base64.getMimeDecoder().decode(base64), Optional.empty());
    } catch (IOException | GeneralSecurityException | IllegalArgumentException unusable) {
      throw refusal(MeshSettings.CLUSTER_ENCODED_KEYS, unusable);
    }
  }

  /** Loads the keys that the settings name or contain. */
  public static Optional<KeyFile> of(Settings settings) {
    String path = settings.get(MeshSettings.CLUSTER_KEYS);
    String content = settings.get(MeshSettings.CLUSTER_ENCODED_KEYS);
    if (!path.isEmpty()) {
      return Optional.of(read(Path.of(path)));
    }
    return content.isEmpty() ? Optional.empty() : Optional.of(decode(content));
  }

  private static KeyFile parse(byte[] content, Optional<Path> file)
      throws IOException, GeneralSecurityException {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(new ByteArrayInputStream(content), PASSWORD.toCharArray());
    for (String name : Collections.list(keys.aliases())) {
      if (keys.isKeyEntry(name)) {
        X509Certificate[] chain =
            List.of(keys.getCertificateChain(name)).toArray(X509Certificate[]::new);
        chain[0].checkValidity();
        return new KeyFile(file, Buffer.buffer(content), keys, chain[chain.length - 1]);
      }
    }
    throw new IOException("it has no private key");
  }

  private static IllegalArgumentException refusal(Object source, Exception cause) {
    return new IllegalArgumentException(
        "The keys in %s cannot be used: %s. `mesh keys` makes such a file: PKCS#12, password %s."
            .formatted(source, cause, PASSWORD),
        cause);
  }

  /**
   * Accepts a secret as containers get it, whatever its mode: read-only, and either mounted by
   * itself or in the directory of secrets.
   */
  private static void requireSecret(Path file) throws IOException {
    try {
      requirePrivate(file);
    } catch (IOException exposed) {
      Path real = file.toRealPath();
      boolean isSecret = real.startsWith(SECRETS) || !Mounts.below(real).isEmpty();
      if (!isSecret || !Files.getFileStore(real).isReadOnly()) {
        throw exposed;
      }
    }
  }

  /** Refuses a file with a secret that other users can read. */
  public static void requirePrivate(Path file) throws IOException {
    if (FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
        && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)
        && !Files.exists(file.resolveSibling(SECRET_MOUNT_LINK))) {
      throw new IOException("every user of this machine can read it: chmod o= " + file);
    }
  }

  /**
   * Generates an owner-only file with new keys, and returns its path.
   *
   * @throws IOException if it exists, or cannot be made
   */
  public static Path generate(Path file) throws IOException {
    return generate(file, List.of());
  }

  /**
   * As {@link #generate(Path)}, with a certificate that is valid for these host names and
   * addresses.
   */
  public static Path generate(Path file, List<String> names) throws IOException {
    Path parent = Files.createDirectories(file.toAbsolutePath().getParent());
    // keytool creates a world-readable file, so run it in a private directory.
    Path directory = Files.createTempDirectory(parent, ".keys");
    Path generated = directory.resolve("keys.p12");
    try {
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
      command.addAll(List.of(KEYTOOL.split(" ")));
      command.addAll(List.of("-keystore", generated.toString()));
      if (!names.isEmpty()) {
        command.add("-ext");
        command.add(
            names.stream()
                .map(name -> (name.matches("[0-9.]+|.*:.*") ? "ip:" : "dns:") + name)
                .collect(Collectors.joining(",", "san=", "")));
      }
      String keytoolOutput = ProcessLauncher.output(command.toArray(String[]::new));
      if (!Files.exists(generated)) {
        throw new IOException("keytool failed: " + keytoolOutput);
      }
      Files.setPosixFilePermissions(generated, PosixFilePermissions.fromString("rw-------"));
      return Files.move(generated, file);
    } finally {
      Files.deleteIfExists(generated);
      Files.delete(directory);
    }
  }

  /** The path of the file, to pass on to other nodes; empty if the keys were decoded. */
  public Optional<Path> file() {
    return file;
  }

  /** Writes the keys, as they were loaded, to an owner-only file. */
  public Path copyTo(Path copy) throws IOException {
    Path temporary = Files.createTempFile(copy.toAbsolutePath().getParent(), ".keys", "");
    Files.write(temporary, content.getBytes());
    return Files.move(temporary, copy, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Enables mutual TLS on the event bus, so that only nodes of the cluster can connect. */
  public void secure(EventBusOptions bus) {
    bus.setSsl(true)
        .setEnabledSecureTransportProtocols(Set.of(PROTOCOL))
        .setClientAuth(ClientAuth.REQUIRED)
        .setTrustAll(false)
        .setKeyCertOptions(options())
        .setTrustOptions(new PemTrustOptions().addCertValue(Buffer.buffer(pem())));
  }

  /** The private key and its certificates, for a server of Vert.x. */
  public PfxOptions options() {
    return new PfxOptions().setValue(content).setPassword(PASSWORD);
  }

  /** The public certificate that others should trust, in PEM format. */
  public String pem() {
    try {
      byte[] body =
          Base64.getMimeEncoder(PEM_WIDTH, new byte[] {'\n'}).encode(authority.getEncoded());
      return "-----BEGIN CERTIFICATE-----\n"
          + new String(body, StandardCharsets.US_ASCII)
          + "\n-----END CERTIFICATE-----\n";
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** The TLS context for other connections. Each side must require the other's certificate. */
  public SSLContext context() {
    try {
      KeyManagerFactory own =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      own.init(keys, PASSWORD.toCharArray());
      return context(own.getKeyManagers(), authority);
    } catch (IOException | GeneralSecurityException unusable) {
      throw new IllegalArgumentException("The keys cannot be used", unusable);
    }
  }

  /** Creates a TLS context that trusts this certificate and those signed by it. */
  public static SSLContext context(KeyManager[] own, Certificate trusted)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("trusted", trusted);
    TrustManagerFactory trustManagers =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trustManagers.init(store);
    SSLContext context = SSLContext.getInstance(PROTOCOL);
    context.init(own, trustManagers.getTrustManagers(), null);
    return context;
  }
}
