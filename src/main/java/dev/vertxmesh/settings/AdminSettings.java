package dev.vertxmesh.settings;

import static dev.vertxmesh.settings.SettingType.bool;
import static dev.vertxmesh.settings.SettingType.duration;
import static dev.vertxmesh.settings.SettingType.integer;
import static dev.vertxmesh.settings.SettingType.path;
import static dev.vertxmesh.settings.SettingType.secret;
import static dev.vertxmesh.settings.SettingType.url;
import static dev.vertxmesh.settings.SettingType.word;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The settings of the HTTP API; {@link MeshSettings#all()} has them too. */
public final class AdminSettings {
  private static final List<Setting<?>> DECLARED = new ArrayList<>();

  public static final Setting<Boolean> ENABLED =
      declare("mesh.admin.enabled", bool(), "true")
          .means(
              "Whether this host serves the HTTP API on a port.",
              "true: anyone with the token can read the cluster's state and logs.");

  public static final Setting<String> INTERFACE =
      declare("mesh.admin.interface", word("an address of this machine", "10.0.0.1"), "127.0.0.1")
          .means(
              "Address that the HTTP API listens on.",
              "Loopback: this machine only. Any other address: clients need TLS and the token.");

  public static final Setting<Integer> PORT =
      declare("mesh.admin.port", integer(0, 65_535), "7080")
          .means(
              "Port of the HTTP API, or the first free one of the next nine.",
              "0: any free port, which changes at each start.");

  public static final Setting<URI> URL =
      declare("mesh.admin.url", url("a URL", "https://ops.example/mesh/"), "")
          .means(
              "Where a reverse proxy publishes the HTTP API.",
              "If not set: a proxy must strip its path, and send an address as the Host header.");

  public static final Setting<String> KEYS =
      declare("mesh.admin.keys", path("a file from `mesh keys`", "/etc/mesh/api.p12"), "")
          .means(
              "Key and certificate for TLS of the HTTP API.",
              "If not set: no TLS, and other machines get health and metrics only.");

  public static final Setting<Boolean> WRITES =
      declare("mesh.admin.writes", bool(), "false")
          .means(
              "Whether the HTTP API accepts changes; this needs a token.",
              "true: anyone with the token can stop every mesh.");

  public static final Setting<String> TOKEN =
      declare("mesh.admin.token", secret("a long random string", "$(openssl rand -hex 32)"), "")
          .means(
              "The token that clients send as `Authorization: Bearer`; it is never shown.",
              "If not set: only the host's user can read. Short: guessable. Above 8kB: clients cannot send it.");

  public static final Setting<String> TOKEN_FILE =
      declare(
              "mesh.admin.token-file",
              path("a file from `mesh keys --api`", "/etc/mesh/api.token"),
              "")
          .means(
              "A file with the token, instead of `mesh.admin.token`.",
              "Other users must not be able to read it.");

  public static final Setting<Integer> CONCURRENCY =
      declare("mesh.admin.concurrency", integer(1, 10_000), "8")
          .means(
              "Maximum concurrent HTTP read requests; others get 503.",
              "Low: a few open pages block each other. High: clients can load the cluster.");

  public static final Setting<Duration> TIMEOUT =
      declare("mesh.admin.timeout", duration(), "10s")
          .means(
              "Timeout of an HTTP read request.",
              "Short: a busy cluster answers 504. Long: a hung controller blocks other requests.");

  private AdminSettings() {}

  static List<Setting<?>> all() {
    return DECLARED;
  }

  private static <T> Setting.Builder<T> declare(
      String name, SettingType<T> type, String defaultText) {
    return new Setting.Builder<>(DECLARED, name, type, defaultText);
  }
}
